package e2e

import (
	"context"
	"fmt"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestScaleDownDrainsBrokersUnderLoadBeforeRemovingThem removes two of five brokers of an encrypted cluster, while topics are
// created and records are written all the time.
func TestScaleDownDrainsBrokersUnderLoadBeforeRemovingThem(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Scaling)
	c := startCluster(t, clusterOptions{brokers: 5, encrypted: true})
	c.createTopic("orders", 10, 3)
	load := c.startLoad("orders")
	before := c.running()
	c.scene("strangers cannot connect to the nodes", (*cluster).refusesStrangers)
	c.keepsTopics()

	c.scale("brokers", 3)
	c.await(time.Minute, c.cordoned(3, 4))
	c.await(time.Minute, c.warns("ScaleDownPreventionCheck"))
	c.hasNodeIDs("brokers", 0, 1, 2, 3, 4)
	c.createTopic("meanwhile", 6, 3)
	c.holdsNothingOf("meanwhile", 3, 4)

	// Nobody moves a replica by hand.
	c.await(2*time.Minute, c.nodeIDsAre("brokers", 0, 1, 2))
	c.await(time.Minute, c.registered(0, 1, 2))
	c.await(time.Minute, c.isReady)
	c.await(time.Minute, c.podsAre("my-cluster-brokers-0", "my-cluster-brokers-1", "my-cluster-brokers-2", "my-cluster-controllers-5"))
	c.notRestarted(before)
	load.stopAndVerify()

	// These scenes borrow the cluster, because starting another one would cost more than they do.
	c.scene("the commands need only a kubeconfig", func(c *cluster) { c.openLaptop("").RunsAllCommands(c.t) })
	c.scene("a broken tunnel leaves its broker unknown", (*cluster).brokenTunnelLeavesTheBrokerUnknown)
}

// keepsTopics checks that the operator also manages the topics of a cluster that it
// runs, whose addresses it takes from the Kafka alone.
func (c *cluster) keepsTopics() {
	c.t.Helper()
	partitions, replicas := int64(2), int64(3)
	kept := &apiv1.KafkaTopic{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "kept", Labels: map[string]string{apiv1.LabelCluster: name}},
		Spec:       apiv1.KafkaTopicSpec{Partitions: &partitions, Replicas: &replicas},
	}
	create(c.t, c.client, kept)
	c.await(2*time.Minute, func(ctx context.Context) error {
		if err := c.client.Get(ctx, client.ObjectKeyFromObject(kept), kept); err != nil {
			return err
		}
		if len(kept.Status.Conditions) == 0 || kept.Status.Conditions[0].Type != apiv1.ConditionReady || kept.Status.Conditions[0].Status != "True" {
			return fmt.Errorf("the topic is not ready: %+v", kept.Status)
		}
		topics, err := c.kadm.ListTopics(ctx, kept.Name)
		if err == nil && (len(topics[kept.Name].Partitions) != 2 || topics[kept.Name].Partitions.NumReplicas() != 3) {
			err = fmt.Errorf("the topic in Kafka: %+v", topics[kept.Name])
		}
		return err
	})
}
