package rebalance

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/leadership"
	"github.com/sluice-kafka/sluice/internal/rebalance/strimziscaling"
	"github.com/sluice-kafka/sluice/test/stored"
)

// Release 0.3.0 stores when each state began. `sluice status` shows these times, so an upgrade must not reset them.

func TestUpgradePreservesWhenDemotionAndLeaderBalancingBegan(t *testing.T) {
	e := newKeeperEnv(newEnv(t), nil)
	e.restoreConfigMapsOf(stored.Fourth, "leaders.jsonl")
	want := leadership.Record{
		Balance:       leadership.Status{State: leadership.Watching, Message: "no broker stays above 1.3 times the mean traffic"},
		BalanceSince:  time.Date(2026, 5, 4, 3, 5, 6, 0, time.UTC),
		Demotion:      leadership.Status{State: leadership.Demoted, Message: "no partition is led by broker 1"},
		DemotionSince: time.Date(2026, 5, 4, 3, 2, 5, 0, time.UTC),
		Demoted:       []int32{1},
	}
	if diff := cmp.Diff(want, e.releasedRecord()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestScalingFailureFromAnEarlierSluiceVersionKeepsItsReasonAndTime(t *testing.T) {
	e := newStrimziEnv(t)
	e.restoreConfigMapsOf(stored.Fourth, "strimzi-scaling-failed.jsonl")
	s := e.releasedScaling()
	if s.State != strimziscaling.Waiting || s.Reason != autorebalance.ReasonFailed || !strings.Contains(s.Message, "wide-0") || s.Running() {
		t.Errorf("it is read as %+v", s)
	}
	if want := time.Date(2026, 12, 29, 10, 14, 55, 0, time.UTC); !s.Since.Equal(want) {
		t.Errorf("it has failed since %s, want %s", s.Since, want)
	}
}

func TestOutageRecordedByAnEarlierSluiceVersionIsNotReportedAgain(t *testing.T) {
	m := newEnv(t).monitored()
	m.restoreConfigMapsOf(stored.Fourth, "health.jsonl")
	m.kafka.Create("scratch", [][]int32{{2}}, 1000)
	m.kafka.Wipe(2)
	if got, want := m.want(health.Unavailable).Since, time.Date(2026, 5, 4, 3, 4, 11, 0, time.UTC); !got.Equal(want) {
		t.Errorf("the cluster is unavailable since %s, want %s", got, want)
	}
}

func TestHealthReportOfAnEarlierSluiceVersionGetsATimeOfObservation(t *testing.T) {
	m := newEnv(t).monitored()
	m.restoreConfigMapsOf(stored.Fourth, "health.jsonl")
	if record := m.want(health.Healthy, "Normal HealthChanged"); m.clock.Since(record.ObservedAt) > health.MaxAge {
		t.Errorf("the report is %+v", record)
	}
}
