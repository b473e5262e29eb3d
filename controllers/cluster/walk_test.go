package cluster

import (
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/fake"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestWalk applies a random sequence of user changes and of Kubernetes and Kafka faults, and checks each write of the
// operator. In the end, the cluster must equal a new one that is built from the final manifests. The clusters of odd seeds
// have cert-manager. `-run 'TestWalk/seed=3$'` repeats a single walk; a higher seed needs more ROUNDS.
func TestWalk(t *testing.T) {
	t.Parallel()
	const steps = 60
	for seed := range suite.Rounds(t, 5, 300) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			r, w := rand.New(rand.NewPCG(seed, 1)), newWalk(t, seed%2 == 1)
			for i := 0; i < steps && !t.Failed(); i++ {
				w.step(r.IntN(len(walkEvents)), r.IntN(256))
			}
			if !t.Failed() {
				w.rest()
			}
			if !t.Failed() {
				w.compareWithNewCluster()
			}
			if t.Failed() {
				t.Logf("what happened:\n%s\n%s", strings.Join(w.log, "\n"), w.describe())
			}
		})
	}
}

// walk is a cluster together with the history of one random walk.
type walk struct {
	*platform
	log []string
	// restarting are the pods that ran and were deleted, until they run again or a scale-down has removed them.
	restarting map[string]bool
	// fail makes some writes fail in the next turn. die makes all writes fail after the first few.
	fail, die int
	busyWith  int
	changes   int
	// diskSize is the size in GiB of the volume that was grown last. New volumes get it, too, because
	// they may find a PVC of their name, which cannot shrink.
	diskSize int
}

func newWalk(t *testing.T, hasCertManager bool) *walk {
	w := &walk{restarting: map[string]bool{}, diskSize: 1}
	controllers, brokers := newPool("controllers", 3, apiv1.RoleController), newPool("brokers", 4, apiv1.RoleBroker)
	controllers.Annotations = map[string]string{apiv1.AnnotationNextNodeIDs: "[100-199]"}
	controllers.Spec.Storage, brokers.Spec.Storage = volumes(0), volumes(0, 1)
	brokers.Spec.Storage.Volumes[0].DeleteClaim = true
	w.platform = newPlatform(t, hasCertManager, newKafka(), controllers, brokers)
	w.bringUp()
	for p := range int32(4) {
		w.kafka.Place("data", p, p, (p+1)%4, (p+2)%4)
	}
	w.kafka.MinISR["data"] = 2
	w.beforeWrite, w.broken = w.check, "broken"
	w.kafka.BeforeWrite = func(c fake.Call) error {
		w.mu.Lock()
		defer w.mu.Unlock()
		return w.fault(c.String())
	}
	w.busy = func(pod string) bool { return w.chance(pod, w.busyWith) }
	return w
}

// chance returns a random result that depends only on the name and the turn, because writes are made concurrently, in any
// order.
func (w *walk) chance(name string, percent int) bool {
	h := fnv.New32a()
	_, _ = fmt.Fprint(h, name, w.clock.Now().UnixNano())
	return int(h.Sum32()%100) < percent
}

// fault returns the injected error for a write, or nil.
func (w *walk) fault(write string) error {
	if w.die > 0 {
		if w.die--; w.die == 0 {
			w.die = -1
		}
	}
	switch {
	case w.die < 0:
		return errKilled
	case w.chance(write, w.fail):
		return apierrors.NewInternalError(errors.New("failed calling webhook"))
	}
	return nil
}

