package rebalance

import (
	"context"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// untilState reconciles until the ConfigMap has a state.
func (e *strimziEnv) untilState(state string) {
	e.t.Helper()
	for range 1000 {
		if _ = e.reconcile(); strings.HasPrefix(e.message(), state+": ") {
			return
		}
		e.kafka.Step(time.Second)
	}
	e.t.Fatalf("want the state %s, got %s", state, e.message())
}

func TestAStopBesideStrimziIsGivenUpIfKafkaDoesNotAnswer(t *testing.T) {
	e := newEvenEnv(t)
	e.resize(3)
	e.untilState(kafkarebalance.ScalingState(apiv1.ModeRemoveBrokers))
	e.must(e.reconcile())
	e.kafka.Fail(func(simulated.Call) simulated.Fault { return simulated.Fault{Err: kafka.ErrUnreachable} })
	e.set(apiv1.AnnotationSluiceRebalance, "")
	for began := e.clock.Now(); e.clock.Since(began) <= moves.UnansweredStopLimit; e.kafka.Step(time.Minute) {
		_ = e.reconcile()
		if !e.scaler.runner.holds(scalingHolder(key{Namespace: namespace, Name: "my-cluster"})) {
			t.Fatalf("it gives up after %s", e.clock.Since(began))
		}
	}
	e.untilState(kafkarebalance.ScalingIdle)
	if holder, free := e.scaler.opts.Locks.Acquire(simulated.ClusterID, "another"); !free {
		t.Errorf("%s has the lock", holder)
	}
	if !strings.Contains(strings.Join(e.events, "\n"), string(reasonRebalanceAbandoned)) {
		t.Errorf("no Event names what is left behind: %q", e.events)
	}
}

func TestAChangeOfLeadersKeepsARateThatSomebodyChangesMeanwhile(t *testing.T) {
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

func TestADemotionDoesNotWaitForTheThrottleOfASlowBroker(t *testing.T) {
	e := newKeeperEnv(newEnv(t), nil)
	dial := func(context.Context, key, []string, []string) (Kafka, error) {
		e.clients++
		return slowBroker{connection{e.kafka, e.env}}, nil
	}
	e.keeper = newLeaderKeeper(e.opts, dial, dial, e.gatherer, e.store, e)
	e.set(apiv1.AnnotationDemote, "1")
	e.pass(2 * time.Minute)
	e.leads(1, 0, 0)
	e.says("demotion", "Demoted: ")
}
