package executor_test

import (
	"context"
	"reflect"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

func (w *world) proposeLeaders(to lists) *proposal.Proposal {
	p := w.propose(map[string]lists{"t": to})
	p.Operation.Mode = placement.BalanceLeaders
	return p
}

func (w *world) reassignAsAnotherTool(to lists) {
	w.t.Helper()
	if _, err := w.Cluster.Reassign(w.t.Context(), map[string]lists{"t": to}); err != nil {
		w.t.Fatal(err)
	}
}

// slowDisks has something happen once while a broker is asked for its disks, which is after the partitions were read.
type slowDisks struct {
	*world
	meanwhile func()
}

func (s slowDisks) Replicas(ctx context.Context, id int32) ([]observed.LogDir, error) {
	s.meanwhile()
	return s.world.Replicas(ctx, id)
}

func TestLeaderChangeDoesNotOverwriteAReassignmentThatHasJustBegun(t *testing.T) {
	w := newWorld(t, simulated.Options{Brokers: brokers(3, 1000*gb)})
	w.Create("t", [][]int32{{0, 1}, {0, 1}}, 100*gb)
	p := w.proposeLeaders(lists{0: {1, 0}, 1: {1, 0}})
	kafka := slowDisks{w, sync.OnceFunc(func() { w.reassignAsAnotherTool(lists{0: {0, 2}}) })}
	got, _ := w.run(executor.New(kafka, p, w.clock), settings{})
	if got.State != executor.Done || got.OutOfDate || len(got.SkippedSteps) != 1 || w.partition("t", 1).Leader != 1 {
		t.Errorf("%+v", got)
	}
	if theirs := w.partition("t", 0); !slices.Equal(theirs.Replicas, []int32{0, 2, 1}) || !slices.Equal(theirs.Removing, []int32{1}) {
		t.Errorf("the other reassignment has become %+v", theirs)
	}
}

func TestLeaderChangeBasedOnStaleMetadataDoesNotUndoAnotherToolsReassignment(t *testing.T) {
	// The brokers still show the old assignment of a small partition, and both assignments together of a large one.
	for _, size := range []int64{1, 8 * gb} {
		for _, release := range []simulated.Release{simulated.Kafka4, simulated.KRaft3} {
			w := newWorld(t, simulated.Options{Brokers: brokers(3, 1000*gb), Release: release})
			w.Create("t", [][]int32{{1, 0}}, size)
			w.Step(time.Minute)
			for id := range int32(3) {
				w.Delay(id, 3*time.Second)
			}
			w.reassignAsAnotherTool(lists{0: {1, 2}})
			for len(w.partition("t", 0).Replicas) > 2 {
				w.Step(time.Second / 4)
			}
			stale, err := w.Partitions(t.Context())
			if err != nil || !slices.Contains(stale[0].Replicas, 0) {
				t.Fatalf("the metadata is not behind: %+v, %v", stale, err)
			}
			reversed := slices.Clone(stale[0].Replicas)
			slices.Reverse(reversed)
			got, _ := w.run(w.executor(w.proposeLeaders(lists{0: reversed})), settings{})
			if replicas := w.partition("t", 0).Replicas; got.Skipped != 1 || !slices.Equal(replicas, []int32{1, 2}) {
				t.Errorf("release %d, %d bytes: replicas %v, %+v", release, size, replicas, got)
			}
		}
	}
}

func TestRebalanceKeepsPreferredLeadersThatWereChangedWhileItRuns(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		w := newWorld(t, simulated.Options{Brokers: brokers(4, 1000*gb)})
		w.Create("t", slices.Repeat([][]int32{{0, 1, 2}}, 3), gb)
		p := w.propose(map[string]lists{"t": {0: {0, 3, 2}, 1: {0, 3, 2}, 2: {0, 3, 2}}})
		e, s := w.executor(p), settings{MovesPerBroker: 1, Throttle: 10 * mb}
		if got := w.runFor(e, s, 2*time.Minute); got.Finished != 1 || got.InFlight != 1 {
			t.Fatalf("%+v", got)
		}
		// Broker 2 is promoted for the finished partition and for the queued one.
		w.wantDone(w.executor(w.proposeLeaders(lists{0: {2, 0, 3}, 2: {2, 1, 0}})), settings{}, time.Minute)
		if restarts {
			e = w.executor(p)
		}
		w.wantDone(e, s, time.Hour)
		if got, want := w.replicas("t"), (lists{0: {2, 0, 3}, 1: {0, 3, 2}, 2: {2, 0, 3}}); !reflect.DeepEqual(got, want) {
			t.Errorf("with a restart %t: got %v, want %v", restarts, got, want)
		}
		p.Operation.Mode = placement.Full
		if v := goal.Check(t.Context(), w, goal.Of(p)); v.Answer != goal.Met {
			t.Errorf("%+v", v)
		}
	}
}

func TestBrokerDemotedDuringARebalanceLeadsNoneOfTheMovedPartitions(t *testing.T) {
	w := newWorld(t, simulated.Options{Brokers: brokers(3, 1000*gb)})
	w.Create("t", slices.Repeat([][]int32{{0, 1}}, 3), gb)
	e := w.executor(w.propose(map[string]lists{"t": {0: {0, 2}, 1: {0, 2}, 2: {0, 2}}}))
	s := settings{MovesPerBroker: 1, Throttle: 10 * mb}
	w.runFor(e, s, 2*time.Minute)
	s.Demoted = map[int32]bool{0: true}
	w.wantDone(e, s, time.Hour)
	for _, p := range w.partitions() {
		if p.Leader != 2 || !slices.Equal(p.Replicas, []int32{2, 0}) || w.Copied() != 3*gb {
			t.Errorf("%+v after copying %d bytes", p, w.Copied())
		}
	}
}
