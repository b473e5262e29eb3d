package clustercerts

import (
	"slices"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	cmmeta "github.com/cert-manager/cert-manager/pkg/apis/meta/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// isOutdated reports whether a certificate has to be issued by the CA that signs now. One that cannot be
// read may still be in use: nodes keep the last one that they could read. One that comes with a CA that
// has been renewed since would fail when the earlier certificate of that CA expires.
func (a *authority) isOutdated(one *certificate) bool {
	if !one.ofClusterCA || one.found == nil {
		return one.ofClusterCA
	}
	end := one.found.chainEnd
	return one.found.signer != identityOf(a.signing.ca) || !end.IsZero() && end.Before(endOf(sentChain(a.signing.chain())))
}

// reissued are the certificates of a CA that no longer signs.
func (c *cluster) reissued(a *authority) []*certmanagerv1.Certificate {
	var reissue []*certmanagerv1.Certificate
	if !a.signs() {
		return nil
	}
	for _, one := range c.certificates {
		if one.live != nil && one.found != nil && a.isOutdated(one) && !c.isBeingIssued(one.live) {
			reissue = append(reissue, one.live)
		}
	}
	if len(reissue) > 0 && c.isUpdating(a) && !slices.ContainsFunc(a.trusted[1:], c.isEnding) {
		return nil
	}
	return reissue
}

// isUpdating reports whether a node may not trust the CA that signs: while its Secret is missing, it gets no
// change of the trusted CAs either.
func (c *cluster) isUpdating(a *authority) bool {
	for _, one := range c.certificates {
		if !one.ofNode || one.found != nil && a.isOutdated(one) {
			continue
		}
		if one.found == nil {
			return true
		}
		if until := one.found.notBefore.Add(updateTime); c.Now.Before(until) {
			c.recheckAt(until)
			return true
		}
	}
	return false
}

// isBeingIssued reports whether cert-manager issues a certificate already, or has just failed to.
func (c *cluster) isBeingIssued(live *certmanagerv1.Certificate) bool {
	if failed := live.Status.LastFailureTime; failed != nil && c.Now.Before(failed.Add(updateTime)) {
		c.recheckAt(failed.Add(updateTime))
		return true
	}
	return issuingCondition(live) != nil
}

// conditionRequested records on a Certificate when the operator last had it issued again. The certificate itself does
// not tell, because issuers backdate it, and cert-manager removes its own condition when it is done.
const conditionRequested certmanagerv1.CertificateConditionType = "ReissueRequested"

// WithReissueRequest returns a Certificate with the status that has cert-manager issue it again, as `cmctl renew` sets it.
func WithReissueRequest(live *certmanagerv1.Certificate, now time.Time) *certmanagerv1.Certificate {
	changed := live.DeepCopy()
	for _, kind := range []certmanagerv1.CertificateConditionType{certmanagerv1.CertificateConditionIssuing, conditionRequested} {
		// Issuing stays, with the status False, when cert-manager fails to issue a certificate.
		changed.Status.Conditions = slices.DeleteFunc(changed.Status.Conditions, func(o certmanagerv1.CertificateCondition) bool { return o.Type == kind })
		changed.Status.Conditions = append(changed.Status.Conditions, certmanagerv1.CertificateCondition{
			Type: kind, Status: cmmeta.ConditionTrue, LastTransitionTime: &metav1.Time{Time: now}, ObservedGeneration: live.Generation,
			Reason: "ReplacingCA", Message: "Sluice requested a new certificate because a CA was expiring or being replaced",
		})
	}
	return changed
}

// lastRequest is when an issued certificate was last requested, by anybody.
func (c *cluster) lastRequest(one *certificate) time.Time {
	var last time.Time
	if !one.found.notBefore.After(c.Now) {
		last = one.found.notBefore
	}
	if one.live == nil {
		return last
	}
	for _, condition := range one.live.Status.Conditions {
		if at := condition.LastTransitionTime; condition.Type == conditionRequested && at != nil && at.After(last) {
			last = at.Time
		}
	}
	return last
}
