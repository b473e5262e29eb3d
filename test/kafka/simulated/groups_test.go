package simulated_test

import (
	"testing"
	"time"

	testingclock "k8s.io/utils/clock/testing"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

func TestSimulatorReportsTrafficAndConsumerGroupsLikeRealKafka(t *testing.T) {
	c := simulated.New(testingclock.NewFakeClock(time.Unix(0, 0)), simulated.Options{Brokers: []simulated.Broker{{ID: 0}}})
	c.Create("busy", [][]int32{{0}})
	c.Create("packed", [][]int32{{0}})
	c.Configure("packed", simulated.TopicConfig{Storage: observed.CompactionAndCompression{Compacted: true, Recompressed: true}})
	c.Write("busy", 0, 10_000)
	busy := []string{"busy"}
	c.Consume("reading", simulated.Group{Rack: "b", Topics: busy})
	c.Consume("stopped", simulated.Group{Topics: busy, WithoutMembers: true, Behind: 1})
	c.Step(time.Second)
	kafkatest.TrafficContract(t, c)
	c.Consume("reading", simulated.Group{Rack: "b", Topics: busy, Denied: true})
	kafkatest.DeniedGroupContract(t, c)
}

func TestSimulatorReportsShareGroupsLikeRealKafka(t *testing.T) {
	c := simulated.New(testingclock.NewFakeClock(time.Unix(0, 0)), simulated.Options{Brokers: []simulated.Broker{{ID: 0}}})
	c.Create("jobs", [][]int32{{0}})
	c.Write("jobs", 0, 10_000)
	c.Consume("workers", simulated.Group{Topics: []string{"jobs"}, Share: true, WithoutMembers: true, Behind: 1})
	c.Step(time.Second)
	kafkatest.ShareGroupContract(t, c, 0, 0)
}
