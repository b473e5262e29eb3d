package executor_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	testingclock "k8s.io/utils/clock/testing"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

const (
	mb = int64(1_000_000)
	gb = 1000 * mb
)

type (
	lists    = map[int32][]int32
	settings = executor.Settings
	progress = executor.Progress
)

// world is a simulated cluster that watches over what the executor does to it.
type world struct {
	*simulated.Cluster
	t     testing.TB
	clock *testingclock.FakeClock
	// most is how many replicas of one partition were copied at a time, requests how many
	// there were to reassign something.
	most, requests int
	// unread is a broker that does not show its disks.
	unread int32
	// others are partitions that somebody else reassigned.
	others map[observed.TopicPartition]bool
	// mayYield is set where somebody else has throttled followers: a broker has no rate while one catches up.
	mayYield bool
}

// Replicas fail for one broker.
func (w *world) Replicas(ctx context.Context, id int32) ([]observed.LogDir, error) {
	if id == w.unread {
		return nil, errors.New("no answer")
	}
	return w.Cluster.Replicas(ctx, id)
}

func newWorld(t testing.TB, opts simulated.Options) *world {
	t.Helper()
	clock := testingclock.NewFakeClock(time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC))
	return &world{Cluster: simulated.New(clock, opts), t: t, clock: clock, unread: -1, others: map[observed.TopicPartition]bool{}}
}

// brokers have one disk each, on three racks in turn.
func brokers(n int32, disk int64) (out []simulated.Broker) {
	for id := range n {
		out = append(out, simulated.Broker{
			ID: id, Rack: string('a' + id%3), Bandwidth: gb, LogDirs: []simulated.LogDir{{Path: "/data", Total: disk}},
		})
	}
	return out
}

// Reassign makes sure that nothing in flight is replaced.
func (w *world) Reassign(ctx context.Context, to map[string]map[int32][]int32) (map[string]map[int32]error, error) {
	w.requests++
	for _, p := range w.partitions() {
		if list := to[p.Topic][p.ID]; list != nil && len(p.Adding)+len(p.Removing) > 0 {
			w.t.Errorf("the reassignment of %s-%d to %v in flight is replaced by %v", p.Topic, p.ID, p.Adding, list)
		}
	}
	out, err := w.Cluster.Reassign(ctx, to)
	for _, p := range w.partitions() {
		w.most = max(w.most, len(p.Adding))
	}
	return out, err
}

// CancelReassignments makes sure that no records are lost.
func (w *world) CancelReassignments(ctx context.Context, of []observed.TopicPartition) (map[observed.TopicPartition]error, error) {
	for _, p := range w.partitions() {
		old := slices.ContainsFunc(p.InSync, func(id int32) bool { return !slices.Contains(p.Adding, id) })
		if slices.Contains(of, observed.TopicPartition{Topic: p.Topic, Partition: p.ID}) && len(p.Adding) > 0 && !old {
			w.t.Errorf("%s-%d is cancelled with no old replica in sync", p.Topic, p.ID)
		}
	}
	return w.Cluster.CancelReassignments(ctx, of)
}

func (w *world) partitions() []observed.Partition { return w.Assigned() }

func (w *world) partition(topic string, id int32) observed.Partition {
	w.t.Helper()
	for _, p := range w.partitions() {
		if p.Topic == topic && p.ID == id {
			return p
		}
	}
	w.t.Fatalf("there is no partition %s-%d", topic, id)
	return observed.Partition{}
}

// replicas of a topic's partitions.
func (w *world) replicas(topic string) lists {
	out := lists{}
	for _, p := range w.partitions() {
		if p.Topic == topic {
			out[p.ID] = p.Replicas
		}
	}
	return out
}

// propose is what gives partitions other replicas.
func (w *world) propose(to map[string]lists) *proposal.Proposal {
	w.t.Helper()
	s, err := proposal.Observe(context.Background(), w.Cluster, proposal.ObserveOptions{Clock: w.clock})
	if err != nil {
		w.t.Fatal(err)
	}
	p := &proposal.Proposal{MadeAt: s.At, ClusterID: s.ClusterID, Throttles: s.Throttles}
	for i := range s.Brokers {
		capacity, _, _ := s.Brokers[i].Capacity()
		b := proposal.Broker{ID: s.Brokers[i].ID, Capacity: capacity}
		if s.Brokers[i].Fenced || s.Brokers[i].DiskReadError != "" {
			b.WhyNoNewReplicas = "it is down"
		}
		p.Brokers = append(p.Brokers, b)
	}
	for _, part := range s.Partitions {
		if list := to[part.Topic][part.ID]; list != nil && !slices.Equal(list, part.Replicas) {
			p.Steps = append(p.Steps, proposal.Step{
				Topic: part.Topic, TopicID: part.TopicID, Partition: part.ID, From: part.Replicas, To: list, Bytes: part.Bytes,
			})
		}
	}
	return p
}

