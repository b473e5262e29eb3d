package rebalance

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/leaders"
	"github.com/sluice-kafka/sluice/internal/conditions"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

const (
	leadersConfigMap = "my-cluster-sluice-leaders"
	offered          = "my-cluster-uneven-traffic"
	// lasts is how long an imbalance has to last in these tests.
	lasts = 5 * time.Minute
)

// keeperEnv has three brokers, of which each leads 10 of the 30 partitions of a topic and holds all.
type keeperEnv struct {
	*env
	// strimzi is nil if Sluice runs the cluster.
	strimzi *strimziEnv
	// busy partitions get a MiB a second. Without it nothing is measured.
	busy       func(observed.Partition) bool
	blindSpots []traffic.BlindSpot
}

// withEitherOperator runs a test on a cluster that Sluice runs, and beside Strimzi.
func withEitherOperator(t *testing.T, test func(*testing.T, *keeperEnv)) {
	t.Run("Sluice", func(t *testing.T) { test(t, newKeeperEnv(newEnv(t), nil)) })
	t.Run("Strimzi", func(t *testing.T) {
		s := newStrimziEnv(t)
		test(t, newKeeperEnv(s.env, s))
	})
}

func newKeeperEnv(base *env, strimzi *strimziEnv) *keeperEnv {
	e := &keeperEnv{env: base, strimzi: strimzi}
	e.kafka.Delete("orders")
	e.createTopic("events", 3)
	e.editKafka(func(k *apiv1.Kafka) {
		k.Status.Conditions = []apiv1.Condition{conditions.True(apiv1.ConditionReady, "", "")}
	})
	return e
}

func (e *keeperEnv) createTopic(name string, replicas int) {
	var lists [][]int32
	for i := range int32(30) {
		lists = append(lists, []int32{i % 3, (i + 1) % 3, (i + 2) % 3}[:replicas])
	}
	e.kafka.Create(name, lists, 1<<30)
}

func (e *keeperEnv) set(annotation, value string) {
	e.editKafka(func(k *apiv1.Kafka) { metav1.SetMetaDataAnnotation(&k.ObjectMeta, annotation, value) })
}

// overload has the cluster kept balanced, with traffic on the partitions of a topic that broker 0 led at first.
func (e *keeperEnv) overload(topic string) {
	e.set(apiv1.AnnotationKeepBalanced, "true")
	e.busy = func(p observed.Partition) bool { return p.Topic == topic && p.ID%3 == 0 }
}

// measure publishes the traffic of the last two minutes.
func (e *keeperEnv) measure() {
	if now := e.clock.Now(); e.busy != nil {
		m := &traffic.Measurement{Window: traffic.Window{From: now.Add(-2 * time.Minute), To: now}, Rates: map[observed.TopicPartition]traffic.Rate{}, BlindSpots: e.blindSpots}
		for _, p := range e.kafka.Assigned() {
			if m.Rates[p.Key()] = (traffic.Rate{}); e.busy(p) {
				m.Rates[p.Key()] = traffic.Rate{In: 1 << 20}
			}
		}
		e.measurements.Put(e.cluster(), m)
	}
}

func (e *keeperEnv) once() (time.Duration, error) {
	e.measure()
	result, err := e.keeper.Reconcile(e.t.Context(), kafkaKey)
	return result.RequeueAfter, err
}

// pass reconciles for some time.
func (e *keeperEnv) pass(d time.Duration) {
	e.t.Helper()
	for end := e.clock.Now().Add(d); e.clock.Now().Before(end); {
		after, err := e.once()
		e.must(err)
		e.kafka.Step(max(after, time.Second))
	}
}

// staysQuiet fails if anything is written for some time.
func (e *keeperEnv) staysQuiet(d time.Duration) {
	e.t.Helper()
	before := e.kafka.Writes()
	e.writes, e.events = nil, nil
	if e.pass(d); len(e.writes)+len(e.events) > 0 || e.kafka.Writes() > before {
		e.t.Errorf("%d writes to Kafka, %q, Events %q", e.kafka.Writes()-before, e.writes, e.events)
	}
}

// says checks the "balance" or the "demotion" in the ConfigMap.
func (e *keeperEnv) says(subject string, texts ...string) {
	e.t.Helper()
	data := e.configMap(leadersConfigMap).Data
	for _, text := range texts {
		if !strings.Contains(data[subject]+": "+data[subject+"Message"], text) {
			e.t.Fatalf("it does not say %q: %q; Events %q", text, data, e.events)
		}
	}
}

