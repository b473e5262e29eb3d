package clustercerts

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

// Keys of the Secrets of a CA. All but keyTrusted have the names that Strimzi gave them.
const (
	keyCA         = "ca.crt"
	keyCAKey      = "ca.key"
	keyTrustStore = "ca.p12"
	keyPassword   = "ca.password"
	// keyTrusted is the entry that lists the CAs that the nodes trust.
	keyTrusted = "trusted.crt"
)

const (
	annotationPrefix = "sluice.dev/"
	// annotationChecksum holds a checksum of a Secret's CA certificates and of the PKCS #12 trust store that was made from
	// them.
	annotationChecksum = annotationPrefix + "checksum"
	// Strimzi's user operator expects these numbers, which increase with each new CA.
	annotationCertificateGeneration = "strimzi.io/ca-cert-generation"
	annotationKeyGeneration         = "strimzi.io/ca-key-generation"
)

// signingSecret returns the Secret with the key pair that signs from now on, or nil if there is none yet. Strimzi's user
// operator signs with the same key.
func (c *cluster) signingSecret(a *authority) *corev1.Secret {
	if a.next == nil {
		return nil
	}
	s := &corev1.Secret{ObjectMeta: brokerpod.ClusterObject(c.Kafka, c.signingName(a.name)), Data: map[string][]byte{
		corev1.TLSCertKey: writeCertificates(a.next.chain()...), corev1.TLSPrivateKeyKey: a.next.key,
	}}
	if a.file == brokerconfig.FileClusterCA {
		s.Data[keyTrusted] = writeCertificates(a.trusted...)
	}
	if a.brought {
		return s
	}
	s.Data[keyCAKey] = a.next.key
	c.countGeneration(s, annotationKeyGeneration, keyCAKey)
	if live := c.Secrets[s.Name]; live != nil && len(live.OwnerReferences) == 0 {
		// The existing Secret has no owner because the user chose to keep the CA, so it must not be deleted with the Kafka.
		s.OwnerReferences, s.Annotations = nil, brokerpod.NotPruned(s.Annotations)
	}
	return s
}

// clientsTrust returns the CAs with which clients verify the brokers, beginning with the CA that signs the certificates that
// clients see. It returns nil until all of these CAs are known, because a client that started with only some of them would
// reject the brokers.
func (c *cluster) clientsTrust(a *authority) []*x509.Certificate {
	ofIssuer := c.issuerCAs()
	if len(a.trusted) == 0 || c.invalidIssuer != nil || c.issuer != nil && len(ofIssuer) == 0 && !c.hasIssued() {
		return nil
	}
	all := slices.Concat(ofIssuer, a.trusted)
	if a.next != nil {
		all = append(all, a.next.above...) // OpenSSL needs the root
	}
	return all
}

// publishedClusterCA returns the Secret that publishes the cluster CA to clients, without its key. Its ca.crt has all CAs
// that clients must trust. It returns nil, which leaves the Secret unchanged, if these CAs are not known yet or the user
// provides the CA.
func (c *cluster) publishedClusterCA(a *authority, all []*x509.Certificate) *corev1.Secret {
	if len(all) == 0 || a.brought {
		return nil
	}
	return c.publish(a, all, writeCertificates(all...))
}

// publishedClientsCA returns the Secret that publishes the clients CA, without its key. Its ca.crt has only the CA that
// signs, and each other trusted CA gets an entry of its own. The reason is that Strimzi's user operator issues all users'
// certificates again when ca.crt changes, and accepts a second certificate there only if it signed the first (KafkaUserModel
// and CertificateUtils in Strimzi).
func (c *cluster) publishedClientsCA(a *authority) *corev1.Secret {
	if a.next == nil || a.brought {
		return nil
	}
	return c.publish(a, a.trusted, writeCertificates(a.next.ca))
}

func (c *cluster) publish(a *authority, all []*x509.Certificate, first []byte) *corev1.Secret {
	s := &corev1.Secret{ObjectMeta: brokerpod.ClusterObject(c.Kafka, publishedCA(a.name)), Data: map[string][]byte{keyCA: first}}
	entries := make([]pkcs12.TrustStoreEntry, 0, len(all))
	for i, ca := range all {
		// Strimzi's operators read only the first certificate of each entry.
		name := keyCA
		if i > 0 {
			sum := sha256.Sum256(ca.Raw)
			name = "ca-" + hex.EncodeToString(sum[:8]) + ".crt"
			s.Data[name] = writeCertificates(ca)
		}
		entries = append(entries, pkcs12.TrustStoreEntry{Cert: ca, FriendlyName: name})
	}
	c.countGeneration(s, annotationCertificateGeneration, keyCA)
	c.addTrustStore(s, entries)
	return s
}

