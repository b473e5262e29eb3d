// Package ccexecutor submits one request to Cruise Control, and monitors the resulting task until it ends.
//
// The reason parameter of each request identifies the execution. The task can therefore be found again after a restart
// of the operator or a lost response, and no request is executed twice while Cruise Control remembers its task.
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

// Interval is the time between two calls of Turn. By default, Cruise Control accepts five requests within five seconds
// from all clients together, and a turn makes two or three.
const Interval = 10 * time.Second

const (
	// stopTimeout is how long a stop waits for the task, and for reassignments that may be left from it.
	stopTimeout = 10 * time.Minute
	// taskRetention is how long Cruise Control remembers a finished task by default, counted from the start of the task.
	taskRetention = 24 * time.Hour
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

// Execution carries out one Order, which may take several tasks of Cruise Control. It is not safe for concurrent use.
type Execution struct {
	CruiseControl CruiseControl
	Kafka         Kafka
	Clock         clock.PassiveClock
	// ID is unique to this execution, and the same after a restart.
	ID string
	// Rates are the replication throttle rates from before the execution, for the brokers whose rates are known.
	Rates map[int32]observed.ThrottleRates
	// Begun reports that Cruise Control may have moved replicas. Set it to continue after a restart.
	Begun bool

	// lastRequest is the request with which this process last tried to start a task.
	lastRequest *cruisecontrol.Request
	// ignoredTask is the ID of a task whose result does not count, because Sluice stopped it or it could not start.
	ignoredTask string
	// taskStopRequestedAt is when Sluice first tried to stop ignoredTask.
	taskStopRequestedAt time.Time
	// lastExecutingTask is the last task that was observed in execution.
	lastExecutingTask cruisecontrol.Task
	// stopOrderedAt is when Order.Stop became true.
	stopOrderedAt time.Time
	// throttlesRestored reports that the throttles were restored or given up on, and that no task has started since.
	throttlesRestored bool
	// restoreStartedAt is the time of the first attempt to restore the throttles, or zero if no attempt is pending.
	restoreStartedAt time.Time
	// throttleWarnings name the throttles that could not be restored within restoreTimeout.
	throttleWarnings []string
	progress         progressTracker
	moves            taskMoves
	copies           copyTracker
}

// Turn checks the task, starts or stops it if needed, and reports the progress. Call it every Interval while the
// state is Running. After an error, call it again later.
//
// The state Done only says that the task is over, not that it had any effect: Cruise Control also completes a task whose
// moves between log directories Kafka has refused (ExecutorAdminUtils.executeIntraBrokerReplicaMovements).
func (e *Execution) Turn(ctx context.Context, o Order) (executor.Progress, error) {
	if !o.Stop {
		e.stopOrderedAt = time.Time{}
	} else if e.stopOrderedAt.IsZero() {
		e.stopOrderedAt = e.Clock.Now()
	}
	p, err := e.turn(ctx, o)
	if err == nil && p.State == executor.Running && o.Stop && e.Clock.Since(e.stopOrderedAt) > stopTimeout {
		p = e.giveUpStop(p)
	}
	if err == nil && p.State != executor.Running {
		p.Warnings = append(p.Warnings, e.throttleWarnings...)
	}
	return p, err
}

// giveUpStop ends a stop that has exceeded stopTimeout. Cruise Control may hang, and the remaining reassignments may
// belong to somebody else or need a broker that is gone.
func (e *Execution) giveUpStop(last executor.Progress) executor.Progress {
	left := last.Note + ", and may still move replicas; if its log shows no progress, restart it"
	if len(last.Waits) > 0 {
		left = last.Waits[0].Message + "; they go on, and the next rebalance removes their throttles"
	}
	p := e.progress.ended(executor.Stopped, fmt.Sprintf("the stop was not complete after %.0f minutes", stopTimeout.Minutes()))
	p.Warnings = []string{left}
	return p
}

func (e *Execution) turn(ctx context.Context, o Order) (executor.Progress, error) {
	if !e.Begun && (o.Stop || o.Withdrawn) {
		return e.progress.ended(executor.Stopped, "Cruise Control had not started"), nil
	}
	// The tasks are read before the executor's state, because a task can appear completed between the calculation
	// of its proposal and its execution.
	tasks, err := e.CruiseControl.Tasks(ctx)
	if err != nil {
		return executor.Progress{}, err
	}
	current, err := e.CruiseControl.Executor(ctx)
	if err != nil {
		return executor.Progress{}, err
	}
	task := ownTask(tasks, current, e.ID)
	if isRunning(task, current) {
		return e.turnWithTask(ctx, o, task, current)
	}
	return e.turnWithoutTask(ctx, o, task, current)
}

// turnWithoutTask is a turn during which no task of the execution is running. task is the latest task of the execution,
// or the zero value if Cruise Control knows of none.
func (e *Execution) turnWithoutTask(ctx context.Context, o Order, task cruisecontrol.Task, current cruisecontrol.Executor) (executor.Progress, error) {
	cluster, err := Observe(ctx, e.Kafka)
	if err != nil {
		return executor.Progress{}, err
	}
	if task.ID == "" {
		task = e.expiredTask()
	}
	if task.ID == e.ignoredTask {
		task = cruisecontrol.Task{}
	}
	if task.Status == cruisecontrol.Completed && !o.Stop {
		if err := e.fetchMoves(ctx, o, task); err != nil {
			return executor.Progress{}, err
		}
	}
	return e.apply(ctx, o, cluster, decide(o, o.reason(e.ID), task, current.Busy, cluster))
}

// expiredTask reconstructs the result of a task that ran for longer than taskRetention, which Cruise Control forgets as
// soon as it ends. Such a missing task does not mean that Cruise Control restarted, and must not be started again.
func (e *Execution) expiredTask() cruisecontrol.Task {
	task := e.lastExecutingTask
	if task.ID == "" || e.Clock.Since(time.UnixMilli(task.Started)) < taskRetention {
		return cruisecontrol.Task{}
	}
	task.Status = statusUnknown
	if last := e.progress.last; last.Finished+last.InFlight == last.Partitions {
		task.Status = cruisecontrol.Completed
	}
	return task
}

// turnWithTask reports the progress of a running task. It stops the task if the Order has changed, because Cruise
// Control cannot change the throttle or the destination brokers of a running task.
func (e *Execution) turnWithTask(ctx context.Context, o Order, task cruisecontrol.Task, current cruisecontrol.Executor) (executor.Progress, error) {
	if current.Task != task.ID {
		var err error
		if o.Stop { // a task that is still planning cannot be stopped, and Stop could hit somebody else's task
			err = e.checkStopping(ctx, o, task.ID)
		}
		return e.progress.running("Cruise Control is preparing task " + task.ID), err
	}
	e.Begun = true
	e.throttlesRestored = false
	e.lastExecutingTask = task
	e.progress.measure(current, o.Throttle, e.Clock.Now())
	if !o.Stop && task.Reason == o.reason(e.ID) {
		_ = e.fetchMoves(ctx, o, task) // a later turn tries again, at the latest when the task has ended
		p := e.progress.running("Cruise Control is executing task " + task.ID)
		p.Stalled, p.Waits = e.copies.stalled(ctx, e.Kafka, e.Clock.Now())
		return p, nil
	}
	note := "Cruise Control is stopping task " + task.ID
	if !o.Stop {
		note += ", to continue with other limits or cordons"
	}
	return e.progress.running(note), cmp.Or(e.CruiseControl.Stop(ctx), e.checkStopping(ctx, o, task.ID))
}

// checkStopping records that a task is being stopped, and returns an error if the task cannot be expected to end.
func (e *Execution) checkStopping(ctx context.Context, o Order, task string) error {
	if e.ignoredTask != task || e.taskStopRequestedAt.IsZero() {
		e.ignoredTask = task
		e.taskStopRequestedAt = e.Clock.Now()
	}
	if !o.Stop && e.Clock.Since(e.taskStopRequestedAt) > stopTimeout {
		return fmt.Errorf("%w: it has not stopped task %s within %s; if its log shows no progress, restart it", cruisecontrol.ErrUnavailable, task, stopTimeout)
	}
	_, err := e.Kafka.DescribeCluster(ctx) // Cruise Control needs Kafka to cancel its reassignments
	return err
}

func (e *Execution) apply(ctx context.Context, o Order, cluster Cluster, d decision) (executor.Progress, error) {
	if d.restoreThrottles && !e.throttlesRestored {
		if err := e.tryRestoreThrottles(ctx, o, cluster); err != nil {
			return e.progress.waiting(executor.Refused, err.Error()), nil
		}
	}
	switch d.action {
	case actionWait:
		return e.progress.waiting(executor.OtherReassignment, d.message), nil
	case actionStart:
		return e.startTask(ctx, d.request, cluster)
	case actionDiagnose:
		return e.diagnoseFailure(ctx, d, cluster)
	}
	return e.progress.ended(d.state, d.message), nil
}

func (e *Execution) startTask(ctx context.Context, request cruisecontrol.Request, cluster Cluster) (executor.Progress, error) {
	e.lastRequest = &request
	result, err := e.CruiseControl.Submit(ctx, request, "")
	accepted := err == nil || errors.Is(err, cruisecontrol.ErrPending)
	if accepted || errors.Is(err, cruisecontrol.ErrUnavailable) {
		e.Begun = true
		e.throttlesRestored = false
	} else if result.Task != "" {
		e.ignoredTask = result.Task
	}
	switch {
	case accepted:
		e.progress = progressTracker{}
		e.copies = copyTracker{}
		e.moves = taskMoves{}
		if err == nil {
			e.moves.record(result.Task, result.Moves)
		}
		return e.progress.running("Cruise Control is preparing task " + result.Task), nil
	case cluster.Final(request, err):
		return e.progress.ended(executor.Failed, err.Error()), nil
	}
	return executor.Progress{}, err
}

// diagnoseFailure finds out why a task ended with an error. Only the result of the task shows whether its execution
// ever began.
func (e *Execution) diagnoseFailure(ctx context.Context, d decision, cluster Cluster) (executor.Progress, error) {
	if e.lastRequest != nil {
		d.request = *e.lastRequest
	}
	result, err := e.CruiseControl.Submit(ctx, d.request, d.task)
	switch {
	case err == nil:
		return e.progress.ended(executor.Failed, fmt.Sprintf("task %s of Cruise Control failed, or somebody stopped it there; its log says why", d.task)), nil
	case cluster.Final(d.request, err):
		return e.progress.ended(executor.Failed, err.Error()), nil
	case result.Task == d.task || errors.Is(err, cruisecontrol.ErrForgotten):
		e.ignoredTask = d.task
	}
	return executor.Progress{}, err
}
