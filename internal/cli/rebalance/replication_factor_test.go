package rebalance_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

const factorChanged = "has the requested replication factor"

func factorChange(factor int16, topics ...string) rebalance.Options {
	return rebalance.Options{
		Operation:         placement.Operation{Mode: placement.ChangeReplicationFactor, Scope: placement.Scope{Topics: topics}},
		ReplicationFactor: factor, Yes: true,
	}
}

// assignment returns the replicas of each partition of a topic.
func (w *world) assignment(topic string) (out [][]int32) {
	for _, p := range w.partitions() {
		if p.Topic == topic {
			out = append(out, p.Replicas)
		}
	}
	return out
}

func (w *world) hasAssignment(topic string, want ...[]int32) {
	w.Helper()
	if got := w.assignment(topic); !slices.EqualFunc(got, want, slices.Equal) {
		w.Errorf("topic %s is on %v, want %v", topic, got, want)
	}
}

func (w *world) hasFactor(topic string, want int) {
	w.Helper()
	for _, p := range w.partitions() {
		if p.Topic == topic && (len(p.Replicas) != want || len(p.InSync) != want || p.Reassigning()) {
			w.Errorf("%s-%d does not have %d replicas in sync: %+v", topic, p.ID, want, p)
		}
	}
}

func (w *world) undamaged() {
	w.Helper()
	if damage := w.kafka.Damage(); damage.LostRecords > 0 || len(damage.ByCalls) > 0 {
		w.Errorf("%+v", damage)
	}
}

func TestReplicationFactorOfSelectedTopicsCanBeRaisedOrLoweredAndRolledBack(t *testing.T) {
	for name, factor := range map[string]int16{"raised": 4, "lowered": 1} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.create("__consumer_offsets", 6)
			w.create("a.b", 1)
			w.create("a-b", 1)
			before := w.assignment("__consumer_offsets")

			w.ends(factorChange(factor, "__consumer_offsets", "a.b"), nil, factorChanged)
			w.hasFactor("__consumer_offsets", int(factor))
			w.hasFactor("a.b", int(factor))
			w.hasFactor("a-b", 2)
			w.hasFactor("orders", 2)
			w.throttled()
			w.hasPlan(false)

			files, _ := filepath.Glob(filepath.Join(filepath.Dir(w.file), "sluice-rollback-*.json"))
			if len(files) != 1 {
				t.Fatalf("rollback files: %v", files)
			}
			w.ends(rebalance.Options{Execute: files[0], Yes: true}, nil)
			w.hasAssignment("__consumer_offsets", before...)
			w.atRest()
			w.undamaged()
		})
	}
}

func TestNewReplicasGoToAnotherRackAndNotToExcludedBrokers(t *testing.T) {
	w := newWorld(t)
	w.kafka.Add(simulated.Broker{ID: 4, Rack: "0"})
	w.kafka.Create("single", [][]int32{{0}, {0}, {0}}, gb)
	opts := factorChange(2, "single")
	opts.Operation.Scope.ExcludedBrokers = []int32{1, 3}
	w.ends(opts, nil, factorChanged)
	w.hasAssignment("single", []int32{0, 2}, []int32{0, 2}, []int32{0, 2})
}

func TestInterruptedReplicationFactorChangeResumesOnlyWithTheSameFactor(t *testing.T) {
	w := newWorld(t)
	opts := factorChange(3, "ord.*")
	opts.Throttle = gb / 100
	w.waits = 3
	w.ends(opts, rebalance.ErrIncomplete, "Run the same command again to continue")
	w.throttled()

	w.fails(factorChange(4, "ord.*"), "change the replication factor of topics ord.* to 3")
	w.kafka.Configure("orders", simulated.TopicConfig{MinInSync: 4})
	w.fails(opts, "below min.insync.replicas")
	w.kafka.Configure("orders", simulated.TopicConfig{})
	w.ends(opts, nil, "Continuing", factorChanged)
	w.hasFactor("orders", 3)
	w.throttled()
}

