package rebalance_test

import (
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
	"github.com/sluice-kafka/sluice/test/stored"
)

// releasedRollback is the name that the release gave to the rollback file of interrupted.plan.
const releasedRollback = "sluice-rollback-simulated-cluster-1234-20260504T030401.000Z.json"

// releasedWorld is the cluster for which release 0.2.0 made its plans. Broker 0 leads the two busy partitions.
func releasedWorld(t *testing.T) *world {
	w := newWorld(t)
	w.kafka.Delete("orders")
	w.create("orders", 3)
	w.create("clicks", 6)
	w.kafka.Write("clicks", 0, 1_000_000)
	w.kafka.Write("clicks", 3, 100_000)
	w.kafka.Consume("shop", simulated.Group{Topics: []string{"clicks"}})
	return w
}

// releasedTraffic is the command of traffic-plan.json and of interrupted.plan.
func releasedTraffic() rebalance.Options {
	opts := withTraffic(placement.Full)
	opts.Operation.Scope = placement.Scope{
		Topics: []string{"cl.*", "or.*"}, ExcludedTopics: []string{"orders"}, Brokers: []int32{0, 1, 3}, ExcludedBrokers: []int32{2},
	}
	return opts
}

func (w *world) givenByRelease(file string) rebalance.Options {
	w.Helper()
	return w.given(string(stored.Third.File(w, file)))
}

func TestThroughputIsNotMeasuredAgainWhenExecutingAPlanFromAnOlderRelease(t *testing.T) {
	w := releasedWorld(t)
	opts := w.givenByRelease("traffic-plan.json")
	if w.ends(opts, nil); w.said(measuring) {
		t.Error("it has measured again")
	}
	w.prints("measured for 2m")
	w.shows(opts)
}

func TestDemotionPlanFromAnOlderSluiceVersionDemotesTheBroker(t *testing.T) {
	w := releasedWorld(t)
	w.ends(w.givenByRelease("demotion-plan.json"), nil)
	w.leads(1, 0)
	if config, err := w.kafka.DefaultConfig(t.Context()); err != nil || !config.Demotes(1) {
		t.Errorf("broker 1 is not marked as demoted: %v, %v", config, err)
	}
}

func TestRebalanceStartedByAnOlderSluiceVersionCanBeFinishedAndRolledBack(t *testing.T) {
	w := releasedWorld(t)
	before, rollback := w.layout(), filepath.Join(filepath.Dir(w.file), releasedRollback)
	for path, file := range map[string]string{w.file: "interrupted.plan", rollback: releasedRollback} {
		if err := os.WriteFile(path, stored.Third.File(t, file), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if w.ends(releasedTraffic(), nil, "Continuing"); w.said(measuring) || maps.Equal(before, w.layout()) {
		t.Error("it has measured again, or moved nothing")
	}
	if w.rollback() != rollback {
		t.Errorf("the rollback file is %s, want %s", w.rollback(), rollback)
	}
	w.ends(w.givenByRelease(releasedRollback), nil, stepsShow)
	w.hasLayout(before)
}

func TestRollbackFileFromAnOlderSluiceVersionRestoresLogDirectories(t *testing.T) {
	w := newWorld(t)
	w.addTwoDisks()
	before := w.layout()
	w.ends(diskRemoval("/a"), nil)
	w.ends(w.givenByRelease("rollback-log-dirs.json"), nil, stepsShow)
	w.hasLayout(before)
}

func TestPlanFromAnOlderSluiceVersionCancelsTheReassignmentThatItReplaces(t *testing.T) {
	w := newWorld(t)
	w.crawl([]int32{0, 1}, []int32{0, 3}, "0:3")
	w.ends(w.given(string(stored.Fifth.File(t, "replacing-plan.json"))), nil, "Canceling 1 reassignment", emptied)
	w.hasAssignment("big", []int32{0, 1})
	w.atRest()
}

func TestPlanFromAnOlderSluiceVersionChangesTheReplicationFactor(t *testing.T) {
	w := releasedWorld(t)
	opts := w.given(string(stored.Fifth.File(t, "replication-factor-plan.json")))
	w.ends(opts, nil, factorChanged)
	w.shows(opts)
	w.hasFactor("orders", 3)
	w.hasFactor("clicks", 2)
}

func TestReplicationFactorChangeStartedByAnOlderSluiceVersionCanBeFinishedAndRolledBack(t *testing.T) {
	const rollbackName = "sluice-rollback-simulated-cluster-1234-20260504T030201.000Z.json"
	w := releasedWorld(t)
	before, rollback := w.assignment("orders"), filepath.Join(filepath.Dir(w.file), rollbackName)
	for path, file := range map[string]string{w.file: "replication-factor.plan", rollback: rollbackName} {
		if err := os.WriteFile(path, stored.Fifth.File(t, file), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	w.fails(factorChange(4, "ord.*"), "change the replication factor of topics ord.* to 3")
	w.ends(factorChange(3, "ord.*"), nil, "Continuing", factorChanged)
	w.hasFactor("orders", 3)
	if w.rollback() != rollback {
		t.Errorf("the rollback file is %s, want %s", w.rollback(), rollback)
	}
	w.ends(executing(rollback), nil)
	w.hasAssignment("orders", before...)
}

// When the release stopped this run, broker 0 had a throttle rate, which has been removed since.
func TestRunThatAnOlderSluiceVersionStoppedCleanlyDoesNotRestoreItsThrottlesAgain(t *testing.T) {
	for name, finish := range map[string]func(*world){
		"resumed": func(w *world) { w.ends(removal(2), nil, "Continuing", emptied) },
		"ended":   func(w *world) { w.writesNothing(func() { w.ends(stop, nil) }) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			if err := os.WriteFile(w.file, stored.Sixth.File(t, "stopped.plan"), 0o600); err != nil {
				t.Fatal(err)
			}
			finish(w)
			w.throttled()
			w.hasPlan(false)
		})
	}
}
