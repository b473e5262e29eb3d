package moves

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Run takes one request, such as "empty broker 3", from its first plan to the check of its result. The goal is the state that
// Kafka has to show in the end, here that broker 3 has no replicas. A plan lists the steps toward the goal, each the
// reassignment of one partition. An engine, which is Sluice's builtin executor or Cruise Control, executes the plan.
//
// The caller, a reconciler or the sluice CLI, calls these methods and gets these states:
//
//	Plan ──> (the caller stores the plan, and waits for an approval) ──> Move ──> Verify
//
//	Move:    Moving, Blocked ──┬──> MovesEnded ──> Verify:  Verifying ──┬──> Succeeded
//	                           ├──> Failed                              ├──> Incomplete
//	                           ├──> PlanLost ──> Plan                   └──> Replanning ──> Plan
//	                           └──> Stopping ──> Stopped, or Abandoned
//
// A plan without steps goes straight to Verify: nothing left to do does not mean that the goal is met.
//
// No call sleeps. The caller calls again after the pause in Result.NextCallDelay, and calls EndPlan once it has recorded how a plan
// has ended. Until EndPlan, each call returns the same final state, so the caller can retry a write that has failed.
//
// A Run is not stored. After a restart, a new Run continues the stored plan, with fresh limits on time and attempts. A Run is
// not safe for concurrent use.
type Run struct {
	limits limits
	clock  clock.PassiveClock

	// current is nil unless a plan is being executed.
	current *execution
	// plansThatMissedGoal counts the plans that have ended without meeting the goal. stepsToVerify are the reassignments of
	// the last such plan. If the next plan is empty, Verify still checks that they were carried out.
	plansThatMissedGoal int
	stepsToVerify       []proposal.Step
	// unansweredBrokersTimer limits how long Plan waits for brokers that do not answer. goalWait limits how long Verify waits
	// for brokers whose metadata is behind.
	unansweredBrokersTimer, goalWait goal.SettleTimer
	// failures counts the failed attempts in a row, and retryAt is when the next attempt is due.
	failures int
	retryAt  time.Time
}

// execution is what a Run knows of the plan that it is executing.
type execution struct {
	startedAt time.Time
	progress  executor.Progress
	// isOutOfDate reports that the plan is being stopped, because too much of it no longer applies.
	isOutOfDate bool
	// stopFailingSince is zero unless the last attempt to stop has failed.
	stopFailingSince time.Time
	// missedGoal reports that Verify has asked for another plan. stepsToVerify are the planned reassignments that were part
	// of the missed goal. EndPlan copies them to Run.stepsToVerify.
	missedGoal    bool
	stepsToVerify []proposal.Step
}

// The time limits of all runs.
const (
	// UnansweredStopTimeout is how long Move tries to stop a plan while Kafka or Cruise Control does not answer. The Run then
	// ends, so that it does not block the cluster, and reports what it leaves behind. If they do answer, the engine's own
	// time limit for stopping applies.
	UnansweredStopTimeout = 5 * time.Minute
	// leaderChangeLimit is how long an automatic change of leaders (AutoLeaderBalancing or Demotion) may take.
	leaderChangeLimit = 10 * time.Minute
	// noProgressPause is the pause before a new plan, if no step of the last plan could be executed.
	noProgressPause = time.Minute
)

// limits say how long an operation keeps trying to reach its goal.
type limits struct {
	// maxPlans is the maximum number of plans that are executed for one request. A limit is needed because Kafka may create
	// replicas on a broker as fast as it is emptied, or refuse the same reassignment each time.
	//
	// maxPlans is zero for operations that maintain a declared state, such as a replication factor. These never give up: they
	// report each missed goal, and try again after retryPause.
	maxPlans   int
	retryPause func(failures int) time.Duration
	// maxDuration, if set, limits how long one plan is executed. When it is over, the plan ends without a cleanup, so it is only
	// set for operations that copy no replicas.
	maxDuration time.Duration
}

