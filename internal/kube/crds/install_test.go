package crds

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

var allKinds = []string{
	apiv1.KindKafka, apiv1.KindKafkaConnect, apiv1.KindKafkaMirrorMaker2, apiv1.KindKafkaNodePool, apiv1.KindKafkaRebalance, apiv1.KindKafkaTopic,
}

// server returns a client of a fake API server that serves the given kinds, and a counter of its writes.
func server(t *testing.T, served []string, calls interceptor.Funcs, objects ...client.Object) (c client.Client, writes *int) {
	t.Helper()
	scheme := runtime.NewScheme()
	if err := apiextensionsv1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	mapper := meta.NewDefaultRESTMapper([]schema.GroupVersion{apiv1.GroupVersion})
	for _, kind := range served {
		mapper.Add(apiv1.GroupVersion.WithKind(kind), meta.RESTScopeNamespace)
	}
	mapper.Add(apiextensionsv1.SchemeGroupVersion.WithKind("CustomResourceDefinition"), meta.RESTScopeRoot)
	writes = new(int)
	create, update := calls.Create, calls.Update
	calls.Create = func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption) error {
		*writes++
		if create != nil {
			return create(ctx, c, o, opts...)
		}
		return c.Create(ctx, o, opts...)
	}
	calls.Update = func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.UpdateOption) error {
		*writes++
		if update != nil {
			return update(ctx, c, o, opts...)
		}
		return c.Update(ctx, o, opts...)
	}
	return fake.NewClientBuilder().WithScheme(scheme).WithRESTMapper(mapper).WithObjects(objects...).WithInterceptorFuncs(calls).Build(), writes
}

func TestInstallCreatesMissingCRDsOnlyOnce(t *testing.T) {
	strimzis := crd("Strimzi's", nil)
	c, writes := server(t, allKinds, interceptor.Funcs{}, strimzis.DeepCopy())
	for i, want := range []int{5, 0} {
		*writes = 0
		if err := Install(t.Context(), c); err != nil || *writes != want {
			t.Fatalf("start %d: %d writes, want %d: %v", i+1, *writes, want, err)
		}
	}
	got := &apiextensionsv1.CustomResourceDefinition{}
	if err := c.Get(t.Context(), client.ObjectKeyFromObject(strimzis), got); err != nil {
		t.Fatal(err)
	}
	if len(got.Annotations) > 0 || got.Spec.Versions[0].Schema.OpenAPIV3Schema.Description != "Strimzi's" {
		t.Errorf("Strimzi's CRD became %+v", got)
	}
}

func TestInstallingACRDReportsWhyTheAPIServerDoesNotServeIt(t *testing.T) {
	forbidden := func(context.Context, client.WithWatch, client.ObjectKey, client.Object, ...client.GetOption) error {
		return apierrors.NewForbidden(schema.GroupResource{Resource: "customresourcedefinitions"}, "", errors.New("no right"))
	}
	old := crd("", nil)
	old.Spec.Versions[0].Name = "v1beta2"
	refused := crd("", nil)
	refused.Status.Conditions = []apiextensionsv1.CustomResourceDefinitionCondition{
		{Type: apiextensionsv1.NamesAccepted, Status: apiextensionsv1.ConditionFalse, Message: `"kt" is already in use`},
	}
	tests := map[string]struct {
		served   []string
		calls    interceptor.Funcs
		observed []client.Object
		want     string
	}{
		"served, and nothing may be read":     {allKinds, interceptor.Funcs{Get: forbidden}, nil, ""},
		"not served, and nothing may be read": {nil, interceptor.Funcs{Get: forbidden}, nil, "sluice crds | kubectl apply"},
		"another replica is faster": {allKinds, interceptor.Funcs{
			Create: func(context.Context, client.WithWatch, client.Object, ...client.CreateOption) error {
				return apierrors.NewAlreadyExists(schema.GroupResource{}, "kafkatopics.kafka.strimzi.io")
			},
		}, nil, "already exists"},
		"created a moment ago":           {nil, interceptor.Funcs{}, nil, "not served yet"},
		"Strimzi's without v1":           {nil, interceptor.Funcs{}, []client.Object{old}, "not served in the version v1"},
		"another CRD has its short name": {nil, interceptor.Funcs{}, []client.Object{refused}, `"kt" is already in use`},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			c, _ := server(t, tc.served, tc.calls, tc.observed...)
			err := ensureServed(t.Context(), c, crd("new", nil))
			if (err == nil) != (tc.want == "") || err != nil && !strings.Contains(err.Error(), tc.want) {
				t.Errorf("got %v, want %q", err, tc.want)
			}
		})
	}
}

func TestInstallNamesAllMissingCRDsInOneError(t *testing.T) {
	c, _ := server(t, []string{apiv1.KindKafkaTopic}, interceptor.Funcs{
		Get: func(context.Context, client.WithWatch, client.ObjectKey, client.Object, ...client.GetOption) error {
			return apierrors.NewForbidden(schema.GroupResource{Resource: "customresourcedefinitions"}, "", errors.New("no right"))
		},
	})
	const want = "kafkaconnects.kafka.strimzi.io, kafkamirrormaker2s.kafka.strimzi.io, kafkanodepools.kafka.strimzi.io, " +
		"kafkarebalances.kafka.strimzi.io, kafkas.kafka.strimzi.io: not served, and the operator has no right to create CRDs: run "
	if err := Install(t.Context(), c); err == nil || !strings.HasPrefix(err.Error(), want) || strings.Contains(err.Error(), "\n") {
		t.Errorf("error %v, want one line that begins with %q", err, want)
	}
}

func TestPrintedManifestsContainEveryCRD(t *testing.T) {
	var out bytes.Buffer
	if err := Print(&out); err != nil {
		t.Fatal(err)
	}
	all, err := All()
	if err != nil || len(all) != len(allKinds) {
		t.Fatalf("%d CRDs, want %d: %v", len(all), len(allKinds), err)
	}
	for _, crd := range all {
		if !strings.Contains(out.String(), "\n  name: "+crd.Name+"\n") {
			t.Errorf("%s is not printed", crd.Name)
		}
		// Sluice leaves a CRD alone if someone else applied it from the printed manifests.
		if act, reason, err := decideAction(crd, crd, revision+1); err != nil || act != actionSkipOwnedByOthers {
			t.Errorf("%s as printed: %s since %s (%v), want it left alone", crd.Name, act, reason, err)
		}
	}
}
