package clustercerts

import (
	"crypto/x509"
	"slices"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/tlskeys"
	"github.com/sluice-kafka/sluice/internal/words"
)

// The user can name a custom cert-manager issuer for the certificates that brokers present to clients. The CA behind that
// issuer may be in a vault or in another namespace, so the only way to learn that the CA was renewed is to request a new
// certificate. While the CA is due for renewal, the operator therefore picks the broker certificate that expires first, called
// the probe, and has it reissued from time to time. Once a reissued probe has a longer-lived CA chain, the certificates of the
// other brokers are reissued too.

// Limits on the time between two requests for the probe.
const (
	minRetryInterval            = time.Minute
	maxRetryInterval            = day
	maxRetryIntervalAfterExpiry = 10 * time.Minute
)

// checkIssuerCAExpiry returns the certificates to request again, and a warning, if a CA of the custom issuer is expiring.
// trusted lists the CAs that clients trust.
func (c *cluster) checkIssuerCAExpiry(trusted []*x509.Certificate) ([]*certmanagerv1.Certificate, Warning) {
	var expiring []*certificate
	var longestLived *certificate
	for _, cert := range c.certificates {
		if !cert.isFromCustomIssuer() || cert.issuedCert == nil {
			continue
		}
		if c.isLimitedByExpiringCA(cert) {
			expiring = append(expiring, cert)
		}
		if longestLived == nil || earliestExpiry(cert.chain).After(earliestExpiry(longestLived.chain)) {
			longestLived = cert
		}
	}
	if len(expiring) == 0 {
		return nil, Warning{}
	}
	// The probe is the certificate that stops being valid first. validUntil is the earliest expiry of a certificate and of the
	// CAs in its chain. probe.chain has only these CAs, and not the probe itself.
	probe := slices.MinFunc(expiring, func(a, b *certificate) int { return a.validUntil().Compare(b.validUntil()) })
	ca := tlskeys.FirstToExpire(probe.chain)
	subject := "the CA " + formatSubject(ca) + " of " + c.customIssuer.Kind + " " + c.customIssuer.Name
	// If clients accept the probe but reject another broker's certificate, the issuer has switched to a CA that clients do
	// not have. Requesting the probe again would make them reject the probe too.
	if probe.isTrustedOrTrustUnknown(trusted) && len(c.secretsWithUntrustedIssuer(trusted)) > 0 {
		return nil, c.expiryWarning(subject, ca.NotAfter,
			"put the issuer's new CA into a Secret, and name that Secret in the annotation "+apiv1.AnnotationClusterIssuerCA+
				". Sluice then publishes that CA to clients, and requests new certificates")
	}

	retryAt := nextRetry(ca, c.lastRequestTime(probe))
	c.recheckAt(retryAt)
	var reissue []*certmanagerv1.Certificate
	for _, cert := range expiring {
		// The certificate has an older chain if another certificate was requested later and came with a longer-lived chain.
		hasOlderChain := cert.validUntil().Before(earliestExpiry(longestLived.chain)) &&
			c.lastRequestTime(cert).Before(c.lastRequestTime(longestLived))
		isProbeDue := cert == probe && !c.Now.Before(retryAt)
		if (hasOlderChain || isProbeDue) && cert.live != nil && !c.isBeingIssued(cert.live) {
			reissue = append(reissue, cert.live)
		}
	}
	return reissue, c.expiryWarning(subject, ca.NotAfter, c.describeRenewalFix(probe, ca, retryAt))
}

func (c *cluster) describeRenewalFix(probe *certificate, ca *x509.Certificate, retryAt time.Time) string {
	advice := "renew that CA"
	if slices.ContainsFunc(c.configuredIssuerCAs(), ca.Equal) {
		advice += ", also in Secret " + c.customIssuer.CASecret
	}
	if probe.live == nil || issuingCondition(probe.live) != nil {
		return advice + ". Sluice is waiting for cert-manager to issue Certificate " + probe.desired.Name
	}
	return advice + ". Sluice checks for a renewed CA at " + formatTime(retryAt) + "; to check now, run " +
		words.Command("cmctl", "renew", probe.desired.Name, "-n", c.Kafka.Namespace) +
		words.CutEnd(describeCertManagerError(probe.live), maxMessageLength)
}

// nextRetry returns when to request the probe again. Requests are most frequent at the two times when a renewal of the CA is
// most likely: just after the CA becomes due for renewal, which is when cert-manager renews a CA by default, and around the
// CA's expiry.
//
// For example, once the CA is due, the waits double from one minute up to a day. They then shrink to a quarter of the time
// until the expiry. After the expiry, they grow again up to ten minutes.
func nextRetry(ca *x509.Certificate, lastRequest time.Time) time.Time {
	if lastRequest.Before(renewalDueAt(ca)) {
		return renewalDueAt(ca)
	}
	wait := min(lastRequest.Sub(renewalDueAt(ca)), ca.NotAfter.Sub(lastRequest)/4, maxRetryInterval)
	if lastRequest.After(ca.NotAfter) {
		wait = min(lastRequest.Sub(ca.NotAfter)/4, maxRetryIntervalAfterExpiry)
	}
	return lastRequest.Add(max(wait, minRetryInterval))
}