// walkEvents are the events of a walk.
var walkEvents = []struct {
	name string
	do   func(w *walk, how int)
}{
	{"nothing", func(*walk, int) {}},
	{"replicas are moved", func(w *walk, _ int) { w.move() }},
	{"replicas are moved", func(w *walk, _ int) { w.move(); w.move() }},
	{"the pool brokers is scaled", func(w *walk, how int) { w.scale("brokers", int64(3+how%4)) }},
	{"the pool more is applied", func(w *walk, how int) {
		if pool := get[apiv1.KafkaNodePool](w.env, "more"); pool == nil {
			pool = newPool("more", int64(how%3), apiv1.RoleBroker)
			pool.Spec.Storage.Size = w.size()
			w.addPool(pool)
		} else if pool.DeletionTimestamp == nil {
			w.scale("more", int64(how%3))
		}
	}},
	{"the pool more is deleted", func(w *walk, _ int) {
		if get[apiv1.KafkaNodePool](w.env, "more") != nil {
			w.deletePool("more")
		}
	}},
	{"the controllers become brokers, too, or cease to be", func(w *walk, how int) {
		w.setRoles("controllers", []string{apiv1.RoleController, apiv1.RoleBroker}[:1+how%2]...)
	}},
	{"the pod template changes", func(w *walk, _ int) {
		w.changes++
		edit(w.env, "c", func(k *apiv1.Kafka) {
			templateOf(k).Pod = &apiv1.PodTemplate{PriorityClassName: fmt.Sprint("class-", w.changes)}
		})
	}},
	{"the image cannot be pulled, or can", func(w *walk, how int) {
		edit(w.env, "c", func(k *apiv1.Kafka) { k.Spec.Kafka.Image = []string{"", "broken"}[how%2] })
	}},
	{"the cluster is paused, or goes on", func(w *walk, how int) {
		w.annotate("c", apiv1.AnnotationPauseReconciliation, []string{"", "true"}[how%2])
	}},
	{"options change", func(w *walk, how int) {
		name := []string{"message.max.bytes", "queued.max.requests"}[how%2]
		edit(w.env, "c", func(k *apiv1.Kafka) {
			k.Spec.Kafka.Config = config(map[string]string{name: fmt.Sprint(2_000_000 + how)})
		})
	}},
	{"the version changes", func(w *walk, how int) {
		edit(w.env, "c", func(k *apiv1.Kafka) { k.Spec.Kafka.Version = []string{"4.3.1", "4.3.0"}[how%2] })
	}},
	{"writes fail", func(w *walk, how int) { w.fail = how % 60 }},
	{"the operator dies", func(w *walk, how int) { w.die = 1 + how%12 }},
	{"Kafka is not reached", func(w *walk, _ int) { w.kafka.Unreachable = kafka.ErrUnreachable }},
	{"Kafka is reached", func(w *walk, _ int) { w.kafka.Unreachable = nil }},
	{"the kubelet is busy", func(w *walk, how int) { w.busyWith = how % 95 }},
	{"the kubelet is not busy", func(w *walk, _ int) { w.busyWith = 0 }},
	{"a topic is created", func(w *walk, how int) {
		name := fmt.Sprint("topic-", how)
		w.kafka.MinISR[name] = 2
		w.kafka.Create(name, 3)
	}},
	{"a user deletes a pod", func(w *walk, how int) {
		names := w.podNames()
		w.must(w.store.Delete(w.byKubelet(), w.podOf(names[how%len(names)])))
	}},
	{"hours pass", func(w *walk, how int) { w.clock.Step(time.Duration(how) * time.Minute) }},
	{"a JBOD volume is added or removed", (*walk).addOrRemoveVolume},
	{"a JBOD volume is added or removed", (*walk).addOrRemoveVolume},
	{"a volume changes", (*walk).changeVolume},
	{"a volume changes", (*walk).changeVolume},
	{"the templates of PVCs and Services change", (*walk).changeTemplates},
	{"a listener is added or removed", (*walk).addOrRemoveListener},
	{"a listener changes", (*walk).changeListener},
	{"a listener changes", (*walk).changeListener},
	{"a listener changes", (*walk).changeListener},
	{"the Kubernetes node or a load balancer gets another address", (*walk).changeAddress},
	{"the cloud and cert-manager are slow, or are not", func(w *walk, how int) {
		w.isLate = func(name string) bool { return w.chance(name, how%2*80) }
	}},
}

// step applies one event and lets the operator take a turn.
func (w *walk) step(what, how int) {
	event := walkEvents[what]
	w.log = append(w.log, fmt.Sprintf("%s (%d)", event.name, how))
	event.do(w, how)
	w.turn()
}

