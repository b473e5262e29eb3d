package cluster

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
)

func (e *env) facts() facts.Cluster {
	e.t.Helper()
	cm := get[corev1.ConfigMap](e, facts.Name("c"))
	if cm == nil {
		e.t.Fatal("there are no facts")
	}
	f, err := facts.Decode(cm)
	e.must(err)
	return f
}

func TestObservedBrokersArePublishedInAConfigMap(t *testing.T) {
	t.Parallel()
	e := blockedScaleDown(t)
	f := e.facts()
	if len(f.Brokers) != 5 || f.HighestFactor == nil || f.HighestFactor.Factor != 2 {
		t.Fatalf("facts %+v", f)
	}
	for _, b := range f.Brokers {
		going := b.ID >= 3
		if b.Replicas == nil || *b.Replicas != 2 || b.Cordoned == nil || *b.Cordoned != going || b.Draining != going || len(b.Volumes) != 1 {
			t.Errorf("broker %+v", b)
		}
	}
}

func TestBrokerStateConfigMapIsRewrittenOnlyForRelevantChanges(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.spread(3)
	e.turns(1)
	e.takeWrites()
	writes := func() int { return count(e.takeWrites(), "apply ConfigMap c-sluice-facts") }
	e.turns(3)
	if n := writes(); n != 0 {
		t.Errorf("written %d times without a change", n)
	}
	e.kafka.GrowTo(5_000_000)
	e.turns(3)
	if n := writes(); n != 0 {
		t.Errorf("written %d times for bytes alone", n)
	}
	e.clock.Step(10 * time.Minute)
	e.turns(3)
	if n := writes(); n != 1 {
		t.Errorf("written %d times for bytes after ten minutes", n)
	}
	e.kafka.Place("more", 0, 0)
	e.turns(3)
	if n := writes(); n != 1 {
		t.Errorf("written %d times for a replica", n)
	}
}

func TestFactsKeepTheLastKnownReplicasOfAnOfflineVolume(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.spread(3)
	e.turns(1)
	before, _ := e.facts().Broker(1)
	e.kafka.OfflineLogDirs = map[int32][]string{1: {"/var/lib/kafka/data/kafka-log1"}}
	e.turns(3)
	after, _ := e.facts().Broker(1)
	if len(after.UnobservedVolumes) != 1 || after.UnobservedVolumes[0].Replicas != before.Volumes[0].Replicas || before.Volumes[0].Replicas == 0 {
		t.Errorf("%+v became %+v", before, after)
	}
}

func TestScaleDownWaitsWhenKafkaIsUnreachable(t *testing.T) {
	t.Parallel()
	e := blockedScaleDown(t)
	e.kafka.Drain(3, 4)
	e.kafka.Unreachable = errors.New("nobody answers")
	before := e.facts()
	e.takeWrites()
	since := e.clock.Now()
	e.turns(10)
	writes := e.takeWrites()
	if n := count(writes, "apply ConfigMap c-sluice-facts"); n != 1 {
		t.Errorf("said %d times that Kafka does not answer, want 1", n)
	}
	const closes = "apply PodDisruptionBudget c-kafka"
	if n := count(writes, closes); n != 1 {
		t.Errorf("wrote the budget %d times, want 1", n)
	}
	e.evictable()
	for _, w := range writes {
		if !strings.HasSuffix(w, "/status") && !strings.HasPrefix(w, "apply ConfigMap c-sluice-facts") && w != closes {
			t.Errorf("wrote %s", w)
		}
	}
	if got := e.brokerPods(); !slices.Equal(got, podsOf(0, 1, 2, 3, 4)) {
		t.Errorf("pods %v", got)
	}
	after := e.facts()
	if after.UnobservedSince == nil || after.UnobservedSince.Before(since.Truncate(time.Second)) {
		t.Errorf("the facts do not say since when Kafka is not observed: %v", after.UnobservedSince)
	}
	after.UnobservedSince = nil
	if diff := cmp.Diff(before, after); diff != "" {
		t.Errorf("facts were written that were not observed:\n%s", diff)
	}
	if _, ok := e.condition(apiv1.ConditionWarning, plan.ReasonKafkaUnreachable); !ok {
		t.Errorf("not said:\n%s", e.describe())
	}
	e.kafka.Unreachable = nil
	e.until("brokers 3 and 4 are forgotten", func() bool { return len(e.kafka.Registered()) == 3 })
	e.turns(2)
	e.gone(3, 4)
	if f := e.facts(); f.UnobservedSince != nil {
		t.Errorf("Kafka answers, and the facts say it does not since %v", f.UnobservedSince)
	}
}
