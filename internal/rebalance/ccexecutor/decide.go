package ccexecutor

import (
	"fmt"
	"strings"

	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/words"
)

// ownTask returns the task of an execution that runs, or else its last one; the zero value if there is none.
func ownTask(tasks []cruisecontrol.Task, current cruisecontrol.Executor, id string) (own cruisecontrol.Task) {
	prefix := reasonPrefix(id)
	for _, t := range tasks {
		switch {
		case !strings.HasPrefix(t.Reason, prefix):
		case runs(t, current):
			return t
		case t.Started >= own.Started:
			own = t
		}
	}
	return own
}

func runs(t cruisecontrol.Task, current cruisecontrol.Executor) bool {
	return t.ID != "" && (!t.Ended() || current.Busy && current.Task == t.ID)
}

// unknownEnd is the status of a task that has ended, nobody knows how.
const unknownEnd = "Unknown"

type verb int

const (
	end verb = iota
	// await the end of other moves.
	await
	start
	// explain asks why the task failed.
	explain
)

// decision is what to do while no task of the execution runs.
type decision struct {
	verb verb
	// restore the throttles first.
	restore bool
	// state at the end.
	state   executor.State
	why     string
	request cruisecontrol.Request
	task    string
}

// decide takes the last task of the execution, if there is one. busy reports that Cruise Control executes
// another one.
func decide(o Order, reason string, task cruisecontrol.Task, busy bool, c Cluster) decision {
	d := next(o, reason, task, c)
	switch {
	case busy && d.verb == start:
		return decision{verb: await, why: cruisecontrol.ErrBusy.Error()}
	case busy:
		return d // the reassignments and throttles belong to the other execution
	case len(c.inFlight) > 0 && task.Status != cruisecontrol.Completed:
		// They may be left from a task that Cruise Control forgot. If they are somebody else's, a new
		// execution would cancel them (auto.stop.external.agent).
		return decision{verb: await, why: fmt.Sprintf("Kafka is reassigning %s that Cruise Control does not know of, such as %s-%d",
			words.Count(len(c.inFlight), "partition"), c.inFlight[0].Topic, c.inFlight[0].ID)}
	}
	d.restore = len(c.inFlight) == 0
	return d
}

// next is the decision if nobody else moves replicas.
func next(o Order, reason string, task cruisecontrol.Task, c Cluster) decision {
	if o.Stop {
		return decision{verb: end, state: executor.Stopped, why: "Cruise Control has stopped"}
	}
	request, needed, err := c.execution(o, reason, task)
	switch {
	case task.Status == cruisecontrol.Completed:
		return decision{verb: end, state: executor.Done, why: "Cruise Control has completed task " + task.ID}
	case err != nil:
		return decision{verb: end, state: executor.Failed, why: err.Error()}
	case !needed:
		return decision{verb: end, state: executor.Done, why: "no partition has a replica on the brokers"}
	case task.Status == unknownEnd:
		return decision{verb: end, state: executor.Failed, why: "task " + task.ID + " took more than a day, and Cruise Control no longer knows how it ended"}
	case task.Reason == reason:
		return decision{verb: explain, request: request, task: task.ID}
	case o.Withdrawn:
		return decision{verb: end, state: executor.Stopped, why: "Cruise Control no longer executes it"}
	}
	return decision{verb: start, request: request}
}
