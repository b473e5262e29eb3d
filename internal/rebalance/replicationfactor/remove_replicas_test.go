package replicationfactor_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/replicationfactor"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

func TestLoweringTheReplicationFactorDropsALeaderThatHasJustDied(t *testing.T) {
	e := newEngine(t, 3)
	e.topic("t", gb, []int32{0, 1, 2})
	e.kafka.Kill(0)
	e.kafka.Step(3 * time.Second) // it is fenced after nine
	e.begin("t", 1)
	e.turns(0)
	e.wantReplicas("t", []int32{1})
}

// It answers for the request and for the plan, but not just before the replicas are deleted.
func TestAnotherReplicaIsKeptIfTheChosenBrokerDies(t *testing.T) {
	e := newEngine(t, 3)
	e.topic("t", gb, []int32{0, 1, 2})
	session := e.begin("t", 1)
	readings := 0
	e.kafka.reading = func(all []observed.Partition) []observed.Partition {
		if readings++; readings == 2 {
			e.kafka.Kill(0)
		}
		return all
	}
	e.turns(1)
	e.wantProgress("t", session, replicationfactor.Waiting, "partition 0: broker 0 would keep a replica, but is down or does not answer")
	e.turns(0)
	e.wantReplicas("t", []int32{1})
}

func TestCruiseControlRemovesNoReplicasJustAfterABrokerDied(t *testing.T) {
	e := newEngine(t, 3)
	balancer := e.withCruiseControl()
	e.topic("t", gb, []int32{0, 1, 2})
	e.kafka.Kill(0)
	session := e.begin("t", 1)
	e.turns(1)
	e.wantProgress("t", session, replicationfactor.Unknown, "broker 0 would keep a replica, but is down or does not answer")
	if n := balancer.Executions(); n > 0 {
		t.Errorf("%d executions", n)
	}
}

// Kafka would keep such a reassignment in flight, and delete the replica when nobody looks.
func TestRemovingReplicasWaitsUntilTheRemainingReplicasAreInSync(t *testing.T) {
	e := newEngine(t, 3)
	e.topic("t", gb, []int32{0, 1, 2}, []int32{0, 1, 2})
	e.topic("other", gb, []int32{2, 0})
	e.kafka.Kill(0)
	e.kafka.Kill(1)
	e.kafka.Step(time.Minute)
	session := e.begin("t", 2)
	e.begin("other", 1)
	e.turns(20)
	e.wantReplicas("other", []int32{2})
	e.wantProgress("t", session, replicationfactor.Waiting, "partition 0: broker ", "would keep a replica, but is down")
	if _, free := e.locks.Acquire(e.clusterID(), aRebalance); !free {
		t.Error("nobody else can move replicas")
	}
	e.locks.Release(e.clusterID(), aRebalance)
	e.kafka.Start(1)
	e.turns(0)
	e.wantReplicas("t", []int32{1, 2}, []int32{1, 2})
}

func TestNoReplicaIsRemovedWhenStaleMetadataShowsAnExtraReplica(t *testing.T) {
	for name, onDisk := range map[string]bool{"the old replica is deleted": false, "the old replica is still on its disk": true} {
		t.Run(name, func(t *testing.T) {
			all := brokers(4)
			for i := range all {
				all[i].Rack = ""
			}
			e := newEngineOn(t, simulated.Options{Brokers: all, Behind: 10 * time.Second})
			e.topic("t", 30*gb, []int32{0, 1, 2})
			e.kafka.Step(time.Minute)
			old, err := e.kafka.Replicas(t.Context(), 2)
			if err != nil {
				t.Fatal(err)
			}
			e.reassign("t", 0, 1, 3)
			for len(e.partitionsOf("t")[0].Adding) > 0 {
				e.kafka.Step(time.Second)
			}
			if onDisk {
				e.kafka.disks = map[int32][]observed.LogDir{2: old}
			}
			if p := e.partitionsOf("t")[0]; len(p.Replicas) != 4 {
				t.Fatalf("the brokers are not behind: %+v", p)
			}
			e.wantWrites(0, func() { e.begin("t", 3); e.turns(0) })
			e.wantReplicas("t", []int32{0, 1, 3})
		})
	}
}

func TestFactorDecreaseWaitsBrieflyForAnOutOfSyncReplicaAndThenRemovesIt(t *testing.T) {
	e := newEngine(t, 3)
	e.topic("t", gb, []int32{0, 1, 2})
	e.kafka.reading = func(all []observed.Partition) []observed.Partition {
		all[0].InSync = []int32{0, 2}
		return all
	}
	session := e.begin("t", 2)
	e.turns(2)
	e.wantProgress("t", session, replicationfactor.Waiting, "a replica is out of sync", "for 30s")
	e.turns(0)
	e.wantReplicas("t", []int32{0, 2})
}

