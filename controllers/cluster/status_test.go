package cluster

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

func TestReadyConditionKeepsItsTransitionTimeWhenOnlyItsReasonChanges(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	mainCondition := func() apiv1.Condition { return e.kafkaResource().Status.Conditions[0] }
	ready := mainCondition()
	e.lose("c-brokers-1")
	e.turns(1)
	first := mainCondition()
	if first.Type != apiv1.ConditionReady || first.Status != "False" || first.LastTransitionTime == ready.LastTransitionTime {
		t.Fatalf("%+v follows %+v", first, ready)
	}
	setWrongOptions(e)
	e.turns(1)
	if next := mainCondition(); next.Type != first.Type || next.Reason == first.Reason || next.LastTransitionTime != first.LastTransitionTime {
		t.Errorf("%+v follows %+v, want another reason with the same time", next, first)
	}
}

func TestLongValidationErrorIsTruncatedToFitAKubernetesEvent(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	setWrongOptions(e)
	e.turns(1)
	i := slices.IndexFunc(e.events, func(text string) bool { return strings.HasPrefix(text, "InvalidResource: ") })
	if i < 0 {
		t.Fatalf("Events %v", e.events)
	}
	if _, note, _ := strings.Cut(e.events[i], ": "); len(note) > 1024 || !strings.HasSuffix(note, "…") {
		t.Errorf("%d bytes: %s", len(note), note)
	}
}

// setWrongOptions gives the Kafka more problems than an Event has room for.
func setWrongOptions(e *env) {
	edit(e, "c", func(k *apiv1.Kafka) {
		e.must(json.Unmarshal([]byte(`{"log.retention.ms":"1d", "log.roll.ms":"1d", "log.cleaner.delete.retention.ms":"1d",
			"log.segment.delete.delay.ms":"1d", "replica.lag.time.max.ms":"1d", "connections.max.idle.ms":"1d",
			"transaction.max.timeout.ms":"1d", "producer.id.expiration.ms":"1d"}`), &k.Spec.Kafka.Config))
	})
}
