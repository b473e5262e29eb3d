package cluster

import (
	"errors"
	"slices"
	"strings"
	"testing"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
)

func TestStatusWarnsAboutOfflineAndUnderMinISRPartitions(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.setOptions(map[string]string{"min.insync.replicas": "2"})
	e.kafka.Place("scratch", 0, 1)
	e.kafka.Place("pair", 0, 0, 1)
	e.turns(3)
	e.kill(1, "c-brokers-1")
	e.turns(1)
	e.wantWarning(plan.ReasonOfflinePartitions, "scratch-0", "c-brokers-1")
	e.wantWarning(plan.ReasonUnderMinISR, "pair-0", "c-brokers-1")
}

// emptyDiskEvents returns the BrokerDiskEmpty Events of the next reconciliations.
func (e *env) emptyDiskEvents() []string {
	e.turns(5)
	return slices.DeleteFunc(slices.Clone(e.events), func(text string) bool { return !strings.HasPrefix(text, string(reasonBrokerDiskEmpty)) })
}

func TestEventAboutALostDiskMentionsOnlyPartitionsThatLostData(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.kafka.Place("scratch", 0, 1)
	e.kafka.Place("elsewhere", 0, 2)
	e.kafka.Place("copied", 0, 1, 2)
	e.loseDisks("c-brokers-1")
	got := e.emptyDiskEvents()
	if len(got) != 1 || !strings.Contains(got[0], "data-c-brokers-1") || !strings.HasSuffix(got[0], ": scratch-0") {
		t.Errorf("recorded %q", got)
	}
}

func TestLostDiskIsReportedEvenIfKafkaIsUnreachable(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.kafka.Unreachable = errors.New("no broker answers")
	e.loseDisks("c-brokers-1")
	if got := e.emptyDiskEvents(); len(got) != 1 {
		t.Errorf("recorded %q", got)
	}
}

func TestNewPodsBrokersAndVolumesAreNotReportedAsLostDisks(t *testing.T) {
	t.Parallel()
	e := withVolumes(t, 0)
	e.spread(3)
	e.lose("c-brokers-1")
	e.scale("brokers", 4)
	edit(e, "brokers", func(p *apiv1.KafkaNodePool) { p.Spec.Storage = volumes(0, 1) })
	if got := e.emptyDiskEvents(); len(got) > 0 {
		t.Errorf("recorded %q", got)
	}
}

func TestKafkaIsNotReadyWhileItHasNoActiveController(t *testing.T) {
	t.Parallel()
	e := running(t, 2)
	timeout := errors.New("timed out")
	e.kafka.CallErrs = map[string]error{"Partitions": timeout, "Quorum": timeout}
	e.turns(1)
	e.wantWarning(plan.ReasonNoActiveController, "c-controllers-")
	for _, c := range e.kafkaResource().Status.Conditions {
		if c.Type == apiv1.ConditionReady && (c.Status != "False" || c.Reason != plan.ReasonNoActiveController) || strings.Contains(c.Message, "annotate pod c-brokers-") {
			t.Errorf("%+v", c)
		}
	}
	e.kafka.CallErrs = nil
	e.converge()
	if !e.isReady() {
		t.Errorf("with a controller: %+v", e.kafkaResource().Status.Conditions)
	}
}
