package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"sync"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/controllers/topic/index"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/replicationfactor"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// reconciliation holds the state of one batch of KafkaTopics ("resources") while Reconciler.Batch processes it.
type reconciliation struct {
	config  *Config
	cluster connection.Cluster
	kafka   connection.Admin
	// engine changes replication factors. It is nil if they cannot be changed in this cluster.
	engine        connection.Engine
	monitor       Monitor
	index         *index.Index
	queue         *batch.Queue[key]
	recentWrites  *recentWrites
	goneAt        *sync.Map
	orphanHandler *Orphans
	heartbeat     *batch.Heartbeat
	now           time.Time
	items         []*workItem
	// statusFieldsInCRD says which optional status fields the installed CRD has. Only these are written.
	statusFieldsInCRD topicplan.KeptFields
	// kafkaAnswered is set once Kafka has answered a call. kafkaUnreachable is set once a call got no answer, and prevents
	// further calls.
	kafkaAnswered, kafkaUnreachable bool
	// registration lists the registered brokers, and brokerShortage is a message that names the brokers that accept no new
	// replicas. Both are read on demand, at most once per batch.
	registration   *observed.Registration
	brokerShortage *string
	// factorRefusals remembers since when Kafka has answered INVALID_REPLICATION_FACTOR for a topic.
	factorRefusals *factorRefusals
	// inheritedDefaults are the config values that topics inherit from the brokers. They are read once per batch, and only if a
	// write may delete records.
	inheritedDefaults effective.DefaultsByBrokerGroup
	defaultsErr       error
	// cachedKafkas and pendingKafka are read on demand, at most once per batch.
	cachedKafkas *kafkaResources
	pendingKafka *string
	result       Result
}

// workItem holds the state of one resource in a batch, with its observed state and the planned changes.
type workItem struct {
	topic    *apiv1.KafkaTopic
	priority batch.Priority
	// name is the name of the topic in Kafka (ClaimedName): status.topicName, or else the name that the spec asks for.
	name     string
	decision topicplan.ActionPlan
	// resourceGone is set if the resource no longer exists. deletionUnconfirmed is set if the watch missed the delete event, so
	// that the API server must confirm the deletion first.
	resourceGone, deletionUnconfirmed bool
	// fromOtherCluster reports that the resource came from another Kafka cluster and has not managed a topic in this cluster yet.
	fromOtherCluster bool
	// managerRecord is what the in-memory index of KafkaTopics remembered when the batch began: that this resource is the
	// manager of its topic, which is the one KafkaTopic that may change or delete the topic. Otherwise it is the zero value.
	managerRecord index.Manager
	// managesTopic is this batch's decision that the resource manages the topic that Kafka has just described or created.
	managesTopic bool
	// adoption tracks how the resource takes over a topic that already exists in Kafka.
	adoption adoption
	// protectedBy is the resource whose annotation sluice.dev/deletion-policy: protect guards the topic's records; nil if none
	// does.
	protectedBy *apiv1.KafkaTopic
	// recreatedWarning is the warning that the resource's topic was deleted and replaced by a new topic of the same name, or nil.
	recreatedWarning *topicplan.Problem

	desired topicplan.Desired
	// recentWrites has Sluice's recent writes to the topic, which the brokers may not show yet.
	recentWrites topicplan.RecentWrites
	// existenceKnown is set once Kafka has described the topic or said that it does not exist. In the latter case, observed is nil.
	existenceKnown bool
	observed       *topicplan.Observed
	// configEntries are the topic's configs as Kafka described them. appliedOps are the changes that Kafka has accepted since.
	configEntries map[string]kafka.ConfigEntry
	appliedOps    []topicplan.ConfigOp
	buffers       reusableBuffers
	plan          topicplan.Plan
	// progress is the progress of the replication factor change, or nil if it is unknown. progressError says why it could not
	// be read, and is empty after a temporary error.
	progress      *replicationfactor.Progress
	progressError string
	replicasPlan  topicplan.ReplicasPlan

	// faults are the problems found in this batch that a retry will not fix.
	faults permanentErrors
	// failed is set if the reconciliation ended with a problem that the user is told about.
	failed bool
	// writeConflict is set if a write failed because the resource had been changed concurrently.
	writeConflict bool
	// canRemoveFinalizer reports that Sluice's finalizer can be removed.
	canRemoveFinalizer bool
	// orphanCause is set if the topic should be deleted, but is left behind because its Kafka is gone or unreachable.
	orphanCause orphanCause
	// status is the status to write, or nil to leave the status unchanged.
	status  *apiv1.KafkaTopicStatus
	requeue requeuePlan
}

// permanentErrors are the errors that Kafka will repeat until the resource or the cluster is changed.
type permanentErrors struct {
	topic, partitions, replicas *topicplan.Problem
	config                      []topicplan.Problem
}

