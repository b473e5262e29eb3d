package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestAutoRebalanceMovesReplicasWhenAClusterIsScaled scales a cluster under load and moves no replicas by hand.
func TestAutoRebalanceMovesReplicasWhenAClusterIsScaled(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Scaling)
	scalesByItself(t, kafka.DefaultVersion)
}

// TestAutoRebalanceWorksOnNonDefaultKafkaVersions repeats TestAutoRebalanceMovesReplicasWhenAClusterIsScaled on all other Kafka
// versions, one of which does not support cordons.
func TestAutoRebalanceWorksOnNonDefaultKafkaVersions(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Scaling)
	for _, version := range kafka.Versions() {
		if version != kafka.DefaultVersion {
			t.Run(version, func(t *testing.T) { scalesByItself(t, version) })
		}
	}
}

// scalesByItself plays scenes, each of which starts with the brokers that the previous scene left.
func scalesByItself(t *testing.T, version string) {
	c := startCluster(t, clusterOptions{brokers: 5, version: version})
	c.createTopic("orders", 10, 3)
	c.createTopic("bulk", 40, 2)
	c.fill("bulk", 40, 3_000_000)
	load := c.startLoad("orders")
	before := c.running()
	// These two are removed, and later scenes reuse their names.
	delete(before, podOf("brokers", 3))
	delete(before, podOf("brokers", 4))
	c.scene("five to three, with a topic every 200 ms", (*cluster).fiveToThree)
	c.scene("three to four", (*cluster).threeToFour)
	c.scene("back to three in the middle of an addition", (*cluster).backInTheMiddle)
	c.scene("two pools at once", (*cluster).twoPools)
	c.notRestarted(before)
	load.stopAndVerify()
}

func (c *cluster) fiveToThree() {
	since, before, factors := c.ledger(), c.running(), c.factors()
	topics := c.createTopics(200*time.Millisecond, "all-the-time-")
	topics.atLeast(5)
	c.scale("brokers", 3)
	c.leave(3, 4)
	if c.cordons() {
		topics.mustNotLandOn(3, 4)
	} else {
		// Nothing keeps topics off these brokers, so they are never empty while topics
		// are created.
		topics.atLeast(20)
		topics.stopAndVerify()
		c.holdsSomeOf("all-the-time-", 3, 4)
	}
	c.areRemoved(3, 4)
	if c.cordons() {
		topics.atLeast(5)
		topics.stopAndVerify()
	}
	c.isSettled(factors)
	c.deleteTopics("all-the-time-") // else new brokers get many small replicas
	c.notRestarted(before)
	c.nothingMore(since, c.removals(2))
	for _, broker := range []string{"Broker 3", "Broker 4"} {
		story := []string{"Rebalancing", "Drained", "BrokerRemoved: " + broker, "BrokerUnregistered: " + broker}
		if c.cordons() {
			story = append([]string{"Cordoned: " + broker}, story...)
		}
		c.await(time.Minute, c.hasEvents(since, story...))
	}
}

func (c *cluster) threeToFour() {
	since, before, factors := c.ledger(), c.running(), c.factors()
	c.scale("brokers", 4)
	c.await(3*time.Minute, c.haveTheirShare(3))
	c.isSettled(factors)
	c.await(time.Minute, c.registered(0, 1, 2, 3))
	c.await(time.Minute, c.hasEvents(since, "Rebalancing", "Rebalanced"))
	c.notRestarted(before)
	c.nothingMore(since, entries{})
}

// backInTheMiddle adds a broker, and removes it and another one while it is being
// filled.
func (c *cluster) backInTheMiddle() {
	since, before, factors := c.ledger(), c.running(), c.factors()
	c.slowly()
	c.scale("brokers", 5)
	c.await(3*time.Minute, c.isMoving(c.rebalanceOf(apiv1.ModeAddBrokers)))
	// The template is for that rebalance alone.
	c.patch(map[string]any{"spec": map[string]any{"cruiseControl": nil}})
	c.scale("brokers", 3)
	c.leave(3, 4)
	c.areRemoved(3, 4)
	c.isSettled(factors)
	c.notRestarted(before)
	c.nothingMore(since, c.removals(2))
	c.await(time.Minute, c.hasEvents(since, "Rebalancing", "RebalanceStopped", "Rebalancing", "Drained"))
}

// twoPools removes brokers of two pools: one plan empties all of them.
func (c *cluster) twoPools() {
	c.scale("brokers", 4)
	c.await(3*time.Minute, c.nodeIDsAre("brokers", 0, 1, 2, 3))
	create(c.t, c.client, newPool("others", 1, apiv1.RoleBroker))
	c.await(3*time.Minute, c.haveTheirShare(3, 4))
	since, before, factors := c.ledger(), c.running(), c.factors()
	c.scale("others", 0)
	c.scale("brokers", 3)
	c.leave(3, 4)
	c.await(time.Minute, func(ctx context.Context) error {
		k, err := c.get(ctx)
		if err == nil && !slices.Equal(k.Status.AutoRebalance.BrokersOf(apiv1.ModeRemoveBrokers), []int64{3, 4}) {
			err = fmt.Errorf("not both are emptied at once: %+v", k.Status.AutoRebalance)
		}
		return err
	})
	c.areRemoved(3, 4)
	c.isSettled(factors)
	c.notRestarted(before)
	c.nothingMore(since, c.removals(2))
}

