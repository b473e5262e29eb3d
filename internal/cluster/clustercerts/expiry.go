package clustercerts

import (
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	cmmeta "github.com/cert-manager/cert-manager/pkg/apis/meta/v1"
)

// certState classifies a certificate as valid, missing, overdue for renewal, or expired.
type certState int

const (
	certValid certState = iota
	certMissing
	certOverdue
	certExpired
)

// certGroup summarizes the certificates that are in the same state, for use in a warning.
type certGroup struct {
	secrets []string
	// firstExpiry is the earliest expiry among the certificates.
	firstExpiry time.Time
	// issuer names the issuer of the certificate in secrets[0].
	issuer string
	// certManagerError is cert-manager's error message for one of the certificates.
	certManagerError string
	// errorLengthToKeep is the number of characters of certManagerError that are kept even if the warning gets too long.
	errorLengthToKeep int
}

func (c *cluster) groupByState() map[certState]*certGroup {
	groups := map[certState]*certGroup{certValid: {}, certMissing: {}, certOverdue: {}, certExpired: {}}
	for _, cert := range c.certificates {
		state := c.stateOf(cert)
		group := groups[state]
		if len(group.secrets) == 0 {
			group.issuer = cert.desired.Spec.IssuerRef.Kind + " " + cert.desired.Spec.IssuerRef.Name
		}
		group.secrets = append(group.secrets, cert.desired.Spec.SecretName)
		if cert.issuedCert != nil && (group.firstExpiry.IsZero() || cert.issuedCert.notAfter.Before(group.firstExpiry)) {
			group.firstExpiry = cert.issuedCert.notAfter
		}
		if group.certManagerError == "" && cert.live != nil && state != certValid {
			group.certManagerError = describeCertManagerError(cert.live)
		}
	}
	return groups
}

// firstExpiry returns the earliest expiry among the cluster's certificates, the CAs in their chains, and the chains of its
// user-provided CAs.
func (c *cluster) firstExpiry(authorities ...*authority) (first time.Time) {
	for _, cert := range c.certificates {
		if cert.issuedCert != nil {
			first = earlier(first, cert.validUntil())
		}
	}
	for _, a := range authorities {
		first = earlier(first, earliestExpiry(a.providedCAChain))
		if a.desiredSigner != nil && a.isUserProvided {
			first = earlier(first, earliestExpiry(a.desiredSigner.chain()))
		}
	}
	return first
}

// stateOf classifies a certificate, and schedules a requeue for the time at which its state will change.
func (c *cluster) stateOf(cert *certificate) certState {
	if cert.issuedCert == nil {
		// cert-manager needs a few seconds to issue a certificate, so a recently requested one does not count as missing.
		waitingSince := c.Now
		if cert.live != nil {
			waitingSince = requestedAt(cert.live)
		}
		const gracePeriod = time.Minute
		if !c.NoCertManager && c.Now.Before(waitingSince.Add(gracePeriod)) {
			c.recheckAt(waitingSince.Add(gracePeriod))
			return certValid
		}
		return certMissing
	}
	due := renewalTime(cert)
	// A renewal may take a while. It counts as overdue after an hour, or after a tenth of the time between the renewal time
	// and the expiry if that is shorter.
	overdueAt := due.Add(min(time.Hour, cert.issuedCert.notAfter.Sub(due)/10))
	c.recheckAt(overdueAt)
	c.recheckAt(cert.issuedCert.notAfter)
	switch {
	case !c.Now.Before(cert.issuedCert.notAfter):
		return certExpired
	case !c.Now.Before(overdueAt):
		return certOverdue
	}
	return certValid
}

// requestedAt is when cert-manager last began to issue a certificate.
func requestedAt(live *certmanagerv1.Certificate) time.Time {
	if issuing := issuingCondition(live); issuing != nil && issuing.LastTransitionTime != nil {
		return issuing.LastTransitionTime.Time
	}
	return live.CreationTimestamp.Time
}

// issuingCondition returns the Issuing condition while cert-manager is issuing the certificate, and nil otherwise.
func issuingCondition(live *certmanagerv1.Certificate) *certmanagerv1.CertificateCondition {
	for i, condition := range live.Status.Conditions {
		if condition.Type == certmanagerv1.CertificateConditionIssuing && condition.Status == cmmeta.ConditionTrue {
			return &live.Status.Conditions[i]
		}
	}
	return nil
}

// renewalTime returns when cert-manager will renew a certificate. The renewal time in the Certificate's status is used only
// if that status describes the certificate that is in the Secret. Otherwise the time is computed from spec.renewBefore, or
// from cert-manager's default of renewing when a third of the lifetime is left.
func renewalTime(cert *certificate) time.Time {
	lifetime := cert.issuedCert.notAfter.Sub(cert.issuedCert.notBefore)
	if cert.live == nil {
		return cert.issuedCert.notAfter.Add(-lifetime / 3)
	}
	status := cert.live.Status
	if status.RenewalTime != nil && status.NotAfter != nil && status.NotAfter.Time.Equal(cert.issuedCert.notAfter) {
		return status.RenewalTime.Time
	}
	if before := cert.live.Spec.RenewBefore; before != nil && before.Duration > 0 && before.Duration < lifetime {
		return cert.issuedCert.notAfter.Add(-before.Duration)
	}
	return cert.issuedCert.notAfter.Add(-lifetime / 3)
}