func limitsOf(m Mover) limits {
	fixedPause := func(pause time.Duration) func(int) time.Duration { return func(int) time.Duration { return pause } }
	switch m {
	case Scaling:
		return limits{retryPause: autorebalance.Backoff}
	case ReplicationFactor:
		return limits{retryPause: fixedPause(10 * time.Minute)}
	case AutoLeaderBalancing, Demotion:
		return limits{retryPause: fixedPause(2 * time.Minute), maxDuration: leaderChangeLimit}
	case CLIRebalance:
		return limits{maxPlans: 10, retryPause: fixedPause(0)}
	}
	return limits{maxPlans: 4, retryPause: fixedPause(0)}
}

// NewRun returns the Run of a new request.
func NewRun(m Mover, clock clock.PassiveClock) *Run { return &Run{limits: limitsOf(m), clock: clock} }

// State is where a Run stands after a call.
type State string

// States that Move returns.
const (
	// Moving means that steps of the plan are left.
	Moving State = "Moving"
	// Stopping means that reassignments are being cancelled, and throttles restored.
	Stopping State = "Stopping"
	// Blocked means that the call to the engine has failed with Result.Err, and that Move should be called again.
	Blocked State = "Blocked"
	// MovesEnded means that the engine has done what it could. That is no success yet: call Verify.
	MovesEnded State = "Moved"
	// Stopped means that the stop that the caller asked for is complete.
	Stopped State = "Stopped"
	// Abandoned means that the stop was given up because of Result.Err.
	Abandoned State = "Abandoned"
	// Failed means that the engine met something that retrying cannot fix. Progress.Note says what.
	Failed State = "Failed"
	// PlanLost means that the stored plan can be neither continued nor stopped, so a new one is needed.
	PlanLost State = "Lost"
)

// States that Verify returns.
const (
	// Verifying means that the goal is not met, but may be within seconds.
	Verifying State = "Verifying"
	// Succeeded means that the goal is met: Kafka reports the requested state, such as an empty broker. No other state is a
	// success.
	Succeeded State = "Succeeded"
	// Replanning means that what is left needs a new plan.
	Replanning State = "Replanning"
	// Incomplete means that the goal is not met or not known, and that no new plan follows at once.
	Incomplete State = "Incomplete"
)

// Result is the outcome of a call.
type Result struct {
	State State
	// NextCallDelay is the pause before the next call while Moving, Stopping or Verifying, and before the next plan when Replanning.
	NextCallDelay time.Duration
	Progress      executor.Progress
	// Verdict says whether the goal is met in Kafka. It is empty if the state is Replanning because the plan is out of date.
	Verdict goal.Verdict
	// Plans counts the plans that were executed for the request, including the current one. Only Verify sets it.
	Plans int
	// NothingMoved reports that Replanning follows a plan of which no step could be executed.
	NothingMoved bool
	// Err is the cause of the states Blocked, Abandoned and PlanLost.
	Err error
}

// EndedBeforeStop reports that a Stopped plan had already run to its end, so that the stop cut nothing short.
func (r Result) EndedBeforeStop() bool {
	return r.Progress.State == executor.Done && !r.Progress.OutOfDate
}

// LeftBehind says which reassignments and throttles may remain after a plan has ended, and what to do; empty if none do.
func (r Result) LeftBehind() string { return strings.Join(r.Progress.Warnings, "; ") }

// Errors that Run.Plan returns.
var (
	// ErrInvalid means that the request cannot be planned.
	ErrInvalid = errors.New("it cannot be planned")
	// ErrAwaitingReplicaSizes means that running brokers have not reported their disks yet.
	ErrAwaitingReplicaSizes = errors.New("waiting for the sizes of the replicas on")
)

// Errors with which an Engine says that it cannot load its plan.
var (
	// ErrPlanLost means that the stored plan is missing or was changed.
	ErrPlanLost = errors.New("the stored proposal is missing or was changed")
	// ErrOtherCluster means that the Kafka resource has another cluster ID than the plan.
	ErrOtherCluster = errors.New("the cluster ID of the Kafka has changed since the proposal was made")
	// ErrPlanUnreadable means that the stored plan is unchanged, but cannot be read. It must be kept: it has the
	// reassignments in flight and the throttles to restore, and the version that wrote it can continue it.
	ErrPlanUnreadable = errors.New("the unreadable proposal is kept, and no more replicas are moved; go back to the version of Sluice that wrote it")
)

