package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/suite"
)

const shortImbalance = "--imbalance-for=1m"

// TestLeadershipMovesOffDemotedAndOverloadedBrokers demotes and cordons a broker in one step, gives it its leaders back, and has
// a busy broker relieved.
func TestLeadershipMovesOffDemotedAndOverloadedBrokers(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Rebalance)
	c := startCluster(t, clusterOptions{brokers: 3, installed: func(c *cluster) { c.args = []string{shortImbalance} }})
	c.createTopic("orders", 12, 3)
	load := c.startLingeringLoad(time.Second, "orders")

	c.annotate(map[string]any{apiv1.AnnotationDemote: "1", apiv1.AnnotationCordon: "1"})
	c.await(3*time.Minute, c.leadersSay("demotion", "Demoted"))
	c.await(time.Minute, c.leadsBetween(1, "orders", 0, 0))
	c.await(3*time.Minute, c.cordoned(1))

	c.operator.Kill()
	<-c.operator.Ended()
	c.startOperator()
	c.annotate(map[string]any{apiv1.AnnotationDemote: nil, apiv1.AnnotationCordon: nil})
	c.await(3*time.Minute, c.hasEvent("LeadersChanged", "Giving leaders back to broker 1"))
	c.await(time.Minute, c.leadsBetween(1, "orders", 4, 4))

	c.isKeptBalanced()
	load.stopAndVerify()
}

// TestBrokerDemotionWorksBesideASimulatedStrimzi has only the roles of the controller for rebalances, and the ACLs of the example.
func TestBrokerDemotionWorksBesideASimulatedStrimzi(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Rebalance)
	c, s := startImitation(t, shortImbalance)
	b := &beside{cluster: c, strimzi: s}
	b.createCluster()
	c.annotateKafka(apiv1.AnnotationDemote, "1")
	c.await(3*time.Minute, c.leadersSay("demotion", "Demoted"))
	c.createTopic("new", 6, 3)
	c.await(2*time.Minute, c.leadsBetween(0, "new", 1, 6))
	c.await(2*time.Minute, c.leadsBetween(1, "", 0, 0))
	c.annotateKafka(apiv1.AnnotationDemote, nil)
	c.await(3*time.Minute, c.leadsBetween(1, "", 14, 16))

	c.isKeptBalanced()
	b.records.stopAndVerify()
}

// TestRebalanceIsProposedWhenLeaderChangesCannotBalanceTraffic has all traffic on partitions with one replica, so that only an
// approved proposal ends the imbalance.
func TestRebalanceIsProposedWhenLeaderChangesCannotBalanceTraffic(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Rebalance)
	c := startCluster(t, clusterOptions{brokers: 3, installed: func(c *cluster) { c.args = []string{shortImbalance} }})
	defer c.overloadBrokerZero(0)()
	c.await(8*time.Minute, c.leadersSay("balance", "NeedsCopying"))
	offer := &apiv1.KafkaRebalance{}
	offer.Namespace, offer.Name = namespace, name+"-uneven-traffic"
	c.await(2*time.Minute, c.rebalanceIs(offer, apiv1.RebalanceProposalReady))
	c.await(time.Minute, c.leadsBetween(0, "busy", 6, 6))
	c.annotateObject(offer, apiv1.AnnotationRebalance, apiv1.RebalanceApprove)
	c.await(5*time.Minute, c.rebalanceIs(offer, apiv1.RebalanceReady))
	c.await(time.Minute, c.leadsBetween(0, "busy", 2, 2))
	c.annotateKafka(apiv1.AnnotationKeepBalanced, nil)
	c.await(2*time.Minute, c.isGone(offer, offer.Name))
}

func (c *cluster) isKeptBalanced() {
	defer c.overloadBrokerZero(0, 1, 2)()
	c.await(8*time.Minute, c.leadersSay("balance", "pausing until"))
	for id := range int32(3) {
		c.await(time.Minute, c.leadsBetween(id, "busy", 2, 2))
	}
	c.nothingIsThrottled()
}

// overloadBrokerZero writes 100 kB a second to each of six partitions with the same replicas, and asks for a balance.
func (c *cluster) overloadBrokerZero(replicas ...int32) (stop func()) {
	c.createTopic("busy", 6, int16(len(replicas)))
	c.putOn("busy", slices.Repeat([][]int32{replicas}, 6)...)
	var partitions []observed.TopicPartition
	for id := range int32(6) {
		partitions = append(partitions, observed.TopicPartition{Topic: "busy", Partition: id})
	}
	if _, err := c.admin.ElectLeaders(c.t.Context(), partitions); err != nil {
		c.t.Fatal(err)
	}
	c.await(time.Minute, c.leadsBetween(0, "busy", 6, 6))
	producer, err := kgo.NewClient(c.options(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))...)
	if err != nil {
		c.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(c.t.Context())
	var writer sync.WaitGroup
	writer.Go(func() {
		value := make([]byte, 100_000)
		for tick := time.Tick(time.Second); ctx.Err() == nil; <-tick {
			for _, p := range partitions {
				producer.Produce(ctx, &kgo.Record{Topic: p.Topic, Partition: p.Partition, Value: value}, nil)
			}
		}
	})
	c.annotateKafka(apiv1.AnnotationKeepBalanced, "true")
	return func() { cancel(); writer.Wait(); producer.Close() }
}

// leadersSay waits for a message about the "balance" or the "demotion", and logs the messages that precede it.
func (c *cluster) leadersSay(subject, want string) func(context.Context) error {
	var last string
	return func(ctx context.Context) error {
		var cm corev1.ConfigMap
		if err := c.client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name + "-sluice-leaders"}, &cm); err != nil {
			return err
		}
		if text := cm.Data[subject] + ": " + cm.Data[subject+"Message"]; text != last {
			last = text
			c.t.Log(time.Now().Format(time.TimeOnly), text)
		}
		if !strings.Contains(last, want) {
			return fmt.Errorf("the ConfigMap does not say %q: %v", want, cm.Data)
		}
		return nil
	}
}

// leadsBetween counts the partitions of the topics with a prefix.
func (c *cluster) leadsBetween(broker int32, prefix string, least, most int) func(context.Context) error {
	return func(ctx context.Context) error {
		all, err := c.admin.Partitions(ctx)
		led := slices.DeleteFunc(all, func(p observed.Partition) bool { return p.Leader != broker || !strings.HasPrefix(p.Topic, prefix) })
		if err == nil && (len(led) < least || len(led) > most) {
			err = fmt.Errorf("broker %d leads %d partitions of %q, want %d to %d", broker, len(led), prefix, least, most)
		}
		return err
	}
}
