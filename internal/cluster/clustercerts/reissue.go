package clustercerts

import (
	"slices"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	cmmeta "github.com/cert-manager/cert-manager/pkg/apis/meta/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// isOutdated reports whether a certificate of the cluster CA must be issued again. That is so in three cases:
//
//   - It was signed by a CA other than the current one.
//   - It is unreadable. A node keeps using the last certificate that it could read, which may be from an old CA.
//   - It comes with an intermediate CA that has since been renewed, and would fail when the old intermediate expires.
func (a *authority) isOutdated(cert *certificate) bool {
	if !cert.ofClusterCA || cert.found == nil {
		return cert.ofClusterCA
	}
	end := cert.found.chainEnd
	return cert.found.signer != identityOf(a.signing.ca) || !end.IsZero() && end.Before(endOf(sentChain(a.signing.chain())))
}

// reissued returns the outdated Certificates that cert-manager should issue again now.
func (c *cluster) reissued(a *authority) []*certmanagerv1.Certificate {
	var reissue []*certmanagerv1.Certificate
	if !a.signs() {
		return nil
	}
	for _, cert := range c.certificates {
		if cert.live != nil && cert.found != nil && a.isOutdated(cert) && !c.isBeingIssued(cert.live) {
			reissue = append(reissue, cert.live)
		}
	}
	if len(reissue) > 0 && c.isUpdating(a) && !slices.ContainsFunc(a.trusted[1:], c.isAboutToExpire) {
		return nil
	}
	return reissue
}

// isUpdating reports whether a node may not trust the signing CA yet, because the Secret with the node's certificate is
// missing or was written only recently. While a node's Secret is missing, the kubelet does not update the trusted CAs in the
// same volume either.
func (c *cluster) isUpdating(a *authority) bool {
	for _, cert := range c.certificates {
		if !cert.ofNode || cert.found != nil && a.isOutdated(cert) {
			continue
		}
		if cert.found == nil {
			return true
		}
		if until := cert.found.notBefore.Add(updateTime); c.Now.Before(until) {
			c.recheckAt(until)
			return true
		}
	}
	return false
}

// isBeingIssued reports whether cert-manager is already issuing a certificate, or has just failed to issue it.
func (c *cluster) isBeingIssued(live *certmanagerv1.Certificate) bool {
	if failed := live.Status.LastFailureTime; failed != nil && c.Now.Before(failed.Add(updateTime)) {
		c.recheckAt(failed.Add(updateTime))
		return true
	}
	return issuingCondition(live) != nil
}

// conditionRequested records on a Certificate when the operator last asked for it to be issued again. That time cannot be
// found elsewhere: issuers backdate certificates, and cert-manager removes its own Issuing condition when it is done.
const conditionRequested certmanagerv1.CertificateConditionType = "ReissueRequested"

// WithReissueRequest returns a copy of a Certificate with the status conditions that make cert-manager issue it again, as
// `cmctl renew` does.
func WithReissueRequest(live *certmanagerv1.Certificate, now time.Time) *certmanagerv1.Certificate {
	changed := live.DeepCopy()
	for _, kind := range []certmanagerv1.CertificateConditionType{certmanagerv1.CertificateConditionIssuing, conditionRequested} {
		// Remove an existing condition first: after a failure, cert-manager leaves Issuing in place with the status False.
		changed.Status.Conditions = slices.DeleteFunc(changed.Status.Conditions, func(o certmanagerv1.CertificateCondition) bool { return o.Type == kind })
		changed.Status.Conditions = append(changed.Status.Conditions, certmanagerv1.CertificateCondition{
			Type: kind, Status: cmmeta.ConditionTrue, LastTransitionTime: &metav1.Time{Time: now}, ObservedGeneration: live.Generation,
			Reason: "ReplacingCA", Message: "Sluice requested a new certificate because a CA was expiring or being replaced",
		})
	}
	return changed
}

// lastRequest estimates when a certificate was last requested: the later of its notBefore time and the operator's last
// request to issue it again.
func (c *cluster) lastRequest(cert *certificate) time.Time {
	var last time.Time
	if !cert.found.notBefore.After(c.Now) {
		last = cert.found.notBefore
	}
	if cert.live == nil {
		return last
	}
	for _, condition := range cert.live.Status.Conditions {
		if at := condition.LastTransitionTime; condition.Type == conditionRequested && at != nil && at.After(last) {
			last = at.Time
		}
	}
	return last
}
