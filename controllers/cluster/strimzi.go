package cluster

import (
	"context"
	"errors"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/conditions"
	"github.com/sluice-kafka/sluice/internal/kube/podsets"
)

// Sluice and Strimzi read the same Kafka resources, so both may try to run a cluster. This file handles three cases: Strimzi
// runs the cluster, both operators try to run it (it is "contested"), and Strimzi may be about to create a new cluster.

// leaveToStrimzi reports that Strimzi runs a cluster, and changes none of Strimzi's objects. The user has assigned the Kafka
// to Sluice, so Sluice takes the cluster over once Strimzi's pods are gone. The cluster is down until Sluice notices that, and
// Strimzi's objects are not watched, so leaveToStrimzi polls.
func (r *reconciler) leaveToStrimzi(ctx context.Context, s *plan.State) (ctrl.Result, error) {
	rec := r.newReconciliation(client.ObjectKeyFromObject(s.Kafka), s)
	r.pdbGuard.forget(rec.key)
	// Delete the ControllerRevisions in which Sluice stored the pods of Kafka nodes that Strimzi runs.
	deleteErr := rec.objects.ChangeAll(ctx, s.ObsoleteParts())
	// Takeover only builds a warning, which lists what remains to be done before Sluice can take the cluster over.
	takeoverWarning := s.Takeover()
	err := errors.Join(deleteErr, rec.reportSingleWarning(ctx, takeoverWarning))
	return ctrl.Result{RequeueAfter: pollInterval}, err
}

// reconcileContested handles a cluster that both Sluice and Strimzi try to run. It only recreates missing pods and the objects
// that they need in order to start. These include the ConfigMap with the trusted CAs, which requestCertificates writes. Strimzi
// deletes that ConfigMap, like any unknown ConfigMap that has the cluster's labels (perBrokerKafkaConfiguration in its
// KafkaReconciler).
func (r *reconciliation) reconcileContested(ctx context.Context) (ctrl.Result, error) {
	r.pdbGuard.forget(r.key)
	stepsErr := errors.Join(r.requestCertificates(ctx), r.createNodes(ctx), r.permitDiskFormatting(ctx))
	reportedErr := stepsErr
	// TakenNames returns a message about other owners' objects that have a name that the cluster needs, or "".
	if nameConflicts := r.objects.TakenNames(); nameConflicts != "" {
		reportedErr = errors.Join(stepsErr, errors.New(nameConflicts))
	}
	// Contest only builds a warning, which says that both operators try to run the cluster, and how to repair that.
	contestedWarning := r.plan.Contest(r.state, reportedErr)
	return ctrl.Result{RequeueAfter: pollInterval}, errors.Join(stepsErr, r.reportSingleWarning(ctx, contestedWarning))
}

// reportSingleWarning replaces the Kafka's conditions with a single warning, which is also the reason why the Kafka is not
// ready, and records the warning as an Event. A takeover from Strimzi is reported as progress, but a cluster that both
// operators try to run is reported as a fault.
func (r *reconciliation) reportSingleWarning(ctx context.Context, w plan.Warning) error {
	r.recordEventOnce(eventReason(w.Reason), w.Message)
	all := []apiv1.Condition{conditions.ReadyFalse(w.Reason, w.Message), plan.Condition(apiv1.ConditionWarning, w.Reason, w.Message)}
	if r.state.IsContested() {
		all = conditions.WithNotReadyAndStalled(all)
	}
	return r.replaceConditions(ctx, all...)
}

// strimziWait is how long Sluice delays the creation of a new cluster, to see whether Strimzi creates the cluster first.
const strimziWait = time.Minute

// remainingStrimziWait returns how much longer a new cluster waits; the wait is over if the result is not positive. If Strimzi
// is installed, it may create the same cluster, because it ignores the annotation that assigns a Kafka to Sluice. In that case
// its StrimziPodSets appear during the wait. The wait starts only when the Kafka and its pools are complete and valid, because
// Strimzi cannot create the cluster any earlier either.
func (r *reconciliation) remainingStrimziWait() (time.Duration, error) {
	if r.state.Kafka.Status.ClusterID != "" || len(r.state.Pods) > 0 || len(r.plan.Problems) > 0 {
		r.history.waitingForStrimziSince = time.Time{}
		return 0, nil
	}
	strimziInstalled, err := podsets.IsCRDInstalled(r.live.Mapper)
	if err != nil || !strimziInstalled {
		return 0, err
	}
	if r.history.waitingForStrimziSince.IsZero() {
		r.history.waitingForStrimziSince = r.opts.Clock.Now()
	}
	return strimziWait - r.opts.Clock.Since(r.history.waitingForStrimziSince), nil
}

// reportStrimziWait writes the condition that says why Sluice delays the creation of a new cluster.
func (r *reconciliation) reportStrimziWait(ctx context.Context, wait time.Duration) error {
	if wait <= 0 {
		return nil
	}
	return r.replaceConditions(ctx, conditions.ReadyFalse(plan.ReasonAwaitsStrimzi,
		"Strimzi is installed and may create this cluster: Sluice creates it unless Strimzi does so within "+duration.HumanDuration(strimziWait)))
}
