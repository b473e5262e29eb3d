package check

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

var threeVoters = simulated.Options{Voters: []int32{0, 1, 2}}

// stoppingBroker shows broker 1 in a controlled shutdown: it has left its ISRs, and its controller still fetches.
type stoppingBroker struct {
	*simulated.Cluster
	fenced bool
}

func (k stoppingBroker) DescribeCluster(ctx context.Context) (observed.Registration, error) {
	r, err := k.Cluster.DescribeCluster(ctx)
	r.Brokers[1].Fenced = k.fenced
	return r, err
}

func (k stoppingBroker) Partitions(ctx context.Context) ([]observed.Partition, error) {
	partitions, err := k.Cluster.Partitions(ctx)
	for i := range partitions {
		p := &partitions[i]
		p.InSync = brokerids.Without(p.InSync, []int32{1})
		p.Leader = p.InSync[0]
	}
	return partitions, err
}

func TestVoterWhoseBrokerIsShuttingDownDoesNotCount(t *testing.T) {
	empty := newFourBrokers(threeVoters)
	empty.Delete("orders")
	for name, k := range map[string]stoppingBroker{
		"not fenced yet": {newFourBrokers(threeVoters), false}, "fenced": {newFourBrokers(threeVoters), true}, "without replicas": {empty, true},
	} {
		for _, excluded := range [][]string{nil, {"orders"}} {
			for node, want := range map[int32]Verdict{0: Failed, 1: Passed, 2: Failed, 3: Passed} {
				r := result(t, k, Options{WithoutBrokers: []int32{node}, ExcludedTopics: excluded})
				if r.Verdict != want || want == Failed && !*r.WaitingHelps || !slices.Equal(r.RunningNodes, []int32{0, 2, 3}) {
					t.Errorf("%s, without node %d and %v: want %s, got %+v", name, node, excluded, want, r)
				}
			}
		}
	}
}

func TestVoterCountsIfItsBrokerIsEmptyOrOnlyReceivesAReplica(t *testing.T) {
	c := newFourBrokers(threeVoters)
	c.Delete("orders")
	c.Create("big", [][]int32{{0, 3}}, 50e9)
	reassign(t, c, "big", 0, 3, 1)
	if r := result(t, c, without(0)); r.Verdict != Passed || r.WaitingHelps != nil || len(r.RunningNodes) != 4 {
		t.Errorf("%+v", r)
	}
}

// replacedDisk shows controller 2 of a dynamic quorum as an observer, beside the voter with its old disk.
type replacedDisk struct{ *simulated.Cluster }

func (k replacedDisk) Quorum(ctx context.Context) (observed.Quorum, error) {
	q, err := k.Cluster.Quorum(ctx)
	q.Observers = append(q.Observers, q.Voters[2])
	q.Voters[2].LastCaughtUp = time.Time{}
	return q, err
}

func TestControllerWithAReplacedDiskDoesNotCount(t *testing.T) {
	for node, want := range map[int32]Verdict{0: Failed, 1: Failed, 2: Passed, 3: Passed} {
		r := result(t, replacedDisk{newFourBrokers(threeVoters)}, without(node))
		if r.Verdict != want || want == Failed && *r.WaitingHelps || len(r.Broken) != 1 || r.Broken[0].Kind != health.ControllersReplaced {
			t.Errorf("without node %d: want %s, got %+v", node, want, r)
		}
	}
}

// ownMinimums lets a test change the answers about min.insync.replicas.
type ownMinimums struct {
	*simulated.Cluster
	change func(broker int32, minimums map[string]int) error
}

func (k ownMinimums) MinInSyncReplicas(ctx context.Context, topics []string) (map[string]int, error) {
	minimums, err := k.Cluster.MinInSyncReplicas(ctx, topics)
	broker, _ := observed.PinnedBroker(ctx)
	return minimums, errors.Join(err, k.change(broker, minimums))
}

