package validate_test

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/topic/loss"
	"github.com/sluice-kafka/sluice/test/cases"
)

func filesOf(documents ...string) []validate.File {
	return []validate.File{validate.OneFile("topics.yaml", func() (io.ReadCloser, error) {
		return io.NopCloser(strings.NewReader(strings.Join(documents, "\n---\n"))), nil
	})}
}

func fakeKafka(t *testing.T, timeout time.Duration, topics ...string) (*kfake.Cluster, *validate.Kafka) {
	t.Helper()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(3), kfake.SeedTopics(1, topics...))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Close)
	admin, err := kafkaclient.New(kafkaclient.Config{BootstrapServers: cluster.ListenAddrs(), Timeout: timeout})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(admin.Close)
	return cluster, &validate.Kafka{Admin: admin, Clock: clocktesting.NewFakeClock(time.Now())}
}

func TestEstimatingRecordLossForManyTopicsNeedsOnlyAFewReadOnlyRequests(t *testing.T) {
	t.Parallel()
	const topics, brokers = 10_000, 3
	var names, manifests []string
	for i := range topics {
		names = append(names, fmt.Sprint("topic-", i))
		manifests = append(manifests, cases.Short(fmt.Sprint("retention.ms: ", 1000+i)).Topic(names[i]))
	}
	cluster, live := fakeKafka(t, 10*time.Minute, names...)
	var mu sync.Mutex
	requests := map[kmsg.Key]int{}
	cluster.Control(func(req kmsg.Request) (kmsg.Response, error, bool) {
		mu.Lock()
		defer mu.Unlock()
		requests[kmsg.Key(req.Key())]++
		return nil, nil, false
	})
	report, err := validate.Run(t.Context(), validate.Request{Files: filesOf(manifests...), Kafka: live})
	if err != nil {
		t.Fatal(err)
	}
	if counted := slices.DeleteFunc(report.Messages, func(m validate.Message) bool { return m.Loss == nil || m.Loss.Records == nil }); len(counted) != topics {
		t.Errorf("%d topics have figures", len(counted))
	}
	// Each broker leads two batches of partitions, and searches them for their start, their end and a timestamp. Each
	// broker is asked for its defaults once.
	limits := map[kmsg.Key]int{
		kmsg.ListOffsets: 3 * 2 * brokers, kmsg.DescribeConfigs: topics/2000 + brokers, kmsg.DescribeLogDirs: brokers, kmsg.ListGroups: brokers,
		kmsg.DescribeCluster: 1, kmsg.Metadata: 3 * brokers, kmsg.ApiVersions: 6 * brokers,
	}
	mu.Lock()
	defer mu.Unlock()
	for key, n := range requests {
		if t.Log(key.Name(), n); n > limits[key] {
			t.Errorf("%d %s requests, want at most %d", n, key.Name(), limits[key])
		}
	}
}

func TestShorterRetentionStillCausesAWarningIfKafkaIsUnreachable(t *testing.T) {
	t.Parallel()
	cluster, live := fakeKafka(t, time.Second, "a")
	cluster.Close()
	report, err := validate.Run(t.Context(), validate.Request{
		Files: filesOf(cases.Short("retention.ms: 1").Topic("a")), Old: filesOf(cases.Short("retention.ms: 2").Topic("a")), Kafka: live,
	})
	if err != nil || len(report.Messages) != 2 || report.Count(validate.Warning) != 2 {
		t.Fatalf("got %v, %v", report, err)
	}
	if f := report.Messages[1].Loss; report.Messages[0].Rule != "kafka-not-compared" || f.Records != nil || f.Unknown[0].Figure != loss.PartAll {
		t.Errorf("got %v", report.Messages)
	}
}

func TestClusterFlagSelectsWhichKafkaTopicsAreComparedWithLiveKafka(t *testing.T) {
	t.Parallel()
	_, live := fakeKafka(t, 10*time.Minute, "a", "b")
	short := cases.Short("retention.ms: 1")
	req := validate.Request{Files: filesOf(short.Topic("a"), strings.Replace(short.Topic("b"), "my-cluster", "other", 1)), Kafka: live}
	for _, live.Name = range []string{"", "third"} {
		if _, err := validate.Run(t.Context(), req); err == nil {
			t.Errorf("the cluster name %q is accepted", live.Name)
		}
	}
	live.Name = "other"
	report, err := validate.Run(t.Context(), req)
	if err != nil {
		t.Fatal(err)
	}
	if counted := slices.DeleteFunc(report.Messages, func(m validate.Message) bool { return m.Loss == nil }); len(counted) != 1 || counted[0].Name != "b" {
		t.Errorf("got %v", counted)
	}
}

func TestNewManifestThatLowersTheLiveRetentionOfAProtectedTopicIsRefused(t *testing.T) {
	t.Parallel()
	_, live := fakeKafka(t, 10*time.Minute, "exists")
	for _, test := range []struct {
		name, policy      string
		retention, errors int
	}{{"exists", "protect", 1000, 1}, {"exists", "protect", -1, 0}, {"exists", "retain", 1000, 0}, {"new", "protect", 1000, 0}} {
		manifest := fmt.Sprintf("apiVersion: kafka.strimzi.io/v1\nkind: KafkaTopic\n"+
			"metadata: {name: %s, labels: {strimzi.io/cluster: c}, annotations: {sluice.dev/deletion-policy: %s}}\nspec: {config: {retention.ms: %d}}",
			test.name, test.policy, test.retention)
		report, err := validate.Run(t.Context(), validate.Request{Files: filesOf(manifest), Kafka: live})
		if err != nil || report.Count(validate.Error) != test.errors || test.errors > 0 && report.Count(validate.Warning) > 0 {
			t.Errorf("%+v: got %v, %v", test, report, err)
		}
	}
}
