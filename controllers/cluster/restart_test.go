package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/kafka"
)

// addVolume gives all pods of the cluster a volume of their own.
func (e *env) addVolume() {
	e.t.Helper()
	edit(e, "c", func(k *apiv1.Kafka) {
		k.Spec.Kafka.Template = &apiv1.KafkaTemplate{Pod: &apiv1.PodTemplate{TemplatedVolumes: []apiv1.TemplatedVolume{
			{Name: "creds", Secret: &corev1.SecretVolumeSource{SecretName: "creds-{nodeId}"}},
		}}, KafkaContainer: &apiv1.ContainerTemplate{VolumeMounts: []corev1.VolumeMount{{Name: "creds", MountPath: "/mnt/creds"}}}}
	})
}

func (e *env) secretOf(pod string) string {
	for _, v := range e.podOf(pod).Spec.Volumes {
		if v.Name == "creds" {
			return v.Secret.SecretName
		}
	}
	return ""
}

func TestChangeOfVolumesRestartsOneNodeAtATime(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	for id := range int32(3) {
		e.kafka.Place("data", id, id, (id+1)%3, (id+2)%3)
	}
	e.kafka.MinISR["data"] = 2
	e.turns(1)
	e.eventReasons()
	e.addVolume()
	done := func() bool {
		for _, name := range e.podNames() {
			if e.secretOf(name) != "creds-"+name[strings.LastIndex(name, "-")+1:] {
				return false
			}
		}
		return len(e.podNames()) == 6
	}
	e.beforeWrite = func(write string) error {
		if !strings.HasPrefix(write, "delete Pod") {
			return nil
		}
		for _, name := range e.podNames() {
			if !isReady(e.podOf(name)) {
				t.Errorf("%s while %s is not ready", write, name)
			}
		}
		if n := len(e.podNames()); n != 6 {
			t.Errorf("%s while %d pods run", write, n)
		}
		return nil
	}
	e.until("all pods have their volume", done)
	if n := count(e.eventReasons(), "Restarting"); n != 6 {
		t.Errorf("%d restarts were reported", n)
	}
	for id := range int32(3) {
		if n := e.kafka.Starts(id); n != 2 {
			t.Errorf("broker %d was started %d times", id, n)
		}
	}
	e.settled()
}

func TestBrokerIsNotRestartedIfAPartitionWouldFallBelowMinISR(t *testing.T) {
	t.Parallel()
	e := running(t, 4)
	e.kafka.Place("data", 0, 0, 1, 2)
	e.kafka.SetInSync("data", 0, 0, 1)
	e.kafka.MinISR["data"] = 2
	e.turns(1)
	e.addVolume()
	for range 20 {
		e.turns(1)
		e.kafka.SetInSync("data", 0, 0, 1) // a restart does not help broker 2
	}
	for id := range int32(2) {
		if n := e.kafka.Starts(id); n != 1 {
			t.Errorf("broker %d was restarted", id)
		}
	}
	if message, ok := e.condition(apiv1.ConditionWarning, plan.ReasonRestartWaits); !ok || !strings.Contains(message, "data") {
		t.Errorf("condition %q\n%s", message, e.describe())
	}
	e.kafka.SetInSync("data", 0, 0, 1, 2)
	e.until("all are restarted", func() bool { return e.kafka.Starts(0) == 2 && e.kafka.Starts(1) == 2 && e.kafka.Starts(2) == 2 })
	e.turns(2)
	e.settled()
}

func TestPodInPhaseFailedIsRecreated(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	pod := e.podOf("c-brokers-1")
	uid := pod.UID
	pod.Status.Phase, pod.Status.Reason = corev1.PodFailed, "Evicted"
	pod.Status.Conditions = nil
	e.must(e.store.Status().Update(e.byKubelet(), pod))
	e.until("it is ready again", e.isReady)
	e.turns(4)
	if !e.isReady() || e.podOf("c-brokers-1").UID == uid {
		t.Errorf("not created again:\n%s", e.describe())
	}
}

func TestNewNodeDoesNotReuseTheIDOfAStillRegisteredBroker(t *testing.T) {
	t.Parallel()
	e := blockedScaleDown(t)
	e.kafka.Drain(3, 4)
	e.until("the pods of 3 and 4 are gone", func() bool { return len(e.brokerPods()) == 3 })
	if !slices.Contains(e.kafka.Registered(), 3) {
		t.Fatal("3 is forgotten already: the test comes too late")
	}
	e.scale("brokers", 4)
	e.turns(1)
	if ids := e.nodeIDs("brokers"); !slices.Equal(ids, []int64{0, 1, 2, 5}) {
		t.Errorf("nodeIds %v: an ID that is registered is not free", ids)
	}
}

