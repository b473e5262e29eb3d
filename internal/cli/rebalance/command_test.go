package rebalance_test

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

func TestBrokerRemovalMovesAllReplicasOffTheBroker(t *testing.T) {
	w := newWorld(t)
	if err := w.run(removal(1)); err != nil {
		t.Fatal(err)
	}
	w.atRest()
	w.hasPlan(false)
	if n := w.on(1); n > 0 {
		t.Errorf("%d replicas are left on broker 1", n)
	}
	for _, want := range []string{"move all replicas off broker 1", "0 bytes of 20 GB copied"} {
		if !strings.Contains(w.out.String()+w.err.String(), want) {
			t.Errorf("%q is missing", want)
		}
	}
}

// A plan that did not fit on the disk leaves an empty file. Nothing was begun with it.
func TestEmptyPlanFileIsIgnored(t *testing.T) {
	w := newWorld(t)
	if err := os.WriteFile(w.file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := w.run(removal(1)); err != nil {
		t.Fatal(err)
	}
	w.hasPlan(false)
}

// What arrives in a log directory while it is emptied is moved too, since its disk will be removed.
func TestDiskRemovalAlsoMovesReplicasThatArriveMidway(t *testing.T) {
	w := newWorld(t)
	w.kafka.Add(simulated.Broker{ID: 4, Rack: "4", LogDirs: []simulated.LogDir{{Path: "/a", Total: 1e12}, {Path: "/b", Total: 1e12}}})
	lists := [][]int32{{4, 0}, {4, 1}, {4, 2}, {4, 0}}
	w.kafka.Create("on-disks", lists, gb)
	w.duringEveryWait = func() {
		w.duringEveryWait = nil
		w.kafka.Create("new", lists, gb)
	}
	if err := w.run(rebalance.Options{Operation: placement.Operation{Mode: placement.RemoveDisks, Disks: map[int32][]string{4: {"/a"}}}, Yes: true}); err != nil {
		t.Fatal(err)
	}
	dirs, err := w.kafka.Replicas(t.Context(), 4)
	if err != nil || dirs[0].Replicas != 0 || dirs[1].Replicas != 8 {
		t.Errorf("%+v, %v", dirs, err)
	}
}

func TestDryRunChangesNothing(t *testing.T) {
	w := newWorld(t)
	opts := removal(1)
	opts.Yes, opts.DryRun = false, true
	if err := w.run(opts); err != nil {
		t.Fatal(err)
	}
	if n := w.kafka.Writes(); n > 0 {
		t.Errorf("%d writes", n)
	}
	w.hasPlan(false)
}

func TestInterruptedRebalanceResumesWhenTheSameCommandIsRunAgain(t *testing.T) {
	w := newWorld(t)
	w.duringEveryWait = func() {
		if w.on(1) < 15 {
			w.stop()
		}
	}
	if err := w.run(removal(1)); !errors.Is(err, rebalance.ErrIncomplete) {
		t.Fatalf("got %v", err)
	}
	w.atRest()
	w.hasPlan(true)
	opts := removal(1)
	opts.DryRun = true
	if err := w.run(opts); err != nil || !strings.Contains(w.err.String(), "Without --dry-run") {
		t.Errorf("%v; it does not say which plan comes next", err)
	}
	left := w.on(1)
	if left == 0 || left == 20 {
		t.Errorf("%d replicas are left on broker 1, so it was not stopped in the middle", left)
	}
	if err := w.run(rebalance.Options{Operation: placement.Operation{Mode: placement.Full}}); err == nil || !strings.Contains(err.Error(), "another rebalance was interrupted") {
		t.Errorf("another one begins: %v", err)
	}
	w.duringEveryWait = nil
	if err := w.run(removal(1)); err != nil {
		t.Fatal(err)
	}
	w.atRest()
	w.hasPlan(false)
	if n := w.on(1); n > 0 {
		t.Errorf("%d replicas are left on broker 1", n)
	}
}

func TestStopFlagCleansUpAfterTheUserPressedCtrlCTwice(t *testing.T) {
	w := newWorld(t)
	w.kafka.Write("orders", 0, 1000)
	w.waits, w.more = 3, 1
	if err := w.run(removal(1)); !errors.Is(err, rebalance.ErrIncomplete) || !strings.Contains(w.err.String(), "Stopped at once") {
		t.Fatalf("got %v", err)
	}
	w.hasPlan(true)
	opts := removal(1)
	opts.Stop = true
	w.more = 0
	if err := w.run(opts); err != nil {
		t.Fatal(err)
	}
	w.atRest()
	w.hasPlan(false)
}

func TestRebalanceIsRefusedWhileAnotherReassignmentIsInFlight(t *testing.T) {
	w := newWorld(t)
	if _, err := w.kafka.Reassign(t.Context(), map[string]map[int32][]int32{"orders": {7: {3, 2}}}); err != nil {
		t.Fatal(err)
	}
	writes := w.kafka.Writes()
	if err := w.run(removal(1)); err == nil || !strings.Contains(err.Error(), "such as orders-7") {
		t.Errorf("got %v", err)
	}
	if w.kafka.Writes() > writes {
		t.Error("it wrote")
	}
	w.hasPlan(false)
}

func TestBrokerRemovalAlsoMovesReplicasThatAreCreatedMidway(t *testing.T) {
	w := newWorld(t)
	w.duringEveryWait = func() {
		if w.duringEveryWait = nil; len(w.partitions()) == 30 {
			w.create("new", 3)
		}
	}
	if err := w.run(removal(1)); err != nil {
		t.Fatal(err)
	}
	if n := w.on(1); n > 0 {
		t.Errorf("%d replicas are left on broker 1", n)
	}
}

func TestRebalancePlansAgainIfATopicIsDeletedMidway(t *testing.T) {
	w := newWorld(t)
	w.create("short-lived", 30)
	w.duringEveryWait = func() {
		w.duringEveryWait = nil
		w.kafka.Delete("short-lived")
	}
	if err := w.run(removal(1)); err != nil {
		t.Fatal(err)
	}
	w.atRest()
	if n := w.on(1); n > 0 {
		t.Errorf("%d replicas are left on broker 1", n)
	}
}

func TestReplicasMoveOnlyAfterConfirmation(t *testing.T) {
	for name, c := range map[string]struct {
		answers   string
		canAnswer bool
		wantErr   string
		moved     bool
	}{
		"yes":       {answers: "y\n", canAnswer: true, moved: true},
		"no":        {answers: "n\n", canAnswer: true, wantErr: rebalance.ErrIncomplete.Error()},
		"return":    {answers: "\n", canAnswer: true, wantErr: rebalance.ErrIncomplete.Error()},
		"no answer": {canAnswer: true, wantErr: rebalance.ErrIncomplete.Error()},
		"nobody":    {answers: "y\n", wantErr: "add --yes"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.answers, w.canAnswer = c.answers, c.canAnswer
			opts := removal(1)
			opts.Yes = false
			err := w.run(opts)
			if c.wantErr == "" && err != nil || c.wantErr != "" && (err == nil || !strings.Contains(err.Error(), c.wantErr)) {
				t.Errorf("got %v", err)
			}
			if moved := w.kafka.Writes() > 0; moved != c.moved {
				t.Errorf("moved: %v", moved)
			}
			w.hasPlan(false)
		})
	}
}

