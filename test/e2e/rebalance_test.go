package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestKafkaRebalanceCanBeApprovedResumedAndStopped empties a broker. The rebalance is proposed and approved, resumes after the
// operator was killed, is stopped, planned again, and stopped once more by its deletion.
func TestKafkaRebalanceCanBeApprovedResumedAndStopped(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Rebalance)
	c := startCluster(t, clusterOptions{brokers: 4})
	c.createTopic("orders", 8, 3)
	c.putOn("orders", []int32{3, 0, 1}, []int32{0, 3, 2}, []int32{1, 2, 3}, []int32{3, 1, 0}, []int32{2, 3, 1}, []int32{0, 1, 3}, []int32{3, 2, 0}, []int32{1, 3, 2})
	c.fill("orders", 8, 8_000_000)
	load := c.startLoad("orders")

	// The throttle is low enough to leave time for all of the following steps.
	r := &apiv1.KafkaRebalance{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "away", Labels: map[string]string{apiv1.LabelCluster: name}},
		Spec:       apiv1.KafkaRebalanceSpec{Mode: apiv1.ModeRemoveBrokers, Brokers: []int64{3}, ReplicationThrottle: 1_000_000},
	}
	create(t, c.client, r)
	c.await(time.Minute, c.rebalanceIs(r, apiv1.RebalanceProposalReady))
	c.nothingIsThrottled()
	c.annotateObject(r, apiv1.AnnotationRebalance, apiv1.RebalanceApprove)
	c.await(time.Minute, c.isMoving(r))
	c.operator.Kill()
	<-c.operator.Ended()
	c.startOperator()
	c.await(2*time.Minute, c.isMoving(r))

	c.annotateObject(r, apiv1.AnnotationRebalance, apiv1.RebalanceStop)
	c.await(time.Minute, c.rebalanceIs(r, apiv1.RebalanceStopped))
	c.nothingIsThrottled()
	c.holdsSomeOf("orders", 3)

	c.annotateObject(r, apiv1.AnnotationRebalanceAutoApproval, "true")
	c.annotateObject(r, apiv1.AnnotationRebalance, apiv1.RebalanceRefresh)
	c.await(time.Minute, c.isMoving(r))
	if err := c.client.Delete(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	c.await(time.Minute, c.isGone(r, "away"))
	c.nothingIsThrottled()

	again := &apiv1.KafkaRebalance{ObjectMeta: metav1.ObjectMeta{
		Namespace: namespace, Name: "away", Labels: r.Labels, Annotations: map[string]string{apiv1.AnnotationRebalanceAutoApproval: "true"},
	}, Spec: r.Spec}
	again.Spec.ReplicationThrottle = 0
	create(t, c.client, again)
	c.await(3*time.Minute, c.rebalanceIs(again, apiv1.RebalanceReady))
	c.holdsNothingOf("", 3)
	c.nothingIsThrottled()
	load.stopAndVerify()
}

// rebalanceIs waits until a KafkaRebalance is in a state, with nothing left to act on.
func (c *cluster) rebalanceIs(r *apiv1.KafkaRebalance, want apiv1.RebalanceState) func(context.Context) error {
	return func(ctx context.Context) error {
		if err := c.client.Get(ctx, client.ObjectKeyFromObject(r), r); err != nil {
			return err
		}
		if r.State() != want || r.Annotations[apiv1.AnnotationRebalance] != "" {
			return fmt.Errorf("it is %s, want %s: %+v, annotations %v", r.State(), want, r.Status, r.Annotations)
		}
		return nil
	}
}

// isMoving waits until replicas are in flight.
func (c *cluster) isMoving(r *apiv1.KafkaRebalance) func(context.Context) error {
	return func(ctx context.Context) error {
		if err := c.rebalanceIs(r, apiv1.RebalanceRebalancing)(ctx); err != nil {
			return err
		}
		partitions, err := c.admin.Partitions(ctx)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(partitions, func(p observed.Partition) bool { return len(p.Adding) > 0 }) {
			return fmt.Errorf("nothing is in flight: %+v", r.Status)
		}
		return nil
	}
}

// nothingIsThrottled fails if a rebalance has left a throttle behind.
func (c *cluster) nothingIsThrottled() {
	c.t.Helper()
	registration, err := c.admin.DescribeCluster(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	for _, b := range registration.Brokers {
		rates, err := c.admin.ThrottleRates(c.t.Context(), b.ID)
		if err != nil {
			c.t.Fatal(err)
		}
		if rates != (observed.ThrottleRates{}) {
			c.t.Errorf("broker %d is throttled: %+v", b.ID, rates)
		}
	}
	topics, err := c.kadm.ListTopicsWithInternal(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	answers, err := c.kadm.DescribeTopicConfigs(c.t.Context(), topics.Names()...)
	if err != nil {
		c.t.Fatal(err)
	}
	for _, answer := range answers {
		for _, config := range answer.Configs {
			if strings.HasSuffix(config.Key, "throttled.replicas") && config.MaybeValue() != "" {
				c.t.Errorf("topic %s has %s=%s", answer.Name, config.Key, config.MaybeValue())
			}
		}
	}
}
