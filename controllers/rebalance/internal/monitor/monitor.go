// Package monitor reports the health of the clusters that Sluice runs or moves replicas for: in the ConfigMap
// <kafka>-sluice-health, which `sluice status` reads, in metrics, and in Events. The package health decides what counts as a
// problem.
//
// For the clusters that Strimzi runs, the monitor also publishes the facts ConfigMap, from which the admission webhook learns
// what the brokers store.
package monitor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/internal/lookup"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/records"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/conditions"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/kube/perobject"
	"github.com/sluice-kafka/sluice/internal/kube/podsets"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/words"
)

const (
	// A cluster is observed every baseInterval, plus intervalPerPartition for each of its partitions, but at least every
	// maxInterval.
	baseInterval         = 30 * time.Second
	intervalPerPartition = time.Millisecond
	maxInterval          = 2 * time.Minute
	// heartbeatInterval is how old the stored time of observation may get before an unchanged record is written again. Together with
	// maxInterval and observeTimeout, it must stay below health.MaxAge. The facts ConfigMap is read again at the same interval.
	heartbeatInterval = 90 * time.Second
	// relistInterval is how long a list of pods or StrimziPodSets is used.
	relistInterval = 5 * time.Minute
	// confirmationDelay is how long a change of health has to last before it is published. Brokers learn of a new topic or
	// leader at different times.
	confirmationDelay = 5 * time.Second
	// observeTimeout bounds one observation.
	observeTimeout = time.Minute
)

// Reconciler observes each cluster periodically. It only reads from Kafka, and takes no lock.
type Reconciler struct {
	env *driver.Env
	// includesStrimziClusters is true if clusters that Strimzi runs are monitored too, provided that Sluice moves their
	// replicas.
	includesStrimziClusters bool
	store                   records.Store
	histories               perobject.Store[history]
}

// history is the in-memory state of a cluster between observations. After a restart of the operator, published is read from
// the health ConfigMap.
type history struct {
	published health.Record
	// changedAt is when the observed kinds of problems began to differ from the published ones. It is zero while they agree.
	changedAt      time.Time
	reportedEvents events.Once[driver.EventReason]
	// isExported is true once the cluster has metrics.
	isExported bool
	// newClients is what new connections met at probedAt.
	newClients health.NewClients
	probedAt   time.Time

	// The remaining fields save requests to the API server. record and facts are the two ConfigMaps as they were last read or
	// written. record is nil if it has to be read again.
	record, facts *corev1.ConfigMap
	placement
	// nodeStates describes which Kafka nodes were running when the placement was read.
	nodeStates                                 string
	factsReadAt, machinesReadAt, podSetsReadAt time.Time
}

// New returns a Reconciler.
func New(env *driver.Env, includesStrimziClusters bool) *Reconciler {
	return &Reconciler{
		env: env, includesStrimziClusters: includesStrimziClusters, store: records.Store{Live: env.Live, Writer: env.Writer},
	}
}

// Close has nothing to release: each observation gives its client back.
func (r *Reconciler) Close() {}

// Reconcile observes the cluster of a Kafka, and publishes what has changed.
func (r *Reconciler) Reconcile(ctx context.Context, k driver.Key) (ctrl.Result, error) {
	resource, err := lookup.Get[apiv1.Kafka](ctx, r.env.Cached, k)
	if err != nil {
		return ctrl.Result{}, err
	}
	if !r.isMonitored(resource) {
		return ctrl.Result{}, r.forget(ctx, k, resource)
	}
	h := r.histories.Of(resource)
	if !driver.ClusterOf(resource).RunByStrimzi && r.env.Clock.Since(h.podSetsReadAt) >= relistInterval {
		// The annotation sluice.dev/managed hands the cluster to Sluice, but has no effect while StrimziPodSets show that
		// Strimzi still runs it.
		switch podSets, err := podsets.Of(ctx, r.env.Mapper, r.env.Live, k); {
		case len(podSets) > 0:
			return ctrl.Result{RequeueAfter: driver.RecheckInterval}, r.forget(ctx, k, resource)
		case err == nil:
			h.podSetsReadAt = r.env.Clock.Now()
		case h.podSetsReadAt.IsZero(): // otherwise the previous answer still counts
			r.exportUntilChecked(k, h)
			return ctrl.Result{}, err
		}
	}
	isWritable := h.record != nil || r.readRecord(ctx, resource, h)
	// A cluster without an ID has not started yet. If it has a report, however, it has lost its status, and is still monitored.
	if resource.Status.ClusterID == "" && h.published.State == "" {
		return ctrl.Result{RequeueAfter: driver.RecheckInterval}, nil
	}
	r.exportUntilChecked(k, h)
	return r.observeAndPublish(ctx, resource, h, isWritable)
}

