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

// PollInterval is the time between two polls of Cruise Control. Each poll is one call of Execution.Turn. By default, Cruise
// Control accepts five requests within five seconds from all clients together, and each poll makes two or three.
const PollInterval = 10 * time.Second

const (
	// stopTimeout is how long to wait for a stopped task to end, and for any reassignments that it has left behind.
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

// Execution runs one rebalance through Cruise Control. The caller describes the desired rebalance in a RebalanceSpec. The rebalance
// may take several tasks, because a task is stopped and started anew when the RebalanceSpec changes. An Execution is not safe for
// concurrent use.
type Execution struct {
	CruiseControl CruiseControl
	Kafka         Kafka
	Clock         clock.PassiveClock
	// ID is unique to this execution, and the same after a restart.
	ID string
	// OriginalRates are the replication throttle rates from before the execution, for the brokers whose rates are known.
	OriginalRates map[int32]observed.ThrottleRates
	// MayHaveStartedTask reports that Cruise Control may have moved replicas. Set it to continue after a restart.
	MayHaveStartedTask bool

	// lastRequest is the request with which this process last tried to start a task.
	lastRequest *cruisecontrol.Request
	// ignoredTask is the ID of a task whose result does not count, because Sluice stopped it or it could not start.
	ignoredTask string
	// taskStopRequestedAt is when Sluice first tried to stop ignoredTask.
	taskStopRequestedAt time.Time
	// lastExecutingTask is the last task that was observed in execution.
	lastExecutingTask cruisecontrol.Task
	// stopOrderedAt is when RebalanceSpec.Stop became true.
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

// Turn polls Cruise Control once, as one turn of the caller's loop: it checks the task, starts or stops it if needed, and
// reports the progress. Call it every PollInterval while the state is Running. After an error, call it again later.
//
// The state Done only says that the task is over, not that it had any effect: Cruise Control also completes a task whose
// moves between log directories Kafka has refused (ExecutorAdminUtils.executeIntraBrokerReplicaMovements).
func (e *Execution) Turn(ctx context.Context, o RebalanceSpec) (executor.Progress, error) {
	if !o.Stop {
		e.stopOrderedAt = time.Time{}
	} else if e.stopOrderedAt.IsZero() {
		e.stopOrderedAt = e.Clock.Now()
	}
	p, err := e.advance(ctx, o)
	if err == nil && p.State == executor.Running && o.Stop && e.Clock.Since(e.stopOrderedAt) > stopTimeout {
		p = e.progressAfterStopTimeout(p)
	}
	if err == nil && p.State != executor.Running {
		p.Warnings = append(p.Warnings, e.throttleWarnings...)
	}
	return p, err
}

// progressAfterStopTimeout returns the final progress if stopping the rebalance has taken longer than stopTimeout. The
// execution does not wait longer, because Cruise Control may hang, and the remaining reassignments may belong to somebody else
// or need a broker that is gone.
func (e *Execution) progressAfterStopTimeout(last executor.Progress) executor.Progress {
	warning := last.Note + ", and may still move replicas; if its log shows no progress, restart it"
	if len(last.Waits) > 0 {
		// last.Waits lists why the execution was waiting. The first message normally names the reassignments that are still
		// in flight, so the warning adds that these reassignments continue.
		warning = last.Waits[0].Message + "; they go on, and the next rebalance removes their throttles"
	}
	p := e.progress.finalProgress(executor.Stopped, fmt.Sprintf("the stop was not complete after %.0f minutes", stopTimeout.Minutes()))
	p.Warnings = []string{warning}
	return p
}

func (e *Execution) advance(ctx context.Context, o RebalanceSpec) (executor.Progress, error) {
	// Both flags forbid a new task. They differ only for a running task: Stop cancels it, and NoNewTask lets it finish.
	if !e.MayHaveStartedTask && (o.Stop || o.NoNewTask) {
		return e.progress.finalProgress(executor.Stopped, "Cruise Control had not started"), nil
	}
	// The tasks are read before the state of Cruise Control's executor. A task can appear completed between the calculation
	// of its proposal and its execution, and the later reading then shows that it is still running.
	tasks, err := e.CruiseControl.Tasks(ctx)
	if err != nil {
		return executor.Progress{}, err
	}
	executorState, err := e.CruiseControl.Executor(ctx)
	if err != nil {
		return executor.Progress{}, err
	}
	task := findOwnTask(tasks, executorState, e.ID)
	if isRunning(task, executorState) {
		return e.superviseRunningTask(ctx, o, task, executorState)
	}
	return e.continueWithoutTask(ctx, o, task, executorState)
}

// continueWithoutTask decides and acts while no task of the execution is running: it starts a task, waits, or ends the
// execution. task is the latest task of the execution, or the zero value if Cruise Control knows of none.
func (e *Execution) continueWithoutTask(ctx context.Context, o RebalanceSpec, task cruisecontrol.Task,
	executorState cruisecontrol.Executor,
) (executor.Progress, error) {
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
	return e.apply(ctx, o, cluster, decide(o, o.reasonParameter(e.ID), task, executorState.Busy, cluster))
}

// expiredTask reconstructs the result of a task that ran for longer than taskRetention, or returns the zero value if there is
// no such task. Cruise Control forgets such a task as soon as it ends. Without this function it would look as if Cruise
// Control had restarted, and the task would be started again.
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

// superviseRunningTask reports the progress of a running task. It stops the task if the RebalanceSpec has changed, because Cruise
// Control cannot change the throttle or the destination brokers of a running task.
func (e *Execution) superviseRunningTask(ctx context.Context, o RebalanceSpec, task cruisecontrol.Task,
	executorState cruisecontrol.Executor,
) (executor.Progress, error) {
	if executorState.Task != task.ID {
		var err error
		if o.Stop { // a task that is still planning cannot be stopped, and Stop could hit somebody else's task
			err = e.discardTaskAndCheckStop(ctx, o, task.ID)
		}
		return e.progress.runningProgress("Cruise Control is preparing task " + task.ID), err
	}
	e.MayHaveStartedTask = true
	e.throttlesRestored = false
	e.lastExecutingTask = task
	e.progress.measure(executorState, o.Throttle, e.Clock.Now())
	if !o.Stop && task.Reason == o.reasonParameter(e.ID) {
		_ = e.fetchMoves(ctx, o, task) // a later call tries again, at the latest when the task has ended
		p := e.progress.runningProgress("Cruise Control is executing task " + task.ID)
		p.Stalled, p.Waits = e.copies.findStalledCopies(ctx, e.Kafka, e.Clock.Now())
		return p, nil
	}
	note := "Cruise Control is stopping task " + task.ID
	if !o.Stop {
		note += ", and will start a new task, because the rebalance's settings or the cordoned brokers have changed"
	}
	return e.progress.runningProgress(note), cmp.Or(e.CruiseControl.Stop(ctx), e.discardTaskAndCheckStop(ctx, o, task.ID))
}

// discardTaskAndCheckStop marks a task that is being stopped as e.ignoredTask, so that its result does not count. It returns
// an error if the task cannot be expected to end.
func (e *Execution) discardTaskAndCheckStop(ctx context.Context, o RebalanceSpec, task string) error {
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

func (e *Execution) apply(ctx context.Context, o RebalanceSpec, cluster Cluster, d decision) (executor.Progress, error) {
	if d.restoreThrottles && !e.throttlesRestored {
		if err := e.tryRestoreThrottles(ctx, o, cluster); err != nil {
			return e.progress.waitingProgress(executor.Refused, err.Error()), nil
		}
	}
	switch d.action {
	case actionWait:
		return e.progress.waitingProgress(executor.OtherReassignment, d.message), nil
	case actionStart:
		return e.startTask(ctx, d.request, cluster)
	case actionDiagnose:
		return e.diagnoseFailure(ctx, d, cluster)
	}
	return e.progress.finalProgress(d.state, d.message), nil
}

func (e *Execution) startTask(ctx context.Context, request cruisecontrol.Request, cluster Cluster) (executor.Progress, error) {
	e.lastRequest = &request
	result, err := e.CruiseControl.Submit(ctx, request, "")
	accepted := err == nil || errors.Is(err, cruisecontrol.ErrPending)
	if accepted || errors.Is(err, cruisecontrol.ErrUnavailable) {
		e.MayHaveStartedTask = true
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
		return e.progress.runningProgress("Cruise Control is preparing task " + result.Task), nil
	case cluster.IsPermanentError(request, err):
		return e.progress.finalProgress(executor.Failed, err.Error()), nil
	}
	return executor.Progress{}, err
}

// diagnoseFailure finds out why a task ended with an error. It fetches the task's result by repeating the request with the
// task's ID, because only that result shows whether Cruise Control ever began to execute the task.
func (e *Execution) diagnoseFailure(ctx context.Context, d decision, cluster Cluster) (executor.Progress, error) {
	if e.lastRequest != nil {
		d.request = *e.lastRequest
	}
	result, err := e.CruiseControl.Submit(ctx, d.request, d.task)
	switch {
	case err == nil:
		return e.progress.finalProgress(executor.Failed, fmt.Sprintf("task %s of Cruise Control failed, or somebody stopped it there; its log says why", d.task)), nil
	case cluster.IsPermanentError(d.request, err):
		return e.progress.finalProgress(executor.Failed, err.Error()), nil
	case result.Task == d.task || errors.Is(err, cruisecontrol.ErrUnknownTask):
		e.ignoredTask = d.task
	}
	return executor.Progress{}, err
}
