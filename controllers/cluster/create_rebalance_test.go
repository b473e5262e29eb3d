package cluster

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/connection"
	"github.com/sluice-kafka/sluice/controllers/cluster/fake"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

const (
	removal  = "c-auto-rebalancing-remove-brokers"
	addition = "c-auto-rebalancing-add-brokers"
)

// move advances each KafkaRebalance by one state, as the rebalance controller does, and moves the replicas in the last step.
func (e *env) move() {
	e.t.Helper()
	ctx := e.byKubelet()
	for _, name := range []string{addition, removal} {
		rebalance := get[apiv1.KafkaRebalance](e, name)
		if rebalance == nil {
			continue
		}
		if rebalance.DeletionTimestamp != nil {
			controllerutil.RemoveFinalizer(rebalance, apiv1.FinalizerRebalance)
			e.must(client.IgnoreNotFound(e.store.Update(ctx, rebalance)))
			continue
		}
		state := apiv1.RebalanceNew
		if rebalance.Annotations[apiv1.AnnotationRebalance] == "" {
			switch rebalance.State() {
			case apiv1.RebalanceNew:
				state = apiv1.RebalanceRebalancing
			default:
				state = apiv1.RebalanceReady
				for _, id := range rebalance.Spec.Brokers {
					if rebalance.Spec.Mode == apiv1.ModeRemoveBrokers {
						e.kafka.Drain(int32(id))
					} else {
						e.kafka.Place("moved", int32(id), int32(id))
					}
				}
			}
		}
		delete(rebalance.Annotations, apiv1.AnnotationRebalance)
		controllerutil.AddFinalizer(rebalance, apiv1.FinalizerRebalance)
		e.must(e.store.Update(ctx, rebalance))
		e.setState(rebalance, state)
	}
}

func (e *env) setState(rebalance *apiv1.KafkaRebalance, state apiv1.RebalanceState) {
	e.t.Helper()
	rebalance.Status.ObservedGeneration = rebalance.Generation
	rebalance.Status.Conditions = []apiv1.Condition{{Type: string(state), Status: "True", Message: "as the rebalance says"}}
	e.must(e.store.Status().Update(e.byKubelet(), rebalance))
}

func (e *env) autoRebalance() apiv1.AutoRebalanceStatus {
	e.t.Helper()
	status := e.kafkaResource().Status.AutoRebalance
	if status == nil {
		return apiv1.AutoRebalanceStatus{}
	}
	return *status
}

// movingUntil is like until, but also advances the KafkaRebalances.
func (e *env) movingUntil(what string, so func() bool) {
	e.t.Helper()
	e.until(what, func() bool { e.move(); return so() })
}

func (e *env) noRebalances() {
	e.t.Helper()
	for _, name := range []string{addition, removal} {
		if rebalance := get[apiv1.KafkaRebalance](e, name); rebalance != nil {
			e.t.Errorf("left: %s %v", name, rebalance.Finalizers)
		}
	}
	if s := e.autoRebalance(); s.State != apiv1.AutoRebalanceIdle || len(s.Modes) > 0 {
		e.t.Errorf("status %+v", s)
	}
}

func TestScaleDownCompletesThroughAnAutomaticRebalance(t *testing.T) {
	t.Parallel()
	e := blockedScaleDown(t)
	rebalance := get[apiv1.KafkaRebalance](e, removal)
	if rebalance == nil || !slices.Equal(rebalance.Spec.Brokers, []int64{3, 4}) {
		t.Fatalf("%+v", rebalance)
	}
	if s := e.autoRebalance(); s.State != apiv1.AutoRebalanceOnScaleDown || !slices.Equal(s.BrokersOf(apiv1.ModeRemoveBrokers), []int64{3, 4}) {
		t.Errorf("status %+v", s)
	}
	e.move()
	e.turns(1)
	want := "Removing brokers 3, 4: as the rebalance says (KafkaRebalance " + removal + ")"
	if message, _ := e.condition(apiv1.ConditionRebalancing, "RemovingBrokers"); message != want {
		t.Errorf("condition %q, want %q", message, want)
	}
	if message, _ := e.condition(apiv1.ConditionWarning, apiv1.ReasonScaleDownPreventionCheck); !strings.Contains(message, "Sluice moves the replicas") {
		t.Errorf("held: %s", message)
	}
	e.eventReasons()
	e.movingUntil("brokers 3 and 4 are forgotten", func() bool { return len(e.kafka.Registered()) == 3 })
	e.turns(3)
	e.gone(3, 4)
	e.noRebalances()
	if diff := cmp.Diff([]string{"Rebalanced", "Drained", "BrokerRemoved", "BrokerRemoved", "BrokerUnregistered", "BrokerUnregistered"}, e.eventReasons()); diff != "" {
		t.Errorf("events: -want +got:\n%s", diff)
	}
}

