package volumes

import (
	"context"
	"time"

	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/volumes/volumerestarts"
)

// staleWriteRetryDelay is the pause before another attempt if a write failed because its object had been changed or deleted.
const staleWriteRetryDelay = time.Second

// reconciler asks Strimzi to restart a pod when its templated volumes, which Sluice's webhook fills in for each pod, are
// outdated. It reconciles one Kafka, Kafka Connect or MirrorMaker 2 cluster at a time.
type reconciler struct {
	// cached reads from the informers' caches, and live reads from the API server.
	cached, live     clusterReader
	writer           client.Client
	recorder         events.Recorder
	reportedWarnings events.Once[warningKey]
	clock            clock.PassiveClock
	// warningSince has, for each warning, the time at which it first applied. Some warnings become Events only after a delay.
	warningSince map[warningKey]time.Time
	// missingPods has, for each missing pod, since when it has been missing and how often Strimzi was asked to create it.
	missingPods map[missingPodKey]*missingPodState
}

func newReconciler(cached, live clusterReader, writer client.Client, recorder events.Recorder, c clock.PassiveClock) *reconciler {
	return &reconciler{
		cached: cached, live: live, writer: writer, recorder: recorder, clock: c,
		warningSince: map[warningKey]time.Time{}, missingPods: map[missingPodKey]*missingPodState{},
	}
}

// Reconcile decides from the caches whether there is anything to do. Before it writes, it reads from the API server and decides
// again, because an outdated cache could make it restart a second pod while the first is still restarting.
func (r *reconciler) Reconcile(ctx context.Context, k clusterKey) (ctrl.Result, error) {
	log := ctrl.LoggerFrom(ctx).WithValues("component", k.component, "namespace", k.namespace, "name", k.name)
	ctx = ctrl.LoggerInto(ctx, log)
	observed, err := r.cached.readCluster(ctx, k)
	if err != nil {
		return ctrl.Result{}, err
	}
	decision := volumerestarts.Decide(observed)
	if decision.Writes() {
		if observed, err = r.live.readCluster(ctx, k); err != nil {
			return ctrl.Result{}, err
		}
		decision = volumerestarts.Decide(observed)
	}
	log.V(1).Info("Decided on the restart of pods", "action", decision.Action, "reason", decision.Reason)
	var nextWarning time.Duration
	// Skipped means that the cluster was skipped, for example because it is being deleted. Its warnings are then unknown.
	if !decision.Skipped {
		nextWarning = r.recordEvents(k, observed, decision.Warnings)
	}
	if err := r.apply(ctx, k, observed, decision); err != nil {
		if isStaleWrite(err) {
			log.V(1).Info("Something changed meanwhile: trying again", "error", err.Error())
			return ctrl.Result{RequeueAfter: staleWriteRetryDelay}, nil
		}
		return ctrl.Result{}, err
	}
	nextPodCreationRetry, err := r.askStrimziToCreatePods(ctx, k, observed, decision.Missing)
	if err != nil {
		return ctrl.Result{}, err
	}
	return ctrl.Result{RequeueAfter: earliestDelay(nextWarning, nextPodCreationRetry)}, nil
}
