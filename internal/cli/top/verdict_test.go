package top_test

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/cli/top"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// withOrders returns three brokers without racks, or one for each rack. Each partition of orders has 1 GB and gets 1 MB/s.
func withOrders(assignment [][]int32, racks ...string) *world {
	w, brokers := newWorld(), make([]simulated.Broker, max(3, len(racks)))
	for i := range brokers {
		if brokers[i].ID = int32(i); len(racks) > 0 {
			brokers[i].Rack = racks[i]
		}
	}
	w.kafka = simulated.New(w.FakeClock, simulated.Options{Brokers: brokers})
	w.kafka.Create("orders", assignment, slices.Repeat([]int64{1e9}, len(assignment))...)
	for i := range assignment {
		w.kafka.Write("orders", int32(i), 1e6)
	}
	return w
}

func (w *world) expectVerdict(t *testing.T, reason, message, command string) top.Report {
	t.Helper()
	r := w.report(t, top.Options{Connection: words.Connection{Program: []string{"sluice"}, Args: []string{"--bootstrap-server", "kafka:9092"}}})
	if v := r.Verdict; v.Reason != reason || !strings.Contains(v.Message, message) || v.Command != command {
		t.Errorf("got %+v, want %s with %q and %q", v, reason, message, command)
	}
	return r
}

func preview(flags string) string {
	return "sluice rebalance --bootstrap-server kafka:9092 --traffic " + flags + "--dry-run"
}

var orders = []string{"orders"}

func TestRebalanceIsSuggestedOnlyIfItWouldLowerTheTrafficOfTheBusiestBroker(t *testing.T) {
	for name, tc := range map[string]struct {
		assignment      [][]int32
		times, readers  int
		racks           []string
		demoted         []int32
		reason, command string
	}{
		"every broker can lead":             {assignment: [][]int32{{0, 1, 2}}, times: 6, reason: top.Uneven, command: preview("--leaders-only ")},
		"a broker has no replica":           {assignment: [][]int32{{0, 1}}, times: 6, reason: top.Uneven, command: preview("")},
		"the leaders have been balanced":    {assignment: [][]int32{{0, 1}, {1, 0}}, times: 3, reason: top.Uneven, command: preview("")},
		"there are no followers":            {assignment: [][]int32{{0}}, times: 6, reason: top.Uneven, command: preview("")},
		"two hot partitions share a broker": {assignment: [][]int32{{0}}, times: 2, reason: top.Uneven, command: preview("")},
		"four partitions on three brokers":  {assignment: [][]int32{{0}, {0}, {1}, {2}}, times: 1, reason: top.HotPartition},
		"a broker is alone in its rack": {
			assignment: [][]int32{{1, 0}, {2, 0}, {3, 0}, {4, 0}, {5, 0}}, times: 2, racks: []string{"a", "b", "b", "b", "b", "b"}, reason: top.Uneven,
		},
		"the idle broker is demoted": {
			assignment: [][]int32{{0, 1, 2}, {1, 0, 2}}, times: 3, readers: 4, demoted: []int32{2}, reason: top.DemotedBroker, command: preview("--promote-brokers=2 "),
		},
		"the idle broker is not demoted": {assignment: [][]int32{{0, 1, 2}, {1, 0, 2}}, times: 3, readers: 4, reason: top.Uneven, command: preview("--leaders-only ")},
		"a demoted broker still leads":   {assignment: [][]int32{{0, 1, 2}}, times: 6, demoted: []int32{0}, reason: top.Uneven, command: preview("--leaders-only ")},
	} {
		t.Run(name, func(t *testing.T) {
			w := withOrders(slices.Repeat(tc.assignment, tc.times), tc.racks...)
			for i := range tc.readers {
				w.kafka.Consume(strings.Repeat("g", i+1), simulated.Group{Topics: orders})
			}
			if err := w.kafka.MarkDemoted(t.Context(), tc.demoted, true); err != nil {
				t.Fatal(err)
			}
			w.expectVerdict(t, tc.reason, "times the mean", tc.command)
		})
	}
}

const describeReader = "kafka-consumer-groups.sh --bootstrap-server kafka:9092 --describe --group=reader"

func TestConsumerIsIdentifiedWhenItsBacklogOverloadsABroker(t *testing.T) {
	w := withOrders([][]int32{{0}})
	w.kafka.Consume("reader", simulated.Group{Topics: orders, Replays: 9e6, CommitsEvery: time.Second})
	w.expectVerdict(t, top.ConsumerBacklog, "from broker 0 to member reader-1@127.0.0.1.", describeReader)
}

