package rule

import (
	"errors"
	"regexp"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Status returns the API status that refuses a request, with one cause for each refusal.
//
// Creations and deletions get the status Invalid, which kubectl prints most readably. Updates get Forbidden, because
// the following tools react to Invalid and Conflict by deleting the object and creating it again:
//   - `kubectl apply --force`, and Argo CD's Force=true, which uses the same code (Patcher.Patch in k8s.io/kubectl)
//   - Flux with force (IsImmutableError in github.com/fluxcd/pkg/ssa)
func (r Result) Status(kind schema.GroupKind, name string, isUpdate bool) metav1.Status {
	refusals := r.Errors()
	status := apierrors.NewInvalid(kind, name, refusals).Status()
	if !isUpdate {
		return status
	}
	// When an update is forbidden, kubectl prints the whole patch and then the message, but not the causes. So the message
	// itself lists the refusals, each on a line of its own.
	lines := []string{apierrors.NewInvalid(kind, name, nil).Error() + ":"}
	for _, refusal := range refusals {
		lines = append(lines, "* "+refusal.Error())
	}
	forbidden := apierrors.NewForbidden(schema.GroupResource{}, name, nil).Status()
	status.Code, status.Reason, status.Message = forbidden.Code, forbidden.Reason, MaskFluxRecreateTriggers(strings.Join(lines, "\n"))
	return status
}

var (
	isImmutablePattern    = regexp.MustCompile(`is\simmutable`)
	immutableFieldPattern = regexp.MustCompile(`immutable\sfield`)
)

// MaskFluxRecreateTriggers keeps Flux from deleting and recreating an object because of the wording of an error. Flux does that if a
// message contains "is immutable" or "immutable field", whatever the status is, and a refusal can quote these phrases from user
// input. The space in each phrase is therefore replaced with a non-breaking space, which looks the same.
func MaskFluxRecreateTriggers(message string) string {
	return immutableFieldPattern.ReplaceAllString(isImmutablePattern.ReplaceAllString(message, "is\u00a0immutable"),
		"immutable\u00a0field")
}

// IsRefusal reports whether the API server or admission refused the content of a request. That is the case for the status
// Invalid, and for the status Forbidden if it lists causes. A request that RBAC denies is Forbidden too, but has no causes.
func IsRefusal(err error) bool {
	status, ok := errors.AsType[*apierrors.StatusError](err)
	hasCauses := ok && status.ErrStatus.Details != nil && len(status.ErrStatus.Details.Causes) > 0
	return apierrors.IsInvalid(err) || apierrors.IsForbidden(err) && hasCauses
}
