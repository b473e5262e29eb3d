// Package ccexecutor has Cruise Control execute one request, and follows it to its end.
//
// Each request carries a reason that identifies the execution. So its task is found again after a restart
// of the operator or a lost answer, and nothing is sent twice while Cruise Control knows it.
package ccexecutor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
)

// Interval between turns. By default Cruise Control accepts five requests within five seconds, from all
// clients together; a turn makes two or three.
const Interval = 10 * time.Second

const (
	// stopLimit is how long a stop waits for the task, and for reassignments that may be left from it.
	stopLimit = 10 * time.Minute
	// retention is how long after its start Cruise Control remembers a task that has ended, by default.
	retention = 24 * time.Hour
)

// CruiseControl has the calls of a cruisecontrol.Client.
type CruiseControl interface {
	Submit(ctx context.Context, r cruisecontrol.Request, task string) (cruisecontrol.Result, error)
	Tasks(ctx context.Context) ([]cruisecontrol.Task, error)
	Executor(ctx context.Context) (cruisecontrol.Executor, error)
	Stop(ctx context.Context) error
}

// Kafka has the calls to Kafka, as in executor.Kafka. None of them moves a replica.
type Kafka interface {
	DescribeCluster(ctx context.Context) (observed.Registration, error)
	Partitions(ctx context.Context) ([]observed.Partition, error)
	ThrottledReplicas(ctx context.Context, topics []string) (map[string]observed.Value[observed.ThrottledReplicas], error)
	RemoveThrottledReplicas(ctx context.Context, replicas map[string]observed.ThrottledReplicas) (map[string]error, error)
	ThrottleRates(ctx context.Context, broker int32) (observed.ThrottleRates, error)
	SetThrottleRates(ctx context.Context, broker int32, rates observed.ThrottleRates) error
	EndOffsets(ctx context.Context, broker int32, partitions []observed.TopicPartition) (map[observed.TopicPartition]int64, error)
}

// Execution is not safe for concurrent use.
type Execution struct {
	CruiseControl CruiseControl
	Kafka         Kafka
	Clock         clock.PassiveClock
	// ID is unique to this execution, and the same after a restart.
	ID string
	// Rates are the throttles from before, of those brokers for which they are known.
	Rates map[int32]observed.ThrottleRates
	// Begun reports that Cruise Control may have moved replicas. Set it to continue after a restart.
	Begun bool

	// sent is the last request of this process.
	sent *cruisecontrol.Request
	// dismissed is a task whose end does not end the execution.
	dismissed string
	// stopped is when that task was first asked to stop.
	stopped time.Time
	// followed is the last task that was observed in execution.
	followed cruisecontrol.Task
	// stopping is since when the order has been to stop.
	stopping time.Time
	// restored reports that the throttles need no more attention, and that nothing was started since.
	restored bool
	// unrestored is since when they could not be restored, and leftovers says which were given up.
	unrestored time.Time
	leftovers  []string
	meter      meter
	moves      moves
	copies     copies
}

// Turn continues the execution, like executor.Executor.Turn. After an error, call it again later.
//
// Done says that the task is over, and nothing about its effect: Cruise Control also completes a task whose
// moves between log directories Kafka has refused (ExecutorAdminUtils.executeIntraBrokerReplicaMovements).
func (e *Execution) Turn(ctx context.Context, o Order) (executor.Progress, error) {
	if !o.Stop {
		e.stopping = time.Time{}
	} else if e.stopping.IsZero() {
		e.stopping = e.Clock.Now()
	}
	p, err := e.turn(ctx, o)
	if err == nil && p.State == executor.Running && o.Stop && e.Clock.Since(e.stopping) > stopLimit {
		p = e.abandon(p)
	}
	if err == nil && p.State != executor.Running {
		p.Warnings = append(p.Warnings, e.leftovers...)
	}
	return p, err
}

// abandon ends a stop that takes too long: Cruise Control may hang, and reassignments may be somebody else's,
// or need a broker that is gone.
func (e *Execution) abandon(last executor.Progress) executor.Progress {
	left := last.Note + ", and may still move replicas; if its log shows no progress, restart it"
	if len(last.Waits) > 0 {
		left = last.Waits[0].Message + "; they go on, and the next rebalance removes their throttles"
	}
	p := e.meter.ended(executor.Stopped, fmt.Sprintf("the stop was not complete after %.0f minutes", stopLimit.Minutes()))
	p.Warnings = []string{left}
	return p
}

func (e *Execution) turn(ctx context.Context, o Order) (executor.Progress, error) {
	if !e.Begun && (o.Stop || o.Withdrawn) {
		return e.meter.ended(executor.Stopped, "Cruise Control had not started"), nil
	}
	// In this order: a task can show as completed between its calculation and its execution.
	tasks, err := e.CruiseControl.Tasks(ctx)
	if err != nil {
		return executor.Progress{}, err
	}
	current, err := e.CruiseControl.Executor(ctx)
	if err != nil {
		return executor.Progress{}, err
	}
	task := ownTask(tasks, current, e.ID)
	if runs(task, current) {
		return e.follow(ctx, o, task, current)
	}
	return e.proceed(ctx, o, task, current)
}

