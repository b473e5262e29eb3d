package integration

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"k8s.io/utils/clock"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/kafka/traffic"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestDrainHandlesDeletedTopicsAndBrokerFailures drains one of four brokers while things go wrong.
func TestDrainHandlesDeletedTopicsAndBrokerFailures(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Rebalance)
	t.Parallel()
	cluster := kafkatest.Start(t, kafka.Options{Brokers: 4})
	r := startMovedOn(t, cluster)
	var err error
	// Only the controllers can lift the throttle of a broker that is down.
	if r.Client, err = kafkaclient.New(kafkaclient.Config{BootstrapServers: cluster.Bootstrap(), Controllers: cluster.Controllers(), Timeout: kafkatest.Timeout}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.Close)
	t.Run("a topic is deleted, and somebody else moves a partition", func(t *testing.T) {
		end := r.startLoad(t)
		r.besideOthers(t)
		end()
	})
	r.deleteAllTopics(t)
	// Moves that do not need a dead broker continue, and the other moves report what they are waiting for.
	t.Run("brokers die", func(t *testing.T) {
		end := r.startLoad(t)
		t.Run("one that gets replicas", r.targetDies)
		t.Run("the one that is drained", r.leavingDies)
		end()
	})
}

// startLoad creates two topics. One of them is written to until end, which makes sure that no
// record is lost.
func (r *moved) startLoad(t *testing.T) (end func()) {
	t.Helper()
	var lists [][]int32
	for id := range int32(12) {
		lists = append(lists, []int32{id % 4, (id + 1) % 4})
	}
	r.topic(t, "orders", lists...)
	r.fill(t, "orders", int32(len(lists)), 4<<20)
	r.topic(t, "busy", []int32{3, 0}, []int32{0, 3}, []int32{1, 2})
	load, err := traffic.Start(r.cluster.Bootstrap(), "busy")
	if err != nil {
		t.Fatal(err)
	}
	return func() {
		t.Helper()
		if report, err := load.Stop(t.Context()); err != nil || report.Lost > 0 {
			t.Errorf("%+v, %v", report, err)
		}
	}
}

// slow is a throttle with which copies last for several turns of the executor.
var slow = executor.Settings{Throttle: 3_000_000}

// until takes turns of one executor as they are due.
func (r *moved) until(t *testing.T, e *executor.Executor, s executor.Settings, reached func(executor.Progress) bool) executor.Progress {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	var got executor.Progress
	for {
		next, err := e.Turn(ctx, s)
		switch {
		case ctx.Err() != nil:
			t.Fatalf("not reached: %+v, %v", got, err)
		case err != nil:
			t.Logf("a turn failed: %v", err) // a broker that has just died
			next.Again = time.Second
		default:
			got = next
			if reached(got) {
				return got
			}
			if got.State != executor.Running {
				t.Fatalf("ended too early: %+v", got)
			}
		}
		select {
		case <-ctx.Done():
		case <-time.After(next.Again):
		}
	}
}

func ended(p executor.Progress) bool { return p.State != executor.Running }

func begun(p executor.Progress) bool { return p.InFlight > 0 }

// waitsFor returns a check that all moves are done, except for those that wait for the given reason.
func waitsFor(reason string) func(executor.Progress) bool {
	return func(p executor.Progress) bool {
		n := 0
		for _, w := range p.Waits {
			if w.Reason == reason {
				n += w.Partitions
			}
		}
		return n > 0 && p.Finished+p.Skipped+n == p.Partitions
	}
}

// off reports whether no replica of a partition is on a broker.
func off(broker int32) func(observed.Partition) bool {
	return func(p observed.Partition) bool { return len(p.Replicas) == 2 && !slices.Contains(p.Replicas, broker) }
}

func (r *moved) drain(t *testing.T, broker int32) *proposal.Proposal {
	t.Helper()
	return r.propose(t, placement.Operation{Mode: placement.RemoveBrokers, Brokers: []int32{broker}})
}

