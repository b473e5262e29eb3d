package kafka

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"time"
)

// Authority signs certificates.
type Authority struct {
	certificate *x509.Certificate
	key         *ecdsa.PrivateKey
	// chain has the intermediate CAs that follow an issued certificate, in PEM form.
	chain []byte
}

// NewAuthority creates a CA with the given name.
func NewAuthority(name string) (*Authority, error) { return newAuthority(Subject{Name: name}, nil) }

// Intermediate creates a CA below this one.
func (a *Authority) Intermediate(s Subject) (*Authority, error) { return newAuthority(s, a) }

func newAuthority(s Subject, parent *Authority) (*Authority, error) {
	name := s.Name
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("making the CA %s: %w", name, err)
	}
	template, err := unsigned(s)
	if err != nil {
		return nil, fmt.Errorf("making the CA %s: %w", name, err)
	}
	template.IsCA, template.BasicConstraintsValid = true, true
	template.KeyUsage = x509.KeyUsageCertSign
	signer := cmp.Or(parent, &Authority{certificate: template, key: key})
	raw, err := x509.CreateCertificate(rand.Reader, template, signer.certificate, key.Public(), signer.key)
	if err != nil {
		return nil, fmt.Errorf("making the CA %s: %w", name, err)
	}
	certificate, err := x509.ParseCertificate(raw)
	if err != nil {
		return nil, fmt.Errorf("making the CA %s: %w", name, err)
	}
	created := &Authority{certificate: certificate, key: key}
	if parent != nil {
		created.chain = append(created.CA(), parent.chain...)
	}
	return created, nil
}

// Subject identifies the owner of a certificate.
type Subject struct {
	// Name is the common name.
	Name string
	// Hosts are names and IP addresses.
	Hosts []string
	// NotAfter is when the certificate expires. The default is in one day.
	NotAfter time.Time
}

func unsigned(s Subject) (*x509.Certificate, error) {
	serial, err := rand.Int(rand.Reader, big.NewInt(1<<62))
	if err != nil {
		return nil, err
	}
	now := time.Now()
	t := &x509.Certificate{
		SerialNumber: serial,
		Subject:      pkix.Name{CommonName: s.Name},
		NotBefore:    now.Add(-24 * time.Hour),
		NotAfter:     s.NotAfter,
	}
	if t.NotAfter.IsZero() {
		t.NotAfter = now.Add(24 * time.Hour)
	}
	for _, host := range s.Hosts {
		if ip := net.ParseIP(host); ip != nil {
			t.IPAddresses = append(t.IPAddresses, ip)
		} else {
			t.DNSNames = append(t.DNSNames, host)
		}
	}
	return t, nil
}

// CA is the authority's own certificate in PEM form.
func (a *Authority) CA() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: a.certificate.Raw})
}

// Issue makes a certificate for servers and clients, and its key, in PEM form (the key in PKCS #8, the only format that Kafka
// reads).
func (a *Authority) Issue(s Subject) (certificate, key []byte, err error) {
	t, err := unsigned(s)
	if err != nil {
		return nil, nil, fmt.Errorf("issuing a certificate for %s: %w", s.Name, err)
	}
	t.KeyUsage = x509.KeyUsageDigitalSignature
	t.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, fmt.Errorf("issuing a certificate for %s: %w", s.Name, err)
	}
	raw, err := x509.CreateCertificate(rand.Reader, t, a.certificate, private.Public(), a.key)
	if err != nil {
		return nil, nil, fmt.Errorf("issuing a certificate for %s: %w", s.Name, err)
	}
	encoded, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		return nil, nil, fmt.Errorf("issuing a certificate for %s: %w", s.Name, err)
	}
	return append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: raw}), a.chain...), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: encoded}), nil
}

// Server returns the configuration of a server with a certificate for the subject. If it asks clients for
// certificates, it accepts those of the same authority.
func (a *Authority) Server(s Subject) (*tls.Config, error) {
	certificate, key, err := a.Issue(s)
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		return nil, fmt.Errorf("reading the certificate of %s: %w", s.Name, err)
	}
	clients := x509.NewCertPool()
	clients.AddCert(a.certificate)
	return &tls.Config{Certificates: []tls.Certificate{pair}, ClientCAs: clients}, nil
}