// leads checks how many partitions a broker leads; only busy ones if there are any.
func (e *keeperEnv) leads(broker int32, least, most int) {
	e.t.Helper()
	n := 0
	for _, p := range e.kafka.Assigned() {
		if p.Leader == broker && (e.busy == nil || e.busy(p)) {
			n++
		}
	}
	if n < least || n > most {
		e.t.Fatalf("broker %d leads %d partitions, want %d to %d; Events %q, %v", broker, n, least, most, e.events, e.configMap(leadersConfigMap))
	}
}

func (e *keeperEnv) told(want string) {
	e.t.Helper()
	e.t.Logf("%q", e.events)
	if got := e.reasons(); got != want {
		e.t.Errorf("Events %q, want %q", got, want)
	}
}

func TestPartitionLeadersAreLeftAloneWithoutTheDemoteOrKeepBalancedAnnotation(t *testing.T) {
	withEitherOperator(t, func(t *testing.T, e *keeperEnv) {
		if after, err := e.once(); after != 0 || err != nil || len(e.writes)+len(e.kafka.Calls()) > 0 {
			t.Errorf("again after %v, error %v, writes %q, calls %v", after, err, e.writes, e.kafka.Calls())
		}
	})
}

func TestBrokerStaysDemotedUntilTheDemoteAnnotationIsRemoved(t *testing.T) {
	withEitherOperator(t, func(t *testing.T, e *keeperEnv) {
		e.set(apiv1.AnnotationDemote, "1")
		e.pass(time.Minute)
		e.leads(1, 0, 0)
		e.says("demotion", "Demoted: no partition is led by broker 1")
		e.told("LeadersChanged")
		e.restart()
		e.staysQuiet(5 * time.Minute)

		e.createTopic("new", 3)
		e.pass(time.Minute)
		e.leads(1, 0, 0)

		e.kafka.Kill(1)
		e.set(apiv1.AnnotationDemote, "")
		e.restart()
		e.pass(time.Minute)
		e.says("demotion", "Waiting: broker 1 gets its leaders back when it runs")
		e.kafka.Start(1)
		e.pass(2 * time.Minute)
		e.leads(1, 19, 21)
		if e.kafka.Copied() > 0 || e.configMap(leadersConfigMap) != nil {
			t.Errorf("%d bytes were copied; ConfigMaps: %v", e.kafka.Copied(), e.configMaps())
		}
	})
}

func TestDemotionReportsPartitionsWhoseLeaderCannotChange(t *testing.T) {
	for want, prepare := range map[string]func(*keeperEnv){
		"single-1:": func(e *keeperEnv) { e.createTopic("single", 1) },
		"cordon":    func(e *keeperEnv) { e.kafka.Cordon(1, "*") },
	} {
		e := newKeeperEnv(newEnv(t), nil)
		prepare(e)
		e.set(apiv1.AnnotationDemote, "1,7")
		e.pass(3 * time.Minute)
		e.leads(1, 10, 10)
		e.says("demotion", "Incomplete: ", want, "there is no broker 7")
		e.told("LeadersNotChanged")
		e.staysQuiet(5 * time.Minute)
	}
}

func TestInvalidDemoteAnnotationPromotesNoBroker(t *testing.T) {
	e := newKeeperEnv(newEnv(t), nil)
	e.set(apiv1.AnnotationDemote, "1")
	e.pass(time.Minute)
	e.set(apiv1.AnnotationDemote, "one")
	e.pass(time.Minute)
	e.says("demotion", "until it is corrected")
	cm := e.configMap(leadersConfigMap)
	cm.Data["demotedBrokers"] = "1;2"
	e.must(e.store.Update(e.user(), cm))
	e.set(apiv1.AnnotationDemote, "")
	e.pass(5 * time.Minute)
	e.told("LeadersChanged RebalanceIgnored RecordUnreadable")
	e.leads(1, 0, 0)
	if e.configMap(leadersConfigMap).ResourceVersion != cm.ResourceVersion {
		t.Error("the record was changed")
	}
}

