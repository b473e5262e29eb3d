package certs

import (
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// readCertManagerPair returns the certificate, key and CAs that cert-manager wrote to the Secret. It returns nil if the Secret
// does not exist yet, and an error if API servers would refuse the certificate.
func (r *reconciler) readCertManagerPair(ctx context.Context, secret *corev1.Secret) (*pair, error) {
	if secret == nil {
		r.logger(ctx).Info("Waiting for cert-manager to issue the serving certificate; `kubectl describe certificate` in this namespace shows the reason",
			"secret", r.secretKey())
		return nil, nil
	}
	p, err := parsePair(secret.Data)
	if err != nil {
		return nil, fmt.Errorf("reading the certificate of cert-manager in Secret %s: %w", r.secretKey(), err)
	}
	if len(p.cas) == 0 {
		p.cas = []*x509.Certificate{topOfChain(p, r.Clock.Now())}
	}
	if err := checkUsable(p, r.Hosts, r.Clock.Now()); err != nil {
		return nil, fmt.Errorf("not serving the certificate of cert-manager in Secret %s, because API servers would refuse it: %w", r.secretKey(), err)
	}
	return p, nil
}

// topOfChain returns a substitute for the CA if the issuer provides no ca.crt: the last certificate in the chain that
// verifies the leaf, or else the leaf itself. This works because Go, and therefore the API server, accepts any certificate
// as a root. The system's roots are no alternative: they are used only without a caBundle, and no public CA signs the name
// of a Service.
func topOfChain(p *pair, now time.Time) *x509.Certificate {
	for _, der := range slices.Backward(p.certificate.Certificate[1:]) {
		ca, err := x509.ParseCertificate(der)
		if err == nil && (&pair{certificate: p.certificate, cas: []*x509.Certificate{ca}}).verify(now) == nil {
			return ca
		}
	}
	return p.leaf()
}

// checkUsable returns an error if API servers would reject a certificate from cert-manager, whose issuers do not always issue
// what the Certificate resource asks for. The certificate needs to be valid for only one of the hosts, because it is not known
// which host the API servers use.
func checkUsable(p *pair, hosts []string, now time.Time) error {
	if err := p.verify(now); err != nil {
		return fmt.Errorf("it was not issued by the CA in %s: %w; check which CA its issuer returns", keyCA, err)
	}
	covered := slices.ContainsFunc(hosts, func(h string) bool { return p.leaf().VerifyHostname(h) == nil })
	if !covered && len(hosts) > 0 {
		return fmt.Errorf("it is valid for [%s], not for %s; check dnsNames and ipAddresses of the Certificate, and what its issuer allows",
			strings.Join(p.hosts(), ", "), strings.Join(hosts, " or "))
	}
	return nil
}
