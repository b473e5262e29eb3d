package decode

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"

	jsonv2 "github.com/go-json-experiment/json"
	admissionv1 "k8s.io/api/admission/v1"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/randfill"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// decoded are the types that admission and the command read.
func decoded(t testing.TB) []reflect.Type {
	t.Helper()
	scheme := runtime.NewScheme()
	if err := apiv1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	types := []reflect.Type{reflect.TypeFor[corev1.Pod](), reflect.TypeFor[admissionv1.AdmissionReview]()}
	for kind, of := range scheme.KnownTypes(apiv1.GroupVersion) {
		if strings.HasPrefix(kind, "Kafka") && !strings.HasSuffix(kind, "List") {
			types = append(types, of)
		}
	}
	return types
}

func wantResultOfKubernetes(t *testing.T, of reflect.Type, data []byte) {
	t.Helper()
	want, got := reflect.New(of).Interface(), reflect.New(of).Interface()
	wantErr, err := utiljson.Unmarshal(data, want), Object(data, got)
	if fmt.Sprint(err) != fmt.Sprint(wantErr) || !reflect.DeepEqual(got, want) {
		t.Fatalf("%s from %s:\n got %+v, %v\nwant %+v, %v", of, data, got, err, want, wantErr)
	}
}

func TestFastJSONDecoderDecodesEveryFieldLikeTheKubernetesDecoder(t *testing.T) {
	const some = `{"a":[1,2.5,null]}`
	fill := randfill.NewWithSeed(1).NilChance(0.1).NumElements(0, 2).Funcs(
		func(j *apiextensionsv1.JSON, _ randfill.Continue) { j.Raw = []byte(some) },
		func(e *runtime.RawExtension, _ randfill.Continue) { e.Raw = []byte(some) },
		func(f *metav1.FieldsV1, _ randfill.Continue) { *f = *metav1.NewFieldsV1(some) },
		func(q *resource.Quantity, _ randfill.Continue) { *q = resource.MustParse("1500Mi") },
	)
	for _, of := range decoded(t) {
		for range 10 {
			object := reflect.New(of).Interface()
			fill.Fill(object) // it panics for a field of the type any
			data, err := json.Marshal(object)
			if err != nil {
				t.Fatal(err)
			}
			wantResultOfKubernetes(t, of, data)
			if err := jsonv2.Unmarshal(data, reflect.New(of).Interface(), skipVolumeUnmarshalers); err != nil {
				t.Fatalf("a valid %s is read twice: %v", of, err)
			}
		}
	}
}

func FuzzOddInputHasTheResultOfKubernetes(f *testing.F) {
	for _, data := range []string{
		``, `null`, `[]`, `{"kind":"a"} x`, `{"kind":"a","kind":"b"}`, `{"Kind":"a","api_version":"b"}`, `{"ki\u006ed":"a"}`,
		"{\"kind\":\"\xff\"}", `{"kind":"\ud800"}`, `{"metadata":null,"spec":null,"status":null,"request":null}`,
		`{"metadata":{"labels":{"a":null},"finalizers":[null],"annotations":{},"creationTimestamp":null,"deletionTimestamp":null}}`,
		`{"metadata":{"name":"a","labels":{"a":"b"}},"metadata":{"labels":{"c":"d"}}}`, `{"metadata":{"name":"a","generation":"1"}}`,
		`{"spec":{"partitions":1.0}}`, `{"spec":{"partitions":1e2}}`, `{"spec":{"partitions":-0}}`, `{"spec":{"partitions":99999999999999999999}}`,
		`{"spec":{"partitions":null,"config":{"a":null,"b": [ 1 , "\u0041" ] }}}`, `{"spec":{"roles":[],"resources":null,"storage":{}}}`,
		`{"spec":{"template":{"pod":{"volumes":[null,{"name":"a","secret":{"defaultMode":99999999999}}]}}}}`,
		`{"spec":{"template":{"pod":{"templatedVolumes":[null,{"name":"a","configMap":{"items":[{"mode":1e30}]}}]}}}}`,
		`{"spec":{"containers":[{"resources":{"limits":{"cpu":null,"memory":1}},"livenessProbe":{"httpGet":{"port":null}}}]}}`,
		`{"request":{"object":null,"oldObject": { "a" : 1 } },"response":{"patch":"YQ==\n"}}`,
	} {
		f.Add([]byte(data))
	}
	types := decoded(f)
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, of := range types {
			wantResultOfKubernetes(t, of, data)
		}
	})
}
