package cluster

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

func TestDeletedPodsAreRecreatedWhileReconciliationIsPaused(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.annotate("c", apiv1.AnnotationPauseReconciliation, "true")
	e.addVolume()
	e.scale("brokers", 5)
	e.turns(1)
	was := map[string]*corev1.Pod{}
	for _, name := range e.podNames() {
		was[name] = e.podOf(name)
	}
	e.lose("c-brokers-1")
	e.lose("c-controllers-100")
	evicted := e.podOf("c-brokers-2")
	evicted.Status.Phase, evicted.Status.Conditions = corev1.PodFailed, nil
	e.must(e.store.Status().Update(e.byKubelet(), evicted))
	e.restartOperator()
	e.turns(1)
	if message, _ := e.condition(apiv1.ConditionReconciliationPaused, ""); !strings.Contains(message, "not ready: c-brokers-1, c-brokers-2, c-controllers-100") {
		t.Errorf("condition %q", message)
	}
	e.turns(3)
	if got := e.podNames(); len(got) != len(was) {
		t.Fatalf("pods %v", got)
	}
	for name, before := range was {
		if is := e.podOf(name); brokerpod.Revision(is) != brokerpod.Revision(before) || !isReady(is) {
			t.Errorf("pod %s is another or not ready: %+v", name, is)
		}
	}
	e.takeWrites()
	e.turns(2)
	if w := e.takeWrites(); len(w) > 0 {
		t.Errorf("wrote %v with nothing to do", w)
	}
	e.annotate("c", apiv1.AnnotationPauseReconciliation, "")
	e.until("the changes are made", func() bool { return len(e.podNames()) == 8 && e.secretOf("c-brokers-0") != "" })
}

func TestPausedClusterSaysWhichPodsItCannotRecreate(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.annotate("c", apiv1.AnnotationPauseReconciliation, "true")
	e.deleteRevisions()
	e.lose("c-brokers-1")
	e.turns(2)
	message, _ := e.condition(apiv1.ConditionReconciliationPaused, "")
	for _, part := range []string{"scaling and restarts wait", "stay down until then", "c-brokers-1"} {
		if !strings.Contains(message, part) {
			t.Errorf("%q does not say %q", message, part)
		}
	}
	if slices.Contains(e.podNames(), "c-brokers-1") {
		t.Error("a pod was made of the resources, whose changes are paused")
	}
}

func TestPausedClusterSaysWhichRebalanceWasStopped(t *testing.T) {
	t.Parallel()
	e := blockedScaleDown(t)
	e.move()
	e.annotate("c", apiv1.AnnotationPauseReconciliation, "true")
	e.turns(1)
	if message, _ := e.condition(apiv1.ConditionReconciliationPaused, ""); !strings.Contains(message, "the moves of KafkaRebalance "+removal+" are stopped") {
		t.Errorf("condition %q", message)
	}
}

func TestPauseAnnotationIsCaseInsensitive(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.annotate("c", apiv1.AnnotationPauseReconciliation, "True")
	e.turns(1)
	if _, paused := e.condition(apiv1.ConditionReconciliationPaused, ""); !paused {
		t.Errorf("conditions %v", e.kafkaResource().Status.Conditions)
	}
}
