package clustercerts

import (
	"crypto/x509"
	"encoding/pem"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/words"
)

// observeChains sets the chain of each certificate that the user's issuer or the user's CA signed. A generated CA needs no
// chain: it has no name constraints, and its expiry is tracked through its own Certificate.
func (c *cluster) observeChains(nodes *authority) {
	ofIssuer := c.issuerCAs()
	parsed := map[string][]*x509.Certificate{}
	for _, one := range c.certificates {
		var trusted []*x509.Certificate
		switch {
		case one.found == nil:
			continue
		case one.ofIssuer():
			trusted = ofIssuer
		case one.ofClusterCA && nodes.brought:
			trusted = nodes.chains()
		default:
			continue
		}
		_, rest := pem.Decode(c.data(one.desired.Spec.SecretName, corev1.TLSCertKey))
		sent, ok := parsed[string(rest)]
		if !ok {
			sent = cas(rest)
			parsed[string(rest)] = sent
		}
		one.chain = clientsChain(one.found.signers[0], sent, trusted)
	}
}

// clientsChain returns the chain that a client would build, up to the first trusted root. Below the root, the CAs that the
// server sends take precedence over renewed CAs that are published, because many clients have only the root.
func clientsChain(from signer, sent, trusted []*x509.Certificate) []*x509.Certificate {
	roots := slices.DeleteFunc(latestFirst(trusted), func(ca *x509.Certificate) bool { return !isRoot(ca) })
	return chainFrom(from, slices.Concat(roots, latestFirst(sent), latestFirst(trusted)))
}

// end returns when clients begin to reject an issued certificate: when it or a CA in its chain expires.
func (one *certificate) end() time.Time { return earlier(one.found.notAfter, endOf(one.chain)) }

// isCutShort reports whether a CA in a certificate's chain is due for renewal and expires no later than the certificate.
// cert-manager signs certificates that outlive their CA, and does not issue them again when the CA is renewed
// (https://github.com/cert-manager/cert-manager/issues/5864).
func (c *cluster) isCutShort(one *certificate) bool {
	ca := firstToExpire(one.chain)
	return ca != nil && !one.found.notAfter.Before(ca.NotAfter) && c.isDue(ca)
}

// dueAt is when the user should have renewed a CA.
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
	for _, one := range c.certificates {
		if one.ofClusterCA && c.isCutShort(one) && one.end().Before(endOf(nodes.usersChain)) {
			return c.expiryWarning("the previous CA certificate in Secret "+one.desired.Spec.SecretName, one.end(),
				"if the certificate is not issued again within minutes, check that cert-manager runs")
		}
	}
	return Warning{}
}

// unverified are the Secrets with certificates of the user's own issuer that none of the trusted CAs verifies.
func (c *cluster) unverified(trusted []*x509.Certificate) []string {
	return c.issuedSecrets(func(one *certificate) bool { return !one.isVerifiedBy(trusted) })
}

// refused are the Secrets with certificates of the user's own issuer that clients refuse for any reason.
func (c *cluster) refused(trusted []*x509.Certificate) []string {
	return c.issuedSecrets(func(one *certificate) bool {
		expiredCA := len(one.chain) > 0 && !c.Now.Before(endOf(one.chain))
		return !one.isVerifiedBy(trusted) || expiredCA || one.violatesConstraints
	})
}

// isVerifiedBy reports whether one of the trusted CAs verifies the certificate. It also returns true while the trusted CAs
// are not known.
func (one *certificate) isVerifiedBy(trusted []*x509.Certificate) bool {
	return len(trusted) == 0 || slices.ContainsFunc(one.found.signers, func(s signer) bool { return slices.ContainsFunc(trusted, s.is) })
}

// issuedSecrets are the Secrets in which a certificate of the user's own issuer meets a condition.
func (c *cluster) issuedSecrets(condition func(*certificate) bool) []string {
	var secrets []string
	for _, one := range c.certificates {
		if one.ofIssuer() && one.found != nil && condition(one) {
			secrets = append(secrets, one.desired.Spec.SecretName)
		}
	}
	return secrets
}

// subjectOf names a CA in a message.
func subjectOf(ca *x509.Certificate) string {
	return `"` + words.CutEnd(words.Printable(ca.Subject.String()), longest/3) + `"`
}