func TestNoBrokerIsDemotedIfTheDemotionCannotBeSavedInAConfigMap(t *testing.T) {
	e := newKeeperEnv(newEnv(t), nil)
	e.set(apiv1.AnnotationDemote, "1")
	e.beforeWrite = func(string) error { return errors.New("exceeded quota") }
	for range 3 {
		if _, err := e.once(); err == nil || e.kafka.Writes() > 0 {
			t.Fatalf("error %v, %d writes to Kafka", err, e.kafka.Writes())
		}
	}
	if holder, free := e.shared.Locks.Acquire(e.cluster().ID, "a scale-down"); !free {
		t.Errorf("%s has the lock", holder)
	}
}

func TestLeaderBalancingWarnsWhenACLsHideConsumerGroups(t *testing.T) {
	e := newKeeperEnv(newEnv(t), nil)
	e.blindSpots = []traffic.BlindSpot{{Reason: traffic.HiddenGroups}}
	e.overload("events")
	e.pass(time.Minute)
	e.says("balance", "Watching: ", traffic.HiddenGroups)
	e.pass(lasts)
	if len(e.events) != 1 || !strings.Contains(e.events[0], traffic.HiddenGroups) {
		t.Errorf("Events %q", e.events)
	}
}

// The controller has ended another tool's reassignment, but for three more seconds the brokers show the old and the
// new replica together.
func TestDemotionDoesNotUndoAReassignmentWhenBrokerMetadataIsStale(t *testing.T) {
	e := newKeeperEnv(newEnv(t), nil)
	e.kafka.Create("theirs", [][]int32{{1, 0}}, 1<<33)
	for id := range int32(3) {
		e.kafka.Delay(id, 3*time.Second)
	}
	_, err := e.kafka.Reassign(t.Context(), map[string]map[int32][]int32{"theirs": {0: {1, 2}}})
	e.must(err)
	replicas := func() []int32 {
		return observed.FindPartition(e.kafka.Assigned(), observed.TopicPartition{Topic: "theirs"}).Replicas
	}
	e.set(apiv1.AnnotationDemote, "1")
	for len(replicas()) > 2 {
		e.kafka.Step(time.Second / 4)
	}
	copied := e.kafka.Copied()
	e.pass(15 * time.Minute)
	if !slices.Equal(replicas(), []int32{2, 1}) || e.kafka.Copied() > copied {
		t.Errorf("replicas %v, %d bytes copied; Events %q", replicas(), e.kafka.Copied()-copied, e.events)
	}
}

func TestDemotionLeavesOtherReassignmentsAndThrottlesAlone(t *testing.T) {
	e := newKeeperEnv(newEnv(t), nil)
	e.kafka.Create("theirs", [][]int32{{1, 0}}, 1<<35)
	e.kafka.SetLists("theirs", "*", "*")
	rate := int64(1 << 20)
	e.must(e.kafka.SetThrottleRates(t.Context(), 2, observed.ThrottleRates{Follower: &rate}))
	_, err := e.kafka.Reassign(t.Context(), map[string]map[int32][]int32{"theirs": {0: {1, 2}}})
	e.must(err)
	e.set(apiv1.AnnotationDemote, "1")
	e.pass(time.Minute)
	e.says("demotion", "Waiting: ", "theirs-0")
	e.leads(1, 1, 1)
	e.told("")
	_, err = e.kafka.CancelReassignments(t.Context(), []observed.TopicPartition{{Topic: "theirs"}})
	e.must(err)
	e.pass(2 * time.Minute)
	e.leads(1, 0, 0)
	if calls := e.kafka.Calls(); calls["SetThrottleRates"] != 1 || calls["ThrottleRates"]+calls["ThrottledReplicas"]+calls["AddThrottledReplicas"]+calls["RemoveThrottledReplicas"] > 0 {
		t.Errorf("throttles were changed: %v", calls)
	}
}

func TestSluiceDoesNotDeleteAKafkaRebalanceThatOnlySharesTheNameOfItsOwn(t *testing.T) {
	e := newKeeperEnv(newEnv(t, newRebalance(offered)), nil)
	e.createTopic("single", 1)
	e.overload("single")
	e.pass(3 * lasts)
	e.says("balance", "NeedsCopying: ", "already exists")
	e.told("TrafficUneven")
	e.set(apiv1.AnnotationKeepBalanced, "false")
	if e.pass(time.Minute); e.get(offered) == nil {
		t.Error("a user's KafkaRebalance was deleted")
	}
}

