package integration

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

func (c *commandLine) raisedFactor(t *testing.T) {
	const offsets = "__consumer_offsets"
	before := [][]int32{{0}, {1}, {2}}
	c.topic(t, offsets, before...)
	c.topic(t, "strict", []int32{0, 1, 2})
	altered, err := kadm.NewClient(c.raw).AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Name: "min.insync.replicas", Value: new("3")}}, "strict")
	if err != nil || altered[0].Err != nil {
		t.Fatal(altered, err)
	}

	if out, code := c.run(t, nil, "--topics", offsets, "--replication-factor", "3", "--yes"); code != 0 {
		t.Fatalf("exit code %d\n%s", code, out)
	}
	c.settled(t, offsets, func(p observed.Partition) bool { return len(p.Replicas) == 3 })
	c.atRest(t, offsets)

	files, err := filepath.Glob(filepath.Join(c.dir, "sluice-rollback-*.json"))
	if err != nil || len(files) != 1 {
		t.Fatalf("rollback files: %v, %v", files, err)
	}
	if out, code := c.run(t, nil, "--execute", files[0], "--yes"); code != 0 {
		t.Fatalf("the rollback: exit code %d\n%s", code, out)
	}
	c.settled(t, offsets, func(p observed.Partition) bool { return slices.Equal(p.Replicas, before[p.ID]) })

	if out, code := c.run(t, nil, "--topics", "strict", "--replication-factor", "2", "--yes"); code != 2 || !says(out, "below min.insync.replicas") {
		t.Errorf("a factor below the minimum: exit code %d\n%s", code, out)
	}
	c.topic(t, "relaxed", []int32{0, 1, 2})
	if out, code := c.run(t, nil, "--topics", "relaxed", "--replication-factor", "2", "--yes"); code != 0 {
		t.Errorf("a lower factor: exit code %d\n%s", code, out)
	}
	c.settled(t, "relaxed", func(p observed.Partition) bool { return len(p.Replicas) == 2 })
}

// replacedCrawl removes both the leader of a partition and the running broker to which it is slowly being copied.
func (c *commandLine) replacedCrawl(t *testing.T) {
	c.topic(t, "big", []int32{0, 1})
	c.moved.fill(t, "big", 1, 16<<20)
	c.crawl(t, "big", 0, 3)

	out, code := c.run(t, nil, "--remove-brokers", "0,3", "--yes")
	c.emptied(t, out, code, 0, 3)
	if !says(out, "big-0 moves from [0 1] to", "instead of moving to [0 3]") {
		t.Errorf("the plan does not show the reassignment:\n%s", out)
	}
	c.atRest(t, "big")
}

// lostBroker loses broker 3 while another tool copies big-0 to it, and while it has the only in-sync replica of events-0.
func (c *commandLine) lostBroker(t *testing.T) {
	c.topic(t, "big", []int32{0, 1})
	c.topic(t, "orders", []int32{3, 0})
	c.topic(t, "events", []int32{3, 2})
	c.moved.fill(t, "big", 1, 16<<20)
	c.moved.fill(t, "orders", 1, 4<<20)
	c.crawl(t, "big", 0, 3)
	c.stop(t, 2)
	c.moved.fill(t, "events", 1, 1<<20)
	c.stop(t, 3)
	c.start(t, 2)

	if out, code := c.run(t, nil, "--stop"); code != 2 || !says(out, "big-0 cannot end", "--remove-brokers 3") {
		t.Errorf("--stop: exit code %d\n%s", code, out)
	}
	out, code := c.run(t, nil, "--remove-brokers", "3", "--yes")
	if code != 1 || !says(out, "big-0 stays on [0 1] instead of moving to [0 3]", "events-0 (on brokers 3, 2)", "sluice check --bootstrap-server") {
		t.Errorf("exit code %d\n%s", code, out)
	}
	c.settled(t, "big", func(p observed.Partition) bool { return slices.Equal(p.Replicas, []int32{0, 1}) })
	c.settled(t, "orders", func(p observed.Partition) bool { return !slices.Contains(p.Replicas, 3) })

	c.start(t, 3)
	out, code = c.run(t, nil, "--remove-brokers", "3", "--yes")
	c.emptied(t, out, code, 3)
	// Nobody could read the rates of the broker while it was down.
	if err := c.SetThrottleRates(t.Context(), 3, observed.ThrottleRates{}); err != nil {
		t.Fatal(err)
	}
	c.atRest(t, "big", "orders", "events")
}

// crawl begins to move the only partition of a topic to its leader and a new broker, at 10 bytes per second.
func (c *commandLine) crawl(t *testing.T, topic string, leader, added int32) {
	t.Helper()
	for _, id := range []int32{leader, added} {
		if err := c.SetThrottleRates(t.Context(), id, observed.ThrottleRates{Leader: new(int64(10)), Follower: new(int64(10))}); err != nil {
			t.Fatal(err)
		}
	}
	throttled, err := c.AddThrottledReplicas(t.Context(), map[string]observed.ThrottledReplicas{
		topic: {Leaders: []string{fmt.Sprintf("0:%d", leader)}, Followers: []string{fmt.Sprintf("0:%d", added)}},
	})
	if err := errors.Join(err, throttled[topic]); err != nil {
		t.Fatal(err)
	}
	refused, err := c.Reassign(t.Context(), map[string]map[int32][]int32{topic: {0: {leader, added}}})
	if err := errors.Join(err, refused[topic][0]); err != nil {
		t.Fatal(err)
	}
	c.waitForCopies(t)
}

func (c *commandLine) failedLogDir(t *testing.T) {
	c.topic(t, "payments", []int32{3, 0}, []int32{3, 1}, []int32{1, 3}, []int32{2, 3})
	c.moved.fill(t, "payments", 4, 1<<20)
	dirs, err := c.Replicas(t.Context(), 3)
	if err != nil || len(dirs[1].Held) == 0 {
		t.Fatalf("the second log directory holds nothing: %+v, %v", dirs, err)
	}
	// Permissions would not stop a broker that runs as root.
	path := dirs[1].Path
	if err := errors.Join(os.Rename(path, path+".broken"), os.WriteFile(path, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	kafkatest.Eventually(t, func(context.Context) error {
		if !slices.ContainsFunc(c.partitions(t), func(p observed.Partition) bool { return len(p.InSync) < len(p.Replicas) }) {
			return errors.New("all replicas are still in sync")
		}
		return nil
	})

	out, code := c.run(t, nil, "--remove-brokers", "3", "--yes")
	c.emptied(t, out, code, 3)
	if !says(out, "of broker 3 is still offline") {
		t.Errorf("the log directory is not named:\n%s", out)
	}
	c.settled(t, "payments", func(p observed.Partition) bool { return len(p.InSync) == 2 && !slices.Contains(p.Replicas, 3) })
	c.atRest(t, "payments")
}
