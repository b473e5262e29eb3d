package rebalance

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// turn continues the stored proposal, be it of a scaling or of a request. stop says why it has to end, if it has
// to. ended is called once it has.
func (s *scaling) turn(ctx context.Context, stop string, ended func(executor.Progress) (time.Duration, error)) (time.Duration, error) {
	settings := executor.Settings{Stop: stop != "", Cordons: s.cordons, Throttle: s.asked.Throttle}
	progress, err := s.runner.turnUnlessDemoted(ctx, s.kafka, s.target(), s.holder(), s.load(ctx), settings)
	if s.givesUpStop(settings.Stop, err) {
		return ended(abandonedStop(leftInFlight, err))
	}
	if err != nil {
		return s.failedTurn(ctx, err)
	}
	s.noteAccess(nil)
	s.attempts.reported.End(reasonRecordUnreadable)
	s.opts.Metrics.Progress(s.kafka.Namespace, scalingLabel(s.key()), progress)
	if progress.State != executor.Running {
		return ended(progress)
	}
	if s.opts.Clock.Since(s.attempts.written) < writeInterval {
		return progress.Again, nil
	}
	report, data := kafkarebalance.Moving(progress)
	if stop != "" {
		report.Message = "stopping: " + stop + "; " + report.Message
	}
	return progress.Again, s.say(ctx, report.Message, data)
}

// givesUpStop reports whether a stop has failed for too long. One whose proposal cannot be read keeps its record.
func (s *scaling) givesUpStop(stops bool, err error) bool {
	now := s.opts.Clock.Now()
	switch {
	case !stops || err == nil || lost(err) || errors.Is(err, errUnreadable) || errors.Is(err, errBusy):
		s.attempts.stopFailing = time.Time{}
	case s.attempts.stopFailing.IsZero():
		s.attempts.stopFailing = now
	case now.Sub(s.attempts.stopFailing) > moves.UnansweredStopLimit:
		s.attempts.stopFailing = time.Time{}
		return true
	}
	return false
}

func (s *scaling) load(ctx context.Context) func() (*proposal.Proposal, error) {
	return func() (*proposal.Proposal, error) { return s.store.load(ctx, recordOf(s.kafka), s.kept.Plan) }
}

// say changes only the message of a run: until it has ended, the record has to describe what is in flight.
func (s *scaling) say(ctx context.Context, message string, progress map[string]string) error {
	next := s.kept
	next.Message = message
	return s.write(ctx, next, progress)
}

func (s *scaling) failedTurn(ctx context.Context, err error) (time.Duration, error) {
	switch {
	case lost(err):
		s.endRun(s.key())
		message := "the moves are planned again, because " + err.Error()
		if s.request.HasPlan() {
			s.request = s.request.Pending(message)
		}
		if errors.Is(err, errLost) {
			s.eventOnce(reasonRebalanceAbandoned, message+"; if throttles are left, remove them with `sluice rebalance --stop`")
		}
		return immediately, s.rest(ctx, kafkarebalance.ScalingWaiting, message)
	case errors.Is(err, errUnreadable):
		s.eventOnce(reasonRecordUnreadable, err.Error())
		return scalingInterval, s.say(ctx, err.Error(), nil)
	case errors.Is(err, errBusy):
		return busyRetry, s.say(ctx, err.Error(), nil)
	}
	message := s.explain(err)
	if s.observe(ctx); s.attempts.access.err != nil {
		s.reportNoAccess()
		message = s.noAccess()
	}
	return 0, errors.Join(err, s.say(ctx, message, nil))
}

// endTurns unlocks the cluster, and reports what the run of a subject has left behind.
func (s *scaling) endTurns(subject string, progress executor.Progress) {
	s.endRun(s.key())
	if len(progress.Warnings) > 0 {
		s.event(reasonRebalanceAbandoned, subject+": "+strings.Join(progress.Warnings, "; "))
	}
}

// stopped records that the run of a subject has ended early. The next reconciliation decides what follows.
func (s *scaling) stopped(ctx context.Context, subject, why string) (time.Duration, error) {
	message := subject + ": stopped: " + why
	if err := s.rest(ctx, kafkarebalance.ScalingWaiting, message); err != nil {
		return 0, err
	}
	s.event(reasonRebalanceStopped, message)
	return staleRetry, nil
}

// stopUnrecorded stops a run whose ConfigMap was deleted, while this process still knows its throttles.
func (s *scaling) stopUnrecorded(ctx context.Context) (time.Duration, error) {
	const subject = "The moves whose record was deleted"
	progress, err := s.runner.turn(ctx, s.target(), s.holder(), s.load(ctx), executor.Settings{Stop: true})
	if err != nil {
		progress.Warnings = []string{"they could not be stopped: " + err.Error() + "; if throttles are left, remove them with `sluice rebalance --stop`"}
	} else if progress.State == executor.Running {
		return progress.Again, nil
	}
	s.endTurns(subject, progress)
	return immediately, nil
}