// recordedProblems returns the resource's problems in the order of the status message: topic, configs, partitions, replicas.
func (w *workItem) recordedProblems() []topicplan.Problem {
	var list []topicplan.Problem
	add := func(problems ...*topicplan.Problem) {
		for _, p := range problems {
			if p != nil {
				list = append(list, *p)
			}
		}
	}
	add(w.faults.topic)
	list = append(list, w.faults.config...)
	add(w.faults.partitions)
	list = append(list, w.plan.Problems...)
	add(w.faults.replicas, w.replicasPlan.Problem)
	return list
}

func (w *workItem) key() key { return client.ObjectKeyFromObject(w.topic) }

// managedTopicID returns the ID of the topic that the resource manages, or "" if it is unknown. The index is preferred, because the
// status may lag behind.
func (w *workItem) managedTopicID() string {
	return cmp.Or(w.managerRecord.TopicID, w.topic.Status.TopicID)
}

// newReconciliation returns the initial state of a batch, with a work item for each subject (a KafkaTopic and what the index
// knows about it).
func (r *Reconciler) newReconciliation(subjects iter.Seq[index.Subject], cluster connection.Cluster,
	heartbeat *batch.Heartbeat) *reconciliation {
	state := &reconciliation{
		config: r.config, cluster: cluster, monitor: r.monitor, index: r.index, queue: r.queue, recentWrites: r.recentWrites,
		heartbeat: heartbeat, now: r.config.Clock.Now(), statusFieldsInCRD: r.config.Schema.Kept(),
		factorRefusals: r.factorRefusals, goneAt: r.goneAt,
	}
	for s := range subjects {
		s.Now = state.now
		w := workPool.Get().(*workItem)
		*w = workItem{
			buffers: w.buffers,
			topic:   s.Topic, priority: s.Priority, name: s.Topic.ClaimedName(), decision: topicplan.DecideAction(s.ActionInput),
			resourceGone: s.Gone, deletionUnconfirmed: s.Unconfirmed, fromOtherCluster: s.Moved,
			managerRecord: s.Manager, protectedBy: s.ProtectedBy,
		}
		state.items = append(state.items, w)
	}
	for _, w := range state.items {
		w.recentWrites = r.recentWrites.load(w.name, w.topic, state.now)
		w.replicasPlan.Next = w.recentWrites.CurrentReplicasChange(w.topic) // unchanged unless planReplicationFactor replaces it
	}
	return state
}

// workPool pools work items for later batches. They make up a quarter of a resync's allocations, and garbage collections are
// expensive because each one visits all topics.
var workPool = sync.Pool{New: func() any {
	return &workItem{buffers: reusableBuffers{desiredConfigs: map[string]string{}, observedConfigs: map[string]topicplan.Option{}}}
}}

// reusableBuffers has the buffers that nearly every work item needs, so that they can be reused.
type reusableBuffers struct {
	// The two maps are cleared before they are reused.
	desiredConfigs  map[string]string
	observedConfigs map[string]topicplan.Option
	observed        topicplan.Observed
	status          apiv1.KafkaTopicStatus
}

// setStatus stores the status that writeStatuses will write.
func (w *workItem) setStatus(s apiv1.KafkaTopicStatus) {
	w.buffers.status, w.status = s, &w.buffers.status
}

// recycleWorkItems returns the batch's work items to the pool.
func (r *reconciliation) recycleWorkItems() {
	for _, w := range r.items {
		clear(w.buffers.desiredConfigs)
		clear(w.buffers.observedConfigs)
		*w = workItem{buffers: reusableBuffers{desiredConfigs: w.buffers.desiredConfigs, observedConfigs: w.buffers.observedConfigs}}
		workPool.Put(w)
	}
}

// activeItemsWithAction iterates over the work items with the given action, except those marked with skipRemainingSteps.
func (r *reconciliation) activeItemsWithAction(action topicplan.Action) iter.Seq[*workItem] {
	return func(yield func(*workItem) bool) {
		for _, w := range r.items {
			if w.decision.Action == action && !w.requeue.skipRemainingSteps && !yield(w) {
				return
			}
		}
	}
}

// alterableConfigs returns the topic configs that may be changed: the cluster's own list, or else the operator-wide list.
func (r *reconciliation) alterableConfigs() topicplan.Alterable {
	return *cmp.Or(r.cluster.Alterable, &r.config.Alterable)
}

// log logs what was done to a topic.
func (r *reconciliation) log(ctx context.Context, w *workItem, message string, keysAndValues ...any) {
	ctrl.LoggerFrom(ctx).Info(message, append([]any{"kafkaTopic", w.key().String(), "topicName", w.name}, keysAndValues...)...)
}

func topicNames(items []*workItem) []string {
	list := make([]string, len(items))
	for i, w := range items {
		list[i] = w.name
	}
	return list
}

func hasFinalizer(t *apiv1.KafkaTopic) bool {
	return controllerutil.ContainsFinalizer(t, apiv1.FinalizerTopic)
}

// isReportedNotReady reports whether the status has Ready=False for the current generation.
func isReportedNotReady(t *apiv1.KafkaTopic) bool {
	s := &t.Status
	return s.ObservedGeneration == t.Generation && len(s.Conditions) > 0 &&
		s.Conditions[0].Type == apiv1.ConditionReady && s.Conditions[0].Status == "False"
}

