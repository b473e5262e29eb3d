package rebalance

import (
	"encoding/json"
	"strings"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

var balancerAt = cruisecontrol.Location{URL: "https://balancer:9090", Secret: "balancer-admin"}

func selectEngine(k *apiv1.Kafka, engine string) {
	at := byEngine(engine, cruisecontrol.Location{}, balancerAt)
	k.Annotations[apiv1.AnnotationCruiseControlURL], k.Annotations[apiv1.AnnotationCruiseControlCredentials] = at.URL, at.Secret
}

func (e *env) newKafka() *apiv1.Kafka {
	k := newKafka()
	selectEngine(k, e.engine)
	return k
}

func (e *env) selectOtherEngine() string {
	other := byEngine(e.engine, apiv1.EngineCruiseControl, apiv1.EngineBuiltin)
	e.editKafka(func(k *apiv1.Kafka) { selectEngine(k, other) })
	return other
}

func byEngine[T any](engine string, builtin, cruiseControl T) T {
	if engine == apiv1.EngineBuiltin {
		return builtin
	}
	return cruiseControl
}

func recordedEngine(r *apiv1.KafkaRebalance) string {
	var result struct{ Engine string }
	_ = json.Unmarshal(r.Status.OptimizationResult.Raw, &result)
	return result.Engine
}

func newRemoval(name string, brokers ...int64) *apiv1.KafkaRebalance {
	r := newRebalance(name, approved, "true")
	r.Spec.Mode, r.Spec.Brokers = apiv1.ModeRemoveBrokers, brokers
	return r
}

func (e *env) held(broker int32) int {
	held, _ := e.replicas(broker)
	return held
}

// drain publishes that a broker is being removed.
func (e *env) drain(broker int32) {
	cm, err := facts.Encode(namespace, "my-cluster", facts.Cluster{ObservedAt: e.clock.Now(), Brokers: []facts.Broker{{ID: broker, Draining: true}}})
	e.must(err)
	e.must(e.store.Create(e.user(), cm))
}

// presetThrottles sets those of an administrator.
func (e *env) presetThrottles() []string {
	e.kafka.Create("audit", [][]int32{{1}}, 1)
	e.must(e.kafka.SetThrottleRates(e.t.Context(), 1, observed.ThrottleRates{Leader: new(int64(7e7)), Follower: new(int64(8e7))}))
	_, err := e.kafka.AddThrottledReplicas(e.t.Context(), map[string]observed.ThrottledReplicas{"audit": {Leaders: []string{"*"}}})
	e.must(err)
	return e.kafka.Throttled()
}

// pass reconciles for some time, or until a KafkaRebalance has settled.
func (e *env) pass(name string, d time.Duration) {
	e.t.Helper()
	for began := e.clock.Now(); e.clock.Since(began) < d; {
		result, err := e.reconcile(name)
		if e.must(err); result.RequeueAfter == 0 {
			return
		}
	}
}

func (e *env) untilInFlight(name string) {
	e.t.Helper()
	e.pass(name, 20*time.Second)
	if _, inFlight := e.replicas(0); inFlight == 0 {
		e.t.Fatalf("nothing is in flight: %s", e.describe(name))
	}
}

func (e *env) wantCondition(name string, state apiv1.RebalanceState, reason, says string) {
	e.t.Helper()
	if text, there := message(e.get(name), string(state), reason); !there || !strings.Contains(text, says) {
		e.t.Fatalf("want %s, reason %q, with %q: %s", state, reason, says, e.describe(name))
	}
}

// wantEmptied expects that broker 0 is empty in the end, after so many executions of Cruise Control.
func (e *env) wantEmptied(name string, executions int) {
	e.t.Helper()
	if r := e.settle(name); r.State() != apiv1.RebalanceReady || e.held(0) > 0 || e.balancer.Executions() != executions {
		e.t.Fatalf("%d replicas are left after %d executions: %s", e.held(0), e.balancer.Executions(), e.describe(name))
	}
}
