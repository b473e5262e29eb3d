package traffic_test

import (
	"context"
	"errors"
	"math"
	"slices"
	"testing"
	"time"

	testingclock "k8s.io/utils/clock/testing"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

var (
	began   = time.Date(2026, 5, 4, 3, 2, 1, 0, time.UTC)
	orders  = observed.TopicPartition{Topic: "orders"}
	topics  = []string{"orders"}
	errGone = errors.New("gone")
)

const mb = 1_000_000

// world has a partition with 1 MB/s and one group. It is a clock on which each wait is over at once.
type world struct {
	*testingclock.FakeClock
	kafka *simulated.Cluster
	// events happen so many seconds after the start.
	events events
}

type events map[int]func(*simulated.Cluster)

func newWorld(e events) *world {
	w := &world{FakeClock: testingclock.NewFakeClock(began), events: e}
	w.kafka = simulated.New(w.FakeClock, simulated.Options{
		Brokers: []simulated.Broker{{ID: 0}, {ID: 1}, {ID: 2}}, RetentionCheck: 23 * time.Second, Topics: simulated.TopicConfig{RecordBytes: 100},
	})
	w.kafka.Create("orders", [][]int32{{0, 1}}, 50*mb)
	w.kafka.Write("orders", 0, mb)
	w.kafka.Consume("billing", simulated.Group{Topics: topics})
	w.pass(0)
	return w
}

func (w *world) pass(d time.Duration) {
	for ; d >= 0; d -= time.Second {
		if second := int(w.Since(began).Seconds()); w.events[second] != nil {
			w.events[second](w.kafka)
			delete(w.events, second)
		}
		w.Step(min(d, time.Second))
	}
}

func (w *world) After(d time.Duration) <-chan time.Time {
	defer w.pass(d)
	return w.FakeClock.After(d)
}

func (w *world) measure(t *testing.T, kafka traffic.Kafka, window time.Duration) *traffic.Measurement {
	t.Helper()
	m, err := traffic.Measure(t.Context(), kafka, traffic.Options{Window: window, Clock: w})
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func message(m *traffic.Measurement, reason string) string {
	for _, spot := range m.BlindSpots {
		if spot.Reason == reason {
			return spot.Message
		}
	}
	return ""
}

// expect compares in MB/s.
func expect(t *testing.T, m *traffic.Measurement, in, out float64) {
	t.Helper()
	if got, known := m.Rates[orders]; !known || !(math.Abs(got.In/mb-in) < 0.01 && math.Abs(got.Out/mb-out) < 0.01) {
		t.Errorf("measured %v: %+v, want %v MB/s in and %v out", known, got, in, out)
	}
}

// failing fails a call, or all.
func failing(name string, err error) func(*simulated.Cluster) {
	return func(c *simulated.Cluster) {
		c.Fail(func(call simulated.Call) (f simulated.Fault) {
			if name == "" || call.Name == name {
				f.Err = err
			}
			return f
		})
	}
}

func consuming(g simulated.Group) func(*simulated.Cluster) {
	return func(c *simulated.Cluster) { c.Consume("other", g) }
}

func writing(rate int64) func(*simulated.Cluster) {
	return func(c *simulated.Cluster) { c.Write("orders", 0, rate) }
}

func retaining(c *simulated.Cluster) {
	c.Configure("orders", simulated.TopicConfig{RecordBytes: 100, RetentionBytes: 5 * mb})
}

func TestOutagesAndReassignmentsDoNotSilentlyDistortRates(t *testing.T) {
	moving := func(replicas ...int32) func(*simulated.Cluster) {
		return func(c *simulated.Cluster) {
			_, err := c.Reassign(t.Context(), map[string]map[int32][]int32{"orders": {0: replicas}})
			_, err2 := c.ElectLeaders(t.Context(), []observed.TopicPartition{orders})
			if err := errors.Join(err, err2); err != nil {
				t.Error(err)
			}
		}
	}
	creating := func(c *simulated.Cluster) { c.Create("other", [][]int32{{2}}) }
	killing := func(c *simulated.Cluster) { c.Kill(2) }
	for name, c := range map[string]struct {
		events     events
		in, out    float64
		spot       string
		incomplete bool
	}{
		"steady traffic":              {in: 1, out: 1},
		"an idle partition is known":  {events: events{0: writing(0)}},
		"retention":                   {events: events{0: retaining}, in: 1, out: 1},
		"another leader":              {events: events{52: moving(1, 0)}, in: 1, out: 1},
		"a copy is no traffic":        {events: events{52: moving(2, 1)}, in: 1, out: 1, spot: traffic.ReplicaCopies},
		"a burst during an outage":    {events: events{20: failing("", errGone), 30: writing(13 * mb), 40: writing(mb), 90: failing("", nil)}, in: 2, out: 2},
		"an outage at the end":        {events: events{110: failing("", errGone), 150: failing("", nil)}, in: 1, out: 1},
		"a group that only commits":   {events: events{0: consuming(simulated.Group{Topics: topics, WithoutMembers: true})}, in: 1, out: 2},
		"a group that has stopped":    {events: events{0: consuming(simulated.Group{Topics: topics, WithoutMembers: true, Behind: 1})}, in: 1, out: 1, spot: traffic.RareCommits},
		"a group that was deleted":    {events: events{0: consuming(simulated.Group{Topics: topics}), 60: consuming(simulated.Group{})}, in: 1, out: 1},
		"a group that lags":           {events: events{0: consuming(simulated.Group{Topics: topics, Behind: 0.5})}, in: 1, out: 2, spot: traffic.LaggingGroups},
		"a group that is stuck":       {events: events{0: consuming(simulated.Group{Topics: topics, Behind: 1})}, in: 1, out: 2, spot: traffic.RareCommits},
		"a replay moves no data":      {events: events{0: consuming(simulated.Group{Topics: topics, Replays: 30_000})}, in: 1, out: 2, spot: traffic.LaggingGroups},
		"a group without permission":  {events: events{0: consuming(simulated.Group{Topics: topics, Denied: true})}, in: 1, out: 1, spot: traffic.HiddenGroups},
		"no list of groups allowed":   {events: events{0: failing("Groups", simulated.Denied("DESCRIBE on the group"))}, in: 1, spot: traffic.HiddenGroups},
		"coordinators stop answering": {events: events{60: failing("Groups", errGone)}, in: 1, out: 1, spot: traffic.UnmeasuredBrokers, incomplete: true},
		"options cannot be read":      {events: events{0: failing("Storage", errGone)}, in: 1, out: 1, spot: traffic.UnknownTopicOptions},
		"a topic of the last second":  {events: events{119: creating}, in: 1, out: 1, spot: traffic.NewPartitions},
		"a broker without leaders":    {events: events{10: killing}, in: 1, out: 1},
		"a partition without leader":  {events: events{0: creating, 10: killing}, in: 1, out: 1, spot: traffic.UnmeasuredPartitions, incomplete: true},
		"a broker has just died":      {events: events{118: killing}, in: 1, out: 1, spot: traffic.UnmeasuredBrokers, incomplete: true},
		"a hidden topic": {
			events: events{0: creating, 1: func(c *simulated.Cluster) { c.Hide("other", true) }}, in: 1, out: 1, spot: traffic.HiddenTopics,
		},
		"a topic is created again with more data": {events: events{52: func(c *simulated.Cluster) {
			c.Delete("orders")
			c.Create("orders", [][]int32{{0, 1}}, 900*mb)
			c.Write("orders", 0, 3*mb)
		}}, in: 3, out: 3},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(c.events)
			m := w.measure(t, w.kafka, 0)
			expect(t, m, c.in, c.out)
			want := slices.DeleteFunc([]string{c.spot, traffic.ConsumersWithoutGroup}, func(s string) bool { return s == "" })
			same := slices.EqualFunc(m.BlindSpots, want, func(s traffic.BlindSpot, reason string) bool { return s.Reason == reason })
			if !same || c.incomplete != (m.Incomplete() != nil) || len(m.Rates) != 1 {
				t.Errorf("rates %v, and blind spots %v", m.Rates, m.BlindSpots)
			}
		})
	}
}

