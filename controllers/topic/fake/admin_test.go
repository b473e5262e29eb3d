package fake_test

import (
	"errors"
	"testing"

	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

// Every method of connection.Admin must be covered by the contract test.
var _ connection.Admin = kafkatest.TopicAdmin(nil)

// TestFakeKafkaMeetsTheContractOfRealBrokers runs on the fake what test/integration runs on real brokers.
func TestFakeKafkaMeetsTheContractOfRealBrokers(t *testing.T) {
	if fake.KafkaVersion != kafkatest.Real.Version {
		t.Fatalf("the fake has the options of Kafka %s, and real brokers are of %s", fake.KafkaVersion, kafkatest.Real.Version)
	}
	for name, prepare := range map[string]func(*fake.Admin){
		"three brokers with tiered storage": func(a *fake.Admin) { a.Brokers = 3 },
		"one broker without":                func(a *fake.Admin) { a.SetBrokerOption(fake.TieredStorage, "false") },
	} {
		t.Run(name, func(t *testing.T) {
			admin := fake.NewAdmin()
			prepare(admin)
			kafkatest.ImitationContract(t, kafkatest.Imitation{Admin: admin, Produce: func(_ *testing.T, name string) {
				topic := admin.Topics()[name]
				topic.Unwritten = false
				admin.SetTopic(name, topic)
			}})
		})
	}
}

func TestFakeKafkaReturnsStaleTopicsWhileItsMetadataIsBehind(t *testing.T) {
	ctx, admin := t.Context(), fake.NewAdmin()
	admin.SetTopic("changed", fake.Topic{Partitions: 1, Replicas: 1})
	admin.SetTopic("deleted", fake.Topic{Partitions: 1, Replicas: 1})
	type view struct {
		created, deleted bool
		partitions       int
		retention        string
	}
	wantShown := func(want view) {
		t.Helper()
		topics, err1 := admin.DescribeTopics(ctx, []string{"created", "changed", "deleted"})
		configs, err2 := admin.DescribeTopicConfigs(ctx, []string{"changed"})
		got := view{topics["created"].Err == nil, topics["deleted"].Err != nil, len(topics["changed"].Partitions), configs["changed"].Entries["retention.ms"].Value}
		if err := errors.Join(err1, err2); err != nil || got != want {
			t.Errorf("shown: %+v (%v), want %+v", got, err, want)
		}
	}

	admin.FallBehind()
	topic := []kafka.NewTopic{{Name: "created", Partitions: 1, ReplicationFactor: 1}}
	created, err1 := admin.CreateTopics(ctx, topic)
	grown, err2 := admin.CreatePartitions(ctx, []kafka.PartitionGrowth{{Name: "changed", Total: 2}})
	altered, err3 := admin.AlterTopicConfigs(ctx, []kafka.TopicConfigChange{{Name: "changed", Ops: []kafka.ConfigOp{{Name: "retention.ms", Value: "1"}}}})
	deleted, err4 := admin.DeleteTopics(ctx, []kafka.TopicDeletion{{Name: "deleted"}})
	if err := errors.Join(err1, err2, err3, err4, created["created"].Err, grown["changed"], altered["changed"], deleted["deleted"]); err != nil {
		t.Fatal(err)
	}
	wantShown(view{partitions: 1, retention: "604800000"})
	if again, err := admin.CreateTopics(ctx, topic); err != nil || !errors.Is(again["created"].Err, kafka.ErrTopicExists) {
		t.Errorf("creating a topic that does not show yet: %+v, %v", again, err)
	}

	admin.CatchUp()
	wantShown(view{created: true, deleted: true, partitions: 2, retention: "1"})
}
