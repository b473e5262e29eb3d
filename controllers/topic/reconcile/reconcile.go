// Package reconcile applies one batch of KafkaTopics ("resources") to Kafka: it describes their topics, plans the changes with
// pure functions, makes one call to Kafka for each kind of change, such as creating topics or altering configs, and writes the
// statuses.
package reconcile

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/controllers/topic/index"
	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
	"github.com/sluice-kafka/sluice/internal/topic/loss"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

type key = types.NamespacedName

// Config is the same for the batches of all clusters.
type Config struct {
	Client client.Client
	// Live reads from the API server, not from a cache.
	Live     client.Reader
	Recorder events.Recorder
	Metrics  *metrics.Topic
	Clock    clock.Clock
	Schema   *StatusSchema

	// Selector limits the KafkaTopics that are reconciled. Nil selects all.
	Selector labels.Selector
	// Alterable are the configs of topics that may be altered.
	Alterable topicplan.Alterable
	// UseFinalizers keeps a resource until its topic is deleted.
	UseFinalizers bool
	// TopicOnly is set if the process may read and write only KafkaTopics.
	TopicOnly bool
	// Namespaced is set if the process may not read Namespaces.
	Namespaced bool
	// ResyncInterval is how often every topic is reconciled.
	ResyncInterval time.Duration
	// UnreachableAfter is how long Kafka may take to complete a request before the statuses of waiting resources report it.
	UnreachableAfter time.Duration
	// OrphanUnreachable lets the deletion of a resource finish without deleting its topic once Kafka has been unreachable for
	// OrphanAfter. The annotation sluice.dev/on-unreachable of a namespace takes precedence.
	OrphanUnreachable bool
	OrphanAfter       time.Duration
}

// Reconciler reconciles the topics of one Kafka cluster, and remembers between batches the writes that Kafka may not show yet.
type Reconciler struct {
	config   *Config
	index    *index.Index
	queue    *batch.Queue[key]
	monitor  Monitor
	recent   *recentWrites
	refusals *factorRefusals
}

// New returns a reconciler of the resources in an index, whose keys are in queue.
func New(config *Config, x *index.Index, queue *batch.Queue[types.NamespacedName], monitor Monitor) *Reconciler {
	return &Reconciler{config: config, index: x, queue: queue, monitor: monitor, recent: newRecentWrites(), refusals: &factorRefusals{}}
}

// Result of a batch.
type Result struct {
	// UnreachableFor is how long Kafka has not answered; zero if it answered the batch.
	UnreachableFor time.Duration
}

// Batch reconciles a batch with the clients of its cluster, and queues what has to be tried again.
func (r *Reconciler) Batch(ctx context.Context, b batch.Batch[types.NamespacedName], cluster connection.Cluster, clients connection.Clients, heart *batch.Heartbeat) Result {
	c := r.newReconciliation(r.index.Subjects(b), cluster, heart)
	defer c.end()
	c.kafka, c.engine, c.orphans = clients.Admin, clients.Engine, r.config.NewOrphans()
	for _, step := range []func(context.Context){
		c.removeUnusedFinalizers,
		// Resources that need nothing from Kafka come first: they must not wait for a Kafka that
		// does not answer.
		c.decideWithoutKafka,
		// A topic name may be deleted and created in the same batch: it must be deleted before the
		// topics are described.
		c.confirmDeletions,
		c.orphanWithoutKafka,
		c.keepUnprovenTopics,
		c.deleteTopics,
		c.orphanUnreachable,
		c.handOver,
		c.reportUnknownClusters,
		c.releaseFinalizers,
		// The progress of replication factor changes is read before the topics are described. If a change is reported as
		// finished, the description then already shows its result.
		c.pollReplicas,
		c.describeTopics,
		c.decideOwners,
		c.listReassignments,
		c.plan,
		// The finalizer is added before the topic is created, because the resource's deletion could otherwise go unnoticed.
		c.addFinalizers,
		c.createTopics,
		// A topic is changed only after the resource's status names it, and is adopted only if the changes would be accepted.
		c.checkTakeovers,
		c.adopt,
		c.recordTakeovers,
		// Irreversible changes come last.
		c.configureTopics,
		c.addPartitions,
		c.changeReplicas,
		c.decideStatuses,
		c.reportWaiting,
		c.writeStatuses,
		c.claimCreated,
		c.keepDefaults,
		c.recordManagers,
	} {
		step(ctx)
	}
	c.requeue(b)
	c.measure(ctx, b)
	return c.result
}

func (r *reconciliation) measure(ctx context.Context, b batch.Batch[key]) {
	counts := metrics.Reconciliations{Locked: b.SetAside}
	for _, w := range r.works {
		switch {
		case w.next.retry, w.next.unanswered:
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
	r.recent.forgetOld(r.now)
	ctrl.LoggerFrom(ctx).V(1).Info("Reconciled a batch", "topics", len(b.Keys), "successful", counts.Successful,
		"failed", counts.Failed, "retried", counts.Retried, "setAside", b.SetAside, "left", b.Left, "duration", d.String())
}

// decideWithoutKafka completes the resources that need no call to Kafka.
func (r *reconciliation) decideWithoutKafka(ctx context.Context) {
	for _, w := range r.works {
		if w.next.done {
			continue
		}
		var s apiv1.KafkaTopicStatus
		switch w.decision.Action {
		case topicplan.Release:
			r.release(ctx, w)
			continue
		case topicplan.Nothing:
			w.finish(w.decision.Reason)
			continue
		case topicplan.Unmanaged:
			r.index.RemoveManager(w.name, w.topic.UID)
			s = topicplan.UnmanagedStatus(w.topic, r.now)
		case topicplan.Pause:
			s = topicplan.PausedStatus(w.topic, w.moved, r.now)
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
			if w.desired, problems = topicplan.DesiredIn(w.spare.desired, w.topic, r.alterable()); len(problems) == 0 {
				continue
			}
			w.failed = true
			s = topicplan.ReadyStatus(w.topic, topicplan.StatusInput{Notices: topicplan.Notices(w.topic, r.now)}, problems, w.desired.Warnings, r.now)
		}
		w.setStatus(s)
		w.finish(w.decision.Reason)
	}
}

// plan plans the changes of the described topics.
func (r *reconciliation) plan(ctx context.Context) {
	for w := range r.in(topicplan.Reconcile) {
		if !w.described {
			continue
		}
		w.plan = topicplan.Decide(w.desired, w.observed, w.memory, r.now)
		if w.plan.Stale != "" {
			ctrl.LoggerFrom(ctx).V(1).Info("Describing a topic again later", "kafkaTopic", w.key(), "reason", w.plan.Stale)
			w.await(w.plan.Stale, 0)
			continue
		}
		w.memory.Writes = w.plan.Writes
		if w.protectedBy != nil && r.cluster.Kafka != nil {
			// Once a protected topic is ready, admission assumes that the retention configs in its spec are set on the topic,
			// and lets a user lower the cluster's defaults. So the topic must not become ready while it only inherits these
			// values.
			w.plan.RequireDefaults(loss.Configs)
		}
		r.decideReplicas(ctx, w)
	}
}