func (w *world) executor(p *proposal.Proposal) *executor.Executor {
	return executor.New(w, p, w.clock)
}

// turns takes some, and lets time pass after each.
func (w *world) turns(e *executor.Executor, s settings, n int) (p progress) {
	w.t.Helper()
	for range n {
		var err error
		if p, err = e.Turn(context.Background(), s); err != nil {
			w.t.Fatal(err)
		}
		w.Step(max(p.Again, time.Second))
	}
	return p
}

// run takes turns until the run ends, and returns how long that took.
func (w *world) run(e *executor.Executor, s settings) (progress, time.Duration) {
	w.t.Helper()
	began := w.clock.Now()
	for range 20_000 {
		p, err := e.Turn(context.Background(), s)
		if err != nil {
			w.t.Fatal(err)
		}
		if p.State != executor.Running {
			return p, w.clock.Since(began)
		}
		if p.Again <= 0 {
			w.t.Fatalf("the run goes on, and its next turn is due after %s", p.Again)
		}
		w.Step(p.Again)
	}
	w.t.Fatal("the run does not end")
	return progress{}, 0
}

// runFor takes turns until the run ends or the time is over.
func (w *world) runFor(e *executor.Executor, s settings, limit time.Duration) (p progress) {
	w.t.Helper()
	for began := w.clock.Now(); w.clock.Since(began) < limit; {
		if p = w.turns(e, s, 1); p.State != executor.Running {
			break
		}
	}
	return p
}

// wantDone runs to the end, with every step finished within a time.
func (w *world) wantDone(e *executor.Executor, s settings, within time.Duration) {
	w.t.Helper()
	if p := w.runFor(e, s, within); p.State != executor.Done || p.Finished != p.Partitions || len(p.Warnings) > 0 {
		w.t.Errorf("after %s the run is %+v", within, p)
	}
}

func (w *world) wantWait(p progress, reason executor.Reason, parts ...string) {
	w.t.Helper()
	if !slices.ContainsFunc(p.Waits, func(wait executor.Wait) bool { return wait.Reason == reason && containsAll(wait.Message, parts) }) {
		w.t.Errorf("no wait for %s with %q: %+v", reason, parts, p)
	}
}

func (w *world) wantWarning(p progress, parts ...string) {
	w.t.Helper()
	if !containsAll(strings.Join(p.Warnings, "\n"), parts) {
		w.t.Errorf("no warning with %q: %+v", parts, p)
	}
}

func containsAll(text string, parts []string) bool {
	return !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(text, part) })
}

func (w *world) wantNoDamage() {
	w.t.Helper()
	if damage := w.Damage(); damage.LostRecords > 0 || len(damage.ByCalls) > 0 {
		w.t.Errorf("%+v", damage)
	}
}

func (w *world) wantReplicas(topic string, want lists) {
	w.t.Helper()
	if got := w.replicas(topic); !maps.EqualFunc(got, want, slices.Equal) {
		w.t.Errorf("the replicas of %s are %v, not %v", topic, got, want)
	}
}

func (w *world) wantThrottled(want ...string) {
	w.t.Helper()
	if got := w.Throttled(); !slices.Equal(got, want) {
		w.t.Errorf("throttled are %q, not %q", got, want)
	}
}

// wantInForce makes sure that every copy in flight is throttled.
func (w *world) wantInForce() {
	w.t.Helper()
	all := w.Throttled()
	for _, p := range w.partitions() {
		if w.others[observed.TopicPartition{Topic: p.Topic, Partition: p.ID}] {
			continue
		}
		list := w.Lists(p.Topic)
		for _, id := range p.Adding {
			if !slices.Contains(list.Followers, fmt.Sprintf("%d:%d", p.ID, id)) && !slices.Contains(list.Followers, "*") {
				w.t.Errorf("%s-%d is copied to %d without a throttle: %q", p.Topic, p.ID, id, all)
			}
			rate := fmt.Sprintf("broker %d: follower ", id)
			if !w.mayYield && !slices.ContainsFunc(all, func(set string) bool { return strings.HasPrefix(set, rate) }) {
				w.t.Errorf("broker %d gets %s-%d without a rate: %q", id, p.Topic, p.ID, all)
			}
		}
	}
}

// drained is a cluster of five brokers, and what moves all off the last two, which are
// cordoned.
func drained(t testing.TB) (*world, map[string]lists) {
	w := newWorld(t, simulated.Options{Brokers: brokers(5, 1000*gb)})
	var from [][]int32
	to := lists{}
	for i := range int32(30) {
		list := []int32{i % 5, (i + 1) % 5, (i + 2) % 5}
		from, to[i] = append(from, list), slices.Clone(list)
		for j, id := range list {
			for next := int32(0); id > 2; next++ {
				if !slices.Contains(to[i], next) {
					to[i][j], id = next, next
				}
			}
		}
	}
	w.Create("orders", from, gb)
	w.Cordon(3, "*")
	w.Cordon(4, "*")
	return w, map[string]lists{"orders": to}
}
