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

// This file changes the replication factor of existing topics. The replicas are moved in the background by the cluster's engine
// (connection.Engine), which gives each change a session ID. A batch only starts changes and polls their progress. A workItem
// holds the state of one KafkaTopic ("resource") in the current batch.

// ChangeInterval is how often a topic is checked, and its progress written to the status, while
// its replication factor changes.
const ChangeInterval = 10 * time.Second

// engineTimeout limits one call of the engine, which may ask every broker in turn. Without this limit, unresponsive brokers
// could block a batch until the liveness check fails, and one Kafka cluster would get the operator restarted for all clusters.
const engineTimeout = time.Minute

// pollReplicationFactorChanges asks the engine for the progress of the replication factor changes that are under way, in one
// call for the whole batch. Each change is identified by the session ID in status.replicasChange.
func (r *reconciliation) pollReplicationFactorChanges(ctx context.Context) {
	if r.engine == nil || r.kafkaUnreachable {
		return
	}
	items, sessions := []*workItem(nil), map[string]string{}
	for w := range r.activeItemsWithAction(topicplan.Reconcile) {
		if session := topicplan.ReplicasChangeSessionID(w.recentWrites.CurrentReplicasChange(w.topic)); session != "" {
			items, sessions[w.name] = append(items, w), session
		}
	}
	if len(items) == 0 {
		return
	}
	engineCtx, cancel := context.WithTimeout(ctx, engineTimeout)
	defer cancel()
	answers, err := r.engine.PollReplicas(engineCtx, sessions)
	r.heartbeat.Beat()
	for _, w := range items {
		switch progress, answered := answers[w.name]; {
		case err != nil:
			w.progressError = describeEngineError(fmt.Errorf("reading the progress of the change of the replication factor: %w", err))
		case answered:
			w.progress = &progress
		}
	}
}

// describeEngineError returns the status message for an engine error, or "" if the error is temporary.
func describeEngineError(err error) string {
	if kafka.IsRetriable(err) {
		return ""
	}
	return err.Error()
}

// listReassignments reads the reassignments in progress, in one call. It asks only about topics whose replication factor
// differs from the spec or is being changed, and makes no call if there are none.
func (r *reconciliation) listReassignments(ctx context.Context) {
	var items []*workItem
	for w := range r.activeItemsWithAction(topicplan.Reconcile) {
		if w.existenceKnown && topicplan.MustListReassignments(w.desired, w.observed, w.recentWrites.CurrentReplicasChange(w.topic), r.engine != nil) {
			items = append(items, w)
		}
	}
	if len(items) == 0 || r.kafkaUnreachable {
		return
	}
	reassignments, err := r.kafka.Reassignments(ctx, topicNames(items))
	r.heartbeat.Beat()
	if errors.Is(err, kafka.ErrUnreachable) {
		r.readSucceededOrRequeue(ctx, items, err) // handles the outage, and queues the topics again
		return
	}
	for _, w := range items {
		switch {
		case err == nil, errors.Is(err, kafka.ErrUnsupportedVersion): // a Kafka without this API has no reassignments
			w.observed.ReassignmentsKnown, w.observed.TargetReplicaCounts = true, targetReplicaCounts(reassignments[w.name])
		case kafka.IsRetriable(err):
			w.scheduleRetryAndContinue(err) // the remaining steps of this batch, such as config changes, still run for w
		default:
			w.faults.replicas = kafkaProblem(err)
		}
	}
}

// targetReplicaCounts returns each partition's replica count after its reassignment. During a reassignment, Kafka lists both
// the old and the new replicas (KIP-455). For example, a move from [1 2] to [2 3] lists [1 2 3] and removes [1], which leaves
// 2.
func targetReplicaCounts(partitions []observed.Partition) map[int32]int {
	counts := make(map[int32]int, len(partitions))
	for _, p := range partitions {
		counts[p.ID] = len(p.Replicas) - len(p.Removing)
	}
	return counts
}

