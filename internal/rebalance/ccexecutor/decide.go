package ccexecutor

import (
	"fmt"
	"strings"

	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/words"
)

// An Execution runs one rebalance through Cruise Control. The caller describes the desired rebalance in a RebalanceSpec. This file
// decides what the Execution does next while none of its tasks is running in Cruise Control.

// findOwnTask returns the task of Cruise Control that the execution with this ID has started: the running task, or else the
// latest one. It recognizes them by their reason parameter, and returns the zero value if there is none.
func findOwnTask(tasks []cruisecontrol.Task, executorState cruisecontrol.Executor, id string) (latestTask cruisecontrol.Task) {
	prefix := reasonPrefix(id)
	for _, t := range tasks {
		switch {
		case !strings.HasPrefix(t.Reason, prefix):
		case isRunning(t, executorState):
			return t
		case t.Started >= latestTask.Started:
			latestTask = t
		}
	}
	return latestTask
}

func isRunning(t cruisecontrol.Task, executorState cruisecontrol.Executor) bool {
	return t.ID != "" && (!t.Ended() || executorState.Busy && executorState.Task == t.ID)
}

// statusUnknown is the status of a task that has ended with a result that Cruise Control no longer knows.
const statusUnknown = "Unknown"

type action int

const (
	actionEnd action = iota
	// actionWait waits for other reassignments to end.
	actionWait
	actionStart
	// actionDiagnose asks why the task failed.
	actionDiagnose
)

// decision is what to do while no task of the execution runs.
type decision struct {
	action action
	// restoreThrottles says that the throttles must be restored before the action.
	restoreThrottles bool
	// state is the final state, for actionEnd. message explains actionEnd and actionWait. request is for actionStart and
	// actionDiagnose, and task is the ID of the task to diagnose.
	state   executor.State
	message string
	request cruisecontrol.Request
	task    string
}

// decide chooses the next action.
//
//   - reason is the value of Cruise Control's reason parameter for this RebalanceSpec. It includes a hash of the settings, so a task
//     with another reason was started with other settings.
//   - task is the latest task of the execution, if there is one.
//   - busy reports that Cruise Control is executing somebody else's task.
func decide(o RebalanceSpec, reason string, task cruisecontrol.Task, busy bool, c Cluster) decision {
	d := decideIgnoringOthers(o, reason, task, c)
	switch {
	case busy && d.action == actionStart:
		return decision{action: actionWait, message: cruisecontrol.ErrBusy.Error()}
	case busy:
		return d // the reassignments and throttles belong to the other execution
	case len(c.reassigning) > 0 && task.Status != cruisecontrol.Completed:
		// Wait for the reassignments to end. They may be left from a task that Cruise Control forgot, or be somebody else's,
		// and a new task would cancel them (auto.stop.external.agent).
		return decision{action: actionWait, message: fmt.Sprintf("Kafka is reassigning %s that Cruise Control does not know of, such as %s-%d",
			words.Count(len(c.reassigning), "partition"), c.reassigning[0].Topic, c.reassigning[0].ID)}
	}
	d.restoreThrottles = len(c.reassigning) == 0
	return d
}

// decideIgnoringOthers is the decision if nobody else moves replicas.
func decideIgnoringOthers(o RebalanceSpec, reason string, task cruisecontrol.Task, c Cluster) decision {
	if o.Stop {
		return decision{action: actionEnd, state: executor.Stopped, message: "the task of Cruise Control was stopped"}
	}
	request, needed, err := c.taskRequest(o, reason, task)
	switch {
	case task.Status == cruisecontrol.Completed:
		return decision{action: actionEnd, state: executor.Done, message: "Cruise Control has completed task " + task.ID}
	case err != nil:
		return decision{action: actionEnd, state: executor.Failed, message: err.Error()}
	case !needed:
		return decision{action: actionEnd, state: executor.Done, message: "the brokers to remove are already empty"}
	case task.Status == statusUnknown:
		return decision{action: actionEnd, state: executor.Failed, message: "task " + task.ID + " took more than a day, and Cruise Control no longer knows how it ended"}
	case task.Reason == reason:
		return decision{action: actionDiagnose, request: request, task: task.ID}
	case o.NoNewTask: // the caller does not ask to stop, but forbids a new task
		return decision{action: actionEnd, state: executor.Stopped, message: "no task is running in Cruise Control, and no new task is started for this request"}
	}
	return decision{action: actionStart, request: request}
}