// deleteTopics deletes the topics with a prefix.
func (c *cluster) deleteTopics(prefix string) {
	c.t.Helper()
	topics, err := c.kadm.ListTopics(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	names := slices.DeleteFunc(topics.Names(), func(topic string) bool { return !strings.HasPrefix(topic, prefix) })
	deleted, err := c.kadm.DeleteTopics(c.t.Context(), names...)
	if err == nil {
		err = deleted.Error()
	}
	if err != nil {
		c.t.Fatal(err)
	}
}

// leave waits until the scale-down of brokers has begun.
func (c *cluster) leave(brokers ...int32) {
	c.t.Helper()
	if c.cordons() {
		c.isCordoned(brokers...)
		return
	}
	c.await(time.Minute, c.gauge("sluice_cluster_draining_brokers", len(brokers)))
}

// areRemoved waits until brokers are gone with all of their resources, so that their IDs are free.
func (c *cluster) areRemoved(brokers ...int32) {
	c.t.Helper()
	c.await(4*time.Minute, c.registered(0, 1, 2))
	c.awaitFreeIDs(brokers...)
}

// awaitFreeIDs waits until the PVCs of removed brokers are gone. Until then, a new broker gets another ID.
func (c *cluster) awaitFreeIDs(brokers ...int32) {
	c.t.Helper()
	for _, id := range brokers {
		c.await(time.Minute, func(ctx context.Context) error {
			claims := &corev1.PersistentVolumeClaimList{}
			if err := c.client.List(ctx, claims, client.InNamespace(namespace)); err != nil {
				return err
			}
			for _, claim := range claims.Items {
				if strings.HasSuffix(claim.Name, fmt.Sprintf("-%d", id)) {
					return fmt.Errorf("%s is left", claim.Name)
				}
			}
			return nil
		})
	}
}

// removals returns the ledger entries that the removal of this many brokers causes.
func (c *cluster) removals(n int) entries {
	if c.cordons() {
		return entries{set: n, gone: n}
	}
	return entries{gone: n}
}

// slowly throttles replica moves to 1 MB/s from now on, which leaves time to change the cluster during a move.
func (c *cluster) slowly() {
	c.t.Helper()
	create(c.t, c.client, &apiv1.KafkaRebalance{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "slowly", Annotations: map[string]string{apiv1.AnnotationRebalanceTemplate: "true"}},
		Spec:       apiv1.KafkaRebalanceSpec{ReplicationThrottle: 1_000_000},
	})
	var modes []map[string]any
	for _, mode := range []string{apiv1.ModeAddBrokers, apiv1.ModeRemoveBrokers} {
		modes = append(modes, map[string]any{"mode": mode, "template": map[string]any{"name": "slowly"}})
	}
	c.patch(map[string]any{"spec": map[string]any{"cruiseControl": map[string]any{"autoRebalance": modes}}})
}

func (c *cluster) rebalanceOf(mode string) *apiv1.KafkaRebalance {
	return &apiv1.KafkaRebalance{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: autorebalance.Name(name, mode)}}
}

// haveTheirShare waits until new brokers hold about as many replicas as the others.
func (c *cluster) haveTheirShare(brokers ...int32) func(context.Context) error {
	return func(ctx context.Context) error {
		held, err := c.holdings(ctx, "")
		if err != nil {
			return err
		}
		all := 0
		for _, n := range held {
			all += n
		}
		for _, broker := range brokers {
			if held[broker] < all/len(held)*3/4 {
				return fmt.Errorf("broker %d holds too little: %v", broker, held)
			}
		}
		return c.isIdle(ctx)
	}
}

// isIdle waits until no replicas are moved automatically, and none will be.
func (c *cluster) isIdle(ctx context.Context) error {
	k, err := c.get(ctx)
	if err != nil {
		return err
	}
	if s := k.Status.AutoRebalance; s == nil || s.State != apiv1.AutoRebalanceIdle || len(s.Modes) > 0 {
		return fmt.Errorf("auto-rebalance: %+v, conditions %+v", s, k.Status.Conditions)
	}
	left := &apiv1.KafkaRebalanceList{}
	if err := c.client.List(ctx, left); err != nil {
		return err
	}
	for i := range left.Items {
		if r := &left.Items[i]; !r.IsTemplate() {
			return fmt.Errorf("KafkaRebalance %s is left: %+v", r.Name, r.Status)
		}
	}
	return nil
}

// isSettled waits until auto-rebalance is idle, and fails if throttles are left, or
// partitions with more or fewer replicas than before.
func (c *cluster) isSettled(factors map[string]int) {
	c.t.Helper()
	c.await(2*time.Minute, c.isIdle)
	c.await(time.Minute, c.isReady)
	c.nothingIsThrottled()
	now := c.factors()
	for partition, factor := range factors {
		if now[partition] != factor {
			c.t.Errorf("%s has %d replicas, and had %d", partition, now[partition], factor)
		}
	}
}

// factors returns the replication factor of every partition, by partition name.
func (c *cluster) factors() map[string]int {
	c.t.Helper()
	partitions, err := c.admin.Partitions(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	all := map[string]int{}
	for _, p := range partitions {
		all[fmt.Sprintf("%s-%d", p.Topic, p.ID)] = len(p.Replicas)
	}
	return all
}
