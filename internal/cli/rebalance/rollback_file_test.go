package rebalance_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

func (w *world) rollbacks() []string {
	w.Helper()
	files, err := filepath.Glob(filepath.Join(filepath.Dir(w.file), "*rollback*"))
	if err != nil {
		w.Fatal(err)
	}
	return files
}

// rollback wants exactly one file.
func (w *world) rollback() string {
	w.Helper()
	files := w.rollbacks()
	if len(files) != 1 {
		w.Fatalf("files that roll back: %v", files)
	}
	return files[0]
}

func TestRollbackFileIsWrittenBeforeTheFirstChangeToKafka(t *testing.T) {
	w := newWorld(t)
	w.kafka.Fail(func(c simulated.Call) simulated.Fault {
		if c.Write == 1 {
			w.rollback()
		}
		return simulated.Fault{}
	})
	w.ends(removal(1), nil)
	if !w.said("--execute " + w.rollback()) {
		t.Error("it does not say how to roll back")
	}
}

func TestRollbackFileCoversAllPlansOfAResumedRebalance(t *testing.T) {
	w := newWorld(t)
	before := w.layout()
	w.stopWhen(removal(1), func() bool { return w.on(1) < 15 })
	w.kafka.Create("new", [][]int32{{1, 0}, {2, 1}}, 50*gb)
	before["new-0"], before["new-1"] = "[1 0]", "[2 1]"
	w.stopWhen(removal(1), func() bool { return w.said("2 partitions to change") })
	w.ends(removal(1), nil, "Continuing", "--execute "+w.rollback())
	w.ends(executing(w.rollback()), nil, stepsShow)
	w.hasLayout(before)
}

func TestRollbackOfInterruptedRebalanceIsRefusedUntilTheUserRunsStop(t *testing.T) {
	w := newWorld(t)
	before := w.layout()
	w.stopWhen(removal(1), func() bool { return w.on(1) < 15 })
	w.fails(executing(w.rollback()), "end it with --stop")
	w.ends(rebalance.Options{Stop: true}, nil, "--execute "+w.rollback())
	w.ends(executing(w.rollback()), nil, stepsShow)
	w.hasLayout(before)
}

func TestTwoRebalancesSaveTheirPreviousAssignmentsInSeparateFiles(t *testing.T) {
	w := newWorld(t)
	w.ends(removal(1), nil)
	first := w.rollback()
	// It begins in the same millisecond.
	other := newWorld(t)
	other.file = w.file
	other.ends(removal(2), nil)
	if files := w.rollbacks(); len(files) != 2 || !other.said(files[1]) {
		t.Errorf("files: %v", files)
	}
	w.ends(executing(first), nil)
	w.hasLayout(newWorld(t).layout())
}

func TestNothingMovesIfTheRollbackFileCannotBeWritten(t *testing.T) {
	w := newWorld(t)
	w.file = filepath.Join(w.file, "missing", "plan")
	w.writesNothing(func() { w.fails(removal(1), "give --plan a file") })

	w = newWorld(t)
	w.stopWhen(removal(1), func() bool { return true })
	if err := os.WriteFile(w.rollback(), []byte("{ edited"), 0o600); err != nil {
		t.Fatal(err)
	}
	w.writesNothing(func() { w.fails(removal(1), "repair or rename it") })
}

// Earlier releases wrote none.
func TestResumedRebalanceWritesARollbackFileIfItIsMissing(t *testing.T) {
	w := newWorld(t)
	before := w.layout()
	w.stopWhen(removal(1), func() bool { return w.on(1) < 15 })
	if err := os.Remove(w.rollback()); err != nil {
		t.Fatal(err)
	}
	w.ends(removal(1), nil)
	w.ends(executing(w.rollback()), nil)
	w.hasLayout(before)
}

func TestRollbackSkipsDeletedTopics(t *testing.T) {
	for name, change := range map[string]func(*world){
		"deleted":                          func(*world) {},
		"re-created with fewer partitions": func(w *world) { w.kafka.Create("scratch", [][]int32{{3, 2, 0}}, gb) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.create("scratch", 3)
			before := w.assignment("orders")
			w.ends(removal(1), nil)
			w.kafka.Delete("scratch")
			change(w)
			scratch, opts := w.assignment("scratch"), executing(w.rollback())
			w.stopWhen(opts, func() bool { return true })
			w.ends(opts, nil, "Warning: the rollback skips", "topic scratch", stepsShow)
			w.hasAssignment("orders", before...)
			w.hasAssignment("scratch", scratch...)
		})
	}
}

func TestMissingTopicIsSkippedOnlyIfItIsDeletedAndTheFileIsARollbackOfThisCluster(t *testing.T) {
	w := newWorld(t)
	w.ends(removal(1), nil)
	w.kafka.Hide("orders", true)
	w.fails(executing(w.rollback()), "may not describe it")
	w.kafka.Hide("orders", false)
	w.kafka.Delete("orders")
	w.writesNothing(func() { w.ends(executing(w.rollback()), nil, "the rollback skips") })
	for _, name := range []string{"mine.json", "sluice-rollback-other-20260504T030201.000Z.json"} {
		path := filepath.Join(t.TempDir(), name)
		if err := os.Link(w.rollback(), path); err != nil {
			t.Fatal(err)
		}
		w.fails(executing(path), "there is no such topic")
	}
}

func TestRollbackCommandsFirstLowerAMinISRThatWouldBlockTheRollback(t *testing.T) {
	w := newWorld(t)
	w.kafka.Create("single", [][]int32{{0}}, gb)
	w.kafka.Configure("single", simulated.TopicConfig{MinInSync: 2})
	w.ends(factorChange(3, "single|orders"), nil, "run: kafka-configs.sh --alter --topic=single --add-config min.insync.replicas=1 rebalance --execute")
}
