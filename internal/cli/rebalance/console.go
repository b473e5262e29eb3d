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

// Console is the terminal, or other input and output, of the command.
type Console struct {
	In       io.Reader
	Out, Err io.Writer
	// Answers reports whether questions can be answered.
	Answers bool
	// Columns returns the width of Err if it is a terminal, which can show a progress bar; nil if
	// it is not.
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

// confirm asks, and then reads the cluster again: the answer may have taken hours. Without a question
// it still checks for other movers: once both have begun, both may give way.
func (c *Command) confirm(ctx context.Context, before *proposal.Snapshot, p *proposal.Proposal) error {
	// The command restores all rates, also those of added brokers.
	if p.Throttles = before.Throttles; c.Options.Yes {
		return c.refuseOtherMoves(ctx, nil)
	}
	if err := c.ask(ctx, p); err != nil {
		return err
	}
	now, err := c.observeAlone(ctx)
	if err != nil {
		return err
	}
	if !c.onlyChangesLeaders() && moved(before, now) {
		again := "made"
		if c.given != nil {
			again = "checked"
		}
		c.say("Somebody else has moved replicas meanwhile, so the plan is %s again.", again)
		return errOutOfDate
	}
	if p.Throttles = now.Throttles; c.given != nil {
		_, err = c.propose(ctx, now)
	} else {
		_, err = c.checkMinInSync(ctx, p.Operation.Factors)
	}
	return err
}

var errCannotAsk = errors.New("cannot ask for confirmation, because the input is not a terminal: add --yes to move replicas, or --dry-run to only see the plan")

func (c *Command) ask(ctx context.Context, p *proposal.Proposal) error {
	if !c.Console.Answers {
		return errCannotAsk
	}
	what := "Move " + words.Size(p.Bytes()+p.Within())
	switch {
	case p.Operation.Mode.OnlyReorders():
		what = "Change the leadership"
	case len(p.Replaces) > 0:
		what = fmt.Sprintf("Cancel %s and move %s", words.Count(len(p.Replaces), "reassignment"), words.Size(p.Bytes()+p.Within()))
	case len(p.Operation.Factors) > 0:
		what = "Change the replication factor"
	}
	fmt.Fprintf(c.Console.Err, "\n%s now? [y/N] ", what)
	answer := make(chan string, 1)
	go func() {
		// No answer means no.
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
	// lineEvery is how often a line is written without a terminal.
	lineEvery = 30 * time.Second
	// repeatEvery is how often a reason to wait is repeated.
	repeatEvery = 10 * time.Minute
)

// progressView shows the progress of a run: as a bar on a terminal, else as occasional lines.
type progressView struct {
	console Console
	clock   clock.PassiveClock
	bar     *progressbar.ProgressBar
	written time.Time
	// reported is when each reason to wait was last shown.
	reported map[string]time.Time
}

func newProgressView(console Console, clock clock.PassiveClock) *progressView {
	v := &progressView{console: console, clock: clock, reported: map[string]time.Time{}}
	if console.Columns != nil {
		v.bar = progressbar.NewOptions64(1, progressbar.OptionSetWriter(console.Err), progressbar.OptionSetWidth(20),
			progressbar.OptionSetPredictTime(false), progressbar.OptionClearOnFinish())
	}
	return v
}

func (v *progressView) show(p executor.Progress) {
	v.console.Stream.progress(p)
	now := v.clock.Now()
	for _, w := range p.Waits {
		if last, said := v.reported[w.Reason]; !said || now.Sub(last) >= repeatEvery {
			v.reported[w.Reason] = now
			v.say("Waiting: %s", w.Message)
		}
	}
	if v.bar != nil {
		// If nothing is copied, the partitions are counted.
		total, done := p.Bytes, p.Copied
		if total == 0 {
			total, done = int64(max(1, p.Partitions)), int64(p.Finished+p.Skipped)
		}
		v.bar.Describe(summary(p, v.console.Columns()-leastBar))
		v.bar.ChangeMax64(total)
		_ = v.bar.Set64(min(done, total)) // a closed terminal does not stop the rebalance
		return
	}
	if v.written.IsZero() || now.Sub(v.written) >= lineEvery {
		v.written = now
		if p.Bytes > 0 {
			fmt.Fprintf(v.console.Err, "%s of %s copied, ", words.Size(p.Copied), words.Size(p.Bytes))
		}
		fmt.Fprintln(v.console.Err, summary(p, proposal.Width))
	}
}

// leastBar is the space for the bar itself: if it does not fit, every update adds a line.
const leastBar = 16

// summary returns what fits into a width, the remaining time with priority.
func summary(p executor.Progress, width int) string {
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

// say writes a line of its own.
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

// end reports how a run ended. That all steps are done is no success yet: see conclude.
func (r *execution) end(result moves.Result) error {
	p := result.Progress
	r.view.finish()
	if p.Skipped > 0 {
		r.say("%s left out, because the plan no longer applies to them:", words.Count(p.Skipped, "partition"))
		fmt.Fprint(r.Console.Err, proposal.Reasons(p.SkippedSteps))
	}
	r.warn(p.Warnings)
	done := summaryOfEnd(p)
	if r.onlyChangesLeaders() {
		done = fmt.Sprintf("%d of %s changed.", p.Finished, words.Count(p.Partitions, "partition"))
	}
	switch {
	case p.State == executor.Failed:
		r.say("Failed: %s", done)
		r.resumable = len(p.Warnings) > 0 && !r.Options.Stop
		return fmt.Errorf("%s; fix that, then run the same command again", p.Note)
	case r.yielded:
		r.say("Stopped: %s", done)
		return errors.New("replicas are already being moved by somebody else: wait until that is done")
	case r.Options.Stop:
		r.sayResult("Stopped for good: %s", done)
		if len(p.Warnings) > 0 {
			return ErrIncomplete
		}
		return nil
	case p.State == executor.Done:
		r.say("The moves have ended: %s", done)
		return nil
	case r.gaveUpOffline:
		// The plan is not kept: it would be in the way of the commands that the incident needs next.
		r.say("Stopped: %s", done)
		return errOnlyOffline
	case result.State == moves.Moved && r.given != nil:
		r.sayResult("Stopped, because too much of %s no longer applies: %s", r.Options.Execute, done)
		return ErrIncomplete
	case result.State == moves.Moved: // it was out of date
		r.say("Stopped: %s", done)
		return nil
	case r.file == "":
		r.sayResult("Stopped: %s Run the same command again for the rest.", done)
		return errStopped
	default:
		r.sayResult("Stopped: %s Run the same command again to continue; the plan is in %s.", done, r.file)
		r.resumable = true
		return errStopped
	}
}

func summaryOfEnd(p executor.Progress) string {
	text := fmt.Sprintf("%d of %s moved", p.Finished, words.Count(p.Partitions, "partition"))
	if len(p.Warnings) == 0 {
		text += ", and the throttles are as they were before"
	}
	if p.Copied > 0 {
		// file.delete.delay.ms: an earlier plan would count the space as used.
		text += ". Kafka frees the space of old copies after a minute"
	}
	return text + "."
}

func (c *Command) warn(warnings []string) {
	for _, warning := range warnings {
		c.Console.Stream.noteWarning(warning)
		c.say("Warning: %s.", warning)
	}
}

// leftBehind reports what remains after an immediate exit.
func (r *execution) leftBehind() error {
	r.view.finish()
	if r.file == "" {
		r.sayResult("Stopped at once. Run the same command again for the rest.")
		return errStopped
	}
	r.resumable = true
	r.sayResult("Stopped at once: replicas may still be copied, and throttles may be set.")
	r.say("Run the same command again to continue, or with --stop to end the copies and to remove the throttles. The plan is in %s.", r.file)
	return errStopped
}
