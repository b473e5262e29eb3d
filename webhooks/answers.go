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

// answers builds the admission responses for one kind.
type answers struct {
	kind string
	// refused is called for each rule that refuses a request.
	refused func(kind, rule string)
	// waived is set only in warn-only mode, in which most refusals become warnings. It is called for each such refusal.
	waived func(kind, rule string)
	// violated is called once for each of the organization's topic policies that a request breaks. The three functions update
	// metrics.
	violated func(policy, verdict string)
}

func (a answers) answer(req admission.Request, name string, result rule.Result) admission.Response {
	if a.waived != nil {
		var waived []rule.Finding
		result, waived = validation.WarnOnly(result)
		for _, f := range waived {
			a.waived(a.kind, f.Rule)
		}
	}
	a.countPolicies(result.Refusals, metrics.VerdictRefused)
	a.countPolicies(result.Warnings, metrics.VerdictWarned)
	resp := admission.Allowed("")
	if len(result.Refusals) > 0 {
		for _, f := range result.Refusals {
			a.refused(a.kind, f.Rule)
		}
		resp = denied(result.Status(a.groupKind(), name, req.Operation == admissionv1.Update))
	}
	return resp.WithWarnings(a.resource(req, name).Warnings(result)...)
}

// unchecked allows a request with a warning that says why the rules were not applied.
func (a answers) unchecked(req admission.Request, name, path, why string) admission.Response {
	return admission.Allowed("").WithWarnings(a.resource(req, name).Warning(path, why))
}

// resource returns the resource that warnings name. The caller passes the name, because a request that deletes a collection has none.
func (a answers) resource(req admission.Request, name string) rule.Resource {
	if a.kind == protection.KindNamespace { // req.Namespace would only repeat the namespace's own name
		return rule.Resource{Kind: a.kind, Name: name}
	}
	return rule.Resource{Kind: a.kind, Namespace: req.Namespace, Name: name}
}

func (a answers) groupKind() schema.GroupKind {
	if protection.IsKubernetesKind(a.kind) {
		return schema.GroupKind{Kind: a.kind}
	}
	return schema.GroupKind{Group: apiv1.GroupVersion.Group, Kind: a.kind}
}

func (a answers) countPolicies(found []rule.Finding, verdict string) {
	var counted []string
	for _, f := range found {
		if f.Policy != "" && !slices.Contains(counted, f.Policy) {
			counted = append(counted, f.Policy)
			a.violated(f.Policy, verdict)
		}
	}
}

// undecodable refuses an object that cannot be decoded as this kind.
func (a answers) undecodable(name string, err error) admission.Response {
	return denied(apierrors.NewBadRequest(fmt.Sprintf(
		"%s %q cannot be decoded: %v; see `kubectl explain %s --recursive`", a.kind, name, err, a.kind)).Status())
}

// unavailable refuses a request with status 503, because an object that the rules need could not be read.
func (a answers) unavailable(name string, err error) admission.Response {
	return denied(metav1.Status{
		Status: metav1.StatusFailure, Code: http.StatusServiceUnavailable, Reason: metav1.StatusReasonServiceUnavailable,
		Message: fmt.Sprintf("%s %q cannot be checked at the moment, try again: %v", a.kind, name, err),
	})
}

func denied(status metav1.Status) admission.Response {
	status.Message = rule.WithoutRecreateHint(status.Message)
	return admission.Response{AdmissionResponse: admissionv1.AdmissionResponse{Result: &status}}
}