func TestRevertingAScaleDownDeletesItsRebalanceAndRefillsTheBrokers(t *testing.T) {
	t.Parallel()
	e := blockedScaleDown(t)
	e.move()
	e.scale("brokers", 4)
	e.turns(1)
	if rebalance := get[apiv1.KafkaRebalance](e, removal); rebalance.DeletionTimestamp == nil {
		t.Errorf("broker 3 is still being emptied: %+v", rebalance)
	}
	e.move()
	e.until("broker 3 takes replicas again", func() bool { return get[apiv1.KafkaRebalance](e, removal) != nil })
	if rebalance := get[apiv1.KafkaRebalance](e, removal); !slices.Equal(rebalance.Spec.Brokers, []int64{4}) || e.kafka.Cordoned(3) {
		t.Errorf("only broker 4 is removed: %+v", rebalance)
	}
	e.move()
	e.scale("brokers", 5)
	e.turns(1)
	if rebalance := get[apiv1.KafkaRebalance](e, removal); rebalance.DeletionTimestamp == nil {
		t.Errorf("it goes on: %+v", rebalance)
	}
	e.movingUntil("they are filled", func() bool { return get[apiv1.KafkaRebalance](e, addition) != nil })
	if rebalance := get[apiv1.KafkaRebalance](e, addition); !slices.Equal(rebalance.Spec.Brokers, []int64{3, 4}) {
		t.Errorf("brokers %v", rebalance.Spec.Brokers)
	}
	e.movingUntil("that has ended", func() bool { return get[apiv1.KafkaRebalance](e, addition) == nil })
	e.turns(2)
	e.noRebalances()
	e.settled()
}

func TestScaleDownRebalanceWaitsUntilTheBrokersOfANewPoolAreRegistered(t *testing.T) {
	t.Parallel()
	e := running(t, 5)
	e.spread(5)
	e.busy = func(pod string) bool { return pod == "c-next-6" }
	e.must(e.store.Create(e.byKubelet(), newPool("next", 2, apiv1.RoleBroker)))
	e.scale("brokers", 3)
	e.turns(3)
	message, _ := e.condition(apiv1.ConditionRebalancing, "RemovingBrokers")
	if get[apiv1.KafkaRebalance](e, removal) != nil || !strings.HasSuffix(message, ": broker 6 is not registered") {
		t.Fatalf("it does not wait:\n%s", e.describe())
	}
	e.busy = nil
	e.until("the removal begins", func() bool { return get[apiv1.KafkaRebalance](e, removal) != nil })
}

// unevenDisks are 40, 45 and 50 % full.
type unevenDisks struct{ *fake.Kafka }

func (k unevenDisks) LogDirs(ctx context.Context, id int32) ([]observed.LogDir, error) {
	dirs, err := k.Kafka.LogDirs(ctx, id)
	for i := range dirs {
		dirs[i].Total, dirs[i].Usable = 1e12, 6e11-int64(id)*5e10
	}
	return dirs, err
}

// Strimzi's CRD has no autoRebalance state for this kind of rebalance.
func TestPersistentDiskImbalanceTriggersAtMostOneRebalancePerHour(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.admins = connection.NewClients(func(connection.Endpoints) (connection.Admin, error) { return unevenDisks{e.kafka}, nil })
	e.annotate("c", apiv1.AnnotationAutoRebalance, "imbalance")
	runs := 0
	for _, pause := range []time.Duration{time.Hour, 58 * time.Minute, 2 * time.Minute} {
		e.clock.Step(pause)
		for range 4 {
			e.turns(1)
			if state := e.autoRebalance().State; state != apiv1.AutoRebalanceIdle {
				t.Fatalf("state %s", state)
			}
			if r := get[apiv1.KafkaRebalance](e, "c-auto-rebalancing-imbalance"); r != nil {
				runs++
				e.setState(r, apiv1.RebalanceReady)
			}
		}
	}
	if runs != 2 {
		t.Errorf("%d rebalances in two hours", runs)
	}
}

