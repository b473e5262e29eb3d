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

// This file reads and writes the Secret with the operator's webhook certificate. All replicas of the operator share that
// Secret.

// Sluice annotates a self-signed Secret so that cert-manager replaces the certificate immediately if it ever takes over the
// Secret, instead of waiting for the renewal. cert-manager reissues a certificate if the annotation names another issuer
// (SecretIssuerAnnotationsMismatch in cert-manager's internal/controller/certificates/policies/checks.go). selfSignedIssuerName
// is not a valid Kubernetes name, so it never matches a real issuer.
const (
	annotationIssuer     = "cert-manager.io/issuer-name"
	selfSignedIssuerName = "Sluice (self-signed)"
)

// ensureCertificate returns the certificate in the Secret. In self-signed mode, it first issues a new certificate if the stored
// certificate is missing, invalid or due for renewal. In cert-manager mode, it returns nil until cert-manager has written the
// Secret.
//
// If several replicas write the Secret at once, only one of them succeeds. The others get an AlreadyExists or Conflict error,
// and use the winner's certificate when they try again.
func (r *reconciler) ensureCertificate(ctx context.Context) (*servingCertificate, error) {
	secret, err := r.readSecret(ctx)
	if err != nil {
		return nil, err
	}
	if r.Mode == ModeCertManager {
		return r.readCertManagerCertificate(ctx, secret)
	}
	decision, current := checkRenewal(secret, r.Hosts, r.Clock.Now())
	if !decision.isDue() {
		return current, nil
	}
	return r.issueAndStoreCertificate(ctx, secret, decision, current)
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

func (r *reconciler) issueAndStoreCertificate(ctx context.Context, existingSecret *corev1.Secret,
	decision renewalDecision, current *servingCertificate) (*servingCertificate, error) {
	hosts := hostsForRenewal(decision, current, r.Hosts)
	r.logger(ctx).Info("Renewing the serving certificate", "secret", r.secretKey(), "reason", decision.reason, "hosts", hosts)
	newCertificate, err := issueSelfSigned(r.Clock.Now(), hosts, r.Validity)
	if err != nil {
		return nil, err
	}
	data := map[string][]byte{
		corev1.TLSCertKey:       newCertificate.cert,
		corev1.TLSPrivateKeyKey: newCertificate.key,
		caCertKey:               newCertificate.ca,
	}
	cert, err := parseServingCertificate(data)
	if err != nil {
		return nil, fmt.Errorf("reading the new certificate: %w", err)
	}
	if existingSecret == nil {
		secret := &corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{
				Namespace:   r.Namespace,
				Name:        r.SecretName,
				Labels:      map[string]string{"app.kubernetes.io/managed-by": "sluice"},
				Annotations: map[string]string{annotationIssuer: selfSignedIssuerName},
			},
			Type: corev1.SecretTypeTLS,
			Data: data,
		}
		if err := r.writer.Create(ctx, secret, fieldOwner); err != nil {
			return nil, fmt.Errorf("creating Secret %s: %w", r.secretKey(), err)
		}
		return cert, nil
	}
	// The update carries the resource version that was read, so it fails if another replica wrote first. The Secret's type
	// is immutable and stays as it is, which is fine because every type can hold these keys.
	secret := existingSecret.DeepCopy()
	secret.Data = data
	metav1.SetMetaDataAnnotation(&secret.ObjectMeta, annotationIssuer, selfSignedIssuerName)
	if err := r.writer.Update(ctx, secret, fieldOwner); err != nil {
		return nil, fmt.Errorf("updating Secret %s: %w", r.secretKey(), err)
	}
	return cert, nil
}

func (r *reconciler) secretKey() client.ObjectKey {
	return client.ObjectKey{Namespace: r.Namespace, Name: r.SecretName}
}

// caCertKey is the key of the CAs in the Secret. It is the same in both modes, so that you can
// switch between them.
const caCertKey = cmmeta.TLSCAKey

// fingerprint identifies a certificate.
type fingerprint [sha256.Size]byte

func fingerprintOf(c *x509.Certificate) fingerprint { return sha256.Sum256(c.Raw) }

// servingCertificate is a serving certificate with its key and the CAs that verify it.
type servingCertificate struct {
	// certificate is the chain and the key; its Leaf is set.
	certificate tls.Certificate
	// cas are the CAs to put in the caBundle of the webhook configurations. A certificate that is served has at least one CA.
	cas []*x509.Certificate
}

func (cert *servingCertificate) leaf() *x509.Certificate { return cert.certificate.Leaf }

// equal reports whether cert and other have the same certificate and CAs, or are both nil.
func (cert *servingCertificate) equal(other *servingCertificate) bool {
	if cert == nil || other == nil {
		return cert == other
	}
	return cert.leaf().Equal(other.leaf()) && newCASet(cert.cas...).equal(newCASet(other.cas...))
}

// verify returns an error if an API server that trusts cert.cas would not trust the certificate. It does not check whether the
// certificate has expired.
func (cert *servingCertificate) verify(now time.Time) error {
	roots, intermediates := x509.NewCertPool(), x509.NewCertPool()
	for _, ca := range cert.cas {
		roots.AddCert(ca)
	}
	for _, der := range cert.certificate.Certificate[1:] {
		ca, err := x509.ParseCertificate(der)
		if err != nil {
			return fmt.Errorf("reading the chain in %s: %w", corev1.TLSCertKey, err)
		}
		intermediates.AddCert(ca)
	}
	// Verify at the nearest time within the certificate's validity, so that its expiry is not an error.
	verifyTime := now
	if verifyTime.Before(cert.leaf().NotBefore) {
		verifyTime = cert.leaf().NotBefore
	} else if verifyTime.After(cert.leaf().NotAfter) {
		verifyTime = cert.leaf().NotAfter
	}
	_, err := cert.leaf().Verify(x509.VerifyOptions{
		Roots:         roots,
		Intermediates: intermediates,
		CurrentTime:   verifyTime,
		KeyUsages:     []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	})
	return err
}

// limiting returns the certificate or CA with which the chain expires. cert-manager signs certificates that outlive their CA.
func (cert *servingCertificate) limiting() *x509.Certificate {
	return tlskeys.Limiting(tlskeys.ChainOf(&cert.certificate), cert.cas)
}

func (cert *servingCertificate) isExpired(now time.Time) bool {
	return now.After(cert.limiting().NotAfter)
}

// hosts returns the sorted hosts of the certificate.
func (cert *servingCertificate) hosts() []string {
	hosts := slices.Clone(cert.leaf().DNSNames)
	for _, ip := range cert.leaf().IPAddresses {
		hosts = append(hosts, ip.String())
	}
	slices.Sort(hosts)
	return hosts
}

// parseServingCertificate reads the data of the Secret.
func parseServingCertificate(data map[string][]byte) (*servingCertificate, error) {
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
	cas, allValid := parseBundle(data[caCertKey])
	if !allValid {
		return nil, fmt.Errorf("key %s contains data other than PEM certificates", caCertKey)
	}
	return &servingCertificate{certificate: *certificate, cas: cas}, nil
}
