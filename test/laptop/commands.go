package laptop

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cli/check"
	"github.com/sluice-kafka/sluice/internal/cli/top"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/topic/loss"
	"github.com/sluice-kafka/sluice/internal/words"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

// DiskLimit is a flag for check and rebalance. The brokers are on the disk of this machine, which may be rather full.
const DiskLimit = "--disk-limit=99%"

// Each partition of the topic of RunsAllCommands begins with oldRecords that are two days old, and the topic retains them for a week.
const (
	oldRecords = 100
	week, day  = "604800000", "86400000"
)

// scenario has a topic of its own.
type scenario struct {
	*Laptop
	client  *kgo.Client
	topic   string
	brokers []int32
}

// RunsAllCommands runs check, export, validate, top and rebalance on a healthy cluster with at least three brokers, and compares
// their results with Kafka.
func (l *Laptop) RunsAllCommands(t *testing.T) {
	t.Helper()
	s := l.newScenario(t, "ledger-"+strings.ToLower(rand.Text()[:6]))
	// Each broker leads one partition, so no result is right unless the command has reached every broker.
	s.createTopic(t, len(s.brokers), 2, map[string]*string{"min.insync.replicas": new("1"), "retention.ms": new(week)})
	must(t, s.produce(t.Context(), oldRecords, time.Now().Add(-48*time.Hour)))
	t.Run("check sees every broker", s.check)
	t.Run("export prints the topic", func(t *testing.T) { s.export(t) })
	t.Run("validate counts lost records", s.validate)
	t.Run("top measures every broker", s.top)
	t.Run("rebalance moves replicas", s.rebalance)
	l.hasNoCredentialsOnDisk(t)
}

func (l *Laptop) newClient(t *testing.T) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append(slices.Clone(l.Client), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1),
		kgo.MetadataMinAge(100*time.Millisecond), kgo.RequestTimeoutOverhead(kafkatest.Timeout))...)
	must(t, err)
	t.Cleanup(client.Close)
	return client
}

func (l *Laptop) brokers(t *testing.T) kadm.BrokerDetails {
	t.Helper()
	brokers, err := kadm.NewClient(l.newClient(t)).ListBrokers(t.Context())
	if len(brokers) == 0 {
		t.Fatalf("Kafka lists no broker: %v", err)
	}
	return brokers
}

func (l *Laptop) newScenario(t *testing.T, topic string) scenario {
	t.Helper()
	return scenario{Laptop: l, client: l.newClient(t), topic: topic, brokers: l.brokers(t).NodeIDs()}
}

// createTopic returns when every broker knows the topic, and all replicas in the cluster are in sync.
func (s scenario) createTopic(t *testing.T, partitions int, replicas int16, configs map[string]*string) {
	t.Helper()
	_, err := kadm.NewClient(s.client).CreateTopic(t.Context(), int32(partitions), replicas, configs, s.topic)
	must(t, err)
	await(t, func(ctx context.Context) error {
		missing := partitions * len(s.brokers)
		err := kafkatest.EveryBrokerShows(ctx, s.client, func(p observed.Partition) bool {
			if p.Topic == s.topic {
				missing--
			}
			return len(p.InSync) == len(p.Replicas)
		})
		if err == nil && missing > 0 {
			err = fmt.Errorf("not every broker knows the topic %s", s.topic)
		}
		return err
	})
}

func (s scenario) produce(ctx context.Context, perPartition int, at time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var records []*kgo.Record
	for partition := range s.brokers {
		for range perPartition {
			records = append(records, &kgo.Record{Topic: s.topic, Partition: int32(partition), Timestamp: at, Value: []byte(rand.Text())})
		}
	}
	return s.client.ProduceSync(ctx, records...).FirstErr()
}

