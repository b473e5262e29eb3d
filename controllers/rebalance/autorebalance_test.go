package rebalance

import (
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// Brokers 4 and 5 are replaced in one apply, and the new ones start one after the other.
func TestReplacingANodePoolCopiesEachReplicaOnceWithinItsZone(t *testing.T) {
	t.Parallel()
	zones, none := []string{"a", "b", "c"}, []string{"", "", ""}
	for name, tc := range map[string]struct {
		racks []string
		added []int32
		// The new pool is applied after gap, and its brokers start late.
		gap, late time.Duration
	}{
		"as many brokers":               {racks: zones, added: []int32{6, 7}, late: time.Minute},
		"each needs a Kubernetes node":  {racks: zones, added: []int32{6, 7}, late: 6 * time.Minute},
		"the old pool is applied first": {racks: zones, added: []int32{6, 7}, gap: 30 * time.Second, late: time.Minute},
		"more brokers":                  {racks: zones, added: []int32{6, 7, 8}, late: time.Minute},
		"fewer brokers":                 {racks: zones, added: []int32{6}, late: time.Minute},
		"without racks":                 {racks: none, added: []int32{6, 7}, late: time.Minute},
		"without racks, more brokers":   {racks: none, added: []int32{6, 7, 8, 9}, late: time.Minute},
		"without racks, fewer brokers":  {racks: none, added: []int32{6}, late: time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newScaledEnv(t)
			e.spreadOver(tc.racks...)
			e.follow(e.env)
			racks := e.fewestRacks
			e.staying = []int32{0, 1, 2, 3, 4, 5}
			e.want(0, 1, 2, 3)
			e.runFor(tc.gap)
			e.want(append([]int32{0, 1, 2, 3}, tc.added...)...)
			for _, id := range tc.added {
				e.runFor(tc.late)
				e.wantSaid("Removing brokers 4, 5: waiting for new brokers")
				e.kafka.Add(simulated.Broker{ID: id, Rack: tc.racks[2]})
			}
			e.runToTheEnd()
			if e.fewestRacks != racks {
				t.Errorf("a partition was in %d of %d racks", e.fewestRacks, racks)
			}
			if twice := e.detours(); len(twice) > 0 {
				t.Errorf("copied twice: %q; Events %q", twice, e.notes)
			}
			for _, id := range tc.added {
				if e.held(id) < 12 {
					t.Errorf("broker %d has %d replicas", id, e.held(id))
				}
			}
		})
	}
}

func TestLeavingBrokersAreNotEmptiedUntilAReplacementStartsInTheirZone(t *testing.T) {
	t.Parallel()
	e := newScaledEnv(t)
	e.spreadOver("a", "b", "c")
	e.staying = []int32{0, 1, 2, 3, 4, 5}
	e.want(0, 1, 2, 3, 6, 7)
	e.runFor(time.Hour)
	e.wantSaid("RebalanceAwaitsBrokers", `rack "c"`, "broker 6 is not registered")
	if e.kafka.Copied() > 0 {
		t.Fatalf("%d bytes were copied", e.kafka.Copied())
	}
	// One of them is enough for the zone.
	e.kafka.Add(simulated.Broker{ID: 6, Rack: "c"})
	e.runUntil("the old brokers are gone", func() bool { return len(e.removing) == 0 })
	e.kafka.Add(simulated.Broker{ID: 7, Rack: "c"})
	e.runToTheEnd()
	if e.fewestRacks != 3 || e.held(7) < 12 {
		t.Errorf("a partition was in %d racks, and broker 7 has %d replicas", e.fewestRacks, e.held(7))
	}
}

func TestScaleDownIsPlannedAgainToUseABrokerThatIsAddedMeanwhile(t *testing.T) {
	t.Parallel()
	e := newScaledEnv(t)
	e.want(1, 2)
	e.runUntil("replicas move", func() bool { return e.kafka.Copied() > 0 })
	e.want(1, 2, 3)
	e.runFor(time.Minute)
	if _, inFlight := e.replicas(0); inFlight > 0 {
		t.Errorf("%d partitions are moved by a plan without broker 3", inFlight)
	}
	e.kafka.Add(simulated.Broker{ID: 3})
	e.runUntil("broker 0 is empty", func() bool { return e.held(0) == 0 })
	if e.held(3) == 0 {
		t.Error("broker 3 got none of its replicas")
	}
}