// Invalid marks an error as ErrInvalid.
func Invalid(err error) error { return fmt.Errorf("%w: %w", ErrInvalid, err) }

// Plan makes the plan, also called a proposal, for an operation. If a running broker has not reported its disks, Plan returns
// ErrAwaitingReplicaSizes for up to goal.SettleTimeout, so that a slow broker is not mistaken for one that is down. After that it plans
// without the answer.
func (r *Run) Plan(snapshot *proposal.Snapshot, op placement.Operation) (*proposal.Proposal, error) {
	unansweredBrokers := snapshot.Unanswered()
	// This is a plain timeout, and no goal is checked. The timer takes its input as a Verdict, in which Settling means "keep
	// waiting". IsFinal returns true once all brokers have answered or the time is up.
	if !r.unansweredBrokersTimer.IsFinal(goal.Verdict{Settling: len(unansweredBrokers) > 0}, r.clock.Now()) {
		return nil, fmt.Errorf("%w %s", ErrAwaitingReplicaSizes, words.Brokers(unansweredBrokers, words.DefaultListLimit))
	}
	plan, err := proposal.Make(snapshot, op)
	if err != nil {
		return nil, Invalid(err)
	}
	return plan, nil
}

// Engine executes a plan.
type Engine struct {
	// RunIteration runs one iteration of the engine, as executor.Executor.Turn does: it observes the cluster and makes the next
	// changes.
	RunIteration func(context.Context, executor.Settings) (executor.Progress, error)
	// IsCruiseControl is true if the engine is Cruise Control, which keeps starting reassignments even if Sluice stops
	// polling it.
	IsCruiseControl bool
}

// Move calls engine.RunIteration once, and translates its progress into a State. Set settings.Stop to end the plan early. Move also
// stops a plan that is out of date.
func (r *Run) Move(ctx context.Context, engine Engine, settings executor.Settings) Result {
	if r.current == nil {
		r.current = &execution{startedAt: r.clock.Now()}
		r.stepsToVerify = nil
		r.goalWait = goal.SettleTimer{}
	}
	e := r.current
	stopRequested := settings.Stop
	settings.Stop = stopRequested || e.isOutOfDate
	progress, err := engine.RunIteration(ctx, settings)
	if err == nil || !stopRequested {
		e.stopFailingSince = time.Time{}
	}
	if err != nil {
		return r.resultOfEngineError(engine, stopRequested, err)
	}
	e.isOutOfDate = e.isOutOfDate || progress.OutOfDate
	progress.OutOfDate = e.isOutOfDate
	e.progress = progress

	isOverdue := r.limits.maxDuration > 0 && r.clock.Since(e.startedAt) >= r.limits.maxDuration
	result := Result{Progress: progress, NextCallDelay: progress.Again} // Again is the delay that the engine asks for
	switch isRunning := progress.State == executor.Running && !isOverdue; {
	case isRunning && (stopRequested || e.isOutOfDate):
		result.State = Stopping
	case isRunning:
		result.State = Moving
	case stopRequested:
		result.State = Stopped
	case progress.State == executor.Failed:
		result.State = Failed
	default:
		result.State = MovesEnded
	}
	return result
}