func TestBrokerConfigMapHasARackOnlyAfterItsCurrentPodIsScheduled(t *testing.T) {
	t.Parallel()
	kafka := newKafka()
	kafka.Spec.Kafka.Rack = &apiv1.Rack{TopologyKey: "zone"}
	node := &corev1.Node{}
	node.Name, node.Labels = "node-1", map[string]string{"zone": "z1"}
	e := newEnv(t, kafka, newPool("brokers", 3, apiv1.RoleBroker), newPool("controllers", 1, apiv1.RoleController), node)
	e.turns(1)
	if _, ok := e.mustConfigMap("c-brokers-0")["rack"]; ok {
		t.Error("the rack was written before the pod was bound")
	}
	e.turns(2)
	if got := e.mustConfigMap("c-brokers-0")["rack"]; got != "z1" {
		t.Errorf("rack %q", got)
	}
	e.turns(2)
	e.must(e.store.Delete(e.byKubelet(), e.podOf("c-brokers-0")))
	e.beforeWrite = func(write string) error {
		if write == "create Pod c-brokers-0" {
			if rack, ok := e.mustConfigMap("c-brokers-0")["rack"]; ok {
				t.Errorf("the pod was made with the rack %q from before", rack)
			}
		}
		return nil
	}
	e.turns(4)
	if got := e.mustConfigMap("c-brokers-0")["rack"]; got != "z1" {
		t.Errorf("rack %q", got)
	}
}

