package certs

import (
	"context"
	"errors"
	"slices"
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
	// conflictRetryDelay is how soon a replica tries again after losing a write conflict to another replica.
	conflictRetryDelay = 250 * time.Millisecond
	// delayAfterCertificateSwitch is how soon a replica reconciles again after it has started to serve a new certificate.
	delayAfterCertificateSwitch = 250 * time.Millisecond
)

// reconciler manages the Secret with the webhook certificate, the caBundle of the webhook configurations, and the certificate
// that this replica of the operator serves. A CA is "published" while it is in a caBundle. Only one worker uses the reconciler,
// so its fields need no lock.
type reconciler struct {
	Options
	// reader reads from the API server, not from a cache.
	reader client.Reader
	writer client.Writer
	// servedSource holds the certificate that this replica serves. The TLS servers read it from there in each handshake.
	servedSource *Source

	// target is the certificate that was last read from the Secret. This replica serves it as soon as API servers trust it.
	target *servingCertificate
	// publishedSince is the time since which the CAs of target have been in all webhook configurations.
	publishedSince time.Time
	// hadOtherCAs reports whether a caBundle had an unexpired CA of some other certificate when target was first read. In that
	// case, API servers may still trust only that other CA.
	hadOtherCAs bool
	// retiringCAs are the published CAs that this replica does not need, and will remove after RetireAfter.
	retiringCAs retirementStartTimes
	// missingKinds has the kinds of webhook configuration that were not found, so that each is logged only once.
	missingKinds map[string]bool
}

// Reconcile updates the Secret, the CA bundles and the served certificate.
func (r *reconciler) Reconcile(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
	requeueAfter, err := r.reconcile(ctx)
	if isWriteConflict(err) {
		r.logger(ctx).V(1).Info("Another replica was faster, trying again", "cause", err.Error())
		return reconcile.Result{RequeueAfter: conflictRetryDelay}, nil
	}
	if err != nil {
		return reconcile.Result{}, err
	}
	return reconcile.Result{RequeueAfter: requeueAfter}, nil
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
	if isWriteConflict(secretErr) {
		return 0, secretErr
	}
	r.recordTarget(target, configurations)

	// Publish the CAs even if the Secret is unusable, because API servers must keep trusting the certificate that is served.
	retireIn, err := r.publishCAs(ctx, configurations)
	if err := errors.Join(secretErr, err); err != nil {
		return 0, err
	}
	serveIn := r.serveWhenTrusted(ctx)
	return shortestDelay(checkInterval, retireIn, serveIn, r.timeUntilRenewal()), nil
}

// recordTarget records the certificate from the Secret as the target, and restarts the propagation delay if the certificate is
// new or its CAs are not in every caBundle. It must run before publishCAs changes the configurations.
func (r *reconciler) recordTarget(target *servingCertificate, configurations []webhookConfiguration) {
	if target == nil {
		return
	}
	inAnyBundle, inEveryBundle := publishedCAs(configurations)
	if !target.equal(r.target) {
		r.target = target
		r.publishedSince = time.Time{}
		targetCAs := newCASet(target.cas...)
		r.hadOtherCAs = false
		for fp, ca := range inAnyBundle {
			if _, ok := targetCAs[fp]; !ok && !r.Clock.Now().After(ca.NotAfter) {
				r.hadOtherCAs = true
			}
		}
	}
	if len(configurations) > 0 && !inEveryBundle.containsAll(target.cas) {
		// The CA is new, or someone has removed it from a caBundle, so the propagation delay starts again.
		r.publishedSince = time.Time{}
	}
}

// publishCAs writes the CAs of the served and of the target certificate to the webhook configurations, and removes CAs that
// have been unneeded for RetireAfter. It returns the time until the next unneeded CA can be removed, or zero.
func (r *reconciler) publishCAs(ctx context.Context,
	configurations []webhookConfiguration) (nextRemovalIn time.Duration, err error) {
	needed := caSet{}
	for _, cert := range []*servingCertificate{r.servedSource.servedCertificate(), r.target} {
		if cert != nil {
			needed.add(cert.cas)
		}
	}
	if len(needed) > 0 {
		published, _ := publishedCAs(configurations)
		var want caSet
		want, r.retiringCAs, nextRemovalIn = planBundle(r.Clock.Now(), r.RetireAfter, needed, published, r.retiringCAs)
		if err := r.publishBundle(ctx, configurations, want); err != nil {
			return 0, err
		}
	}
	if r.publishedSince.IsZero() {
		// The CAs have just been written, so the time that API servers get to receive them (PropagationDelay) starts here.
		r.publishedSince = r.Clock.Now()
	}
	return nextRemovalIn, nil
}

// serveWhenTrusted starts to serve the target certificate if API servers have had time to receive its CAs. It returns the time
// until the next check, or zero if none is needed.
func (r *reconciler) serveWhenTrusted(ctx context.Context) (wait time.Duration) {
	if r.target == nil {
		return 0
	}
	serve, wait, reason := planServing(servingInput{
		now:              r.Clock.Now(),
		served:           r.servedSource.servedCertificate(),
		target:           r.target,
		publishedSince:   r.publishedSince,
		hadOtherCAs:      r.hadOtherCAs,
		propagationDelay: r.PropagationDelay,
	})
	if serve {
		r.servedSource.serve(r.target)
		r.logger(ctx).Info("Serving a new certificate", "reason", reason,
			"hosts", r.target.hosts(), "notAfter", r.target.limiting().NotAfter.UTC())
		// Reconcile again soon, to retire the CAs that are no longer needed.
		return delayAfterCertificateSwitch
	}
	return wait
}

// timeUntilRenewal returns the time until the certificate must be renewed, or zero if cert-manager renews it.
func (r *reconciler) timeUntilRenewal() time.Duration {
	if r.target == nil || r.Mode != ModeSelfSigned {
		return 0
	}
	return renewalTime(r.target).Sub(r.Clock.Now())
}

func (r *reconciler) logger(ctx context.Context) logr.Logger { return log.FromContext(ctx) }

// isWriteConflict reports whether err consists only of write conflicts with another replica.
func isWriteConflict(err error) bool {
	if err == nil {
		return false
	}
	var joined interface{ Unwrap() []error }
	if errors.As(err, &joined) {
		return !slices.ContainsFunc(joined.Unwrap(), func(e error) bool { return !isWriteConflict(e) })
	}
	return apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err)
}

// shortestDelay returns the shortest of the durations. It ignores zero and negative values in others.
func shortestDelay(first time.Duration, others ...time.Duration) time.Duration {
	for _, d := range others {
		if d > 0 && d < first {
			first = d
		}
	}
	return first
}
