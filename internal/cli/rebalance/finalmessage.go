package rebalance

import (
	"errors"
	"fmt"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// end reports how a run ended. That all steps are done is no success yet: see conclude.
func (r *run) end(p executor.Progress) error {
	r.view.finish()
	if p.Skipped > 0 {
		r.say("%s left out, because the plan no longer applies to them:", proposal.Counted(p.Skipped, "partition"))
		fmt.Fprint(r.Console.Err, proposal.Reasons(p.SkippedSteps))
	}
	r.warn(p.Warnings)
	done := summaryOfEnd(p)
	switch {
	case p.State == executor.Failed:
		r.say("Failed: %s", done)
		r.resumable = len(p.Warnings) > 0 && !r.Options.Stop
		return fmt.Errorf("%s; fix that, then run the same command again", p.Note)
	case r.yielded:
		r.say("Stopped: %s", done)
		return errors.New("replicas are already being moved by somebody else: wait until that is done")
	case r.Options.Stop:
		r.say("Stopped for good: %s", done)
		if len(p.Warnings) > 0 {
			return ErrIncomplete
		}
		return nil
	case p.State == executor.Done:
		r.say("The moves have ended: %s", done)
		return nil
	case r.outOfDate:
		r.say("Stopped: %s", done)
		return errOutOfDate
	default:
		r.say("Stopped: %s Run the same command again to continue; the plan is in %s.", done, r.file)
		r.resumable = true
		return errStopped
	}
}

func summaryOfEnd(p executor.Progress) string {
	text := fmt.Sprintf("%d of %s moved", p.Finished, proposal.Counted(p.Partitions, "partition"))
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
		c.say("Warning: %s.", warning)
	}
}

// leftBehind reports what remains after an immediate exit.
func (r *run) leftBehind() error {
	r.view.finish()
	r.resumable = true
	r.say("Stopped at once: replicas may still be copied, and throttles may be set.")
	r.say("Run the same command again to continue, or with --stop to end the copies and to remove the throttles. The plan is in %s.", r.file)
	return errStopped
}
