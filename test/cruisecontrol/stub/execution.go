package stub

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// waveSize is how many partitions move at a time.
const waveSize = 10

type execution struct {
	task *task
	// steps are the moves of the execution. The steps before done are complete, and wave is in flight.
	steps, wave []proposal.Step
	done        int
	throttle    int64
	// stopping marks an execution that was asked to stop. It continues for a few more requests, which lingered counts.
	stopping bool
	lingered int
}

// execute first cancels the reassignments of others, as Cruise Control does by default.
func (s *Server) execute(ctx context.Context, t *task, p *proposal.Proposal, snapshot *proposal.Snapshot, query url.Values) {
	for i := range snapshot.Partitions {
		if other := &snapshot.Partitions[i]; other.Reassigning() {
			_, _ = s.Kafka.CancelReassignments(ctx, []observed.TopicPartition{{Topic: other.Topic, Partition: other.ID}})
		}
	}
	throttle, _ := strconv.ParseInt(query.Get("replication_throttle"), 10, 64)
	s.current, t.status = &execution{task: t, steps: p.Steps, throttle: cmp.Or(throttle, s.Throttle)}, "InExecution"
	s.executions++
	s.advance(ctx)
}

// advance takes one step of the execution. After a Kafka error, the next request retries the step.
func (s *Server) advance(ctx context.Context) {
	e := s.current
	if e == nil || s.fault.Hung || !s.settled(ctx, e) || s.throttle(ctx, e.wave, e.throttle, false) != nil {
		return
	}
	e.done, e.wave = e.done+len(e.wave), nil
	switch {
	case e.stopping:
		e.task.status, s.current = "CompletedWithError", nil
	case e.done == len(e.steps):
		s.elect(ctx, e.steps)
		e.task.status, s.current = "Completed", nil
	default:
		wave := e.steps[e.done:min(len(e.steps), e.done+waveSize)]
		if s.throttle(ctx, wave, e.throttle, true) == nil && s.move(ctx, e, wave) == nil {
			e.wave = wave
		}
	}
}

// settled reports whether the wave has ended.
func (s *Server) settled(ctx context.Context, e *execution) bool {
	partitions, err := s.Kafka.Partitions(ctx)
	var inFlight []observed.TopicPartition
	for _, p := range partitions {
		ours := slices.ContainsFunc(e.wave, func(s proposal.Step) bool { return s.Topic == p.Topic && s.Partition == p.ID })
		if ours && len(p.Adding)+len(p.Removing) > 0 {
			inFlight = append(inFlight, observed.TopicPartition{Topic: p.Topic, Partition: p.ID})
		}
	}
	if e.stopping {
		if e.lingered++; e.lingered > 3 && len(inFlight) > 0 {
			var answers map[observed.TopicPartition]error
			answers, err = s.Kafka.CancelReassignments(ctx, inFlight)
			// Cruise Control does not wait for reassignments that Kafka refuses to cancel
			// (Executor.handleDeadInterBrokerReplicaTasks).
			inFlight = slices.DeleteFunc(inFlight, func(p observed.TopicPartition) bool { return answers[p] != nil })
		}
	}
	return err == nil && len(inFlight) == 0 && !s.movesWithin(ctx, e.wave)
}

func (s *Server) movesWithin(ctx context.Context, wave []proposal.Step) bool {
	for _, step := range wave {
		for broker := range step.LogDirs {
			dirs, _ := s.Kafka.Replicas(ctx, broker)
			for _, dir := range dirs {
				for _, replica := range dir.Held {
					if replica.Future {
						return true
					}
				}
			}
		}
	}
	return false
}

// move begins a wave. A refused move between log directories is given up, and the task goes on
// (ExecutorAdminUtils.executeIntraBrokerReplicaMovements). A refused reassignment counts as a move to a dead broker, which stops
// the task, unless its topic is gone (ExecutionUtils.processAlterPartitionReassignmentsResult).
func (s *Server) move(ctx context.Context, e *execution, wave []proposal.Step) error {
	var errs []error
	for _, step := range wave {
		for broker, dir := range step.LogDirs {
			_, err := s.Kafka.AlterReplicaLogDirs(ctx, broker, map[observed.TopicPartition]string{{Topic: step.Topic, Partition: step.Partition}: dir})
			errs = append(errs, err)
		}
		if slices.Equal(step.From, step.To) {
			continue
		}
		answers, err := s.Kafka.Reassign(ctx, map[string]map[int32][]int32{step.Topic: {step.Partition: step.To}})
		if refusal := answers[step.Topic][step.Partition]; refusal != nil && !errors.Is(refusal, kafka.ErrUnknownTopic) {
			e.stopping = true
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// elect is the last phase of a task, which also completes if an election fails.
func (s *Server) elect(ctx context.Context, steps []proposal.Step) {
	var partitions []observed.TopicPartition
	for _, step := range steps {
		partitions = append(partitions, observed.TopicPartition{Topic: step.Topic, Partition: step.Partition})
	}
	_, _ = s.Kafka.ElectLeaders(ctx, partitions)
}

// throttle sets or deletes the throttles of a wave, whatever was set before.
func (s *Server) throttle(ctx context.Context, wave []proposal.Step, rate int64, on bool) error {
	if rate == 0 || len(wave) == 0 {
		return nil
	}
	rates, change := observed.ThrottleRates{}, s.Kafka.RemoveThrottledReplicas
	if on {
		rates, change = observed.ThrottleRates{Leader: &rate, Follower: &rate}, s.Kafka.AddThrottledReplicas
	}
	lists, brokers := map[string]observed.ThrottledReplicas{}, map[int32]bool{}
	for _, step := range wave {
		entries := lists[step.Topic].Leaders
		for _, id := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(step.From, step.To)))) {
			entries, brokers[id] = append(entries, fmt.Sprintf("%d:%d", step.Partition, id)), true
		}
		lists[step.Topic] = observed.ThrottledReplicas{Leaders: entries, Followers: entries}
	}
	for id := range brokers {
		_ = s.Kafka.SetThrottleRates(ctx, id, rates) // brokers that are down are left out
	}
	_, err := change(ctx, lists)
	return err
}

func (s *Server) state() answer {
	e := s.current
	if e == nil {
		return recorded("executor-idle-after-stop")
	}
	megabytes := func(steps []proposal.Step) (sum int64) {
		for _, step := range steps {
			sum += step.Bytes >> 20
		}
		return sum
	}
	a := recorded("executor-running")
	changed(a.body["ExecutorState"], object{
		"triggeredUserTaskId": e.task.id, "totalDataToMove": megabytes(e.steps), "finishedDataMovement": megabytes(e.steps[:e.done]),
		"numTotalPartitionMovements": len(e.steps), "numFinishedPartitionMovements": e.done, "numInProgressPartitionMovements": len(e.wave),
	})
	return a
}
