package kafka_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

func partitionOf(topic string, id int32) observed.TopicPartition {
	return observed.TopicPartition{Topic: topic, Partition: id}
}

func TestClientReturnsTheReplicasInEachLogDir(t *testing.T) {
	embedded := kafkatest.StartEmbedded(t, 1)
	c, _ := newClient(t, patience, embedded.Bootstrap()...)
	answered(embedded, func(_ *kmsg.DescribeLogDirsRequest, a *kmsg.DescribeLogDirsResponse) {
		dir := kmsg.NewDescribeLogDirsResponseDir()
		dir.Dir = "/a"
		for _, name := range []string{"b", "a"} {
			topic := kmsg.NewDescribeLogDirsResponseDirTopic()
			topic.Topic = name
			for _, id := range []int32{1, 0} {
				p := kmsg.NewDescribeLogDirsResponseDirTopicPartition()
				p.Partition, p.Size, p.OffsetLag, p.IsFuture = id, 10, 5, id == 1
				topic.Partitions = append(topic.Partitions, p)
			}
			dir.Topics = append(dir.Topics, topic)
		}
		a.Dirs = append(a.Dirs, dir)
	})
	want := []observed.LogDir{{Path: "/a", Replicas: 4, Bytes: 40, Total: -1, Usable: -1, Held: []observed.Replica{
		{TopicPartition: partitionOf("a", 0), Bytes: 10, Lag: 5}, {TopicPartition: partitionOf("a", 1), Bytes: 10, Lag: 5, Future: true},
		{TopicPartition: partitionOf("b", 0), Bytes: 10, Lag: 5}, {TopicPartition: partitionOf("b", 1), Bytes: 10, Lag: 5, Future: true},
	}}}
	got, err := c.Replicas(t.Context(), 0)
	if diff := cmp.Diff(want, got); diff != "" || err != nil {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}
}

func TestAlterReplicaLogDirsReturnsAResultForEachReplica(t *testing.T) {
	embedded := kafkatest.StartEmbedded(t, 3)
	c, calls := newClient(t, patience, embedded.Bootstrap()...)
	codes := map[string]int16{"new": kerr.ReplicaNotAvailable.Code, "bad": kerr.LogDirNotFound.Code, "hidden": kerr.ClusterAuthorizationFailed.Code}
	var asked []string
	answered(embedded, func(q *kmsg.AlterReplicaLogDirsRequest, a *kmsg.AlterReplicaLogDirsResponse) {
		for _, dir := range q.Dirs {
			for _, topic := range dir.Topics {
				asked = append(asked, fmt.Sprint(dir.Dir, " ", topic.Topic, topic.Partitions))
				answer := kmsg.NewAlterReplicaLogDirsResponseTopic()
				answer.Topic = topic.Topic
				for _, id := range topic.Partitions {
					p := kmsg.NewAlterReplicaLogDirsResponseTopicPartition()
					p.Partition, p.ErrorCode = id, codes[topic.Topic]
					answer.Partitions = append(answer.Partitions, p)
				}
				if topic.Topic != "silent" {
					a.Topics = append(a.Topics, answer)
				}
			}
		}
	})
	got, err := c.AlterReplicaLogDirs(t.Context(), 2, map[observed.TopicPartition]string{
		partitionOf("held", 2): "/a", partitionOf("held", 0): "/a", partitionOf("held", 1): "/b",
		partitionOf("new", 0): "/a", partitionOf("bad", 0): "/c", partitionOf("hidden", 0): "/a", partitionOf("silent", 0): "/a",
	})
	if err != nil || len(got) != 7 {
		t.Fatalf("got %v, %v", got, err)
	}
	for p, answer := range got {
		want, failed := map[string]string{"bad": "LOG_DIR_NOT_FOUND", "hidden": "needs ALTER on the cluster",
			"silent": kafka.ErrUnusableResponse.Error()}[p.Topic]
		if failed != (answer != nil) || failed && !strings.Contains(answer.Error(), want) {
			t.Errorf("%v: %v, want %q", p, answer, want)
		}
	}
	if diff := cmp.Diff([]string{"/a held[0 2]", "/a hidden[0]", "/a new[0]", "/a silent[0]", "/b held[1]", "/c bad[0]"}, asked); diff != "" {
		t.Errorf("asked (-want +got):\n%s", diff)
	}
	if got, err := c.AlterReplicaLogDirs(t.Context(), 2, nil); err != nil || len(got) > 0 {
		t.Errorf("of nothing: %v, %v", got, err)
	}
	if diff := cmp.Diff(map[string]int{"AlterReplicaLogDirs": 1}, calls.Take()); diff != "" {
		t.Errorf("requests (-want +got):\n%s", diff)
	}
}

