package simulated_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// These tests cover what real brokers cannot be made to do on demand, and what only a simulation can count.
// kafkatest.FaultContract covers the other faults.

var first = observed.TopicPartition{Topic: "t"}

func cancel(t *testing.T, c *simulated.Cluster) {
	t.Helper()
	answers, err := c.CancelReassignments(t.Context(), []observed.TopicPartition{first})
	if err := errors.Join(err, answers[first]); err != nil {
		t.Fatal(err)
	}
}

func mustReassign(t *testing.T, c *simulated.Cluster, replicas ...int32) {
	t.Helper()
	if err := reassign(t, c, "t", 0, replicas...); err != nil {
		t.Fatal(err)
	}
}

func replicasOn(t *testing.T, c *simulated.Cluster, id int32) []observed.Replica {
	t.Helper()
	dirs, err := c.Replicas(t.Context(), id)
	if err != nil {
		t.Fatal(err)
	}
	return dirs[0].Held
}

func TestSimulatedWritesFailWhenACanceledReassignmentLeavesTooFewInSyncReplicas(t *testing.T) {
	c := cluster(simulated.Options{Brokers: brokers(4, 0), Topics: simulated.TopicConfig{MinInSync: 2}})
	c.Create("t", [][]int32{{0, 3}}, mb)
	c.Kill(3)
	c.Step(time.Minute)
	c.StopFetching("t", 0, 2, true)
	mustReassign(t, c, 0, 1, 2)
	c.Step(time.Second)
	c.Write("t", 0, mb)
	c.Step(5 * time.Second)
	cancel(t, c)
	c.Step(7 * time.Second)
	damage := simulated.Damage{FailedWrites: 7 * time.Second, ByCalls: []string{"a cancellation of t-0 took its running replicas in sync from [0 1] to [0]"}}
	if diff := cmp.Diff(damage, c.Damage()); diff != "" {
		t.Errorf("damage (-want +got):\n%s", diff)
	}
}

func TestSimulatorCountsRecordsLostByUncleanElectionOrLossOfTheLastReplica(t *testing.T) {
	for name, test := range map[string]struct {
		happen func(*testing.T, *simulated.Cluster)
		lost   int64
	}{
		"one of two disks is lost": {happen: func(_ *testing.T, c *simulated.Cluster) { c.Wipe(0) }},
		"both brokers are down":    {happen: func(_ *testing.T, c *simulated.Cluster) { c.Kill(0); c.Kill(1) }},
		"the topic is deleted":     {happen: func(_ *testing.T, c *simulated.Cluster) { c.Delete("t") }},
		"the only replica that is kept goes with its broker": {lost: 1000, happen: func(t *testing.T, c *simulated.Cluster) {
			c.Kill(0)
			mustReassign(t, c, 0)
			c.Unregister(0)
		}},
		"a follower that is behind is elected": {lost: 50, happen: func(_ *testing.T, c *simulated.Cluster) {
			c.Configure("t", simulated.TopicConfig{RecordBytes: 1000, UncleanElection: true})
			c.StopFetching("t", 0, 1, true)
			c.Write("t", 0, 1000)
			c.Step(50 * time.Second)
			c.Kill(0)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			c := cluster(simulated.Options{Brokers: brokers(3, 0), Topics: simulated.TopicConfig{RecordBytes: 1000}})
			c.Create("t", [][]int32{{0, 1}}, mb)
			test.happen(t, c)
			c.Step(time.Minute)
			if got := c.Damage().LostRecords; got != test.lost {
				t.Errorf("%d records are lost, want %d", got, test.lost)
			}
		})
	}
}

func TestWithoutELRTheLastReplicaStaysInSync(t *testing.T) {
	c := cluster(simulated.Options{Brokers: brokers(2, 0), WithoutELR: true})
	c.Create("t", [][]int32{{0}}, mb)
	c.Kill(0)
	c.Step(time.Minute)
	mustReassign(t, c, 0, 1)
	cancel(t, c)
	want(t, c, []int32{0}, []int32{0}, nil, nil)
}

func TestSomeMetadataResponsesAreStaleWhenOneBrokerStopsUpdating(t *testing.T) {
	c := cluster(simulated.Options{Brokers: brokers(3, 0)})
	c.Create("t", [][]int32{{0, 2}}, mb)
	c.Stick(2, true)
	mustReassign(t, c, 0, 1)
	c.Step(time.Minute)
	older := func() (n int) {
		for range 6 {
			if slices.Contains(partition(t, c, "t", 0).Replicas, 2) {
				n++
			}
		}
		return n
	}
	if n, held := older(), replicasOn(t, c, 2); n != 2 || len(held) != 1 {
		t.Errorf("%d of 6 answers are old, and the broker has %v", n, held)
	}
	c.Stick(2, false)
	c.Step(time.Second)
	if n, held := older(), replicasOn(t, c, 2); n != 0 || len(held) != 0 {
		t.Errorf("afterwards %d of 6 answers are old, and the broker has %v", n, held)
	}
}

