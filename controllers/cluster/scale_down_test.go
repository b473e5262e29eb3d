package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

// spread puts two replicas of a topic on each of the first n brokers.
func (e *env) spread(n int32) {
	for id := range n {
		e.kafka.Place("data", id, id, (id+1)%n)
	}
}

// brokerPods are the names of the pods of brokers.
func (e *env) brokerPods() []string {
	return slices.DeleteFunc(e.podNames(), func(n string) bool { return !strings.Contains(n, "-brokers-") })
}

func podsOf(ids ...int) []string {
	var out []string
	for _, id := range ids {
		out = append(out, fmt.Sprintf("c-brokers-%d", id))
	}
	return out
}

func (e *env) nodeIDs(pool string) []int64 { return get[apiv1.KafkaNodePool](e, pool).Status.NodeIDs }

// cordonInFile reports whether a broker's file cordons it.
func (e *env) cordonInFile(id int) bool {
	cm := e.configMapOf(id)
	return strings.Contains(cm, "cordoned.log.dirs=*") || strings.Contains(cm, `cordoned.log.dirs=\*`)
}

func (e *env) configMapOf(id int) string {
	cm := e.mustConfigMap(fmt.Sprintf("c-brokers-%d", id))
	return cm[brokerpod.KeyServerConfig]
}

// blockedScaleDown returns a cluster of five brokers that all hold replicas, in which the removal of brokers 3 and 4 has
// begun.
func blockedScaleDown(t *testing.T) *env {
	t.Helper()
	e := running(t, 5)
	e.spread(5)
	e.turns(1)
	e.kafka.TakeCalls()
	e.eventReasons()
	e.scale("brokers", 3)
	e.turns(3)
	return e
}

func TestScaleDownCordonsAndKeepsBrokersThatHoldReplicas(t *testing.T) {
	t.Parallel()
	e := blockedScaleDown(t)
	want := []string{"AlterBrokerConfig 3 (SET cordoned.log.dirs=*)", "AlterBrokerConfig 4 (SET cordoned.log.dirs=*)"}
	got := e.kafka.TakeWrites()
	slices.Sort(got)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("calls: -want +got:\n%s", diff)
	}
	if got := e.brokerPods(); !slices.Equal(got, podsOf(0, 1, 2, 3, 4)) {
		t.Errorf("pods %v", got)
	}
	if got := e.nodeIDs("brokers"); !slices.Equal(got, []int64{0, 1, 2, 3, 4}) {
		t.Errorf("nodeIds %v", got)
	}
	for id := range 5 {
		if want := id >= 3; e.cordonInFile(id) != want || e.kafka.Cordoned(int32(id)) != want {
			t.Errorf("broker %d: cordoned in its file %v, in effect %v; want %v", id, e.cordonInFile(id), e.kafka.Cordoned(int32(id)), want)
		}
	}
	message, ok := e.condition(apiv1.ConditionWarning, apiv1.ReasonScaleDownPreventionCheck)
	if !ok || !strings.Contains(message, "3") || !strings.Contains(message, "4") {
		t.Errorf("condition %q", message)
	}
	if !e.isReady() {
		t.Errorf("not ready:\n%s", e.describe())
	}
	for i := range 3 {
		if on := e.kafka.Create(fmt.Sprintf("new-%d", i), 3); slices.Contains(on, 3) || slices.Contains(on, 4) {
			t.Errorf("a new topic was placed on %v", on)
		}
	}
	reasons := e.eventReasons()
	slices.Sort(reasons)
	if diff := cmp.Diff([]string{"Cordoned", "Cordoned", "Rebalancing", "ScaleDownHeld"}, reasons); diff != "" {
		t.Errorf("events: -want +got:\n%s", diff)
	}
	if e.last.RequeueAfter != pollInterval {
		t.Errorf("is requeued after %v", e.last.RequeueAfter)
	}
}

func TestEmptyBrokersAreRemovedAndUnregistered(t *testing.T) {
	t.Parallel()
	e := blockedScaleDown(t)
	e.kafka.TakeCalls()
	e.eventReasons()
	e.kafka.Drain(3, 4)
	e.until("brokers 3 and 4 are forgotten", func() bool { return len(e.kafka.Registered()) == 3 })
	e.turns(3)
	want := []string{
		"ClearBrokerConfig 3 (DELETE cordoned.log.dirs)", "UnregisterBroker 3 (remove the registration)",
		"ClearBrokerConfig 4 (DELETE cordoned.log.dirs)", "UnregisterBroker 4 (remove the registration)",
	}
	if diff := cmp.Diff(want, e.kafka.TakeWrites()); diff != "" {
		t.Errorf("calls: -want +got:\n%s", diff)
	}
	e.gone(3, 4)
	if diff := cmp.Diff([]string{"Drained", "BrokerRemoved", "BrokerRemoved", "BrokerUnregistered", "BrokerUnregistered"}, e.eventReasons()); diff != "" {
		t.Errorf("events: -want +got:\n%s", diff)
	}
}

