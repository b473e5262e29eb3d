package webhooks

import (
	"context"
	"errors"
	"strconv"
	"testing"

	admissionv1 "k8s.io/api/admission/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/protection"
)

func protectedKafka() *apiv1.Kafka {
	k := runningKafka()
	metav1.SetMetaDataAnnotation(&k.ObjectMeta, apiv1.AnnotationDeletionPolicy, apiv1.DeletionPolicyProtect)
	return k
}

func deleteWith(t *testing.T, v validator, kind string, object any) admission.Response {
	t.Helper()
	h := &handler{responder: silent(kind), validator: v}
	return h.Handle(t.Context(), admission.Request{AdmissionRequest: admissionv1.AdmissionRequest{Operation: admissionv1.Delete, OldObject: raw(t, object)}})
}

var listsFail = interceptor.Funcs{List: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error {
	return errors.New("no answer")
}}

func TestNamespaceDeletionIsValidatedFromTheCacheOnlyIfTheAPIServerFails(t *testing.T) {
	t.Parallel()
	hangs := interceptor.Funcs{List: func(ctx context.Context, _ client.WithWatch, _ client.ObjectList, _ ...client.ListOption) error {
		<-ctx.Done()
		return ctx.Err()
	}}
	protected, unprotected := cached(t, interceptor.Funcs{}, protectedKafka()), cached(t, interceptor.Funcs{}, runningKafka())
	for name, tc := range map[string]struct {
		cache, live     cacheSource
		allowed, warned bool
	}{
		"the protection was just set":    {cache: unprotected, live: protected},
		"the protection was just lifted": {cache: protected, live: unprotected, allowed: true},
		"the API server hangs":           {cache: protected, live: cached(t, hangs)},
		"nothing can be read":            {cache: cached(t, listsFail), live: cached(t, listsFail), allowed: true, warned: true},
	} {
		resp := deleteWith(t, validator{cache: tc.cache.reader, apiServer: tc.live.reader}, protection.KindNamespace, `{"kind":"Namespace","metadata":{"name":"kafka"}}`)
		if resp.Allowed != tc.allowed || (len(resp.Warnings) > 0) != tc.warned {
			t.Errorf("%s: got %+v", name, resp.AdmissionResponse)
		}
	}
}

func TestWebhooksListPVCsOnlyIfTheyHaveThePermission(t *testing.T) {
	t.Parallel()
	for unreadable, want := range map[bool]int{false: 1, true: 0} {
		lists := 0
		counts := interceptor.Funcs{List: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error {
			lists++
			return nil
		}}
		_, known := validator{apiServer: cached(t, counts).reader, pvcsUnreadable: unreadable}.pvcsIn(t.Context(), "kafka")["kafka"]
		if lists != want || known == unreadable {
			t.Errorf("unreadable %v: %d requests, PVCs known: %v", unreadable, lists, known)
		}
	}
}

func TestOnlyAnUnprotectedKafkaCanBeDeletedWhenListingNodePoolsFails(t *testing.T) {
	t.Parallel()
	v := validator{source: cached(t, listsFail)}
	if resp := deleteWith(t, v, apiv1.KindKafka, protectedKafka()); resp.Allowed || verdictOf(resp) != "refused" {
		t.Errorf("a protected Kafka: %+v", resp.AdmissionResponse)
	}
	if resp := deleteWith(t, v, apiv1.KindKafka, runningKafka()); !resp.Allowed || len(resp.Warnings) != 1 {
		t.Errorf("another Kafka: %+v", resp.AdmissionResponse)
	}
}

func TestDeletingAProtectedKafkaOrKafkaTopicIsRefusedEvenIfItsSpecIsUndecodable(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{apiv1.KindKafka, apiv1.KindKafkaTopic} {
		object := `{"metadata":{"name":"x","annotations":{"sluice.dev/deletion-policy":"protect"}},"spec":"unreadable"}`
		if resp := deleteWith(t, validator{}, kind, object); resp.Allowed {
			t.Errorf("the %s may be deleted", kind)
		}
	}
}

func TestSecondKafkaTopicForAProtectedTopicIsDeletableOnlyIfSluiceIsTheTopicOperator(t *testing.T) {
	protected, duplicate := newTopic("kafka", "orders", ""), newTopic("kafka", "old-orders", "orders")
	protected.Annotations = map[string]string{apiv1.AnnotationDeletionPolicy: apiv1.DeletionPolicyProtect}
	for _, bySluice := range []bool{false, true} {
		kafka := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{
			Namespace: "kafka", Name: "my-cluster", Annotations: map[string]string{apiv1.AnnotationSluiceTopics: strconv.FormatBool(bySluice)},
		}}
		v := validator{source: cached(t, interceptor.Funcs{}, kafka, protected.DeepCopy(), duplicate.DeepCopy())}
		if resp := deleteWith(t, v, apiv1.KindKafkaTopic, duplicate); resp.Allowed != bySluice {
			t.Errorf("managed by Sluice: %v; answer: %+v", bySluice, resp.Result)
		}
	}
}

func TestKafkaTopicsOfAClusterAreFoundInTheTopicOperatorsWatchedNamespace(t *testing.T) {
	kafka := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: "kafka", Name: "my-cluster"}}
	kafka.Spec.EntityOperator = &apiv1.EntityOperatorSpec{TopicOperator: &apiextensionsv1.JSON{Raw: []byte(`{"watchedNamespace": "shop"}`)}}
	topics, err := cached(t, interceptor.Funcs{}, newTopic("shop", "orders", ""), newTopic("other", "invoices", "")).AllTopics(t.Context(), kafka)
	if err != nil || len(topics) != 1 || topics[0].Name != "orders" {
		t.Errorf("got %+v, %v", topics, err)
	}
}
