package certs

import (
	"context"
	"errors"
	"time"

	"github.com/go-logr/logr"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

const (
	// checkInterval is the longest time between two reconciliations. Certificates expire
	// without an event, and events may be lost.
	checkInterval = time.Minute
	// raceRetry is how soon a replica tries again after losing a write conflict to another replica.
	raceRetry = 250 * time.Millisecond
)

// reconciler manages the Secret, the CA bundles and the certificate that the Source
// serves. Only one worker uses it.
type reconciler struct {
	Options
	// reader reads from the API server, not from a cache.
	reader client.Reader
	writer client.Writer
	source *Source

	// target is the certificate that was last read from the Secret. publishedSince is the time since which the CAs of target
	// have been in all webhook configurations.
	target         *pair
	publishedSince time.Time
	// othersTrusted reports that, when target was first read, a caBundle held an unexpired CA other than the CAs of target. API
	// servers may then not trust target yet.
	othersTrusted bool
	// retiring are the published CAs that this replica does not need.
	retiring retiring
	// missing is the set of the kinds of webhook configuration that were not found, so that each is logged only once.
	missing map[string]bool
}

// Reconcile updates the Secret, the CA bundles and the served certificate.
func (r *reconciler) Reconcile(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
	next, err := r.reconcile(ctx)
	if lostRace(err) {
		r.logger(ctx).V(1).Info("Another replica was faster, trying again", "cause", err.Error())
		return reconcile.Result{RequeueAfter: raceRetry}, nil
	}
	if err != nil {
		return reconcile.Result{}, err
	}
	return reconcile.Result{RequeueAfter: next}, nil
}

// reconcile makes sure that the Secret has a certificate, publishes its CAs in the caBundle of the webhook configurations, and
// serves the certificate once API servers trust it. It returns the time until the next reconciliation.
func (r *reconciler) reconcile(ctx context.Context) (time.Duration, error) {
	// Read the webhook configurations before the Secret. If another replica publishes a newer certificate in between, the patch
	// of the configurations fails with a conflict instead of undoing that replica's change.
	configurations, err := r.readConfigurations(ctx)
	if err != nil {
		return 0, err
	}
	target, secretErr := r.ensureCertificate(ctx)
	if lostRace(secretErr) {
		return 0, secretErr
	}
	r.observe(target, configurations)

	// If the Secret is unusable, the served certificate still has to be trusted.
	retireIn, err := r.publishCAs(ctx, configurations)
	if err := errors.Join(secretErr, err); err != nil {
		return 0, err
	}
	serveIn := r.serveWhenTrusted(ctx)
	return soonest(checkInterval, retireIn, serveIn, r.renewIn()), nil
}

// observe records the certificate in the Secret, and which CAs are published before this reconciliation changes them.
func (r *reconciler) observe(target *pair, configurations []configuration) {
	if target == nil {
		return
	}
	anywhere, everywhere := publishedIn(configurations)
	if !target.same(r.target) {
		r.target = target
		r.publishedSince = time.Time{}
		own := bundleOf(target.cas...)
		r.othersTrusted = false
		for fp, ca := range anywhere {
			if _, ok := own[fp]; !ok && !r.Clock.Now().After(ca.NotAfter) {
				r.othersTrusted = true
			}
		}
	}
	if len(configurations) > 0 && !everywhere.contains(target.cas) {
		// The CA is new, or someone has removed it from a caBundle, so the propagation delay starts again.
		r.publishedSince = time.Time{}
	}
}

// publishCAs writes the CAs of the served and of the target certificate to the webhook configurations, and removes CAs that
// have been unneeded for RetireAfter. It returns the time until the next unneeded CA can be removed, or zero.
func (r *reconciler) publishCAs(ctx context.Context, configurations []configuration) (next time.Duration, err error) {
	needed := bundle{}
	for _, p := range []*pair{r.source.served(), r.target} {
		if p != nil {
			needed.add(p.cas)
		}
	}
	if len(needed) > 0 {
		anywhere, _ := publishedIn(configurations)
		var want bundle
		want, r.retiring, next = planBundle(r.Clock.Now(), r.RetireAfter, needed, anywhere, r.retiring)
		if err := r.publish(ctx, configurations, want); err != nil {
			return 0, err
		}
	}
	if r.publishedSince.IsZero() {
		// The propagation delay, which API servers get to receive the CAs, starts only now that the CAs are written.
		r.publishedSince = r.Clock.Now()
	}
	return next, nil
}

// serveWhenTrusted starts to serve the target certificate if API servers have had time to receive its CAs. It returns the time
// until the next check, or zero if none is needed.
func (r *reconciler) serveWhenTrusted(ctx context.Context) (wait time.Duration) {
	if r.target == nil {
		return 0
	}
	serve, wait, reason := planServing(servingInput{
		now:              r.Clock.Now(),
		served:           r.source.served(),
		target:           r.target,
		publishedSince:   r.publishedSince,
		othersTrusted:    r.othersTrusted,
		propagationDelay: r.PropagationDelay,
	})
	if serve {
		r.source.serve(r.target)
		r.logger(ctx).Info("Serving a new certificate", "reason", reason,
			"hosts", r.target.hosts(), "notAfter", r.target.leaf().NotAfter.UTC())
		// Reconcile again soon, to retire the CAs that are no longer needed.
		return raceRetry
	}
	return wait
}

// renewIn returns the time until the certificate must be renewed, or zero if cert-manager renews it.
func (r *reconciler) renewIn() time.Duration {
	if r.target == nil || r.Mode != ModeSelfSigned {
		return 0
	}
	return renewalTime(r.target).Sub(r.Clock.Now())
}

func (r *reconciler) logger(ctx context.Context) logr.Logger { return log.FromContext(ctx) }

// lostRace reports whether err consists only of write conflicts with another replica.
func lostRace(err error) bool {
	if err == nil {
		return false
	}
	var joined interface{ Unwrap() []error }
	if errors.As(err, &joined) {
		for _, e := range joined.Unwrap() {
			if !lostRace(e) {
				return false
			}
		}
		return true
	}
	return apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err)
}

// soonest returns the shortest duration that is not zero.
func soonest(first time.Duration, others ...time.Duration) time.Duration {
	for _, d := range others {
		if d > 0 && d < first {
			first = d
		}
	}
	return first
}
