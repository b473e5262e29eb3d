package replicationfactor_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/rebalance/replicationfactor"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

const aRebalance = "KafkaRebalance kafka/remove-brokers"

func TestFactorChangeWaitsForARunningRebalanceAndReportsTheWait(t *testing.T) {
	e := newEngine(t, 3)
	e.topic("t", gb, []int32{0})
	e.locks.Acquire(e.clusterID(), aRebalance)
	session := e.begin("t", 2)
	e.wantWrites(0, func() { e.turns(100) })
	e.wantProgress("t", session, replicationfactor.Waiting, "0 of 1 partitions", "waiting for "+aRebalance)
	e.locks.Release(e.clusterID(), aRebalance)
	e.turns(0)
	e.wantProgress("t", session, replicationfactor.Done)
}

// The removal of a broker must not wait until terabytes were copied.
func TestRebalanceInterruptsARunningFactorChangeWhichResumesAfterward(t *testing.T) {
	e := newEngine(t, 3)
	e.topic("t", 300*gb, []int32{0}, []int32{1})
	session := e.begin("t", 2)
	e.turns(5)
	began := e.clock.Now()
	for {
		if _, ok := e.locks.Acquire(e.clusterID(), aRebalance); ok {
			break
		}
		after, err := e.Turn(t.Context(), false)
		if err != nil {
			t.Fatal(err)
		}
		e.kafka.Step(min(after, 10*time.Second))
	}
	if took := e.clock.Since(began); took > time.Minute {
		t.Errorf("the rebalance had to wait for %s", took)
	}
	e.wantReplicas("t", []int32{0}, []int32{1})
	e.wantThrottled()
	e.wantProgress("t", session, replicationfactor.Waiting, "waiting for "+aRebalance)
	// It releases the cluster between its proposal and its approval.
	e.locks.Release(e.clusterID(), aRebalance)
	e.wantWrites(0, func() { e.turns(1) })
	if _, ok := e.locks.Acquire(e.clusterID(), aRebalance); !ok {
		t.Error("the rebalance that was proposed has to wait again")
	}
	e.turns(10)
	e.locks.Release(e.clusterID(), aRebalance)
	e.turns(0)
	e.wantProgress("t", session, replicationfactor.Done)
}

func rate(n int64) *int64 { return &n }

// preset throttles are somebody else's, for good.
func (e *engine) preset() []string {
	e.t.Helper()
	if err := e.kafka.SetThrottleRates(e.t.Context(), 1, observed.ThrottleRates{Leader: rate(7), Follower: rate(8)}); err != nil {
		e.t.Fatal(err)
	}
	if _, err := e.kafka.AddThrottledReplicas(e.t.Context(), map[string]observed.ThrottledReplicas{"other": {Leaders: []string{"*"}}}); err != nil {
		e.t.Fatal(err)
	}
	return e.kafka.Throttled()
}

// changes is a cluster where one batch of topics is raised and then another one.
func changes(t testing.TB) (e *engine, before []string) {
	e = newEngine(t, 4)
	e.topic("other", gb, []int32{0, 1})
	e.topic("a", 3*gb, []int32{0}, []int32{1}, []int32{2})
	e.topic("b", gb, []int32{3, 0})
	return e, e.preset()
}

func (e *engine) wantChanged(before []string) {
	e.t.Helper()
	for topic, factor := range map[string]int{"a": 3, "b": 3, "other": 2} {
		e.wantFactor(topic, factor)
	}
	e.wantThrottled(before...)
	if e.store.data != nil {
		e.t.Error("something is stored after the end")
	}
}

