package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/kafka/mover"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestDrainingBrokersAreCordonedOnceTheMetadataVersionAllowsIt starts with a Kafka whose metadata version is too old for cordons.
// The drain continues without a cordon, and as soon as the Kafka resource raises the metadata version, the brokers are cordoned.
func TestDrainingBrokersAreCordonedOnceTheMetadataVersionAllowsIt(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Scaling)
	c := startCluster(t, clusterOptions{brokers: 4, byHand: true, metadata: "4.2-IV1"})
	c.createTopic("orders", 6, 3)
	load := c.startLoad("orders")
	before, done := c.running(), c.tally()

	c.scale("brokers", 3)
	c.await(slow, c.warnsOf("ScaleDownPreventionCheck", "3"))
	c.await(slow, c.warnsOf("CordonAwaitsMetadataVersion", "4.3-IV0"))
	c.awaitReconciliations(2)
	c.did(done, tally{})
	c.createTopic("meanwhile", 8, 3)
	c.holdsSomeOf("meanwhile", 3)
	// The drain is under way, and one topic has already left the broker.
	c.moveTopic("orders", 3, 0, 1, 2)
	c.holdsNothingOf("orders", 3)

	c.mergePatch(`{"spec":{"kafka":{"metadataVersion":"4.3-IV0"}}}`)
	c.await(slow, c.cordoned(3))
	c.await(slow, c.doesNotWarn("CordonAwaitsMetadataVersion"))
	c.did(done, tally{set: 1, alters: 1})
	c.hasNodeIDs("brokers", 0, 1, 2, 3)
	c.createTopic("afterwards", 8, 3)
	c.holdsNothingOf("afterwards", 3)

	c.movesItself()
	c.await(slow, c.nodeIDsAre("brokers", 0, 1, 2))
	c.await(slow, c.registered(0, 1, 2))
	c.await(slow, c.isReady)
	c.notRestarted(before)
	// One call sets the cordon, and another clears the broker's configs before it is unregistered.
	c.did(done, tally{set: 1, alters: 2, unregistered: 1})
	c.await(slow, c.hasReasonsInOrder("ScaleDownHeld", "MetadataVersionRaised", "Cordoned", "Drained", "BrokerRemoved", "BrokerUnregistered"))
	load.stopAndVerify()
}

// TestScalingWorksOnNonDefaultKafkaVersions scales down, and back, with the versions of Kafka that are not the default.
func TestScalingWorksOnNonDefaultKafkaVersions(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Scaling)
	for _, version := range kafka.Versions() {
		if version == kafka.DefaultVersion {
			continue
		}
		t.Run(version, func(t *testing.T) {
			c := startCluster(t, clusterOptions{brokers: 4, byHand: true, version: version})
			if !c.cordons() {
				c.leavesUncordoned()
				return
			}
			c.leavesAndComesBack()
		})
	}
}

// leavesUncordoned removes a broker from a Kafka that has no cordons.
func (c *cluster) leavesUncordoned() {
	c.createTopic("orders", 6, 3)
	load := c.startLoad("orders")
	before, done := c.running(), c.tally()

	c.scale("brokers", 3)
	c.await(slow, c.warnsOf("ScaleDownPreventionCheck", "3"))
	c.awaitReconciliations(2)
	c.createTopic("meanwhile", 8, 3)
	c.holdsSomeOf("meanwhile", 3)
	if k, err := c.get(c.t.Context()); err != nil || warning(k, "CordonAwaitsMetadataVersion") != "" {
		c.t.Errorf("a version without cordons waits for one: %v, %+v", err, k.Status.Conditions)
	}
	c.configMapLacks(3, cordonOption)
	c.did(done, tally{})

	// After the cancellation everything is as before.
	c.scale("brokers", 4)
	c.await(slow, c.doesNotWarn("ScaleDownPreventionCheck"))
	c.did(done, tally{})

	c.scale("brokers", 3)
	c.await(slow, c.warnsOf("ScaleDownPreventionCheck", "3"))
	held := time.Now()
	c.movesItself()
	c.await(slow, c.nodeIDsAre("brokers", 0, 1, 2))
	if took := time.Since(held); took < 30*time.Second {
		c.t.Errorf("the broker went %s after it held replicas; without a cordon that takes 30 s", took)
	}
	c.await(slow, c.registered(0, 1, 2))
	c.await(slow, c.isReady)
	c.notRestarted(before)
	// All dynamic configs of the broker are cleared before it is unregistered.
	c.did(done, tally{alters: 1, unregistered: 1})
	c.await(slow, c.hasReasonsInOrder("ScaleDownHeld", "Drained", "BrokerRemoved", "BrokerUnregistered"))
	load.stopAndVerify()
}

