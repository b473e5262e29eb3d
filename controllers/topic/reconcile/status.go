package reconcile

import (
	"context"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// decideStatuses decides the status of each reconciled resource.
func (r *reconciliation) decideStatuses(ctx context.Context) {
	for _, w := range r.items {
		if w.decision.Action != topicplan.Reconcile || w.requeue.skipRemainingSteps {
			continue
		}
		problems, warnings := w.problemsAndWarnings()
		w.failed = len(problems) > 0
		w.requeueForReplicas()
		if !w.requeue.retry {
			// Any refusal to add partitions is reported below. Forget the refusal, so that the next resync tries again.
			w.recentWrites.PartitionCountAtRefusal, w.recentWrites.AddPartitionsError = 0, ""
		}
		if w.existenceKnown {
			r.saveRecentWrites(w)
		}
		if w.requeue.retry && (len(problems) == 0 || w.hasUnconfirmedPartitionRefusal() && isReportedNotReady(w.topic)) {
			// The resource will be retried, and its conditions stay as they are, in two cases:
			//   - No problem was found so far.
			//   - The status already reports a problem, and Kafka's refusal to add partitions may be due to outdated metadata.
			// Only status.replicasChange is updated, because the next batch needs the ID of a replication factor change that
			// has just started.
			if w.managesTopic {
				// replicasPlan.Next is the new value of status.replicasChange.
				s := topicplan.StatusWithReplicasChange(w.topic, w.replicasPlan.Next)
				w.setStatus(s)
			}
			continue
		}
		input := r.statusInput(w)
		input.Waiting = w.mayRecover(problems)
		s := topicplan.ReconciledStatus(w.topic, input, problems, warnings, r.now)
		w.setStatus(s)
		r.reportRecreated(ctx, w)
	}
}

// mayRecover reports whether the problems may end without user action, because they are Kafka errors that will be retried soon.
func (w *workItem) mayRecover(problems []topicplan.Problem) bool {
	if len(problems) == 0 || problems[0].Reason != apiv1.ReasonKafkaError {
		return false
	}
	// The last condition detects a replication factor change that could not start yet, which is retried too. For a managed
	// topic, that is the only problem that problemsAndWarnings adds to w.recordedProblems().
	return w.requeue.retry || w.requeue.retryAndUpdateConditions || w.managesTopic && len(w.recordedProblems()) == 0
}

// problemsAndWarnings returns the problems that keep the resource from being ready, and its warnings.
func (w *workItem) problemsAndWarnings() (problems, warnings []topicplan.Problem) {
	problems, warnings = w.recordedProblems(), w.plan.Warnings
	if w.observed != nil && !w.managesTopic {
		if len(problems) == 0 && w.recreatedWarning != nil {
			problems = append(problems, topicplan.Problem{Reason: apiv1.ReasonKafkaError, Message: w.requeue.reason})
		}
		if len(problems) > 0 {
			problems = append(problems, topicplan.Problem{Message: "this resource has not taken the existing topic over, and does not change it"})
		}
		return problems, warnings
	}
	switch problem, warning := w.replicasPlan.Unfinished(); {
	case problem != nil:
		problems = append(problems, *problem)
	case warning != nil:
		warnings = append(slices.Clone(warnings), *warning)
	}
	return problems, warnings
}

// statusInput returns what this batch has learned about a topic, as input for its status. The replica count is that of the
// partition with the fewest replicas.
func (r *reconciliation) statusInput(w *workItem) topicplan.StatusInput {
	if w.observed == nil {
		// If Kafka has answered that the topic does not exist, Known is true. If the topic could not be described, Known is
		// false, and the status keeps its old partition and replica counts.
		return topicplan.StatusInput{Known: w.existenceKnown, PersistentWarnings: topicplan.PersistentWarnings(w.topic, r.now)}
	}
	input := topicplan.StatusInput{
		Known: true, Partitions: int64(w.observed.Partitions),
		PersistentWarnings: topicplan.UpdatedPersistentWarnings(w.topic, w.desired, w.observed,
			topicplan.TopicOwnership{
				FromOtherCluster: w.fromOtherCluster, Managed: w.managesTopic, Recreated: w.recreatedWarning,
				TakenOverByRelease: w.adoption.done && w.adoption.byHelmWithRecords,
			}, r.now),
	}
	if w.managesTopic {
		input.Name, input.ID, input.Change = w.name, w.observed.ID, w.replicasPlan.Next
	}
	for i, n := range w.observed.Replicas {
		if i == 0 || int64(n) < input.Replicas {
			input.Replicas = int64(n)
		}
	}
	return input
}

// writeStatuses writes the statuses that changed. It neither compares nor writes the optional fields that the installed CRD
// lacks.
func (r *reconciliation) writeStatuses(ctx context.Context) {
	var refusal string
	if monitor, tracksRefusals := r.monitor.(interface{ RefusalMessage() string }); tracksRefusals {
		refusal = monitor.RefusalMessage()
	}
	var items []*workItem
	for _, w := range r.items {
		if w.status == nil {
			continue
		}
		w.status.Conditions = topicplan.WithRefusal(w.topic, w.status.Conditions, refusal, r.now)
		if !topicplan.SameStatus(w.topic.Status, *w.status, r.statusFieldsInCRD) {
			items = append(items, w)
		}
	}
	r.patchAll(ctx, items, metrics.WriteStatus, func(w *workItem) (patch map[string]any, isStatus bool) {
		return statusPatch(w.topic, *w.status, r.statusFieldsInCRD), true
	})
	for _, w := range items {
		// After a successful write, w.topic is the API server's response. If its status differs, the CRD has pruned a field.
		if !w.requeue.skipRemainingSteps && !topicplan.SameStatus(w.topic.Status, *w.status, r.statusFieldsInCRD) {
			r.config.Schema.Recheck()
			return
		}
	}
}

// statusPatch returns a merge patch with every status field that this controller sets. Empty fields are set to null, so that
// they are removed even if another field manager owns them.
func statusPatch(t *apiv1.KafkaTopic, s apiv1.KafkaTopicStatus, statusFieldsInCRD topicplan.KeptFields) map[string]any {
	fields := map[string]any{
		"conditions":         s.Conditions,
		"observedGeneration": s.ObservedGeneration,
		"topicName":          orNull(s.TopicName),
		"topicId":            orNull(s.TopicID),
		"replicasChange":     replicasChangeFields(s.ReplicasChange),
	}
	if statusFieldsInCRD.Partitions {
		fields[fieldPartitions] = orNull(s.Partitions)
	}
	if statusFieldsInCRD.Replicas {
		fields[fieldReplicas] = orNull(s.Replicas)
	}
	return map[string]any{"metadata": map[string]any{"resourceVersion": t.ResourceVersion}, "status": fields}
}

// replicasChangeFields returns all fields of status.replicasChange, because a merge patch would keep the old values of omitted
// fields.
func replicasChangeFields(change *apiv1.ReplicasChange) any {
	if change == nil {
		return nil
	}
	return map[string]any{
		"targetReplicas": orNull(change.TargetReplicas),
		"state":          orNull(change.State),
		"message":        orNull(change.Message),
		"sessionId":      orNull(change.SessionID),
	}
}