func TestGateUsesTheStrictestMinISROfTheBrokers(t *testing.T) {
	for want, failure := range map[Verdict]error{Failed: nil, Unknown: observed.ErrAuthorization} {
		for _, strict := range []int32{0, 2, 3} {
			k := ownMinimums{newFourBrokers(simulated.Options{}), func(broker int32, minimums map[string]int) error {
				if broker != strict {
					return nil
				}
				if minimums["orders"] = 3; failure != nil {
					clear(minimums)
				}
				return failure
			}}
			if r := result(t, k, without(1)); r.Verdict != want {
				t.Errorf("broker %d differs: want %s, got %+v", strict, want, r)
			}
		}
	}
}

func TestTopicWithoutAConfigIsIgnoredOnlyIfItWasDeleted(t *testing.T) {
	for isDeleted, want := range map[bool]Verdict{true: Passed, false: Unknown} {
		c := newFourBrokers(minimumOfTwo)
		c.Create("brief", [][]int32{{0, 1, 2}}, 0)
		k := ownMinimums{c, func(_ int32, minimums map[string]int) error {
			if isDeleted && minimums["brief"] > 0 {
				c.Delete("brief")
			}
			delete(minimums, "brief")
			return nil
		}}
		if r := result(t, k, without(1)); r.Verdict != want {
			t.Errorf("deleted %t: %+v", isDeleted, r)
		}
	}
}

// briefTopic creates a topic between the first two readings of the partitions, and deletes it between the next two.
type briefTopic struct {
	*simulated.Cluster
	readings int
}

func (k *briefTopic) Partitions(ctx context.Context) ([]observed.Partition, error) {
	switch k.readings++; k.readings {
	case 2:
		k.Create("brief", [][]int32{{0, 1, 2}}, 0)
	case 4:
		k.Delete("brief")
	}
	return k.Cluster.Partitions(ctx)
}

func TestShortLivedTopicIsNotMistakenForStaleMetadata(t *testing.T) {
	k := &briefTopic{Cluster: newFourBrokers(minimumOfTwo)}
	if r := result(t, k, without(1)); r.Verdict != Passed || k.readings < 4 {
		t.Errorf("after %d readings: %+v", k.readings, r)
	}
}

func TestRefusalSaysWhetherWaitingHelps(t *testing.T) {
	type cluster = *simulated.Cluster
	for name, test := range map[string]struct {
		change func(cluster)
		nodes  []int32
		helps  bool
		risk   health.Kind
	}{
		"another broker is down":        {func(c cluster) { kill(c, 1) }, []int32{2}, true, ""},
		"another broker has just died":  {func(c cluster) { c.Kill(1) }, []int32{2}, true, ""},
		"one replica":                   {func(c cluster) { c.Create("weak", [][]int32{{2}}, 0) }, []int32{2}, false, health.SingleReplica},
		"no spare replica":              {func(c cluster) { c.Create("weak", [][]int32{{2, 0}}, 0) }, []int32{2}, false, health.NoSpareReplica},
		"both kinds of cause":           {func(c cluster) { c.Create("weak", [][]int32{{2}}, 0); kill(c, 1) }, []int32{2}, false, health.SingleReplica},
		"replicas are being added":      {func(c cluster) { c.Create("weak", [][]int32{{2}}, 50e9); reassign(t, c, "weak", 2, 0, 1) }, []int32{2}, true, ""},
		"the replica is moving away":    {func(c cluster) { c.Create("weak", [][]int32{{2}}, 50e9); reassign(t, c, "weak", 0) }, []int32{2}, true, ""},
		"too many brokers":              {func(cluster) {}, []int32{1, 2}, false, ""},
		"the only controller":           {func(cluster) {}, []int32{1000}, false, ""},
		"a hidden topic":                {func(c cluster) { c.Hide("orders", true) }, []int32{2}, false, ""},
		"hidden, with a removed broker": {func(c cluster) { c.Hide("orders", true); c.Add(simulated.Broker{ID: 9}); kill(c, 9) }, []int32{2}, false, ""},
		"a topic that may be hidden":    {func(c cluster) { c.Hide("other", true); kill(c, 1) }, []int32{2}, true, ""},
	} {
		t.Run(name, func(t *testing.T) {
			c := newFourBrokers(minimumOfTwo)
			c.Create("elsewhere", [][]int32{{3}}, 0)
			test.change(c)
			r := result(t, c, without(test.nodes...))
			if r.WaitingHelps == nil || *r.WaitingHelps != test.helps || strings.Contains(r.formatText(without(test.nodes...)), "will not help") == test.helps {
				t.Errorf("want %t, got %+v", test.helps, r)
			}
			if p := r.problem(test.risk); test.risk == "" && len(r.Risks) > 0 || test.risk != "" && (!slices.Equal(p.Topics, []string{"weak"}) || p.Command == "") {
				t.Errorf("the risks are %+v", r.Risks)
			}
		})
	}
}