func TestNoRebalanceIsSuggestedIfABrokerIsBusyServingAConsumerBacklog(t *testing.T) {
	w := withOrders(slices.Repeat([][]int32{{0}, {1}, {2}}, 10))
	w.kafka.Create("archive", [][]int32{{0}}, 1e9)
	w.kafka.Create("filler", [][]int32{{1}, {2}}, 1e9, 1e9)
	w.kafka.Create("small", [][]int32{{0}})
	w.kafka.Write("small", 0, 5e5)
	w.kafka.Consume("reader", simulated.Group{Topics: []string{"archive"}, Replays: 5e6, CommitsEvery: time.Second})
	w.expectVerdict(t, top.ConsumerBacklog, "from broker 0", describeReader)
}

func TestStalledConsumerGroupIsTheMainFindingEvenIfTrafficIsUneven(t *testing.T) {
	const producers = "kafka-transactions.sh --bootstrap-server kafka:9092 describe-producers --topic=orders --partition=0"
	for name, tc := range map[string]struct {
		group simulated.Group
		// other is a group without members, whose transaction blocks the partition.
		other                    simulated.Group
		reason, message, command string
	}{
		"paused":                      {group: simulated.Group{Behind: 1}, reason: top.StalledGroup, message: "member reader-1@127.0.0.1", command: describeReader},
		"blocked for long":            {group: simulated.Group{BlockedAt: 1e8}, reason: top.OpenTransaction, message: "last stable offset of orders-0", command: producers},
		"blocked since the start":     {group: simulated.Group{BlockedAt: 1e9}, reason: top.OpenTransaction, command: producers},
		"blocked during the window":   {group: simulated.Group{BlockedAt: 1e9 + 1e7}, reason: top.OpenTransaction, command: producers},
		"paused before a transaction": {group: simulated.Group{Behind: 1}, other: simulated.Group{BlockedAt: 1e8}, reason: top.StalledGroup, command: describeReader},
		"reading past a transaction":  {group: simulated.Group{CommitsEvery: time.Minute}, other: simulated.Group{BlockedAt: 1e8}, reason: top.HotPartition},
		"committing once a minute":    {group: simulated.Group{CommitsEvery: time.Minute}, reason: top.HotPartition},
	} {
		t.Run(name, func(t *testing.T) {
			w := withOrders([][]int32{{0}})
			tc.group.Topics, tc.other.Topics, tc.other.WithoutMembers = orders, orders, true
			w.kafka.Consume("reader", tc.group)
			if tc.other.BlockedAt > 0 {
				w.kafka.Consume("other", tc.other)
			}
			r := w.expectVerdict(t, tc.reason, tc.message, tc.command)
			if at := tc.group.BlockedAt; at > 0 && at <= 1e9 && r.Groups[0].BytesOut > 0 {
				t.Errorf("the blocked group is said to read: %+v", r.Groups[0])
			}
		})
	}
}

func TestStalledConsumerGroupIsReportedEvenIfNothingIsProduced(t *testing.T) {
	w := withOrders([][]int32{{0}})
	w.kafka.Write("orders", 0, 0)
	w.kafka.Consume("reader", simulated.Group{Topics: orders, Behind: 0.5})
	w.expectVerdict(t, top.StalledGroup, "behind on orders-0", describeReader)
}

func TestTopMarksDemotedBrokersAndStillWorksIfDescribeConfigsIsDenied(t *testing.T) {
	w := newWorld()
	if err := w.kafka.MarkDemoted(t.Context(), []int32{2}, true); err != nil {
		t.Fatal(err)
	}
	if err := w.run(t.Context(), 10, top.FormatTable); err != nil || !strings.Contains(w.out.String(), "\n2 (demoted) ") {
		t.Errorf("%v\n%s", err, &w.out)
	}
	if r := w.report(t, top.Options{Broker: new(int32(2))}); !r.Brokers[0].Demoted {
		t.Errorf("the JSON has %+v", r.Brokers)
	}
	w.kafka.Fail(func(call simulated.Call) (f simulated.Fault) {
		if call.Name == "DefaultConfig" {
			f.Err = simulated.Denied("DESCRIBE_CONFIGS on the cluster")
		}
		return f
	})
	w.expectVerdict(t, top.HotPartition, "orders-1", "")
}

// brokenTunnel cannot reach broker 1.
type brokenTunnel struct{ *simulated.Cluster }

func (k brokenTunnel) Replicas(ctx context.Context, broker int32) ([]observed.LogDir, error) {
	if broker == 1 {
		return nil, observed.ErrTunnelBroken
	}
	return k.Cluster.Replicas(ctx, broker)
}

func TestBrokerBehindABrokenTunnelIsNotCalledDown(t *testing.T) {
	w := withOrders([][]int32{{0, 1}, {1, 2}})
	var out strings.Builder
	opts := top.Options{Window: 10 * time.Second, Connection: words.Connection{Pod: &words.BrokerPod{}}}
	err := top.Command{Kafka: brokenTunnel{w.kafka}, Options: opts, Out: &out, Err: io.Discard, Clock: w}.Run(t.Context())
	if text := out.String(); err != nil || strings.Contains(text, "down") || !strings.Contains(text, "lists broker 1 as running") {
		t.Errorf("%v: %s", err, text)
	}
}