// follow does what the topic controller does until all is done: it begins what is not known.
func (e *engine) follow(process func() error) {
	e.t.Helper()
	sessions, factors := map[string]string{}, map[string]int16{"a": 3, "b": 3}
	for i := range 5000 {
		if err := process(); err != nil {
			continue
		}
		begin := map[string]int16{}
		for topic, factor := range factors {
			if i > 20 || topic == "a" {
				begin[topic] = factor
			}
		}
		progress, err := e.PollReplicas(e.t.Context(), sessions)
		if err != nil {
			continue
		}
		done := 0
		for topic, p := range progress {
			if p.State != replicationfactor.Unknown {
				delete(begin, topic)
			}
			if p.State == replicationfactor.Done {
				done++
			}
		}
		after, err := e.Turn(e.t.Context(), false)
		if err == nil && after == 0 && done == len(factors) {
			return
		}
		if len(begin) > 0 {
			started, err := e.ChangeReplicas(e.t.Context(), begin)
			for topic, s := range started {
				if err == nil && s.Err == nil {
					sessions[topic] = s.Session
				}
			}
		}
		e.kafka.Step(max(after, time.Second))
	}
	e.t.Fatal("it does not end")
}

func never() error { return nil }

// Killed at every write in turn, or with its answer lost, another process goes on as if
// nothing had happened; what somebody else had throttled is as it was.
func TestChangingReplicationFactorsResumesIfSluiceCrashesDuringAnyWriteToKafka(t *testing.T) {
	t.Parallel()
	e, before := changes(t)
	start := e.kafka.Writes()
	e.follow(never)
	e.wantChanged(before)
	copied := e.kafka.Copied()
	for at := start + 1; at <= e.kafka.Writes(); at++ {
		for _, lost := range []bool{false, true} {
			t.Run(fmt.Sprintf("%d lost %t", at, lost), func(t *testing.T) {
				t.Parallel()
				e, before := changes(t)
				killed := false
				e.kafka.Fail(func(c simulated.Call) simulated.Fault {
					if c.Write == at {
						killed = true
						return simulated.Fault{Err: errors.New("killed"), Lost: lost}
					}
					return simulated.Fault{}
				})
				e.follow(func() error {
					if killed {
						killed = false
						e.restart()
					}
					return nil
				})
				e.wantChanged(before)
				if got := e.kafka.Copied(); got != copied {
					t.Errorf("%d GB were copied, and %d without a kill", got/gb, copied/gb)
				}
			})
		}
	}
}

func TestFactorChangeFinishesIfTheOperatorRestartsEveryMinute(t *testing.T) {
	t.Parallel()
	e, before := changes(t)
	began := e.clock.Now()
	e.follow(func() error {
		if e.clock.Since(began) > time.Minute {
			began = e.clock.Now()
			e.restart()
		}
		return nil
	})
	e.wantChanged(before)
}

// The KafkaTopic may be gone, or be as before, while the operator was down.
func TestInterruptedFactorChangeLeavesNoThrottlesOrStoredPlanBehind(t *testing.T) {
	for name, then := range map[string]func(*engine){
		"the process is another one": func(e *engine) { e.restart() },
		"the topic was deleted":      func(e *engine) { e.kafka.Delete("a") },
		"the brokers do not answer for a while": func(e *engine) {
			e.kafka.Fail(func(simulated.Call) simulated.Fault { return simulated.Fault{Err: errors.New("unreachable")} })
			for range 100 {
				if _, err := e.Turn(e.t.Context(), false); err == nil {
					e.t.Error("a turn succeeded")
				}
				e.kafka.Step(10 * time.Second)
			}
			e.kafka.Fail(nil)
		},
	} {
		t.Run(name, func(t *testing.T) {
			e, before := changes(t)
			e.begin("a", 3)
			e.turns(4)
			then(e)
			e.turns(0)
			e.wantThrottled(before...)
			if e.store.data != nil {
				t.Error("something is stored after the end")
			}
			for _, p := range slices.Concat(e.partitionsOf("a"), e.partitionsOf("b")) {
				if len(p.Adding)+len(p.Removing) > 0 {
					t.Errorf("%+v is in flight", p)
				}
			}
		})
	}
}

func TestStoredPlanOfAnotherClusterIsNotRun(t *testing.T) {
	other := newEngine(t, 3)
	other.topic("t", gb, []int32{0})
	other.begin("t", 3)
	other.turns(1)
	e := newEngine(t, 3)
	e.store.data = withOtherID(t, other.store.data)
	e.wantWrites(0, func() { e.turns(0) })
	if e.store.data != nil {
		t.Error("the run of another cluster is still stored")
	}
}

