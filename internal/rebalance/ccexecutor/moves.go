package ccexecutor

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// maxFetchAttempts limits how often Cruise Control is asked for the moves of one task.
const maxFetchAttempts = 6

// taskMoves are the reassignments that Cruise Control has reported for a task.
type taskMoves struct {
	task string
	// steps has one entry for each reassigned partition. It is nil if Cruise Control has not reported the reassignments.
	steps         []proposal.Step
	fetchAttempts int
}

// Steps returns the reassignments of the latest task, sorted by partition, and whether they are known. Only tasks of the
// Rebalance endpoint report them. Cruise Control plans again when it starts a task, so they can differ from those of a dry
// run.
func (e *Execution) Steps() ([]proposal.Step, bool) { return e.moves.steps, e.moves.steps != nil }

func (m *taskMoves) record(task string, reported []cruisecontrol.Move) {
	*m = taskMoves{task: task}
	if reported == nil {
		return
	}
	m.steps = make([]proposal.Step, len(reported))
	for i, move := range reported {
		m.steps[i] = proposal.Step{Topic: move.TopicPartition.Topic,
			Partition: move.TopicPartition.Partition, From: move.OldReplicas, To: move.NewReplicas}
	}
	slices.SortFunc(m.steps, func(a, b proposal.Step) int {
		return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
}

// fetchMoves asks Cruise Control for the moves of a task whose response this process has not received. o describes the
// rebalance for which the task was started. The function has to send the original request again, because Cruise Control repeats a
// response only for a request with the same parameters (UserTaskManager.getUserTaskByUserTaskId).
func (e *Execution) fetchMoves(ctx context.Context, o RebalanceSpec, task cruisecontrol.Task) error {
	// Cruise Control lists the individual moves only in the response to a verbose request.
	if !task.Verbose || e.moves.task == task.ID {
		return nil
	}
	request := e.lastRequest
	if request == nil {
		cluster, err := Observe(ctx, e.Kafka)
		if err != nil {
			return err
		}
		original, _, _ := cluster.taskRequest(o, task.Reason, task)
		request = &original
	}
	result, err := e.CruiseControl.Submit(ctx, *request, task.ID)
	e.moves.fetchAttempts++
	// If Cruise Control no longer knows the task, asking again is useless, and the moves stay unknown.
	if err != nil && !errors.Is(err, cruisecontrol.ErrUnknownTask) && e.moves.fetchAttempts < maxFetchAttempts {
		return err
	}
	e.moves.record(task.ID, result.Moves)
	return nil
}
