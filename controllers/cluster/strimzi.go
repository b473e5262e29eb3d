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

// leaveToStrimzi reports that Strimzi runs a cluster, and changes none of Strimzi's objects. It checks again soon, because
// those objects are not watched, and during a takeover the cluster is down as soon as Strimzi's last pod is gone.
func (r *reconciler) leaveToStrimzi(ctx context.Context, s *plan.State) (ctrl.Result, error) {
	c := r.begin(client.ObjectKeyFromObject(s.Kafka), s)
	r.guard.forget(c.key)
	err := errors.Join(c.objects.ChangeAll(ctx, s.ObsoleteParts()), c.reportOnly(ctx, s.Takeover()))
	return ctrl.Result{RequeueAfter: watchInterval}, err
}

// keepNodes handles a cluster that both Sluice and Strimzi try to run. It runs only the steps that a missing pod needs in
// order to start. These include the certificates, because Strimzi deletes unknown ConfigMaps that have the cluster's labels,
// such as the ConfigMap with the trusted CAs (perBrokerKafkaConfiguration in its KafkaReconciler).
func (r *reconciliation) keepNodes(ctx context.Context) (ctrl.Result, error) {
	r.guard.forget(r.key)
	failed := errors.Join(r.requestCertificates(ctx), r.createNodes(ctx), r.permitFormatting(ctx))
	shown := failed
	if taken := r.objects.TakenNames(); taken != "" {
		shown = errors.Join(failed, errors.New(taken))
	}
	return ctrl.Result{RequeueAfter: watchInterval}, errors.Join(failed, r.reportOnly(ctx, r.plan.Contest(r.state, shown)))
}

// reportOnly replaces the Kafka's conditions with a single warning, which is also the reason why the Kafka is not ready, and
// records the warning as an Event. A takeover from Strimzi is reported as progress, but a cluster that both operators try to
// run is reported as a fault.
func (r *reconciliation) reportOnly(ctx context.Context, w plan.Warning) error {
	r.eventOnce(reason(w.Reason), w.Message)
	all := []apiv1.Condition{conditions.Unready(w.Reason, w.Message), plan.Condition(apiv1.ConditionWarning, w.Reason, w.Message)}
	if r.state.IsContested() {
		all = conditions.WithFault(all)
	}
	return r.writeCondition(ctx, all...)
}

// strimziDelay is how long a new cluster waits in case Strimzi creates it.
const strimziDelay = time.Minute

// awaitStrimzi returns how much longer a new cluster waits. Strimzi ignores the annotation that has Sluice manage a Kafka, and
// may create the same cluster if it is installed. In that case its StrimziPodSets appear during the wait. The wait starts only
// when the Kafka and its pools are complete and valid, because Strimzi cannot create the cluster any earlier either.
func (r *reconciliation) awaitStrimzi() (time.Duration, error) {
	if r.state.Kafka.Status.ClusterID != "" || len(r.state.Pods) > 0 || len(r.plan.Problems) > 0 {
		r.history.awaitsStrimziSince = time.Time{}
		return 0, nil
	}
	served, err := podsets.Served(r.live.Mapper)
	if err != nil || !served {
		return 0, err
	}
	if r.history.awaitsStrimziSince.IsZero() {
		r.history.awaitsStrimziSince = r.opts.Clock.Now()
	}
	return strimziDelay - r.opts.Clock.Since(r.history.awaitsStrimziSince), nil
}

// reportStrimzi writes the condition that says that a new cluster waits in case Strimzi creates it.
func (r *reconciliation) reportStrimzi(ctx context.Context, wait time.Duration) error {
	if wait <= 0 {
		return nil
	}
	return r.writeCondition(ctx, conditions.Unready(plan.ReasonAwaitsStrimzi,
		"Strimzi is installed and may create this cluster: Sluice creates it unless Strimzi does so within "+duration.HumanDuration(strimziDelay)))
}