func TestLeadersAreBalancedAfterALastingImbalanceAndThenLeftAlone(t *testing.T) {
	withEitherOperator(t, func(t *testing.T, e *keeperEnv) {
		e.overload("events")
		e.pass(lasts - time.Minute)
		e.says("balance", "Uneven: ")
		e.leads(0, 10, 10)
		e.pass(2 * time.Minute)
		e.leads(0, 3, 4)
		e.told("LeadersChanged")
		e.restart()
		e.pass(time.Minute)
		e.says("balance", "pausing until")
		e.pass(lasts)
		e.says("balance", "Watching: ")
		e.staysQuiet(3 * lasts)
		if e.kafka.Copied() > 0 {
			t.Errorf("%d bytes were copied", e.kafka.Copied())
		}
	})
}

func TestLeaderBalancingReportsWhyItMakesNoChange(t *testing.T) {
	for want, prepare := range map[string]func(*keeperEnv){
		"pause-rebalance":       func(e *keeperEnv) { e.set(apiv1.AnnotationPauseRebalance, "true") },
		"neither":               func(e *keeperEnv) { e.set(apiv1.AnnotationPauseRebalance, "yes") },
		"pause-reconciliation":  func(e *keeperEnv) { e.set(apiv1.AnnotationPauseReconciliation, "true") },
		"Cruise Control":        func(e *keeperEnv) { e.set(apiv1.AnnotationCruiseControlURL, "http://cc.kafka.svc:9090") },
		"rolled out":            func(e *keeperEnv) { e.editKafka(func(k *apiv1.Kafka) { k.Status.Conditions = nil }) },
		"broker 2 is down":      func(e *keeperEnv) { e.kafka.Kill(2) },
		"no recent measurement": func(e *keeperEnv) { e.busy = nil },
		"being added": func(e *keeperEnv) {
			one := int64(1)
			e.must(e.store.Create(e.user(), &apiv1.KafkaNodePool{
				ObjectMeta: newRebalance("more").ObjectMeta, Spec: apiv1.KafkaNodePoolSpec{Replicas: &one, Roles: []string{apiv1.RoleBroker}},
			}))
		},
		"would invalidate": func(e *keeperEnv) {
			if e.pass(time.Second); e.strimzi != nil {
				e.set(apiv1.AnnotationRebalanceRequest, "full")
				e.strimzi.until("ProposalReady")
				return
			}
			e.must(e.store.Create(e.user(), newRebalance("mine")))
			e.until("mine", apiv1.RebalanceProposalReady)
		},
	} {
		t.Run(want, func(t *testing.T) {
			withEitherOperator(t, func(_ *testing.T, e *keeperEnv) {
				e.overload("events")
				prepare(e)
				e.pass(time.Minute)
				e.staysQuiet(2 * lasts)
				e.says("balance", "Waiting: ", want)
			})
		})
	}
}

// awaitOffer makes an imbalance that only copying ends.
func (e *keeperEnv) awaitOffer() {
	e.t.Helper()
	e.createTopic("single", 1)
	e.overload("single")
	e.pass(lasts + time.Minute)
	e.says("balance", "NeedsCopying: ", "read the proposal")
	e.told("TrafficUneven")
	if e.strimzi != nil {
		e.strimzi.until("ProposalReady")
	} else if e.settle(offered).State() != apiv1.RebalanceProposalReady {
		e.t.Fatal(e.describe(offered))
	}
}

func TestSluiceProposesOneRebalanceWhenChangingLeadersCannotEvenOutTraffic(t *testing.T) {
	withEitherOperator(t, func(_ *testing.T, e *keeperEnv) {
		e.awaitOffer()
		e.staysQuiet(3 * lasts)
		e.restart()
		e.pass(2 * lasts)
		e.told("")
		e.leads(0, 10, 10)

		// What was approved goes on without the annotation.
		if e.strimzi != nil {
			e.set(apiv1.AnnotationRebalanceApprove, e.configMap(ownConfigMap).Data["proposalId"])
			e.set(apiv1.AnnotationKeepBalanced, "false")
			e.pass(time.Minute)
			e.strimzi.until("Ready: ")
		} else {
			e.annotate(offered, apiv1.RebalanceApprove)
			e.set(apiv1.AnnotationKeepBalanced, "false")
			e.pass(time.Minute)
			e.until(offered, apiv1.RebalanceReady)
		}
		e.leads(0, 3, 4)
	})
}

