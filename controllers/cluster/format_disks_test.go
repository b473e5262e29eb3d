package cluster

import (
	"errors"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
)

// loseDisks deletes the given pods and their PVCs.
func (e *env) loseDisks(pods ...string) {
	e.t.Helper()
	for _, name := range pods {
		e.deleteClaims("data-" + name)
		e.must(e.store.Delete(e.byKubelet(), e.podOf(name)))
	}
	e.kubelet()
}

// permittedPods returns the pods that may format an empty disk.
func (e *env) permittedPods() []string {
	e.t.Helper()
	var names []string
	for _, name := range e.podNames() {
		if e.podOf(name).Annotations[apiv1.AnnotationStart] != "" {
			names = append(names, name)
		}
	}
	return names
}

// staysEmpty fails the test if the disk of one of the pods was formatted.
func (e *env) staysEmpty(pods ...string) {
	e.t.Helper()
	for _, name := range pods {
		if e.metadata[get[corev1.PersistentVolumeClaim](e, "data-"+name).UID] {
			e.t.Errorf("the disk of %s was formatted", name)
		}
	}
}

func TestControllersMayNotFormatDisksIfMostVotersLostTheMetadataLog(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.kill(100, "c-controllers-100")
	e.loseDisks("c-controllers-101", "c-controllers-102")
	e.turns(5)
	e.restartOperator()
	e.turns(5)
	e.staysEmpty("c-controllers-101", "c-controllers-102")
	message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonMetadataMissing)
	for _, want := range []string{"c-controllers-101, c-controllers-102", "0 of 3 controllers", "docs/guides/recovery.md"} {
		if !strings.Contains(message, want) {
			t.Errorf("the condition %q lacks %q", message, want)
		}
	}

	// A single controller is not a majority of three.
	e.ready(e.byKubelet(), e.podOf("c-controllers-100"), true)
	e.turns(3)
	e.staysEmpty("c-controllers-101", "c-controllers-102")
	// Somebody copies the metadata log to a second controller.
	pod := e.podOf("c-controllers-101")
	pod.Annotations[apiv1.AnnotationStart] = "true"
	e.must(e.store.Update(e.byKubelet(), pod))
	e.until("the cluster is ready", e.isReady)
	e.turns(2)
	if got := e.permittedPods(); len(got) > 0 {
		t.Errorf("%v may format their disks forever", got)
	}
	e.settled()
}

func TestControllerMayFormatItsReplacedDiskIfTheQuorumIsHealthy(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.loseDisks("c-controllers-101")
	e.turns(4)
	if got := e.permittedPods(); !e.isReady() || len(got) > 0 {
		t.Errorf("%v may format their disks\n%s", got, e.describe())
	}
	if got := e.eventReasons(); !slices.Contains(got, "EmptyDiskFormatted") {
		t.Errorf("recorded %v", got)
	}
	e.settled()
}

// A kubelet reports the init container as running for a moment, although the container finds the metadata log.
func TestControllerMayNotFormatItsDiskIfItHasOnlyJustStarted(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	pod := e.podOf("c-controllers-101")
	e.lose(pod.Name)
	e.busy = func(string) bool { return true }
	e.turns(1)
	e.await(e.podOf(pod.Name))
	pod = e.podOf(pod.Name)
	pod.Status.InitContainerStatuses[0].State.Running.StartedAt.Time = e.clock.Now()
	e.must(e.store.Status().Update(e.byKubelet(), pod))
	e.must(e.turn())
	if got := e.permittedPods(); len(got) > 0 || slices.Contains(e.eventReasons(), "EmptyDiskFormatted") {
		t.Errorf("%v may format their disks\n%s", got, e.describe())
	}
	if e.last.RequeueAfter != pollInterval {
		t.Errorf("requeued after %v", e.last.RequeueAfter)
	}
}

func TestEmptyControllerDiskIsNotFormattedWhileKafkaIsUnreachable(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.kafka.Unreachable = errors.New("no broker answers")
	e.loseDisks("c-controllers-101")
	e.turns(4)
	e.staysEmpty("c-controllers-101")
	e.kafka.Unreachable = nil
	e.until("the cluster is ready", e.isReady)
}

func TestControllersStartWithoutPermissionToFormatWhenOldPVCsAreReused(t *testing.T) {
	t.Parallel()
	e, id := deletedWithKeptDisks(t)
	e.deleteClaims("data-c-controllers-101")
	for _, o := range []client.Object{secondKafka(), keptPool("controllers", 3, apiv1.RoleController), keptPool("brokers", 3, apiv1.RoleBroker)} {
		e.must(e.store.Create(e.byKubelet(), o))
	}
	e.until("the pods are created", func() bool { return len(e.podNames()) == 6 })
	if got := e.permittedPods(); len(got) > 0 {
		t.Errorf("%v may format their disks before the cluster runs", got)
	}
	e.until("the cluster is ready", e.isReady)
	if got := e.kafkaResource().Status.ClusterID; got != id {
		t.Errorf("cluster ID %s, want %s", got, id)
	}
}

// ephemeral gives a pool ephemeral storage.
func ephemeral(pool *apiv1.KafkaNodePool) *apiv1.KafkaNodePool {
	pool.Spec.Storage = &apiv1.Storage{SingleVolume: apiv1.SingleVolume{Type: apiv1.StorageEphemeral}}
	return pool
}

func TestSingleControllerWithEphemeralStorageIsNotRestarted(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		brokers *apiv1.KafkaNodePool
		// returns reports whether the cluster comes back after somebody deleted the pod.
		returns bool
	}{
		"brokers with disks wait for its metadata": {brokers: newPool("brokers", 1, apiv1.RoleBroker)},
		"without any disks a new cluster starts":   {brokers: ephemeral(newPool("brokers", 1, apiv1.RoleBroker)), returns: true},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t, newKafka(), ephemeral(newPool("controllers", 1, apiv1.RoleController)), tc.brokers)
			e.until("the cluster is ready", e.isReady)
			i := slices.IndexFunc(e.podNames(), func(name string) bool { return strings.HasPrefix(name, "c-controllers") })
			controller := e.podNames()[i]
			uid := e.podOf(controller).UID
			e.addVolume()
			e.turns(10)
			message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonMetadataEphemeral)
			if e.podOf(controller).UID != uid || !strings.Contains(message, "restart of "+controller) {
				t.Fatalf("condition %q\n%s", message, e.describe())
			}
			e.must(e.store.Delete(e.byKubelet(), get[corev1.Pod](e, controller)))
			e.kubelet()
			e.turns(5)
			if _, held := e.condition(apiv1.ConditionWarning, plan.ReasonMetadataMissing); held == tc.returns {
				t.Errorf("it waits: %v\n%s", held, e.describe())
			}
		})
	}
}
