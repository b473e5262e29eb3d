package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/connection"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

// setImage is a change that restarts all nodes.
func (e *env) setImage(image string) {
	e.t.Helper()
	edit(e, "c", func(k *apiv1.Kafka) { k.Spec.Kafka.Image = image })
}

func (e *env) imageOf(pod string) string {
	e.t.Helper()
	return e.podOf(pod).Spec.Containers[0].Image
}

// stoppedRollout is a cluster of nodes with both roles, in which a rollout has come to a stop: the first
// pod with the new image does not start. It returns that pod.
func stoppedRollout(t *testing.T) (*env, string) {
	t.Helper()
	e := newEnv(t, newKafka(), newPool("mixed", 3, apiv1.RoleController, apiv1.RoleBroker))
	e.until("it is ready", e.isReady)
	e.broken = "broken"
	e.setImage("broken")
	e.turns(6)
	var first []string
	for _, name := range e.podNames() {
		if e.imageOf(name) == "broken" {
			first = append(first, name)
		}
	}
	if len(first) != 1 || isReady(e.podOf(first[0])) {
		t.Fatalf("pods with the new image: %v\n%s", first, e.describe())
	}
	return e, first[0]
}

func TestDeletedPodIsRecreatedWithItsOldImageWhenARolloutIsStalled(t *testing.T) {
	t.Parallel()
	e, first := stoppedRollout(t)
	for _, name := range e.podNames() {
		if name == first {
			continue
		}
		e.lose(name)
		if name == "c-mixed-1" {
			e.restartOperator()
		}
		e.busy = func(string) bool { return true }
		e.turns(3) // it is created, and takes its time to start
		e.busy = nil
		e.turns(3)
		if image := e.imageOf(name); image == "broken" || !isReady(e.podOf(name)) {
			t.Errorf("pod %s came back with the image %s\n%s", name, image, e.describe())
		}
	}
	for name, repair := range map[string]string{"another image": "good", "the image from before": ""} {
		e.setImage(repair)
		e.until(name+" has repaired the cluster", func() bool {
			return e.isReady() && !slices.ContainsFunc(e.podNames(), func(pod string) bool { return !strings.HasSuffix(e.imageOf(pod), repair) || e.imageOf(pod) == "broken" })
		})
	}
	e.turns(12)
	e.settled()
}

// The node's new pod is refused only when it is really created, after the old pod was stopped.
func TestStoppedPodIsRecreatedWithItsOldSpecIfTheAPIServerRejectsTheNewOne(t *testing.T) {
	t.Parallel()
	e := withVolumes(t, 0)
	was := e.mustConfigMap("c-brokers-0")[brokerpod.KeyServerConfig]
	edit(e, "brokers", func(p *apiv1.KafkaNodePool) { p.Spec.Storage = volumes(0, 1) })
	e.until("a broker is stopped", func() bool { return len(e.podNames()) < 4 })
	e.refusePod = func(pod *corev1.Pod) error {
		if slices.ContainsFunc(pod.Spec.Containers[0].VolumeMounts, func(m corev1.VolumeMount) bool { return m.Name == "data-1" }) {
			return apierrors.NewForbidden(corev1.Resource("pods"), pod.Name, errors.New("violates PodSecurity"))
		}
		return nil
	}
	e.turns(3)
	for _, name := range e.brokerPods() {
		if got := e.mustConfigMap(name)[brokerpod.KeyServerConfig]; strings.Contains(got, "data-1") || name == "c-brokers-0" && got != was {
			t.Errorf("%s runs without the new volume and has the options %s", name, got)
		}
	}
	if got := e.brokerPods(); !slices.Equal(got, podsOf(0, 1, 2)) {
		t.Errorf("pods %v\n%s", got, e.describe())
	}
	e.refusePod = nil
	e.until("all have the volume", func() bool {
		return !slices.ContainsFunc(podsOf(0, 1, 2), func(name string) bool {
			return !strings.Contains(e.mustConfigMap(name)[brokerpod.KeyServerConfig], "data-1")
		})
	})
	e.turns(5)
	e.settled()
}