func withOtherID(t *testing.T, data []byte) []byte {
	t.Helper()
	p, err := proposal.Decode(data)
	if err != nil {
		t.Fatal(err)
	}
	p.ClusterID = "another"
	if data, err = proposal.Encode(p); err != nil {
		t.Fatal(err)
	}
	return data
}

func TestThrottlesAreRemovedWhenSluiceStopsManagingTheCluster(t *testing.T) {
	e, before := changes(t)
	e.begin("a", 3)
	e.turns(4)
	for {
		after, err := e.Turn(t.Context(), true)
		if err != nil {
			t.Fatal(err)
		}
		if after == 0 {
			break
		}
		e.kafka.Step(after)
	}
	e.wantThrottled(before...)
	if _, free := e.locks.Acquire(e.clusterID(), aRebalance); !free {
		t.Error("nobody else can move replicas")
	}
}

func TestAddingReplicasDoesNotBlockARebalanceIfThePlanCannotBeStored(t *testing.T) {
	e := newEngine(t, 3)
	e.topic("t", gb, []int32{0})
	session := e.begin("t", 2)
	e.store.err = errors.New("the API server is gone")
	e.wantWrites(0, func() {
		if _, err := e.Turn(t.Context(), false); !errors.Is(err, e.store.err) {
			t.Errorf("got %v", err)
		}
	})
	e.wantProgress("t", session, replicationfactor.Waiting, "the API server is gone")
	if _, free := e.locks.Acquire(e.clusterID(), aRebalance); !free {
		t.Error("nobody else can move replicas")
	}
}

// What somebody asks for no more is not begun; what is in flight ends.
func TestQueuedChangeIsDroppedIfNobodyPollsItsProgress(t *testing.T) {
	e := newEngine(t, 3)
	e.topic("t", gb, []int32{0})
	e.locks.Acquire(e.clusterID(), aRebalance)
	session := e.begin("t", 2)
	delete(e.followed, "t")
	e.turns(60) // ten minutes
	e.locks.Release(e.clusterID(), aRebalance)
	e.wantWrites(0, func() { e.turns(0) })
	e.wantProgress("t", session, replicationfactor.Unknown)
}

func TestLatestReplicationFactorWinsIfTheEarlierChangeHasNotStarted(t *testing.T) {
	e := newEngine(t, 4)
	e.topic("t", gb, []int32{0, 1, 2})
	e.topic("large", 300*gb, []int32{0})
	e.locks.Acquire(e.clusterID(), aRebalance)
	e.begin("t", 4)
	e.begin("large", 2)
	session := e.begin("t", 2)
	e.locks.Release(e.clusterID(), aRebalance)
	e.turns(10)
	e.wantProgress("t", session, replicationfactor.Done)
	e.wantFactor("t", 2)
}

func TestNewFactorIsRefusedWhileTheTopicIsStillBeingReassigned(t *testing.T) {
	e := newEngine(t, 4)
	e.topic("t", 50*gb, []int32{0}, []int32{1})
	e.begin("t", 2)
	e.turns(2)
	started := e.change("t", 3)
	if !errors.Is(started.Err, replicationfactor.ErrCannotChangeNow) || !strings.Contains(started.Err.Error(), "it is being reassigned already") {
		t.Errorf("started %+v", started)
	}
	e.turns(0)
	session := e.begin("t", 3)
	e.turns(0)
	e.wantProgress("t", session, replicationfactor.Done)
	if copied := e.kafka.Copied(); copied != 200*gb {
		t.Errorf("%d GB were copied, want 200", copied/gb)
	}
}

// A topic that comes while another one is being copied for hours becomes part of the run.
func TestFactorIncreaseOfASmallTopicDoesNotWaitForALargeTopic(t *testing.T) {
	e := newEngine(t, 4)
	e.topic("large", 300*gb, []int32{0}, []int32{1})
	e.topic("small", gb, []int32{2})
	e.begin("large", 3)
	e.turns(5)
	session, began := e.begin("small", 2), e.clock.Now()
	for e.poll("small", session).State != replicationfactor.Done {
		e.turns(1)
	}
	if took := e.clock.Since(began); took > 5*time.Minute {
		t.Errorf("it took %s", took)
	}
	e.turns(0)
	e.wantThrottled()
	if copied := e.kafka.Copied(); copied != 1201*gb {
		t.Errorf("%d GB were copied, want 1201", copied/gb)
	}
}