// exportUntilChecked gives a cluster its first metrics, so that the alerts know of it even if its first check hangs.
func (r *Reconciler) exportUntilChecked(k driver.Key, h *history) {
	if !h.isExported {
		h.isExported = true
		r.env.Metrics.HealthNotChecked(k.Namespace, k.Name, h.published.ObservedAt)
	}
}

func (r *Reconciler) observeAndPublish(ctx context.Context, resource *apiv1.Kafka, h *history, isWritable bool) (ctrl.Result, error) {
	observedAt := r.env.Clock.Now()
	cluster, findings := r.assessHealth(ctx, resource, h)
	if cluster != nil {
		findings = append(findings, r.checkPlacement(ctx, resource, cluster, h)...)
	}
	if ctx.Err() != nil {
		return ctrl.Result{}, ctx.Err() // the operator is stopping, which says nothing about Kafka
	}
	if driver.ClusterOf(resource).RunByStrimzi {
		// The health report does not depend on the facts, and the next observation tries again.
		if err := r.publishFacts(ctx, resource, h, cluster, observedAt); err != nil {
			ctrl.LoggerFrom(ctx).Error(err, "Failed to publish the facts for admission", "configMap", facts.Name(resource.Name))
		}
	}
	// next is the health to publish. Problems that were already published keep the time at which they began.
	next := h.published.Next(findings, r.env.Clock.Now())
	if wait := h.remainingConfirmationDelay(next, r.env.Clock.Now()); wait > 0 {
		return ctrl.Result{RequeueAfter: wait}, nil
	}
	result := ctrl.Result{RequeueAfter: baseInterval}
	if cluster != nil {
		next.ObservedAt = observedAt
		result.RequeueAfter = min(maxInterval, baseInterval+time.Duration(len(cluster.Partitions))*intervalPerPartition)
	}
	r.env.Metrics.HealthRecord(resource.Namespace, resource.Name, next, findings, cluster, r.env.Clock)
	lacksBrokers := cluster == nil || slices.ContainsFunc(findings, func(f health.Finding) bool { return f.Kind == health.OffsetsTopicNotCreatable })
	if lacksBrokers && h.published.State == "" && !conditions.Ready(resource.Status.Conditions) {
		return result, nil // a new cluster is starting
	}
	if eventType, message := describeChange(h.published, next); message != "" {
		r.env.Recorder.Eventf(resource, nil, eventType, string(driver.ReasonHealthChanged), "Observe", "%s", message)
	}
	h.published = next
	// Without an observation there is no heartbeat, whose failure would show that the ConfigMap was deleted or changed.
	if !isWritable || !r.writeRecord(ctx, resource, h) || cluster == nil {
		h.record = nil
	}
	return result, nil
}

// writeRecord stores the published health if it has changed, or if a heartbeat is due. It logs a failure and returns false, and
// the next check tries again.
func (r *Reconciler) writeRecord(ctx context.Context, resource *apiv1.Kafka, h *history) bool {
	var data map[string]string
	if h.record != nil {
		data = h.record.Data
	}
	stored, _ := health.ParseRecord(data)
	withStoredTime := h.published
	withStoredTime.ObservedAt = stored.ObservedAt
	if h.published.ObservedAt.Sub(stored.ObservedAt).Abs() < heartbeatInterval && maps.Equal(withStoredTime.Data(data), data) {
		return true
	}
	var err error
	if h.record, err = r.store.Put(ctx, records.HealthConfigMap(resource), h.record, h.published.Data(data)); err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Failed to publish the health", "configMap", health.ConfigMapName(resource.Name))
	}
	return err == nil
}

func (r *Reconciler) isMonitored(resource *apiv1.Kafka) bool {
	if resource == nil || resource.DeletionTimestamp != nil {
		return false
	}
	owner := moves.PolicyOf(resource).RebalanceOwner()
	return owner == moves.SluiceRunsCluster || owner == moves.SluiceBesideStrimzi && r.includesStrimziClusters
}

// forget deletes the report of a cluster that is no longer observed, because it would be taken for a current one.
func (r *Reconciler) forget(ctx context.Context, k driver.Key, resource *apiv1.Kafka) error {
	r.histories.Forget(k)
	r.env.Metrics.ForgetHealth(k.Namespace, k.Name)
	if resource == nil {
		r.env.Metrics.ForgetCluster(k.Namespace, k.Name) // an observation may have set metrics after the deletion
		return nil
	}
	// If the chart value clusters.namespaces is set, the operator may have no access to the ConfigMaps of other namespaces.
	if err := r.store.Delete(ctx, records.HealthConfigMap(resource)); !errors.Is(err, records.ErrNameTaken) && !apierrors.IsForbidden(err) {
		return err
	}
	return nil
}