func TestBrokerKeepsARemovedReplicaWhileItsMetadataIsStale(t *testing.T) {
	c := cluster(simulated.Options{Brokers: brokers(2, 0)})
	c.Create("t", [][]int32{{0, 1}}, mb)
	c.Delay(1, 3*time.Second)
	mustReassign(t, c, 0)
	for _, want := range []int{1, 0} {
		c.Step(2 * time.Second)
		if held := replicasOn(t, c, 1); len(held) != want {
			t.Errorf("it has %v, want %d", held, want)
		}
	}
}

func TestSimulatorCanDelayOrRejectChangesToWhichReplicasAreThrottled(t *testing.T) {
	c := cluster(simulated.Options{Brokers: brokers(2, 0), Behind: 3 * time.Second})
	c.Create("t", [][]int32{{0}})
	c.SetLists("t", "0:0, 0:1", "")
	for _, want := range [][]string{nil, {"0:0", "0:1"}} {
		lists, err := c.ThrottledReplicas(t.Context(), []string{"t"})
		if got, _ := lists["t"].Get(); err != nil || !slices.Equal(got.Leaders, want) {
			t.Errorf("got %q, %v, want %q", got.Leaders, err, want)
		}
		c.Step(3 * time.Second)
	}
	for _, step := range []struct {
		refusal, want error
		left          int
	}{
		{simulated.Denied("ALTER_CONFIGS on the topic"), kafkaclient.ErrAuthorization, 2},
		{simulated.Forbidden("no throttles"), kafkaclient.ErrPolicyViolation, 2},
		{nil, kafkaclient.ErrTimeout, 1},
	} {
		c.RefuseLists("t", step.refusal)
		answers, err := c.RemoveThrottledReplicas(t.Context(), map[string]observed.ThrottledReplicas{"t": {Leaders: []string{"0:1"}}})
		if left := c.Lists("t").Leaders; err != nil || !errors.Is(answers["t"], step.want) || len(left) != step.left {
			t.Errorf("got %v, %v with %q left, want %v", answers, err, left, step.want)
		}
	}
}

func TestAFollowerThatStopsFetchingLeavesTheISROnlyAfterAWrite(t *testing.T) {
	c := cluster(simulated.Options{Brokers: brokers(2, 0)})
	c.Create("t", [][]int32{{0, 1}}, mb)
	c.StopFetching("t", 0, 1, true)
	c.Step(time.Hour)
	want(t, c, []int32{0, 1}, []int32{0, 1}, nil, nil)
	c.Write("t", 0, mb)
	c.Step(time.Minute)
	want(t, c, []int32{0, 1}, []int32{0}, nil, nil)
	c.StopFetching("t", 0, 1, false)
	c.Step(time.Second)
	want(t, c, []int32{0, 1}, []int32{0, 1}, nil, nil)
}

func TestLogsGrowUntilTheNextRetentionCheck(t *testing.T) {
	c := cluster(simulated.Options{Brokers: brokers(1, 0), RetentionCheck: 5 * time.Minute, Topics: simulated.TopicConfig{RetentionBytes: 100 * mb}})
	c.Create("t", [][]int32{{0}}, 100*mb)
	c.Write("t", 0, mb)
	for _, want := range []int64{200 * mb, 300 * mb, 100 * mb, 200 * mb} {
		c.Step(100 * time.Second)
		if got := replicasOn(t, c, 0)[0].Bytes; got != want {
			t.Errorf("the log has %d bytes, want %d", got, want)
		}
	}
}

func TestNewReplicaNeverCatchesUpIfProducersOutpaceReplication(t *testing.T) {
	c, _ := movable(simulated.Options{Topics: simulated.TopicConfig{RetentionBytes: 10 * mb}})
	c.Create("t", [][]int32{{0}}, 10*mb)
	c.Write("t", 0, 2*mb)
	c.SetLists("t", "", "0:1")
	slow := observed.ThrottleRates{Follower: ptr(mb), WithinBroker: ptr(mb)}
	if err := errors.Join(c.SetThrottleRates(t.Context(), 0, slow), c.SetThrottleRates(t.Context(), 1, slow)); err != nil {
		t.Fatal(err)
	}
	mustReassign(t, c, 0, 1)
	c.Step(time.Minute)
	// The follower begins again at the leader's start, so it has next to nothing.
	if held := replicasOn(t, c, 1); held[0].Bytes > mb {
		t.Errorf("the follower has %+v", held)
	}
	want(t, c, []int32{0, 1}, []int32{0}, []int32{1}, nil)
	if answers, err := c.AlterReplicaLogDirs(t.Context(), 0, map[observed.TopicPartition]string{first: "/b"}); errors.Join(err, answers[first]) != nil {
		t.Fatal(answers, err)
	}
	c.Step(time.Minute)
	if dirs, err := c.Replicas(t.Context(), 0); err != nil || dirs[0].Bytes != 130*mb || dirs[1].Bytes != 60*mb {
		t.Errorf("within the broker: %+v, %v", dirs, err)
	}
}
