package clustercerts

import (
	"crypto/x509"
	"encoding/pem"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/tlskeys"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file checks the chains that nodes serve, as a client would: does a trusted CA verify the certificate, and does a CA
// in the chain expire soon? That matters for CAs that Sluice does not manage: a cluster CA that the user provides, and the
// CAs of a custom issuer, which is a cert-manager issuer that the user has named in the Kafka.

// observeChains sets the chain of each certificate that was signed by the custom issuer or by a user-provided cluster CA. A
// CA that Sluice has generated needs no chain: it has no name constraints, and its expiry is tracked through its own
// Certificate.
func (c *cluster) observeChains(clusterCA *authority) {
	issuerCAs := c.customIssuerCAs()
	parsedByPEM := map[string][]*x509.Certificate{}
	for _, cert := range c.certificates {
		var trusted []*x509.Certificate
		switch {
		case cert.issuedCert == nil:
			continue
		case cert.isFromCustomIssuer():
			trusted = issuerCAs
		case cert.isFromClusterCA && clusterCA.isUserProvided:
			trusted = clusterCA.signerChains()
		default:
			continue
		}
		_, intermediatesPEM := pem.Decode(c.secretData(cert.desired.Spec.SecretName, corev1.TLSCertKey))
		sent, ok := parsedByPEM[string(intermediatesPEM)]
		if !ok {
			sent = readCAs(intermediatesPEM)
			parsedByPEM[string(intermediatesPEM)] = sent
		}
		// The first signer is the CA that signed the certificate itself. The others signed its intermediate CAs.
		cert.chain = buildChainAsClient(cert.issuedCert.chainSigners[0], sent, trusted)
	}
}

// buildChainAsClient returns the chain that a client would build, up to the first trusted root. sent lists the intermediate
// CAs that the server sends. They take precedence over renewed versions in trusted, because many clients trust only the root
// and so depend on the intermediates that the server sends.
func buildChainAsClient(firstSigner tlskeys.Signer, sent, trusted []*x509.Certificate) []*x509.Certificate {
	roots := slices.DeleteFunc(tlskeys.LatestExpiryFirst(trusted), func(ca *x509.Certificate) bool { return !tlskeys.IsRoot(ca) })
	return tlskeys.ChainFrom(firstSigner, slices.Concat(roots, tlskeys.LatestExpiryFirst(sent), tlskeys.LatestExpiryFirst(trusted)))
}

// validUntil returns when clients begin to reject a certificate: when the certificate or a CA in its chain expires.
func (cert *certificate) validUntil() time.Time {
	return earlier(cert.issuedCert.notAfter, earliestExpiry(cert.chain))
}

// isLimitedByExpiringCA reports whether a CA in a certificate's chain is due for renewal and expires no later than the
// certificate. cert-manager signs certificates that outlive their CA, and does not issue them again when the CA is renewed
// (https://github.com/cert-manager/cert-manager/issues/5864).
func (c *cluster) isLimitedByExpiringCA(cert *certificate) bool {
	ca := tlskeys.FirstToExpire(cert.chain)
	return ca != nil && !cert.issuedCert.notAfter.Before(ca.NotAfter) && c.isDueForRenewal(ca)
}

// renewalDueAt returns when a CA is due for renewal: 30 days before it expires, or after two thirds of its lifetime if that is
// later.
func renewalDueAt(ca *x509.Certificate) time.Time {
	return ca.NotAfter.Add(-min(30*day, ca.NotAfter.Sub(ca.NotBefore)/3))
}

func (c *cluster) isDueForRenewal(ca *x509.Certificate) bool {
	c.recheckAt(renewalDueAt(ca))
	c.recheckAt(ca.NotAfter)
	return !c.Now.Before(renewalDueAt(ca))
}

// expiryWarning says that a CA expires soon, or has expired.
func (c *cluster) expiryWarning(subject string, expiry time.Time, fix string) Warning {
	if c.Now.Before(expiry) {
		return Warning{"CertificateNotRenewed",
			subject + " expires at " + formatTime(expiry) + ", and connections will then be refused: " + fix}
	}
	return Warning{"CertificateExpired", subject + " expired at " + formatTime(expiry) + ", and connections are refused: " + fix}
}

// previousCAExpiryWarning warns if a certificate is still served with an expiring CA, although the user has renewed or replaced
// that CA.
func (c *cluster) previousCAExpiryWarning(clusterCA *authority) Warning {
	for _, cert := range c.certificates {
		if cert.isFromClusterCA && c.isLimitedByExpiringCA(cert) && cert.validUntil().Before(earliestExpiry(clusterCA.providedCAChain)) {
			return c.expiryWarning("the previous CA certificate in Secret "+cert.desired.Spec.SecretName, cert.validUntil(),
				"if the certificate is not issued again within minutes, check that cert-manager runs")
		}
	}
	return Warning{}
}

// secretsWithUntrustedIssuer returns the names of the Secrets whose certificate is from the custom issuer and is not verified
// by any of the trusted CAs.
func (c *cluster) secretsWithUntrustedIssuer(trusted []*x509.Certificate) []string {
	return c.customIssuerSecrets(func(cert *certificate) bool { return !cert.isTrustedOrTrustUnknown(trusted) })
}

// secretsRejectedByClients returns the names of the Secrets whose certificate is from the custom issuer and is rejected by
// clients: no trusted CA verifies it, a CA in its chain has expired, or it violates name constraints.
func (c *cluster) secretsRejectedByClients(trusted []*x509.Certificate) []string {
	return c.customIssuerSecrets(func(cert *certificate) bool {
		expiredCA := len(cert.chain) > 0 && !c.Now.Before(earliestExpiry(cert.chain))
		return !cert.isTrustedOrTrustUnknown(trusted) || expiredCA || cert.violatesConstraints
	})
}

// isTrustedOrTrustUnknown reports whether one of the trusted CAs verifies the certificate, or the trusted CAs are not known yet.
func (cert *certificate) isTrustedOrTrustUnknown(trusted []*x509.Certificate) bool {
	return len(trusted) == 0 ||
		slices.ContainsFunc(cert.issuedCert.chainSigners, func(s tlskeys.Signer) bool { return slices.ContainsFunc(trusted, s.Matches) })
}

// customIssuerSecrets returns the names of the Secrets with a certificate of the custom issuer for which matches returns
// true.
func (c *cluster) customIssuerSecrets(matches func(*certificate) bool) []string {
	var secrets []string
	for _, cert := range c.certificates {
		if cert.isFromCustomIssuer() && cert.issuedCert != nil && matches(cert) {
			secrets = append(secrets, cert.desired.Spec.SecretName)
		}
	}
	return secrets
}

// formatSubject names a CA in a message.
func formatSubject(ca *x509.Certificate) string {
	return `"` + words.CutEnd(words.Printable(ca.Subject.String()), maxMessageLength/3) + `"`
}