func TestUnschedulablePodIsReportedWithTheReason(t *testing.T) {
	t.Parallel()
	kafka := newKafka()
	kafka.Spec.Kafka.Rack = &apiv1.Rack{TopologyKey: "zone"}
	e := newEnv(t, kafka, newPool("brokers", 3, apiv1.RoleBroker), newPool("controllers", 1, apiv1.RoleController))
	e.turns(1)
	pod := e.podOf("c-brokers-1")
	pod.Status.Conditions = []corev1.PodCondition{{
		Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: corev1.PodReasonUnschedulable, Message: "1 node(s) didn't match Pod's node affinity/selector.",
	}}
	e.must(e.store.Status().Update(e.byKubelet(), pod))
	e.must(e.turn())
	const want = "these pods are not ready: c-brokers-1 (no node fits: 1 node(s) didn't match Pod's node affinity/selector; for spec.kafka.rack, nodes need the label zone)"
	if got, _ := e.unready("PodsNotReady"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestNodeLosesTheBrokerRoleOnlyOnceItIsEmpty(t *testing.T) {
	t.Parallel()
	e := newEnv(t, newKafka(), newPool("brokers", 3, apiv1.RoleBroker), newPool("mixed", 3, apiv1.RoleController, apiv1.RoleBroker))
	e.turns(4)
	for id := range int32(6) {
		e.kafka.Place("data", id, id, (id+1)%6)
	}
	e.turns(1)
	edit(e, "mixed", func(p *apiv1.KafkaNodePool) { p.Spec.Roles = []string{apiv1.RoleController} })
	e.turns(4)
	for id := int32(3); id < 6; id++ {
		if !e.kafka.Cordoned(id) || e.kafka.Starts(id) != 1 {
			t.Errorf("broker %d: cordoned %v, starts %d", id, e.kafka.Cordoned(id), e.kafka.Starts(id))
		}
	}
	if pool := get[apiv1.KafkaNodePool](e, "mixed"); !slices.Contains(pool.Status.Roles, apiv1.RoleBroker) {
		t.Errorf("roles %v", pool.Status.Roles)
	}
	e.kafka.Drain(3, 4, 5)
	e.until("the role is gone", func() bool { return slices.Equal(e.kafka.Registered(), []int32{0, 1, 2}) })
	e.turns(3)
	for id := 3; id < 6; id++ {
		pod := e.podOf(fmt.Sprintf("c-mixed-%d", id))
		if pod.Labels[apiv1.LabelBrokerRole] != "false" || pod.Labels[apiv1.LabelControllerRole] != "true" {
			t.Errorf("pod %s has labels %v", pod.Name, pod.Labels)
		}
	}
	e.settled()
}

func TestNodeKeepsRunningIfItsNewPodWouldBeRefused(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.eventReasons()
	e.refusePod = func(pod *corev1.Pod) error {
		return apierrors.NewInvalid(corev1.SchemeGroupVersion.WithKind("Pod").GroupKind(), pod.Name, field.ErrorList{
			field.Invalid(field.NewPath("spec", "volumes").Index(2), "creds", "no such thing"),
		})
	}
	e.addVolume()
	e.takeWrites()
	e.turns(5)
	if message, ok := e.condition(apiv1.ConditionWarning, plan.ReasonPodInvalid); !ok || !strings.Contains(message, "spec.volumes[2]") {
		t.Errorf("warning: %q", message)
	}
	for _, write := range e.takeWrites() {
		if strings.HasPrefix(write, "delete Pod") {
			t.Errorf("%s, though the next one would be refused", write)
		}
	}
	e.refusePod = nil
	e.until("the restarts go on", func() bool { return count(e.eventReasons(), "Restarting") > 0 })
}

func TestRestartProceedsWhenThePodResourceQuotaIsFullyUsed(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.eventReasons()
	e.refusePod = func(pod *corev1.Pod) error {
		return apierrors.NewForbidden(corev1.Resource("pods"), pod.Name, errors.New("exceeded quota"))
	}
	e.addVolume()
	e.until("the restarts go on", func() bool { return count(e.eventReasons(), "Restarting") > 0 })
}

func TestNodeWithATerminatingPVCIsNotRestarted(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.kafka.Place("single", 0, 1)
	edit(e, "data-c-brokers-1", func(c *corev1.PersistentVolumeClaim) { c.Finalizers = []string{"kubernetes.io/pvc-protection"} })
	e.deleteClaims("data-c-brokers-1")
	edit(e, "brokers", func(p *apiv1.KafkaNodePool) {
		p.Spec.Template = &apiv1.KafkaTemplate{Pod: &apiv1.PodTemplate{PriorityClassName: "high"}}
	})
	e.turns(12)
	for id, want := range []int{2, 1, 2} {
		if got := e.kafka.Starts(int32(id)); got != want {
			t.Errorf("broker %d was started %d times, want %d\n%s", id, got, want, e.describe())
		}
	}
	if message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonDiskTerminating); !strings.Contains(message, "data-c-brokers-1") || !strings.Contains(message, "Retain") {
		t.Errorf("condition %q", message)
	}
	e.waitsFor("c-brokers-1")
	// The user removes the PVC's finalizer.
	edit(e, "data-c-brokers-1", func(c *corev1.PersistentVolumeClaim) { c.Finalizers = nil })
	e.must(e.store.Delete(e.byKubelet(), e.podOf("c-brokers-1")))
	e.turns(4)
	if got := e.podOf("c-brokers-1").Spec.PriorityClassName; got != "high" {
		t.Errorf("the new pod has the priority class %q", got)
	}
	if message, warns := e.condition(apiv1.ConditionWarning, plan.ReasonDiskTerminating); warns {
		t.Errorf("condition %q", message)
	}
	e.settled()
}

// An object that the new pods need is refused before any node has been restarted.
func TestBrokerKeepsRunningWhenKubernetesRefusesItsNewPVCOrConfigMap(t *testing.T) {
	t.Parallel()
	refused := apierrors.NewForbidden(corev1.Resource("any"), "it", errors.New("exceeded quota"))
	for name, tc := range map[string]struct {
		write string
		err   error
	}{
		"the claim of a new volume":  {"create PersistentVolumeClaim data-1-c-brokers", refused},
		"its ConfigMap":              {"apply ConfigMap c-brokers", refused},
		"its ConfigMap, by accident": {"apply ConfigMap c-brokers", apierrors.NewInternalError(errors.New("failed calling webhook"))},
	} {
		t.Run(name, func(t *testing.T) {
			e := withVolumes(t, 0)
			e.beforeWrite = func(write string) error {
				if strings.HasPrefix(write, tc.write) {
					return tc.err
				}
				return nil
			}
			edit(e, "brokers", func(p *apiv1.KafkaNodePool) { p.Spec.Storage = volumes(0, 1) })
			for range 4 {
				_ = e.turn()
			}
			for id := range int32(3) {
				if e.kafka.Starts(id) != 1 {
					t.Errorf("broker %d was restarted", id)
				}
			}
			if apierrors.IsForbidden(tc.err) {
				e.lose("c-brokers-1")
				_ = e.turn()
				if got := e.brokerPods(); !slices.Equal(got, podsOf(0, 1, 2)) {
					t.Errorf("the missing pod was not recreated as it was: %v\n%s", got, e.describe())
				}
			}
			e.beforeWrite = nil
			e.until("all have the volume", func() bool { return e.kafka.Starts(0) == 2 && e.kafka.Starts(1) >= 2 && e.kafka.Starts(2) == 2 })
			e.turns(3)
			e.settled()
		})
	}
}

// volumes are disks with these IDs.
func volumes(ids ...int64) *apiv1.Storage {
	s := &apiv1.Storage{}
	s.Type = apiv1.StorageJBOD
	for _, id := range ids {
		s.Volumes = append(s.Volumes, apiv1.SingleVolume{ID: &id, Type: apiv1.StoragePersistentClaim, Size: "1Gi"})
	}
	return s
}

// withVolumes is a cluster whose three brokers have disks with these IDs.
func withVolumes(t *testing.T, ids ...int64) *env {
	t.Helper()
	brokers := newPool("brokers", 3, apiv1.RoleBroker)
	brokers.Spec.Storage = volumes(ids...)
	controllers := newPool("controllers", 1, apiv1.RoleController)
	controllers.Annotations = map[string]string{apiv1.AnnotationNextNodeIDs: "[100-199]"}
	e := newEnv(t, newKafka(), controllers, brokers)
	e.until("it is ready", e.isReady)
	return e
}

func TestNoPodIsRestartedIfPodSecurityWouldRejectItsReplacement(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.refusePod = func(pod *corev1.Pod) error {
		return apierrors.NewForbidden(corev1.Resource("pods"), pod.Name, errors.New("violates PodSecurity"))
	}
	e.addVolume()
	e.turns(4)
	if n := count(e.eventReasons(), "Restarting"); n > 0 {
		t.Errorf("%d nodes were stopped\n%s", n, e.describe())
	}
}

// The pods in a zone that is cut off are reported as not ready, although their processes keep running.
func TestAtMostOnePodIsRestartedWhileAllPodsAreUnreachable(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	for _, name := range e.podNames() {
		e.ready(e.byKubelet(), e.podOf(name), false)
	}
	e.kafka.Unreachable = kafka.ErrUnreachable
	e.addVolume()
	for range 5 {
		e.clock.Step(10 * time.Second)
		if _, err := e.Reconcile(t.Context(), theKey); err != nil { // no kubelet answers
			t.Fatal(err)
		}
	}
	var stopped []string
	for _, name := range e.podNames() {
		if !plan.IsLive(e.podOf(name)) {
			stopped = append(stopped, name)
		}
	}
	if len(stopped) > 1 {
		t.Errorf("when the zone is back all of %v stop at once", stopped)
	}
	if message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonRestartWaits); !strings.Contains(message, "is terminating") {
		t.Errorf("condition %q", message)
	}
	e.kafka.Unreachable = nil
	e.kubelet()
	for _, name := range e.podNames() {
		e.ready(e.byKubelet(), e.podOf(name), true)
	}
	e.until("all have the volume", func() bool {
		return !slices.ContainsFunc(e.podNames(), func(name string) bool { return e.secretOf(name) == "" }) && len(e.podNames()) == 6
	})
}

// A policy removes annotations that it does not know from all pods.
func TestPodsThatLostTheirRevisionAnnotationAreRestartedOnlyForRealChanges(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		forget  func(*env)
		useless int
	}{
		"what they were made of is stored": {func(*env) {}, 0},
		"nothing is stored of them":        {(*env).deleteRevisions, 1},
	} {
		t.Run(name, func(t *testing.T) {
			e := running(t, 3)
			turns := func(n int) {
				for range n {
					for _, name := range e.podNames() {
						pod := e.podOf(name)
						pod.Annotations = nil
						e.must(e.store.Update(e.byKubelet(), pod))
					}
					e.turns(1)
				}
			}
			tc.forget(e)
			turns(20)
			if n := count(e.eventReasons(), "Restarting"); n != 6*tc.useless {
				t.Errorf("6 nodes were restarted %d times for nothing", n)
			}
			if message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonRevisionRemoved); !strings.Contains(message, "c-brokers-1") {
				t.Errorf("condition %q", message)
			}
			e.addVolume()
			turns(20)
			if n := count(e.eventReasons(), "Restarting"); n != 6 {
				t.Errorf("6 nodes were restarted %d times for a change", n)
			}
		})
	}
}
