package integration

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/sluice-kafka/sluice/internal/cli/check"
	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

// onCall is somebody who follows the advice of `sluice check`.
type onCall struct {
	*commandLine
	// path has the command and Kafka's tools, and nodes the folders of the nodes.
	path, nodes string
}

// TestRemediesPrintedByTheCheckCommandResolveItsFindings stages each kind of finding on real brokers, runs the printed command or
// does what the remedy says, and waits until the finding is gone. Nodes 0 to 2 are also the controllers, and each node has a
// small disk.
//
// Real brokers cannot be made to show UnknownDiskUsage, UnknownQuorum or StaleMetadata at will, so only simulated ones do.
// TestRemedyForMinISRPrintedByTheCheckCommandWorksOnKafka3 has the kind that needs Kafka 3, and gate_search_test.go has
// ControllersReplaced, which needs a dynamic quorum. Only mocks of hosted services show NotRevealed. new_clients_test.go has
// the kinds about certificates and the offsets topic.
func TestRemediesPrintedByTheCheckCommandResolveItsFindings(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Health)
	t.Parallel()
	kafkatest.Require(t)
	if !isolated(t) {
		return
	}
	nodes := t.TempDir()
	for id := range 4 {
		mountDisk(t, filepath.Join(nodes, fmt.Sprint("node-", id)), 400<<20)
	}
	r := startMovedOn(t, kafkatest.Start(t, kafka.Options{
		Brokers: 4, Controllers: 3, Combined: true, Proxied: true, Racks: []string{"a", "b", "c", "c"}, LogDirs: 2, Dir: nodes,
		Listeners: []kafka.Listener{{Name: "LOGIN", Mechanisms: []string{"PLAIN"}}},
		Users:     map[string]string{"reader": commandPassword},
		Authorize: true,
		// A long session leaves time to see a broker before it is fenced.
		Config: map[string]string{"offsets.topic.replication.factor": "1", "log.segment.delete.delay.ms": "1000", "broker.session.timeout.ms": "20000"},
	}))
	for _, scene := range []struct {
		name string
		play func(*onCall, *testing.T)
	}{
		{"missing permissions", (*onCall).missingPermissions},
		{"too few replicas", (*onCall).tooFewReplicas},
		{"a minimum above the replication factor", (*onCall).minimumAboveFactor},
		{"racks", (*onCall).racks},
		{"a forgotten demotion and throttle", (*onCall).forgottenMaintenance},
		{"a throttled follower", (*onCall).throttledFollower},
		{"a full disk", (*onCall).fullDisk},
		{"a reassignment to a broker that dies", (*onCall).stuckReassignment},
		{"an offline partition", (*onCall).offlinePartition},
		{"a frozen broker", (*onCall).frozenBroker},
		{"a broker that loses the controllers", (*onCall).cutOffBroker},
		{"controllers that fail", (*onCall).failingControllers},
		{"a failed disk", (*onCall).failedDisk},
		{"an only copy on a failed disk", (*onCall).onlyCopyOnFailedDisk},
		{"a broker without a rack", (*onCall).missingRack},
	} {
		if !t.Run(scene.name, func(t *testing.T) { scene.play(r.onCall(t, nodes), t) }) {
			return // the scene has left the cluster damaged
		}
		r.deleteAllTopics(t)
	}
}

func TestRemedyForMinISRPrintedByTheCheckCommandWorksOnKafka3(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Health)
	t.Parallel()
	c := startMovedOn(t, kafkatest.Start(t, kafka.Options{Version: kafka.KRaft3, Brokers: 3})).onCall(t, "")
	succeeds(t, c.create(t.Context(), "strict", []int32{0}))
	c.setTopicConfig(t, "strict", "min.insync.replicas", "2")
	c.connection = append(c.connection, c.limits...)
	c.follows(t, health.UncappedMinISR)
}