// A broker that goes while the check is skipped is not said to be empty.
func TestBrokersRemovedWithoutTheScaleDownCheckAreNotReportedAsDrained(t *testing.T) {
	t.Parallel()
	e := blockedScaleDown(t)
	e.eventReasons()
	e.annotate("c", apiv1.AnnotationSkipScaleDownCheck, "true")
	e.turns(1)
	if diff := cmp.Diff([]string{"BrokerRemoved", "BrokerRemoved"}, e.eventReasons()); diff != "" {
		t.Errorf("events: -want +got:\n%s", diff)
	}
}

// gone checks that nothing is left of the given brokers, that the other brokers are unaffected, and that there is nothing
// left to do.
func (e *env) gone(ids ...int) {
	e.t.Helper()
	left := e.objectNames()
	for what, names := range left {
		for _, name := range names {
			for _, id := range ids {
				if pod := fmt.Sprintf("c-brokers-%d", id); strings.HasSuffix(name, pod) || strings.HasPrefix(name, pod+"-") {
					e.t.Errorf("left of broker %d: %s %s", id, what, name)
				}
			}
		}
	}
	for _, id := range ids {
		if d := e.kafka.Dynamic(int32(id)); len(d) > 0 {
			e.t.Errorf("broker %d would come back with %v", id, d)
		}
		if slices.Contains(e.nodeIDs("brokers"), int64(id)) {
			e.t.Errorf("broker %d is in status.nodeIds", id)
		}
		if slices.Contains(e.kafka.Registered(), int32(id)) {
			e.t.Errorf("broker %d is registered", id)
		}
	}
	e.settled()
}

// settled checks that there is nothing to do, nothing forbidden was done, and no
// broker is cordoned.
func (e *env) settled() {
	e.t.Helper()
	e.quiet()
	if !e.isReady() {
		e.t.Errorf("not ready:\n%s", e.describe())
	}
	if m, ok := e.condition(apiv1.ConditionWarning, apiv1.ReasonScaleDownPreventionCheck); ok {
		e.t.Errorf("held: %s", m)
	}
}

// waitsFor checks that there is nothing to do, though the change of one pod is outstanding.
func (e *env) waitsFor(pod string) {
	e.t.Helper()
	e.quiet()
	if m, _ := e.unready(apiv1.ReasonRollingUpdate); !strings.HasSuffix(m, "restarted: "+pod) {
		e.t.Errorf("outstanding: %q", m)
	}
}

func (e *env) quiet() {
	e.t.Helper()
	e.turns(1)
	e.takeWrites()
	e.kafka.TakeCalls()
	e.turns(1)
	if w := append(e.takeWrites(), e.kafka.TakeWrites()...); len(w) > 0 {
		e.t.Errorf("not settled: %v\n%s", w, e.describe())
	}
	if w := e.kafka.Wrong(); len(w) > 0 {
		e.t.Errorf("done wrong: %v", w)
	}
}

func TestRevertedScaleDownUncordonsTheBrokers(t *testing.T) {
	t.Parallel()
	e := blockedScaleDown(t)
	e.kafka.TakeCalls()
	e.scale("brokers", 5)
	e.turns(2)
	want := []string{"AlterBrokerConfig 3 (DELETE cordoned.log.dirs)", "AlterBrokerConfig 4 (DELETE cordoned.log.dirs)"}
	got := e.kafka.TakeWrites()
	slices.Sort(got)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("calls: -want +got:\n%s", diff)
	}
	e.settled()
	if got := e.brokerPods(); !slices.Equal(got, podsOf(0, 1, 2, 3, 4)) {
		t.Errorf("pods %v", got)
	}
	for id := range int32(5) {
		if e.kafka.Starts(id) != 1 {
			t.Errorf("broker %d was started %d times", id, e.kafka.Starts(id))
		}
	}
}

func TestPartlyCanceledScaleDownUncordonsOnlyTheBrokersThatStay(t *testing.T) {
	t.Parallel()
	e := blockedScaleDown(t)
	e.kafka.TakeCalls()
	e.scale("brokers", 4)
	e.turns(2)
	if diff := cmp.Diff([]string{"AlterBrokerConfig 3 (DELETE cordoned.log.dirs)"}, e.kafka.TakeWrites()); diff != "" {
		t.Errorf("calls: -want +got:\n%s", diff)
	}
	e.kafka.Drain(4)
	e.until("broker 4 is forgotten", func() bool { return len(e.kafka.Registered()) == 4 })
	e.turns(2)
	e.gone(4)
}

func TestScaleDownCordonsEvenEmptyBrokersBeforeRemovingThem(t *testing.T) {
	t.Parallel()
	e := running(t, 5)
	e.spread(3)
	e.turns(1)
	e.kafka.TakeCalls()
	e.scale("brokers", 3)
	e.turns(1)
	got := e.kafka.TakeWrites()
	slices.Sort(got)
	want := []string{"AlterBrokerConfig 3 (SET cordoned.log.dirs=*)", "AlterBrokerConfig 4 (SET cordoned.log.dirs=*)"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("calls: -want +got:\n%s", diff)
	}
	if got := e.brokerPods(); !slices.Equal(got, podsOf(0, 1, 2, 3, 4)) {
		t.Errorf("a broker went at first sight: %v", got)
	}
	e.until("brokers 3 and 4 are forgotten", func() bool { return len(e.kafka.Registered()) == 3 })
	e.turns(2)
	e.gone(3, 4)
}

