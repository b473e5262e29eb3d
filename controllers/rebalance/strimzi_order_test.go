package rebalance

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// newEvenEnv has four brokers with 12 replicas each. Emptying one takes some minutes.
func newEvenEnv(t *testing.T) *strimziEnv {
	t.Helper()
	e := newStrimziEnv(t)
	e.kafka.Add(simulated.Broker{ID: 3})
	e.kafka.Delete("orders")
	lists := make([][]int32, 16)
	for i := range lists {
		lists[i] = []int32{int32(i % 4), int32((i + 1) % 4), int32((i + 2) % 4)}
	}
	e.kafka.Create("payments", lists, 1e9)
	e.editPool(func(p *apiv1.KafkaNodePool) {
		p.Annotations, p.Spec.Replicas, p.Generation = nil, ptr.To[int64](4), 1
		p.Status.NodeIDs, p.Status.ObservedGeneration = []int64{0, 1, 2, 3}, 1
	})
	e.set(apiv1.AnnotationReplicationThrottle, "20MB")
	e.until("Idle: no broker needs to be emptied")
	return e
}

// set changes an annotation of the Kafka; an empty value removes it.
func (e *strimziEnv) set(name, value string) {
	e.t.Helper()
	e.editKafka(func(k *apiv1.Kafka) {
		if k.Annotations[name] = value; value == "" {
			delete(k.Annotations, name)
		}
	})
}

func (e *strimziEnv) resize(replicas int64) {
	e.t.Helper()
	e.editPool(func(p *apiv1.KafkaNodePool) { p.Spec.Replicas, p.Generation = &replicas, p.Generation+1 })
}

// strimzi begins a reconciliation with the pool as it is now, and returns its writes in the order of
// KafkaReconciler.java. The pool gains or loses at most its last broker.
func (e *strimziEnv) strimzi() (writes []func()) {
	var pool *apiv1.KafkaNodePool
	e.editPool(func(p *apiv1.KafkaNodePool) { pool = p.DeepCopy() })
	ids := pool.Status.NodeIDs
	status := func(ids []int64) func() {
		return func() {
			e.editPool(func(p *apiv1.KafkaNodePool) { p.Status.NodeIDs, p.Status.ObservedGeneration = ids, pool.Generation })
		}
	}
	last := int32(len(ids) - 1)
	switch more := int(*pool.Spec.Replicas) - len(ids); {
	case more > 0:
		added := last + 1
		start := func() { e.kafka.Add(simulated.Broker{ID: added}) }
		if e.removed[added] { // its ID has kept the cordon
			start = func() { e.kafka.Add(simulated.Broker{ID: added}); e.kafka.Cordon(added, "*") }
		}
		return []func(){status(append(ids, int64(added))), start, func() { e.kafka.Cordon(added) }}
	case more == 0:
		return []func(){status(ids), func() { e.kafka.Cordon(last) }}
	case e.held(last) > 0:
		return []func(){status(ids), func() { e.kafka.Cordon(last, "*") }}
	}
	stop := func() {
		if held := e.held(last); held > 0 {
			e.t.Errorf("Strimzi removes broker %d, which has got %d replicas since its check", last, held)
		}
		e.kafka.Kill(last)
		e.removed = map[int32]bool{last: true}
	}
	return []func(){stop, status(ids[:last]), func() { e.kafka.Unregister(last) }}
}

// pace is what Sluice does before each write of Strimzi.
type pace struct {
	gap      time.Duration
	restarts bool
}

func (e *strimziEnv) apply(p pace, writes []func()) {
	e.t.Helper()
	for _, write := range writes {
		if p.restarts {
			e.restart()
		}
		e.reconcileFor(p.gap)
		write()
	}
}

// story returns the reasons of the Events since the last call, each with the first word of its note.
func (e *strimziEnv) story() string {
	var out []string
	for _, text := range e.events {
		out = append(out, strings.Join(strings.Fields(strings.TrimPrefix(text, "Rebalance"))[:2], ""))
	}
	e.events = nil
	return strings.Join(out, " ")
}

func (e *strimziEnv) untilPartlyEmptied() {
	e.t.Helper()
	for range 1000 {
		if e.held(3) < 12 {
			return
		}
		e.must(e.reconcile())
	}
	e.t.Fatalf("nothing leaves broker 3: %s", e.message())
}