func (w *walk) turn() {
	if err := w.platform.turn(); err != nil {
		w.log = append(w.log, "    "+strings.ReplaceAll(err.Error(), "\n", "; "))
	}
	if w.die < 0 {
		w.die = 0
		w.restartOperator()
	}
	pools := map[int64]string{}
	for _, p := range w.poolResources() {
		for _, id := range p.Status.NodeIDs {
			if other, taken := pools[id]; taken {
				w.t.Errorf("node ID %d is in the pools %s and %s", id, other, p.Name)
			}
			pools[id] = p.Name
		}
	}
	for name := range w.restarting {
		pod := get[corev1.Pod](w.env, name)
		_, isInPool := pools[int64(idOf(name))]
		isRemoved := pod == nil && !isInPool && w.kafka.ReplicasOn(idOf(name)) == 0
		if isRemoved || pod != nil && isReady(pod) {
			delete(w.restarting, name)
		}
	}
	for _, wrong := range w.kafka.Wrong() {
		w.t.Error(wrong)
	}
}

// check verifies a write of the operator before it is made.
func (w *walk) check(write string) error {
	if err := w.fault(write); err != nil {
		return err
	}
	w.log = append(w.log, "    "+write)
	if name, ok := strings.CutPrefix(write, "delete Pod "); ok {
		if pod := get[corev1.Pod](w.env, name); pod != nil && isReady(pod) {
			w.checkStop(pod)
		}
	}
	if name, ok := strings.CutPrefix(write, "delete PersistentVolumeClaim data-"); ok {
		if n := w.kafka.ReplicasOn(idOf(name)); n > 0 {
			w.t.Errorf("%s: the disk has %d replicas", write, n)
		}
	}
	return nil
}

func idOf(pod string) int32 {
	var id int32
	_, _ = fmt.Sscan(pod[strings.LastIndex(pod, "-")+1:], &id)
	return id
}

// checkStop verifies that a running pod can be stopped safely.
func (w *walk) checkStop(pod *corev1.Pod) {
	id := idOf(pod.Name)
	unreachable := w.kafka.Unreachable
	w.kafka.Unreachable = nil
	partitions, err := w.kafka.Partitions(w.t.Context())
	w.kafka.Unreachable = unreachable
	w.must(err)
	for _, p := range partitions {
		least := w.kafka.MinISR[p.Topic]
		if slices.Contains(p.InSync, id) && len(p.Replicas) > least && len(p.InSync)-1 < least {
			w.t.Errorf("pod %s is stopped, and partition %s-%d has %v in sync of %v", pod.Name, p.Topic, p.ID, p.InSync, p.Replicas)
		}
	}
	if pod.Labels[apiv1.LabelControllerRole] == "true" {
		ready := 0
		for _, name := range w.podNames() {
			if p := w.podOf(name); name != pod.Name && p.Labels[apiv1.LabelControllerRole] == "true" && isReady(p) {
				ready++
			}
		}
		if ready < 2 {
			w.t.Errorf("pod %s is stopped, which leaves %d of 3 controllers", pod.Name, ready)
		}
	}
	for _, p := range w.poolResources() {
		if !slices.Contains(p.Status.NodeIDs, int64(id)) {
			continue
		}
		if len(w.restarting) > 0 {
			w.t.Errorf("pod %s is stopped while these restart: %v", pod.Name, w.restarting)
		}
		w.restarting[pod.Name] = true
	}
}

// rest ends all faults. The cluster must then converge to its resources, after which the operator must write nothing.
func (w *walk) rest() {
	w.log = append(w.log, "everything works again")
	w.fail, w.die, w.busyWith, w.kafka.Unreachable = 0, 0, 0, nil
	w.isLate = nil
	edit(w.env, "c", func(k *apiv1.Kafka) { k.Spec.Kafka.Image = "" })
	w.annotate("c", apiv1.AnnotationPauseReconciliation, "")
	const quietTurns = 10
	quiet := 0
	for range 300 {
		w.takeWrites()
		w.move()
		w.deleteReturnedPVCs()
		if quiet == quietTurns/2 {
			w.putVolumesBack()
		}
		w.turn()
		if quiet++; len(w.takeWrites()) > 0 || len(w.kafka.TakeWrites()) > 0 {
			quiet = 0
		} else {
			w.clock.Step(30 * time.Second) // the operator may be waiting for a delay to pass
		}
		if w.t.Failed() || quiet == quietTurns {
			break
		}
	}
	if quiet < quietTurns || !w.isReady() {
		w.t.Errorf("the cluster does not come to rest")
	}
}