// A new broker gets its share of the replicas, no matter at which write the operator is killed.
func TestNewBrokersGetReplicasEvenIfTheOperatorIsKilledAtAnyWrite(t *testing.T) {
	t.Parallel()
	for n := 1; ; n++ {
		e := startedCluster(t, newKafka(), 1, 3)
		e.noRebalances() // nodes of a new cluster are not added
		e.spread(3)
		e.turns(1)
		happened := e.killAt(n)
		e.scale("brokers", 4)
		killed := false
		for range 12 {
			err := e.turn()
			if happened() {
				killed = true
				e.beforeWrite, e.kafka.BeforeWrite = nil, nil
				happened = func() bool { return false }
				e.restartOperator()
			} else if err != nil {
				t.Fatalf("killed at write %d: %v", n, err)
			}
			e.move()
		}
		if e.kafka.ReplicasOn(3) == 0 {
			t.Fatalf("killed at write %d: broker 3 has nothing\n%s", n, e.describe())
		}
		e.noRebalances()
		e.settled()
		if !killed {
			break
		}
	}
}

func TestNodesThatGainTheBrokerRoleGetReplicas(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	edit(e, "controllers", func(p *apiv1.KafkaNodePool) { p.Spec.Roles = []string{apiv1.RoleController, apiv1.RoleBroker} })
	e.until("they get replicas", func() bool { return get[apiv1.KafkaRebalance](e, addition) != nil })
	if rebalance := get[apiv1.KafkaRebalance](e, addition); !slices.Equal(rebalance.Spec.Brokers, []int64{100, 101, 102}) {
		t.Errorf("brokers %v", rebalance.Spec.Brokers)
	}
}

// An empty broker is not removed while a rebalance may still move replicas to it.
func TestEmptyBrokersAreNotRemovedWhileARebalanceMayMoveReplicasToThem(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.spread(3)
	e.scale("brokers", 4)
	e.until("broker 3 gets replicas", func() bool { return get[apiv1.KafkaRebalance](e, addition) != nil })
	rebalance := get[apiv1.KafkaRebalance](e, addition)
	controllerutil.AddFinalizer(rebalance, apiv1.FinalizerRebalance)
	e.must(e.store.Update(e.byKubelet(), rebalance))
	e.setState(rebalance, apiv1.RebalanceRebalancing)
	e.scale("brokers", 3)
	e.turns(10)
	if len(e.brokerPods()) != 4 {
		t.Fatalf("pods %v", e.brokerPods())
	}
	if _, ok := e.condition(apiv1.ConditionWarning, plan.ReasonScaleDownAwaitsRebalance); !ok {
		t.Errorf("not said:\n%s", e.describe())
	}
	e.move()
	e.until("broker 3 is forgotten", func() bool { return len(e.kafka.Registered()) == 3 })
	e.turns(2)
	e.gone(3)
	e.noRebalances()
}

func TestKafkaStaysReadyWithAWarningIfCreatingAKafkaRebalanceIsForbidden(t *testing.T) {
	t.Parallel()
	e := running(t, 5)
	e.spread(5)
	e.beforeWrite = func(write string) error {
		if strings.HasPrefix(write, "create KafkaRebalance") {
			return apierrors.NewForbidden(schema.GroupResource{Resource: "kafkarebalances"}, removal, errors.New("denied by a policy"))
		}
		return nil
	}
	e.scale("brokers", 3)
	e.turns(3)
	if message, _ := e.condition(apiv1.ConditionWarning, "RebalanceFailed"); !strings.Contains(message, "denied by a policy") || !e.isReady() {
		t.Errorf("%q\n%s", message, e.describe())
	}
	if s := e.autoRebalance(); s.State != apiv1.AutoRebalanceIdle {
		t.Errorf("status %+v", s)
	}
}