// If a container restarted with a configuration file that lists an unmounted volume, Kafka would write to the container's
// file system.
func TestLogDirsConfigContainsOnlyVolumesThatThePodHasMounted(t *testing.T) {
	t.Parallel()
	e := withVolumes(t, 0)
	edit(e, "brokers", func(p *apiv1.KafkaNodePool) { p.Spec.Storage = volumes(0, 1) })
	for range 12 {
		e.turns(1)
		for _, name := range e.brokerPods() {
			pod := e.podOf(name)
			_, dirs, _ := strings.Cut(e.mustConfigMap(name)[brokerpod.KeyServerConfig], "\nlog.dirs=")
			dirs, _, _ = strings.Cut(dirs, "\n")
			for dir := range strings.SplitSeq(dirs, ",") {
				if plan.IsLive(pod) && !slices.ContainsFunc(pod.Spec.Containers[0].VolumeMounts, func(m corev1.VolumeMount) bool { return strings.HasPrefix(dir, m.MountPath+"/") }) {
					t.Errorf("%s lacks a volume for %s", name, dir)
				}
			}
		}
	}
	for id := range int32(3) {
		if e.kafka.Starts(id) != 2 {
			t.Errorf("broker %d was started %d times", id, e.kafka.Starts(id))
		}
	}
	e.settled()
}

// A pod can no longer be created as it was, and its resources were corrected.
func TestRecreatedPodUsesTheLatestSpecIfKubernetesRefusesTheOldSpec(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.refusePod = func(pod *corev1.Pod) error {
		if pod.Spec.PriorityClassName != "high" {
			return apierrors.NewForbidden(corev1.Resource("pods"), pod.Name, errors.New("no PriorityClass with name was found"))
		}
		return nil
	}
	e.lose("c-brokers-1")
	for range 3 {
		_ = e.turn()
	}
	if slices.Contains(e.podNames(), "c-brokers-1") {
		t.Fatal("the pod was not refused")
	}
	edit(e, "brokers", func(p *apiv1.KafkaNodePool) {
		p.Spec.Template = &apiv1.KafkaTemplate{Pod: &apiv1.PodTemplate{PriorityClassName: "high"}}
	})
	e.turns(1)
	if got := e.podOf("c-brokers-1").Spec.PriorityClassName; got != "high" {
		t.Errorf("priority class %q", got)
	}
}

// A node's next parts are stored before its pod is deleted.
func TestEachBrokerIsRestartedOnceEvenIfTheOperatorCrashes(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.setImage("other")
	e.beforeWrite = func(write string) error {
		if strings.HasPrefix(write, "delete Pod") {
			return errKilled
		}
		return nil
	}
	for range 3 {
		_ = e.turn()
		e.restartOperator()
	}
	e.beforeWrite = nil
	e.turns(20)
	e.settled()
	for id := range int32(3) {
		if e.kafka.Starts(id) != 2 {
			t.Errorf("broker %d was started %d times", id, e.kafka.Starts(id))
		}
	}
	if stored := e.objectNames()["revisions"]; len(stored) != 6 {
		t.Errorf("stored are %v", stored)
	}
}

// A pod that cannot be scheduled for now comes back with its old image once it can be scheduled.
func TestUnschedulablePodKeepsItsOldImageDuringAStalledRollout(t *testing.T) {
	t.Parallel()
	e, first := stoppedRollout(t)
	other := "c-mixed-1"
	if first == other {
		other = "c-mixed-2"
	}
	e.lose(other)
	e.busy = func(string) bool { return true }
	e.turns(1)
	pod := e.podOf(other)
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: corev1.PodReasonUnschedulable}}
	e.must(e.store.Status().Update(e.byKubelet(), pod))
	e.turns(4)
	e.busy = nil
	e.turns(3)
	if image := e.imageOf(other); image == "broken" || !isReady(e.podOf(other)) {
		t.Errorf("pod %s came back with the image %s\n%s", other, image, e.describe())
	}
}