// leavesAndComesBack cancels one scale-down and lets another one end.
func (c *cluster) leavesAndComesBack() {
	c.createTopic("orders", 6, 3)
	load := c.startLoad("orders")
	before, done := c.running(), c.tally()

	c.scale("brokers", 3)
	c.await(slow, c.cordoned(3))
	c.await(slow, c.warnsOf("ScaleDownPreventionCheck", "3"))
	c.createTopic("meanwhile", 8, 3)
	c.holdsNothingOf("meanwhile", 3)
	c.did(done, tally{set: 1, alters: 1})

	c.scale("brokers", 4)
	c.await(slow, c.cordoned())
	c.await(slow, c.doesNotWarn("ScaleDownPreventionCheck"))
	c.did(done, tally{set: 1, lifted: 1, alters: 2})
	c.createTopic("again", 8, 3)
	c.holdsSomeOf("again", 3)

	c.scale("brokers", 3)
	c.await(slow, c.cordoned(3))
	c.movesItself()
	c.await(slow, c.nodeIDsAre("brokers", 0, 1, 2))
	c.await(slow, c.registered(0, 1, 2))
	c.await(slow, c.isReady)
	c.notRestarted(before)
	c.did(done, tally{set: 2, lifted: 1, alters: 4, unregistered: 1})
	c.await(slow, c.hasReasonsInOrder("ScaleDownHeld", "Uncordoned"))
	c.await(slow, c.hasReasonsInOrder("Cordoned", "Uncordoned", "Cordoned", "Drained", "BrokerRemoved", "BrokerUnregistered"))
	load.stopAndVerify()
}

// warnsOf waits for a condition of type Warning whose message has the text.
func (c *cluster) warnsOf(reason, text string) func(context.Context) error {
	return func(ctx context.Context) error {
		k, err := c.get(ctx)
		if err != nil {
			return err
		}
		if message := warning(k, reason); !strings.Contains(message, text) || message == "" {
			return fmt.Errorf("no warning %s with %q: %+v", reason, text, k.Status.Conditions)
		}
		return nil
	}
}

// moveTopic moves the replicas of a topic off a broker.
func (c *cluster) moveTopic(topic string, from int32, to ...int32) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), patience*slow)
	defer cancel()
	if err := (mover.Mover{Client: c.kadm, Topics: []string{topic}}).Drain(ctx, []int32{from}, to); err != nil {
		c.t.Fatal(err)
	}
	c.await(time.Minute, func(ctx context.Context) error {
		return kafkatest.EveryBrokerShows(ctx, c.raw, func(p observed.Partition) bool { return p.Topic != topic || !slices.Contains(p.Replicas, from) })
	})
}

// configMapLacks fails if the ConfigMap of a broker's pod contains the text.
func (c *cluster) configMapLacks(broker int32, text string) {
	c.t.Helper()
	cm := &corev1.ConfigMap{}
	if err := c.client.Get(c.t.Context(), brokerPod(broker), cm); err != nil {
		c.t.Fatal(err)
	}
	if strings.Contains(cm.Data["server.config"], text) || cm.Data["server.config"] == "" {
		c.t.Errorf("the ConfigMap of broker %d has %s:\n%s", broker, text, cm.Data["server.config"])
	}
}
