package clustercerts

import (
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"hash/maphash"
	"slices"
	"strings"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/lru"

	"github.com/sluice-kafka/sluice/internal/tlskeys"
)

// This file parses the PEM certificates and private keys in the cluster's Secrets: leaf certificates into a certSummary, and
// CAs into a keyPair.

// Users can write anything into Secrets and ConfigMaps, so the sizes of what is read are limited.
const (
	maxBundleBytes          = 256 << 10
	maxCertificatesInBundle = 20
	maxHosts                = 256
)

// certSummary holds the few properties of an issued certificate that this package needs. It exists only for a certificate
// whose private key is present. It is kept small, because a summary is cached for every node.
type certSummary struct {
	notBefore, notAfter time.Time
	// signerID identifies the CA that signed the certificate. It equals the result of identityOf for that CA, and serves for
	// exact comparisons with the cluster CA.
	signerID [sha256.Size]byte
	// intermediatesExpiry is the earliest expiry among the intermediate CAs that are sent with the certificate, or zero if
	// none are sent.
	intermediatesExpiry time.Time
	// chainSigners serves to verify the chain as a client does. It has the CA that signed the certificate, followed by the CA
	// that signed each intermediate CA that is sent with the certificate. A client must trust one of these CAs.
	chainSigners []tlskeys.Signer
	// hostHashes are the hashes of the certificate's DNS names and IP addresses.
	hostHashes []uint64
}

var hostSeed = maphash.MakeSeed()

func (s *certSummary) hasHost(host string) bool {
	return slices.Contains(s.hostHashes, maphash.String(hostSeed, host))
}

func hostHashesOf(c *x509.Certificate) []uint64 {
	var hosts []uint64
	for _, name := range c.DNSNames[:min(len(c.DNSNames), maxHosts)] {
		hosts = append(hosts, maphash.String(hostSeed, strings.ToLower(name)))
	}
	for _, ip := range c.IPAddresses[:min(len(c.IPAddresses), maxHosts)] {
		hosts = append(hosts, maphash.String(hostSeed, ip.String()))
	}
	return hosts
}

// summaryCache caches the results of readCertSummary by the hashes of its arguments, because parsing takes most of the time
// that Decide needs. The size of an entry is bounded, whatever users write into the Secrets.
var summaryCache = lru.New(4096)

// readCertSummary reads a certificate and its private key in PEM form. It returns nil if they are missing, unreadable, too
// long or do not belong together.
func readCertSummary(certificate, key []byte) *certSummary {
	if len(certificate) == 0 || len(key) == 0 {
		return nil
	}
	hashes := [2][sha256.Size]byte{sha256.Sum256(certificate), sha256.Sum256(key)}
	if cached, ok := summaryCache.Get(hashes); ok {
		return cached.(*certSummary)
	}
	var summary *certSummary
	if pair, err := tlskeys.Read(certificate, key); err == nil {
		c := pair.Leaf
		summary = &certSummary{notBefore: c.NotBefore, notAfter: c.NotAfter,
			signerID: sha256.Sum256(slices.Concat(c.RawIssuer, c.AuthorityKeyId))}
		summary.hostHashes = hostHashesOf(c)
		intermediates := withoutRoot(tlskeys.ChainAbove(c, readCAs(certificate)))
		summary.intermediatesExpiry, summary.chainSigners = earliestExpiry(intermediates), []tlskeys.Signer{tlskeys.SignerOf(c)}
		for _, ca := range intermediates {
			summary.chainSigners = append(summary.chainSigners, tlskeys.SignerOf(ca))
		}
	}
	summaryCache.Add(hashes, summary)
	return summary
}

// IsUsable reports whether a node can start, or the operator connect, with the certificate in a Secret.
func IsUsable(s *corev1.Secret, now time.Time) bool {
	if s == nil {
		return false
	}
	combined := s.Data[certmanagerv1.CertificateOutputFormatCombinedPEMKey]
	// The combined PEM file holds both the certificate and its private key.
	summary := readCertSummary(combined, combined)
	return summary != nil && now.Before(summary.notAfter)
}

// keyPair is the certificate of a CA with its private key in PEM form.
type keyPair struct {
	ca  *x509.Certificate
	key []byte
	// parents is the chain from the issuer of ca up to and including the root. It is empty if ca is itself a root.
	parents []*x509.Certificate
}

func (p *keyPair) chain() []*x509.Certificate {
	return slices.Concat([]*x509.Certificate{p.ca}, p.parents)
}

// parseCAKeyPair parses the certificate and the key of a CA in PEM form. It returns nil if they are invalid, if the certificate may
// not sign other certificates, or if it has expired by now.
func parseCAKeyPair(certificate, key []byte, now time.Time) *keyPair {
	pair, err := tlskeys.Read(certificate, key)
	if err != nil || !canSign(pair.Leaf) || !pair.Leaf.NotAfter.After(now) {
		return nil
	}
	der, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	if err != nil {
		return nil
	}
	caPair := &keyPair{ca: pair.Leaf, key: pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})}
	if len(pair.Certificate) > 1 {
		caPair.parents = tlskeys.ChainAbove(pair.Leaf, readCertificates(certificate))
	}
	return caPair
}

// readCAs returns the CA certificates in a PEM bundle.
func readCAs(bundle []byte) []*x509.Certificate {
	return slices.DeleteFunc(readCertificates(bundle), func(c *x509.Certificate) bool { return !canSign(c) })
}

func canSign(c *x509.Certificate) bool {
	return c.IsCA && (c.KeyUsage == 0 || c.KeyUsage&x509.KeyUsageCertSign != 0)
}

// identityOf returns a hash of a CA's subject and key identifier, the two values by which a certificate refers to the CA
// that signed it.
//
// The public key would not do as the identity, because Java and OpenSSL verify a certificate only against a CA with exactly
// this subject and key identifier. A renewed CA can keep its key and still get another key identifier, because key
// identifiers are not always computed in the same way (Go 1.25 changed the method).
func identityOf(ca *x509.Certificate) [sha256.Size]byte {
	return sha256.Sum256(slices.Concat(ca.RawSubject, ca.SubjectKeyId))
}

// isSameCA reports whether two CA certificates are interchangeable: a certificate signed by either also verifies with the
// other.
func isSameCA(a, b *x509.Certificate) bool {
	return identityOf(a) == identityOf(b) && bytes.Equal(a.RawSubjectPublicKeyInfo, b.RawSubjectPublicKeyInfo)
}

// readCertificates parses a PEM bundle, and skips the blocks that are not readable certificates.
func readCertificates(bundle []byte) []*x509.Certificate {
	if len(bundle) > maxBundleBytes {
		return nil
	}
	var certificates []*x509.Certificate
	for len(certificates) < maxCertificatesInBundle {
		var block *pem.Block
		if block, bundle = pem.Decode(bundle); block == nil {
			break
		}
		if c, err := x509.ParseCertificate(block.Bytes); err == nil && block.Type == "CERTIFICATE" {
			certificates = append(certificates, c)
		}
	}
	return certificates
}

func encodeCertificates(certificates ...*x509.Certificate) []byte {
	var out bytes.Buffer
	for _, c := range certificates {
		// Writing to a buffer does not fail.
		_ = pem.Encode(&out, &pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})
	}
	return out.Bytes()
}
