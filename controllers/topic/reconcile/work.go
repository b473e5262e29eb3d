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

// reconciliation holds the state of one batch of KafkaTopics while Reconciler.Batch runs its steps.
type reconciliation struct {
	config  *Config
	cluster connection.Cluster
	kafka   connection.Admin
	engine  connection.Engine
	monitor Monitor
	index   *index.Index
	queue   *batch.Queue[key]
	recent  *recentWrites
	orphans *Orphans
	heart   *batch.Heartbeat
	now     time.Time
	works   []*work
	// kept says which optional status fields the installed CRD has. Only these are written.
	kept topicplan.KeptFields
	// answered is set once Kafka has answered a call. unreachable is set once a call got no answer, and prevents further calls.
	answered, unreachable bool
	// registration lists the registered brokers, and shortage is a message that names the brokers that accept no new replicas.
	// Both are read on demand, at most once per batch.
	registration *observed.Registration
	shortage     *string
	refusals     *factorRefusals
	// defaults are the config values that topics inherit from the brokers. They are read once per batch, and only if a write
	// may delete records.
	defaults    effective.Brokers
	defaultsErr error
	result      Result
}

// work is a work item: one resource of a batch, with its observed state and the planned changes.
type work struct {
	topic    *apiv1.KafkaTopic
	priority batch.Priority
	name     string
	decision topicplan.ActionPlan
	// deleted is set if the resource no longer exists. unconfirmed is set if the watch missed the delete event.
	deleted, unconfirmed bool
	// moved reports that the resource came from another Kafka cluster and has not managed a topic in this cluster yet.
	moved bool
	// manager is the index's record that this resource manages its topic, if there is such a record.
	manager index.Manager
	// managed reports that the resource manages the observed topic.
	managed  bool
	adoption adoption
	// protectedBy is the resource whose annotation sluice.dev/deletion-policy: protect guards the topic's records; nil if none
	// does.
	protectedBy *apiv1.KafkaTopic
	// recreated is the warning that the resource's topic was deleted and replaced by a new topic of the same name, or nil.
	recreated *topicplan.Problem

	desired topicplan.Desired
	// memory has Sluice's recent writes to the topic, which the brokers may not show yet.
	memory topicplan.RecentWrites
	// described is set once Kafka has described the topic or said that it does not exist. In the latter case, observed is nil.
	described bool
	observed  *topicplan.Observed
	// entries are the configs as Kafka described them, and written are the changes that it has accepted since.
	entries map[string]kafka.ConfigEntry
	written []topicplan.ConfigOp
	spare   spare
	plan    topicplan.Plan
	// progress is the progress of the replication factor change. If it is unknown, it is nil and sessionError has the reason,
	// unless the error was temporary.
	progress     *replicationfactor.Progress
	sessionError string
	replicas     topicplan.ReplicasPlan

	faults faults
	// failed is set if the reconciliation ended with a problem that the user is told about.
	failed bool
	// conflict is set if a write failed because the resource had been changed concurrently.
	conflict bool
	// released reports that Sluice's finalizer can be removed.
	released bool
	// orphaned is set if the topic should be deleted, but is left behind because its Kafka is gone or unreachable.
	orphaned orphaning
	// status is the status to write, or nil to leave the status unchanged.
	status *apiv1.KafkaTopicStatus
	next   next
}

// faults are permanent errors: Kafka will repeat them until the resource or the cluster is changed.
type faults struct {
	topic, partitions, replicas *topicplan.Problem
	config                      []topicplan.Problem
}

// problems returns the resource's problems in the order of the status message: topic, configs, partitions, replicas.
func (w *work) problems() []topicplan.Problem {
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
	add(w.faults.replicas, w.replicas.Problem)
	return list
}

func (w *work) key() key { return client.ObjectKeyFromObject(w.topic) }

// managedID returns the ID of the topic that the resource manages, or "" if it is unknown. The index is preferred, because the
// status may lag behind.
func (w *work) managedID() string { return cmp.Or(w.manager.TopicID, w.topic.Status.TopicID) }

// newReconciliation collects the state from which a batch is decided.
func (r *Reconciler) newReconciliation(subjects iter.Seq[index.Subject], cluster connection.Cluster, heart *batch.Heartbeat) *reconciliation {
	c := &reconciliation{
		config: r.config, cluster: cluster, monitor: r.monitor, index: r.index, queue: r.queue, recent: r.recent,
		heart: heart, now: r.config.Clock.Now(), kept: r.config.Schema.Kept(),
		refusals: r.refusals,
	}
	for s := range subjects {
		w := workPool.Get().(*work)
		*w = work{
			spare: w.spare,
			topic: s.Topic, priority: s.Priority, name: s.Topic.ClaimedName(), decision: topicplan.DecideAction(s.ActionInput),
			deleted: s.Gone, unconfirmed: s.Unconfirmed, moved: s.Moved, manager: s.Manager, protectedBy: s.ProtectedBy,
		}
		c.works = append(c.works, w)
	}
	for _, w := range c.works {
		w.memory = r.recent.recall(w.name, w.topic, c.now)
		w.replicas.Next = w.memory.Change(w.topic) // unchanged unless decideReplicas replaces it
	}
	return c
}

// workPool pools work items for later batches. They make up a quarter of a resync's allocations, and garbage collections are
// expensive because each one visits all topics.
var workPool = sync.Pool{New: func() any {
	return &work{spare: spare{desired: map[string]string{}, options: map[string]topicplan.Option{}}}
}}

