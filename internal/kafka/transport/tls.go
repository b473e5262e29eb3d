package transport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/internal/words"
)

// trust returns the trusted CAs, with a description for errors.
func trust(bundle []byte) (roots *x509.CertPool, trustedCAs string, err error) {
	if len(bundle) == 0 {
		return nil, "the system's CAs", nil
	}
	certificates, err := security.Certificates(bundle)
	if err != nil {
		return nil, "", fmt.Errorf("the CA bundle %w", err)
	}
	roots = x509.NewCertPool()
	var names []string
	for _, c := range certificates {
		roots.AddCert(c)
		names = append(names, fmt.Sprintf("%q", c.Subject))
	}
	return roots, "the configured CA (" + words.List(names, 3) + ")", nil
}

// encryption is the parsed form of a client's TLS settings.
type encryption struct {
	// settings are the source of the other fields.
	settings *security.TLS
	// config has no ServerName, which is set for each connection.
	config *tls.Config
	// trustedCAs and clientCertificateHint describe the trusted CAs and the client certificate in error messages.
	trustedCAs, clientCertificateHint string
}

func newEncryption(t *security.TLS) (*encryption, error) {
	roots, trustedCAs, err := trust(t.CA)
	if err != nil {
		return nil, err
	}
	e := &encryption{
		settings: t, config: &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots},
		trustedCAs: trustedCAs, clientCertificateHint: "this client has no certificate; if the listener requires one (mTLS), configure it",
	}
	e.config.CipherSuites = t.CipherSuites
	if t.OnlyTLS13 {
		e.config.MinVersion = tls.VersionTLS13
	}
	if len(t.Certificate) > 0 || t.Key != "" {
		if err := e.identify(append([]security.ClientKey{{Certificate: t.Certificate, Key: t.Key}}, t.OtherKeys...)); err != nil {
			return nil, fmt.Errorf("the client certificate: %w", err)
		}
	}
	return e, nil
}

// identify makes connections present the first of the client certificates that the broker accepts.
func (e *encryption) identify(keys []security.ClientKey) error {
	var pairs []*tls.Certificate
	var names []string
	for _, key := range keys {
		pair, err := key.KeyPair()
		if err != nil {
			return err
		}
		pairs = append(pairs, pair)
		names = append(names, fmt.Sprintf("%q, issued by %q, valid until %s", pair.Leaf.Subject, pair.Leaf.Issuer, pair.Leaf.NotAfter.UTC().Format(time.RFC3339)))
	}
	e.config.GetClientCertificate = func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
		accepted := slices.IndexFunc(pairs, func(pair *tls.Certificate) bool { return request.SupportsCertificate(pair) == nil })
		// If the broker accepts none, send the first certificate anyway. Go would send no certificate, and the broker could
		// then not report what is wrong with it.
		return pairs[max(accepted, 0)], nil
	}
	e.clientCertificateHint = fmt.Sprintf("this client's certificate is that of %s; check that the broker trusts its CA", strings.Join(names[:min(len(names), words.Few)], ", or that of "))
	return nil
}

// configFor returns the configuration of a connection to a host.
func (e *encryption) configFor(host string) *tls.Config {
	config := e.config.Clone()
	config.ServerName = host
	if e.settings.SkipHostName || e.settings.MatchCommonName {
		// Go's built-in verification always checks the host name, and only against subject alternative names, so
		// VerifyConnection replaces it.
		config.InsecureSkipVerify = true
		config.VerifyConnection = func(state tls.ConnectionState) error {
			if err := e.verify(state.PeerCertificates, host); err != nil {
				return &tls.CertificateVerificationError{UnverifiedCertificates: state.PeerCertificates, Err: err}
			}
			return nil
		}
	}
	return config
}

func (e *encryption) verify(sent []*x509.Certificate, host string) error {
	options := x509.VerifyOptions{Roots: e.config.RootCAs, Intermediates: x509.NewCertPool()}
	for _, c := range sent[1:] {
		options.Intermediates.AddCert(c)
	}
	own := *sent[0]
	chains, err := own.Verify(options)
	if err != nil || e.settings.SkipHostName {
		return err
	}
	// Go applies a CA's name constraints only to subject alternative names, so the common name is accepted as the host name
	// only if no CA in the chain has such constraints.
	constrains := func(ca *x509.Certificate) bool { return len(ca.PermittedDNSDomains)+len(ca.ExcludedDNSDomains) > 0 }
	if len(own.DNSNames) == 0 && !slices.ContainsFunc(slices.Concat(chains...), constrains) {
		own = x509.Certificate{DNSNames: []string{own.Subject.CommonName}, IPAddresses: own.IPAddresses}
	}
	return own.VerifyHostname(host)
}

// handshakeError distinguishes an unreachable broker from a certificate that one side does not
// accept.
func (e *encryption) handshakeError(address string, timeout time.Duration, err error) error {
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("%w: %s did not answer the TLS handshake within %s; is its listener encrypted?", ErrUnreachable, address, timeout)
	}
	if invalid, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return fmt.Errorf("%w: the certificate of %s is not accepted: %w; %s", ErrTLS, address, invalid.Err, e.advice(invalid))
	}
	if _, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		return fmt.Errorf("%w: %s does not use TLS: connect without encryption, or to the encrypted listener", ErrTLS, address)
	}
	if alert := e.alert(address, err); alert != nil {
		return alert
	}
	if IsNetworkError(err) {
		return fmt.Errorf("%w: %s closed the connection in the TLS handshake; is its listener encrypted? (%w)", ErrUnreachable, address, err)
	}
	return fmt.Errorf("%w: the TLS handshake with %s failed: %w", ErrTLS, address, err)
}

func (e *encryption) advice(invalid *tls.CertificateVerificationError) string {
	if _, ok := errors.AsType[x509.HostnameError](invalid); ok {
		return "connect to a host name in the certificate, or disable the host name verification"
	}
	if _, ok := errors.AsType[x509.UnknownAuthorityError](invalid); ok {
		issuer := "its issuer"
		if len(invalid.UnverifiedCertificates) > 0 {
			issuer = fmt.Sprintf("%q", invalid.UnverifiedCertificates[0].Issuer)
		}
		return fmt.Sprintf("it is verified with %s; configure the CA certificate of %s", e.trustedCAs, issuer)
	}
	return "it is verified with " + e.trustedCAs
}

// alert returns an error if the broker ended the connection with a TLS alert (RFC 8446,
// section 6). Go has no type for alerts, only the name of the operation (crypto/tls, Conn). If a
// broker does not accept the client's certificate, the alert comes after the handshake, with the
// first answer.
func (e *encryption) alert(address string, err error) error {
	if op, ok := errors.AsType[*net.OpError](err); !ok || op.Op != "remote error" {
		return nil
	}
	return fmt.Errorf("%w: %s ended the connection: %w; %s", ErrTLS, address, err, e.clientCertificateHint)
}

// tlsConn is an encrypted connection that explains the broker's alerts.
type tlsConn struct {
	net.Conn
	encryption *encryption
	address    string
}

// Read implements net.Conn.
func (c tlsConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if alert := c.encryption.alert(c.address, err); alert != nil {
		err = alert
	}
	return n, err
}