// newFailedDisk returns a cluster whose broker 0 runs, but has lost the disk with its replica of the topic orders.
func newFailedDisk(replicas ...int32) *simulated.Cluster {
	opts := minimumOfTwo
	opts.Brokers = []simulated.Broker{{ID: 0, LogDirs: []simulated.LogDir{{Path: "/a", Total: 1e9}, {Path: "/b", Total: 1e9}}}, {ID: 1}, {ID: 2}}
	c := simulated.NewOnOwnClock(opts)
	c.Create("orders", [][]int32{replicas}, 0)
	c.Fill(0, "/a", 1e9)
	c.Step(time.Minute)
	return c
}

func TestWaitingDoesNotBringAFailedDiskBack(t *testing.T) {
	c := newFailedDisk(0, 1, 2)
	if r := result(t, c, without(1)); r.Verdict != Failed || *r.WaitingHelps {
		t.Errorf("another broker: %+v", r)
	}
	if r := result(t, c, without(0)); r.Verdict != Passed {
		t.Errorf("the broker with the disk: %+v", r)
	}
}

func TestRemediesFitAnOnlyCopyOnAFailedDisk(t *testing.T) {
	r := result(t, newFailedDisk(0), without(0))
	if r.Verdict != Failed || *r.WaitingHelps || r.SimulatedOutages[0].AlreadyOffline.Count() != 1 {
		t.Errorf("%+v", r)
	}
	if p := r.problem(health.OfflinePartitions); p.Kind == "" || strings.Contains(p.Remedy, health.OfflinePartitions.Remedy()) {
		t.Errorf("the broker is running: %+v", p)
	}
	if p := r.problem(health.SingleReplica); p.Kind == "" || p.Command != "" {
		t.Errorf("nothing can be copied: %+v", p)
	}
}

func TestGuideAndRollingRestartScriptNameTheSameVariables(t *testing.T) {
	script, errScript := os.ReadFile("../../../examples/rolling-restart.sh")
	guide, errGuide := os.ReadFile("../../../docs/guides/rolling-restart.md")
	if err := errors.Join(errScript, errGuide); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"BOOTSTRAP", "COMMAND_CONFIG", "EXCLUDE_TOPICS", "TIMEOUT"} {
		if !strings.Contains(string(script), "${"+name+":") || !strings.Contains(string(guide), "| `"+name+"` |") {
			t.Errorf("the script must read %s, and the guide must explain it", name)
		}
	}
}

func TestTunnelsThatBreakForAMomentAreNoLostQuorum(t *testing.T) {
	c, failures := newFourBrokers(threeVoters), 0
	c.Fail(func(call simulated.Call) (f simulated.Fault) {
		if (call.Name == "Quorum" || call.Name == "Partitions") && failures < 2 {
			failures++
			f.Err = observed.ErrTunnelBroken
		}
		return f
	})
	if r := result(t, c, without(3)); r.Verdict != Unknown || len(r.Broken) > 0 || failures != 2 {
		t.Errorf("after %d failures: %+v", failures, r)
	}
}
