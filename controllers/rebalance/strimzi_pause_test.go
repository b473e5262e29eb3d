package rebalance

import (
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// copiedIn returns the bytes that are copied in some time, for each second.
func (e *strimziEnv) copiedIn(d time.Duration) int64 {
	before, began := e.kafka.Copied(), e.clock.Now()
	e.reconcileFor(d)
	return (e.kafka.Copied() - before) / int64(e.clock.Since(began).Seconds())
}

func TestChangedThrottleAnnotationAppliesToARunningScaleDown(t *testing.T) {
	e := newStrimziEnv(t)
	e.set(apiv1.AnnotationReplicationThrottle, "5MB")
	e.scale(2)
	e.until("% of")
	slow := e.copiedIn(time.Minute)
	e.set(apiv1.AnnotationReplicationThrottle, "50MB")
	if fast := e.copiedIn(time.Minute); slow < 3e6 || slow > 6e6 || fast < 30e6 || fast > 60e6 {
		t.Errorf("%d bytes a second with 5MB, and %d with 50MB", slow, fast)
	}
}

func TestEmptyingABrokerCanBePausedAndResumedWithoutLeavingThrottles(t *testing.T) {
	for name, test := range map[string]struct{ annotation, value, says, warning string }{
		"a pause":             {apiv1.AnnotationPauseRebalance, "true", "the Kafka has the annotation sluice.dev/pause-rebalance", ""},
		"an invalid pause":    {apiv1.AnnotationPauseRebalance, "yes", `annotation sluice.dev/pause-rebalance: "yes" is neither`, "InvalidResource "},
		"an invalid throttle": {apiv1.AnnotationReplicationThrottle, "50", "use 1MB or more", "InvalidResource "},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEvenEnv(t)
			e.resize(3)
			e.until("% of")
			e.set(test.annotation, test.value)
			e.until("Paused: ")
			e.wantSaid(test.says)
			e.settled("while it is held")
			e.writes = nil
			if rate := e.copiedIn(10 * time.Minute); rate > 0 || len(e.writes) > 0 {
				t.Errorf("%d bytes a second, writes %v", rate, e.writes)
			}
			e.set(test.annotation, "")
			e.until("it is empty")
			if got := e.reasons(); got != "RebalanceStarted "+test.warning+"RebalanceStopped RebalanceStarted RebalanceFinished" {
				t.Errorf("events %s", got)
			}
		})
	}
}

func TestBrokerAddedWhileRebalancingIsPausedGetsReplicasAfterThePause(t *testing.T) {
	e := newEvenEnv(t)
	e.set(apiv1.AnnotationPauseRebalance, "true")
	e.resize(5)
	e.apply(pace{gap: time.Minute}, e.strimzi())
	if e.reconcileFor(time.Minute); e.held(4) > 0 {
		t.Errorf("%d replicas were moved during the pause", e.held(4))
	}
	e.set(apiv1.AnnotationPauseRebalance, "")
	if e.until("it has its share"); e.held(4) < 9 {
		t.Errorf("%d replicas", e.held(4))
	}
}
