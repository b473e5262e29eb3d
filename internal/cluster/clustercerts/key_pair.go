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

// Users can write anything into Secrets and ConfigMaps, so the sizes of what is read are limited.
const (
	maxBundleBytes          = 256 << 10
	maxCertificatesInBundle = 20
	maxHosts                = 256
)

// issued summarizes an issued certificate whose private key is present. It is kept small, because every node has a
// certificate.
type issued struct {
	notBefore, notAfter time.Time
	// signer identifies the CA that signed the certificate. It equals the result of identityOf for that CA.
	signer [sha256.Size]byte
	// chainEnd is the earliest expiry among the intermediate CAs that are sent with the certificate, or zero if none are
	// sent.
	chainEnd time.Time
	// signers identifies the issuer of the certificate, followed by the issuers of the intermediate CAs that are sent with
	// it. A client must trust one of these issuers.
	signers []signer
	// hosts are the hashes of the certificate's DNS names and IP addresses.
	hosts []uint64
}

var hostSeed = maphash.MakeSeed()

func (i *issued) hasHost(host string) bool {
	return slices.Contains(i.hosts, maphash.String(hostSeed, host))
}

func hostsOf(c *x509.Certificate) []uint64 {
	var hosts []uint64
	for _, name := range c.DNSNames[:min(len(c.DNSNames), maxHosts)] {
		hosts = append(hosts, maphash.String(hostSeed, strings.ToLower(name)))
	}
	for _, ip := range c.IPAddresses[:min(len(c.IPAddresses), maxHosts)] {
		hosts = append(hosts, maphash.String(hostSeed, ip.String()))
	}
	return hosts
}

// issuedCache caches the results of readIssued by the hashes of its arguments, because parsing takes most of the time of a
// decision. The size of an entry is bounded, whatever users write into the Secrets.
var issuedCache = lru.New(4096)

// readIssued reads a certificate and its private key in PEM form. It returns nil if they are missing,
// unreadable, too long or do not belong together.
func readIssued(certificate, key []byte) *issued {
	if len(certificate) == 0 || len(key) == 0 {
		return nil
	}
	hashes := [2][sha256.Size]byte{sha256.Sum256(certificate), sha256.Sum256(key)}
	if known, ok := issuedCache.Get(hashes); ok {
		return known.(*issued)
	}
	var found *issued
	if pair, err := tlskeys.Read(certificate, key); err == nil {
		c := pair.Leaf
		found = &issued{notBefore: c.NotBefore, notAfter: c.NotAfter, signer: sha256.Sum256(slices.Concat(c.RawIssuer, c.AuthorityKeyId))}
		found.hosts = hostsOf(c)
		sent := sentChain(chainAbove(c, readCAs(certificate)))
		found.chainEnd, found.signers = endOf(sent), []signer{signerOf(c)}
		for _, ca := range sent {
			found.signers = append(found.signers, signerOf(ca))
		}
	}
	issuedCache.Add(hashes, found)
	return found
}

// IsUsable reports whether a node can start, or the operator connect, with the certificate in a Secret.
func IsUsable(s *corev1.Secret, now time.Time) bool {
	if s == nil {
		return false
	}
	combined := s.Data[certmanagerv1.CertificateOutputFormatCombinedPEMKey]
	found := readIssued(combined, combined)
	return found != nil && now.Before(found.notAfter)
}

// keyPair is the certificate of a CA with its private key in PEM form.
type keyPair struct {
	ca  *x509.Certificate
	key []byte
	// above is the chain from the issuer of ca up to and including the root. It is empty if ca is itself a root.
	above []*x509.Certificate
}

func (p *keyPair) chain() []*x509.Certificate {
	return slices.Concat([]*x509.Certificate{p.ca}, p.above)
}

// readCA parses the certificate and the key of a CA in PEM form. It returns nil if they are invalid, if the certificate may
// not sign other certificates, or if it has expired by now.
func readCA(certificate, key []byte, now time.Time) *keyPair {
	pair, err := tlskeys.Read(certificate, key)
	if err != nil || !canSign(pair.Leaf) || !pair.Leaf.NotAfter.After(now) {
		return nil
	}
	der, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	if err != nil {
		return nil
	}
	found := &keyPair{ca: pair.Leaf, key: pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})}
	if len(pair.Certificate) > 1 {
		found.above = chainAbove(pair.Leaf, readCertificates(certificate))
	}
	return found
}

// readCAs returns the CA certificates in a PEM bundle.
func readCAs(bundle []byte) []*x509.Certificate {
	return slices.DeleteFunc(readCertificates(bundle), func(c *x509.Certificate) bool { return !canSign(c) })
}

func canSign(c *x509.Certificate) bool {
	return c.IsCA && (c.KeyUsage == 0 || c.KeyUsage&x509.KeyUsageCertSign != 0)
}

// identityOf returns a hash of the subject and the key identifier by which certificates refer to the CA that signed them.
// Java and OpenSSL verify a certificate only against a CA with exactly this subject and key identifier; the same key is not
// enough. A renewed CA can have the same key and another identifier, because key identifiers are not always computed in the
// same way (Go 1.25 changed the method).
func identityOf(ca *x509.Certificate) [sha256.Size]byte {
	return sha256.Sum256(slices.Concat(ca.RawSubject, ca.SubjectKeyId))
}

// isSameCA reports whether two CA certificates are interchangeable: a certificate signed by either also verifies with the
// other.
func isSameCA(a, b *x509.Certificate) bool {
	return identityOf(a) == identityOf(b) && bytes.Equal(a.RawSubjectPublicKeyInfo, b.RawSubjectPublicKeyInfo)
}

// readCertificates reads certificates in PEM form, and leaves out what is unreadable.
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

func writeCertificates(certificates ...*x509.Certificate) []byte {
	var out bytes.Buffer
	for _, c := range certificates {
		// Writing to a buffer does not fail.
		_ = pem.Encode(&out, &pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})
	}
	return out.Bytes()
}
