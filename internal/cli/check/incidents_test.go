package check

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// newFourBrokers has the topic orders, whose partitions are on brokers 0, 1, 2 and 1, 2, 3.
func newFourBrokers(opts simulated.Options) *simulated.Cluster {
	opts.Brokers = []simulated.Broker{{ID: 0}, {ID: 1}, {ID: 2}, {ID: 3}}
	c := simulated.NewOnOwnClock(opts)
	c.Create("orders", [][]int32{{0, 1, 2}, {1, 2, 3}}, 0)
	return c
}

var minimumOfTwo = simulated.Options{Topics: simulated.TopicConfig{MinInSync: 2}}

// result runs the check and returns its result, without waiting in real time for the second reading of the cluster.
func result(t *testing.T, c health.Kafka, opts Options) (r Result) {
	t.Helper()
	opts.Output = FormatJSON
	opts.Connection = words.Connection{Program: []string{"sluice"}, Args: []string{"--bootstrap-server", "kafka:9092"}}
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		errRun := Run(t.Context(), c, opts, &out)
		if err := json.Unmarshal([]byte(out.String()), &r); err != nil {
			t.Fatalf("%v: %s", errRun, &out)
		}
	})
	return r
}

func without(nodes ...int32) Options { return Options{WithoutBrokers: nodes} }

func (r Result) problem(kind health.Kind) Problem {
	for _, p := range slices.Concat(r.Broken, r.Risks, r.Unknown, r.Notices) {
		if p.Kind == kind {
			return p
		}
	}
	return Problem{}
}

func kill(c *simulated.Cluster, brokers ...int32) {
	for _, id := range brokers {
		c.Kill(id)
		c.Step(time.Minute)
	}
}

func reassign(t *testing.T, c *simulated.Cluster, topic string, to ...int32) {
	t.Helper()
	answers, err := c.Reassign(t.Context(), map[string]map[int32][]int32{topic: {0: to}})
	if err := errors.Join(err, answers[topic][0]); err != nil {
		t.Fatal(err)
	}
}

func TestStoppingNodesIsRefusedIfTheQuorumWouldLoseItsMajority(t *testing.T) {
	c := newFourBrokers(simulated.Options{Voters: []int32{0, 1, 2}})
	if r := result(t, c, without(2)); r.Verdict != Passed || !r.Quorum.Checked || len(r.Quorum.Voters) != 3 {
		t.Errorf("one of three voters: %+v", r)
	}
	if r := result(t, c, without(0, 2)); r.Verdict != Failed || !r.SimulatedOutages[0].LosesQuorum {
		t.Errorf("two of three voters: %+v", r)
	}
	kill(c, 1)
	for node, want := range map[int32]Verdict{0: Failed, 1: Passed, 2: Failed, 3: Passed} {
		if r := result(t, c, without(node)); r.Verdict != want || !slices.Equal(r.problem(health.ControllersBehind).Brokers, []int32{1}) {
			t.Errorf("without node %d while voter 1 is down: want %s, got %+v", node, want, r)
		}
	}
}

