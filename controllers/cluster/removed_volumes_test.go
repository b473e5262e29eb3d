package cluster

import (
	"context"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/connection"
	"github.com/sluice-kafka/sluice/controllers/cluster/fake"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

func (e *env) volumesOf(pod string) []string {
	var names []string
	for _, v := range e.podOf(pod).Spec.Volumes {
		if strings.HasPrefix(v.Name, "data") {
			names = append(names, v.Name)
		}
	}
	return names
}

func TestVolumeRemovedFromAPoolStaysMountedWhileItHoldsReplicas(t *testing.T) {
	t.Parallel()
	e := withVolumes(t, 0, 1)
	e.kafka.Place("single", 0, 1) // on the first volume
	edit(e, "brokers", func(p *apiv1.KafkaNodePool) { p.Spec.Storage = volumes(1) })
	e.turns(10)
	e.lose("c-brokers-1")
	e.turns(3)
	for pod, want := range map[string][]string{"c-brokers-0": {"data-1"}, "c-brokers-1": {"data-0", "data-1"}, "c-brokers-2": {"data-1"}} {
		if got := e.volumesOf(pod); !slices.Equal(got, want) {
			t.Errorf("pod %s has the volumes %v, want %v", pod, got, want)
		}
	}
	message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonVolumesHoldReplicas)
	for _, part := range []string{"data-0 of broker 1 (replicas: 1)", "KafkaRebalance of mode remove-disks"} {
		if !strings.Contains(message, part) {
			t.Errorf("%q does not say %q", message, part)
		}
	}
	e.waitsFor("c-brokers-1")
	e.kafka.Drain(1)
	e.until("the empty volume is gone", func() bool {
		return slices.Contains(e.podNames(), "c-brokers-1") && slices.Equal(e.volumesOf("c-brokers-1"), []string{"data-1"})
	})
	e.turns(2)
	if message, warns := e.condition(apiv1.ConditionWarning, plan.ReasonVolumesHoldReplicas); warns {
		t.Errorf("condition %q", message)
	}
	e.settled()
}

// failedDisks answers as brokers do whose first disk has failed.
type failedDisks struct{ *fake.Kafka }

func (k failedDisks) LogDirs(ctx context.Context, id int32) ([]observed.LogDir, error) {
	dirs, err := k.Kafka.LogDirs(ctx, id)
	if err == nil {
		dirs[0] = observed.LogDir{Path: dirs[0].Path, Offline: true}
	}
	return dirs, err
}

func TestFailedVolumeIsRemovedOnlyIfOtherBrokersHaveItsReplicas(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		replicas []int32
		starts   int
	}{
		"others have them": {[]int32{1, 2}, 2},
		"nobody else does": {[]int32{1}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			e := withVolumes(t, 0, 1)
			e.kafka.Place("data", 0, tc.replicas...)
			e.admins = connection.NewClients(func(connection.Endpoints) (connection.Admin, error) { return failedDisks{e.kafka}, nil })
			edit(e, "brokers", func(p *apiv1.KafkaNodePool) { p.Spec.Storage = volumes(1) })
			e.turns(12)
			if n := e.kafka.Starts(1); n != tc.starts {
				t.Errorf("broker 1 was started %d times, want %d\n%s", n, tc.starts, e.describe())
			}
		})
	}
}

func TestChangingTheStorageTypeDoesNotLoseReplicas(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.kafka.Place("single", 0, 1)
	edit(e, "brokers", func(p *apiv1.KafkaNodePool) { p.Spec.Storage = volumes(0) })
	e.turns(12)
	if got := e.volumesOf("c-brokers-1"); !slices.Equal(got, []string{"data"}) {
		t.Errorf("broker 1 has the volumes %v", got)
	}
}

func TestDisksWithReplicasAreNotReplacedByEphemeralOnes(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.spread(3)
	e.turns(1)
	edit(e, "brokers", func(p *apiv1.KafkaNodePool) { ephemeral(p) })
	e.turns(8)
	for id := range int32(3) {
		if n := e.kafka.Starts(id); n != 1 {
			t.Errorf("broker %d was started %d times\n%s", id, n, e.describe())
		}
	}
}

// The first broker is restarted in the reconciliation that creates its PVC, and stores that PVC with its next pod.
func TestLostPVCOfANewVolumeIsRecreatedWhileReconciliationIsPaused(t *testing.T) {
	t.Parallel()
	e := withVolumes(t, 0)
	edit(e, "brokers", func(p *apiv1.KafkaNodePool) { p.Spec.Storage = volumes(0, 1) })
	e.converge()
	e.annotate("c", apiv1.AnnotationPauseReconciliation, "true")
	for _, pod := range e.brokerPods() {
		e.lose(pod, get[corev1.PersistentVolumeClaim](e, "data-1-"+pod))
		e.until("pod "+pod+" is back", func() bool { return get[corev1.Pod](e, pod) != nil })
	}
}
