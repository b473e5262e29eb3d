package webhooks

import (
	"context"
	"fmt"
	"time"

	admissionv1 "k8s.io/api/admission/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kube/decode"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/protection"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// answerWithin limits the time for a request. It is less than the API server's timeout of five seconds, so that the response can
// say what went wrong.
const answerWithin = 4 * time.Second

// validator finds the related objects and applies the rules.
type validator struct {
	source validation.Source
	// live reads from the API server, and cache from the manager's cache.
	live, cache client.Reader
	opts        rule.Options
	// mapper knows the kinds that the API server serves, and so tells whether cert-manager is installed.
	mapper meta.RESTMapper
}

// change validates a new object, or the update of an old one. An error means that a
// related object could not be read, not that it does not exist.
func (v validator) change(ctx context.Context, object, old validation.Object) (rule.Result, error) {
	related, err := validation.FindRelated(ctx, v.source, object, old)
	if err != nil {
		return rule.Result{}, err
	}
	return validation.Validate(object, old, related, v.options(ctx, object)), nil
}

// handler answers the requests for one kind: it decodes the object and validates it. Dry
// runs get the same answer, since nothing is changed.
type handler struct {
	answers
	validator validator
	served    *servedSchemas
}

var _ admission.Handler = (*handler)(nil)

// Handle answers one request.
func (h *handler) Handle(ctx context.Context, req admission.Request) admission.Response {
	if req.SubResource != "" {
		return admission.Allowed("")
	}
	ctx, cancel := context.WithTimeout(ctx, answerWithin)
	defer cancel()
	switch {
	case req.Operation == admissionv1.Delete:
		return h.deletion(ctx, req, req.OldObject.Raw)
	case h.kind == protection.KindPod && req.Operation == admissionv1.Update:
		// The Helm chart sends a pod update here only if it asks Strimzi to delete the pod and its PVCs, with the annotation
		// strimzi.io/delete-pod-and-pvc. The update is therefore checked as a deletion.
		return h.deletion(ctx, req, req.Object.Raw)
	case protection.IsKubernetesKind(h.kind): // only their deletion is checked
	case req.Operation == admissionv1.Create, req.Operation == admissionv1.Update:
		return h.change(ctx, req)
	}
	return admission.Allowed("")
}

func (h *handler) change(ctx context.Context, req admission.Request) admission.Response {
	object := validation.NewObject(h.kind)
	err := h.decode(req.Object.Raw, object)
	var old validation.Object
	if req.Operation == admissionv1.Update {
		was := validation.NewObject(h.kind)
		oldErr := h.decode(req.OldObject.Raw, was)
		switch {
		case oldErr == nil:
			old = was
		case err != nil:
			// The stored object could not be decoded either, so this update did not introduce the fault.
			return h.unchecked(req, req.Name, "spec", fmt.Sprintf("this %s cannot be decoded, as before the update, and was not checked: %v", h.kind, err))
		}
	}
	if err != nil {
		return h.undecodable(req.Name, err)
	}
	result, err := h.validator.change(ctx, object, old)
	if err != nil {
		return h.unavailable(req.Name, err)
	}
	result = result.WithSchemaFindings(h.unknownFields(ctx, req))
	name := object.GetName()
	if name == "" {
		name = object.GetGenerateName()
	}
	return h.answer(req, name, result)
}

// decode decodes an object of the handler's kind. The decoder of controller-runtime would read the object twice, once only for
// its kind.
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
