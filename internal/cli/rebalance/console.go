package rebalance

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/schollz/progressbar/v3"
	"k8s.io/apimachinery/pkg/util/duration"
	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Console holds the input and output streams of the command, which may or may not be a terminal.
type Console struct {
	In       io.Reader
	Out, Err io.Writer
	// Interactive is true if the command is interactive: In is a terminal, so the user can answer the confirmation prompt.
	Interactive bool
	// Columns returns the width of the terminal behind Err. It is nil if Err is not a terminal, and no progress bar is shown
	// then.
	Columns func() int
	// Stream writes to Out if the format is FormatJSONL, and is nil otherwise.
	Stream *Stream
}

func (c Console) say(format string, args ...any) {
	width := proposal.Width
	if c.Columns != nil {
		width = min(width, c.Columns())
	}
	fmt.Fprint(c.Err, proposal.Wrap(fmt.Sprintf(format, args...), width))
}

// confirm asks the user to confirm plan p, which was made from the snapshot plannedFrom. The user may take hours to
// answer, so confirm then reads the cluster again, and returns errPlanOutOfDate if someone else has moved replicas meanwhile.
//
// With --yes it asks nothing, but still checks that no other tool is moving replicas. Refusing here is cheaper than later: once
// two rebalances have both started, each may notice the other and stop.
func (c *Command) confirm(ctx context.Context, plannedFrom *proposal.Snapshot, p *proposal.Proposal) error {
	// Remember the current throttles of all brokers, including newly added ones, so that they are all restored afterward.
	if p.Throttles = plannedFrom.Throttles; c.Options.Yes {
		return c.refuseOtherMoves(ctx, nil)
	}
	if err := c.askForConfirmation(ctx, p); err != nil {
		return err
	}
	after, err := c.observeUnlessOthersMoveReplicas(ctx)
	if err != nil {
		return err
	}
	if !c.onlyChangesLeaders() && hasAssignmentChanged(plannedFrom, after) {
		verb := "made"
		if c.userPlan != nil {
			verb = "checked"
		}
		c.say("Somebody else has moved replicas meanwhile, so the plan is %s again.", verb)
		return errPlanOutOfDate
	}
	// Repeat the safety checks, because the cluster or min.insync.replicas may have changed while the prompt was waiting.
	if p.Throttles = after.Throttles; c.userPlan != nil {
		_, err = c.makeCheckedProposal(ctx, after)
	} else {
		err = c.checkMinInSync(ctx, p.Operation.Factors)
	}
	return err
}

var errCannotAsk = errors.New("cannot ask for confirmation, because the input is not a terminal: add --yes to move replicas, or --dry-run to only see the plan")

func (c *Command) askForConfirmation(ctx context.Context, p *proposal.Proposal) error {
	if !c.Console.Interactive {
		return errCannotAsk
	}
	question := "Move " + words.Size(p.Bytes()+p.BytesBetweenLogDirs())
	switch {
	case p.Operation.Mode.OnlyReorders():
		question = "Change the leadership"
	case len(p.ReassignmentsToCancel) > 0:
		question = fmt.Sprintf("Cancel %s and move %s",
			words.Count(len(p.ReassignmentsToCancel), "reassignment"), words.Size(p.Bytes()+p.BytesBetweenLogDirs()))
	// Factors holds the new replication factor of each topic.
	case len(p.Operation.Factors) > 0:
		question = "Change the replication factor"
	}
	fmt.Fprintf(c.Console.Err, "\n%s now? [y/N] ", question)
	answer := make(chan string, 1)
	go func() {
		// A read error, such as the end of the input, counts as the answer "no".
		line, _ := bufio.NewReader(c.Console.In).ReadString('\n')
		answer <- line
	}()
	select {
	case line := <-answer:
		if line = strings.ToLower(strings.TrimSpace(line)); line == "y" || line == "yes" {
			return nil
		}
		c.sayResult("Nothing was moved.")
		return ErrIncomplete
	case <-ctx.Done():
		fmt.Fprintln(c.Console.Err)
		c.sayResult("Nothing was moved.")
		return errStopped
	}
}

