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

	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

// This file builds the two Secrets of each CA: the signing Secret, which has the private key, and the published Secret, from
// which clients read the CA certificates. Both are built from the CA's desired state: desiredSigner is the key pair that
// should sign, and desiredTrust lists all CA certificates that the nodes should trust.
//
// The Kafka can also name a custom issuer: a cert-manager issuer of the user, which signs the certificates that brokers
// present to clients. The CAs of that issuer are published together with the cluster CA.

// Entries in the Secrets of a CA. All but entryTrustedCAs have the names that Strimzi gave them.
const (
	entryCACert     = "ca.crt"
	entryCAKey      = "ca.key"
	entryTrustStore = "ca.p12"
	entryPassword   = "ca.password"
	// entryTrustedCAs is the entry that lists the CAs that the nodes trust.
	entryTrustedCAs = "trusted.crt"
)

const (
	annotationPrefix = "sluice.dev/"
	// annotationChecksum holds a checksum of a Secret's CA certificates and of the PKCS #12 trust store that was made from
	// them.
	annotationChecksum = annotationPrefix + "checksum"
	// Strimzi's user operator expects these annotations. Each holds a counter that increases with every new CA certificate
	// or key.
	annotationCertificateGeneration = "strimzi.io/ca-cert-generation"
	annotationKeyGeneration         = "strimzi.io/ca-key-generation"
)

// signingSecret returns the Secret with the key pair that signs from now on, or nil if there is none yet. Strimzi's user
// operator signs with the same key.
func (c *cluster) signingSecret(a *authority) *corev1.Secret {
	if a.desiredSigner == nil {
		return nil
	}
	s := &corev1.Secret{ObjectMeta: brokerpod.ObjectMetaForKafka(c.Kafka, c.signingSecretName(a.name)), Data: map[string][]byte{
		corev1.TLSCertKey: encodeCertificates(a.desiredSigner.chain()...), corev1.TLSPrivateKeyKey: a.desiredSigner.key,
	}}
	if a.isClusterCA() {
		s.Data[entryTrustedCAs] = encodeCertificates(a.desiredTrust...)
	}
	if a.isUserProvided {
		return s
	}
	s.Data[entryCAKey] = a.desiredSigner.key
	c.setGeneration(s, annotationKeyGeneration, entryCAKey)
	if live := c.Secrets[s.Name]; live != nil && len(live.OwnerReferences) == 0 {
		// The existing Secret has no owner because the user chose to keep the CA, so it must not be deleted with the Kafka.
		s.OwnerReferences, s.Annotations = nil, brokerpod.WithArgoCDNoPrune(s.Annotations)
	}
	return s
}

// casTrustedByClients returns the CAs with which clients verify the brokers: first the CAs of the custom issuer, if any, and
// then the cluster CAs. It returns nil until all of these CAs are known, because a client that started with only some of
// them would reject the brokers.
func (c *cluster) casTrustedByClients(a *authority) []*x509.Certificate {
	issuerCAs := c.customIssuerCAs()
	if len(a.desiredTrust) == 0 || c.customIssuerErr != nil || c.customIssuer != nil && len(issuerCAs) == 0 && !c.hasCustomIssuerSigned() {
		return nil
	}
	cas := slices.Concat(issuerCAs, a.desiredTrust)
	if a.desiredSigner != nil {
		cas = append(cas, a.desiredSigner.parents...) // OpenSSL needs the root
	}
	return cas
}

// publishedClusterCASecret returns the Secret that publishes the cluster CA to clients, without its key. Its ca.crt has all CAs
// that clients must trust. It returns nil, which leaves the Secret unchanged, if these CAs are not known yet or the user
// provides the CA.
func (c *cluster) publishedClusterCASecret(a *authority, cas []*x509.Certificate) *corev1.Secret {
	if len(cas) == 0 || a.isUserProvided {
		return nil
	}
	return c.publishedSecret(a, cas, encodeCertificates(cas...))
}

// publishedClientsCASecret returns the Secret that publishes the clients CA, without its key. Its ca.crt has only the CA
// that signs, and each other trusted CA gets an entry of its own. Strimzi's user operator needs this layout for two reasons
// (KafkaUserModel and CertificateUtils in Strimzi):
//
//   - It issues all users' certificates again when ca.crt changes.
//   - It accepts a second certificate in ca.crt only if that certificate signed the first.
func (c *cluster) publishedClientsCASecret(a *authority) *corev1.Secret {
	if a.desiredSigner == nil || a.isUserProvided {
		return nil
	}
	return c.publishedSecret(a, a.desiredTrust, encodeCertificates(a.desiredSigner.ca))
}

