package webhooks

import (
	"fmt"
	"net/http"
	"slices"

	admissionv1 "k8s.io/api/admission/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/protection"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// responder turns the results of validation rules into admission responses for one Kubernetes kind. Its three count functions
// update metrics.
type responder struct {
	kind string
	// countRefusal is called for each rule that refuses a request.
	countRefusal func(kind, rule string)
	// countWaivedRefusal is called for each refusal that warn-only mode turns into a warning. It is nil unless that mode is on.
	countWaivedRefusal func(kind, rule string)
	// countPolicyViolation is called once for each topic policy (an organization's own rule for topics) that a request breaks.
	countPolicyViolation func(policy, verdict string)
}

// respond refuses the request if result has refusals, and allows it otherwise. Either response carries the warnings.
func (r responder) respond(req admission.Request, name string, result rule.Result) admission.Response {
	if r.countWaivedRefusal != nil {
		var waived []rule.Finding
		result, waived = validation.WarnOnly(result)
		for _, f := range waived {
			r.countWaivedRefusal(r.kind, f.Rule)
		}
	}
	r.countViolatedPolicies(result.Refusals, metrics.VerdictRefused)
	r.countViolatedPolicies(result.Warnings, metrics.VerdictWarned)
	resp := admission.Allowed("")
	if len(result.Refusals) > 0 {
		for _, f := range result.Refusals {
			r.countRefusal(r.kind, f.Rule)
		}
		resp = refuseWithStatus(result.Status(r.groupKind(), name, req.Operation == admissionv1.Update))
	}
	return resp.WithWarnings(r.resourceForWarnings(req, name).Warnings(result)...)
}

// allowUnchecked allows a request with a warning that says why the rules were not applied.
func (r responder) allowUnchecked(req admission.Request, name, path, why string) admission.Response {
	return admission.Allowed("").WithWarnings(r.resourceForWarnings(req, name).Warning(path, why))
}

// resourceForWarnings identifies the object in warnings. The caller passes the object's name, because req.Name is empty if the
// request deletes a collection.
func (r responder) resourceForWarnings(req admission.Request, name string) rule.WarningSubject {
	if r.kind == protection.KindNamespace { // req.Namespace would only repeat the namespace's own name
		return rule.WarningSubject{Kind: r.kind, Name: name}
	}
	return rule.WarningSubject{Kind: r.kind, Namespace: req.Namespace, Name: name}
}

func (r responder) groupKind() schema.GroupKind {
	if protection.IsBuiltInKind(r.kind) {
		return schema.GroupKind{Kind: r.kind}
	}
	return schema.GroupKind{Group: apiv1.GroupVersion.Group, Kind: r.kind}
}

func (r responder) countViolatedPolicies(found []rule.Finding, verdict string) {
	var counted []string
	for _, f := range found {
		if f.Policy != "" && !slices.Contains(counted, f.Policy) {
			counted = append(counted, f.Policy)
			r.countPolicyViolation(f.Policy, verdict)
		}
	}
}

// refuseAsUndecodable refuses an object that cannot be decoded as this kind.
func (r responder) refuseAsUndecodable(name string, err error) admission.Response {
	return refuseWithStatus(apierrors.NewBadRequest(fmt.Sprintf(
		"%s %q cannot be decoded: %v; see `kubectl explain %s --recursive`", r.kind, name, err, r.kind)).Status())
}

// refuseAsUnavailable refuses a request with status 503, because an object that the rules need could not be read.
func (r responder) refuseAsUnavailable(name string, err error) admission.Response {
	return refuseWithStatus(metav1.Status{
		Status: metav1.StatusFailure, Code: http.StatusServiceUnavailable, Reason: metav1.StatusReasonServiceUnavailable,
		Message: fmt.Sprintf("%s %q cannot be checked at the moment, try again: %v", r.kind, name, err),
	})
}

func refuseWithStatus(status metav1.Status) admission.Response {
	// Flux deletes and recreates an object if the error says "is immutable". A message may quote these words from a user's
	// value. They are therefore altered so that Flux does not recognize them.
	status.Message = rule.MaskFluxRecreateTriggers(status.Message)
	return admission.Response{AdmissionResponse: admissionv1.AdmissionResponse{Result: &status}}
}