const (
	// progressLineInterval is how often a line of progress is printed if there is no terminal for a progress bar.
	progressLineInterval = 30 * time.Second
	// waitMessageInterval is how often the same "Waiting: ..." message is printed again.
	waitMessageInterval = 10 * time.Minute
)

// progressView shows the progress of the moves: as a bar on a terminal, and otherwise as occasional lines.
type progressView struct {
	console    Console
	clock      clock.PassiveClock
	bar        *progressbar.ProgressBar
	lastLineAt time.Time
	// waitShownAt is when each reason to wait was last shown.
	waitShownAt map[string]time.Time
}

func newProgressView(console Console, clock clock.PassiveClock) *progressView {
	v := &progressView{console: console, clock: clock, waitShownAt: map[string]time.Time{}}
	if console.Columns != nil {
		v.bar = progressbar.NewOptions64(1, progressbar.OptionSetWriter(console.Err), progressbar.OptionSetWidth(20),
			progressbar.OptionSetPredictTime(false), progressbar.OptionClearOnFinish())
	}
	return v
}

func (v *progressView) show(p executor.Progress) {
	v.console.Stream.writeProgress(p)
	now := v.clock.Now()
	for _, w := range p.Waits {
		if last, wasShown := v.waitShownAt[w.Reason]; !wasShown || now.Sub(last) >= waitMessageInterval {
			v.waitShownAt[w.Reason] = now
			v.say("Waiting: %s", w.Message)
		}
	}
	if v.bar != nil {
		// If the plan copies no data, the bar counts partitions instead of bytes.
		total, done := p.Bytes, p.Copied
		if total == 0 {
			total, done = int64(max(1, p.Partitions)), int64(p.Finished+p.Skipped)
		}
		v.bar.Describe(formatProgress(p, v.console.Columns()-minBarWidth))
		v.bar.ChangeMax64(total)
		_ = v.bar.Set64(min(done, total)) // a closed terminal does not stop the rebalance
		return
	}
	if v.lastLineAt.IsZero() || now.Sub(v.lastLineAt) >= progressLineInterval {
		v.lastLineAt = now
		if p.Bytes > 0 {
			fmt.Fprintf(v.console.Err, "%s of %s copied, ", words.Size(p.Copied), words.Size(p.Bytes))
		}
		fmt.Fprintln(v.console.Err, formatProgress(p, proposal.Width))
	}
}

// minBarWidth is the number of columns that are reserved for the progress bar, next to its text. Bar and text must fit into one
// line, or every update would wrap and add a line.
const minBarWidth = 16

// formatProgress returns the text for the progress: finished partitions, copy rate and remaining time. If the text is wider than
// width, parts are dropped from the front, so that the remaining time is kept.
func formatProgress(p executor.Progress, width int) string {
	parts := []string{fmt.Sprintf("%d/%d partitions", p.Finished+p.Skipped, p.Partitions)}
	if p.Rate > 0 {
		parts = append(parts, words.Size(p.Rate)+"/s")
	}
	if p.Left > 0 {
		parts = append(parts, duration.HumanDuration(p.Left)+" left")
	}
	for len(parts) > 1 && len(strings.Join(parts, ", ")) > width {
		parts = parts[1:]
	}
	return strings.Join(parts, ", ")
}

// say prints a message on a line of its own, after clearing the progress bar.
func (v *progressView) say(format string, args ...any) {
	if v.bar != nil {
		_ = v.bar.Clear()
	}
	v.console.say(format, args...)
}

func (v *progressView) finish() {
	if v.bar != nil {
		_ = v.bar.Finish()
		v.bar = nil
	}
}

