package integration

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestRealKafkaReportsTrafficAndConsumerGroupsLikeTheSimulator checks that real Kafka behaves as the simulator does, and measures
// traffic as a user who gets DESCRIBE on more and more resources.
func TestRealKafkaReportsTrafficAndConsumerGroupsLikeTheSimulator(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Kafka)
	t.Parallel()
	cluster := kafkatest.Start(t, kafka.Options{
		Authorize: true, Users: map[string]string{"sluice": "sluice-secret"},
		Listeners: []kafka.Listener{{Name: "LOGIN", Mechanisms: []string{"PLAIN"}}},
		Config:    map[string]string{"group.initial.rebalance.delay.ms": "0", "share.coordinator.state.topic.num.partitions": "1"},
	})
	super, _ := kafkaClient(t, cluster.Bootstrap())
	kafkatest.PrepareTraffic(t, cluster.Bootstrap())
	kafkatest.TrafficContract(t, super)

	raw, err := kgo.NewClient(kgo.SeedBrokers(cluster.Bootstrap()...))
	user, err2 := kafkaclient.New(kafkaclient.Config{
		BootstrapServers: cluster.At("LOGIN"), Timeout: kafkatest.Timeout,
		Security: security.Config{SASL: &security.SASL{Mechanism: "PLAIN", Username: "sluice", Password: "sluice-secret"}},
	})
	if err := errors.Join(err, err2); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(raw.Close)
	t.Cleanup(user.Close)
	grant := func(on *kadm.ACLBuilder) {
		acls := on.ResourcePatternType(kadm.ACLPatternLiteral).Allow("User:sluice").AllowHosts("*").Operations(kadm.OpDescribe)
		if _, err := kadm.NewClient(raw).CreateACLs(t.Context(), acls); err != nil {
			t.Fatal(err)
		}
	}
	short := traffic.Options{Window: traffic.MinWindow}
	expect := func(readers float64, reasons ...string) {
		t.Helper()
		m, err := traffic.Measure(t.Context(), user, short)
		if err != nil {
			t.Fatal(err)
		}
		rate := m.Rates[observed.TopicPartition{Topic: "busy"}]
		// On a slow machine consumers may lag, and Kafka may create its own topics late. A window this short
		// cannot tell whether the stopped group only commits seldom.
		spots := slices.DeleteFunc(m.BlindSpots, func(s traffic.BlindSpot) bool {
			return s.Reason == traffic.LaggingGroups || s.Reason == traffic.NewPartitions || s.Reason == traffic.RareCommits
		})
		if rate.In <= 0 || math.Round(rate.Out/rate.In) != readers ||
			!slices.EqualFunc(spots, reasons, func(s traffic.BlindSpot, reason string) bool { return s.Reason == reason }) {
			t.Errorf("measured %+v with %v, want %v readers and %v", rate, spots, readers, reasons)
		}
	}
	if _, err := traffic.Measure(t.Context(), user, short); !errors.Is(err, kafkaclient.ErrAuthorization) {
		t.Errorf("without any permission: %v", err)
	}

	grant(kadm.NewACLs().Clusters().Topics("busy").Groups("stopped"))
	kafkatest.DeniedGroupContract(t, user)
	kafkatest.Consume(t, cluster.Bootstrap(), kgo.ConsumeTopics("busy"), kgo.ConsumerGroup("new"), kgo.ServerSideBalancer(), kgo.DisableAutoCommit())
	kafkatest.Consume(t, cluster.Bootstrap(), kgo.ConsumeTopics("busy"), kgo.ShareGroup("shared"))
	kafkatest.JoinStreamsGroup(t, cluster.Bootstrap(), "streaming", "busy")
	expect(0, traffic.HiddenTopics, traffic.HiddenGroups, traffic.UnknownTopicOptions, traffic.ConsumersWithoutGroup)

	grant(kadm.NewACLs().Topics("*").Groups("*"))
	kafkatest.Eventually(t, func(ctx context.Context) error {
		groups, err := kafkatest.Groups(ctx, user, 0)
		listed, err2 := kmsg.NewPtrListGroupsRequest().RequestWith(ctx, raw)
		if err := errors.Join(err, err2); err != nil {
			return err
		}
		types := map[string]string{}
		for _, g := range listed.Groups {
			types[g.Group] = g.GroupType
		}
		var got []string
		for _, g := range groups {
			got, err = append(got, fmt.Sprint(types[g.Name], " ", len(g.Assigned))), errors.Join(err, g.Err)
		}
		if !slices.Equal(got, []string{"consumer 1", "classic 1", "share 1", "classic 0", "streams 1"}) {
			return fmt.Errorf("the groups have these types and partitions: %q", got)
		}
		return err
	})
	expect(4, traffic.UnknownTopicOptions, traffic.ConsumersWithoutGroup)
}
