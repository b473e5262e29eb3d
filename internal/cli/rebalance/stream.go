package rebalance

import (
	"cmp"
	"errors"
	"io"
	"slices"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Stream writes the output of `sluice rebalance -o jsonl`, which is one JSON object per line: plans, progress updates, and a
// final result line. A nil Stream writes nothing.
type Stream struct {
	out io.Writer
	// result is the final line. Setters such as setMessage fill it in while the command runs, and End writes it.
	result resultLine
}

// NewStream returns a Stream that has to be ended with End.
func NewStream(out io.Writer) *Stream { return &Stream{out: out} }

type planLine struct {
	Type string `json:"type"`
	// Resumed is true if the plan was saved by an interrupted rebalance. Plan then still includes the steps that are already
	// done.
	Resumed  bool               `json:"resumed"`
	Warnings []string           `json:"warnings,omitempty"`
	Plan     *proposal.Proposal `json:"plan"`
}

type progressLine struct {
	Type           string     `json:"type"`
	Partitions     int        `json:"partitions"`
	Finished       int        `json:"finished"`
	InFlight       int        `json:"inFlight"`
	Skipped        int        `json:"skipped"`
	Bytes          int64      `json:"bytes"`
	Copied         int64      `json:"copied"`
	BytesPerSecond int64      `json:"bytesPerSecond"`
	SecondsLeft    int64      `json:"secondsLeft"`
	Waits          []waitItem `json:"waits,omitempty"`
}

type waitItem struct {
	Reason     string `json:"reason"`
	Message    string `json:"message"`
	Partitions int    `json:"partitions"`
}

type resultLine struct {
	Type         string              `json:"type"`
	Outcome      string              `json:"outcome"`
	ExitCode     int                 `json:"exitCode"`
	Message      string              `json:"message"`
	Warnings     []string            `json:"warnings,omitempty"`
	Skipped      []placement.LeftOut `json:"skipped,omitempty"`
	PlanFile     string              `json:"planFile,omitempty"`
	RollbackFile string              `json:"rollbackFile,omitempty"`
}

// Outcomes of a command.
const (
	outcomeComplete   = "complete"
	outcomePlanned    = "planned"
	outcomeIncomplete = "incomplete"
	outcomeStopped    = "stopped"
	outcomeFailed     = "failed"
)

func (s *Stream) write(line any) error { return words.WriteJSON(s.out, line, "") }

func (s *Stream) writePlan(p *proposal.Proposal, resumed bool) error {
	if s == nil {
		return nil
	}
	return s.write(planLine{Type: "plan", Resumed: resumed, Warnings: p.Warnings(), Plan: p})
}

func (s *Stream) writeProgress(p executor.Progress) {
	if s == nil {
		return
	}
	line := progressLine{
		Type: "progress", Partitions: p.Partitions, Finished: p.Finished, InFlight: p.InFlight, Skipped: p.Skipped,
		Bytes: p.Bytes, Copied: p.Copied, BytesPerSecond: p.Rate, SecondsLeft: int64(p.Left.Seconds()),
	}
	for _, w := range p.Waits {
		line.Waits = append(line.Waits, waitItem{Reason: w.Reason, Message: w.Message, Partitions: w.Partitions})
	}
	_ = s.write(line) // a closed output pipe must not stop the rebalance
	if p.State != executor.Running {
		s.result.Skipped = append(s.result.Skipped, p.SkippedSteps...)
	}
}

// updateResult changes the result that End writes.
func (s *Stream) updateResult(change func(*resultLine)) {
	if s != nil {
		change(&s.result)
	}
}

func (s *Stream) setRollbackFile(path string) {
	s.updateResult(func(r *resultLine) { r.RollbackFile = path })
}

// setPlanFile records the path of the saved plan, from which running the same command again continues the rebalance.
func (s *Stream) setPlanFile(path string) { s.updateResult(func(r *resultLine) { r.PlanFile = path }) }

// setSuccessOutcome sets the outcome that End reports if the command returns no error. Dry runs and --stop call it, because the
// default outcome, "complete", would wrongly say that all replicas have been moved.
func (s *Stream) setSuccessOutcome(outcome string) {
	s.updateResult(func(r *resultLine) { r.Outcome = outcome })
}

func (s *Stream) setMessage(text string) { s.updateResult(func(r *resultLine) { r.Message = text }) }

func (s *Stream) addWarning(text string) {
	s.updateResult(func(r *resultLine) {
		if !slices.Contains(r.Warnings, text) {
			r.Warnings = append(r.Warnings, text)
		}
	})
}

// End writes the result line. err is the error that the command has returned, and determines the outcome and the exit code.
func (s *Stream) End(err error) {
	if s == nil {
		return
	}
	r := s.result
	switch r.Type = "result"; {
	case err == nil && r.Outcome == outcomePlanned:
		r.Message = "The plan can do everything that was asked for. Nothing was moved."
	case err == nil:
		r.Outcome = cmp.Or(r.Outcome, outcomeComplete)
		r.Message = cmp.Or(r.Message, "Nothing had to move.")
	case errors.Is(err, errStopped):
		r.Outcome, r.ExitCode, r.Message = outcomeStopped, 1, cmp.Or(r.Message, "The rebalance was stopped.")
	case errors.Is(err, ErrIncomplete):
		r.Outcome, r.ExitCode = outcomeIncomplete, 1
		r.Message = cmp.Or(r.Message, "The plan cannot do everything that was asked for. Nothing was moved.")
	default:
		r.Outcome, r.ExitCode, r.Message = outcomeFailed, 2, err.Error()
	}
	_ = s.write(r) // if this write fails, the exit code still tells the outcome
}