// resultOfEngineError returns the result after the engine has returned an error. If no stop was requested:
//
//   - The state is normally Blocked. The plan loses nothing by waiting for Kafka, so there is no time limit.
//   - The state is PlanLost if the stored plan is gone, or was made for another cluster.
//
// If a stop was requested, somebody is waiting for it:
//
//   - The state is Blocked for up to UnansweredStopTimeout, and then Abandoned.
//   - The state is Abandoned at once if the stored plan cannot be loaded.
func (r *Run) resultOfEngineError(engine Engine, stopRequested bool, err error) Result {
	const removeThrottles = "remove their throttles with `sluice rebalance --stop`"
	isLost := errors.Is(err, ErrPlanLost) || errors.Is(err, ErrOtherCluster)
	switch {
	case stopRequested:
	case errors.Is(err, ErrPlanLost):
		return Result{State: PlanLost, Err: err, Progress: executor.Progress{Warnings: []string{"if reassignments had begun, " + removeThrottles + " when they have ended"}}}
	case isLost:
		return Result{State: PlanLost, Err: err}
	default:
		return Result{State: Blocked, Err: err}
	}

	e := r.current
	e.stopFailingSince = cmp.Or(e.stopFailingSince, r.clock.Now())
	if !isLost && !errors.Is(err, ErrPlanUnreadable) && r.clock.Since(e.stopFailingSince) <= UnansweredStopTimeout {
		return Result{State: Blocked, Err: err}
	}
	leftBehind := "reassignments in flight will complete; then " + removeThrottles
	if engine.IsCruiseControl {
		leftBehind = "Cruise Control may still be moving replicas"
	}
	return Result{State: Abandoned, Err: err, Progress: executor.Progress{
		State: executor.Stopped, Note: "the moves could not be stopped", Warnings: []string{fmt.Sprintf("%s (the attempt to stop has failed: %v)", leftBehind, err)},
	}}
}

// Checker asks Kafka whether a goal is met.
type Checker func(context.Context, goal.Goal) goal.Verdict

// Verify checks the goal and decides whether to plan again. Call it after the state MovesEnded, or for a plan without steps.
func (r *Run) Verify(ctx context.Context, check Checker, g goal.Goal) Result {
	e := r.current
	result := Result{Plans: r.plansThatMissedGoal}
	if e != nil {
		result.Progress = e.progress
		result.Plans++
	} else if len(g.Steps) == 0 {
		// The new plan is empty. The goal still includes the approved steps of the last plan, even if the planner no longer
		// finds a way to carry them out.
		g.Steps = r.stepsToVerify
	}
	hasPlansLeft := e != nil && result.Plans < r.limits.maxPlans
	if result.Progress.OutOfDate && (hasPlansLeft || r.limits.maxPlans == 0) {
		if result.NothingMoved = result.Progress.Finished == 0; result.NothingMoved {
			result.NextCallDelay = noProgressPause
		}
		return r.replan(result, g)
	}

	result.Verdict = check(ctx, g)
	switch {
	case !r.goalWait.IsFinal(result.Verdict, r.clock.Now()):
		result.State = Verifying
		result.NextCallDelay = goal.RecheckInterval
	case result.Verdict.Answer == goal.Met:
		result.State = Succeeded
		r.failures = 0
	case result.Verdict.Answer == goal.NotMet && hasPlansLeft:
		return r.replan(result, g)
	default:
		result.State = Incomplete
	}
	return result
}

func (r *Run) replan(result Result, g goal.Goal) Result {
	r.current.missedGoal = true
	r.current.stepsToVerify = g.Steps
	result.State = Replanning
	return result
}

// EndPlan forgets the plan that was being executed, if any. The next call of Move starts another one.
func (r *Run) EndPlan() {
	if r.current == nil {
		return
	}
	if r.current.missedGoal {
		r.plansThatMissedGoal++
		r.stepsToVerify = r.current.stepsToVerify
	}
	r.current = nil
	r.goalWait = goal.SettleTimer{}
}

// IsReplanning reports whether an earlier plan of this request has missed the goal, so that the next plan is for the rest.
func (r *Run) IsReplanning() bool { return r.plansThatMissedGoal > 0 }

// Restart resets the counts of plans and failures, so that the next plan is the first one of a new request. It keeps the plan
// that is being executed, so the time limit of a stop in progress does not start again.
func (r *Run) Restart() { *r = Run{limits: r.limits, clock: r.clock, current: r.current} }

// Postpone counts a failed attempt, and returns the pause before the next one.
func (r *Run) Postpone() time.Duration {
	r.failures++
	r.retryAt = r.clock.Now().Add(r.limits.retryPause(r.failures))
	return r.RetryIn()
}

// RetryIn returns what is left of the pause after Postpone.
func (r *Run) RetryIn() time.Duration { return max(0, r.retryAt.Sub(r.clock.Now())) }
