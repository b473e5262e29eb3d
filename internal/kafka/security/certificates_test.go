package security_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

// Tenants supply the CAs with which the operator verifies their brokers.
func TestCACertificatesWithHugeRSAKeysAreRefused(t *testing.T) {
	t.Parallel()
	signer, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	for bits, refused := range map[uint]bool{4096: false, 8192: false, 8193: true, 1 << 20: true} {
		modulus := new(big.Int).Lsh(big.NewInt(1), bits)
		key := &rsa.PublicKey{N: modulus.Sub(modulus, big.NewInt(1)), E: 65537}
		template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().AddDate(1, 0, 0), IsCA: true, BasicConstraintsValid: true, SubjectKeyId: []byte{1}}
		der, err := x509.CreateCertificate(rand.Reader, template, template, key, signer)
		if err != nil {
			t.Fatal(err)
		}
		ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
		_, err = security.Certificates(ca)
		if (err != nil) != refused || refused && !strings.Contains(err.Error(), "8192 bits") {
			t.Errorf("%d bits: %v", bits, err)
		}
	}
}

// The largest Secret takes a fraction of a second.
func BenchmarkCertificates(b *testing.B) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		b.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().AddDate(1, 0, 0)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		b.Fatal(err)
	}
	one := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	largest := []byte(strings.Repeat(one, 1<<20/len(one)))
	for b.Loop() {
		if _, err := security.Certificates(largest); err != nil {
			b.Fatal(err)
		}
	}
}