func TestMeasuringTakesExactlyTheRequestedTime(t *testing.T) {
	for _, window := range []time.Duration{traffic.MinWindow, 10 * time.Second, 37 * time.Second, time.Hour, traffic.MaxWindow} {
		w := newWorld(events{0: retaining})
		m := w.measure(t, w.kafka, window)
		expect(t, m, 1, 1)
		if m.Window != (traffic.Window{From: began, To: began.Add(window)}) || w.Since(began) != window {
			t.Errorf("%s: measured %v in %s", window, m.Window, w.Since(began))
		}
	}
}

func TestMeasureFailsImmediatelyOnAnInvalidWindowOrMissingPermission(t *testing.T) {
	w := newWorld(events{0: failing("Replicas", simulated.Denied("DESCRIBE on the cluster"))})
	if _, err := traffic.Measure(t.Context(), w.kafka, traffic.Options{Window: time.Second, Clock: w}); err == nil || len(w.kafka.Calls()) > 0 {
		t.Errorf("a short window: %v after %v", err, w.kafka.Calls())
	}
	if _, err := traffic.Measure(t.Context(), w.kafka, traffic.Options{Clock: w}); !errors.Is(err, observed.ErrAuthorization) || w.Since(began) > 0 {
		t.Errorf("without permission: %v after %s", err, w.Since(began))
	}
}

