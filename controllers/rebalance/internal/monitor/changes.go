package monitor

import (
	"cmp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/health"
)

// awaitConfirmation returns how much longer a record with other kinds of problems has to wait before it is published.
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

// describeChange returns the Event for a change of health; without a message there is none. What a rolling restart
// causes is no warning.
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

func needAttention(r health.Record) []health.Problem {
	return slices.DeleteFunc(slices.Clone(r.Problems), func(p health.Problem) bool {
		return p.Kind.State() == health.Healthy || p.Kind.IsPartOfARestart()
	})
}
