package clustercerts

import (
	"slices"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	cmmeta "github.com/cert-manager/cert-manager/pkg/apis/meta/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// cert-manager does not issue a certificate again when its CA is renewed or replaced. This file decides when the operator
// has to ask for that, and builds the request.

// needsReissue reports whether a certificate of the cluster CA must be issued again. That is so in three cases:
//
//   - The certificate was signed by a CA other than the current one.
//   - The certificate is unreadable. A node keeps using the last certificate that it could read, which may be from an old
//     CA.
//   - The certificate comes with an intermediate CA that has since been renewed, and would fail when the old intermediate
//     expires.
func (a *authority) needsReissue(cert *certificate) bool {
	if !cert.isFromClusterCA || cert.issuedCert == nil {
		return cert.isFromClusterCA
	}
	expiry := cert.issuedCert.intermediatesExpiry
	return cert.issuedCert.signerID != identityOf(a.currentSigner.ca) ||
		!expiry.IsZero() && expiry.Before(earliestExpiry(withoutRoot(a.currentSigner.chain())))
}

// certificatesToReissue returns the Certificates of the cluster CA that cert-manager should issue again now.
func (c *cluster) certificatesToReissue(a *authority) []*certmanagerv1.Certificate {
	var reissue []*certmanagerv1.Certificate
	if !a.keepsCurrentSigner() {
		return nil
	}
	for _, cert := range c.certificates {
		if cert.live != nil && cert.issuedCert != nil && a.needsReissue(cert) && !c.isBeingIssued(cert.live) {
			reissue = append(reissue, cert.live)
		}
	}
	// Wait while some node might reject the new certificates, unless an old CA is about to expire. a.desiredTrust, the list of
	// CAs that the nodes should trust, has the signing CA first and then the old CAs.
	if len(reissue) > 0 && c.mayNodeLackSigningCA(a) && !slices.ContainsFunc(a.desiredTrust[1:], c.isAboutToExpire) {
		return nil
	}
	return reissue
}

// mayNodeLackSigningCA reports whether some node may not trust the signing CA yet. A node's certificate and its trusted CAs
// share one volume, and the kubelet updates no part of that volume while the certificate's Secret is missing. So the result
// is true in two cases:
//
//   - A node's Secret is missing or unreadable.
//   - The signing CA issued a node's certificate only minutes ago, so the Secret may have been missing until then.
func (c *cluster) mayNodeLackSigningCA(a *authority) bool {
	for _, cert := range c.certificates {
		if !cert.isForNode || cert.issuedCert != nil && a.needsReissue(cert) {
			continue
		}
		if cert.issuedCert == nil {
			return true
		}
		if until := cert.issuedCert.notBefore.Add(propagationDelay); c.Now.Before(until) {
			c.recheckAt(until)
			return true
		}
	}
	return false
}

// isBeingIssued reports whether cert-manager is already issuing a certificate, or has just failed to issue it.
func (c *cluster) isBeingIssued(live *certmanagerv1.Certificate) bool {
	if failedAt := live.Status.LastFailureTime; failedAt != nil && c.Now.Before(failedAt.Add(propagationDelay)) {
		c.recheckAt(failedAt.Add(propagationDelay))
		return true
	}
	return issuingCondition(live) != nil
}

// conditionReissueRequested records on a Certificate when the operator last asked for it to be issued again. That time
// cannot be found elsewhere: issuers backdate certificates, and cert-manager removes its own Issuing condition when it is
// done.
const conditionReissueRequested certmanagerv1.CertificateConditionType = "ReissueRequested"

// WithReissueRequest returns a copy of a Certificate with the status conditions that make cert-manager issue it again, as
// `cmctl renew` does.
func WithReissueRequest(live *certmanagerv1.Certificate, now time.Time) *certmanagerv1.Certificate {
	changed := live.DeepCopy()
	for _, kind := range []certmanagerv1.CertificateConditionType{certmanagerv1.CertificateConditionIssuing, conditionReissueRequested} {
		// Remove an existing condition first: after a failure, cert-manager leaves Issuing in place with the status False.
		changed.Status.Conditions = slices.DeleteFunc(changed.Status.Conditions, func(o certmanagerv1.CertificateCondition) bool { return o.Type == kind })
		changed.Status.Conditions = append(changed.Status.Conditions, certmanagerv1.CertificateCondition{
			Type: kind, Status: cmmeta.ConditionTrue, LastTransitionTime: &metav1.Time{Time: now}, ObservedGeneration: live.Generation,
			Reason: "ReplacingCA", Message: "Sluice requested a new certificate because a CA was expiring or being replaced",
		})
	}
	return changed
}

// lastRequestTime estimates when a certificate was last requested: the later of its notBefore time and the operator's last
// request to issue it again.
func (c *cluster) lastRequestTime(cert *certificate) time.Time {
	var last time.Time
	if !cert.issuedCert.notBefore.After(c.Now) {
		last = cert.issuedCert.notBefore
	}
	if cert.live == nil {
		return last
	}
	for _, condition := range cert.live.Status.Conditions {
		if at := condition.LastTransitionTime; condition.Type == conditionReissueRequested && at != nil && at.After(last) {
			last = at.Time
		}
	}
	return last
}
