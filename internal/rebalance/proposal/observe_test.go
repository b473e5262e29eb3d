package proposal_test

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	testingclock "k8s.io/utils/clock/testing"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// cluster answers with what it is given, and counts the calls.
type cluster struct {
	brokers    []observed.Broker
	partitions []observed.Partition
	dirs       map[int32][]observed.LogDir
	configs    map[int32]observed.Config
	rates      map[int32]observed.ThrottleRates
	throttled  map[string]observed.Value[observed.ThrottledReplicas]

	mu    sync.Mutex
	calls map[string]int
}

var errDown = errors.New("connection refused")

func (c *cluster) called(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.calls == nil {
		c.calls = map[string]int{}
	}
	c.calls[name]++
}

func (c *cluster) DescribeCluster(context.Context) (observed.Registration, error) {
	c.called("DescribeCluster")
	return observed.Registration{ClusterID: "id", Brokers: c.brokers}, nil
}

func (c *cluster) Quorum(context.Context) (observed.Quorum, error) {
	c.called("Quorum")
	return observed.Quorum{}, observed.ErrQuorumHidden
}

func (c *cluster) Features(context.Context) (observed.Features, error) {
	c.called("Features")
	return observed.Features{MetadataVersion: "4.3-IV0", MetadataLevel: 30}, nil
}

func (c *cluster) Partitions(context.Context) ([]observed.Partition, error) {
	c.called("Partitions")
	return c.partitions, nil
}

func (c *cluster) Replicas(_ context.Context, broker int32) ([]observed.LogDir, error) {
	c.called("Replicas")
	if dirs, up := c.dirs[broker]; up {
		return dirs, nil
	}
	return nil, errDown
}

func (c *cluster) BrokerConfig(_ context.Context, broker int32) (observed.Config, error) {
	c.called("BrokerConfig")
	return c.configs[broker], nil
}

func (c *cluster) ThrottleRates(_ context.Context, broker int32) (observed.ThrottleRates, error) {
	c.called("ThrottleRates")
	return c.rates[broker], nil
}

func (c *cluster) ThrottledReplicas(context.Context, []string) (map[string]observed.Value[observed.ThrottledReplicas], error) {
	c.called("ThrottledReplicas")
	return c.throttled, nil
}

func held(topic string, partition int32, bytes int64) observed.Replica {
	return observed.Replica{TopicPartition: observed.TopicPartition{Topic: topic, Partition: partition}, Bytes: bytes}
}

