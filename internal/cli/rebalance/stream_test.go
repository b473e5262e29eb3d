package rebalance_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

type line struct {
	Type, Outcome, Message, PlanFile, RollbackFile string
	ExitCode, Finished                             int
	Copied                                         int64
	Resumed                                        bool
	Plan                                           *proposal.Proposal
}

// streams runs the command, and wants types of lines in this order, each once or more often, and a result.
func (w *world) streams(opts rebalance.Options, types, outcome string, code int, message string) []line {
	w.Helper()
	opts.Output = rebalance.FormatJSONL
	_ = w.run(opts) // the result says it
	var lines []line
	var got []string
	for text := range strings.Lines(w.out.String()) {
		var l line
		if err := json.Unmarshal([]byte(text), &l); err != nil {
			w.Fatalf("%v: %s", err, text)
		}
		lines, got = append(lines, l), append(got, l.Type)
	}
	if got := strings.Join(slices.Compact(got), " "); got != types {
		w.Fatalf("lines: %s, want %s", got, types)
	}
	if r := lines[len(lines)-1]; r.Outcome != outcome || r.ExitCode != code || !strings.Contains(r.Message, message) {
		w.Errorf("the result is %+v, want %s, %d and %q", r, outcome, code, message)
	}
	return lines
}

func TestJSONLOutputReportsARebalanceThatIsStoppedAndResumed(t *testing.T) {
	w := newWorld(t)
	w.waits = 5
	lines := w.streams(removal(1), "plan progress result", "stopped", 1, "Run the same command again")
	if r := lines[len(lines)-1]; lines[0].Resumed || len(lines[0].Plan.Steps) != 20 || r.PlanFile != w.file || r.RollbackFile != w.rollback() {
		t.Errorf("%+v, %+v", lines[0], r)
	}
	w.kafka.Create("new", [][]int32{{1, 0}}, gb)
	lines = w.streams(removal(1), "plan progress plan progress result", "complete", 0, emptied)
	if last, r := lines[len(lines)-2], lines[len(lines)-1]; !lines[0].Resumed || last.Finished != 1 || last.Copied != gb || r.PlanFile != "" || r.RollbackFile != w.rollback() {
		t.Errorf("%+v, %+v, %+v", lines[0], last, r)
	}
}

func TestJSONLOutputAlwaysEndsWithAResultLine(t *testing.T) {
	w := newWorld(t)
	dry, impossible, asks := removal(1), removal(0, 1, 2), removal(1)
	dry.DryRun, impossible.DryRun, asks.Yes = true, true, false
	w.streams(dry, "plan result", "planned", 0, "Nothing was moved")
	w.streams(impossible, "plan result", "incomplete", 1, "cannot do everything")
	w.streams(removal(7), "result", "failed", 2, "there is no broker 7")
	w.streams(w.given("{}"), "result", "failed", 2, "neither")
	w.streams(asks, "plan result", "failed", 2, "add --yes")
	w.canAnswer = true
	w.streams(asks, "plan result", "incomplete", 1, "Nothing was moved")
	w.streams(removal(3), "plan result", "complete", 0, emptied)
	w.streams(rebalance.Options{Stop: true}, "result", "failed", 2, "nothing to stop")
	w.waits, w.more = 3, 1
	w.streams(removal(1), "plan progress result", "stopped", 1, "Stopped at once")
	w.more = 0
	w.streams(rebalance.Options{Stop: true}, "plan progress result", "stopped", 0, "Stopped for good")
	w.streams(removal(0, 1, 2), "plan result", "incomplete", 1, "Not complete")
}

func TestJSONOutputContainsOnlyThePlan(t *testing.T) {
	w := newWorld(t)
	opts := removal(1)
	opts.Output = rebalance.FormatJSON
	w.stopWhen(opts, func() bool { return true })
	if !json.Valid(w.out.Bytes()) {
		t.Error("the output is not one JSON value")
	}
	if w.ends(opts, nil); w.out.Len() > 0 {
		t.Error("a resumed run prints something")
	}
}
