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

// maxAsked is how often Cruise Control is asked in vain for the moves of a task.
const maxAsked = 6

// moves are those that Cruise Control has reported for a task.
type moves struct {
	task string
	// steps are nil if it does not report them.
	steps []proposal.Step
	asked int
}

// Steps returns the moves of the last task of a Rebalance, sorted, and whether they are known. Cruise Control
// plans again when it starts, so they are not those of a dry run.
func (e *Execution) Steps() ([]proposal.Step, bool) { return e.moves.steps, e.moves.steps != nil }

func (m *moves) record(task string, reported []cruisecontrol.Move) {
	*m = moves{task: task}
	if reported == nil {
		return
	}
	m.steps = make([]proposal.Step, len(reported))
	for i, move := range reported {
		m.steps[i] = proposal.Step{Topic: move.TopicPartition.Topic, Partition: move.TopicPartition.Partition, From: move.OldReplicas, To: move.NewReplicas}
	}
	slices.SortFunc(m.steps, func(a, b proposal.Step) int {
		return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
}

// learnMoves asks for the moves of a task whose answer this process has not received. Cruise Control repeats an
// answer for the same parameters only (UserTaskManager.getUserTaskByUserTaskId).
func (e *Execution) learnMoves(ctx context.Context, o Order, task cruisecontrol.Task) error {
	if !task.Verbose || e.moves.task == task.ID {
		return nil
	}
	request := e.sent
	if request == nil {
		cluster, err := Observe(ctx, e.Kafka)
		if err != nil {
			return err
		}
		same, _, _ := cluster.execution(o, task.Reason, task)
		request = &same
	}
	result, err := e.CruiseControl.Submit(ctx, *request, task.ID)
	if e.moves.asked++; err != nil && !errors.Is(err, cruisecontrol.ErrForgotten) && e.moves.asked < maxAsked {
		return err
	}
	e.moves.record(task.ID, result.Moves)
	return nil
}