// addTrustStore adds a PKCS #12 trust store to a Secret. It keeps the existing store if that was built from the same
// certificates, because the encryption is randomized and a new store would always differ. The existing store is compared by
// a checksum and never parsed, because a tampered store could take arbitrarily long to decrypt.
func (c *cluster) addTrustStore(s *corev1.Secret, entries []pkcs12.TrustStoreEntry) {
	password := c.data(s.Name, keyPassword)
	s.Data[keyTrustStore], s.Data[keyPassword] = c.data(s.Name, keyTrustStore), password
	if live := c.Secrets[s.Name]; live != nil && len(password) > 0 && live.Annotations[annotationChecksum] == checksum(s, entries) {
		s.Annotations[annotationChecksum] = checksum(s, entries)
		return
	}
	if !isUsablePassword(password) {
		password = []byte(rand.Text())
	}
	// Encoding fails only for passwords that are not valid Unicode.
	store, err := pkcs12.Modern2023.EncodeTrustStoreEntries(entries, string(password))
	if err != nil {
		delete(s.Data, keyTrustStore)
		return
	}
	s.Data[keyTrustStore], s.Data[keyPassword] = store, password
	s.Annotations[annotationChecksum] = checksum(s, entries)
}

// isUsablePassword reports whether an existing trust store password is usable, so that it can be kept for the clients that know
// it.
func isUsablePassword(p []byte) bool {
	const shortest, longest = 6, 128 // keytool requires at least six characters
	return len(p) >= shortest && len(p) <= longest && !bytes.ContainsFunc(p, func(r rune) bool { return r <= ' ' || r > '~' })
}

func checksum(s *corev1.Secret, entries []pkcs12.TrustStoreEntry) string {
	h := sha256.New()
	for _, e := range entries {
		h.Write(e.Cert.Raw)
	}
	for _, key := range []string{keyPassword, keyTrustStore} {
		sum := sha256.Sum256(s.Data[key])
		h.Write(sum[:])
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}

// countGeneration increases the number in an annotation if an entry of a Secret changes.
func (c *cluster) countGeneration(s *corev1.Secret, annotation, key string) {
	generation := 0
	if live := c.Secrets[s.Name]; live != nil {
		generation, _ = strconv.Atoi(live.Annotations[annotation])
		if !bytes.Equal(live.Data[key], s.Data[key]) {
			generation++
		}
	}
	s.Annotations = map[string]string{annotation: strconv.Itoa(generation)}
}

// givenCAs returns the CA certificates that the user has provided for their own issuer.
func (c *cluster) givenCAs() []*x509.Certificate {
	if c.issuer == nil || c.IssuerCA == nil {
		return nil
	}
	return readCertificates(c.IssuerCA.Data[c.issuer.CAKey])
}

// hasIssued reports whether the user's own cert-manager issuer has issued any certificate. Some issuers add no CA to the
// Secret, so issuerCAs may be empty even then.
func (c *cluster) hasIssued() bool {
	return slices.ContainsFunc(c.certificates, func(cert *certificate) bool { return cert.ofIssuer() && cert.found != nil })
}

// issuerCAs returns the CA certificates of the user's own issuer: those that the user provided, or else those in the issued
// Secrets. They are still needed after the issuer is removed from the Kafka, because brokers present its certificates until
// they restart.
func (c *cluster) issuerCAs() []*x509.Certificate {
	if given := c.givenCAs(); len(given) > 0 {
		return given
	}
	var found []*x509.Certificate
	read := map[string]bool{}
	for _, n := range c.Nodes {
		secret := brokerpod.ListenerCertificate(n.Pod)
		if c.issuer == nil && !c.Mounted[secret] {
			continue
		}
		bundle := c.data(secret, keyCA)
		if len(bundle) == 0 {
			// The issuer returned no CA, so use the last certificate of the chain, which is closest to the root.
			bundle = c.data(secret, corev1.TLSCertKey)
			bundle = bundle[max(0, bytes.LastIndex(bundle, []byte("-----BEGIN"))):]
		}
		if read[string(bundle)] || len(found) >= maxCertificatesInBundle {
			continue
		}
		read[string(bundle)] = true
		for _, ca := range readCertificates(bundle) {
			if canSign(ca) && !slices.ContainsFunc(found, ca.Equal) {
				found = append(found, ca)
			}
		}
	}
	return found
}