// readRecord reads the stored health into h, and reports whether the ConfigMap can be written. If the ConfigMap belongs to somebody
// else or cannot be parsed, it records an Event. After any failure, the health is still reported in metrics and Events.
func (r *Reconciler) readRecord(ctx context.Context, resource *apiv1.Kafka, h *history) (isWritable bool) {
	ref := records.HealthConfigMap(resource)
	cm, err := r.store.Get(ctx, ref)
	var problem string
	switch {
	case errors.Is(err, records.ErrNameTaken):
		problem = "The health is not published, because " + err.Error()
	case err != nil:
		ctrl.LoggerFrom(ctx).Error(err, "Failed to read the published health", "configMap", ref.Name)
		return false
	case cm != nil:
		stored, err := health.ParseRecord(cm.Data)
		if err != nil {
			problem = fmt.Sprintf("ConfigMap %s cannot be read: %v. The health is not published until you delete the ConfigMap, which Sluice then recreates", ref.Key, err)
			break
		}
		h.record = cm
		if h.published.State == "" {
			h.published = stored
		} else if h.published.ObservedAt.IsZero() { // the first reading has failed
			h.published.ObservedAt = stored.ObservedAt
		}
	}
	if h.reportedEvents.IsNew(driver.ReasonRecordUnreadable, problem) {
		r.env.Event(resource, driver.ReasonRecordUnreadable, problem)
	}
	return problem == ""
}

// assessHealth observes a cluster and returns it with its problems. If Kafka could not be observed, the cluster is nil and the only
// finding says why.
func (r *Reconciler) assessHealth(ctx context.Context, resource *apiv1.Kafka, h *history) (*health.Cluster, []health.Finding) {
	wasMoving := r.env.IsMoving(driver.ClusterOf(resource))
	cluster, err := r.observe(ctx, resource, h)
	if err != nil {
		return nil, []health.Finding{{Kind: health.NotObserved, Message: "Sluice cannot read the cluster: " + driver.ShortErrorText(kafka.Explain(err))}}
	}
	cluster.DiskLimit, _ = moves.PolicyOf(resource).DiskLimit() // the reconcilers that plan moves report an invalid limit
	// While a rebalance has locked the cluster, throttles are not reported as leftovers, because the rebalance keeps them
	// even between two reassignments.
	isMoving := wasMoving || r.env.IsMoving(driver.ClusterOf(resource))
	findings := slices.DeleteFunc(cluster.Judge().Findings(), func(f health.Finding) bool { return isMoving && f.Kind == health.LeftoverThrottles })
	if i := slices.IndexFunc(findings, func(f health.Finding) bool { return f.Kind == health.NoActiveController }); i >= 0 {
		policy, _ := r.env.ReadPolicy(ctx, resource) // after an error, the message merely lacks the pod names
		if pods := nodepool.ControllerPods(resource.Name, policy.Pools); len(pods) > 0 {
			slices.Sort(pods)
			findings[i].Message += ". The controllers run in " + words.NounWithNames("pod", pods, nodepool.MaxControllersNamed)
		}
	}
	return cluster, findings
}

func (r *Reconciler) observe(ctx context.Context, resource *apiv1.Kafka, h *history) (*health.Cluster, error) {
	c := driver.ClusterOf(resource)
	if c.ID == "" {
		return nil, errors.New("the Kafka has lost its status.clusterId, by which Sluice recognizes the brokers")
	}
	ctx, cancel := context.WithTimeout(ctx, observeTimeout)
	defer cancel()
	admin, err := r.env.Connect(ctx, c)
	if err != nil {
		return nil, err
	}
	defer admin.Close()
	// Programs that embed the controller implement driver.Kafka under its public name, rebalance.Kafka. Adding the methods of
	// health.Kafka to that interface would break these programs, hence the type assertion.
	healthClient, ok := admin.(health.Kafka)
	if !ok {
		return nil, errors.New("the Kafka client built into this operator has no method to read topic configs: report this to its maintainers")
	}
	cluster, err := health.Observe(ctx, healthClient)
	if err != nil {
		return nil, err
	}
	if prober, canProbe := admin.(health.Prober); canProbe {
		if err := h.probe(ctx, prober, resource, r.env.Clock.Now()); err != nil {
			return nil, err
		}
		cluster.NewClients = h.newClients
	}
	return cluster, c.CheckID(cluster.Registration.ClusterID)
}