func TestScaleDownBlockedByFullDisksOrACordonReportsTheCauseAndIsRetried(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		block, unblock func(*scaledEnv)
		says           string
	}{
		"the other disks are too full": {
			block:   func(e *scaledEnv) { e.kafka.Fill(2, "/data", simulated.DefaultDisk*78/100) },
			unblock: func(e *scaledEnv) { e.kafka.Add(simulated.Broker{ID: 3}); e.want(1, 2, 3) },
			says:    "too full",
		},
		"a broker that stays is cordoned": {
			block:   func(e *scaledEnv) { e.byHand = []int32{1} },
			unblock: func(e *scaledEnv) { e.byHand = nil },
			says:    "cordoned",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newScaledEnv(t)
			tc.block(e)
			e.want(1, 2)
			e.runUntil("it has failed", func() bool { return e.last.Warning.Reason == autorebalance.ReasonFailed })
			before := e.created
			e.runUntil("it was tried three more times", func() bool {
				e.wantSaid("RebalanceFailed", tc.says)
				return e.created == before+3
			})
			tc.unblock(e)
			e.runToTheEnd()
			if e.says() != "" {
				t.Errorf("it still says %q", e.says())
			}
		})
	}
}

func TestScaleDownNamesTheRebalanceThatItWaitsFor(t *testing.T) {
	t.Parallel()
	e := newScaledEnv(t, newRebalance("even", approved, "true"))
	e.edit("even", func(r *apiv1.KafkaRebalance) { r.Spec.ReplicationThrottle = 1_000_000 })
	e.kafka.Add(simulated.Broker{ID: 3})
	e.untilInFlight("even")
	e.staying = []int32{0, 1, 2, 3}
	e.kafka.Add(simulated.Broker{ID: 4})
	e.kafka.Create("small", [][]int32{{4, 0}}, 1000)
	e.removing = []int32{4}
	e.runFor(time.Minute)
	e.wantSaid("Removing broker 4", "KafkaRebalance kafka/even")
}

func TestBrokerThatDiesDuringARebalanceCanBeScaledAway(t *testing.T) {
	t.Parallel()
	e := newScaledEnv(t, newRebalance("even", approved, "true"))
	e.kafka.Add(simulated.Broker{ID: 3})
	e.kafka.Create("small", [][]int32{{0, 3}}, 1000)
	e.untilInFlight("even")
	e.kafka.Kill(3)
	e.kafka.Step(time.Minute)
	e.removing = []int32{3}
	e.runToTheEnd()
	if e.held(3) > 0 {
		t.Errorf("broker 3 has %d replicas", e.held(3))
	}
}

func TestNewBrokerIsStillRebalancedAfterANewTopicPutsReplicasOnIt(t *testing.T) {
	t.Parallel()
	for name, hinder := range map[string]func(*scaledEnv){
		"a broker of each partition is cordoned": func(e *scaledEnv) {
			e.byHand = []int32{1}
			e.runFor(5 * time.Minute)
			e.wantSaid("RebalanceFailed", "broker 2")
			e.byHand = nil
		},
		"it restarts while the plan is made": func(e *scaledEnv) {
			e.reconcileCluster()
			e.kafka.Kill(2)
			e.runFor(30 * time.Second)
			e.kafka.Start(2)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newScaledEnv(t)
			e.kafka.Create("new", [][]int32{{2, 0}}, 1000)
			e.gained = []int32{2}
			hinder(e)
			e.runToTheEnd()
			if e.held(2) < 15 {
				t.Errorf("broker 2 has %d replicas; Events %q", e.held(2), e.notes)
			}
		})
	}
}

func TestBrokerIsRefilledAfterItsScaleDownIsCanceled(t *testing.T) {
	t.Parallel()
	for name, when := range map[string]func(*scaledEnv) bool{
		"late in the removal": func(e *scaledEnv) bool { return e.held(0) <= 8 },
		"when it is empty":    func(e *scaledEnv) bool { return e.held(0) == 0 },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newScaledEnv(t)
			e.want(1, 2)
			e.runUntil(name, func() bool { return when(e) })
			e.want(0, 1, 2)
			e.runToTheEnd()
			if e.held(0) < 15 || slices.ContainsFunc(e.notes, func(note string) bool { return strings.Contains(note, "could not") }) {
				t.Errorf("broker 0 has %d replicas; Events %q", e.held(0), e.notes)
			}
		})
	}
}

func TestAutomaticRebalanceWaitsAnHourAfterAUsersRebalance(t *testing.T) {
	t.Parallel()
	e := newScaledEnv(t, newRemoval("drain", 0))
	e.resource.Annotations[apiv1.AnnotationAutoRebalance] = "imbalance"
	e.runUntil("broker 0 is empty", func() bool { return e.get("drain").State() == apiv1.RebalanceReady })
	e.round()
	e.must(e.store.Delete(e.user(), e.get("drain")))
	e.runFor(55 * time.Minute)
	if e.created > 0 {
		t.Fatalf("Events %q", e.notes)
	}
	e.byHand = []int32{0}
	e.runFor(10 * time.Minute)
	if e.created > 0 {
		t.Fatalf("for a cordoned broker: %q", e.notes)
	}
	e.byHand = nil
	e.runUntil("it is balanced", func() bool { return e.held(0) > 0 })
}