// planReplicationFactor plans the next action for a topic's replication factor, and cancels a change that is no longer wanted.
func (r *reconciliation) planReplicationFactor(ctx context.Context, w *workItem) {
	if w.observed == nil {
		w.replicasPlan = topicplan.ReplicasPlan{} // the topic will be created with the desired replication factor
		return
	}
	currentChange := w.recentWrites.CurrentReplicasChange(w.topic)
	if currentChange != nil && !w.managesTopic {
		// The change was for another topic of this name.
		if r.engine != nil {
			r.engine.Withdraw(w.name)
		}
		currentChange, w.recentWrites.StartedReplicasChange = nil, nil
	}
	w.replicasPlan = topicplan.DecideReplicas(topicplan.ReplicasInput{
		Current: currentChange, Desired: w.desired.Replicas, Observed: w.observed,
		// cluster.NoEngine is the message that tells the user why the cluster has no engine.
		HasEngine: r.engine != nil, NoEngineMessage: r.cluster.NoEngine,
		Progress: w.progress, Fault: w.progressError,
	})
	if r.engine != nil && currentChange != nil && currentChange.TargetReplicas != int64(w.desired.Replicas) {
		r.engine.Withdraw(w.name)
	}
	// Next is the new value of status.replicasChange. It is nil if no change is pending or running, so currentChange has ended.
	if currentChange != nil && w.replicasPlan.Next == nil {
		r.log(ctx, w, "Finished changing the replication factor",
			"reason", w.replicasPlan.Reason, "targetReplicas", currentChange.TargetReplicas)
		w.recentWrites.StartedReplicasChange = nil
	}
}

// startReplicationFactorChanges makes the engine start the planned changes: one call for the whole batch.
func (r *reconciliation) startReplicationFactorChanges(ctx context.Context) {
	items := r.selectManaged(func(w *workItem) bool { return w.replicasPlan.Start })
	if len(items) == 0 {
		return
	}
	targets := make(map[string]int16, len(items))
	for _, w := range items {
		targets[w.name] = w.desired.Replicas
	}
	engineCtx, cancel := context.WithTimeout(ctx, engineTimeout)
	defer cancel()
	answers, err := r.engine.ChangeReplicas(engineCtx, targets)
	r.heartbeat.Beat()
	// Notify the monitor, so that the new changes are driven in the background.
	r.monitor.ReplicasChanging()
	for _, w := range items {
		started, answered := answers[w.name]
		switch {
		case err != nil:
			started.Err = fmt.Errorf("asking for the replication factor %d: %w", w.desired.Replicas, err)
		case !answered || started.Err == nil && started.Session == "":
			started.Err = fmt.Errorf("asking for the replication factor %d: %w", w.desired.Replicas, kafka.ErrUnusableResponse)
		}
		if started.Err != nil {
			w.replicasPlan = w.replicasPlan.NotStarted(describeEngineError(started.Err))
			continue
		}
		r.log(ctx, w, "Changing the replication factor",
			"reason", w.replicasPlan.Reason, "to", w.desired.Replicas, "session", started.Session)
		w.replicasPlan = w.replicasPlan.Started(started.Session, started.Message)
		w.recentWrites.StartedReplicasChange, w.recentWrites.ReplicasChangeStartedAt = w.replicasPlan.Next, r.config.Clock.Now()
		r.saveRecentWrites(w)
	}
}

// requeueForReplicas schedules a topic whose replication factor is changing to be reconciled again before the next resync.
func (w *workItem) requeueForReplicas() {
	if !w.managesTopic && w.replicasPlan.Start {
		return // the change cannot start until the resource has adopted the existing topic
	}
	switch w.replicasPlan.Recheck {
	case topicplan.Soon:
		if w.requeue.delay == 0 || w.requeue.delay > ChangeInterval {
			w.requeue.delay = ChangeInterval
		}
	case topicplan.AfterBackoff:
		// Retry after the backoff, and let this batch update the conditions, so that they show the state of the change.
		w.requeue.retryAndUpdateConditions = true
	}
}
