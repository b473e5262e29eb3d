package monitor

import (
	"cmp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/health"
)

// awaitConfirmation returns how long to wait before the health record next may be published. If next has other kinds of
// problems than the published record, the difference must last for confirmationDelay, so that a brief glitch is not reported.
func (h *history) awaitConfirmation(next health.Record, now time.Time) time.Duration {
	if !sameKinds(h.published.Problems, next.Problems) {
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

func sameKinds(a, b []health.Problem) bool {
	return slices.EqualFunc(a, b, func(a, b health.Problem) bool { return a.Kind == b.Kind })
}

// describeChange returns the type and message of the Event for a change of health. The message is empty if no Event is due.
// Problems that any rolling restart causes do not make the Event a Warning.
func describeChange(before, next health.Record) (eventType, message string) {
	if cmp.Or(before.State, health.Healthy) == next.State && sameKinds(needAttention(before), needAttention(next)) {
		return "", ""
	}
	sentences := []string{"The health of the cluster is " + string(next.State)}
	for _, p := range next.Problems {
		if p.Kind.State() != health.Healthy {
			sentences = append(sentences, p.Message)
		}
	}
	eventType = corev1.EventTypeNormal
	if len(needAttention(next)) > 0 {
		eventType = corev1.EventTypeWarning
	}
	return eventType, strings.Join(sentences, ". ")
}

// needAttention returns the problems that make the cluster unhealthy, except those that any rolling restart causes.
func needAttention(r health.Record) []health.Problem {
	return slices.DeleteFunc(slices.Clone(r.Problems), func(p health.Problem) bool {
		return p.Kind.State() == health.Healthy || p.Kind.IsPartOfARestart()
	})
}
