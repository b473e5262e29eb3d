package reconcile

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// ChangeInterval is how often a topic is checked, and its progress written to the status, while
// its replication factor changes.
const ChangeInterval = 10 * time.Second

// engineTimeout limits one call of the connection.Engine, which changes replication factors and may ask every broker in turn.
// Without this limit, unresponsive brokers could block a batch until the liveness check fails, and one Kafka cluster would get
// the operator restarted for all clusters.
const engineTimeout = time.Minute

// pollReplicas asks the engine for the progress of the replication factor changes that are under way, in one call for the whole
// batch. Each change is identified by the session ID in status.replicasChange.
func (r *reconciliation) pollReplicas(ctx context.Context) {
	if r.engine == nil || r.unreachable {
		return
	}
	works, sessions := []*work(nil), map[string]string{}
	for w := range r.in(topicplan.Reconcile) {
		if session := topicplan.Session(w.memory.Change(w.topic)); session != "" {
			works, sessions[w.name] = append(works, w), session
		}
	}
	if len(works) == 0 {
		return
	}
	within, cancel := context.WithTimeout(ctx, engineTimeout)
	defer cancel()
	answers, err := r.engine.PollReplicas(within, sessions)
	r.heart.Beat()
	for _, w := range works {
		switch progress, answered := answers[w.name]; {
		case err != nil:
			w.sessionError = engineError(fmt.Errorf("reading the progress of the change of the replication factor: %w", err))
		case answered:
			w.progress = &progress
		}
	}
}

// engineError returns the status message for an engine error, or "" if the error is temporary.
func engineError(err error) string {
	if kafka.IsRetriable(err) {
		return ""
	}
	return err.Error()
}

// listReassignments reads the reassignments in progress, with one call, if they may explain the
// observed state. It makes no call while all topics are as desired.
func (r *reconciliation) listReassignments(ctx context.Context) {
	var works []*work
	for w := range r.in(topicplan.Reconcile) {
		if w.described && topicplan.AsksForReassignments(w.desired, w.observed, w.memory.Change(w.topic), r.engine != nil) {
			works = append(works, w)
		}
	}
	if len(works) == 0 || r.unreachable {
		return
	}
	moving, err := r.kafka.Reassignments(ctx, names(works))
	r.heart.Beat()
	if errors.Is(err, kafka.ErrUnreachable) {
		r.described(ctx, works, err)
		return
	}
	for _, w := range works {
		switch {
		case err == nil, errors.Is(err, kafka.ErrUnsupportedVersion): // a Kafka without this API has no reassignments
			w.observed.MovingKnown, w.observed.Moving = true, movingOf(moving[w.name])
		case kafka.IsRetriable(err):
			w.postpone(err)
		default:
			w.faults.replicas = kafkaProblem(err)
		}
	}
}

// movingOf returns each partition's replica count after its reassignment. During a reassignment, Kafka lists both the old and
// the new replicas (KIP-455), so only those being removed are subtracted.
func movingOf(partitions []observed.Partition) map[int32]int {
	moving := make(map[int32]int, len(partitions))
	for _, p := range partitions {
		moving[p.ID] = len(p.Replicas) - len(p.Removing)
	}
	return moving
}

func (r *reconciliation) decideReplicas(ctx context.Context, w *work) {
	if w.observed == nil {
		w.replicas = topicplan.ReplicasPlan{} // it is created as desired
		return
	}
	was := w.memory.Change(w.topic)
	if was != nil && !w.managed {
		// The change was for another topic of this name.
		if r.engine != nil {
			r.engine.Withdraw(w.name)
		}
		was, w.memory.Begun = nil, nil
	}
	w.replicas = topicplan.DecideReplicas(topicplan.ReplicasInput{
		Current: was, Desired: w.desired.Replicas, Observed: w.observed,
		Engine: r.engine != nil, NoEngine: r.cluster.NoEngine,
		Progress: w.progress, Fault: w.sessionError,
	})
	if r.engine != nil && was != nil && was.TargetReplicas != int64(w.desired.Replicas) {
		r.engine.Withdraw(w.name)
	}
	if was != nil && w.replicas.Next == nil {
		r.log(ctx, w, "Finished changing the replication factor", "reason", w.replicas.Reason, "targetReplicas", was.TargetReplicas)
		w.memory.Begun = nil
	}
}

// changeReplicas makes the engine start the planned changes: one call for the whole batch.
func (r *reconciliation) changeReplicas(ctx context.Context) {
	works := r.changes(func(w *work) bool { return w.replicas.Start })
	if len(works) == 0 {
		return
	}
	targets := make(map[string]int16, len(works))
	for _, w := range works {
		targets[w.name] = w.desired.Replicas
	}
	within, cancel := context.WithTimeout(ctx, engineTimeout)
	defer cancel()
	answers, err := r.engine.ChangeReplicas(within, targets)
	r.heart.Beat()
	r.monitor.ReplicasChanging()
	for _, w := range works {
		started, answered := answers[w.name]
		switch {
		case err != nil:
			started.Err = fmt.Errorf("asking for the replication factor %d: %w", w.desired.Replicas, err)
		case !answered || started.Err == nil && started.Session == "":
			started.Err = fmt.Errorf("asking for the replication factor %d: %w", w.desired.Replicas, kafka.ErrNotAnswered)
		}
		if started.Err != nil {
			w.replicas = w.replicas.NotStarted(engineError(started.Err))
			continue
		}
		r.log(ctx, w, "Changing the replication factor", "reason", w.replicas.Reason, "to", w.desired.Replicas, "session", started.Session)
		w.replicas = w.replicas.Started(started.Session, started.Message)
		w.memory.Begun, w.memory.BegunAt = w.replicas.Next, r.config.Clock.Now()
		r.remember(w)
	}
}

// requeueForReplicas schedules a topic whose replication factor is changing to be reconciled again before the next resync.
func (w *work) requeueForReplicas() {
	if !w.managed && w.replicas.Start {
		return // the change cannot start until the resource has adopted the existing topic
	}
	switch w.replicas.Recheck {
	case topicplan.Soon:
		if w.next.after == 0 || w.next.after > ChangeInterval {
			w.next.after = ChangeInterval
		}
	case topicplan.AfterBackoff:
		w.next.later = true
	}
}