func TestEmptyBrokerGetsReplicasInWhateverOrderStrimziUpdatesPoolsAndBrokers(t *testing.T) {
	const emptied, cancelled, filled = "Started:Emptying Finished:Emptying ", "Started:Emptying Stopped:Emptying ", "Started:Filling Finished:Filling"
	drain := func(e *strimziEnv, p pace) {
		e.resize(3)
		e.apply(p, e.strimzi())
		e.until("it is empty")
	}
	for name, test := range map[string]struct {
		play   func(*strimziEnv, pace)
		broker int32
		events string
	}{
		"a new broker": {func(e *strimziEnv, p pace) { e.resize(5); e.apply(p, e.strimzi()) }, 4, filled},
		"a reused ID": {func(e *strimziEnv, p pace) {
			drain(e, p)
			e.apply(p, e.strimzi())
			e.resize(4)
			e.apply(p, e.strimzi())
		}, 3, emptied + filled},
		"a cancel after the drain": {func(e *strimziEnv, p pace) {
			drain(e, p)
			e.resize(4)
			e.apply(p, e.strimzi())
		}, 3, emptied + filled},
		"a cancel in the middle": {func(e *strimziEnv, p pace) {
			e.resize(3)
			e.apply(p, e.strimzi())
			e.untilPartlyEmptied()
			e.resize(4)
			e.apply(p, e.strimzi())
		}, 3, cancelled + filled},
		"a cordon that arrives after the cancel": {func(e *strimziEnv, p pace) {
			e.resize(3)
			late := e.strimzi()
			e.untilPartlyEmptied()
			e.resize(4)
			e.apply(p, late)
			e.apply(p, e.strimzi())
		}, 3, cancelled + filled},
		"a removal that arrives after the cancel, without a cordon": {func(e *strimziEnv, p pace) {
			e.resize(3)
			e.until("it is empty")
			late := e.strimzi()
			e.resize(4)
			e.apply(p, late)
			e.apply(p, e.strimzi())
		}, 3, emptied + filled},
	} {
		for _, p := range []pace{{0, false}, {15 * time.Second, false}, {15 * time.Second, true}} {
			t.Run(fmt.Sprint(name, p), func(t *testing.T) {
				e := newEvenEnv(t)
				test.play(e, p)
				e.until("Idle: no broker needs to be emptied")
				if held, share := e.held(test.broker), 48/int(test.broker+1); held < share {
					t.Errorf("it holds %d replicas, and its share is %d", held, share)
				}
				if all := slices.Clone(e.events); e.story() != test.events {
					t.Errorf("events %q, want %s", all, test.events)
				}
				e.settled("in the end")
				if got := e.configMaps(); len(got) != 1 {
					t.Errorf("ConfigMaps %v", got)
				}
			})
		}
	}
}

// Strimzi removes a broker as soon as it is empty, while Sluice may still have other work to do.
func TestScaleDownIsFinishedIfStrimziRemovesTheEmptyBrokerEarly(t *testing.T) {
	for name, demoted := range map[string][]int32{"throttles are left": nil, "changes of leaders are left": {0, 1}} {
		t.Run(name, func(t *testing.T) {
			e := newEvenEnv(t)
			e.resize(3)
			e.until("% of")
			e.must(e.kafka.MarkDemoted(t.Context(), demoted, true))
			for range 1000 {
				if e.must(e.reconcile()); e.held(3) == 0 {
					break
				}
			}
			e.apply(pace{}, e.strimzi())
			e.until("Idle: no broker needs to be emptied")
			if all := slices.Clone(e.events); e.story() != "Started:Emptying Finished:Emptying" {
				t.Errorf("events %q", all)
			}
		})
	}
}

// With strimzi.io/skip-broker-scaledown-check, Strimzi does not wait until a broker is empty.
func TestScaleDownFailsIfStrimziRemovesTheBrokerBeforeItIsEmpty(t *testing.T) {
	e := newEvenEnv(t)
	e.resize(3)
	e.until("% of")
	e.kafka.Kill(3)
	e.editPool(func(p *apiv1.KafkaNodePool) {
		p.Status.NodeIDs, p.Status.ObservedGeneration = []int64{0, 1, 2}, p.Generation
	})
	e.kafka.Unregister(3)
	e.until("Idle: no broker needs to be emptied")
	if all := slices.Clone(e.events); e.held(3) == 0 || e.story() != "Started:Emptying Failed:Emptying" {
		t.Errorf("%d replicas; events %q", e.held(3), all)
	}
}

// Strimzi's topic operator deletes the options of a topic that its KafkaTopic lacks.
func TestSluiceRestoresTheThrottleWhenStrimziDeletesItFromATopic(t *testing.T) {
	e := newEvenEnv(t)
	e.resize(3)
	e.until("% of")
	e.kafka.SetLists("payments", "", "")
	e.must(e.reconcile())
	if lists := e.kafka.Lists("payments"); len(lists.Leaders) == 0 || len(lists.Followers) == 0 {
		t.Errorf("the throttled replicas are %+v", lists)
	}
}

func TestScaleUpWaitsInsteadOfFailingIfTheNewBrokerIsCordoned(t *testing.T) {
	e := newEvenEnv(t)
	e.resize(5)
	e.apply(pace{}, e.strimzi())
	e.until("will be copied")
	e.kafka.Cordon(4, "*")
	e.until("Waiting: Filling broker 4: waiting for new brokers: broker 4 is cordoned")
	e.kafka.Cordon(4)
	e.until("it has its share")
	if got := e.story(); got != "Started:Filling Stopped:Filling Started:Filling Finished:Filling" || e.held(4) < 9 {
		t.Errorf("%d replicas; events %s", e.held(4), got)
	}
}

func TestBrokerAddedAtTheMomentThatRebalancingIsEnabledGetsItsShareOfReplicas(t *testing.T) {
	e := newEvenEnv(t)
	e.must(e.store.Delete(e.user(), e.configMap(ownConfigMap)))
	e.restart()
	e.resize(5)
	writes := e.strimzi()
	writes[0]()
	e.apply(pace{gap: time.Minute}, writes[1:])
	e.until("it has its share")
	if e.held(4) < 9 {
		t.Errorf("%d replicas", e.held(4))
	}
}

func TestSluiceWaitsQuietlyUntilANewStrimziKafkaHasAClusterID(t *testing.T) {
	e := newStrimziEnv(t)
	e.editKafka(func(k *apiv1.Kafka) { k.Status.ClusterID = "" })
	e.reconcileFor(time.Minute)
	e.wantSaid("Waiting: no replica is moved, because the cluster has not started")
	e.editKafka(func(k *apiv1.Kafka) { k.Status.ClusterID = simulated.ClusterID })
	e.until("Idle")
	if len(e.events) > 0 {
		t.Errorf("events %q", e.events)
	}
}