// The operator restarts nothing while Kafka does not answer, but the change may be what repairs Kafka.
func TestManuallyRestartedPodGetsTheNewImageWhileKafkaIsUnreachable(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.kafka.Unreachable = errors.New("no broker answers")
	e.setImage("good")
	e.turns(3)
	const how = "annotate pod c-controllers-100 with strimzi.io/manual-rolling-update=true, then delete it"
	if message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonRestartWaits); !strings.Contains(message, how) {
		t.Errorf("condition %q", message)
	}
	edit(e, "c-controllers-100", func(p *corev1.Pod) { p.Annotations[apiv1.AnnotationManualRollingUpdate] = "true" })
	e.turns(2)
	e.lose("c-controllers-100")
	e.lose("c-controllers-101")
	e.turns(3)
	for pod, want := range map[string]bool{"c-controllers-100": true, "c-controllers-101": false} {
		if got := e.imageOf(pod); (got == "good") != want {
			t.Errorf("pod %s has the image %s", pod, got)
		}
	}
}

// A webhook for pods does not answer for a while.
func TestNoPodIsStoppedWhileTheDryRunOfItsReplacementFails(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.refusePod = func(*corev1.Pod) error { return apierrors.NewInternalError(errors.New("failed calling webhook")) }
	e.setImage("good")
	e.turns(5)
	if n := len(e.podNames()); n != 6 {
		t.Errorf("%d pods are left\n%s", n, e.describe())
	}
	e.refusePod = nil
	e.until("all have the image", e.isReady)
	e.settled()
}

// The template of one pool is refused.
func TestPoolWhosePodsAreRefusedDoesNotBlockRestartsInOtherPools(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.refusePod = func(pod *corev1.Pod) error {
		if pod.Labels[apiv1.LabelPoolName] == "controllers" {
			return apierrors.NewForbidden(corev1.Resource("pods"), pod.Name, errors.New("a policy"))
		}
		return nil
	}
	e.setImage("good")
	e.turns(15)
	for _, name := range e.podNames() {
		if changed := e.imageOf(name) == "good"; changed != strings.Contains(name, "brokers") {
			t.Errorf("pod %s has the image %s", name, e.imageOf(name))
		}
	}
}

func TestNoPodIsRestartedIfAnImageChangeIsRevertedDuringReconciliation(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.admins = connection.NewClients(func(connection.Endpoints) (connection.Admin, error) {
		return slowKafka{e.kafka, sync.OnceFunc(func() { e.setImage("") })}, nil
	})
	e.setImage("typo")
	e.eventReasons()
	e.turns(5)
	if n := count(e.eventReasons(), "Restarting"); n > 0 {
		t.Errorf("%d nodes were stopped", n)
	}
	e.settled()
}

// Somebody may be copying the metadata log to the disks meanwhile.
func TestControllersWithEmptyDisksAreNotRestartedWhileWaitingForTheMetadataLog(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.kill(100, "c-controllers-100")
	e.loseDisks("c-controllers-101", "c-controllers-102")
	e.turns(3)
	before := e.podUIDs()
	e.setImage("good")
	e.turns(5)
	now := e.podUIDs()
	for _, name := range []string{"c-controllers-101", "c-controllers-102"} {
		if now[name] != before[name] {
			t.Errorf("pod %s was deleted", name)
		}
	}
}

// A volume is added with a storage class that does not exist, and is then removed again.
func TestVolumeWhosePVCWasNeverBoundCanBeRemoved(t *testing.T) {
	t.Parallel()
	e := withVolumes(t, 0)
	pending := func() {
		for id := range 3 {
			if c := get[corev1.PersistentVolumeClaim](e, fmt.Sprint("data-1-c-brokers-", id)); c != nil {
				c.Status.Phase = corev1.ClaimPending
				e.must(e.store.Status().Update(e.byKubelet(), c))
			}
		}
	}
	edit(e, "brokers", func(p *apiv1.KafkaNodePool) { p.Spec.Storage = volumes(0, 1) })
	e.busy = func(pod string) bool { return pod == "c-brokers-0" && len(e.volumesOf(pod)) > 1 }
	for range 4 {
		e.turns(1)
		pending()
	}
	edit(e, "brokers", func(p *apiv1.KafkaNodePool) { p.Spec.Storage = volumes(0) })
	e.until("it is ready", e.isReady)
	e.settled()
}
