package clustercerts

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"maps"
	"slices"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/tlskeys"
	"github.com/sluice-kafka/sluice/internal/words"
)

// ListenerCertificate is the input for a listener whose certificate the user provides with brokerCertChainAndKey.
type ListenerCertificate struct {
	Listener apiv1.KafkaListener
	// Secret is the user's Secret with the certificate, or nil if it does not exist.
	Secret *corev1.Secret
	// Hosts lists the hosts that the brokers advertise on the listener.
	Hosts []string
}

const reasonInvalidListenerCertificate = "InvalidListenerCertificate"

// copyListenerCertificates adds to d a Secret with a copy of each certificate that the user provides for a listener, and
// adds obsolete copies to d.Unused. Brokers mount the copy instead of the original for two reasons:
//
//   - Kafka reads only keys in PKCS #8, so the key has to be converted.
//   - The last good copy lets brokers start if the user's Secret is damaged or deleted.
func (c *cluster) copyListenerCertificates(d *Decision) {
	d.ListenerChains = map[string]string{}
	unused := maps.Clone(c.Secrets)
	for _, l := range c.ListenerCertificates {
		name := brokerpod.CopiedCertSecretName(c.Kafka.Name, l.Listener.Port)
		delete(unused, name)
		combined, err := l.combinedPEM(c.Now)
		if err != nil {
			d.Warnings = append(d.Warnings, Warning{reasonInvalidListenerCertificate, fmt.Sprintf(
				"brokerCertChainAndKey of listener %s: %s. Brokers keep the previous certificate, and cannot start if there is none",
				l.Listener.Name, words.CutEnd(err.Error(), maxMessageLength))})
			combined = c.secretData(name, certmanagerv1.CertificateOutputFormatCombinedPEMKey)
		}
		chain := readCertificates(combined)
		if len(chain) == 0 {
			continue
		}
		d.Objects = append(d.Objects, &corev1.Secret{
			ObjectMeta: brokerpod.ObjectMetaForKafka(c.Kafka, name), Data: map[string][]byte{certmanagerv1.CertificateOutputFormatCombinedPEMKey: combined},
		})
		d.ListenerChains[l.Listener.Name] = string(encodeCertificates(chain...))
		d.FirstExpiry = earlier(d.FirstExpiry, earliestExpiry(chain))
		d.Warnings = append(d.Warnings, c.listenerWarnings(l, chain)...)
	}
	for _, name := range slices.Sorted(maps.Keys(unused)) {
		// A copy is deleted only while all pods are ready, because a missing pod may be recreated with its previous mounts.
		if brokerpod.IsCopiedCertSecretName(c.Kafka.Name, name) && c.hasSluiceLabels(unused[name]) && !c.Mounted[name] && c.NodesReady {
			d.Unused = append(d.Unused, unused[name])
		}
	}
}

// combinedPEM returns the key and the chain as one PEM file.
func (l ListenerCertificate) combinedPEM(now time.Time) ([]byte, error) {
	source := brokerconfig.ConfigurationOf(l.Listener).Certificate
	if l.Secret == nil {
		return nil, fmt.Errorf("create the Secret %q", source.SecretName)
	}
	pair, err := tlskeys.Read(l.Secret.Data[source.Certificate], l.Secret.Data[source.Key])
	if err != nil {
		return nil, fmt.Errorf("the Secret %s needs a certificate in %q, and its key without a password in %q: %w", source.SecretName, source.Certificate, source.Key, err)
	}
	if now.Before(pair.Leaf.NotBefore) || !now.Before(pair.Leaf.NotAfter) {
		return nil, fmt.Errorf("the certificate in Secret %s is valid only from %s to %s",
			source.SecretName, formatTime(pair.Leaf.NotBefore), formatTime(pair.Leaf.NotAfter))
	}
	key, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	// Java refuses a chain that is out of order, or has other certificates in it.
	parents := slices.DeleteFunc(tlskeys.ChainAbove(pair.Leaf, readCAs(l.Secret.Data[source.Certificate])), pair.Leaf.Equal)
	return slices.Concat(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}),
		encodeCertificates(pair.Leaf), encodeCertificates(parents...)), err
}

func (c *cluster) listenerWarnings(l ListenerCertificate, chain []*x509.Certificate) (warnings []Warning) {
	subject := "the certificate of listener " + l.Listener.Name
	fix := "put a new certificate into the Secret " + brokerconfig.ConfigurationOf(l.Listener).Certificate.SecretName
	if first := tlskeys.FirstToExpire(chain); c.isDueForRenewal(first) {
		warnings = append(warnings, c.expiryWarning(subject, first.NotAfter, fix))
	}
	uncoveredHosts := slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(l.Hosts))),
		func(host string) bool { return chain[0].VerifyHostname(host) == nil })
	if len(uncoveredHosts) > 0 {
		warnings = append(warnings, Warning{reasonInvalidListenerCertificate,
			fmt.Sprintf("%s is not valid for %s, so clients that verify host names refuse it: set advertisedHost, or %s",
				subject, words.List(uncoveredHosts, words.DefaultListLimit), fix)})
	}
	return warnings
}
