package e2e

import (
	"context"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestRebalanceSpreadsTrafficThatIsAllOnOneBroker has two brokers with equal disks and as many leaders, and all traffic on one of
// them.
func TestRebalanceSpreadsTrafficThatIsAllOnOneBroker(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Traffic)
	const recordSize, busyPartitions, recordsPerSecond = 10_000, 4, 5
	const rate = recordSize * busyPartitions * recordsPerSecond
	c := startCluster(t, clusterOptions{pools: twoBrokers(), kafka: twoReplicas})
	c.createTopic("orders", 2*busyPartitions, 2)
	var busy []int32
	c.await(time.Minute, func(ctx context.Context) error {
		partitions, err := c.admin.Partitions(ctx)
		busy = nil
		for _, p := range partitions {
			if p.Topic == "orders" && p.Leader == 0 {
				busy = append(busy, p.ID)
			}
		}
		if err == nil && len(busy) != busyPartitions {
			err = fmt.Errorf("broker 0 leads the partitions %v", busy)
		}
		return err
	})
	servers, began, sent := []string{bootstrap(c.access.port)}, time.Now(), 0
	kafkatest.Produce(t, servers, func() (records []*kgo.Record) {
		for ; float64(sent) < time.Since(began).Seconds()*recordsPerSecond; sent++ {
			for _, p := range busy {
				records = append(records, &kgo.Record{Topic: "orders", Partition: p, Value: make([]byte, recordSize)})
			}
		}
		return records
	}, c.options()...)
	kafkatest.Consume(t, servers, c.options(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"))...)

	r := &apiv1.KafkaRebalance{ObjectMeta: metav1.ObjectMeta{
		Namespace: namespace, Name: "busy", Labels: map[string]string{apiv1.LabelCluster: name}, Annotations: map[string]string{apiv1.AnnotationTraffic: "true"},
	}}
	create(t, c.client, r)
	c.await(6*time.Minute, c.rebalanceIs(r, apiv1.RebalanceProposalReady))
	t.Logf("%+v\n%s", r.Status.Conditions, r.Status.OptimizationResult.Raw)
	if text := r.Status.Conditions[0].Message; !strings.Contains(text, "from 2.00 to 1.0") {
		t.Errorf("the proposal says: %s", text)
	}
	c.await(3*time.Minute, c.leadersGet(rate, 0))

	c.annotate(map[string]any{apiv1.AnnotationTraffic: "true"})
	c.annotateObject(r, apiv1.AnnotationRebalance, apiv1.RebalanceApprove)
	c.await(3*time.Minute, c.rebalanceIs(r, apiv1.RebalanceReady))
	c.await(3*time.Minute, c.leadersGet(rate/2, rate/2))

	c.annotate(map[string]any{apiv1.AnnotationTraffic: nil})
	c.await(time.Minute, func(ctx context.Context) error {
		all, err := c.operator.Metrics(ctx)
		for family := range all {
			if strings.HasPrefix(family, "sluice_traffic_") {
				return fmt.Errorf("%s is still exported", family)
			}
		}
		return err
	})
}

// leadersGet waits until the metrics show, within 5 %, what producers send to brokers 0 and 1. Each sends that on to a
// follower and a group.
func (c *cluster) leadersGet(first, second float64) func(context.Context) error {
	const commits = 1000 // bytes per second at most
	return func(ctx context.Context) error {
		all, err := c.operator.Metrics(ctx)
		if err != nil {
			return err
		}
		var seen []string
		for broker, led := range map[string]float64{"0": first, "1": second} {
			for direction, want := range map[string]float64{"in": first + second, "leader_in": led, "out": 2 * led} {
				got := all.Sum("sluice_traffic_broker_bytes_per_second", "broker="+broker, "direction="+direction)
				seen = append(seen, fmt.Sprintf("%s of broker %s is %.0f for %.0f", direction, broker, got, want))
				if math.Abs(got-want) > max(0.05*want, commits) {
					return fmt.Errorf("%q", seen)
				}
			}
		}
		c.t.Logf("%q", seen)
		return nil
	}
}