func TestFactorChangeSkipsAndReportsPartitionsOnACordonedBroker(t *testing.T) {
	e := newEngine(t, 4)
	e.topic("t", gb, []int32{0}, []int32{3}, []int32{3})
	e.limits.Cordons = moves.ClosedBrokers{3: moves.CordonedByAnnotation}
	started := e.change("t", 2)
	for _, part := range []string{"partitions 1, 2: broker 3", "cordoned by annotation", "remove it from the annotation sluice.dev/cordon"} {
		if started.Session == "" || !strings.Contains(started.Message, part) {
			t.Errorf("started %+v, want that it says %q", started, part)
		}
	}
	e.turns(0)
	e.wantProgress("t", started.Session, replicationfactor.Unknown, "1 of 3 partitions have 2 replicas (33 %)", "partitions 1, 2: broker 3")
	if started = e.change("t", 2); !errors.Is(started.Err, replicationfactor.ErrCannotChangeNow) || !strings.Contains(started.Err.Error(), "partitions 1, 2: broker 3") {
		t.Errorf("begun again: %+v", started)
	}
	e.limits.Cordons = nil
	e.kafka.Step(time.Minute)
	session := e.begin("t", 2)
	e.turns(0)
	e.wantProgress("t", session, replicationfactor.Done)
}

func TestBrokerGetsNoReplicasIfItIsDownOrCordonedOrFull(t *testing.T) {
	for name, tc := range map[string]struct {
		set  func(*engine)
		want string
	}{
		"all of its directories are cordoned": {set: func(e *engine) { e.kafka.Cordon(1, "*") }, want: "broker 1 (cordoned)"},
		"it is being removed":                 {set: func(e *engine) { e.limits.Cordons = moves.ClosedBrokers{1: moves.Draining} }, want: "broker 1 (being removed: a scale-down is in progress)"},
		"it is fenced":                        {set: func(e *engine) { e.kafka.Kill(1); e.kafka.Step(time.Minute) }, want: "broker 1 (fenced"},
		"it does not answer":                  {set: func(e *engine) { e.kafka.unasked[1] = errors.New("not authorized, needs DESCRIBE") }, want: "broker 1 (of unknown disk size: not authorized, needs DESCRIBE)"},
		"it is not registered":                {set: func(e *engine) { e.kafka.Kill(1); e.kafka.Unregister(1) }, want: "only 1 hold a replica or can take one [0]"},
		"its disk is full":                    {set: func(e *engine) { e.kafka.Fill(1, "/data", 850*gb) }, want: "broker 1 (too full)"},
		"its disk is fuller than allowed":     {set: func(e *engine) { e.kafka.Fill(1, "/data", 550*gb); e.limits.DiskLimit = 0.5 }, want: "broker 1 (too full)"},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEngine(t, 2)
			e.topic("t", gb, []int32{0})
			tc.set(e)
			e.wantWrites(0, func() {
				started := e.change("t", 2)
				if !errors.Is(started.Err, replicationfactor.ErrCannotChangeNow) || !strings.Contains(started.Err.Error(), tc.want) {
					t.Errorf("started %+v, want %q", started, tc.want)
				}
				e.turns(0)
			})
		})
	}
}

func TestFencedBrokerIsNotAskedForItsLogDirsOrConfig(t *testing.T) {
	e := newEngine(t, 3)
	e.topic("t", gb, []int32{0})
	e.kafka.Kill(1)
	e.kafka.Step(time.Minute)
	if calls := e.calls(func() { e.begin("t", 2) }); calls["Replicas"] != 2 || calls["BrokerConfig"] != 2 {
		t.Errorf("calls %v, want that two brokers are asked", calls)
	}
}