// publishedSecret builds the Secret <CA name>-cert with the given CAs, both in PEM form and in a PKCS #12 trust store. The
// entry ca.crt gets primaryPEM, which begins with the first CA. Each further CA gets an entry of its own.
func (c *cluster) publishedSecret(a *authority, cas []*x509.Certificate, primaryPEM []byte) *corev1.Secret {
	s := &corev1.Secret{ObjectMeta: brokerpod.ObjectMetaForKafka(c.Kafka, caCertSecretName(a.name)),
		Data: map[string][]byte{entryCACert: primaryPEM}}
	entries := make([]pkcs12.TrustStoreEntry, 0, len(cas))
	for i, ca := range cas {
		// Strimzi's operators read only the first certificate of each entry.
		name := entryCACert
		if i > 0 {
			sum := sha256.Sum256(ca.Raw)
			name = "ca-" + hex.EncodeToString(sum[:8]) + ".crt"
			s.Data[name] = encodeCertificates(ca)
		}
		entries = append(entries, pkcs12.TrustStoreEntry{Cert: ca, FriendlyName: name})
	}
	c.setGeneration(s, annotationCertificateGeneration, entryCACert)
	c.addTrustStore(s, entries)
	return s
}

// addTrustStore adds a PKCS #12 trust store to a Secret. It keeps the existing store if that was built from the same
// certificates, because the encryption is randomized and a new store would always differ. The existing store is compared by
// a checksum and never parsed, because a tampered store could take arbitrarily long to decrypt.
func (c *cluster) addTrustStore(s *corev1.Secret, entries []pkcs12.TrustStoreEntry) {
	password := c.secretData(s.Name, entryPassword)
	s.Data[entryTrustStore], s.Data[entryPassword] = c.secretData(s.Name, entryTrustStore), password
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
		delete(s.Data, entryTrustStore)
		return
	}
	s.Data[entryTrustStore], s.Data[entryPassword] = store, password
	s.Annotations[annotationChecksum] = checksum(s, entries)
}

// isUsablePassword reports whether an existing trust store password can be kept, so that clients that know it keep working.
func isUsablePassword(p []byte) bool {
	const minLength, maxLength = 6, 128 // keytool requires at least six characters
	return len(p) >= minLength && len(p) <= maxLength && !bytes.ContainsFunc(p, func(r rune) bool { return r <= ' ' || r > '~' })
}

func checksum(s *corev1.Secret, entries []pkcs12.TrustStoreEntry) string {
	h := sha256.New()
	for _, e := range entries {
		h.Write(e.Cert.Raw)
	}
	for _, key := range []string{entryPassword, entryTrustStore} {
		sum := sha256.Sum256(s.Data[key])
		h.Write(sum[:])
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}

// setGeneration sets a counter annotation on s. The counter is copied from the live Secret, and increased if the given entry
// has changed.
func (c *cluster) setGeneration(s *corev1.Secret, annotation, entry string) {
	generation := 0
	if live := c.Secrets[s.Name]; live != nil {
		generation, _ = strconv.Atoi(live.Annotations[annotation])
		if !bytes.Equal(live.Data[entry], s.Data[entry]) {
			generation++
		}
	}
	s.Annotations = map[string]string{annotation: strconv.Itoa(generation)}
}

// configuredIssuerCAs returns the CA certificates that the user has provided in a Secret for the custom issuer.
func (c *cluster) configuredIssuerCAs() []*x509.Certificate {
	if c.customIssuer == nil || c.IssuerCA == nil {
		return nil
	}
	return readCertificates(c.IssuerCA.Data[c.customIssuer.CAKey])
}

// hasCustomIssuerSigned reports whether the custom issuer has issued any certificate. Some issuers add no CA to the Secret,
// so customIssuerCAs may be empty even then.
func (c *cluster) hasCustomIssuerSigned() bool {
	return slices.ContainsFunc(c.certificates, func(cert *certificate) bool { return cert.isFromCustomIssuer() && cert.issuedCert != nil })
}

// customIssuerCAs returns the CA certificates of the custom issuer. It prefers the CAs that the user has configured, and
// otherwise reads them from the Secrets of the issued certificates. The CAs are still needed after the issuer is removed
// from the Kafka, because brokers present its certificates until they restart.
func (c *cluster) customIssuerCAs() []*x509.Certificate {
	if configured := c.configuredIssuerCAs(); len(configured) > 0 {
		return configured
	}
	var found []*x509.Certificate
	seenBundles := map[string]bool{}
	for _, n := range c.Nodes {
		secret := brokerpod.ListenerCertSecretName(n.Pod)
		if c.customIssuer == nil && !c.Mounted[secret] {
			continue
		}
		bundle := c.secretData(secret, entryCACert)
		if len(bundle) == 0 {
			// The issuer returned no CA, so use the last certificate of the chain, which is closest to the root.
			bundle = c.secretData(secret, corev1.TLSCertKey)
			bundle = bundle[max(0, bytes.LastIndex(bundle, []byte("-----BEGIN"))):]
		}
		if seenBundles[string(bundle)] || len(found) >= maxCertificatesInBundle {
			continue
		}
		seenBundles[string(bundle)] = true
		for _, ca := range readCertificates(bundle) {
			if canSign(ca) && !slices.ContainsFunc(found, ca.Equal) {
				found = append(found, ca)
			}
		}
	}
	return found
}