func TestAutomaticRebalancesAreDeletedWhenTheKafkaIsDeletedOrUnmanaged(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*env){
		"deleted":    func(e *env) { e.must(e.store.Delete(e.byKubelet(), e.kafkaResource())) },
		"taken back": func(e *env) { e.annotate("c", apiv1.AnnotationSluiceManaged, "") },
	} {
		t.Run(name, func(t *testing.T) {
			e := blockedScaleDown(t)
			strimzis := &apiv1.KafkaRebalance{}
			strimzis.Namespace, strimzis.Name, strimzis.Finalizers = "kafka", addition, []string{apiv1.FinalizerAutoRebalance}
			e.must(e.store.Create(e.byKubelet(), strimzis))
			end(e)
			if _, err := e.Reconcile(t.Context(), theKey); err != nil {
				t.Fatal(err)
			}
			if rebalance := get[apiv1.KafkaRebalance](e, removal); rebalance != nil {
				t.Errorf("left: %+v", rebalance.ObjectMeta)
			}
			if get[apiv1.KafkaRebalance](e, addition) == nil {
				t.Error("Strimzi's was deleted")
			}
		})
	}
}

func TestRunningAutomaticRebalanceIsPolledAndShownInACondition(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.spread(3)
	e.scale("brokers", 4)
	e.until("broker 3 gets replicas", func() bool { return get[apiv1.KafkaRebalance](e, addition) != nil })
	e.turns(2)
	if e.last.RequeueAfter != 30*time.Second {
		t.Errorf("is requeued after %v", e.last.RequeueAfter)
	}
	if _, ok := e.condition(apiv1.ConditionRebalancing, "AddingBrokers"); !ok {
		t.Errorf("not said:\n%s", e.describe())
	}
}

// Replicas are moved once every cordon request was answered. A broker that keeps failing to answer does not block the moves.
func TestReplicaMovesWaitForTheResponseToACordonRequest(t *testing.T) {
	t.Parallel()
	e := running(t, 5)
	e.spread(5)
	e.turns(1)
	e.kafka.CallErrs["AlterBrokerConfig 4"] = kafka.ErrTimeout
	e.scale("brokers", 4)
	e.turns(1)
	if rebalance := get[apiv1.KafkaRebalance](e, removal); rebalance != nil {
		t.Errorf("created before the cordon was answered: %+v", rebalance)
	}
	if s := e.autoRebalance(); s.State != apiv1.AutoRebalanceIdle {
		t.Errorf("status %+v", s)
	}
	e.turns(1)
	if get[apiv1.KafkaRebalance](e, removal) == nil {
		t.Error("a broker that does not answer is never emptied")
	}
}

// With the rebalance controller switched off a KafkaRebalance would wait forever.
func TestScaleDownWarnsWhenTheRebalanceControllerIsDisabled(t *testing.T) {
	t.Parallel()
	e := running(t, 5)
	e.opts.NobodyMoves = true
	e.spread(5)
	e.scale("brokers", 3)
	e.turns(3)
	// Every Event about a broker begins with the word "Broker".
	if !slices.ContainsFunc(e.events, func(text string) bool { return strings.HasPrefix(text, "Cordoned: Broker 3 was cordoned") }) {
		t.Errorf("events %q", e.events)
	}
	if rebalance := get[apiv1.KafkaRebalance](e, removal); rebalance != nil {
		t.Errorf("created: %+v", rebalance.ObjectMeta)
	}
	if message, _ := e.condition(apiv1.ConditionWarning, "NobodyMovesReplicas"); !strings.Contains(message, "sluice rebalance") {
		t.Errorf("%q\n%s", message, e.describe())
	}
	if message, _ := e.condition(apiv1.ConditionWarning, apiv1.ReasonScaleDownPreventionCheck); strings.Contains(message, "Sluice moves the replicas") {
		t.Errorf("held: %s", message)
	}
	if reasons := e.eventReasons(); !slices.Contains(reasons, "NobodyMovesReplicas") {
		t.Errorf("events %v", reasons)
	}
	e.kafka.Drain(3, 4)
	e.until("brokers 3 and 4 are forgotten", func() bool { return len(e.kafka.Registered()) == 3 })
	e.turns(1)
	if message, there := e.condition(apiv1.ConditionWarning, "NobodyMovesReplicas"); there {
		t.Errorf("still said: %s", message)
	}
}