func TestChangeReplicasFailsForAllTopicsIfTheClusterCannotBeRead(t *testing.T) {
	passing := errors.New("no answer")
	e := newEngine(t, 3)
	e.topic("t", gb, []int32{0, 1, 2})
	for _, call := range []string{"Partitions", "DescribeCluster", "limits"} {
		e.kafka.Fail(func(c simulated.Call) simulated.Fault {
			if c.Name == call {
				return simulated.Fault{Err: passing}
			}
			return simulated.Fault{}
		})
		if e.limitsErr = nil; call == "limits" {
			e.limitsErr = passing
		}
		if got, err := e.ChangeReplicas(t.Context(), map[string]int16{"t": 2}); !errors.Is(err, passing) || got != nil {
			t.Errorf("%s: %v, %v", call, got, err)
		}
	}
	e.limitsErr = nil
	e.kafka.Fail(func(simulated.Call) simulated.Fault { return simulated.Fault{Err: passing} })
	if got, err := e.PollReplicas(t.Context(), map[string]string{"t": "builtin:id:2"}); !errors.Is(err, passing) || got != nil {
		t.Errorf("poll: %v, %v", got, err)
	}
	e.kafka.Fail(nil)
	e.begin("t", 2)
}

func TestErrorAboutManyPartitionsNamesOnlyTheFirstTen(t *testing.T) {
	e := newEngine(t, 2)
	e.topic("t", gb, slices.Repeat([][]int32{{0}}, 13)...)
	started := e.change("t", 3)
	if want := "partitions 0, 1, 2, 3, 4, 5, 6, 7, 8, 9 and 3 more: a replication factor of 3"; started.Err == nil || !strings.Contains(started.Err.Error(), want) {
		t.Errorf("started %+v, want %q", started, want)
	}
}

// Whoever owns a topic chooses its replication factor: one that would take minutes to plan
// keeps no other from being changed.
func TestTopicThatIsTooLargeToPlanDoesNotBlockOtherTopics(t *testing.T) {
	e := newEngine(t, 200)
	e.topic("huge", 1, slices.Repeat([][]int32{{0}}, 100_000)...)
	e.topic("t", gb, []int32{0})
	got, err := e.ChangeReplicas(t.Context(), map[string]int16{"huge": 200, "t": 2})
	if err != nil {
		t.Fatal(err)
	}
	if s := got["huge"]; s.Err == nil || !strings.Contains(s.Err.Error(), "too many to be planned at once") {
		t.Errorf("huge: %+v", s)
	}
	if s := got["t"]; s.Err != nil {
		t.Errorf("t: %+v", s)
	}
}