// proceed makes a turn while no task of the execution runs. task is its last one, if Cruise Control knows any.
func (e *Execution) proceed(ctx context.Context, o Order, task cruisecontrol.Task, current cruisecontrol.Executor) (executor.Progress, error) {
	cluster, err := Observe(ctx, e.Kafka)
	if err != nil {
		return executor.Progress{}, err
	}
	if task.ID == "" {
		task = e.expired()
	}
	if task.ID == e.dismissed {
		task = cruisecontrol.Task{}
	}
	if task.Status == cruisecontrol.Completed && !o.Stop {
		if err := e.learnMoves(ctx, o, task); err != nil {
			return executor.Progress{}, err
		}
	}
	return e.apply(ctx, o, cluster, decide(o, o.reason(e.ID), task, current.Busy, cluster))
}

// expired returns the end of a task that ran for so long that Cruise Control forgot it at once. That is no
// sign of a restart, and no reason to start again.
func (e *Execution) expired() cruisecontrol.Task {
	task := e.followed
	if task.ID == "" || e.Clock.Since(time.UnixMilli(task.Started)) < retention {
		return cruisecontrol.Task{}
	}
	task.Status = unknownEnd
	if last := e.meter.last; last.Finished+last.InFlight == last.Partitions {
		task.Status = cruisecontrol.Completed
	}
	return task
}

// follow reports the progress of a task. It is stopped if the order has changed: Cruise Control cannot change
// the throttle or the destinations of an execution.
func (e *Execution) follow(ctx context.Context, o Order, task cruisecontrol.Task, current cruisecontrol.Executor) (executor.Progress, error) {
	if current.Task != task.ID {
		var err error
		if o.Stop { // a calculation cannot be stopped, and the executor may belong to somebody else
			err = e.checkStopping(ctx, o, task.ID)
		}
		return e.meter.running("Cruise Control is preparing task " + task.ID), err
	}
	e.Begun, e.restored, e.followed = true, false, task
	e.meter.measure(current, o.Throttle, e.Clock.Now())
	if !o.Stop && task.Reason == o.reason(e.ID) {
		_ = e.learnMoves(ctx, o, task) // it is asked again, at the latest when the task has ended
		p := e.meter.running("Cruise Control is executing task " + task.ID)
		p.Stalled, p.Waits = e.copies.stalled(ctx, e.Kafka, e.Clock.Now())
		return p, nil
	}
	note := "Cruise Control is stopping task " + task.ID
	if !o.Stop {
		note += ", to continue with other limits or cordons"
	}
	return e.meter.running(note), cmp.Or(e.CruiseControl.Stop(ctx), e.checkStopping(ctx, o, task.ID))
}

// checkStopping fails if the task cannot be expected to end.
func (e *Execution) checkStopping(ctx context.Context, o Order, task string) error {
	if e.dismissed != task || e.stopped.IsZero() {
		e.dismissed, e.stopped = task, e.Clock.Now()
	}
	if !o.Stop && e.Clock.Since(e.stopped) > stopLimit {
		return fmt.Errorf("%w: it has not stopped task %s within %s; if its log shows no progress, restart it", cruisecontrol.ErrUnavailable, task, stopLimit)
	}
	_, err := e.Kafka.DescribeCluster(ctx) // it needs Kafka to cancel its reassignments
	return err
}

func (e *Execution) apply(ctx context.Context, o Order, cluster Cluster, d decision) (executor.Progress, error) {
	if d.restore && !e.restored {
		if err := e.restore(ctx, o, cluster); err != nil {
			return e.meter.waiting(executor.Refused, err.Error()), nil
		}
	}
	switch d.verb {
	case await:
		return e.meter.waiting(executor.OtherReassignment, d.why), nil
	case start:
		return e.start(ctx, d.request, cluster)
	case explain:
		return e.explain(ctx, d, cluster)
	}
	return e.meter.ended(d.state, d.why), nil
}

func (e *Execution) start(ctx context.Context, request cruisecontrol.Request, cluster Cluster) (executor.Progress, error) {
	e.sent = &request
	result, err := e.CruiseControl.Submit(ctx, request, "")
	accepted := err == nil || errors.Is(err, cruisecontrol.ErrPending)
	if accepted || errors.Is(err, cruisecontrol.ErrUnavailable) {
		e.Begun, e.restored = true, false
	} else if result.Task != "" {
		e.dismissed = result.Task
	}
	switch {
	case accepted:
		e.meter, e.copies, e.moves = meter{}, copies{}, moves{}
		if err == nil {
			e.moves.record(result.Task, result.Moves)
		}
		return e.meter.running("Cruise Control is preparing task " + result.Task), nil
	case cluster.Final(request, err):
		return e.meter.ended(executor.Failed, err.Error()), nil
	}
	return executor.Progress{}, err
}

// explain finds out why a task has ended with an error: only its result shows whether it ever began.
func (e *Execution) explain(ctx context.Context, d decision, cluster Cluster) (executor.Progress, error) {
	if e.sent != nil {
		d.request = *e.sent
	}
	result, err := e.CruiseControl.Submit(ctx, d.request, d.task)
	switch {
	case err == nil:
		return e.meter.ended(executor.Failed, fmt.Sprintf("task %s of Cruise Control failed, or somebody stopped it there; its log says why", d.task)), nil
	case cluster.Final(d.request, err):
		return e.meter.ended(executor.Failed, err.Error()), nil
	case result.Task == d.task || errors.Is(err, cruisecontrol.ErrForgotten):
		e.dismissed = d.task
	}
	return executor.Progress{}, err
}
