// Package conditions sets and reads the status conditions of resources.
package conditions

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// True returns a condition with the status True.
func True(kind, reason, message string) apiv1.Condition {
	return apiv1.Condition{Type: kind, Status: "True", Reason: reason, Message: message}
}

// Unready returns a Ready condition with the status False. By itself, it means that work is still in progress. To report a
// failure, add the conditions of WithFault.
func Unready(reason, message string) apiv1.Condition {
	return apiv1.Condition{Type: apiv1.ConditionReady, Status: "False", Reason: reason, Message: message}
}

// WithFault appends NotReady and Stalled conditions with the reason and message of the first condition. They signal a problem
// that will not resolve by itself. Both are needed, because Argo CD reads only NotReady, and Flux reads only Stalled.
func WithFault(all []apiv1.Condition) []apiv1.Condition {
	return append(all, True(apiv1.ConditionNotReady, all[0].Reason, all[0].Message), True(apiv1.ConditionStalled, all[0].Reason, all[0].Message))
}

// WithoutFault undoes WithFault.
func WithoutFault(all []apiv1.Condition) []apiv1.Condition {
	return slices.DeleteFunc(slices.Clone(all), func(c apiv1.Condition) bool {
		return c.Type == apiv1.ConditionNotReady || c.Type == apiv1.ConditionStalled
	})
}

// HasFault reports whether WithFault was applied to the conditions.
func HasFault(all []apiv1.Condition) bool {
	return slices.ContainsFunc(all, func(c apiv1.Condition) bool { return c.Type == apiv1.ConditionStalled })
}

// ByReason is an identity function for Replace. Use it for a resource that has at most one warning for each reason.
func ByReason(c apiv1.Condition) string { return c.Reason }

// ByMessage is an identity function for Replace. Use it for a resource that may have several warnings with the same reason.
func ByMessage(c apiv1.Condition) string { return c.Message }

// Replace prepares the new conditions of a resource (next) to replace its current conditions (before). It sets
// LastTransitionTime in next, and returns next. A condition keeps its earlier time as long as its status is unchanged, and
// gets now otherwise. Conditions are matched by type. All warnings have the same type, so they are also matched by the result
// of the identity function.
func Replace(before, next []apiv1.Condition, identity func(apiv1.Condition) string, now time.Time) []apiv1.Condition {
	for i, c := range next {
		same := slices.IndexFunc(before, func(b apiv1.Condition) bool {
			return b.Type == c.Type && b.Status == c.Status && b.LastTransitionTime != "" &&
				(c.Type != apiv1.ConditionWarning || identity(b) == identity(c))
		})
		if same >= 0 {
			next[i].LastTransitionTime = before[same].LastTransitionTime
		} else {
			next[i].LastTransitionTime = now.UTC().Format(time.RFC3339)
		}
	}
	return next
}

// Ready reports whether the condition Ready is True.
func Ready(all []apiv1.Condition) bool {
	return slices.ContainsFunc(all, func(c apiv1.Condition) bool { return c.Type == apiv1.ConditionReady && c.Status == "True" })
}

// PodReady reports whether a pod is not nil and its Ready condition is True. A terminating pod may still be ready.
func PodReady(pod *corev1.Pod) bool {
	return pod != nil && slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}
