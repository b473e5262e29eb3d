package executor_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// oneBroker has three disks.
func oneBroker(t *testing.T) *world {
	return newWorld(t, simulated.Options{Brokers: []simulated.Broker{{ID: 0, Bandwidth: gb, LogDirs: []simulated.LogDir{
		{Path: "/a", Total: 10_000 * gb}, {Path: "/b", Total: 10_000 * gb}, {Path: "/c", Total: 10_000 * gb},
	}}}})
}

// fromAToB creates a topic in /a, and returns what moves it to /b.
func (w *world) fromAToB(topic string, partitions int, bytes int64) *proposal.Proposal {
	w.Cordon(0, "/b", "/c")
	w.Create(topic, slices.Repeat([][]int32{{0}}, partitions), bytes)
	w.Cordon(0)
	p := w.propose(nil)
	for _, part := range w.partitions() {
		p.Steps = append(p.Steps, proposal.Step{
			Topic: topic, TopicID: part.TopicID, Partition: part.ID, From: part.Replicas, To: part.Replicas, Bytes: bytes, LogDirs: map[int32]string{0: "/b"},
		})
	}
	return p
}

func TestProgressSaysWhyKafkaRefusedAMoveBetweenLogDirs(t *testing.T) {
	t.Parallel()
	w := oneBroker(t)
	e := w.executor(w.fromAToB("t", 3, 100*gb))
	w.Fill(0, "/c", 10_000*gb) // Kafka copies nothing while a directory is offline
	p := w.runFor(e, settings{}, time.Hour)
	if w.wantWait(p, executor.Refused, "offline", "3 partitions"); w.Calls()["AlterReplicaLogDirs"] > 60 {
		t.Errorf("%v", w.Calls())
	}
}

func TestVeryLongTopicNameFailsALogDirMoveButNotAMoveBetweenBrokers(t *testing.T) {
	t.Parallel()
	w := oneBroker(t)
	if p := w.runFor(w.executor(w.fromAToB(longName, 1, gb)), settings{}, 5*time.Minute); p.State != executor.Failed || !containsAll(p.Note, []string{"/b of broker 0"}) {
		t.Errorf("%+v", p)
	}
	w.wantThrottled()

	// Kafka chooses the directory of a new replica.
	w = oneBroker(t)
	w.Add(simulated.Broker{ID: 1})
	w.Create(longName, [][]int32{{1}}, gb)
	p := w.propose(map[string]lists{longName: {0: {0}}})
	p.Steps[0].LogDirs = map[int32]string{0: "/b"}
	w.wantDone(w.executor(p), settings{}, 5*time.Minute)
}

func TestLogDirMoveFinishesEvenIfProducersWriteFasterThanTheThrottle(t *testing.T) {
	t.Parallel()
	w := oneBroker(t)
	e := w.executor(w.fromAToB("t", 1, gb))
	w.Write("t", 0, 12*mb)
	w.wantDone(e, settings{Throttle: 10 * mb}, 5*time.Minute)
	w.wantThrottled()
}

func TestStalledMoveWithinABrokerIsReported(t *testing.T) {
	t.Parallel()
	w := oneBroker(t)
	e := w.executor(w.fromAToB("t", 1, 100*gb))
	w.Write("t", 0, 2*gb)
	w.wantWait(w.runFor(e, settings{Throttle: 10 * mb}, 3*time.Minute), executor.Stalled, "/b of broker 0", "2 GB/s")
}

func TestLogDirMoveQueuedInsideTheBrokerIsNotReportedAsStalled(t *testing.T) {
	t.Parallel()
	w := oneBroker(t)
	if p := w.runFor(w.executor(w.fromAToB("t", 2, 100*gb)), settings{Throttle: 10 * mb}, 10*time.Minute); p.InFlight != 2 || p.Stalled > 0 {
		t.Errorf("%+v", p)
	}
}

func TestMoveWithinABrokerWaitsUntilItsThrottleIsSet(t *testing.T) {
	t.Parallel()
	w := oneBroker(t)
	e := w.executor(w.fromAToB("t", 1, 100*gb))
	w.refuse(errors.New("broken"), "SetThrottleRates")
	if w.wantWait(w.turns(e, settings{}, 5), executor.Refused, "broken"); w.Calls()["AlterReplicaLogDirs"] > 0 {
		t.Errorf("it has begun: %v", w.Calls())
	}
}

func TestRunningMoveCompletesAfterItsTargetLogDirIsCordoned(t *testing.T) {
	t.Parallel()
	w := oneBroker(t)
	e := w.executor(w.fromAToB("t", 1, 10*gb))
	w.turns(e, settings{Throttle: 10 * mb}, 3)
	w.Cordon(0, "/b")
	if p := w.runFor(e, settings{Throttle: 10 * mb}, time.Minute); p.InFlight != 1 || len(w.Throttled()) != 1 {
		t.Errorf("%+v with %q", p, w.Throttled())
	}
	w.wantDone(e, settings{Throttle: 100 * mb}, 5*time.Minute)
}

func TestEmptyingACordonedLogDirPausesBeforeTheTargetDiskFillsUp(t *testing.T) {
	t.Parallel()
	w := oneBroker(t)
	e := w.executor(w.fromAToB("t", 1, 2000*gb))
	w.Cordon(0, "/a")
	w.turns(e, settings{Throttle: 500 * mb}, 3)
	w.Fill(0, "/b", 8500*gb)
	w.wantWait(w.runFor(e, settings{Throttle: 500 * mb}, 2*time.Hour), executor.DiskFull, "paused", "uncordon /a")
	p := w.runFor(e, settings{Stop: true}, 3*time.Minute)
	w.wantWarning(p, "t-0", "stay paused")
	if w.Step(2 * time.Hour); p.State != executor.Stopped || w.free(0, "/b") < 0.05 {
		t.Errorf("%+v, with %.2f of /b free", p, w.free(0, "/b"))
	}
}

func TestSmallReplicasAreMovedBetweenLogDirectoriesConcurrently(t *testing.T) {
	t.Parallel()
	w := oneBroker(t)
	e := w.executor(w.fromAToB("t", 500, 1000))
	if p := w.turns(e, settings{}, 1); p.InFlight != 100 {
		t.Errorf("%+v", p)
	}
	w.wantDone(e, settings{}, 5*time.Minute)
}
