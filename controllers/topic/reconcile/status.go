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
	for _, w := range r.works {
		if w.decision.Action != topicplan.Reconcile || w.next.done {
			continue
		}
		problems, warnings := w.verdict()
		w.failed = len(problems) > 0
		w.requeueForReplicas()
		if !w.next.retry {
			// If Kafka refused to add partitions, that is reported now. Forget the refusal, so that the next resync tries
			// again.
			w.memory.GrowthRefused, w.memory.GrowthError = 0, ""
		}
		if w.described {
			r.remember(w)
		}
		if w.next.retry && (len(problems) == 0 || w.partitionsUnclear() && reportedNotReady(w.topic)) {
			// The resource will be retried, and its conditions stay as they are: either no problem was found so far, or the
			// status already reports a problem and a refusal to add partitions is still unconfirmed. Only status.replicasChange
			// is updated, because the next batch needs the ID of a replication factor change that has just started.
			if w.managed {
				s := topicplan.ChangeStatus(w.topic, w.replicas.Next)
				w.setStatus(s)
			}
			continue
		}
		observed := r.observation(w)
		observed.Waiting = w.mayRecover(problems)
		s := topicplan.ReadyStatus(w.topic, observed, problems, warnings, r.now)
		w.setStatus(s)
		r.reportRecreated(ctx, w)
	}
}

// mayRecover reports whether the problems may end without user action, because they are Kafka errors that will be retried soon.
func (w *work) mayRecover(problems []topicplan.Problem) bool {
	if len(problems) == 0 || problems[0].Reason != apiv1.ReasonKafkaError {
		return false
	}
	return w.next.retry || w.next.later || w.managed && len(w.problems()) == 0 // or a replication factor change could not start yet
}

// verdict returns the problems that keep the resource from being ready, and its warnings.
func (w *work) verdict() (problems, warnings []topicplan.Problem) {
	problems, warnings = w.problems(), w.plan.Warnings
	if w.observed != nil && !w.managed {
		if len(problems) == 0 && w.recreated != nil {
			problems = append(problems, topicplan.Problem{Reason: apiv1.ReasonKafkaError, Message: w.next.why})
		}
		if len(problems) > 0 {
			problems = append(problems, topicplan.Problem{Message: "this resource has not taken the existing topic over, and does not change it"})
		}
		return problems, warnings
	}
	switch problem, warning := w.replicas.Unfinished(); {
	case problem != nil:
		problems = append(problems, *problem)
	case warning != nil:
		warnings = append(slices.Clone(warnings), *warning)
	}
	return problems, warnings
}

// observation returns what this batch has learned about a topic, as input for its status. The replica count is that of the
// partition with the fewest replicas.
func (r *reconciliation) observation(w *work) topicplan.StatusInput {
	if w.observed == nil {
		return topicplan.StatusInput{Known: w.described, Notices: topicplan.Notices(w.topic, r.now)}
	}
	o := topicplan.StatusInput{
		Known: true, Partitions: int64(w.observed.Partitions),
		Notices: topicplan.NoticesAfter(w.topic, w.desired, w.observed, topicplan.Finding{Moved: w.moved, Managed: w.managed, Recreated: w.recreated}, r.now),
	}
	if w.managed {
		o.Name, o.ID, o.Change = w.name, w.observed.ID, w.replicas.Next
	}
	for i, n := range w.observed.Replicas {
		if i == 0 || int64(n) < o.Replicas {
			o.Replicas = int64(n)
		}
	}
	return o
}

// writeStatuses writes the statuses that changed.
func (r *reconciliation) writeStatuses(ctx context.Context) {
	var works []*work
	for _, w := range r.works {
		if w.status != nil && !topicplan.SameStatus(w.topic.Status, *w.status, r.kept) {
			works = append(works, w)
		}
	}
	r.patchAll(ctx, works, metrics.WriteStatus, func(w *work) (map[string]any, bool) {
		return statusPatch(w.topic, *w.status, r.kept), true
	})
	for _, w := range works {
		// After a successful write, w.topic is the API server's response. If its status differs, the CRD has pruned a field.
		if !w.next.done && !topicplan.SameStatus(w.topic.Status, *w.status, r.kept) {
			r.config.Schema.Recheck()
			return
		}
	}
}

// statusPatch returns a merge patch with every status field that this controller sets. Empty fields are set to null, so that
// they are removed even if another field manager owns them.
func statusPatch(t *apiv1.KafkaTopic, s apiv1.KafkaTopicStatus, kept topicplan.KeptFields) map[string]any {
	fields := map[string]any{
		"conditions":         s.Conditions,
		"observedGeneration": s.ObservedGeneration,
		"topicName":          orNull(s.TopicName),
		"topicId":            orNull(s.TopicID),
		"replicasChange":     changeFields(s.ReplicasChange),
	}
	if kept.Partitions {
		fields[fieldPartitions] = orNull(s.Partitions)
	}
	if kept.Replicas {
		fields[fieldReplicas] = orNull(s.Replicas)
	}
	return map[string]any{"metadata": map[string]any{"resourceVersion": t.ResourceVersion}, "status": fields}
}

// changeFields returns all fields of status.replicasChange, because a merge patch would keep the old values of omitted fields.
func changeFields(change *apiv1.ReplicasChange) any {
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