// spare has the buffers that nearly every work item needs, so that they can be reused.
type spare struct {
	// desired and options are cleared before they are reused.
	desired  map[string]string
	options  map[string]topicplan.Option
	observed topicplan.Observed
	status   apiv1.KafkaTopicStatus
}

// setStatus stores the status that writeStatuses will write.
func (w *work) setStatus(s apiv1.KafkaTopicStatus) { w.spare.status, w.status = s, &w.spare.status }

// end returns the batch's work items to the pool.
func (r *reconciliation) end() {
	for _, w := range r.works {
		clear(w.spare.desired)
		clear(w.spare.options)
		*w = work{spare: spare{desired: w.spare.desired, options: w.spare.options}}
		workPool.Put(w)
	}
}

// in iterates over the unfinished work items with the given action.
func (r *reconciliation) in(action topicplan.Action) iter.Seq[*work] {
	return func(yield func(*work) bool) {
		for _, w := range r.works {
			if w.decision.Action == action && !w.next.done && !yield(w) {
				return
			}
		}
	}
}

// alterable are the configs that may be altered in the cluster of the batch.
func (r *reconciliation) alterable() topicplan.Alterable {
	return *cmp.Or(r.cluster.Alterable, &r.config.Alterable)
}

// log logs what was done to a topic.
func (r *reconciliation) log(ctx context.Context, w *work, what string, keysAndValues ...any) {
	ctrl.LoggerFrom(ctx).Info(what, append([]any{"kafkaTopic", w.key().String(), "topicName", w.name}, keysAndValues...)...)
}

func names(works []*work) []string {
	list := make([]string, len(works))
	for i, w := range works {
		list[i] = w.name
	}
	return list
}

func hasFinalizer(t *apiv1.KafkaTopic) bool {
	return controllerutil.ContainsFinalizer(t, apiv1.FinalizerTopic)
}

// reportedNotReady reports whether the status has Ready=False for the current generation.
func reportedNotReady(t *apiv1.KafkaTopic) bool {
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

// planned returns the unfinished, described work items for which needs returns true. If Kafka is unreachable, it queues them
// again instead and returns nil.
func (r *reconciliation) planned(needs func(*work) bool) []*work {
	var list []*work
	for w := range r.in(topicplan.Reconcile) {
		if w.described && needs(w) {
			list = append(list, w)
		}
	}
	if r.unreachable {
		requeueUnanswered(list, "kafka does not answer")
		return nil
	}
	return list
}

// changes is like planned, but returns only resources that manage their topics and may therefore change them.
func (r *reconciliation) changes(needs func(*work) bool) []*work {
	return r.planned(func(w *work) bool { return w.managed && needs(w) })
}

// perTopic converts an "unsupported version" error of a whole call into a refusal for each topic, because the error is not an
// outage and retrying would not help.
func perTopic[T any](works []*work, answers map[string]T, err error, refusal func(error) T) (map[string]T, error) {
	if !errors.Is(err, kafka.ErrUnsupportedVersion) {
		return answers, err
	}
	answers = make(map[string]T, len(works))
	for _, w := range works {
		answers[w.name] = refusal(err)
	}
	return answers, nil
}

// answers returns the per-topic errors of a call that changes topics, and whether Kafka answered the call.
func (r *reconciliation) answers(ctx context.Context, works []*work, doing string, answers map[string]error, err error) (map[string]error, bool) {
	answers, err = perTopic(works, answers, err, func(err error) error { return err })
	return answers, r.changed(ctx, works, doing, err)
}

// described reports whether Kafka answered a call that describes topics. Without an answer nothing
// is known about any topic, so no further call is made.
func (r *reconciliation) described(ctx context.Context, works []*work, err error) bool {
	r.heart.Beat()
	if err == nil {
		r.answered = true
		r.monitor.Answered(ctx)
		return true
	}
	r.noAnswer(ctx, works, fmt.Errorf("describing topics: %w", err))
	return false
}

// changed reports whether Kafka answered a call that changes topics. If not, it is unknown
// what the call did, and its topics are described again.
func (r *reconciliation) changed(ctx context.Context, works []*work, doing string, err error) bool {
	r.heart.Beat()
	if err == nil {
		r.answered = true
		r.monitor.Answered(ctx)
		return true
	}
	// This error appears in statuses, so it must not mention how many topics were in the call: that number varies, and each new
	// text would cause a status write.
	err = fmt.Errorf("%s topics: %w", doing, err)
	if errors.Is(err, kafka.ErrUnreachable) {
		r.noAnswer(ctx, works, err)
		return false
	}
	if ctx.Err() == nil { // an error during shutdown is not worth logging
		ctrl.LoggerFrom(ctx).Error(err, "Failed to change topics: trying again", "topics", len(works))
	}
	for _, w := range works {
		w.postpone(err)
	}
	return false
}

// noAnswer ends the steps for work items whose call got no answer. If Kafka answered an earlier call of the batch, this is not
// an outage, and only these items are retried with a backoff.
func (r *reconciliation) noAnswer(ctx context.Context, works []*work, err error) {
	r.unreachable = true
	if !r.answered {
		requeueUnanswered(works, err.Error())
		r.result.UnreachableFor = r.monitor.Unanswered(ctx, err)
		return
	}
	if ctx.Err() == nil { // an error during shutdown is not worth logging
		ctrl.LoggerFrom(ctx).Error(err, "Kafka answers, but not to all calls: trying again", "topics", len(works))
	}
	for _, w := range works {
		w.await(err.Error(), kafka.Wait(err))
	}
}