func TestProgressBarFitsTheTerminalWidth(t *testing.T) {
	// The bar itself has 20 columns here. On a narrow terminal it is as short as it has to be:
	// 14 fewer, of 40 columns.
	for columns, most := range map[int]int{40: 54, 80: 80} {
		w := newWorld(t)
		w.columns = columns
		if err := w.run(removal(1)); err != nil {
			t.Fatal(err)
		}
		frames := strings.FieldsFunc(w.err.String(), func(r rune) bool { return r == '\r' || r == '\n' })
		for _, frame := range frames {
			// A path stays on one line, so that it can be copied.
			if n := len([]rune(frame)); n > most && !strings.Contains(frame, " --execute ") {
				t.Errorf("%d columns: %q", n, frame)
			}
		}
		t.Logf("%q", frames[len(frames)/2])
		if !strings.Contains(w.err.String(), "% |") {
			t.Error("there is no bar")
		}
	}
}

func TestRebalanceFailsIfTheUserMayNotReadThrottles(t *testing.T) {
	w := newWorld(t)
	w.kafka.Fail(func(c simulated.Call) (f simulated.Fault) {
		if c.Name == "ThrottleRates" {
			f.Err = simulated.Denied("DESCRIBE_CONFIGS on the cluster")
		}
		return f
	})
	err := w.run(rebalance.Options{Operation: placement.Operation{Mode: placement.Full}, Yes: true})
	if err == nil || errors.Is(err, rebalance.ErrIncomplete) || !strings.Contains(err.Error(), "DESCRIBE_CONFIGS") {
		t.Errorf("got %v", err)
	}
}