func TestPDBDoesNotCountThePodsOfRemovedBrokers(t *testing.T) {
	t.Parallel()
	e := blockedScaleDown(t)
	e.kafka.Drain(3, 4)
	e.takeWrites()
	for range 60 { // the kubelet is slow to stop the pods
		e.clock.Step(5 * time.Second)
		if _, err := e.Reconcile(t.Context(), theKey); err != nil {
			t.Fatal(err)
		}
	}
	if pod := get[corev1.Pod](e, "c-brokers-3"); pod == nil || pod.DeletionTimestamp == nil {
		t.Fatalf("broker 3 does not terminate: %+v", pod)
	}
	e.until("brokers 3 and 4 are forgotten", func() bool { return len(e.kafka.Registered()) == 3 })
	e.turns(2)
	var budgets []string
	for _, w := range e.takeWrites() {
		if strings.Contains(w, "PodDisruptionBudget") {
			budgets = append(budgets, w)
		}
	}
	if len(budgets) != 1 {
		t.Errorf("it was written once for each of %q", budgets)
	}
	e.gone(3, 4)
}

func TestScaledDownBrokerIsStartedAgainIfItGetsAReplicaWhileBeingStopped(t *testing.T) {
	t.Parallel()
	e := blockedScaleDown(t)
	e.kafka.Drain(3, 4)
	// Broker 4 is given a replica after it was last observed empty, before it is fenced.
	placed := false
	e.beforeWrite = func(write string) error {
		if write == "delete Pod c-brokers-4" && !placed {
			placed = true
			e.kafka.Place("late", 0, 4, 0)
		}
		return nil
	}
	e.until("the topic arrived late", func() bool { return placed })
	e.until("broker 4 runs again", func() bool { return e.kafka.Starts(4) == 2 })
	e.turns(2)
	if !slices.Contains(e.nodeIDs("brokers"), 4) || e.kafka.ReplicasOn(4) != 1 {
		t.Errorf("broker 4 is not back:\n%s", e.describe())
	}
	if !slices.Contains(e.eventReasons(), "BrokerRestored") {
		t.Error("no Event was recorded")
	}
	e.kafka.Drain(4)
	e.until("brokers 3 and 4 are forgotten", func() bool { return len(e.kafka.Registered()) == 3 })
	e.turns(2)
	e.gone(3, 4)
}

func TestTenOfThirtyBrokersAreRemovedAtOnce(t *testing.T) {
	t.Parallel()
	e := running(t, 30)
	e.spread(30)
	e.scale("brokers", 20)
	e.turns(3)
	e.kafka.TakeCalls()
	var ids []int32
	var gone []int
	for id := int32(20); id < 30; id++ {
		ids, gone = append(ids, id), append(gone, int(id))
	}
	e.kafka.Drain(ids...)
	turns := 0
	e.until("ten brokers are forgotten", func() bool { turns++; return len(e.kafka.Registered()) == 20 })
	if turns > 8 {
		t.Errorf("it took %d turns", turns)
	}
	e.turns(2)
	e.gone(gone...)
}

func TestPVCsAreKeptIfOneEditScalesDownAndDisablesDeleteClaim(t *testing.T) {
	t.Parallel()
	for name, failing := range map[string]bool{"written at once": false, "and cannot be written for a while": true} {
		t.Run(name, func(t *testing.T) {
			e := running(t, 5)
			e.spread(3)
			e.annotate("c", apiv1.AnnotationSkipScaleDownCheck, "true")
			e.turns(1)
			edit(e, "brokers", func(p *apiv1.KafkaNodePool) { *p.Spec.Replicas, p.Spec.Storage.DeleteClaim = 3, false })
			if failing {
				e.beforeWrite = func(write string) error {
					if strings.HasPrefix(write, "patch PersistentVolumeClaim") {
						return apierrors.NewInternalError(errors.New("failed calling webhook"))
					}
					return nil
				}
				for range 10 {
					_ = e.turn()
				}
				e.beforeWrite = nil
			}
			e.turns(10)
			for _, name := range []string{"data-c-brokers-3", "data-c-brokers-4"} {
				claim := get[corev1.PersistentVolumeClaim](e, name)
				if claim == nil {
					t.Errorf("%s was deleted", name)
				} else if len(claim.OwnerReferences) > 0 || claim.Annotations[apiv1.AnnotationDeleteClaim] != "false" {
					t.Errorf("%s goes with its Kafka: owners %v, annotations %v", name, claim.OwnerReferences, claim.Annotations)
				}
			}
			e.settled()
		})
	}
}
