// Package reconcile applies one batch of KafkaTopics ("resources") to Kafka: it describes their topics, plans the changes with
// pure functions, makes one call to Kafka for each kind of change, such as creating topics or altering configs, and writes the
// statuses.
package reconcile

import (
	"context"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/controllers/topic/index"
	"github.com/sluice-kafka/sluice/internal/kube/deletionhold"
	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
	"github.com/sluice-kafka/sluice/internal/topic/loss"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// key is the namespace and name of a KafkaTopic.
type key = types.NamespacedName

// Config has the settings and Kubernetes clients that the Reconcilers of all Kafka clusters share.
type Config struct {
	Client client.Client
	// Live reads from the API server, not from a cache.
	Live     client.Reader
	Recorder events.Recorder
	Metrics  *metrics.Topic
	Clock    clock.Clock
	// Schema knows which optional status fields the installed KafkaTopic CRD has.
	Schema *StatusSchema
	// Holds has the refused deletions of Kafkas. It is nil if admission is disabled.
	Holds *deletionhold.Store
	// KafkaOfEntry returns the Kafka that runs or ran an external cluster, if any. It takes the cluster's Kafkas that exist.
	KafkaOfEntry func(context.Context, connection.Cluster, []*apiv1.Kafka) (types.NamespacedName, error)

	// Selector limits the KafkaTopics that are reconciled. Nil selects all.
	Selector labels.Selector
	// Alterable is the set of topic configs that the operator may change.
	Alterable topicplan.Alterable
	// HasPolicies is set if admission enforces topic policies.
	HasPolicies bool
	// UseFinalizers keeps a resource until its topic is deleted.
	UseFinalizers bool
	// TopicOnly is set for the standalone topic operator, which may read and write only KafkaTopics.
	TopicOnly bool
	// Namespaced is set if the process may not read Namespaces.
	Namespaced bool
	// ResyncInterval is how often every topic is reconciled.
	ResyncInterval time.Duration
	// UnreachableAfter is how long Kafka may take to complete a request before the affected resources become not ready, with the
	// error in their statuses.
	UnreachableAfter time.Duration
	// OrphanUnreachable lets the deletion of a resource finish without deleting its topic once Kafka has been unreachable for
	// OrphanAfter. The annotation sluice.dev/on-unreachable of a namespace takes precedence.
	OrphanUnreachable bool
	OrphanAfter       time.Duration

	requests requestLimiter
}

// Reconciler reconciles the topics of one Kafka cluster. Between batches, it remembers the writes that Kafka may not show yet.
type Reconciler struct {
	config *Config
	index  *index.Index
	queue  *batch.Queue[key]
	// monitor is told whether Kafka answers, and reacts to outages.
	monitor      Monitor
	recentWrites *recentWrites
	// factorRefusals remembers since when Kafka has answered INVALID_REPLICATION_FACTOR for a topic.
	factorRefusals *factorRefusals
	// goneAt has, by UID, when each resource disappeared whose topic still has to be deleted.
	goneAt *sync.Map
}

// New returns a Reconciler for the KafkaTopics of one Kafka cluster. topicIndex holds these KafkaTopics, and queue has the keys
// of those that wait to be reconciled.
func New(config *Config, topicIndex *index.Index, queue *batch.Queue[types.NamespacedName], monitor Monitor) *Reconciler {
	return &Reconciler{
		config: config, index: topicIndex, queue: queue, monitor: monitor,
		recentWrites: newRecentWrites(), factorRefusals: &factorRefusals{}, goneAt: &sync.Map{},
	}
}

// Result is the outcome of a batch.
type Result struct {
	// UnreachableFor is how long Kafka has not answered; zero if it answered the batch.
	UnreachableFor time.Duration
}

// Batch reconciles a batch of KafkaTopics, and queues those that have to be tried again. Each KafkaTopic gets a work item (type
// workItem) that holds its state. The functions listed below run in order, and each handles all work items that concern it.
func (r *Reconciler) Batch(ctx context.Context, b batch.Batch[types.NamespacedName], cluster connection.Cluster,
	clients connection.Clients, heartbeat *batch.Heartbeat) Result {
	// Subjects yields each KafkaTopic of the batch, with what the in-memory index knows about it.
	state := r.newReconciliation(r.index.Subjects(b), cluster, heartbeat)
	defer state.recycleWorkItems()
	// The engine moves replicas in the background to change replication factors. The orphan handler decides whether the deletion
	// of a KafkaTopic may finish although its topic cannot be deleted.
	state.kafka, state.engine, state.orphanHandler = clients.Admin, clients.Engine, r.config.NewOrphans()
	for _, step := range []func(context.Context){
		state.removeFinalizersIfDisabled,
		// Resources that need nothing from Kafka come first: they must not wait for a Kafka that
		// does not answer.
		state.decideWithoutKafka,
		// Deletions come before the topics are described, because one batch may delete a topic and create another with the same
		// name.
		state.confirmDeletions,
		state.orphanIfKafkaGone,
		state.keepHeldTopics,
		state.keepTopicsOfUncertainOwnership,
		state.deleteTopics,
		state.orphanIfKafkaUnreachable,
		state.handOverTopicsToSuccessors,
		state.reportUnknownClusters,
		state.removeUnneededFinalizers,
		// The progress of replication factor changes is read before the topics are described. If a change is reported as
		// finished, the description then already shows its result.
		state.pollReplicationFactorChanges,
		state.describeTopics,
		// Several KafkaTopics can name the same topic. Only one of them, the topic's manager, may change or delete the topic.
		state.decideManagers,
		state.listReassignments,
		state.planChanges,
		// The finalizer is added before the topic is created, because the resource's deletion could otherwise go unnoticed.
		state.addMissingFinalizers,
		state.createTopics,
		// An existing topic is adopted only if Kafka would accept the planned changes. It is changed only after the resource's
		// status names it.
		state.validateAdoptions,
		state.findRecordsBeforeHelmTakeovers,
		state.adopt,
		state.writeAdoptionStatuses,
		// Irreversible changes come last.
		state.configureTopics,
		state.addPartitions,
		state.startReplicationFactorChanges,
		state.decideStatuses,
		state.reportLastingErrors,
		state.writeStatuses,
		// If a user changed spec.topicName while the topic was being created, the status write above has failed with a conflict.
		// Write the created topic's name and ID to the status anyway, so that the resource manages that topic.
		state.repairStatusesOfCreatedTopics,
		state.setInheritedConfigsExplicitly,
		// Remember in the in-memory index which KafkaTopic manages each topic.
		state.recordManagers,
	} {
		step(ctx)
	}
	state.requeue(b)
	state.recordMetrics(ctx, b)
	return state.result
}

// recordMetrics counts and logs the outcomes of the batch. It also drops the remembered writes that have expired.
func (r *reconciliation) recordMetrics(ctx context.Context, b batch.Batch[key]) {
	// b.SetAside counts the KafkaTopics that had to wait for a later batch, because their topic was already being reconciled.
	// b.Left counts the KafkaTopics that remain in the queue.
	counts := metrics.Reconciliations{Locked: b.SetAside}
	for _, w := range r.items {
		switch {
		case w.requeue.retry, w.requeue.retryImmediately:
			counts.Retried++
		case w.failed:
			counts.Failed++
		default:
			counts.Successful++
		}
	}
	d := r.config.Clock.Since(r.now)
	r.config.Metrics.Batch(r.cluster.ID(), len(b.Keys), len(b.Keys)+b.Left, d)
	r.config.Metrics.Reconciled(r.cluster.ID(), counts)
	r.recentWrites.removeExpired(r.now)
	ctrl.LoggerFrom(ctx).V(1).Info("Reconciled a batch", "topics", len(b.Keys), "successful", counts.Successful,
		"failed", counts.Failed, "retried", counts.Retried, "setAside", b.SetAside, "left", b.Left, "duration", d.String())
}

// decideWithoutKafka completes the resources that need no call to Kafka.
func (r *reconciliation) decideWithoutKafka(ctx context.Context) {
	for _, w := range r.items {
		if w.requeue.skipRemainingSteps {
			continue
		}
		var s apiv1.KafkaTopicStatus
		switch w.decision.Action {
		case topicplan.Release:
			r.releaseWithoutDeleting(ctx, w)
			continue
		case topicplan.Nothing:
			w.finish(w.decision.Reason)
			continue
		case topicplan.Unmanaged:
			r.index.RemoveManager(w.name, w.topic.UID)
			s = topicplan.UnmanagedStatus(w.topic, r.now)
		case topicplan.Pause:
			s = topicplan.PausedStatus(w.topic, w.fromOtherCluster, r.now)
		case topicplan.Refuse:
			w.failed = true
			if w.decision.Problem.Reason == apiv1.ReasonResourceConflict {
				r.index.RemoveManager(w.name, w.topic.UID)
			}
			s = topicplan.RefusedStatus(w.topic, w.decision.Problem, r.now)
		case topicplan.Delete:
			continue
		case topicplan.Reconcile:
			var problems []topicplan.Problem
			if w.desired, problems = topicplan.DesiredReusingMap(w.buffers.desiredConfigs, w.topic, r.alterableConfigs()); len(problems) == 0 {
				continue
			}
			w.failed = true
			s = topicplan.ReconciledStatus(w.topic, topicplan.StatusInput{PersistentWarnings: topicplan.PersistentWarnings(w.topic, r.now)},
				problems, w.desired.Warnings, r.now)
		}
		w.setStatus(s)
		w.finish(w.decision.Reason)
	}
}

// planChanges plans the changes of the described topics.
func (r *reconciliation) planChanges(ctx context.Context) {
	for w := range r.activeItemsWithAction(topicplan.Reconcile) {
		if !w.existenceKnown {
			continue
		}
		w.plan = topicplan.Decide(w.desired, w.observed, w.recentWrites, r.now)
		if w.plan.StaleReason != "" {
			ctrl.LoggerFrom(ctx).V(1).Info("Describing a topic again later", "kafkaTopic", w.key(), "reason", w.plan.StaleReason)
			w.retryAwaitingKafka(w.plan.StaleReason, 0)
			continue
		}
		w.recentWrites.Writes = w.plan.EarlierWrites
		if w.protectedBy != nil && r.mayHaveKafkaResource(ctx) {
			// The topic is protected (sluice.dev/deletion-policy: protect). Once the KafkaTopic is ready, the admission webhook
			// assumes that the retention configs in the spec are set on the topic itself, and lets a user lower the cluster's
			// defaults. So the KafkaTopic must not become ready while the topic only inherits these values.
			w.plan.RequireSetOnTopic(loss.CleanupConfigNames)
		}
		r.planReplicationFactor(ctx, w)
	}
}
