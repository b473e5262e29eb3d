package certs

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"time"
)

// clockSkewAllowance is how far in the past the validity of a new certificate begins, so that clients whose clocks are behind
// accept the certificate.
const clockSkewAllowance = time.Hour

// issuedCertificate is a new serving certificate with its key and its CA, all in PEM format.
type issuedCertificate struct{ cert, key, ca []byte }

// issueSelfSigned creates a CA, and a serving certificate for the hosts, which are DNS names or IP
// addresses. Both have the same validity. The key of the CA never leaves this function, so
// nobody can use it to sign another certificate that the API server would trust.
func issueSelfSigned(now time.Time, hosts []string, validity time.Duration) (issuedCertificate, error) {
	if len(hosts) == 0 {
		return issuedCertificate{}, errors.New("a serving certificate needs at least one host")
	}
	notBefore, notAfter := now.Add(-clockSkewAllowance), now.Add(validity)
	ca, caKey, caDER, err := issueCA(notBefore, notAfter)
	if err != nil {
		return issuedCertificate{}, err
	}
	serial, err := newSerial()
	if err != nil {
		return issuedCertificate{}, err
	}
	leaf := &x509.Certificate{
		SerialNumber:          serial,
		Subject:               pkix.Name{CommonName: "sluice"},
		NotBefore:             notBefore,
		NotAfter:              notAfter,
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		BasicConstraintsValid: true,
	}
	for _, h := range hosts {
		if ip := net.ParseIP(h); ip != nil {
			leaf.IPAddresses = append(leaf.IPAddresses, ip)
		} else {
			leaf.DNSNames = append(leaf.DNSNames, h)
		}
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return issuedCertificate{}, fmt.Errorf("generating the serving key: %w", err)
	}
	leafDER, err := x509.CreateCertificate(rand.Reader, leaf, ca, key.Public(), caKey)
	if err != nil {
		return issuedCertificate{}, fmt.Errorf("signing the serving certificate: %w", err)
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return issuedCertificate{}, fmt.Errorf("encoding the serving key: %w", err)
	}
	return issuedCertificate{
		cert: encodeCertificate(leafDER),
		key:  pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}),
		ca:   encodeCertificate(caDER),
	}, nil
}

func issueCA(notBefore, notAfter time.Time) (*x509.Certificate, *ecdsa.PrivateKey, []byte, error) {
	serial, err := newSerial()
	if err != nil {
		return nil, nil, nil, err
	}
	// Each CA has a different subject, because some verifiers find the issuer by its name.
	template := &x509.Certificate{
		SerialNumber:          serial,
		Subject:               pkix.Name{CommonName: fmt.Sprintf("sluice-ca-%x", serial.Bytes()[:4])},
		NotBefore:             notBefore,
		NotAfter:              notAfter,
		KeyUsage:              x509.KeyUsageCertSign,
		IsCA:                  true,
		MaxPathLenZero:        true,
		BasicConstraintsValid: true,
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, nil, fmt.Errorf("generating the key of the CA: %w", err)
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, nil, nil, fmt.Errorf("signing the CA: %w", err)
	}
	ca, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, nil, nil, fmt.Errorf("reading the new CA: %w", err)
	}
	return ca, key, der, nil
}

// newSerial returns a random positive number of 127 bits. RFC 5280 (4.1.2.2) allows up to 20
// octets.
func newSerial() (*big.Int, error) {
	limit := new(big.Int).Lsh(big.NewInt(1), 126)
	n, err := rand.Int(rand.Reader, limit)
	if err != nil {
		return nil, fmt.Errorf("generating a serial number: %w", err)
	}
	return n.Add(n, limit), nil
}

func encodeCertificate(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}