// targetDies drains broker 3 to the other three, of which one dies.
func (r *moved) targetDies(t *testing.T) {
	e := executor.New(r.Client, r.drain(t, 3), clock.RealClock{})
	r.until(t, e, slow, begun)
	if err := r.cluster.KillNode(1); err != nil {
		t.Fatal(err)
	}
	if got := r.until(t, e, slow, waitsFor("BrokerDown")); got.Finished == 0 {
		t.Errorf("nothing went on without it: %+v", got)
	}
	r.start(t, 1)
	if got := r.until(t, e, slow, ended); got.State != executor.Done || got.Finished != got.Partitions {
		t.Errorf("%+v", got)
	}
	r.settled(t, "orders", off(3))
	r.settled(t, "busy", off(3))
	r.notThrottled(t, "orders", "busy")
}

func (r *moved) besideOthers(t *testing.T) {
	r.topic(t, "theirs", []int32{0, 2})
	r.topic(t, "doomed", []int32{2, 1}, []int32{1, 2}, []int32{0, 1})
	r.fill(t, "theirs", 1, 16<<20)
	r.fill(t, "doomed", 3, 4<<20)
	made := r.drain(t, 2)
	i := slices.IndexFunc(made.Steps, func(s proposal.Step) bool { return s.Topic == "theirs" })
	other := int32(1)
	if slices.Contains(made.Steps[i].To, other) {
		other = 3
	}
	if err := r.SetThrottleRates(t.Context(), other, observed.ThrottleRates{Follower: &slow.Throttle}); err != nil {
		t.Fatal(err)
	}
	added, err := r.AddThrottledReplicas(t.Context(), map[string]observed.ThrottledReplicas{"theirs": {Followers: []string{fmt.Sprintf("0:%d", other)}}})
	if err := errors.Join(err, added["theirs"]); err != nil {
		t.Fatal(err)
	}
	answers, err := r.Reassign(t.Context(), map[string]map[int32][]int32{"theirs": {0: {0, other}}})
	if err := errors.Join(err, answers["theirs"][0]); err != nil {
		t.Fatal(err)
	}

	e := executor.New(r.Client, made, clock.RealClock{})
	waits := 0
	watch := func(p executor.Progress) {
		if slices.ContainsFunc(p.Waits, func(w executor.Wait) bool { return w.Reason == "OtherReassignment" && w.Partitions == 1 }) {
			waits++
		}
	}
	r.until(t, e, slow, func(p executor.Progress) bool { watch(p); return begun(p) })
	deleted, err := r.DeleteTopics(t.Context(), []kafkaclient.TopicDeletion{{Name: "doomed"}})
	if err := errors.Join(err, deleted["doomed"]); err != nil {
		t.Fatal(err)
	}
	got := r.until(t, e, slow, func(p executor.Progress) bool { watch(p); return ended(p) })
	if got.State != executor.Done || got.Skipped != 3 || got.Finished != got.Partitions-3 {
		t.Errorf("%+v", got)
	}
	if waits == 0 {
		t.Error("it did not say that it waits for somebody else's reassignment")
	}
	r.settled(t, "theirs", exactly(0, other))
	r.settled(t, "orders", off(2))
	r.settled(t, "busy", off(2))
	r.notThrottled(t, "theirs", "orders", "busy")
}

// leavingDies drains broker 2, as targetDies has emptied broker 3.
func (r *moved) leavingDies(t *testing.T) {
	e := executor.New(r.Client, r.drain(t, 2), clock.RealClock{})
	r.until(t, e, slow, begun)
	if err := r.cluster.KillNode(2); err != nil {
		t.Fatal(err)
	}
	if got := r.until(t, e, slow, ended); got.State != executor.Done || got.Finished != got.Partitions {
		t.Errorf("%+v", got)
	}
	r.settled(t, "orders", off(2))
	r.settled(t, "busy", off(2))
	r.start(t, 2)
	r.notThrottled(t, "orders", "busy")
}