func TestElectLeadersReturnsAResultForEachPartition(t *testing.T) {
	embedded := kafkatest.StartEmbedded(t, 1)
	c, calls := newClient(t, patience, embedded.Bootstrap()...)
	refused := int16(0)
	answered(embedded, func(q *kmsg.ElectLeadersRequest, a *kmsg.ElectLeadersResponse) {
		if q.ElectionType != 0 {
			t.Error("the election may lose records")
		}
		if a.ErrorCode = refused; refused != 0 {
			return
		}
		for _, topic := range q.Topics {
			answer := kmsg.NewElectLeadersResponseTopic()
			answer.Topic = topic.Topic
			for _, id := range topic.Partitions {
				p := kmsg.NewElectLeadersResponseTopicPartition()
				p.Partition, p.ErrorCode = id, []int16{0, kerr.ElectionNotNeeded.Code, kerr.PreferredLeaderNotAvailable.Code}[id]
				answer.Partitions = append(answer.Partitions, p)
			}
			a.Topics = append(a.Topics, answer)
		}
	})
	asked := []observed.TopicPartition{partitionOf("b", 2), partitionOf("a", 0), partitionOf("b", 1), partitionOf("b", 0)}
	got, err := c.ElectLeaders(t.Context(), asked)
	if err != nil || len(got) != 4 {
		t.Fatalf("got %v, %v", got, err)
	}
	for p, answer := range got {
		if (answer != nil) != (p.Partition == 2) || answer != nil && !kafka.IsRetriable(answer) {
			t.Errorf("%v: %v", p, answer)
		}
	}
	if got, err := c.ElectLeaders(t.Context(), nil); err != nil || len(got) > 0 {
		t.Errorf("of nothing: %v, %v", got, err) // all partitions, had Kafka been asked
	}
	if diff := cmp.Diff(map[string]int{"ElectLeaders": 1}, calls.Take()); diff != "" {
		t.Errorf("requests (-want +got):\n%s", diff)
	}
	refused = kerr.ClusterAuthorizationFailed.Code
	if got, err := c.ElectLeaders(t.Context(), asked); got != nil || !errors.Is(err, kafka.ErrAuthorization) || !strings.Contains(err.Error(), "needs ALTER on the cluster") {
		t.Errorf("not allowed: %v, %v", got, err)
	}
}

func TestEndOffsetsAreReadFromTheGivenBroker(t *testing.T) {
	embedded := kafkatest.StartEmbedded(t, 3)
	c, calls := newClient(t, patience, embedded.Bootstrap()...)
	code := kerr.NotLeaderForPartition.Code
	asked := answered(embedded, func(q *kmsg.ListOffsetsRequest, a *kmsg.ListOffsetsResponse) {
		for _, topic := range q.Topics {
			answer := kmsg.NewListOffsetsResponseTopic()
			answer.Topic = topic.Topic
			for i := range topic.Partitions {
				p := kmsg.NewListOffsetsResponseTopicPartition()
				if p.Partition = topic.Partitions[i].Partition; p.Partition == 9 {
					p.ErrorCode = code
				} else {
					p.Offset = int64(p.Partition) * 10
				}
				answer.Partitions = append(answer.Partitions, p)
			}
			a.Topics = append(a.Topics, answer)
		}
	})
	partitions := []observed.TopicPartition{partitionOf("b", 2), partitionOf("a", 0), partitionOf("b", 9), partitionOf("b", 2)}
	got, err := c.EndOffsets(t.Context(), 2, partitions)
	if diff := cmp.Diff(map[observed.TopicPartition]int64{partitionOf("a", 0): 0, partitionOf("b", 2): 20}, got); diff != "" || err != nil {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}
	if q := (*asked)[0]; q.ReplicaID != -2 || len(q.Topics) != 2 || len(q.Topics[1].Partitions) != 2 {
		t.Errorf("asked for %+v", q)
	}
	if got, err := c.EndOffsets(t.Context(), 2, nil); err != nil || len(got) > 0 {
		t.Errorf("of nothing: %v, %v", got, err)
	}
	if diff := cmp.Diff(map[string]int{"ListOffsets": 1}, calls.Take()); diff != "" {
		t.Errorf("requests (-want +got):\n%s", diff)
	}
	code = kerr.TopicAuthorizationFailed.Code
	if _, err := c.EndOffsets(t.Context(), 2, partitions); !errors.Is(err, kafka.ErrAuthorization) || !strings.Contains(err.Error(), "needs DESCRIBE on the topic") {
		t.Errorf("not allowed: %v", err)
	}
}
