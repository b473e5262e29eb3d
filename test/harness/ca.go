package harness

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"slices"
	"testing"
	"time"
)

// CA is a company's certificate authority. Unlike those of cert-manager, it can expire within minutes.
type CA struct {
	// Chain holds the certificates of the CA and its parents, and Key holds its private key, both in PEM form.
	Chain, Key []byte

	certificate *x509.Certificate
	signer      *ecdsa.PrivateKey
}

// NewCA returns a CA that has been valid for a day, and is a root if there is no parent. If domains are given, it may
// sign only names in them.
func NewCA(t testing.TB, parent *CA, name string, end time.Time, domains ...string) *CA {
	t.Helper()
	must := func(err error) {
		if err != nil {
			t.Fatalf("creating the CA %s: %v", name, err)
		}
	}
	signer, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(err)
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: time.Now().AddDate(0, 0, -1), NotAfter: end,
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign, PermittedDNSDomains: domains,
	}
	if parent == nil {
		parent = &CA{certificate: template, signer: signer}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent.certificate, signer.Public(), parent.signer)
	must(err)
	certificate, err := x509.ParseCertificate(der)
	must(err)
	key, err := x509.MarshalPKCS8PrivateKey(signer)
	must(err)
	return &CA{
		Chain:       slices.Concat(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), parent.Chain),
		Key:         pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}),
		certificate: certificate, signer: signer,
	}
}
