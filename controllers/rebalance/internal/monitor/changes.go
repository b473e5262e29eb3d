package monitor

import (
	"cmp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/health"
)

// remainingConfirmationDelay returns how long to wait before publishing next, the newly observed health. That is zero if next
// has the same kinds of problems as the published health. Otherwise the difference must first last for confirmationDelay, so
// that a brief glitch is not reported.
func (h *history) remainingConfirmationDelay(next health.Record, now time.Time) time.Duration {
	if !haveSameKinds(h.published.Problems, next.Problems) {
		if h.changedAt.IsZero() {
			h.changedAt = now
		}
		if wait := confirmationDelay - now.Sub(h.changedAt); wait > 0 {
			return wait
		}
	}
	h.changedAt = time.Time{}
	return 0
}

func haveSameKinds(a, b []health.Problem) bool {
	return slices.EqualFunc(a, b, func(a, b health.Problem) bool { return a.Kind == b.Kind })
}

// describeChange returns the type and message of the Event for a change of health. The message is empty if no Event is due.
// Problems that any rolling restart causes do not make the Event a Warning.
func describeChange(before, next health.Record) (eventType, message string) {
	if cmp.Or(before.State, health.Healthy) == next.State &&
		haveSameKinds(problemsNeedingAttention(before), problemsNeedingAttention(next)) {
		return "", ""
	}
	sentences := []string{"The health of the cluster is " + string(next.State)}
	for _, p := range next.Problems {
		// Kind.State is the state of a cluster that has only this problem. A mere risk leaves the cluster Healthy, and is not
		// mentioned in the Event.
		if p.Kind.State() != health.Healthy {
			sentences = append(sentences, p.Message)
		}
	}
	eventType = corev1.EventTypeNormal
	if len(problemsNeedingAttention(next)) > 0 {
		eventType = corev1.EventTypeWarning
	}
	return eventType, strings.Join(sentences, ". ")
}

// problemsNeedingAttention returns the problems that make the cluster unhealthy, except those that any rolling restart causes.
func problemsNeedingAttention(r health.Record) []health.Problem {
	return slices.DeleteFunc(slices.Clone(r.Problems), func(p health.Problem) bool {
		return p.Kind.State() == health.Healthy || p.Kind.IsPartOfARestart()
	})
}
