package reconcile

import (
	"context"
	"fmt"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// This file reports lasting errors from Kafka in the statuses of KafkaTopics. A workItem holds the state of one KafkaTopic
// ("resource") in the current batch.

// reportLastingErrors handles KafkaTopics whose requests keep failing with temporary errors although Kafka is reachable. Once
// that has lasted for Config.UnreachableAfter, the resource becomes not ready, with the last error as the cause. A resource
// that is ready at its current generation keeps its status, unless its topic is known to differ from the spec.
func (r *reconciliation) reportLastingErrors(context.Context) {
	for _, w := range r.items {
		// queue.Failing returns how long the resource has been failing.
		if !w.requeue.awaitsKafka || w.resourceGone || len(w.recordedProblems()) > 0 || topicplan.ReadyAtCurrentGeneration(w.topic) && !w.topicDiffersFromSpec() ||
			r.queue.Failing(w.key()) < r.config.UnreachableAfter {
			continue
		}
		input := topicplan.StatusInput{PersistentWarnings: topicplan.PersistentWarnings(w.topic, r.now)}
		if w.existenceKnown && w.plan.StaleReason == "" {
			input = r.statusInput(w)
		}
		// Waiting marks the problem as one that may end by itself. WaitingStatus does that too, but would drop the warnings and
		// what this batch has observed.
		input.Waiting = true
		s := topicplan.ReconciledStatus(w.topic, input, []topicplan.Problem{{Reason: apiv1.ReasonKafkaError, Message: fmt.Sprintf(
			"the Kafka cluster %s has not completed a request to read, change or delete this topic for more than %s, "+
				"and Sluice tries again until it does: %s",
			r.cluster.ID(), r.config.UnreachableAfter, w.requeue.reason)}}, w.plan.Warnings, r.now)
		w.setStatus(s)
	}
}

// topicDiffersFromSpec reports whether Kafka has shown that the topic is not as desired.
func (w *workItem) topicDiffersFromSpec() bool {
	// MustListReassignments is a predicate. With no ongoing replication factor change (nil) and no engine to run one (false), it
	// reports only whether the replica count of some partition differs from spec.replicas.
	return w.existenceKnown && (w.observed == nil || !w.managesTopic || len(w.plan.Ops) > 0 || w.plan.GrowTo > 0 ||
		topicplan.MustListReassignments(w.desired, w.observed, nil, false))
}

// MarkUnready is called during a long outage of a Kafka cluster. It sets Ready=False with the given message on the resources
// that need a call to Kafka. Invalid resources keep their statuses, and resources that are ready at their current generation stay ready.
func (r *Reconciler) MarkUnready(ctx context.Context, cluster connection.Cluster, heartbeat *batch.Heartbeat, message string) {
	state := r.newReconciliation(slices.Values(r.index.All()), cluster, heartbeat)
	for _, w := range state.items {
		switch {
		case !state.needsKafka(w):
		case topicplan.ReadyAtCurrentGeneration(w.topic):
			w.setStatus(w.topic.Status) // writeStatuses may add a warning
		default:
			s := topicplan.WaitingStatus(w.topic, topicplan.Problem{Reason: apiv1.ReasonKafkaError, Message: message}, state.now)
			w.setStatus(s)
		}
	}
	state.writeStatuses(ctx)
}

// needsKafka reports whether a resource needs a call to Kafka: its topic has to be deleted, or its spec is valid and has to be
// applied.
func (r *reconciliation) needsKafka(w *workItem) bool {
	if w.decision.Action != topicplan.Reconcile {
		return w.decision.Action == topicplan.Delete
	}
	_, problems := topicplan.DesiredOf(w.topic, r.alterableConfigs())
	return len(problems) == 0
}

func kafkaProblem(err error) *topicplan.Problem {
	return &topicplan.Problem{Reason: apiv1.ReasonKafkaError, Message: err.Error()}
}