func mountDisk(t *testing.T, dir string, size int64) {
	t.Helper()
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	unmount, err := harness.MountDisk(dir, size)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { succeeds(t, unmount()) })
}

func succeeds(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (r *moved) onCall(t *testing.T, nodes string) *onCall {
	c := &onCall{commandLine: r.commandLine(t), nodes: nodes}
	libs, err := kafka.Fetch(t.Context(), kafka.DefaultVersion, os.Stderr)
	succeeds(t, err)
	tools := t.TempDir()
	succeeds(t, kafka.WriteTools(tools, libs))
	c.path = strings.Join([]string{filepath.Dir(c.binary), tools, os.Getenv("PATH")}, string(filepath.ListSeparator))
	return c
}

// reports waits until the check has a finding.
func (c *onCall) reports(t *testing.T, kind health.Kind) (found check.Problem) {
	t.Helper()
	kafkatest.Eventually(t, func(context.Context) error {
		result, _ := c.check(t)
		if found = problem(result, kind); found.Kind == "" {
			return fmt.Errorf("%s is not reported", kind)
		}
		return nil
	})
	return found
}

func (c *onCall) noLongerReports(t *testing.T, kinds ...health.Kind) {
	t.Helper()
	kafkatest.Eventually(t, func(context.Context) error {
		result, _ := c.check(t)
		if i := slices.IndexFunc(kinds, func(kind health.Kind) bool { return problem(result, kind).Kind != "" }); i >= 0 {
			return fmt.Errorf("%s is still reported", kinds[i])
		}
		return nil
	})
}

// paste runs the lines of a printed command, and agrees to their plans.
func (c *onCall) paste(t *testing.T, command string) {
	t.Helper()
	if command == "" {
		t.Fatal("no command was printed")
	}
	for line := range strings.SplitSeq(command, "\n") {
		if strings.Contains(line, " rebalance ") && !strings.Contains(line, " --stop") {
			line += " --yes"
		}
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		shell := exec.CommandContext(ctx, "sh", "-c", "exec "+line)
		shell.Dir, shell.Env = c.dir, append(os.Environ(), "PATH="+c.path)
		out, err := shell.CombinedOutput()
		cancel()
		t.Logf("$ %s\n%s", line, out)
		succeeds(t, err)
	}
}

// follows runs the command of a finding, and waits until the finding is gone.
func (c *onCall) follows(t *testing.T, kind health.Kind) {
	t.Helper()
	c.paste(t, c.reports(t, kind).Command)
	c.noLongerReports(t, kind)
}

func (c *onCall) missingPermissions(t *testing.T) {
	c.topic(t, "shown", []int32{0, 1, 2})
	c.topic(t, "payroll", []int32{0, 1, 2})
	c.logIn(t, "reader")
	c.allow(t, "reader", kadm.NewACLs().Clusters().Topics("shown").Operations(kadm.OpDescribe))
	kinds := []health.Kind{health.HiddenTopics, health.UnknownMinISR, health.UnknownThrottles}
	for _, kind := range kinds {
		c.reports(t, kind)
	}
	c.allow(t, "reader", kadm.NewACLs().Topics("*").Operations(kadm.OpDescribe, kadm.OpDescribeConfigs))
	c.noLongerReports(t, kinds...)
}

func (c *onCall) tooFewReplicas(t *testing.T) {
	kafkatest.Eventually(t, func(ctx context.Context) error { // the first group creates __consumer_offsets
		return kadm.NewClient(c.raw).FindGroupCoordinators(ctx, "shop").Error()
	})
	for name, replicas := range map[string][]int32{"single": {0}, "pair": {0, 1}, "all.three": {0, 1, 2}} {
		c.topic(t, name, replicas)
		c.setTopicConfig(t, name, "min.insync.replicas", fmt.Sprint(len(replicas)))
	}
	if topics := c.reports(t, health.SingleReplica).Topics; !slices.Equal(topics, []string{"__consumer_offsets", "single"}) {
		t.Errorf("with one replica: %v", topics)
	}
	c.follows(t, health.SingleReplica)
	c.follows(t, health.NoSpareReplica)
	if _, code := c.check(t); code != 0 {
		t.Errorf("exit code %d", code)
	}
}

func (c *onCall) minimumAboveFactor(t *testing.T) {
	c.topic(t, "solo", []int32{3})
	c.setTopicConfig(t, "solo", "min.insync.replicas", "2")
	c.fill(t, "solo", 1, 16<<20)
	refusal, code := c.check(t, "--without-brokers", "3")
	if code != 1 || *refusal.WaitingHelps {
		t.Fatalf("exit code %d", code)
	}
	producer, err := kgo.NewClient(kgo.SeedBrokers(c.cluster.Bootstrap()...))
	succeeds(t, err)
	defer producer.Close()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	go func() {
		for ctx.Err() == nil {
			producer.ProduceSync(ctx, &kgo.Record{Topic: "solo"})
		}
	}()
	c.paste(t, problem(refusal, health.SingleReplica).Command)
	// The producer hides a refusal behind its retries, but the leader logs it.
	log, err := os.ReadFile(filepath.Join(c.nodes, "node-3", "node.log"))
	if succeeds(t, err); strings.Contains(string(log), "NotEnoughReplicasException") {
		t.Error("writes were refused during the copy")
	}
	if _, code := c.check(t, "--without-brokers", "3"); code != 0 {
		t.Errorf("after the remedy: exit code %d", code)
	}
	if minimums, err := c.MinInSyncReplicas(ctx, []string{"solo"}); minimums["solo"] != 2 {
		t.Errorf("the minimum is left at %v (%v)", minimums, err)
	}
}

func (c *onCall) racks(t *testing.T) {
	c.topic(t, "crowded", []int32{2, 3})
	c.follows(t, health.TooFewRacks)
	c.topic(t, "wide", []int32{0, 1, 2, 3})
	c.setTopicConfig(t, "wide", "min.insync.replicas", "3")
	c.reports(t, health.DependsOnOneRack)
	c.setTopicConfig(t, "wide", "min.insync.replicas", "2")
	c.noLongerReports(t, health.DependsOnOneRack)
}

func (c *onCall) forgottenMaintenance(t *testing.T) {
	c.topic(t, "orders", []int32{0, 1, 2}, []int32{1, 2, 0})
	c.limits = nil
	c.ends(t, 0, "", "--demote-brokers", "1")
	c.follows(t, health.BrokersDemoted)
	c.setTopicConfig(t, "orders", "follower.replication.throttled.replicas", "0:2")
	c.follows(t, health.LeftoverThrottles)
}

// throttleLeader lets broker 0 send almost nothing of a topic to replicas that are out of sync.
func (c *onCall) throttleLeader(t *testing.T, topic string) {
	c.setTopicConfig(t, topic, "leader.replication.throttled.replicas", "*")
	succeeds(t, c.SetThrottleRates(t.Context(), 0, observed.ThrottleRates{Leader: new(int64(10))}))
	c.waitForThrottle(t, topic, 0)
}

func (c *onCall) throttledFollower(t *testing.T) {
	c.topic(t, "lagging", []int32{0, 3})
	c.throttleLeader(t, "lagging")
	c.stop(t, 3)
	c.fill(t, "lagging", 1, 16<<20)
	c.setTopicConfigOn(t, "lagging", "min.insync.replicas", "2", 0, 1, 2)
	c.reports(t, health.UnderMinISR)
	c.start(t, 3)
	c.follows(t, health.FollowersThrottled)
	c.noLongerReports(t, health.UnderMinISR, health.UnderReplicated)
}

func (c *onCall) fullDisk(t *testing.T) {
	c.topic(t, "bulk", slices.Repeat([][]int32{{0, 3}}, 4)...)
	c.fill(t, "bulk", 4, 16<<20)
	dirs, err := c.LogDirs(t.Context(), 3)
	succeeds(t, err)
	filler := filepath.Join(c.nodes, "node-3", "filler")
	succeeds(t, os.WriteFile(filler, make([]byte, dirs[0].Usable-dirs[0].Total*13/100), 0o600))
	if topics := c.reports(t, health.DisksNearlyFull).Topics; !slices.Contains(topics, "bulk") {
		t.Errorf("the largest topics are %v", topics)
	}
	c.follows(t, health.DisksNearlyFull)
	succeeds(t, os.Remove(filler))
}

func (c *onCall) stuckReassignment(t *testing.T) {
	c.topic(t, "big", []int32{0, 1, 2})
	c.topic(t, "other", []int32{3, 0, 1})
	c.fill(t, "big", 1, 16<<20)
	c.throttleLeader(t, "big")
	_, err := c.Reassign(t.Context(), map[string]map[int32][]int32{"big": {0: {0, 1, 3}}})
	succeeds(t, err)
	if throttles := c.reports(t, health.ReassignmentsInFlight).Throttles; len(throttles) != 1 || throttles[0].BytesPerSecond != 10 {
		t.Errorf("the throttles are %v", throttles)
	}
	succeeds(t, c.cluster.KillNode(3))
	if c.reports(t, health.BrokersDown).Command != c.reports(t, health.ReassignmentsStuck).Command {
		t.Error("the findings have different commands")
	}
	c.reports(t, health.UnderReplicated)
	c.follows(t, health.ReassignmentsStuck)
	c.noLongerReports(t, health.BrokersDown, health.UnderReplicated, health.ReassignmentsInFlight)
	c.start(t, 3)
	succeeds(t, c.SetThrottleRates(t.Context(), 0, observed.ThrottleRates{}))
}

func (c *onCall) offlinePartition(t *testing.T) {
	c.topic(t, "events", []int32{3, 2})
	c.stop(t, 2)
	c.fill(t, "events", 1, 1<<20)
	c.stop(t, 3)
	if found := c.reports(t, health.OfflinePartitions); !slices.Equal(found.LastInSync, []int32{3}) || found.LastResort != "" {
		t.Errorf("while both replicas are down: %+v", found)
	}
	c.start(t, 2)
	kafkatest.Eventually(t, func(context.Context) error {
		if c.reports(t, health.OfflinePartitions).LastResort == "" {
			return errors.New("no election is offered")
		}
		return nil
	})
	c.paste(t, c.reports(t, health.OfflinePartitions).LastResort)
	c.noLongerReports(t, health.OfflinePartitions)
	c.follows(t, health.BrokersDown)
	c.start(t, 3)
}

func (c *onCall) frozenBroker(t *testing.T) {
	c.topic(t, "orders", []int32{0, 1, 3})
	succeeds(t, c.cluster.Freeze(3, true))
	servers := slices.Clone(c.cluster.Bootstrap())
	slices.Reverse(servers)
	cmd := exec.CommandContext(t.Context(), c.binary, "check", "--bootstrap-server", strings.Join(servers, ","))
	began := time.Now()
	out, _ := cmd.CombinedOutput() // the exit code says it
	t.Logf("after %s:\n%s", time.Since(began), out)
	if cmd.ProcessState.ExitCode() == 0 || !strings.HasPrefix(string(out), "Waiting for") || !says(string(out), "No answer from broker 3") {
		t.Errorf("exit code %d", cmd.ProcessState.ExitCode())
	}
	succeeds(t, c.cluster.Freeze(3, false))
	c.noLongerReports(t, health.BrokersNotAnswering, health.BrokersDown, health.UnderReplicated)
}

func (c *onCall) cutOffBroker(t *testing.T) {
	c.topic(t, "orders", []int32{0, 1, 3})
	c.setTopicConfig(t, "orders", "min.insync.replicas", "2")
	c.connection = []string{"--bootstrap-server", c.cluster.Bootstrap()[3]}
	succeeds(t, c.cluster.CutOff(3, true))
	c.reports(t, health.BrokersCutOff)
	c.reports(t, health.BrokersDown)
	if _, code := c.check(t, "--without-brokers", "1"); code != 1 {
		t.Errorf("through the fenced broker: exit code %d", code)
	}
	succeeds(t, c.cluster.CutOff(3, false))
	c.noLongerReports(t, health.BrokersCutOff, health.BrokersDown, health.UnderReplicated)
}

func (c *onCall) failingControllers(t *testing.T) {
	out, _ := exec.CommandContext(t.Context(), c.binary, "check", "--bootstrap-server", c.cluster.Controllers()[0]).CombinedOutput()
	if !strings.Contains(string(out), "a controller answers at") {
		t.Errorf("at the port of a controller: %s", out)
	}
	c.stop(t, 1)
	c.reports(t, health.ControllersBehind)
	if result, code := c.check(t, "--without-brokers", "2"); code != 1 || !result.SimulatedOutages[0].LosesQuorum {
		t.Errorf("without a second voter: exit code %d", code)
	}
	succeeds(t, c.cluster.KillNode(2))
	c.reports(t, health.NoActiveController)
	for _, id := range []int32{1, 2} {
		succeeds(t, c.cluster.LaunchNode(id))
	}
	for _, id := range []int32{1, 2} {
		succeeds(t, c.cluster.AwaitNode(t.Context(), id))
	}
	c.noLongerReports(t, health.NoActiveController, health.ControllersBehind)
}

// failDisk takes the second log directory of broker 3 away.
func (c *onCall) failDisk(t *testing.T) (repair func()) {
	dir := filepath.Join(c.nodes, "node-3", "data-1")
	succeeds(t, os.Rename(dir, dir+".failed"))
	return func() {
		succeeds(t, os.RemoveAll(dir)) // a broker that was still creating logs has made the folder again
		succeeds(t, os.Rename(dir+".failed", dir))
	}
}

func (c *onCall) failedDisk(t *testing.T) {
	c.topic(t, "orders", slices.Repeat([][]int32{{0, 1, 3}}, 4)...)
	repair := c.failDisk(t)
	c.reports(t, health.UnderReplicated)
	c.paste(t, c.reports(t, health.DisksOffline).Command)
	c.noLongerReports(t, health.UnderReplicated)
	c.stop(t, 3)
	repair()
	c.start(t, 3)
	c.noLongerReports(t, health.DisksOffline)
}

func (c *onCall) onlyCopyOnFailedDisk(t *testing.T) {
	c.topic(t, "solo", slices.Repeat([][]int32{{3}}, 4)...)
	repair := c.failDisk(t)
	if found := c.reports(t, health.OfflinePartitions); strings.Contains(found.Remedy, health.OfflinePartitions.Remedy()) {
		t.Errorf("broker 3 is running: %s", found.Remedy)
	}
	repair()
	refusal, code := c.check(t, "--without-brokers", "3")
	if code != 1 || len(refusal.SimulatedOutages[0].AlreadyOffline) == 0 || problem(refusal, health.SingleReplica).Command != "" {
		t.Errorf("exit code %d", code)
	}
	if _, code := c.check(t, "--without-brokers", "3", "--exclude-topics", "solo"); code != 0 {
		t.Errorf("without the offline topic: exit code %d", code)
	}
	c.stop(t, 3)
	c.start(t, 3)
	c.noLongerReports(t, health.DisksOffline, health.OfflinePartitions)
}

func (c *onCall) missingRack(t *testing.T) {
	restartIn := func(rack string) {
		c.stop(t, 3)
		succeeds(t, c.cluster.SetRack(3, rack))
		c.start(t, 3)
	}
	restartIn("")
	c.reports(t, health.UnknownRacks)
	restartIn("c")
	c.noLongerReports(t, health.UnknownRacks)
}
