package cluster

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

// spoilRevision makes the stored parts of a pod unreadable, as a later format could be.
func (e *env) spoilRevision(pod string) *appsv1.ControllerRevision {
	e.t.Helper()
	r := get[appsv1.ControllerRevision](e, brokerpod.ControllerRevisionName(e.podOf(pod)))
	r.Data.Raw = []byte(`{"pod":"of another format"}`)
	e.must(e.store.Update(e.byKubelet(), r))
	return r
}

func TestUnreadableControllerRevisionIsReportedAndNeverModifiedOrDeleted(t *testing.T) {
	t.Parallel()
	for name, meanwhile := range map[string]func(*env, *appsv1.ControllerRevision){
		"nothing happens":      func(*env, *appsv1.ControllerRevision) {},
		"its pod goes missing": func(e *env, _ *appsv1.ControllerRevision) { e.lose("c-brokers-2") },
		"its node is removed":  func(e *env, _ *appsv1.ControllerRevision) { e.scale("brokers", 2) },
		"it loses its owner": func(e *env, r *appsv1.ControllerRevision) {
			r.OwnerReferences = nil
			e.must(e.store.Update(e.byKubelet(), r))
		},
		"its node changes, and changes back": func(e *env, _ *appsv1.ControllerRevision) {
			e.addVolume()
			e.turns(16)
			edit(e, "c", func(k *apiv1.Kafka) { k.Spec.Kafka.Template = nil })
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := running(t, 3)
			spoilt := e.spoilRevision("c-brokers-2")
			meanwhile(e, spoilt)
			e.turns(20)
			if is := get[appsv1.ControllerRevision](e, spoilt.Name); is == nil || is.ResourceVersion != spoilt.ResourceVersion || is.UID != spoilt.UID {
				t.Errorf("it was deleted or written: %+v", is)
			}
			if message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonRevisionUnreadable); !strings.Contains(message, spoilt.Name) {
				t.Errorf("no condition names it:\n%s", e.describe())
			}
			e.takeWrites()
			e.turns(2)
			if w := e.takeWrites(); len(w) > 0 || !e.isReady() {
				t.Errorf("the cluster does not come to rest: %v\n%s", w, e.describe())
			}
		})
	}
}

func TestRecreatedPodKeepsItsSpecEvenIfAnOlderStoredSpecIsCorrupt(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.spoilRevision("c-brokers-0")
	e.addVolume()
	e.turns(16)
	was := brokerpod.Revision(e.podOf("c-brokers-0"))
	edit(e, "c", func(k *apiv1.Kafka) { k.Spec.Kafka.Template.Pod.PriorityClassName = "high" })
	e.lose("c-brokers-0")
	e.turns(1)
	if brokerpod.Revision(e.podOf("c-brokers-0")) != was {
		t.Error("a pod that went missing got a change before its turn")
	}
}

func TestPausedClusterExplainsThatACorruptStoredSpecKeepsAPodDown(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.annotate("c", apiv1.AnnotationPauseReconciliation, "true")
	spoilt := e.spoilRevision("c-brokers-1")
	e.lose("c-brokers-1")
	e.turns(2)
	if message, _ := e.condition(apiv1.ConditionReconciliationPaused, ""); !strings.Contains(message, spoilt.Name) || slices.Contains(e.podNames(), "c-brokers-1") {
		t.Errorf("does not say why the pod stays down:\n%s", e.describe())
	}
}
