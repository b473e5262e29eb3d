package webhooks

import (
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admission/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/protection"
)

func TestAdmissionWarningsIncludeTheKindAndNameOfTheObject(t *testing.T) {
	t.Parallel()
	const unlabeled, unreadable = `{"metadata":{"name":"orders"},"spec":{}}`, `{"metadata":{"name":"orders"},"spec":"unreadable"}`
	broken := cached(t, listsFail)
	deletions := func(kind string) admission.Handler {
		return &handler{responder: silent(kind), validator: validator{source: broken, cache: broken.reader, apiServer: broken.reader}}
	}
	pool := nodePool(3, apiv1.RoleBroker)
	pool.Status.NodeIDs = []int64{0, 1, 2}
	stored := cached(t, interceptor.Funcs{}, runningKafka(), pool)
	topics := topicHandler(t, stored)
	scales := &scaleHandler{responder: silent(apiv1.KindKafkaNodePool), cache: stored.reader, validator: validator{source: stored}}
	for name, tc := range map[string]struct {
		handler admission.Handler
		request admissionv1.AdmissionRequest
		want    string
	}{
		"a rule": {topics, admissionv1.AdmissionRequest{Operation: admissionv1.Create, Object: raw(t, unlabeled)},
			" (KafkaTopic kafka/orders) [topic-cluster-label-missing]"},
		"an object that cannot be decoded": {topics, admissionv1.AdmissionRequest{
			Operation: admissionv1.Update, Name: "orders", Object: raw(t, unreadable), OldObject: raw(t, unreadable),
		}, " (KafkaTopic kafka/orders)"},
		"a scale-down": {scales, admissionv1.AdmissionRequest{
			Operation: admissionv1.Update, SubResource: subresourceScale, Name: "brokers", Object: raw(t, `{"spec":{"replicas":2}}`),
		}, " (KafkaNodePool kafka/brokers) [pool-scale-down]"},
		"a deletion of a collection, whose request has no name": {deletions(apiv1.KindKafka), admissionv1.AdmissionRequest{
			Operation: admissionv1.Delete, OldObject: raw(t, runningKafka()),
		}, " (Kafka kafka/my-cluster)"},
		"a namespace": {deletions(protection.KindNamespace), admissionv1.AdmissionRequest{
			Operation: admissionv1.Delete, OldObject: raw(t, `{"kind":"Namespace","metadata":{"name":"kafka"}}`),
		}, " (Namespace kafka)"},
	} {
		tc.request.Namespace = "kafka"
		resp := tc.handler.Handle(t.Context(), admission.Request{AdmissionRequest: tc.request})
		if len(resp.Warnings) != 1 || !strings.HasSuffix(resp.Warnings[0], tc.want) {
			t.Errorf("%s: got %q and %+v, want a warning that ends with %q", name, resp.Warnings, resp.Result, tc.want)
		}
	}
}