func TestStoppingTheOnlyDedicatedControllerIsReportedAsUnsafe(t *testing.T) {
	out, err := run(t, newFourBrokers(minimumOfTwo), without(1000))
	if !errors.Is(err, ErrFailed) || !strings.Contains(out, "do not stop controller 1000") {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestCheckFailsWhenNoControllerIsActive(t *testing.T) {
	c := newFourBrokers(simulated.Options{Voters: []int32{0, 1, 2}})
	kill(c, 0, 1)
	for _, opts := range []Options{{}, without(3), without(1000)} {
		if r := result(t, c, opts); r.Verdict != Failed || r.Broken[0].Kind != health.NoActiveController || r.Quorum.Leader != nil || r.problem(health.BrokersDown).Command != "" {
			t.Errorf("%v: %+v", opts.WithoutBrokers, r)
		}
	}
}

func TestControllerQuorumIsNotCheckedIfKafkaUsesZooKeeper(t *testing.T) {
	if r := result(t, newFourBrokers(simulated.Options{Release: simulated.ZooKeeper3}), without(2)); r.Verdict != Passed || r.Quorum.Checked {
		t.Errorf("%+v", r)
	}
}

// Requests go to the brokers in turn, so each scenario is checked several times.
func TestUnsafeShutdownIsNeverApprovedWhenMetadataIsStale(t *testing.T) {
	for name, test := range map[string]struct {
		release simulated.Release
		damage  func(*simulated.Cluster)
		want    []Verdict
	}{
		"a fenced broker still answers":       {simulated.Kafka4, func(c *simulated.Cluster) { c.CutOff(3); c.Step(time.Minute) }, []Verdict{Failed}},
		"a broker is about to be fenced":      {simulated.Kafka4, func(c *simulated.Cluster) { c.CutOff(3); c.Step(3 * time.Second) }, []Verdict{Unknown}},
		"a broker does not apply the log":     {simulated.Kafka4, func(c *simulated.Cluster) { c.Stick(0, true); kill(c, 3) }, []Verdict{Failed, Unknown}},
		"a broker has lost ZooKeeper":         {simulated.ZooKeeper3, func(c *simulated.Cluster) { c.Stick(0, true); kill(c, 3) }, []Verdict{Failed, Unknown}},
		"a fenced broker of Kafka 3 answers":  {simulated.KRaft3, func(c *simulated.Cluster) { c.CutOff(3); c.Step(time.Minute) }, []Verdict{Failed}},
		"all ISRs are older than the fencing": {simulated.Kafka4, func(c *simulated.Cluster) { c.Step(time.Second); delayAll(c); kill(c, 3) }, []Verdict{Failed}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newFourBrokers(simulated.Options{Release: test.release, Topics: minimumOfTwo.Topics})
			test.damage(c)
			for range 6 {
				if r := result(t, c, without(2)); !slices.Contains(test.want, r.Verdict) {
					t.Errorf("%+v", r)
				}
				c.Step(500 * time.Millisecond)
			}
		})
	}
}

func delayAll(c *simulated.Cluster) {
	for id := range int32(4) {
		c.Delay(id, time.Hour)
	}
}

func TestCheckAllowsStoppingABrokerThatIsCutOffFromTheCluster(t *testing.T) {
	c := newFourBrokers(minimumOfTwo)
	c.CutOff(3)
	for _, wait := range []time.Duration{3 * time.Second, time.Minute} {
		c.Step(wait)
		if r := result(t, c, without(3)); r.Verdict != Passed {
			t.Errorf("after %s: %+v", wait, r)
		}
	}
}

func TestTopicHiddenByACLsIsNotReportedAsOfflineDuringItsReassignment(t *testing.T) {
	c := newFourBrokers(minimumOfTwo)
	c.Create("payments", [][]int32{{0, 1, 2}}, 50e9)
	reassign(t, c, "payments", 3, 1, 2)
	c.Hide("payments", true)
	for _, opts := range []Options{{}, without(0)} {
		if r := result(t, c, opts); r.Verdict != Unknown || len(r.Broken) > 0 || len(r.Unknown) != 1 || !slices.Equal(r.Unknown[0].Topics, []string{"payments"}) {
			t.Errorf("%+v", r)
		}
	}
}

func TestReassignmentIsOnlyANoticeUnlessItIsStuck(t *testing.T) {
	c := newFourBrokers(minimumOfTwo)
	c.Create("big", [][]int32{{0, 1, 2}}, 1e9)
	c.SetLists("big", "0:0", "0:3")
	if err := c.SetThrottleRates(t.Context(), 3, observed.ThrottleRates{Follower: new(int64(10))}); err != nil {
		t.Fatal(err)
	}
	reassign(t, c, "big", 0, 1, 3)
	r := result(t, c, Options{})
	if p := r.problem(health.ReassignmentsInFlight); r.Verdict != Passed || p.Partitions.Count() != 1 || len(p.Throttles) != 1 || p.Throttles[0].BytesPerSecond != 10 {
		t.Errorf("%+v", r)
	}
	c.Create("single", [][]int32{{0}}, 0)
	if p := result(t, c, Options{}).problem(health.SingleReplica); p.Kind == "" || p.Command != "" {
		t.Errorf("sluice rebalance would refuse this: %+v", p)
	}
	kill(c, 3)
	if r = result(t, c, Options{}); len(r.Notices) > 0 || !strings.HasSuffix(r.problem(health.ReassignmentsStuck).Command, " --remove-brokers 3") {
		t.Errorf("%+v", r)
	}
}

func TestRemovingAThrottleIsSuggestedWhenItKeepsAFollowerBehind(t *testing.T) {
	c := newFourBrokers(minimumOfTwo)
	c.SetLists("orders", "*", "*")
	if err := c.SetThrottleRates(t.Context(), 3, observed.ThrottleRates{Follower: new(int64(10))}); err != nil {
		t.Fatal(err)
	}
	c.Write("orders", 1, 1e6)
	kill(c, 3)
	if p := result(t, c, Options{}).problem(health.FollowersThrottled); p.Kind != "" {
		t.Errorf("while the broker is down: %+v", p)
	}
	c.Start(3)
	c.Step(time.Minute)
	if p := result(t, c, Options{}).problem(health.FollowersThrottled); !strings.HasSuffix(p.Command, "--broker=3 --delete-config follower.replication.throttled.rate") {
		t.Errorf("%+v", p)
	}
}

func TestReportOfAnOfflinePartitionNamesTheBrokerThatMustReturn(t *testing.T) {
	for _, withoutELR := range []bool{false, true} {
		c := newFourBrokers(simulated.Options{WithoutELR: withoutELR})
		c.Create("events", [][]int32{{3, 0}}, 1e6)
		kill(c, 0, 3)
		if p := result(t, c, Options{}).problem(health.OfflinePartitions); !slices.Equal(p.LastInSync, []int32{3}) || p.LastResort != "" {
			t.Errorf("with both replicas down: %+v", p)
		}
		c.Start(0)
		c.Step(time.Minute)
		p := result(t, c, Options{}).problem(health.OfflinePartitions)
		if !slices.Equal(p.LastInSync, []int32{3}) || p.Command != "" || !strings.HasSuffix(p.LastResort, "unclean --topic=events --partition=0") || c.Writes() > 0 {
			t.Errorf("with a stale replica: %+v", p)
		}
	}
}

func TestSuggestedReplicationFactorFitsMinISRAndTheBrokerCount(t *testing.T) {
	c := newFourBrokers(simulated.Options{})
	c.Create("__consumer_offsets", [][]int32{{0}, {1}}, 0)
	c.Create("strict", [][]int32{{0}}, 0)
	c.Configure("strict", simulated.TopicConfig{MinInSync: 3})
	const prefix = "sluice rebalance --bootstrap-server kafka:9092 --topics "
	const setMinimum = "kafka-configs.sh --bootstrap-server kafka:9092 --alter --topic=strict --add-config min.insync.replicas="
	want := []string{setMinimum + "1", prefix + "strict --replication-factor 4", setMinimum + "3", prefix + "__consumer_offsets --replication-factor 3"}
	if got := result(t, c, Options{}).problem(health.SingleReplica).Command; got != strings.Join(want, "\n") {
		t.Error(got)
	}
	kill(c, 2, 3)
	if got := result(t, c, Options{}).problem(health.SingleReplica).Command; got != prefix+"__consumer_offsets --replication-factor 2" {
		t.Error(got)
	}
}

func TestBrokerMayBeStoppedIfItsUnsafeTopicsAreExcludedByFlag(t *testing.T) {
	c := newFourBrokers(minimumOfTwo)
	c.Create("scratch-1", [][]int32{{2}}, 0)
	c.Create("secret", [][]int32{{2}}, 0)
	c.Hide("secret", true)
	opts := Options{WithoutBrokers: []int32{2}, ExcludedTopics: []string{"scratch-.*", "secret"}}
	if r := result(t, c, opts); r.Verdict != Passed || !slices.Equal(r.ExcludedTopics, []string{"scratch-1", "secret"}) {
		t.Errorf("%+v", r)
	}
	if out, _ := run(t, c, opts); !strings.Contains(out, "scratch-1, secret") {
		t.Error(out)
	}
	opts.ExcludedTopics = []string{"scratch"}
	if out, err := run(t, c, opts); !errors.Is(err, ErrFailed) || !strings.Contains(out, "matches none") {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestCheckPassesWithADemotedBrokerAndSuggestsPromotingIt(t *testing.T) {
	c := newFourBrokers(minimumOfTwo)
	if err := c.MarkDemoted(t.Context(), []int32{1}, true); err != nil {
		t.Fatal(err)
	}
	if r := result(t, c, Options{}); r.Verdict != Passed || !strings.HasSuffix(r.problem(health.BrokersDemoted).Command, " --promote-brokers 1") {
		t.Errorf("%+v", r)
	}
}

func TestReportOfAFullDiskNamesItsLargestTopics(t *testing.T) {
	c := newCluster(4, "")
	for topic, bytes := range map[string]int64{"a": 1e9, "b": 40e9, "c": 20e9, "d": 30e9} {
		c.Create(topic, [][]int32{{1}}, bytes)
	}
	if p := result(t, c, Options{}).problem(health.DisksNearlyFull); !slices.Equal(p.Topics, []string{"b", "c", "d"}) || p.Command == "" ||
		!strings.Contains(p.Message, "b (40 GB), d (30 GB), c (20 GB)") {
		t.Errorf("%+v", p)
	}
}

func TestVerdictIsUnknownIfReadingTheQuorumTimesOut(t *testing.T) {
	c := newFourBrokers(minimumOfTwo)
	c.Fail(func(call simulated.Call) (f simulated.Fault) {
		if call.Name == "Quorum" {
			f.Err = errors.New("timeout")
		}
		return f
	})
	if r := result(t, c, without(2)); r.Verdict != Unknown || r.Unknown[0].Kind != health.UnknownQuorum || r.Quorum.Checked {
		t.Errorf("%+v", r)
	}
}

func TestNoRebalanceCommandIsSuggestedIfAllDisksAreAboveTheUsageLimit(t *testing.T) {
	c := newCluster(4, "")
	c.Create("single", [][]int32{{0}}, 0)
	c.Configure("single", simulated.TopicConfig{MinInSync: 1})
	for id := range int32(4) {
		c.Fill(id, "/data", 90e9)
	}
	if r := result(t, c, Options{}); len(r.Risks) != 2 || r.Risks[0].Command+r.Risks[1].Command != "" {
		t.Errorf("%+v", r.Risks)
	}
	if p := result(t, c, Options{DiskLimit: 0.95}).problem(health.SingleReplica); !strings.HasSuffix(p.Command, " --disk-limit 95%") {
		t.Errorf("%+v", p)
	}
}

func TestBrokerThatIsDownIsReportedBeforeItsPartitions(t *testing.T) {
	c := newFourBrokers(minimumOfTwo)
	kill(c, 1)
	if r := result(t, c, Options{}); len(r.Broken) != 2 || r.Broken[0].Kind != health.BrokersDown {
		t.Errorf("%+v", r.Broken)
	}
}
