package clustercerts

import (
	"crypto/x509"
	"encoding/pem"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/words"
)

// observeChains sets the chain of each certificate that was signed by the user's own cert-manager issuer, or by a cluster CA
// that the user provides. A CA that Sluice has generated needs no chain: it has no name constraints, and its expiry is
// tracked through its own Certificate.
func (c *cluster) observeChains(nodes *authority) {
	ofIssuer := c.issuerCAs()
	parsed := map[string][]*x509.Certificate{}
	for _, cert := range c.certificates {
		var trusted []*x509.Certificate
		switch {
		case cert.found == nil:
			continue
		case cert.ofIssuer():
			trusted = ofIssuer
		case cert.ofClusterCA && nodes.brought:
			trusted = nodes.chains()
		default:
			continue
		}
		_, rest := pem.Decode(c.data(cert.desired.Spec.SecretName, corev1.TLSCertKey))
		sent, ok := parsed[string(rest)]
		if !ok {
			sent = readCAs(rest)
			parsed[string(rest)] = sent
		}
		cert.chain = clientsChain(cert.found.signers[0], sent, trusted)
	}
}

// clientsChain returns the chain that a client would build, up to the first trusted root. For intermediate CAs, it prefers
// the certificates that the server sends (sent) to renewed ones in trusted, because many clients trust only the root and so
// depend on what is sent.
func clientsChain(from signer, sent, trusted []*x509.Certificate) []*x509.Certificate {
	roots := slices.DeleteFunc(latestFirst(trusted), func(ca *x509.Certificate) bool { return !isRoot(ca) })
	return chainFrom(from, slices.Concat(roots, latestFirst(sent), latestFirst(trusted)))
}

// end returns when clients begin to reject an issued certificate: when it or a CA in its chain expires.
func (cert *certificate) end() time.Time { return earlier(cert.found.notAfter, endOf(cert.chain)) }

// isLimitedByExpiringCA reports whether a CA in a certificate's chain is due for renewal and expires no later than the
// certificate. cert-manager signs certificates that outlive their CA, and does not issue them again when the CA is renewed
// (https://github.com/cert-manager/cert-manager/issues/5864).
func (c *cluster) isLimitedByExpiringCA(cert *certificate) bool {
	ca := firstToExpire(cert.chain)
	return ca != nil && !cert.found.notAfter.Before(ca.NotAfter) && c.isDue(ca)
}

// dueAt returns when a CA is due for renewal: 30 days before it expires, or after two thirds of its lifetime if that is
// later.
func dueAt(ca *x509.Certificate) time.Time {
	return ca.NotAfter.Add(-min(30*day, ca.NotAfter.Sub(ca.NotBefore)/3))
}

func (c *cluster) isDue(ca *x509.Certificate) bool {
	c.recheckAt(dueAt(ca))
	c.recheckAt(ca.NotAfter)
	return !c.Now.Before(dueAt(ca))
}

// expiryWarning says that a CA expires soon, or has expired.
func (c *cluster) expiryWarning(subject string, end time.Time, fix string) Warning {
	if c.Now.Before(end) {
		return Warning{"CertificateNotRenewed", subject + " expires at " + format(end) + ", and connections will then be refused: " + fix}
	}
	return Warning{"CertificateExpired", subject + " expired at " + format(end) + ", and connections are refused: " + fix}
}

// staleChainWarning warns if a certificate is still served with an expiring CA, although the user has renewed or replaced
// that CA.
func (c *cluster) staleChainWarning(nodes *authority) Warning {
	for _, cert := range c.certificates {
		if cert.ofClusterCA && c.isLimitedByExpiringCA(cert) && cert.end().Before(endOf(nodes.usersChain)) {
			return c.expiryWarning("the previous CA certificate in Secret "+cert.desired.Spec.SecretName, cert.end(),
				"if the certificate is not issued again within minutes, check that cert-manager runs")
		}
	}
	return Warning{}
}

// unverified returns the names of the Secrets with certificates of the user's own issuer that none of the trusted CAs
// verifies.
func (c *cluster) unverified(trusted []*x509.Certificate) []string {
	return c.issuedSecrets(func(cert *certificate) bool { return !cert.isVerifiedBy(trusted) })
}

// refused returns the names of the Secrets with certificates of the user's own issuer that clients refuse for any reason.
func (c *cluster) refused(trusted []*x509.Certificate) []string {
	return c.issuedSecrets(func(cert *certificate) bool {
		expiredCA := len(cert.chain) > 0 && !c.Now.Before(endOf(cert.chain))
		return !cert.isVerifiedBy(trusted) || expiredCA || cert.violatesConstraints
	})
}

// isVerifiedBy reports whether one of the trusted CAs verifies the certificate. It also returns true while the trusted CAs
// are not known.
func (cert *certificate) isVerifiedBy(trusted []*x509.Certificate) bool {
	return len(trusted) == 0 || slices.ContainsFunc(cert.found.signers, func(s signer) bool { return slices.ContainsFunc(trusted, s.is) })
}

// issuedSecrets returns the names of the Secrets in which a certificate of the user's own issuer meets a condition.
func (c *cluster) issuedSecrets(condition func(*certificate) bool) []string {
	var secrets []string
	for _, cert := range c.certificates {
		if cert.ofIssuer() && cert.found != nil && condition(cert) {
			secrets = append(secrets, cert.desired.Spec.SecretName)
		}
	}
	return secrets
}

// subjectOf names a CA in a message.
func subjectOf(ca *x509.Certificate) string {
	return `"` + words.CutEnd(words.Printable(ca.Subject.String()), longest/3) + `"`
}
