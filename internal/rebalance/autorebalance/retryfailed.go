package autorebalance

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

const (
	// firstPause is how long to wait after a rebalance that did not reach its goal; it
	// doubles each time, up to lastPause. Kafka's metadata may be seconds old, so the
	// first observation after the end of a rebalance proves nothing.
	firstPause = 5 * time.Second
	lastPause  = 5 * time.Minute
	// provingTime is how long another attempt has to move replicas until the last failure is not shown any more.
	provingTime = 2 * time.Minute
)

// Pause returns how long to wait after so many failures in a row.
func Pause(failures int) time.Duration {
	return min(firstPause<<min(max(failures-1, 0), 10), lastPause)
}

// fail gives up a failed rebalance; a new one is tried after a pause. Whether brokers without
// replicas can be removed is for the package scaledown to say.
func (m *machine) fail(r *apiv1.KafkaRebalance, begun Operation) {
	if !m.needs(begun.Mode) {
		m.delete(r, "", "")
		return
	}
	m.postpone(fmt.Sprintf("KafkaRebalance %s could not %s %s: %s", r.Name, verb(begun.Mode), list(begun.Brokers), cmp.Or(message(r), "no reason given")))
	m.warnOfFailure()
	m.delete(r, Failed, m.Warning.Message)
}

// retry reports whether to empty brokers again now, which hold replicas although their rebalance is Ready.
func (m *machine) retry(r *apiv1.KafkaRebalance) bool {
	if !m.failed() || !m.Memory.retriedAt.IsZero() {
		failure := ""
		if m.failed() {
			failure = fmt.Sprintf("KafkaRebalance %s has emptied %s, but replicas keep arriving: stop creating topics and partitions for a while", r.Name, list(m.next.Brokers))
		}
		m.postpone(failure)
	}
	return m.due()
}

// failed reports whether the last attempt at the next step has failed.
func (m *machine) failed() bool {
	return m.Memory.failures > 0 && m.Memory.failedAt.Mode == m.next.Mode && slices.Equal(m.Memory.failedAt.Brokers, m.next.Brokers)
}

// due reports whether the pause after a failure is over.
func (m *machine) due() bool {
	wait := m.Memory.retryAt.Sub(m.in.Observed.At)
	if wait <= 0 || !m.failed() {
		return true
	}
	m.RequeueAfter = wait
	return false
}

func (m *machine) postpone(failure string) {
	if !m.failed() {
		m.Memory.failures = 0
	}
	s := &m.Memory
	s.failures++
	s.failedAt, s.failure, s.retryAt, s.retriedAt = m.next.Operation, failure, m.in.Observed.At.Add(Pause(s.failures)), time.Time{}
}

// warnOfFailure shows why the last attempt has failed. The next one may fail within seconds for the same
// cause, so the warning stays while that begins.
func (m *machine) warnOfFailure() {
	switch s := &m.Memory; {
	case !m.failed() || s.failure == "":
	case s.retriedAt.IsZero():
		m.Warning = Warning{ReasonFailed, s.failure + "; trying again at " + s.retryAt.UTC().Format(time.RFC3339)}
	case m.in.Observed.At.Sub(s.retriedAt) < provingTime:
		m.Warning = Warning{ReasonFailed, s.failure + "; trying again"}
	}
}

func (s *Memory) succeed() { s.failures = 0 }