// slow delays the answers of broker 0, each by more or less than the one before.
type slow struct {
	*simulated.Cluster
	delay, more time.Duration
}

func (s *slow) EndOffsets(ctx context.Context, broker int32, of []observed.TopicPartition) (map[observed.TopicPartition]int64, error) {
	if broker == 0 {
		s.Step(s.delay)
		s.delay = max(0, s.delay+s.more)
	}
	return s.Cluster.EndOffsets(ctx, broker, of)
}

func TestSlowBrokerResponsesDoNotDistortMeasuredRates(t *testing.T) {
	w := newWorld(nil)
	expect(t, w.measure(t, &slow{Cluster: w.kafka, more: time.Second}, 30*time.Second), 1, 1)
	expect(t, w.measure(t, &slow{w.kafka, 4 * time.Second, -time.Minute}, traffic.MinWindow), 1, 1)
}

func TestSamplerSeesWritesThatHappenBetweenSamples(t *testing.T) {
	// With so many replicas a pair of samples begins every 30 s, as each burst does.
	for phase := 1; phase < 27; phase += 5 {
		e := events{0: retaining}
		for at := phase; at < 120; at += 30 {
			e[at], e[at+3] = writing(10*mb), writing(0)
		}
		w := newWorld(e)
		w.kafka.Write("orders", 0, 0)
		w.kafka.Create("wide", slices.Repeat([][]int32{{2}}, 6000))
		expect(t, w.measure(t, w.kafka, 0), 1, 1)
		if samples := w.kafka.Calls()["Replicas"] / 3; samples != 9 {
			t.Errorf("%d samples, want four spells and the end", samples)
		}
	}
}

func TestSlidingWindowFollowsAChangeInTraffic(t *testing.T) {
	const window = 10 * time.Minute
	w := newWorld(events{1800: writing(3 * mb)})
	s := traffic.NewSampler(w.kafka, traffic.Options{Window: window, Clock: w})
	for ; w.Since(began) < time.Hour; w.pass(s.Next().Sub(w.Now())) {
		if err := s.Sample(t.Context()); err != nil {
			t.Fatal(err)
		}
		m := s.Measurement()
		if (m == nil) != (w.Since(began) < window) {
			t.Fatalf("after %s: %v", w.Since(began), m)
		}
		if m == nil {
			continue
		}
		length := m.Window.Length()
		if length < window || length > window*5/4 || m.Window.To != w.Now() {
			t.Fatalf("after %s the window is %v", w.Since(began), m.Window)
		}
		mean := 1 + 2*min(max(0, (w.Since(began)-30*time.Minute).Seconds()/length.Seconds()), 1)
		expect(t, m, mean, mean)
	}
	w.pass(2 * window)
	if s.Measurement() != nil || s.Sample(t.Context()) != nil || s.Measurement() != nil {
		t.Error("after a long break, old samples are used")
	}
}
