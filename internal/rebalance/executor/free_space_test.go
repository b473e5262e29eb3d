package executor_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// free is the share of a disk that is free.
func (w *world) free(broker int32, path string) float64 {
	w.t.Helper()
	dirs, err := w.Cluster.Replicas(context.Background(), broker)
	if err != nil {
		w.t.Fatal(err)
	}
	for _, d := range dirs {
		if d.Path == path {
			return float64(d.Usable) / float64(d.Total)
		}
	}
	w.t.Fatalf("broker %d has no %s", broker, path)
	return 0
}

// dirOf is where a broker has a replica.
func (w *world) dirOf(broker int32, topic string, partition int32) string {
	w.t.Helper()
	dirs, err := w.Cluster.Replicas(context.Background(), broker)
	if err != nil {
		w.t.Fatal(err)
	}
	for _, d := range dirs {
		if slices.ContainsFunc(d.Held, func(r observed.Replica) bool {
			return r.TopicPartition == observed.TopicPartition{Topic: topic, Partition: partition} && !r.Future
		}) {
			return d.Path
		}
	}
	return ""
}

// A disk fills up half-way: the newest copies are cancelled in time, the others end, and
// all goes on when there is room again.
func TestReassignmentsAreCanceledBeforeTheyFillADisk(t *testing.T) {
	t.Parallel()
	w := newWorld(t, simulated.Options{Brokers: brokers(3, 100*gb)})
	var from [][]int32
	to := lists{}
	for i := range int32(4) {
		from, to[i] = append(from, []int32{0, 1}), []int32{0, 2}
	}
	w.Create("t", from, 10*gb)
	e := w.executor(w.propose(map[string]lists{"t": to}))
	w.turns(e, settings{Throttle: 100 * mb}, 10)
	w.Fill(2, "/data", 70*gb)
	var got progress
	for range 100 {
		got = w.turns(e, settings{Throttle: 100 * mb}, 1)
		if free := w.free(2, "/data"); free < 0.05 {
			t.Fatalf("%.1f %% of the disk are free", 100*free)
		}
	}
	if got.Finished == 0 || got.InFlight > 0 || len(got.Waits) != 1 || got.Waits[0].Reason != "DiskFull" {
		t.Errorf("%+v", got)
	}
	w.Fill(2, "/data", -70*gb)
	if got, _ := w.run(e, settings{Throttle: 100 * mb}); got.Finished != 4 {
		t.Errorf("%+v", got)
	}
	w.wantReplicas("t", to)
}

// Disks are read every ten seconds, and copies end in between. What was still missing of them at the
// last reading is no room for the next one, whichever process began them.
func TestReassignmentWaitsIfThePreviousOneHasJustUsedUpTheDiskSpace(t *testing.T) {
	t.Parallel()
	for _, rate := range []int64{600 * mb, 700 * mb, 800 * mb, 900 * mb} {
		for _, restarted := range []bool{false, true} {
			t.Run(fmt.Sprintf("%d MB/s, restarted %t", rate/mb, restarted), func(t *testing.T) {
				t.Parallel()
				w := newWorld(t, simulated.Options{Brokers: brokers(3, 100*gb)})
				to := lists{0: {0, 2}, 1: {0, 2}}
				w.Create("t", slices.Repeat([][]int32{{0, 1}}, len(to)), 10*gb)
				// The second replica lacks half a gigabyte.
				w.Fill(2, "/data", 74*gb+500*mb)
				p, s := w.propose(map[string]lists{"t": to}), settings{Throttle: rate}
				e := w.executor(p)
				w.turns(e, s, 1)
				if restarted {
					e = w.executor(p)
				}
				got := w.turns(e, s, 30)
				if begun := w.Calls()["Reassign"]; begun != 1 || got.Finished != 1 || got.Waits[0].Reason != "DiskFull" {
					t.Errorf("%d copies began, and there is room for one: %+v", begun, got)
				}
			})
		}
	}
}

// A broker fetches until it has learnt of a cancellation. The copies that go on leave room for that.
func TestExecutorReservesDiskSpaceForDataThatArrivesAfterACancellation(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		replicas                 int32
		size, rate, filler, late int64
	}{
		// At the next reading each lacks 1.5 GB, and one of them alone would leave 5.1 %.
		"the bytes of two seconds": {replicas: 2, size: 4 * gb, rate: 500 * mb, filler: 88*gb + 400*mb, late: gb},
		// At the next reading each lacks 750 MB, and one of them and a quota window would leave 5.05 %.
		"a quota window and the bytes of three seconds": {replicas: 4, size: gb, rate: 100 * mb, filler: 92*gb + 100*mb, late: 1400 * mb},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, simulated.Options{Brokers: brokers(3, 100*gb)})
			to := lists{}
			for i := range tc.replicas {
				to[i] = []int32{0, 2}
			}
			w.Create("t", slices.Repeat([][]int32{{0, 1}}, len(to)), tc.size)
			e, s := w.executor(w.propose(map[string]lists{"t": to})), settings{Throttle: tc.rate}
			w.turns(e, s, 1)
			w.Fill(2, "/data", tc.filler)
			late := tc.late
			for range 30 {
				w.turns(e, s, 1)
				if w.Calls()["CancelReassignments"] > 0 {
					w.Fill(2, "/data", late)
					late = 0
				}
				if free := w.free(2, "/data"); free < 0.05 {
					t.Fatalf("%.1f %% of the disk are free", 100*free)
				}
			}
			if late != 0 {
				t.Error("nothing was cancelled")
			}
		})
	}
}