// Monitor is told whether Kafka answers the calls of a batch, and reacts to outages.
type Monitor interface {
	Answered(ctx context.Context)
	// Unanswered returns how long Kafka has not answered; zero if the process is being stopped.
	Unanswered(ctx context.Context, err error) time.Duration
	// ReplicasChanging reports that changes of replication factors were started, which now have to be driven in the background.
	ReplicasChanging()
}

// selectOrRequeue returns the work items for which matches returns true. It considers only items that have the action Reconcile,
// that no earlier step has marked with skipRemainingSteps, and for which Kafka has answered whether the topic exists. If Kafka
// is unreachable, it queues the matching items again and returns nil.
func (r *reconciliation) selectOrRequeue(matches func(*workItem) bool) []*workItem {
	var list []*workItem
	for w := range r.activeItemsWithAction(topicplan.Reconcile) {
		if w.existenceKnown && matches(w) {
			list = append(list, w)
		}
	}
	if r.kafkaUnreachable {
		requeueUnanswered(list, "kafka does not answer")
		return nil
	}
	return list
}

// selectManaged is like selectOrRequeue, but returns only resources that manage their topics and may therefore change them.
func (r *reconciliation) selectManaged(matches func(*workItem) bool) []*workItem {
	return r.selectOrRequeue(func(w *workItem) bool { return w.managesTopic && matches(w) })
}

// unsupportedAsTopicErrors converts an "unsupported version" error of a whole call into an error for each topic, because it is
// not an outage and retrying would not help. answerFor wraps the error in the call's answer type. Any other result is returned
// unchanged.
func unsupportedAsTopicErrors[T any](items []*workItem, answers map[string]T, err error, answerFor func(error) T) (map[string]T, error) {
	if !errors.Is(err, kafka.ErrUnsupportedVersion) {
		return answers, err
	}
	answers = make(map[string]T, len(items))
	for _, w := range items {
		answers[w.name] = answerFor(err)
	}
	return answers, nil
}

// topicErrors takes the result of a call that changes topics. It returns the error of each topic, and false if the call as a
// whole failed. operation names the call in messages, for example "deleting".
func (r *reconciliation) topicErrors(ctx context.Context, items []*workItem, operation string,
	answers map[string]error, err error) (map[string]error, bool) {
	answers, err = unsupportedAsTopicErrors(items, answers, err, func(err error) error { return err })
	return answers, r.changeSucceededOrRequeue(ctx, items, operation, err)
}

// readSucceededOrRequeue handles the error of a call that only reads from Kafka, and reports whether the call succeeded. After a
// failure, it queues the items again. Nothing is known about any topic in that case, so the batch makes no further call.
func (r *reconciliation) readSucceededOrRequeue(ctx context.Context, items []*workItem, err error) bool {
	r.heartbeat.Beat()
	if err == nil {
		r.kafkaAnswered = true
		r.monitor.Answered(ctx)
		return true
	}
	r.handleNoAnswer(ctx, items, fmt.Errorf("describing topics: %w", err))
	return false
}

// changeSucceededOrRequeue handles the error of a call that changes topics, and reports whether the call succeeded. A failed
// call may still have been applied, so its topics are queued to be described again.
func (r *reconciliation) changeSucceededOrRequeue(ctx context.Context, items []*workItem, operation string, err error) bool {
	r.heartbeat.Beat()
	if err == nil {
		r.kafkaAnswered = true
		r.monitor.Answered(ctx)
		return true
	}
	// This error appears in statuses, so it must not mention how many topics were in the call: that number varies, and each new
	// text would cause a status write.
	err = fmt.Errorf("%s topics: %w", operation, err)
	if errors.Is(err, kafka.ErrUnreachable) {
		r.handleNoAnswer(ctx, items, err)
		return false
	}
	if ctx.Err() == nil { // an error during shutdown is not worth logging
		ctrl.LoggerFrom(ctx).Error(err, "Failed to change topics: trying again", "topics", len(items))
	}
	for _, w := range items {
		w.scheduleRetryAndContinue(err)
	}
	return false
}

// handleNoAnswer stops processing the work items whose call got no answer, and queues them again. Normally this is reported to
// the Monitor as an outage. If Kafka answered an earlier call of the batch, it is no outage, and only these items back off.
func (r *reconciliation) handleNoAnswer(ctx context.Context, items []*workItem, err error) {
	r.kafkaUnreachable = true
	if !r.kafkaAnswered {
		requeueUnanswered(items, err.Error())
		r.result.UnreachableFor = r.monitor.Unanswered(ctx, err)
		return
	}
	if ctx.Err() == nil { // an error during shutdown is not worth logging
		ctrl.LoggerFrom(ctx).Error(err, "Kafka answers, but not to all calls: trying again", "topics", len(items))
	}
	for _, w := range items {
		w.retryAwaitingKafka(err.Error(), kafka.RetryDelay(err))
	}
}