func TestLeaderBalancingWithdrawsAnOutdatedProposal(t *testing.T) {
	for name, outdate := range map[string]func(*keeperEnv){
		"without the annotation": func(e *keeperEnv) { e.set(apiv1.AnnotationKeepBalanced, "false") },
		"when leaders help":      func(e *keeperEnv) { e.overload("events") },
		"after an even day": func(e *keeperEnv) {
			e.busy = func(observed.Partition) bool { return true }
			e.clock.Step(leaders.AdviceLifetime)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withEitherOperator(t, func(t *testing.T, e *keeperEnv) {
				e.awaitOffer()
				outdate(e)
				if e.pass(2 * lasts); e.strimzi != nil {
					e.strimzi.until("Idle: ")
				} else if e.get(offered) != nil {
					t.Error(e.describe(offered))
				}
			})
		})
	}
}

func TestDemotionKeepsAThrottleRateThatIsChangedConcurrently(t *testing.T) {
	rate := int64(1 << 20)
	set := observed.ThrottleRates{Leader: &rate, Follower: &rate}
	for name, c := range map[string]struct{ before, after observed.ThrottleRates }{"set": {after: set}, "removed": {before: set}} {
		t.Run(name, func(t *testing.T) {
			e := newKeeperEnv(newEnv(t), nil)
			e.must(e.kafka.SetThrottleRates(t.Context(), 2, c.before))
			e.set(apiv1.AnnotationDemote, "1")
			e.pass(2 * time.Second)
			e.says("demotion", "ChangingLeaders")
			e.must(e.kafka.SetThrottleRates(t.Context(), 2, c.after))
			e.pass(2 * time.Minute)
			e.says("demotion", "Demoted")
			got, err := e.kafka.ThrottleRates(t.Context(), 2)
			e.must(err)
			if (got.Follower == nil) != (c.after.Follower == nil) {
				t.Errorf("the change was undone; Events %q", e.events)
			}
		})
	}
}

// slowBroker has broker 1 answer too late, although it is not fenced.
type slowBroker struct{ connection }

func (s slowBroker) Replicas(ctx context.Context, broker int32) ([]observed.LogDir, error) {
	if broker == 1 {
		return nil, kafka.ErrUnreachable
	}
	return s.connection.Replicas(ctx, broker)
}

func (s slowBroker) ThrottleRates(ctx context.Context, broker int32) (observed.ThrottleRates, error) {
	if broker == 1 {
		return observed.ThrottleRates{}, kafka.ErrUnreachable
	}
	return s.connection.ThrottleRates(ctx, broker)
}

func TestBrokerDemotionFinishesAlthoughABrokerIsSlowToReportItsConfig(t *testing.T) {
	e := newKeeperEnv(newEnv(t), nil)
	dial := func(context.Context, key, []string, []string) (Kafka, error) {
		e.clients++
		return slowBroker{connection{e.kafka, e.env}}, nil
	}
	e.shared.Dial = dial
	e.set(apiv1.AnnotationDemote, "1")
	e.pass(2 * time.Minute)
	e.leads(1, 0, 0)
	e.says("demotion", "Demoted: ")
}

func TestLeadersAreBalancedAlthoughKafkaIsOccasionallyUnreachable(t *testing.T) {
	for _, request := range []string{"Replicas", "Partitions"} {
		t.Run(request, func(t *testing.T) {
			e := newKeeperEnv(newEnv(t), nil)
			e.overload("events")
			lastLate := e.clock.Now()
			e.kafka.Fail(func(call simulated.Call) simulated.Fault {
				if call.Name != request || e.clock.Since(lastLate) < lasts-time.Minute {
					return simulated.Fault{}
				}
				lastLate = e.clock.Now()
				return simulated.Fault{Err: kafka.ErrUnreachable}
			})
			for end := e.clock.Now().Add(3 * lasts); e.clock.Now().Before(end); {
				after, err := e.once()
				if !errors.Is(err, kafka.ErrUnreachable) {
					e.must(err)
				}
				e.kafka.Step(max(after, time.Second))
			}
			e.kafka.Fail(nil)
			e.leads(0, 3, 4)
		})
	}
}