func TestPlanSavedByADryRunChangesTheReplicationFactorWhenExecuted(t *testing.T) {
	w := newWorld(t)
	opts := factorChange(3, "orders")
	opts.Yes, opts.DryRun, opts.Output = false, true, rebalance.FormatJSON
	w.ends(opts, nil)
	if n := w.kafka.Writes(); n > 0 {
		t.Errorf("a dry run made %d writes", n)
	}
	w.ends(w.executionOfOutput(), nil, factorChanged)
	w.hasFactor("orders", 3)
}

// executionOfOutput returns the options that run the plan that the last command has printed.
func (w *world) executionOfOutput() rebalance.Options {
	w.Helper()
	file := filepath.Join(w.TempDir(), "reviewed.json")
	if err := os.WriteFile(file, w.out.Bytes(), 0o600); err != nil {
		w.Fatal(err)
	}
	return rebalance.Options{Execute: file, Yes: true}
}

func TestUnsafeOrImpossibleReplicationFactorIsRefused(t *testing.T) {
	minInSync := func(n int) func(*world) {
		return func(w *world) { w.kafka.Configure("t", simulated.TopicConfig{MinInSync: n}) }
	}
	for name, c := range map[string]struct {
		prepare func(*world)
		factor  int16
		want    string
	}{
		"lowered below the minimum":      {minInSync(3), 2, `below min.insync.replicas of topic "t", which is 3`},
		"raised, but not to the minimum": {minInSync(5), 4, "below min.insync.replicas"},
		"more than there are brokers":    {func(*world) {}, 5, "the cluster has 4"},
		"more than there are running":    {func(w *world) { w.lose(3) }, 4, "only 3 of 4 can take replicas (down, cordoned or excluded: broker 3)"},
		"too few replicas are in sync":   {func(w *world) { w.lose(1, 2) }, 2, "which is not in sync"},
		"the minimum is raised during the question": {func(w *world) {
			w.duringQuestion = func() { minInSync(3)(w) }
		}, 2, "below min.insync.replicas"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.kafka.Create("t", [][]int32{{0, 1, 2}}, gb)
			w.answers, w.canAnswer = "y\n", true
			c.prepare(w)
			opts := factorChange(c.factor, "t")
			opts.Yes = false
			w.fails(opts, c.want)
			if n := w.kafka.Writes(); n > 0 {
				t.Errorf("%d writes", n)
			}
		})
	}
}

func TestRebalanceWarnsThatWritesFailUntilNewReplicasSatisfyMinISR(t *testing.T) {
	w := newWorld(t)
	w.kafka.Create("single", [][]int32{{0}}, gb)
	w.kafka.Configure("single", simulated.TopicConfig{MinInSync: 2})
	w.ends(factorChange(2, "single"), nil, "writes with acks=all fail", "a rollback is refused", factorChanged)
	w.hasFactor("single", 2)
}

func TestLoweringTheReplicationFactorRemovesTheReplicaThatIsDown(t *testing.T) {
	w := newWorld(t)
	w.kafka.Create("t", [][]int32{{3, 0, 1}}, gb)
	w.kafka.Configure("t", simulated.TopicConfig{MinInSync: 2})
	w.lose(3)
	w.ends(factorChange(2, "t"), nil, factorChanged)
	w.hasAssignment("t", []int32{0, 1})
	w.undamaged()
}

func TestLoweringTheReplicationFactorWaitsIfARemainingReplicaDies(t *testing.T) {
	w := newWorld(t)
	w.kafka.Create("t", [][]int32{{0, 1, 2}}, gb)
	w.kafka.Configure("t", simulated.TopicConfig{MinInSync: 2})
	w.afterPlan = func() { w.kafka.Kill(0) }
	w.waits = 20
	w.ends(factorChange(2, "t"), rebalance.ErrIncomplete, "is not deleted")
	w.hasAssignment("t", []int32{0, 1, 2})
	w.undamaged()
}