// reportEnd prints how the execution of a plan has ended, and sets r.resumable if the same command can continue the plan. A nil
// error does not mean success yet: Command.finishOrReplan still has to confirm the result with Kafka.
func (r *execution) reportEnd(result moves.Result) error {
	p := result.Progress
	r.view.finish()
	if p.Skipped > 0 {
		r.say("%s left out, because the plan no longer applies to them:", words.Count(p.Skipped, "partition"))
		fmt.Fprint(r.Console.Err, proposal.Reasons(p.SkippedSteps))
	}
	// p.Warnings describes what the execution has left behind in Kafka, such as throttles or reassignments in flight.
	r.warn(p.Warnings)
	if r.limits.conflict != nil {
		r.say("The operator may have taken this run's throttle rates for yours, and then restores them. To look for them when it is done, run:")
		fmt.Fprintf(r.Console.Err, "  %s\n", r.Options.Connection.Sluice("rebalance", "--stop"))
	}
	summary := r.describeFinalProgress(p)
	if r.onlyChangesLeaders() {
		summary = fmt.Sprintf("%d of %s changed.", p.Finished, words.Count(p.Partitions, "partition"))
	}
	switch {
	case p.State == executor.Failed:
		r.say("Failed: %s", summary)
		// If something was left behind, the same command has to be able to resume the plan. p.Note is the cause of the failure.
		r.resumable = len(p.Warnings) > 0 && !r.Options.Stop
		return fmt.Errorf("%s; fix that, then run the same command again", p.Note)
	case r.stoppedForConflict:
		r.say("Stopped: %s", summary)
		return errors.New("replicas are already being moved by somebody else: wait until that is done")
	case r.Options.Stop:
		r.sayResult("Stopped for good: %s", summary)
		if len(p.Warnings) > 0 {
			return ErrIncomplete
		}
		return nil
	case p.State == executor.Done:
		r.say("The moves have ended: %s", summary)
		return nil
	case r.stoppedForOffline:
		// Only offline partitions are left. The plan file is not kept, because it would block the other rebalance commands
		// that the user may need to repair the outage.
		r.say("Stopped: %s", summary)
		return errOnlyOfflineLeft
	// MovesEnded only means that the executor has stopped working on the plan. A finished plan was handled above, so here the plan
	// became outdated before its end.
	case result.State == moves.MovesEnded && r.userPlan != nil: // the plan from --execute became outdated, and is not replaced
		r.sayResult("Stopped, because too much of %s no longer applies: %s", r.Options.Execute, summary)
		return ErrIncomplete
	case result.State == moves.MovesEnded: // the plan became outdated, and the caller makes a new one
		r.say("Stopped: %s", summary)
		return nil
	case r.planPath == "", r.limits.conflict != nil && len(p.Warnings) == 0: // the operator's moves outdate the plan
		r.sayResult("Stopped: %s Run the same command again for the rest.", summary)
		return errStopped
	default:
		r.sayResult("Stopped: %s Run the same command again to continue; the plan is in %s.", summary, r.planPath)
		r.resumable, r.plan.CleanedUp = true, len(p.Warnings) == 0
		return errStopped
	}
}

func (c *Command) describeFinalProgress(p executor.Progress) string {
	text := fmt.Sprintf("%d of %s moved", p.Finished, words.Count(p.Partitions, "partition"))
	// Throttles that could not be restored would be listed in p.Warnings.
	if len(c.brokersWithKeptRates) > 0 {
		text += ". The throttle rates of " + words.Brokers(c.brokersWithKeptRates, words.All) + " stay, because other moves use them"
	} else if len(p.Warnings) == 0 {
		text += ", and the throttles are as they were before"
	}
	if p.Copied > 0 {
		// Kafka deletes old replicas only after file.delete.delay.ms. A new plan made before then would count their space as
		// used.
		text += ". Kafka frees the space of old copies after a minute"
	}
	return text + "."
}

func (c *Command) warn(warnings []string) {
	for _, warning := range warnings {
		c.Console.Stream.addWarning(warning)
		c.say("Warning: %s.", warning)
	}
}

// reportExitWithoutCleanup tells the user what may remain in Kafka when the command exits without cleaning up, as after a second
// Ctrl-C.
func (r *execution) reportExitWithoutCleanup() error {
	r.view.finish()
	if r.planPath == "" {
		r.sayResult("Stopped at once. Run the same command again for the rest.")
		return errStopped
	}
	r.resumable = true
	r.sayResult("Stopped at once: Kafka might still be copying replicas, and throttles might still be set.")
	r.say("Run the same command again to continue, or with --stop to end the copies and to remove the throttles. The plan is in %s.", r.planPath)
	return errStopped
}
