package brokerhosts

import (
	"bytes"
	"context"
	"fmt"
	"reflect"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

// maxCertificateBytes is the maximum size in bytes of the PEM certificates that are read from a Secret or a ConfigMap. The limit
// is needed because users of the namespace can write these objects.
const maxCertificateBytes = 16 << 10

// certificateCache holds the operator's client certificate and the CAs that it needs for mutual TLS with the nodes of one
// Kafka.
type certificateCache struct {
	apiReader client.Reader
	kafka     types.NamespacedName
	now       func() time.Time

	mu sync.Mutex
	// clientCert is the operator's certificate, and clusterCAs are the CAs that verify the nodes.
	clientCert, clusterCAs pemBundle
	settings               *security.TLS
}

// currentTLSSettings reads the TLS settings from the Secret with the operator's certificate and the ConfigMap with the CAs.
// If either object is missing or invalid, its last valid certificates are used until they expire. As long as the settings do
// not change, every call returns the same pointer.
func (c *certificateCache) currentTLSSettings(ctx context.Context) (*security.TLS, error) {
	secret := &corev1.Secret{}
	secretErr := c.getObject(ctx, brokerpod.OperatorCertificate(c.kafka.Name), secret)
	caConfigMap := &corev1.ConfigMap{}
	configMapErr := c.getObject(ctx, brokerpod.TrustConfigMapName(c.kafka.Name), caConfigMap)

	c.mu.Lock()
	defer c.mu.Unlock()
	clientCert := pemBundle{certificates: secret.Data[corev1.TLSCertKey], key: secret.Data[corev1.TLSPrivateKeyKey]}
	if err := c.clientCert.updateIfValid(clientCert, secretErr, clientCertExpiry, c.now()); err != nil {
		return nil, fmt.Errorf("the operator's certificate in Secret %s/%s: %w; %s", c.kafka.Namespace,
			brokerpod.OperatorCertificate(c.kafka.Name), err, explainHowToFixSecretError(err))
	}
	clusterCAs := pemBundle{certificates: []byte(caConfigMap.Data[brokerconfig.ClusterCAFile])}
	if err := c.clusterCAs.updateIfValid(clusterCAs, configMapErr, latestCAExpiry, c.now()); err != nil {
		return nil, fmt.Errorf("the CAs of the cluster in ConfigMap %s/%s: %w; Sluice writes them again when it reconciles the Kafka",
			c.kafka.Namespace, brokerpod.TrustConfigMapName(c.kafka.Name), err)
	}
	settings := &security.TLS{CA: c.clusterCAs.certificates, Certificate: c.clientCert.certificates,
		Key: security.Secret(c.clientCert.key)}
	if !reflect.DeepEqual(c.settings, settings) {
		c.settings = settings
	}
	return c.settings, nil
}

func explainHowToFixSecretError(err error) string {
	if apierrors.IsForbidden(err) {
		return `to let the operator read it, add "cluster" to the Helm value "controllers", and set clusters.certificates to true`
	}
	return "check that cert-manager runs, and can issue it"
}

func (c *certificateCache) getObject(ctx context.Context, name string, into client.Object) error {
	return c.apiReader.Get(ctx, types.NamespacedName{Namespace: c.kafka.Namespace, Name: name}, into)
}

// pemBundle holds certificates in PEM form: either a client certificate with its key, or a set of CAs.
type pemBundle struct {
	certificates []byte
	// key is the private key of the first certificate. It is empty in a bundle of CAs.
	key []byte
	// expiresAt is when the bundle expires. It is zero until a valid bundle has been read.
	expiresAt time.Time
}

// updateIfValid overwrites b with candidate, if candidate is valid. err is the error from reading candidate. parseExpiry
// validates candidate and returns when it expires.
//
// If candidate is unreadable or invalid, b keeps its earlier certificates. That is an error only if b is empty or has
// expired.
func (b *pemBundle) updateIfValid(candidate pemBundle, err error, parseExpiry func(pemBundle) (time.Time, error), now time.Time) error {
	if err == nil && bytes.Equal(candidate.certificates, b.certificates) && bytes.Equal(candidate.key, b.key) && !b.expiresAt.IsZero() {
		return nil
	}
	if err == nil && len(candidate.certificates) > maxCertificateBytes {
		err = fmt.Errorf("too large: at most %d bytes of certificates are used", maxCertificateBytes)
	}
	if err == nil {
		candidate.expiresAt, err = parseExpiry(candidate)
	}
	if err == nil {
		*b = candidate
		return nil
	}
	if now.Before(b.expiresAt) {
		return nil
	}
	return err
}

// clientCertExpiry returns when the operator's certificate expires. It fails if the key does not match the certificate.
func clientCertExpiry(b pemBundle) (time.Time, error) {
	pair, err := (&security.TLS{Certificate: b.certificates, Key: security.Secret(b.key)}).KeyPair()
	if err != nil {
		return time.Time{}, err
	}
	return pair.Leaf.NotAfter, nil
}

// latestCAExpiry returns the latest expiry among the CAs. During a CA rotation, the bundle has both the old and the new CA.
func latestCAExpiry(b pemBundle) (last time.Time, err error) {
	cas, err := security.Certificates(b.certificates)
	if err != nil {
		return last, fmt.Errorf("the key %s %w", brokerconfig.ClusterCAFile, err)
	}
	for _, ca := range cas {
		if ca.NotAfter.After(last) {
			last = ca.NotAfter
		}
	}
	return last, nil
}
