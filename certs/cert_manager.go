package certs

import (
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/tlskeys"
)

// readCertManagerCertificate returns the certificate, key and CAs that cert-manager wrote to the Secret. It returns nil if the
// Secret does not exist yet, and an error if API servers would refuse the certificate.
func (r *reconciler) readCertManagerCertificate(ctx context.Context, secret *corev1.Secret) (*servingCertificate, error) {
	if secret == nil {
		r.logger(ctx).Info("Waiting for cert-manager to issue the serving certificate; `kubectl describe certificate` in this namespace shows the reason",
			"secret", r.secretKey())
		return nil, nil
	}
	cert, err := parseServingCertificate(secret.Data)
	if err != nil {
		return nil, fmt.Errorf("reading the certificate that cert-manager issued in Secret %s: %w", r.secretKey(), err)
	}
	if len(cert.cas) == 0 {
		cert.cas = []*x509.Certificate{substituteCA(cert, r.Clock.Now())}
	}
	// Serve the certificate that cert-manager issued only if API servers would accept it.
	if err := checkUsable(cert, r.Hosts, r.Clock.Now()); err != nil {
		return nil, fmt.Errorf("not serving the certificate of cert-manager in Secret %s, because API servers would refuse it: %w", r.secretKey(), err)
	}
	if first := cert.limiting(); r.Clock.Now().After(tlskeys.OverdueAt(first)) {
		r.logger(ctx).Error(nil, "The serving certificate or its CA is overdue for renewal, and admission fails once it has expired: "+reissueAdvice,
			"secret", r.secretKey(), "subject", first.Subject.String(), "notAfter", first.NotAfter.UTC())
	}
	return cert, nil
}

const reissueAdvice = "make sure that cert-manager runs and that its issuer has a renewed CA, and then delete the Secret to have it issued again"

// substituteCA returns the certificate to put in the webhooks' caBundle if the issuer provides no ca.crt. That is the last
// certificate in the chain that verifies the leaf, or else the leaf itself. This works because Go, and therefore the API
// server, accepts any certificate as a root.
//
// An empty caBundle would not work: the API server would then use the system's roots, and no public CA issues a certificate for
// the name of a Service.
func substituteCA(cert *servingCertificate, now time.Time) *x509.Certificate {
	for _, der := range slices.Backward(cert.certificate.Certificate[1:]) {
		ca, err := x509.ParseCertificate(der)
		if err == nil && (&servingCertificate{certificate: cert.certificate, cas: []*x509.Certificate{ca}}).verify(now) == nil {
			return ca
		}
	}
	return cert.leaf()
}

// checkUsable returns an error if API servers would reject a certificate from cert-manager. The check is needed because issuers
// do not always issue what the Certificate resource asks for. It is enough if the certificate is valid for one of the hosts,
// because the operator does not know which host the API servers call.
func checkUsable(cert *servingCertificate, hosts []string, now time.Time) error {
	if ca := cert.limiting(); ca != cert.leaf() && cert.isExpired(now) {
		return fmt.Errorf("its CA %q expired at %s: %s", ca.Subject, ca.NotAfter.UTC().Format(time.RFC3339), reissueAdvice)
	}
	if err := cert.verify(now); err != nil {
		return fmt.Errorf("it was not issued by the CA in %s: %w; check which CA its issuer returns", caCertKey, err)
	}
	covered := slices.ContainsFunc(hosts, func(h string) bool { return cert.leaf().VerifyHostname(h) == nil })
	if !covered && len(hosts) > 0 {
		return fmt.Errorf("it is valid for [%s], not for %s; check dnsNames and ipAddresses of the Certificate, and what its issuer allows",
			strings.Join(cert.hosts(), ", "), strings.Join(hosts, " or "))
	}
	return nil
}
