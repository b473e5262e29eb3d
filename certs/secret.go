package certs

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	cmmeta "github.com/cert-manager/cert-manager/pkg/apis/meta/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/internal/tlskeys"
)

// cert-manager records the issuer of a certificate in annotationIssuer on the Secret. Sluice sets that annotation to
// issuerSelf, which is not a valid Kubernetes name and so matches no real issuer. Therefore, if cert-manager takes over the
// Secret, it sees a different issuer and issues a new certificate immediately, instead of keeping the old certificate until its
// renewal (SecretIssuerAnnotationsMismatch in cert-manager's internal/controller/certificates/policies/checks.go).
const (
	annotationIssuer = "cert-manager.io/issuer-name"
	issuerSelf       = "Sluice (self-signed)"
)

// ensureCertificate returns the certificate in the Secret. In self-signed mode it first
// issues a new one if it is missing, invalid or has to be renewed. In cert-manager mode it
// returns nil until cert-manager has written the Secret.
//
// If several replicas write the Secret, one of them succeeds. The others get an
// AlreadyExists or Conflict error, and use its certificate when they try again.
func (r *reconciler) ensureCertificate(ctx context.Context) (*pair, error) {
	secret, err := r.readSecret(ctx)
	if err != nil {
		return nil, err
	}
	if r.Mode == ModeCertManager {
		return r.readCertManagerPair(ctx, secret)
	}
	due, current := checkRenewal(secret, r.Hosts, r.Clock.Now())
	if !due.due() {
		return current, nil
	}
	return r.renew(ctx, secret, due, current)
}

// readSecret returns nil if the Secret does not exist. It does not use a cache, which might
// be outdated.
func (r *reconciler) readSecret(ctx context.Context) (*corev1.Secret, error) {
	secret := &corev1.Secret{}
	err := r.reader.Get(ctx, r.secretKey(), secret)
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading Secret %s with the serving certificate: %w", r.secretKey(), err)
	}
	return secret, nil
}

func (r *reconciler) renew(ctx context.Context, old *corev1.Secret, due renewal, current *pair) (*pair, error) {
	hosts := hostsFor(due, current, r.Hosts)
	r.logger(ctx).Info("Renewing the serving certificate", "secret", r.secretKey(), "reason", due.reason, "hosts", hosts)
	fresh, err := issue(r.Clock.Now(), hosts, r.Validity)
	if err != nil {
		return nil, err
	}
	data := map[string][]byte{
		corev1.TLSCertKey:       fresh.cert,
		corev1.TLSPrivateKeyKey: fresh.key,
		keyCA:                   fresh.ca,
	}
	p, err := parsePair(data)
	if err != nil {
		return nil, fmt.Errorf("reading the new certificate: %w", err)
	}
	if old == nil {
		secret := &corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{
				Namespace:   r.Namespace,
				Name:        r.SecretName,
				Labels:      map[string]string{"app.kubernetes.io/managed-by": "sluice"},
				Annotations: map[string]string{annotationIssuer: issuerSelf},
			},
			Type: corev1.SecretTypeTLS,
			Data: data,
		}
		if err := r.writer.Create(ctx, secret, fieldOwner); err != nil {
			return nil, fmt.Errorf("creating Secret %s: %w", r.secretKey(), err)
		}
		return p, nil
	}
	// The update carries the resource version that was read, so it fails if another replica wrote first. The Secret's type
	// is immutable and stays as it is, which is fine because every type can hold these keys.
	secret := old.DeepCopy()
	secret.Data = data
	metav1.SetMetaDataAnnotation(&secret.ObjectMeta, annotationIssuer, issuerSelf)
	if err := r.writer.Update(ctx, secret, fieldOwner); err != nil {
		return nil, fmt.Errorf("updating Secret %s: %w", r.secretKey(), err)
	}
	return p, nil
}

func (r *reconciler) secretKey() client.ObjectKey {
	return client.ObjectKey{Namespace: r.Namespace, Name: r.SecretName}
}

// keyCA is the key of the CAs in the Secret. It is the same in both modes, so that you can
// switch between them.
const keyCA = cmmeta.TLSCAKey

// fingerprint identifies a certificate.
type fingerprint [sha256.Size]byte

func fingerprintOf(c *x509.Certificate) fingerprint { return sha256.Sum256(c.Raw) }

// pair is a serving certificate with its key and the CAs that verify it.
type pair struct {
	// certificate is the chain and the key; its Leaf is set.
	certificate tls.Certificate
	// cas are published in the caBundle. A pair that is served has at least one.
	cas []*x509.Certificate
}

func (p *pair) leaf() *x509.Certificate { return p.certificate.Leaf }

// same reports whether two pairs have the same certificate and CAs, or are both nil.
func (p *pair) same(other *pair) bool {
	if p == nil || other == nil {
		return p == other
	}
	return p.leaf().Equal(other.leaf()) && bundleOf(p.cas...).equal(bundleOf(other.cas...))
}

// verify returns why an API server with these CAs would not trust the certificate. It does
// not check whether the certificate has expired.
func (p *pair) verify(now time.Time) error {
	roots, between := x509.NewCertPool(), x509.NewCertPool()
	for _, ca := range p.cas {
		roots.AddCert(ca)
	}
	for _, der := range p.certificate.Certificate[1:] {
		ca, err := x509.ParseCertificate(der)
		if err != nil {
			return fmt.Errorf("reading the chain in %s: %w", corev1.TLSCertKey, err)
		}
		between.AddCert(ca)
	}
	at := now
	if at.Before(p.leaf().NotBefore) {
		at = p.leaf().NotBefore
	} else if at.After(p.leaf().NotAfter) {
		at = p.leaf().NotAfter
	}
	_, err := p.leaf().Verify(x509.VerifyOptions{
		Roots:         roots,
		Intermediates: between,
		CurrentTime:   at,
		KeyUsages:     []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	})
	return err
}

func (p *pair) expired(now time.Time) bool { return now.After(p.leaf().NotAfter) }

// hosts returns the sorted hosts of the certificate.
func (p *pair) hosts() []string {
	hosts := slices.Clone(p.leaf().DNSNames)
	for _, ip := range p.leaf().IPAddresses {
		hosts = append(hosts, ip.String())
	}
	slices.Sort(hosts)
	return hosts
}

// parsePair reads the data of the Secret.
func parsePair(data map[string][]byte) (*pair, error) {
	for _, key := range []string{corev1.TLSCertKey, corev1.TLSPrivateKeyKey} {
		if len(data[key]) == 0 {
			return nil, fmt.Errorf("key %s is missing or empty", key)
		}
	}
	certificate, err := tlskeys.Read(data[corev1.TLSCertKey], data[corev1.TLSPrivateKeyKey])
	if err != nil {
		return nil, fmt.Errorf("reading %s with %s: %w", corev1.TLSCertKey, corev1.TLSPrivateKeyKey, err)
	}
	if certificate.Leaf == nil {
		if certificate.Leaf, err = x509.ParseCertificate(certificate.Certificate[0]); err != nil {
			return nil, fmt.Errorf("reading %s: %w", corev1.TLSCertKey, err)
		}
	}
	cas, clean := parseBundle(data[keyCA])
	if !clean {
		return nil, fmt.Errorf("key %s contains data other than PEM certificates", keyCA)
	}
	return &pair{certificate: *certificate, cas: cas}, nil
}
