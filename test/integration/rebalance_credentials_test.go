package integration

import (
	"context"
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/test/harness"
	testkafka "github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

func TestRunningRebalanceKeepsItsConnectionsWhileNewOnesAreRefused(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Rebalance)
	t.Parallel()
	ctx := t.Context()
	authority, err := testkafka.NewAuthority("cluster-ca")
	succeeds(t, err)
	s := &clientScene{clientCase: clientCase{name: "moving", cause: "SASL_AUTHENTICATION_FAILED", blocksTopics: true}, t: t, authority: authority}
	s.kafka = kafkatest.Start(t, testkafka.Options{
		Brokers: 2, Combined: true, Authority: authority, Listeners: []testkafka.Listener{s.listener()}, Users: map[string]string{s.name: "first"},
	})
	s.in, s.operator = startOperatorForClientScenes(t)
	s.create()

	// Half of these 800 MB have to move, which takes over six minutes at the first throttle.
	const partitions, records = 4, 8000
	producer, err := kgo.NewClient(kgo.SeedBrokers(s.kafka.Bootstrap()...), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.UnknownTopicRetries(-1))
	succeeds(t, err)
	defer producer.Close()
	creation := kmsg.NewPtrCreateTopicsRequest()
	creation.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: "bulk", NumPartitions: -1, ReplicationFactor: -1}}
	for id := range int32(partitions) {
		creation.Topics[0].ReplicaAssignment = append(creation.Topics[0].ReplicaAssignment,
			kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: id, Replicas: []int32{0}})
	}
	_, err = creation.RequestWith(ctx, producer)
	succeeds(t, err)
	var batch []*kgo.Record
	value := make([]byte, 100_000)
	for i := range int32(records) {
		batch = append(batch, &kgo.Record{Topic: "bulk", Partition: i % partitions, Value: value})
	}
	succeeds(t, producer.ProduceSync(ctx, batch...).FirstErr())

	annotate := func(key, value string) {
		k := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: s.name, Name: s.name}}
		succeeds(t, harness.Edit(ctx, s.in.Client, k, func() { metav1.SetMetaDataAnnotation(&k.ObjectMeta, key, value) }))
	}
	record := &corev1.ConfigMap{}
	awaitState := func(state string) {
		s.await(patience, "the rebalance is "+state, func(ctx context.Context) error {
			if err := s.in.Client.Get(ctx, client.ObjectKey{Namespace: s.name, Name: s.name + "-sluice-rebalance"}, record); err != nil || record.Data["state"] == state {
				return err
			}
			return fmt.Errorf("%s: %s", record.Data["state"], record.Data["message"])
		})
	}
	isThrottled := func(want bool) func(context.Context) error {
		return func(ctx context.Context) error {
			configs, err := s.admin.DescribeTopicConfigs(ctx, "bulk")
			if err != nil {
				return err
			}
			for _, c := range configs[0].Configs {
				if c.Key == "follower.replication.throttled.replicas" && (c.MaybeValue() != "") == want {
					return nil
				}
			}
			return fmt.Errorf("the status is %+v", s.status())
		}
	}
	annotate("sluice.dev/replication-throttle", "1MB")
	annotate("sluice.dev/rebalance-request", "full")
	awaitState("ProposalReady")
	annotate("sluice.dev/rebalance-approve", record.Data["proposalId"])
	s.await(patience, "the copies are throttled", isThrottled(true))

	s.setPasswordInKafka("changed")
	s.await(health.MaxAge, "the status and the metrics name the cause", s.namesCause)
	succeeds(t, isThrottled(true)(ctx))
	annotate("sluice.dev/replication-throttle", "50MB")
	s.await(patience, "the plan has removed its throttles", isThrottled(false))
	topics, err := s.admin.ListTopics(ctx, "bulk")
	succeeds(t, err)
	moved := 0
	for _, p := range topics["bulk"].Partitions {
		if len(p.Replicas) == 1 && p.Replicas[0] == 1 {
			moved++
		}
	}
	if moved != partitions/2 {
		t.Errorf("the partitions are %+v", topics["bulk"].Partitions)
	}
	s.setPasswordInSecret("changed")
	awaitState("Ready")
}
