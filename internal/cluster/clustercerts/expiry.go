package clustercerts

import (
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	cmmeta "github.com/cert-manager/cert-manager/pkg/apis/meta/v1"
)

// state classifies a certificate as valid, missing, overdue for renewal, or expired.
type state int

const (
	valid state = iota
	missing
	notRenewed
	expired
)

// affected summarizes the certificates that are in the same state, for use in a warning.
type affected struct {
	secrets []string
	// first is the earliest expiry among the certificates.
	first time.Time
	// issuer names the issuer of the certificate in secrets[0].
	issuer string
	// reported is cert-manager's error message for one of the certificates.
	reported string
	// quoted is how many characters of cert-manager's message a warning keeps at least when it has to be shortened.
	quoted int
}

func (c *cluster) byState() map[state]*affected {
	states := map[state]*affected{valid: {}, missing: {}, notRenewed: {}, expired: {}}
	for _, cert := range c.certificates {
		state := c.stateOf(cert)
		in := states[state]
		if len(in.secrets) == 0 {
			in.issuer = cert.desired.Spec.IssuerRef.Kind + " " + cert.desired.Spec.IssuerRef.Name
		}
		in.secrets = append(in.secrets, cert.desired.Spec.SecretName)
		if cert.found != nil && (in.first.IsZero() || cert.found.notAfter.Before(in.first)) {
			in.first = cert.found.notAfter
		}
		if in.reported == "" && cert.live != nil && state != valid {
			in.reported = reportedBy(cert.live)
		}
	}
	return states
}

func (c *cluster) firstExpiry(authorities ...*authority) (first time.Time) {
	for _, cert := range c.certificates {
		if cert.found != nil {
			first = earlier(first, cert.end())
		}
	}
	for _, a := range authorities {
		first = earlier(first, endOf(a.usersChain))
		if a.next != nil && a.brought {
			first = earlier(first, endOf(a.next.chain()))
		}
	}
	return first
}

// stateOf classifies a certificate, and schedules another decision for when the result will change.
func (c *cluster) stateOf(cert *certificate) state {
	if cert.found == nil {
		// cert-manager needs a few seconds to issue a certificate, so a recently requested one does not count as missing.
		waitingSince := c.Now
		if cert.live != nil {
			waitingSince = requestedAt(cert.live)
		}
		const patience = time.Minute
		if !c.NoCertManager && c.Now.Before(waitingSince.Add(patience)) {
			c.recheckAt(waitingSince.Add(patience))
			return valid
		}
		return missing
	}
	due := renewalTime(cert)
	// A renewal may take a while. It counts as overdue after an hour, or sooner if the certificate is about to expire.
	late := due.Add(min(time.Hour, cert.found.notAfter.Sub(due)/10))
	c.recheckAt(late)
	c.recheckAt(cert.found.notAfter)
	switch {
	case !c.Now.Before(cert.found.notAfter):
		return expired
	case !c.Now.Before(late):
		return notRenewed
	}
	return valid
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
// if that status describes the certificate that is in the Secret.
func renewalTime(cert *certificate) time.Time {
	lifetime := cert.found.notAfter.Sub(cert.found.notBefore)
	if cert.live == nil {
		return cert.found.notAfter.Add(-lifetime / 3)
	}
	status := cert.live.Status
	if status.RenewalTime != nil && status.NotAfter != nil && status.NotAfter.Time.Equal(cert.found.notAfter) {
		return status.RenewalTime.Time
	}
	if before := cert.live.Spec.RenewBefore; before != nil && before.Duration > 0 && before.Duration < lifetime {
		return cert.found.notAfter.Add(-before.Duration)
	}
	return cert.found.notAfter.Add(-lifetime / 3)
}
