package rebalance_test

import (
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

func TestStoppedBrokerCanBeDrainedAlthoughKafka3DoesNotListIt(t *testing.T) {
	for name, release := range simulated.Kafka3 {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.kafka = simulated.New(w.FakeClock, simulated.Options{Release: release, Brokers: []simulated.Broker{{ID: 0}, {ID: 1}, {ID: 2}}})
			w.create("orders", 6)
			w.kafka.Kill(2)
			w.kafka.Step(time.Minute)
			w.ends(removal(2), nil, "broker 2 is down", "No replica is left")
			if w.throttled(); w.on(2) > 0 {
				t.Errorf("broker 2 has %d replicas", w.on(2))
			}
			// It cannot be distinguished from a mistyped ID any more.
			w.fails(removal(2), "broker 2 does not run")
		})
	}
}