func TestFactorChangeReturnsTheErrorOfACanceledContext(t *testing.T) {
	e := newEngine(t, 3)
	e.topic("t", gb, []int32{0})
	e.begin("t", 2)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := e.Turn(ctx, false); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

var _ replicationfactor.Kafka = (*simulated.Cluster)(nil)

// wantLockWithin asks for the lock as a rebalance does, and keeps it.
func (e *engine) wantLockWithin(limit time.Duration) {
	e.t.Helper()
	for began := e.clock.Now(); e.clock.Since(began) < limit; e.kafka.Step(10 * time.Second) {
		if _, ok := e.locks.Acquire(simulated.ClusterID, aRebalance); ok {
			return
		}
		if _, err := e.Turn(e.t.Context(), false); err != nil {
			e.t.Fatal(err)
		}
	}
	e.t.Fatalf("the rebalance has waited for %s", limit)
}

// With eligible leader replicas none is in sync, and Kafka does not cancel the copy.
func TestAddingReplicasDoesNotBlockARebalanceIfThePartitionIsOffline(t *testing.T) {
	e := newEngine(t, 3)
	e.topic("t", 100*gb, []int32{0})
	e.begin("t", 2)
	e.turns(3)
	e.kafka.Kill(0)
	e.kafka.Step(time.Minute)
	e.wantLockWithin(20 * time.Minute)
}

func TestEveryWaitingTopicIsReportedWithAReason(t *testing.T) {
	e := newEngine(t, 2)
	for _, topic := range []string{"first", "second-1"} {
		e.topic(topic, 100*gb, []int32{0})
		e.begin(topic, 2)
	}
	e.turns(2)
	e.kafka.Kill(1)
	e.kafka.Step(15 * time.Second)
	e.turns(1)
	for topic, session := range e.followed {
		if p := e.poll(topic, session); !strings.Contains(p.Message, "broker 1") || !strings.Contains(p.Message, "is down") {
			t.Errorf("%s: %+v", topic, p)
		}
	}
}

func TestBrokerCordonedDuringAFactorChangeGetsNoMoreReplicas(t *testing.T) {
	e := newEngine(t, 2)
	e.topic("t", 10*gb, slices.Repeat([][]int32{{0}}, 20)...)
	e.begin("t", 2)
	e.turns(2)
	e.limits.Cordons = moves.ClosedBrokers{1: moves.Draining}
	e.turns(0)
	if !slices.ContainsFunc(e.partitionsOf("t"), func(p observed.Partition) bool { return len(p.Replicas) == 1 }) {
		t.Error("it got all replicas")
	}
}

func TestFactorChangeDeniedByAnACLReleasesTheClusterLockAndIsRetriedLater(t *testing.T) {
	e := newEngine(t, 3)
	e.topic("t", gb, []int32{0})
	e.topic("later", gb, []int32{0})
	e.kafka.Fail(func(c simulated.Call) simulated.Fault {
		if c.Name == "SetThrottleRates" {
			return simulated.Fault{Err: simulated.Denied("ALTER_CONFIGS on the cluster")}
		}
		return simulated.Fault{}
	})
	session := e.begin("t", 2)
	for turns := 0; !strings.Contains(e.poll("t", session).Message, "the next attempt is at"); turns++ {
		if turns == 100 {
			t.Fatalf("it goes on: %+v", e.poll("t", session))
		}
		after, _ := e.Turn(t.Context(), false) // the first refusals are errors
		e.kafka.Step(min(max(after, time.Second), 10*time.Second))
	}
	e.wantProgress("t", session, replicationfactor.Waiting, "ALTER_CONFIGS on the cluster")
	e.wantLockWithin(time.Second)
	e.locks.Release(simulated.ClusterID, aRebalance)

	e.kafka.Fail(nil)
	later := e.begin("later", 2)
	for i := 0; i < 100 && e.poll("later", later).State != replicationfactor.Done; i++ {
		e.turns(1)
	}
	e.wantFactor("later", 2)
	e.wantFactor("t", 1)
	for range 60 {
		e.kafka.Step(10 * time.Second)
		e.poll("t", session)
	}
	e.turns(0)
	e.wantFactor("t", 2)
}

func TestNewReplicaThatStopsFetchingIsReportedAsStalled(t *testing.T) {
	e := newEngine(t, 2)
	e.topic("t", 100*gb, []int32{0})
	session := e.begin("t", 2)
	e.turns(3)
	e.kafka.StopFetching("t", 0, 1, true)
	e.turns(30)
	e.wantProgress("t", session, replicationfactor.Running, "1 in flight", "; t-0: ", "broker 1")
	stalled := e.stalled
	e.kafka.StopFetching("t", 0, 1, false)
	if e.turns(10); stalled != 1 || e.stalled != 0 {
		t.Errorf("%d copies are counted while it does not fetch, and %d afterwards", stalled, e.stalled)
	}
}

// A topic's controller ends a change that no engine knows, if the numbers of replicas are right.
func TestRestartedOperatorReportsSuccessOnlyWhenTheNewReplicaIsInSync(t *testing.T) {
	e := newEngine(t, 2)
	e.topic("t", gb, []int32{0})
	session := e.begin("t", 2)
	e.turns(30)
	e.kafka.Kill(1)
	e.kafka.Step(time.Minute)
	e.restart()
	e.wantProgress("t", session, replicationfactor.Waiting, "the newest replica of 1 partition (t-0) is not in sync")
	e.kafka.Start(1)
	e.kafka.Step(time.Minute)
	e.wantProgress("t", session, replicationfactor.Done)
}
