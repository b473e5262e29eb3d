package reconcile

import (
	"context"
	"errors"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// This file creates the topics that do not exist in Kafka yet. A workItem holds the state of one KafkaTopic ("resource") in the
// current batch.

// createTopics creates the missing topics, and takes their observed state from Kafka's response.
func (r *reconciliation) createTopics(ctx context.Context) {
	// selectOrRequeue returns the matching work items. If Kafka is unreachable, it queues them again and returns none.
	items, topics := r.selectOrRequeue(func(w *workItem) bool { return w.plan.Create }), []kafka.NewTopic(nil)
	for _, w := range items {
		topics = append(topics, kafka.NewTopic{
			Name: w.name, Partitions: w.desired.Partitions, ReplicationFactor: w.desired.Replicas, Config: w.desired.AtCreation(),
		})
	}
	if len(items) == 0 {
		return
	}
	answers, err := r.kafka.CreateTopics(ctx, topics)
	answers, err = unsupportedAsTopicErrors(items, answers, err,
		func(err error) kafka.CreatedTopic { return kafka.CreatedTopic{Err: err} })
	if !r.changeSucceededOrRequeue(ctx, items, "creating", err) {
		return
	}
	for _, w := range items {
		r.handleCreation(ctx, w, answers[w.name])
	}
}

func (r *reconciliation) handleCreation(ctx context.Context, w *workItem, created kafka.CreatedTopic) {
	switch err := created.Err; {
	case err == nil:
		r.log(ctx, w, "Created a topic", "partitions", created.Partitions, "replicas", created.ReplicationFactor)
		// Kafka omits the partition count and the replication factor for a principal that may not describe the configs of the
		// topic (KIP-525).
		partitions := max(created.Partitions, w.desired.Partitions, 0)
		replicas := max(created.ReplicationFactor, w.desired.Replicas, 0)
		w.observed = &topicplan.Observed{ID: created.ID, Partitions: partitions, Replicas: []int16{replicas}}
		if created.Entries() != nil {
			w.observed.Options = w.relevantConfigs(created.Entries())
		}
		w.managesTopic = true
		const justCreated = true
		w.detectRecreatedTopic(justCreated)
		// The Kafka service may have added configs that the resource did not ask for. They are left unchanged.
		w.adoption.configsToKeep = w.desired.PreserveExtraConfigs(w.observed, apiv1.AnnotationKeptConfig)
		w.plan.Warnings = topicplan.CreatedWarnings(w.desired, w.observed)
		w.recentWrites = topicplan.RecentWrites{At: r.config.Clock.Now(), ID: created.ID, Partitions: partitions}
		r.saveRecentWrites(w)
	case errors.Is(err, kafka.ErrTopicExists):
		// Another client created the topic first, or an earlier response was lost, so queue the resource at once to describe the
		// topic again. With ZooKeeper, the topic may also be awaiting deletion, which only the error message reveals.
		w.recentWrites = topicplan.RecentWrites{At: r.config.Clock.Now(), AlreadyExistsError: err.Error()}
		r.saveRecentWrites(w)
		w.finish("the topic already exists")
		w.requeue.retryImmediately = true
	case kafka.IsRetriable(err), r.isTemporaryReplicationFactorError(ctx, w, err):
		w.scheduleRetryAndContinue(err)
	default:
		w.faults.topic = r.explainRefusal(ctx, w, err)
	}
}

// repairStatusesOfCreatedTopics handles a race: Sluice created a topic, but the status write failed with a conflict,
// because a user had changed spec.topicName in the meantime. It reads the resource again, and writes the created topic's name and
// ID to its status. Otherwise no resource would manage the created topic.
func (r *reconciliation) repairStatusesOfCreatedTopics(ctx context.Context) {
	var items []*workItem
	for _, w := range r.items {
		if !w.writeConflict || !w.plan.Create || w.observed == nil {
			continue
		}
		current, err := r.readKafkaTopic(ctx, w.key())
		r.heartbeat.Beat()
		if err != nil {
			continue
		}
		// A resource that was also relabeled for another Kafka cluster is skipped, because its status must not name a topic of
		// the cluster that it has left.
		if current.UID == w.topic.UID && r.cluster.Serves(current.Namespace, current.Labels[apiv1.LabelCluster]) &&
			current.ClaimedName() != w.name && current.Status.TopicName == "" {
			w.topic = current
			items = append(items, w)
		}
	}
	r.patchAll(ctx, items, metrics.WriteStatus, func(w *workItem) (patch map[string]any, isStatus bool) {
		return map[string]any{
			"metadata": map[string]any{"resourceVersion": w.topic.ResourceVersion},
			"status":   map[string]any{"topicName": w.name, "topicId": orNull(w.observed.ID)},
		}, true
	})
}