func TestObserveBuildsASnapshotOfTheCluster(t *testing.T) {
	now := time.Date(2026, 5, 4, 3, 2, 1, 0, time.UTC)
	rate := int64(1000)
	future := held("a", 0, 1)
	future.Future = true
	kafka := &cluster{
		brokers: []observed.Broker{{ID: 0, Rack: "x"}, {ID: 1}, {ID: 2}, {ID: 3, Fenced: true}, {ID: 4}},
		partitions: []observed.Partition{
			{Topic: "a", TopicID: "A", ID: 0, Leader: 1, Replicas: []int32{0, 1}, InSync: []int32{1, 0}},
			{Topic: "a", TopicID: "A", ID: 1, Leader: 2, Replicas: []int32{0, 1, 2}, InSync: []int32{1, 2}, Adding: []int32{0}},
			{Topic: "b", TopicID: "B", ID: 0, Leader: -1, Replicas: []int32{3}, InSync: []int32{3}},
			{Topic: "b", TopicID: "B", ID: 5, Leader: 3, Replicas: []int32{3, 0, 1}, InSync: []int32{0, 1, 3}, Removing: []int32{0}},
		},
		dirs: map[int32][]observed.LogDir{
			0: {
				{Path: "/0", Total: 1000, Usable: 900, Held: []observed.Replica{held("a", 0, 70), held("gone", 0, 5)}},
				{Path: "/1", Total: 1000, Usable: 800, Held: []observed.Replica{future, held("a", 1, 2), held("b", 5, 30)}},
			},
			1: {{Path: "/", Total: -1, Usable: -1, Held: []observed.Replica{held("a", 0, 60), held("a", 1, 9), held("b", 5, 31), held("__cluster_metadata", 0, 3)}}},
			4: {{Path: "/", Total: 1000, Usable: 1000, Cordoned: true}},
		},
		rates: map[int32]observed.ThrottleRates{1: {Leader: &rate}},
		throttled: map[string]observed.Value[observed.ThrottledReplicas]{
			"a": observed.Known(observed.ThrottledReplicas{Leaders: []string{"*"}}),
			"b": observed.Known(observed.ThrottledReplicas{}),
		},
	}
	got, err := proposal.Observe(t.Context(), kafka, proposal.ObserveOptions{Clock: testingclock.NewFakePassiveClock(now), Excluded: map[int32]bool{1: true}})
	if err != nil {
		t.Fatal(err)
	}
	want := &proposal.Snapshot{
		At: now, ClusterID: "id", MetadataVersion: "4.3-IV0",
		Brokers: []proposal.BrokerSnapshot{
			{ID: 0, Rack: "x", LogDirs: []proposal.LogDir{{Path: "/0", Total: 1000, Usable: 900}, {Path: "/1", Total: 1000, Usable: 800}}},
			{ID: 1, Excluded: true, LogDirs: []proposal.LogDir{{Path: "/", Total: -1, Usable: -1}}},
			{ID: 2, DiskReadError: "connection refused"},
			{ID: 3, Fenced: true},
			{ID: 4, Cordoned: true, LogDirs: []proposal.LogDir{{Path: "/", Total: 1000, Usable: 1000, Cordoned: true}}},
		},
		Partitions: []proposal.PartitionSnapshot{
			{Topic: "a", TopicID: "A", ID: 0, Leader: 1, Replicas: []int32{0, 1}, Bytes: 60, LogDirs: []int32{0, -1}},
			{Topic: "a", TopicID: "A", ID: 1, Leader: 2, Replicas: []int32{0, 1, 2}, Bytes: 9, Adding: []int32{0}, OutOfSync: []int32{0}, LogDirs: []int32{1, -1, -1}},
			{Topic: "b", TopicID: "B", ID: 0, Leader: -1, Replicas: []int32{3}, Bytes: -1},
			{Topic: "b", TopicID: "B", ID: 5, Leader: 3, Replicas: []int32{3, 0, 1}, Bytes: 31, Removing: []int32{0}, LogDirs: []int32{-1, 1, -1}},
		},
		Throttles: proposal.Throttles{
			Rates:    map[int32]observed.ThrottleRates{1: {Leader: &rate}},
			Replicas: map[string]observed.ThrottledReplicas{"a": {Leaders: []string{"*"}}},
		},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	var file bytes.Buffer
	if err := got.Write(&file); err != nil {
		t.Fatal(err)
	}
	read, err := proposal.ReadSnapshot(&file)
	if err != nil {
		t.Fatal(err)
	}
	got.HasPartitionCount = true
	if diff := cmp.Diff(got, read); diff != "" {
		t.Errorf("read from a file (-want +got):\n%s", diff)
	}
	wantCalls := map[string]int{"DescribeCluster": 2, "Quorum": 1, "Features": 1, "Partitions": 1, "ThrottledReplicas": 1, "Replicas": 4, "BrokerConfig": 3, "ThrottleRates": 3}
	if diff := cmp.Diff(wantCalls, kafka.calls); diff != "" {
		t.Errorf("calls (-want +got):\n%s", diff)
	}
}

// A throttle that was not observed could not be restored.
func TestObserveFailsIfThrottlesCannotBeRead(t *testing.T) {
	kafka := &cluster{
		partitions: []observed.Partition{{Topic: "a", Replicas: []int32{0}}},
		throttled:  map[string]observed.Value[observed.ThrottledReplicas]{"a": observed.Unknown[observed.ThrottledReplicas](errors.New("not authorized"))},
	}
	_, err := proposal.Observe(t.Context(), kafka, proposal.ObserveOptions{})
	if err == nil || !strings.Contains(err.Error(), "topic a: not authorized") {
		t.Errorf("got %v", err)
	}
}
