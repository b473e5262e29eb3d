package clustercerts

import (
	"crypto/x509"
	"slices"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"

	"github.com/sluice-kafka/sluice/internal/words"
)

// The user can name their own cert-manager issuer for the certificates that brokers present to clients. The CA behind that
// issuer may be in a vault or in another namespace, so the only way to learn that it was renewed is to request a new
// certificate. While that CA is due for renewal, the operator requests one broker's certificate again from time to time. Once
// a certificate arrives with a longer-lived chain, the certificates of the other brokers are requested again too.

// Limits of the time between two such requests. longestRetryExpired applies once the CA has expired.
const (
	shortestRetry       = time.Minute
	longestRetry        = day
	longestRetryExpired = 10 * time.Minute
)

// issuerRenewal returns the certificates to request again, and a warning, if a CA of the user's issuer is expiring.
func (c *cluster) issuerRenewal(trusted []*x509.Certificate) ([]*certmanagerv1.Certificate, Warning) {
	var expiring []*certificate
	var longestLived *certificate
	for _, cert := range c.certificates {
		if !cert.ofIssuer() || cert.found == nil {
			continue
		}
		if c.isLimitedByExpiringCA(cert) {
			expiring = append(expiring, cert)
		}
		if longestLived == nil || endOf(cert.chain).After(endOf(longestLived.chain)) {
			longestLived = cert
		}
	}
	if len(expiring) == 0 {
		return nil, Warning{}
	}
	first := slices.MinFunc(expiring, func(a, b *certificate) int { return a.end().Compare(b.end()) })
	ca := firstToExpire(first.chain)
	subject := "the CA " + subjectOf(ca) + " of " + c.issuer.Kind + " " + c.issuer.Name
	if first.isVerifiedBy(trusted) && len(c.unverified(trusted)) > 0 {
		return nil, c.expiryWarning(subject, ca.NotAfter, "Sluice requests new certificates once clients get the issuer's new CA, as the warning InvalidIssuer describes")
	}

	retry := nextRetry(ca, c.lastRequest(first))
	c.recheckAt(retry)
	var reissue []*certmanagerv1.Certificate
	for _, cert := range expiring {
		isBehind := cert.end().Before(endOf(longestLived.chain)) && c.lastRequest(cert).Before(c.lastRequest(longestLived))
		isRetried := cert == first && !c.Now.Before(retry)
		if (isBehind || isRetried) && cert.live != nil && !c.isBeingIssued(cert.live) {
			reissue = append(reissue, cert.live)
		}
	}
	return reissue, c.expiryWarning(subject, ca.NotAfter, c.renewalAdvice(first, ca, retry))
}

func (c *cluster) renewalAdvice(first *certificate, ca *x509.Certificate, retry time.Time) string {
	advice := "renew that CA"
	if slices.ContainsFunc(c.givenCAs(), ca.Equal) {
		advice += ", also in Secret " + c.issuer.CASecret
	}
	if first.live == nil || issuingCondition(first.live) != nil {
		return advice + ". Sluice is waiting for cert-manager to issue Certificate " + first.desired.Name
	}
	return advice + ". Sluice checks for a renewed CA at " + format(retry) + "; to check now, run " +
		words.Command("cmctl", "renew", first.desired.Name, "-n", c.Kafka.Namespace) + words.CutEnd(reportedBy(first.live), longest)
}

// nextRetry returns when to request the certificate again, given the time of the last request. Requests are most frequent at
// the two times when a renewal is most likely: just after the CA becomes due for renewal, which is when cert-manager renews a
// CA by default, and around the CA's expiry.
func nextRetry(ca *x509.Certificate, last time.Time) time.Time {
	if last.Before(dueAt(ca)) {
		return dueAt(ca)
	}
	wait := min(last.Sub(dueAt(ca)), ca.NotAfter.Sub(last)/4, longestRetry)
	if last.After(ca.NotAfter) {
		wait = min(last.Sub(ca.NotAfter)/4, longestRetryExpired)
	}
	return last.Add(max(wait, shortestRetry))
}
