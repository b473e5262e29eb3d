package top_test

import (
	"cmp"
	"encoding/json"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/cli/top"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

func (w *world) report(t *testing.T, opts top.Options) (r top.Report) {
	t.Helper()
	w.out.Reset()
	opts.Window, opts.Output = 30*time.Second, top.FormatJSON
	err := top.Command{Kafka: w.kafka, Options: opts, Out: &w.out, Err: &w.errs, Clock: w}.Run(t.Context())
	if err := cmp.Or(err, json.Unmarshal([]byte(w.out.String()), &r)); err != nil {
		t.Fatal(err)
	}
	return r
}

// In each scene, broker 0 leads a partition that has 1 GB and gets 1 MB/s, and broker 1 follows it.
func TestOutgoingBrokerTrafficIsMeasuredCorrectlyOrMarkedAsUncertain(t *testing.T) {
	const mb = 1_000_000
	reading := func(g simulated.Group) func(*simulated.Cluster) {
		return func(c *simulated.Cluster) {
			g.Topics, g.CommitsEvery = []string{"orders"}, cmp.Or(g.CommitsEvery, 5*time.Second)
			c.Consume("reader", g)
			c.Step(2 * time.Second)
		}
	}
	for name, tc := range map[string]struct {
		before, midway func(*simulated.Cluster)
		// out is the expected outgoing traffic of each broker in MB/s, and mark is the expected mark of broker 0.
		out           [3]float64
		mark, verdict string
	}{
		"a group keeps up":          {before: reading(simulated.Group{}), out: [3]float64{2}, verdict: top.HotPartition},
		"a replay":                  {before: reading(simulated.Group{Replays: 9 * mb}), out: [3]float64{10}, verdict: top.ConsumerBacklog},
		"a replay that ends":        {before: reading(simulated.Group{Replays: 100 * mb}), out: [3]float64{30}, mark: traffic.BurstyGroups, verdict: top.ConsumerBacklog},
		"a replay that begins":      {midway: reading(simulated.Group{Replays: 9 * mb}), out: [3]float64{10}, mark: traffic.NewGroups, verdict: top.ConsumerBacklog},
		"a slow group":              {before: reading(simulated.Group{Behind: 0.5}), out: [3]float64{1.5}},
		"a paused member":           {before: reading(simulated.Group{Behind: 1}), out: [3]float64{1}, mark: traffic.StalledGroups},
		"a commit once a minute":    {before: reading(simulated.Group{CommitsEvery: time.Minute}), out: [3]float64{2}, mark: traffic.RareCommits},
		"reads from a follower":     {before: reading(simulated.Group{Rack: "b"}), out: [3]float64{1, 1}},
		"a rack without a replica":  {before: reading(simulated.Group{Rack: "c"}), out: [3]float64{2}},
		"a reader of no known rack": {before: reading(simulated.Group{WithoutMembers: true}), out: [3]float64{2}, mark: traffic.UnknownFetchSource},
		"a follower is down":        {before: func(c *simulated.Cluster) { c.Kill(1); c.Step(time.Minute) }, verdict: top.BrokerUnavailable},
		"the topic is deleted":      {midway: func(c *simulated.Cluster) { c.Delete("orders") }, mark: traffic.DeletedTopics, verdict: top.Quiet},
		"a retired broker":          {before: func(c *simulated.Cluster) { c.Kill(2); c.Step(time.Minute) }, out: [3]float64{1}, verdict: top.HotPartition},
		"a doubt about very little": {out: [3]float64{1}, before: func(c *simulated.Cluster) {
			c.Create("small", [][]int32{{0}}, mb)
			c.Write("small", 0, 1000)
			c.Consume("sink", simulated.Group{Topics: []string{"small"}, CommitsEvery: time.Minute})
		}},
		"a new topic": {out: [3]float64{1}, mark: traffic.NewTopics, midway: func(c *simulated.Cluster) {
			c.Create("late", [][]int32{{0}})
			c.Write("late", 0, mb)
		}},
		"a copy": {out: [3]float64{35}, verdict: top.ReplicaBacklog, midway: func(c *simulated.Cluster) {
			if _, err := c.Reassign(t.Context(), map[string]map[int32][]int32{"orders": {0: {0, 1, 2}}}); err != nil {
				t.Error(err)
			}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld()
			w.kafka = simulated.New(w.FakeClock, simulated.Options{
				Brokers:      []simulated.Broker{{ID: 0, Rack: "a"}, {ID: 1, Rack: "b"}, {ID: 2, Rack: "c"}},
				BrokerConfig: map[string]string{"replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector"},
			})
			w.kafka.Create("orders", [][]int32{{0, 1}}, 1000*mb)
			if w.kafka.Write("orders", 0, mb); tc.before != nil {
				tc.before(w.kafka)
			}
			waits := 0
			w.onWait = func() {
				if waits++; waits == 6 && tc.midway != nil {
					tc.midway(w.kafka)
				}
			}
			r := w.report(t, top.Options{})
			for _, b := range r.Brokers {
				if math.Abs(b.Out/mb-tc.out[b.ID]) > tc.out[b.ID]/10 || b.ID == 0 && strings.Join(b.Marks, " ") != tc.mark {
					t.Errorf("got %+v, want %v MB/s out", b, tc.out[b.ID])
				}
			}
			if tc.verdict != "" && r.Verdict.Reason != tc.verdict {
				t.Errorf("the verdict is %+v", r.Verdict)
			}
		})
	}
}

func TestBrokerAndTopicFiltersLimitTheReportedTraffic(t *testing.T) {
	w := newWorld()
	r := w.report(t, top.Options{Broker: new(int32(2))})
	if len(r.Brokers) != 1 || r.Total.BytesIn != r.Brokers[0].In || r.Total.BytesOut != r.Brokers[0].Out || r.Groups[0].BytesOut != 1_000_000 {
		t.Errorf("the rows do not add up to the broker: %+v", r)
	}
	if r := w.report(t, top.Options{Topic: "clicks"}); r.Brokers[0].ID != 0 || len(r.Topics) != 1 || len(r.Groups) != 0 {
		t.Errorf("for one topic: %+v", r)
	}
	for _, opts := range []top.Options{{Topic: "click"}, {Broker: new(int32(7))}} {
		if err := (top.Command{Kafka: w.kafka, Options: opts, Out: &w.out, Err: &w.errs, Clock: w}).Run(t.Context()); err == nil {
			t.Errorf("%+v is accepted", opts)
		}
	}
}

func TestSimilarNamesRemainDistinctWhenShortened(t *testing.T) {
	w := newWorld()
	for _, region := range []string{"eu1", "us1"} {
		name := "com.example.payments." + region + ".transactions.enriched.v1"
		w.kafka.Create(name, [][]int32{{0}})
		w.kafka.Write(name, 0, 1000)
	}
	if err := w.run(t.Context(), 10, top.FormatTable); err != nil || strings.Count(w.out.String(), ".eu1.") != 2 || strings.Count(w.out.String(), ".us1.") != 2 {
		t.Errorf("%v\n%s", err, &w.out)
	}
}