func TestFactorChangeWritesNothingWhileTheReplicaAssignmentInMetadataIsStale(t *testing.T) {
	for name, tc := range map[string]struct {
		shown  []int32
		factor int16
		// everyOther reading is old; else all are.
		everyOther bool
		says       string
	}{
		"a raise would delete a replica that is not shown": {shown: []int32{0}, factor: 2, says: "has a replica that the metadata does not list"},
		"so would a lower factor":                          {shown: []int32{0, 1}, factor: 1, says: "broker 2 has a replica that the metadata does not list"},
		"the brokers disagree":                             {shown: []int32{1, 0, 2}, factor: 1, everyOther: true, says: "two readings of its replicas differ"},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEngine(t, 3)
			e.topic("t", gb, []int32{0, 1, 2})
			old := false
			e.kafka.reading = func(all []observed.Partition) []observed.Partition {
				if old = !old; old || !tc.everyOther {
					all[0].Replicas, all[0].InSync = tc.shown, tc.shown
				}
				return all
			}
			e.wantWrites(0, func() { e.begin("t", tc.factor); e.turns(1) })
			if p := e.poll("t", e.followed["t"]); !strings.Contains(p.Message, tc.says) {
				t.Errorf("%+v does not say %q", p, tc.says)
			}
		})
	}
}

func TestLoweringTheReplicationFactorWaitsForARebalanceOrAnExternalReassignment(t *testing.T) {
	for says, begin := range map[string]func(*engine) (end func()){
		"waiting for " + aRebalance: func(e *engine) func() {
			e.locks.Acquire(e.clusterID(), aRebalance)
			return func() { e.locks.Release(e.clusterID(), aRebalance) }
		},
		"somebody else is reassigning partitions, such as other-0": func(e *engine) func() {
			e.reassign("other", 1)
			return func() {}
		},
	} {
		e := newEngine(t, 3)
		e.topic("other", 300*gb, []int32{0})
		e.topic("t", gb, []int32{0, 1, 2})
		end := begin(e)
		e.wantWrites(0, func() { e.begin("t", 1); e.turns(4) })
		e.wantProgress("t", e.followed["t"], replicationfactor.Waiting, says)
		end()
		e.turns(0)
		e.wantFactor("t", 1)
	}
}

func TestRemovingReplicasDoesNotWaitForGrowingTopicsOrStuckReassignments(t *testing.T) {
	e := newEngine(t, 4)
	e.topic("stuck", gb, []int32{0})
	e.topic("large", 300*gb, []int32{0})
	e.topic("t", gb, []int32{0, 1, 2})
	e.kafka.Kill(3)
	e.kafka.Step(time.Minute)
	e.begin("large", 2)
	e.turns(3)
	e.reassign("stuck", 3)
	e.begin("t", 1)
	e.turns(1)
	e.wantFactor("t", 1)
}

func TestNoReplicaIsRemovedIfTheUserRevertsDuringPlanning(t *testing.T) {
	e := newEngine(t, 3)
	e.topic("t", gb, []int32{0, 1, 2})
	e.begin("t", 1)
	e.kafka.reading = func(all []observed.Partition) []observed.Partition { e.Withdraw("t"); return all }
	e.turns(0)
	e.wantFactor("t", 3)
}

func TestTopicWithTooManyReplicasInOnePartitionAndTooFewInAnotherReachesItsFactor(t *testing.T) {
	e := newEngine(t, 3)
	e.topic("t", gb, []int32{0, 1, 2}, []int32{1})
	session := e.begin("t", 2)
	e.turns(0)
	e.wantProgress("t", session, replicationfactor.Done)
	e.wantFactor("t", 2)
}

func TestFailedReplicaRemovalIsReportedAndRetried(t *testing.T) {
	e := newEngine(t, 3)
	e.topic("t", gb, []int32{0, 1, 2})
	e.kafka.Fail(func(c simulated.Call) simulated.Fault {
		if c.Name == "Reassign" {
			return simulated.Fault{Err: errors.New("needs ALTER on the cluster")}
		}
		return simulated.Fault{}
	})
	session := e.begin("t", 1)
	e.turns(3)
	e.wantProgress("t", session, replicationfactor.Waiting, "needs ALTER on the cluster")
	e.kafka.Fail(nil)
	e.turns(0)
	e.wantFactor("t", 1)
}

// Running brokers answer in turn, so some readings are from before the first change.
func TestNewReplicasAreKeptWhenOneBrokerHasStaleMetadata(t *testing.T) {
	e := newEngine(t, 4)
	e.topic("t", gb, []int32{0})
	e.kafka.Step(time.Minute)
	e.kafka.Cordon(3, "*")
	e.kafka.Stick(3, true)
	for range 100 { // it is requested again and again
		e.change("t", 3)
		e.turns(1)
		e.kafka.Step(5 * time.Second)
	}
	if p := e.kafka.Assigned()[0]; len(p.InSync) != 3 || e.kafka.Copied() != 2*gb {
		t.Errorf("%+v after %d GB were copied, want 3 replicas after 2", p, e.kafka.Copied()/gb)
	}
}
