package pod

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	jsonpatch "gomodules.xyz/jsonpatch/v2"
	admissionv1 "k8s.io/api/admission/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/volumes/podvolumes"
)

// respond admits a pod with a minimal JSON patch. plan lists the volumes to add to the pod, and the outdated mounts to
// replace or remove. resource is the pod's kind, namespace and name, which are added to each warning. The patch is built by
// hand instead of by a diff against the decoded pod. Decoding drops the fields of newer Kubernetes versions, so a diff would
// remove them from the pod.
func respond(resource rule.WarningSubject, pod *corev1.Pod, plan podvolumes.Plan) admission.Response {
	var result rule.Result
	for _, w := range plan.Warnings {
		result.Warnings = append(result.Warnings, rule.Finding{Severity: rule.Warn, Path: w.Path, Message: w.Message})
	}
	resp := allowPod(plan.Reason, resource.Warnings(result)...)
	resp.Patches = buildPatch(pod, plan)
	return resp
}

func buildPatch(pod *corev1.Pod, plan podvolumes.Plan) []jsonpatch.JsonPatchOperation {
	var ops []jsonpatch.JsonPatchOperation
	if len(plan.Add) > 0 && len(pod.Spec.Volumes) == 0 {
		// The pod has no list to append to. An "add" of the whole list works whether spec.volumes is missing or empty (RFC
		// 6902, section 4.1).
		ops = append(ops, jsonpatch.NewOperation("add", "/spec/volumes", plan.Add))
	} else {
		for _, v := range plan.Add {
			ops = append(ops, jsonpatch.NewOperation("add", "/spec/volumes/-", v))
		}
	}
	// The mounts are patched from the last to the first, because removing a mount shifts the indexes of the later mounts.
	for _, m := range slices.Backward(plan.Outdated) {
		containers := "containers"
		if m.Init {
			containers = "initContainers"
		}
		jsonPointer := fmt.Sprintf("/spec/%s/%d/volumeMounts/%d", containers, m.Container, m.Index)
		if m.Replacement == nil {
			ops = append(ops, jsonpatch.NewOperation("remove", jsonPointer, nil))
		} else {
			ops = append(ops, jsonpatch.NewOperation("replace", jsonPointer, m.Replacement))
		}
	}
	switch {
	case plan.Hash == "": // the annotation with the hash of the added volumes stays as it is
	case len(pod.Annotations) == 0:
		ops = append(ops, jsonpatch.NewOperation("add", "/metadata/annotations",
			map[string]string{apiv1.AnnotationTemplatedVolumesHash: plan.Hash}))
	default: // a JSON pointer escapes "/" as "~1"
		ops = append(ops, jsonpatch.NewOperation("add",
			"/metadata/annotations/"+strings.ReplaceAll(apiv1.AnnotationTemplatedVolumesHash, "/", "~1"), plan.Hash))
	}
	return ops
}

// allowPod returns a response that admits the pod.
func allowPod(reason string, warnings ...string) admission.Response {
	return admission.Allowed(reason).WithWarnings(warnings...)
}

// refuseAsUnavailable refuses a pod with status 503. The code goes into the admission response, because an HTTP error from the
// webhook itself would reach the pod's creator as a 500.
func refuseAsUnavailable(err error) admission.Response {
	return admission.Response{AdmissionResponse: admissionv1.AdmissionResponse{
		Result: &metav1.Status{
			Status:  metav1.StatusFailure,
			Code:    http.StatusServiceUnavailable,
			Reason:  metav1.StatusReasonServiceUnavailable,
			Message: err.Error(),
		},
	}}
}