// Whatever the next turn is due for, disks are read in time: others write to them too.
func TestExecutorReadsLogDirsEvery10SecondsWhileReplicasAreCopied(t *testing.T) {
	t.Parallel()
	w := newWorld(t, simulated.Options{Brokers: brokers(3, 100*gb)})
	to := lists{}
	for i := range int32(6) {
		to[i] = []int32{0, 2}
	}
	w.Create("t", slices.Repeat([][]int32{{0, 1}}, len(to)), 900*mb)
	e := w.executor(w.propose(map[string]lists{"t": to}))
	reads, at := 0, w.clock.Now()
	for p := (progress{}); p.State != executor.Done; {
		now := w.clock.Now()
		p = w.turns(e, settings{Throttle: 100 * mb}, 1)
		if n := w.Calls()["Replicas"]; n > reads {
			if now.Sub(at) > 11*time.Second {
				t.Errorf("disks were not read for %s", now.Sub(at))
			}
			reads, at = n, now
		}
	}
}

// twoDisks is a cluster of brokers with two log directories each.
func twoDisks(t *testing.T) *world {
	all := brokers(3, 0)
	for i := range all {
		all[i].LogDirs = []simulated.LogDir{{Path: "/a", Total: 100 * gb}, {Path: "/b", Total: 100 * gb}}
	}
	return newWorld(t, simulated.Options{Brokers: all})
}

// A broker forgets at a restart which log directory a replica goes to that it does not have
// yet.
func TestNewReplicasGoToTheirPlannedLogDirsEvenAfterABrokerRestart(t *testing.T) {
	t.Parallel()
	for name, restart := range map[string]bool{"": false, "restarted": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := twoDisks(t)
			w.Create("t", [][]int32{{0, 1}, {0, 1}, {0, 1}}, gb)
			p := w.propose(map[string]lists{"t": {0: {0, 2}, 1: {0, 2}, 2: {0, 2}}})
			for i := range p.Steps {
				p.Steps[i].LogDirs = map[int32]string{2: "/b"}
			}
			e := w.executor(p)
			w.turns(e, settings{Throttle: 10 * mb}, 1)
			if restart {
				w.Kill(2)
				w.Start(2)
			}
			w.run(e, settings{Throttle: 10 * mb})
			for id := range int32(3) {
				if got := w.dirOf(2, "t", id); got != "/b" {
					t.Errorf("partition %d is in %q", id, got)
				}
			}
		})
	}
}

// emptied is the proposal that empties a log directory of broker 1.
func (w *world) emptied(path, into string) *proposal.Proposal {
	p := w.propose(nil)
	for _, part := range w.partitions() {
		if w.dirOf(1, part.Topic, part.ID) == path {
			p.Steps = append(p.Steps, proposal.Step{
				Topic: part.Topic, TopicID: part.TopicID, Partition: part.ID, From: part.Replicas, To: part.Replicas, Bytes: 10 * gb,
				LogDirs: map[int32]string{1: into},
			})
		}
	}
	return p
}

func TestReplicasMoveBetweenLogDirsOfOneBroker(t *testing.T) {
	t.Parallel()
	w := twoDisks(t)
	w.Create("t", [][]int32{{0, 1}, {1, 2}, {2, 1}, {1, 0}, {0, 1}, {1, 2}}, 10*gb)
	w.Cordon(1, "/a")
	p := w.emptied("/a", "/b")
	if len(p.Steps) != 3 {
		t.Fatalf("%d steps", len(p.Steps))
	}
	if got := w.turns(w.executor(p), settings{Throttle: 50 * mb}, 1); got.InFlight != 2 {
		t.Errorf("%+v", got)
	}
	w.wantThrottled("broker 1: within broker 50000000")
	if got, took := w.run(w.executor(p), settings{Throttle: 50 * mb}); got.State != executor.Done || got.Copied != 30*gb || took < 10*time.Minute-10*time.Second {
		t.Errorf("%+v after %s", got, took)
	}
	for id := range int32(6) {
		if got := w.dirOf(1, "t", id); got != "/b" {
			t.Errorf("partition %d is in %q", id, got)
		}
	}
	w.wantThrottled()
}

// Small replicas do not wait for the next observation of all disks, and none is moved twice.
func TestSmallReplicasMoveBetweenLogDirsQuicklyAndOnlyOnce(t *testing.T) {
	t.Parallel()
	w := twoDisks(t)
	const replicas = 40
	w.Create("t", slices.Repeat([][]int32{{1}}, replicas), mb)
	p := w.emptied("/a", "/b")
	if got, took := w.run(w.executor(p), settings{Throttle: 50 * mb}); got.Finished != replicas/2 || took > 30*time.Second {
		t.Errorf("%+v after %s", got, took)
	}
	if n := w.Calls()["AlterReplicaLogDirs"]; n > replicas/2/2 {
		t.Errorf("%d requests for %d replicas, two at a time", n, replicas/2)
	}
}

func TestMovesWithinABrokerCanBeStopped(t *testing.T) {
	t.Parallel()
	for name, cordoned := range map[string]bool{"at once": false, "when they end, as Kafka cancels none out of a cordoned directory": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := twoDisks(t)
			w.Create("t", [][]int32{{0, 1}, {1, 2}, {2, 1}, {1, 0}, {0, 1}, {1, 2}}, 10*gb)
			if cordoned {
				w.Cordon(1, "/a")
			}
			p := w.emptied("/a", "/b")
			w.turns(w.executor(p), settings{Throttle: 50 * mb}, 3)
			got, took := w.run(w.executor(p), settings{Stop: true})
			if got.State != executor.Stopped || (took > time.Minute) != cordoned {
				t.Errorf("%+v after %s", got, took)
			}
			w.wantThrottled()
		})
	}
}
