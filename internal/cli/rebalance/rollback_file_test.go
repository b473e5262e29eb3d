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
