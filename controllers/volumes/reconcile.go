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

// staleRetry is the pause before another attempt if a write failed because its object had been changed or deleted.
const staleRetry = time.Second

// reconciler reconciles one cluster at a time.
type reconciler struct {
	cached, live gatherer
	writer       client.Client
	recorder     events.Recorder
	reported     events.Once[subject]
	clock        clock.PassiveClock
	// notedSince has, for each warning (volumerestarts.Note), the time at which it first applied. Some warnings become Events
	// only after a delay.
	notedSince map[subject]time.Time
	// absences has, for each missing pod, since when it has been missing and how often Strimzi was asked to create it.
	absences map[missingPodKey]*reminders
}

func newReconciler(cached, live gatherer, writer client.Client, recorder events.Recorder, c clock.PassiveClock) *reconciler {
	return &reconciler{
		cached: cached, live: live, writer: writer, recorder: recorder, clock: c,
		notedSince: map[subject]time.Time{}, absences: map[missingPodKey]*reminders{},
	}
}

// Reconcile decides from the caches whether there is anything to do. Before it writes, it decides again from live reads,
// because an outdated cache could make it restart a second pod.
func (r *reconciler) Reconcile(ctx context.Context, k key) (ctrl.Result, error) {
	log := ctrl.LoggerFrom(ctx).WithValues("component", k.component, "namespace", k.namespace, "name", k.name)
	ctx = ctrl.LoggerInto(ctx, log)
	observed, err := r.cached.gather(ctx, k)
	if err != nil {
		return ctrl.Result{}, err
	}
	decision := volumerestarts.Decide(observed)
	if decision.Writes() {
		if observed, err = r.live.gather(ctx, k); err != nil {
			return ctrl.Result{}, err
		}
		decision = volumerestarts.Decide(observed)
	}
	log.V(1).Info("Decided on the restart of pods", "action", decision.Action, "reason", decision.Reason)
	var nextNote time.Duration
	if !decision.Undecided {
		nextNote = r.recordEvents(k, observed, decision.Notes)
	}
	if err := r.apply(ctx, k, observed, decision); err != nil {
		if isStale(err) {
			log.V(1).Info("Something changed meanwhile: trying again", "error", err.Error())
			return ctrl.Result{RequeueAfter: staleRetry}, nil
		}
		return ctrl.Result{}, err
	}
	nextReminder, err := r.remindStrimzi(ctx, k, observed, decision.Missing)
	if err != nil {
		return ctrl.Result{}, err
	}
	return ctrl.Result{RequeueAfter: sooner(nextNote, nextReminder)}, nil
}
