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

// maxCertificates is the maximum size in bytes of the PEM certificates that are read from a Secret or a ConfigMap. The limit
// is needed because users of the namespace can write these objects.
const maxCertificates = 16 << 10

// certificates caches the operator's client certificate and the CAs that it needs for mutual TLS with the nodes of one Kafka.
type certificates struct {
	live  client.Reader
	kafka types.NamespacedName
	now   func() time.Time

	mu sync.Mutex
	// own is the operator's certificate, cas are the CAs of the nodes.
	own, cas bundle
	settings *security.TLS
}

// current returns the TLS settings, and the same pointer as before if nothing has changed. They come from a Secret with the
// operator's certificate and a ConfigMap with the CAs. If either is missing or invalid, its last valid contents are used until
// they expire.
func (c *certificates) current(ctx context.Context) (*security.TLS, error) {
	secret := &corev1.Secret{}
	secretErr := c.read(ctx, brokerpod.OperatorCertificate(c.kafka.Name), secret)
	trust := &corev1.ConfigMap{}
	trustErr := c.read(ctx, brokerpod.TrustConfigMapName(c.kafka.Name), trust)

	c.mu.Lock()
	defer c.mu.Unlock()
	own := bundle{certificates: secret.Data[corev1.TLSCertKey], key: secret.Data[corev1.TLSPrivateKeyKey]}
	if err := c.own.replace(own, secretErr, ownExpiry, c.now()); err != nil {
		return nil, fmt.Errorf("the operator's certificate in Secret %s/%s: %w; %s", c.kafka.Namespace, brokerpod.OperatorCertificate(c.kafka.Name), err, advice(err))
	}
	cas := bundle{certificates: []byte(trust.Data[brokerconfig.FileClusterCA])}
	if err := c.cas.replace(cas, trustErr, lastExpiry, c.now()); err != nil {
		return nil, fmt.Errorf("the CAs of the cluster in ConfigMap %s/%s: %w; Sluice writes them again when it reconciles the Kafka",
			c.kafka.Namespace, brokerpod.TrustConfigMapName(c.kafka.Name), err)
	}
	settings := &security.TLS{CA: c.cas.certificates, Certificate: c.own.certificates, Key: security.Secret(c.own.key)}
	if !reflect.DeepEqual(c.settings, settings) {
		c.settings = settings
	}
	return c.settings, nil
}

func advice(err error) string {
	if apierrors.IsForbidden(err) {
		return "the operator may read it if the chart's value controllers includes cluster, and clusters.certificates is true"
	}
	return "check that cert-manager runs, and can issue it"
}

func (c *certificates) read(ctx context.Context, name string, into client.Object) error {
	return c.live.Get(ctx, types.NamespacedName{Namespace: c.kafka.Namespace, Name: name}, into)
}

// bundle has certificates in PEM form.
type bundle struct {
	certificates []byte
	// key is the private key of the first certificate. It is empty in a bundle of CAs.
	key []byte
	// until is when the bundle expires. It is zero until a valid bundle has been read.
	until time.Time
}

// replace stores the bundle that was read, if it is valid. Otherwise it keeps the previous bundle, and returns an error only if
// that bundle is missing or has expired.
func (b *bundle) replace(read bundle, err error, expiry func(bundle) (time.Time, error), now time.Time) error {
	if err == nil && bytes.Equal(read.certificates, b.certificates) && bytes.Equal(read.key, b.key) && !b.until.IsZero() {
		return nil
	}
	if err == nil && len(read.certificates) > maxCertificates {
		err = fmt.Errorf("too large: at most %d bytes of certificates are used", maxCertificates)
	}
	if err == nil {
		read.until, err = expiry(read)
	}
	if err == nil {
		*b = read
		return nil
	}
	if now.Before(b.until) {
		return nil
	}
	return err
}

// ownExpiry returns when the operator's certificate expires. It fails if the key does not match the certificate.
func ownExpiry(b bundle) (time.Time, error) {
	pair, err := (&security.TLS{Certificate: b.certificates, Key: security.Secret(b.key)}).KeyPair()
	if err != nil {
		return time.Time{}, err
	}
	return pair.Leaf.NotAfter, nil
}

// lastExpiry returns the latest expiry among the CAs. During a CA rotation, the bundle has both the old and the new CA.
func lastExpiry(b bundle) (last time.Time, err error) {
	cas, err := security.Certificates(b.certificates)
	if err != nil {
		return last, fmt.Errorf("the key %s %w", brokerconfig.FileClusterCA, err)
	}
	for _, ca := range cas {
		if ca.NotAfter.After(last) {
			last = ca.NotAfter
		}
	}
	return last, nil
}