func (s scenario) check(t *testing.T) {
	metadata, err := kadm.NewClient(s.client).BrokerMetadata(t.Context())
	must(t, err)
	// Without this node, the other replicas and the dedicated controller remain.
	s.Run(t, "check", "--without-brokers", fmt.Sprint(s.brokers[0])).ExitsWith(t, 0)

	var report check.Result
	result := s.Run(t, "check", DiskLimit, "-o", "json")
	result.Decode(t, &report)
	if report.ClusterID != metadata.Cluster || report.BrokerCount != len(s.brokers) || len(report.Broken)+len(report.Unknown) > 0 {
		t.Errorf("want cluster %s with %d brokers, and nothing broken or unknown", metadata.Cluster, len(s.brokers))
	}
	if !strings.Contains(result.Stderr, Context) {
		t.Errorf("the command does not say that it took the context %s", Context)
	}
}

func (s scenario) export(t *testing.T) (manifest string) {
	manifest = s.Run(t, "export", "--topics", s.topic).ExitsWith(t, 0).Stdout
	var topic apiv1.KafkaTopic
	must(t, yaml.Unmarshal([]byte(manifest), &topic))
	if topic.Name != s.topic || topic.Namespace != s.Kafka.Namespace || topic.Labels[apiv1.LabelCluster] != s.Kafka.Name ||
		ptr.Deref(topic.Spec.Partitions, 0) != int64(len(s.brokers)) || !strings.Contains(manifest, week) {
		t.Fatalf("want topic %s of %s, with %d partitions and its retention", s.topic, s.Kafka, len(s.brokers))
	}
	return manifest
}

// validate lowers the retention in the exported manifest, which protects its topic.
func (s scenario) validate(t *testing.T) {
	must(t, os.WriteFile(filepath.Join(s.home, "topic.yaml"), []byte(strings.Replace(s.export(t), week, day, 1)), 0o600))
	var report struct{ Messages []struct{ Loss *loss.Impact } }
	s.Run(t, "validate", "topic.yaml", "-o", "json").ExitsWith(t, 1).Decode(t, &report)
	if len(report.Messages) != 1 {
		t.Errorf("there are %d messages, want only the refusal and no note about a missing permission", len(report.Messages))
	}
	var counted []int64
	for _, message := range report.Messages {
		if lost := message.Loss; lost != nil && lost.Records != nil && len(lost.Unknown) == 0 {
			counted = append(counted, lost.Records.Value)
		}
	}
	if want := []int64{int64(oldRecords * len(s.brokers))}; !slices.Equal(counted, want) {
		t.Errorf("the complete counts of lost records are %v, want %v", counted, want)
	}
}

func (s scenario) top(t *testing.T) {
	var producer sync.WaitGroup
	t.Cleanup(producer.Wait)
	producer.Go(func() {
		// If the writes fail, the report shows no traffic.
		wait.UntilWithContext(t.Context(), func(ctx context.Context) { _ = s.produce(ctx, 10, time.Now()) }, 250*time.Millisecond)
	})
	var report struct{ Brokers []top.Broker }
	s.Run(t, "top", "--topic", s.topic, "--window", "5s", "-o", "json").ExitsWith(t, 0).Decode(t, &report)
	for _, id := range s.brokers {
		if !slices.ContainsFunc(report.Brokers, func(b top.Broker) bool { return b.ID == id && !b.Down && b.RecordsIn > 0 && b.In > 0 }) {
			t.Errorf("broker %d has no traffic", id)
		}
	}
}

// rebalance moves the topic off the first broker.
func (s scenario) rebalance(t *testing.T) {
	hasMoved := func(ctx context.Context) error {
		return kafkatest.EveryBrokerShows(ctx, s.client, func(p observed.Partition) bool {
			return p.Topic != s.topic || (len(p.InSync) == 2 && !slices.Contains(p.Replicas, s.brokers[0]))
		})
	}
	if hasMoved(t.Context()) == nil {
		t.Fatalf("broker %d has no replica to move", s.brokers[0])
	}
	s.Run(t, "rebalance", "--topics", s.topic, "--to-brokers", words.Join(s.brokers[1:], ","), DiskLimit, "--yes").ExitsWith(t, 0)
	await(t, hasMoved)
}
