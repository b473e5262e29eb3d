package replicationfactor_test

import (
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/replicationfactor"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

func onKafka3(t *testing.T, test func(e *engine)) {
	for name, release := range simulated.Kafka3 {
		t.Run(name, func(t *testing.T) {
			e := newEngineOn(t, simulated.Options{Brokers: brokers(3), Release: release})
			test(e)
			if left, damage := e.kafka.Throttled(), e.kafka.Damage(); len(left) > 0 || damage.LostRecords > 0 || len(damage.ByCalls) > 0 {
				t.Errorf("throttled are %q, and the damage is %+v", left, damage)
			}
		})
	}
}

func TestAddingReplicasKeepsTheReplicaOfAStoppedBrokerOnKafka3(t *testing.T) {
	onKafka3(t, func(e *engine) {
		e.topic("orders", gb, []int32{0, 2})
		e.kafka.Kill(2)
		e.kafka.Step(time.Minute)
		session := e.begin("orders", 3)
		e.turns(60)
		e.wantProgress("orders", session, replicationfactor.Running, "broker 2")
		e.kafka.Start(2)
		e.turns(0)
		e.wantProgress("orders", session, replicationfactor.Done)
		e.wantReplicas("orders", []int32{0, 2, 1})
	})
}

func TestReplicaIsRemovedFromAStoppedBrokerOnKafka3(t *testing.T) {
	onKafka3(t, func(e *engine) {
		e.topic("orders", gb, []int32{2, 0, 1})
		e.kafka.Kill(2)
		e.kafka.Step(time.Minute)
		session := e.begin("orders", 2)
		e.turns(0)
		e.wantProgress("orders", session, replicationfactor.Done)
		e.wantReplicas("orders", []int32{0, 1})
	})
}
