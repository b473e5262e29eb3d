package cluster

import (
	"slices"
	"strings"
	"testing"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
)

func TestUpgradeRaisesTheMetadataVersionAfterTheLastRestart(t *testing.T) {
	t.Parallel()
	e := runningAt(t, 3, "4.2.1", "")
	edit(e, "c", func(k *apiv1.Kafka) { k.Spec.Kafka.Version = "4.3.1" })
	raised := func() bool {
		return slices.Contains(e.kafka.TakeWrites(), "UpdateMetadataVersion (4.3-IV0)")
	}
	e.until("the metadata version is raised", raised)
	for _, name := range e.podNames() {
		if v := e.podOf(name).Annotations[apiv1.AnnotationKafkaVersion]; v != "4.3.1" {
			t.Errorf("raised while pod %s runs %s", name, v)
		}
	}
	e.turns(2)
	if s := e.kafkaResource().Status; s.KafkaVersion != "4.3.1" || s.KafkaMetadataVersion != "4.3-IV0" {
		t.Errorf("status says %s at %s", s.KafkaVersion, s.KafkaMetadataVersion)
	}
	e.settled()
}

func TestRefusedKafkaVersionRestartsNoNode(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	edit(e, "c", func(k *apiv1.Kafka) { k.Spec.Kafka.Version = "4.2.1" })
	e.turns(4)
	for id := range int32(3) {
		if n := e.kafka.Starts(id); n != 1 {
			t.Errorf("broker %d was restarted", id)
		}
	}
	if message, ok := e.condition(apiv1.ConditionNotReady, plan.ReasonUnsupportedVersion); !ok || !strings.Contains(message, "4.3-IV0") {
		t.Errorf("condition %q\n%s", message, e.describe())
	}
	if n := count(e.eventReasons(), "VersionRefused"); n != 1 {
		t.Errorf("reported %d times", n)
	}
}
