package webhooks

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"time"

	admissionv1 "k8s.io/api/admission/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kube/decode"
	"github.com/sluice-kafka/sluice/internal/kube/deletionhold"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/protection"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/topic"
)

// requestTimeout limits the time for an admission request. It is less than the API server's timeout of five seconds, so that
// the response can say what went wrong.
const requestTimeout = 4 * time.Second

// validator applies the validation rules to an object. It first looks up the related objects that the rules need, such as the
// Kafka of a KafkaTopic.
type validator struct {
	source validation.Source
	// apiServer reads from the API server, and cache from the manager's cache.
	apiServer, cache client.Reader
	opts             rule.Options
	// mapper knows the kinds that the API server serves, and so tells whether cert-manager is installed.
	mapper meta.RESTMapper
	// pvcsUnreadable is Options.PVCsUnreadable.
	pvcsUnreadable   bool
	externalClusters effective.ExternalClusters
	// holds is nil without Options.DeletionHoldLease.
	holds *deletionhold.Store
	// namespace is the operator's own.
	namespace string
}

// validateChange validates the creation or the update of an object. old is nil on creation. An error means that a related
// object could not be read. A related object that does not exist is not an error.
func (v validator) validateChange(ctx context.Context, object, old validation.Object) (rule.Result, error) {
	source := v.source
	if stored, _ := old.(*apiv1.KafkaTopic); stored.Protected() && v.apiServer != nil && topic.DropsCleanupConfig(object.(*apiv1.KafkaTopic), stored) {
		// The same command may have changed the Kafka's defaults a moment ago, which the cache may not have seen yet.
		source = uncachedKafkaSource{Source: source, apiServer: v.apiServer}
	}
	related, err := validation.FindRelated(ctx, source, object, old)
	if err != nil {
		return rule.Result{}, err
	}
	related.ExternalClusters = v.externalClusters
	if stored, _ := old.(*apiv1.KafkaNodePool); stored != nil && !reflect.DeepEqual(stored.Spec.Storage, object.(*apiv1.KafkaNodePool).Spec.Storage) {
		v.addPVCsOf(ctx, stored, &related)
	}
	return validation.Validate(object, old, related, v.ruleOptionsFor(ctx, object)), nil
}

// addPVCsOf adds the PVCs of a pool's cluster to related, if they can be read.
func (v validator) addPVCsOf(ctx context.Context, pool *apiv1.KafkaNodePool, related *rule.Related) {
	ctx, cancel := context.WithTimeout(ctx, apiServerReadTimeout)
	defer cancel()
	var found corev1.PersistentVolumeClaimList
	ofCluster := client.MatchingLabels{apiv1.LabelCluster: pool.Labels[apiv1.LabelCluster]}
	if v.pvcsUnreadable || v.apiServer == nil || v.apiServer.List(ctx, &found, client.InNamespace(pool.Namespace), ofCluster) != nil {
		return
	}
	related.PVCs, related.PVCsByName = map[string][]metav1.PartialObjectMetadata{pool.Namespace: nil}, map[string]*corev1.PersistentVolumeClaim{}
	for _, pvc := range found.Items {
		related.PVCs[pool.Namespace] = append(related.PVCs[pool.Namespace], metav1.PartialObjectMetadata{ObjectMeta: pvc.ObjectMeta})
		related.PVCsByName[pvc.Name] = &pvc
	}
}

// handler answers the admission requests for one Kubernetes kind: it decodes the object and validates it. Dry runs get the same
// answer, but never cause the only side effect, which is holdTopics.
type handler struct {
	responder
	validator  validator
	crdSchemas *servedSchemas
}

var _ admission.Handler = (*handler)(nil)

// Handle answers one request.
func (h *handler) Handle(ctx context.Context, req admission.Request) admission.Response {
	if req.SubResource != "" {
		return admission.Allowed("")
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	switch {
	case req.Operation == admissionv1.Delete:
		return h.handleDeletion(ctx, req, req.OldObject.Raw)
	case h.kind == protection.KindPod && req.Operation == admissionv1.Update:
		// The webhook configuration in the Helm chart matches a pod update only if the update sets the annotation
		// strimzi.io/delete-pod-and-pvc, which makes Strimzi delete the pod and its PVCs. The update is therefore checked as
		// a deletion.
		return h.handleDeletion(ctx, req, req.Object.Raw)
	case protection.IsBuiltInKind(h.kind): // for PVCs, pods, namespaces and CRDs, only the deletion is checked
	case req.Operation == admissionv1.Create, req.Operation == admissionv1.Update:
		return h.handleChange(ctx, req)
	}
	return admission.Allowed("")
}

func (h *handler) handleChange(ctx context.Context, req admission.Request) admission.Response {
	object := validation.NewObject(h.kind)
	err := h.decode(req.Object.Raw, object)
	var old validation.Object
	if req.Operation == admissionv1.Update {
		stored := validation.NewObject(h.kind)
		oldErr := h.decode(req.OldObject.Raw, stored)
		switch {
		case oldErr == nil:
			old = stored
		case err != nil:
			// The stored object could not be decoded either, so this update did not introduce the fault.
			return h.allowUnchecked(req, req.Name, "spec",
				fmt.Sprintf("this %s was not checked, because neither its stored nor its updated version can be decoded: %v", h.kind, err))
		}
	}
	if err != nil {
		return h.refuseAsUndecodable(req.Name, err)
	}
	result, err := h.validatorFor(ctx, req).validateChange(ctx, object, old)
	if err != nil {
		return h.refuseAsUnavailable(req.Name, err)
	}
	result = result.WithSchemaFindings(h.checkAgainstSchema(ctx, req))
	name := cmp.Or(object.GetName(), object.GetGenerateName())
	return h.respond(req, name, result)
}

// decode decodes an object of the handler's kind. It avoids the decoder of controller-runtime, which reads the object twice:
// first to find its kind, and then in full.
func (h *handler) decode(raw []byte, into validation.Object) error {
	if err := decode.Object(raw, into); err != nil {
		return err
	}
	want := apiv1.GroupVersion.WithKind(h.kind)
	if got := into.GetObjectKind().GroupVersionKind(); got != want && !got.Empty() {
		return fmt.Errorf("it is a %s, not a %s", got, want)
	}
	return nil
}
