package kafkatest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

// PrepareTraffic gives real brokers what TrafficContract expects, and a group like that of Kafka Connect's workers.
func PrepareTraffic(t *testing.T, bootstrap []string) {
	t.Helper()
	c, err := kgo.NewClient(kgo.SeedBrokers(bootstrap...))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	admin := kadm.NewClient(c)
	_, err = admin.CreateTopic(t.Context(), 1, 1, nil, "busy")
	_, err2 := admin.CreateTopic(t.Context(), 1, 1, map[string]*string{"cleanup.policy": new("compact,delete"), "compression.type": new("lz4")}, "packed")
	if err := errors.Join(err, err2); err != nil {
		t.Fatal(err)
	}
	Produce(t, bootstrap, func() []*kgo.Record { return []*kgo.Record{{Topic: "busy", Value: make([]byte, 1000)}} })
	Consume(t, bootstrap, kgo.ConsumerGroup("reading"), kgo.ClientID("reading-1"), kgo.Rack("b"), kgo.ConsumeTopics("busy"), kgo.AutoCommitInterval(time.Second))
	Consume(t, bootstrap, kgo.ConsumerGroup("workers"), kgo.ConsumeTopics("packed"), kgo.GroupProtocol("connect"))
	Eventually(t, func(ctx context.Context) error {
		if listed, err := admin.ListGroups(ctx); err != nil || listed["workers"].ProtocolType != "connect" {
			return errors.Join(err, fmt.Errorf("the groups are %v", listed))
		}
		return admin.CommitAllOffsets(ctx, "stopped", kadm.Offsets{"busy": {0: {Topic: "busy", LeaderEpoch: -1}}})
	})
}

// TrafficContract checks the Kafka behavior that traffic measurement relies on. Broker 0 must be the only broker. The topic
// "busy" is written to, and "packed" is compacted and compressed. The group "reading" has a member in rack b, and "stopped" has
// only a commit at the start of "busy".
func TrafficContract(t *testing.T, k traffic.Kafka) {
	t.Helper()
	busy := []observed.TopicPartition{{Topic: "busy"}}
	Eventually(t, func(ctx context.Context) error {
		groups, err := Groups(ctx, k, 0)
		starts, err2 := k.StartOffsets(ctx, 0, busy)
		ends, err3 := k.EndOffsets(ctx, 0, busy)
		var got []string
		for _, g := range groups {
			text := fmt.Sprintf("%s %v %v", g.Name, g.Err, g.Members)
			for _, c := range g.Commits {
				start, known := starts[c.TopicPartition]
				text += fmt.Sprintf(" %v has read: %v", c.TopicPartition, known && c.Offset > start && c.Offset <= ends[c.TopicPartition])
			}
			got = append(got, text)
		}
		if !slices.Equal(got, []string{"reading <nil> [{reading-1 127.0.0.1 b false [{busy 0}]}] {busy 0} has read: true", "stopped <nil> [] {busy 0} has read: false"}) {
			return errors.Join(err, err2, err3, fmt.Errorf("the groups are %q", got))
		}
		return nil
	})
	storage, err := k.Storage(t.Context(), []string{"busy", "packed", "missing"})
	if err != nil || !maps.Equal(storage, map[string]observed.CompactionAndCompression{"busy": {}, "packed": {Compacted: true, Recompressed: true}}) {
		t.Errorf("the topics are stored as %v: %v", storage, err)
	}
	if groups, err := Groups(t.Context(), k, 7); err == nil {
		t.Errorf("a broker that does not exist has the groups %v", groups)
	}
}

// DeniedGroupContract follows TrafficContract, for a user who may not describe the group "reading".
func DeniedGroupContract(t *testing.T, k traffic.Kafka) {
	t.Helper()
	Eventually(t, func(ctx context.Context) error {
		g, err := Groups(ctx, k, 0)
		if len(g) != 2 || !errors.Is(g[0].Err, observed.ErrAuthorization) || len(g[0].Assigned)+len(g[0].Commits) > 0 || len(g[1].Commits) != 1 {
			return errors.Join(err, fmt.Errorf("the groups are %v", g))
		}
		return nil
	})
}

// ShareGroupContract checks the Kafka behavior that the estimate of data loss relies on. The broker coordinates the share group
// "workers", which has no members, and has this start offset in the only partition of "jobs".
func ShareGroupContract(t *testing.T, k observed.GroupReader, broker int32, start int64) {
	t.Helper()
	workers := observed.ListedGroup{Name: "workers", Type: "share"}
	if listed, err := k.ListGroups(t.Context(), broker); err != nil || !slices.Contains(listed, workers) {
		t.Fatalf("the groups are %v: %v", listed, err)
	}
	for asked, want := range map[bool][]observed.Commit{false: nil, true: {{TopicPartition: observed.TopicPartition{Topic: "jobs"}, Offset: start}}} {
		workers.ShareOffsetsRequested = asked
		if g := k.DescribeGroups(t.Context(), broker, []observed.ListedGroup{workers})[0]; g.Err != nil || len(g.Assigned) > 0 || !slices.Equal(g.Commits, want) {
			t.Errorf("%+v is described as %+v, want the offsets %v", workers, g, want)
		}
	}
}

// Groups describes all groups that a broker coordinates.
func Groups(ctx context.Context, r observed.GroupReader, broker int32) ([]observed.Group, error) {
	listed, err := r.ListGroups(ctx, broker)
	return slices.Collect(observed.EachGroup(ctx, r, broker, listed)), err
}
