package cluster

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
)

func TestOfflineLogDirectoryIsNamedInAWarning(t *testing.T) {
	t.Parallel()
	e := withVolumes(t, 0, 1)
	if message, ok := e.condition(apiv1.ConditionWarning, plan.ReasonLogDirOffline); ok {
		t.Fatalf("all disks are well, and the condition is %q", message)
	}
	const dir = "/var/lib/kafka/data-1/kafka-log1"
	e.kafka.OfflineLogDirs = map[int32][]string{1: {dir}}
	e.turns(1)
	message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonLogDirOffline)
	for _, part := range []string{dir, "c-brokers-1", "data-1-c-brokers-1", apiv1.AnnotationManualRollingUpdate} {
		if !strings.Contains(message, part) {
			t.Errorf("%q does not say %q\n%s", message, part, e.describe())
		}
	}
}

func TestStorageClassChangeWarnsThatOnlyNewDisksGetTheClass(t *testing.T) {
	t.Parallel()
	brokers := newPool("brokers", 3, apiv1.RoleBroker)
	brokers.Spec.Storage.Class = "standard"
	e := newEnv(t, newKafka(), newPool("controllers", 1, apiv1.RoleController), brokers)
	e.turns(4)
	if message, ok := e.condition(apiv1.ConditionWarning, plan.ReasonStorageClassNotChanged); ok {
		t.Fatalf("nothing changed, and the condition is %q", message)
	}
	edit(e, "brokers", func(p *apiv1.KafkaNodePool) { p.Spec.Storage.Class, p.Spec.Replicas = "fast", ptr.To[int64](4) })
	e.turns(3)
	message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonStorageClassNotChanged)
	for _, part := range []string{"data-c-brokers-0 (standard instead of fast)", "data-c-brokers-2", "Only nodes and volumes that are added"} {
		if !strings.Contains(message, part) {
			t.Errorf("%q does not say %q", message, part)
		}
	}
	if strings.Contains(message, "data-c-brokers-4") {
		t.Errorf("the new node's disk has the new class: %s", message)
	}
}

func TestUnboundPVCGetsTheCorrectedStorageClassWhenItIsRecreated(t *testing.T) {
	t.Parallel()
	brokers := newPool("brokers", 1, apiv1.RoleBroker)
	brokers.Spec.Storage.Class = "fats"
	e := newEnv(t, newKafka(), newPool("controllers", 1, apiv1.RoleController), brokers)
	e.turns(2)
	claim := get[corev1.PersistentVolumeClaim](e, "data-c-brokers-0")
	claim.Status.Phase = corev1.ClaimPending
	e.must(e.store.Status().Update(e.byKubelet(), claim))
	edit(e, "brokers", func(p *apiv1.KafkaNodePool) { p.Spec.Storage.Class = "fast" })
	e.turns(1)
	if message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonStorageClassNotChanged); !strings.Contains(message, "no disk yet") || !strings.Contains(message, "data-c-brokers-0 (fats instead of fast)") {
		t.Errorf("condition %q", message)
	}
	e.must(e.store.Delete(e.byKubelet(), get[corev1.PersistentVolumeClaim](e, claim.Name)))
	e.must(e.store.Delete(e.byKubelet(), e.podOf("c-brokers-0")))
	e.turns(2)
	e.until("the broker runs", e.isReady)
	if class := *get[corev1.PersistentVolumeClaim](e, claim.Name).Spec.StorageClassName; class != "fast" {
		t.Errorf("the claim has the storage class %s", class)
	}
}

func TestLeftoverRemoveNodeIDsAnnotationIsReported(t *testing.T) {
	t.Parallel()
	e := running(t, 4)
	e.turns(1)
	edit(e, "brokers", func(p *apiv1.KafkaNodePool) {
		p.Annotations = map[string]string{apiv1.AnnotationRemoveNodeIDs: "[1]"}
		p.Spec.Replicas = ptr.To[int64](3)
	})
	e.until("broker 1 is gone", func() bool { return len(e.kafka.Registered()) == 3 })
	e.turns(1)
	warning := func() string {
		for _, c := range get[apiv1.KafkaNodePool](e, "brokers").Status.Conditions {
			if c.Reason == plan.ReasonRemoveNodeIDsSet {
				return c.Message
			}
		}
		return ""
	}
	if message := warning(); message != "" {
		t.Errorf("no node has a listed ID, and a condition says %q", message)
	}
	e.scale("brokers", 4)
	e.turns(4)
	if message := warning(); !strings.Contains(message, "removes these nodes first: 1.") || !strings.Contains(message, "kubectl annotate kafkanodepool brokers -n kafka strimzi.io/remove-node-ids-") {
		t.Errorf("condition %q\n%s", message, e.describe())
	}
}

// Kafka does not start if an old disk has a copy of a partition that the broker has since recreated on another disk.
func TestVolumeThatIsRemovedAndAddedAgainDoesNotReuseItsOldPVC(t *testing.T) {
	t.Parallel()
	e := withVolumes(t, 0, 1)
	const old = "data-1-c-brokers-1"
	restarted := func(times int) func() bool {
		return func() bool { return e.kafka.Starts(0) == times && e.kafka.Starts(2) == times }
	}
	edit(e, "brokers", func(p *apiv1.KafkaNodePool) { p.Spec.Storage = volumes(0) })
	e.until("the volume is removed", restarted(2))
	e.turns(3)
	for _, id := range []int{0, 2} { // follow the advice in the condition
		e.must(e.store.Delete(e.byKubelet(), get[corev1.PersistentVolumeClaim](e, fmt.Sprint("data-1-c-brokers-", id))))
	}
	edit(e, "brokers", func(p *apiv1.KafkaNodePool) { p.Spec.Storage = volumes(0, 1) })
	e.turns(12)
	for id, want := range map[int32]int{0: 3, 1: 2, 2: 3} {
		if got := e.kafka.Starts(id); got != want {
			t.Errorf("broker %d was started %d times, want %d", id, got, want)
		}
	}
	if message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonDiskReturned); !strings.Contains(message, old) {
		t.Errorf("condition %q\n%s", message, e.describe())
	}
	e.must(e.store.Delete(e.byKubelet(), get[corev1.PersistentVolumeClaim](e, old)))
	e.until("broker 1 has its new disk", func() bool { return e.kafka.Starts(1) == 3 })
	e.turns(2)
	e.settled()
}
