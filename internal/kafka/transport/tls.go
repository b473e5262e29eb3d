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
	"github.com/sluice-kafka/sluice/internal/tlskeys"
	"github.com/sluice-kafka/sluice/internal/words"
)

// parseCABundle returns the CAs of a PEM bundle, and a description of them for error messages. For an empty bundle, roots is
// nil, which makes Go use the system's CAs.
func parseCABundle(bundle []byte) (roots *x509.CertPool, description string, err error) {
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

// parsedTLS is the parsed form of a client's TLS settings.
type parsedTLS struct {
	// settings are the source of the other fields.
	settings *security.TLS
	// config has no ServerName, which is set for each connection.
	config *tls.Config
	// caDescription and clientCertificateHint describe the trusted CAs and the client certificate in error messages.
	caDescription, clientCertificateHint string
	// clientLimit is the certificate with which the last of the client's chains expires, or nil if the client has none.
	clientLimit *x509.Certificate
}

func parseTLS(t *security.TLS) (*parsedTLS, error) {
	roots, caDescription, err := parseCABundle(t.CA)
	if err != nil {
		return nil, err
	}
	p := &parsedTLS{
		settings: t, config: &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots},
		caDescription:         caDescription,
		clientCertificateHint: "this client has no certificate; if the listener requires one (mTLS), configure it",
	}
	p.config.CipherSuites = t.CipherSuites
	if t.OnlyTLS13 {
		p.config.MinVersion = tls.VersionTLS13
	}
	if len(t.Certificate) > 0 || t.Key != "" {
		if err := p.setClientCertificates(append([]security.ClientKey{{Certificate: t.Certificate, Key: t.Key}},
			t.OtherKeys...)); err != nil {
			return nil, fmt.Errorf("the client certificate: %w", err)
		}
	}
	return p, nil
}

// setClientCertificates makes connections present the first of the client certificates that the broker accepts.
func (p *parsedTLS) setClientCertificates(keys []security.ClientKey) error {
	var pairs []*tls.Certificate
	var names []string
	for _, key := range keys {
		pair, err := key.KeyPair()
		if err != nil {
			return err
		}
		pairs = append(pairs, pair)
		if limit := tlskeys.Limiting(tlskeys.ChainOf(pair), nil); p.clientLimit == nil || limit.NotAfter.After(p.clientLimit.NotAfter) {
			p.clientLimit = limit
		}
		names = append(names, fmt.Sprintf("%q, issued by %q, valid until %s", pair.Leaf.Subject, pair.Leaf.Issuer, pair.Leaf.NotAfter.UTC().Format(time.RFC3339)))
	}
	p.config.GetClientCertificate = func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
		acceptedIndex := slices.IndexFunc(pairs, func(pair *tls.Certificate) bool { return request.SupportsCertificate(pair) == nil })
		// If the broker accepts none, send the first certificate anyway. By default Go would send no certificate, and the
		// broker could then not report what is wrong with the certificate.
		return pairs[max(acceptedIndex, 0)], nil
	}
	p.clientCertificateHint = fmt.Sprintf("this client has a certificate for %s; check that the broker trusts its CA",
		strings.Join(names[:min(len(names), words.DefaultListLimit)], ", and one for "))
	return nil
}

// configFor returns the configuration of a connection to a host.
func (p *parsedTLS) configFor(host string) *tls.Config {
	config := p.config.Clone()
	config.ServerName = host
	if p.settings.SkipHostName || p.settings.MatchCommonName {
		// Go's built-in verification can neither skip the host name nor match it against the common name. It is therefore
		// turned off, and VerifyConnection verifies the certificate instead.
		config.InsecureSkipVerify = true
		config.VerifyConnection = func(state tls.ConnectionState) error {
			if err := p.verifyServerCertificate(state.PeerCertificates, host); err != nil {
				return &tls.CertificateVerificationError{UnverifiedCertificates: state.PeerCertificates, Err: err}
			}
			return nil
		}
	}
	return config
}

// verifyServerCertificate verifies the certificate chain that the broker sent, and then the host name unless SkipHostName is
// set. Like Java, it matches the host name against the common name if the certificate has no DNS names.
func (p *parsedTLS) verifyServerCertificate(peerCertificates []*x509.Certificate, host string) error {
	options := x509.VerifyOptions{Roots: p.config.RootCAs, Intermediates: x509.NewCertPool()}
	for _, c := range peerCertificates[1:] {
		options.Intermediates.AddCert(c)
	}
	leaf := *peerCertificates[0]
	chains, err := leaf.Verify(options)
	if err != nil || p.settings.SkipHostName {
		return err
	}
	// The common name is accepted as the host name only if no CA in the chain has name constraints. Go applies those only to
	// subject alternative names, so a common name could bypass them.
	hasNameConstraints := func(ca *x509.Certificate) bool { return len(ca.PermittedDNSDomains)+len(ca.ExcludedDNSDomains) > 0 }
	if len(leaf.DNSNames) == 0 && !slices.ContainsFunc(slices.Concat(chains...), hasNameConstraints) {
		leaf = x509.Certificate{DNSNames: []string{leaf.Subject.CommonName}, IPAddresses: leaf.IPAddresses}
	}
	return leaf.VerifyHostname(host)
}

// classifyHandshakeError distinguishes an unreachable broker from a certificate that one side does not
// accept.
func (p *parsedTLS) classifyHandshakeError(address string, timeout time.Duration, err error) error {
	if errors.As(err, new(*TunnelError)) {
		return err
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("%w: %s did not answer the TLS handshake within %s; is its listener encrypted?", ErrUnreachable, address, timeout)
	}
	if verifyErr, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		if problem := describeInvalidDates(limitingCertificate(verifyErr.UnverifiedCertificates, p.settings)); problem != "" {
			return fmt.Errorf("%w: the certificate of %s is not accepted: %s", ErrTLS, address, problem)
		}
		return fmt.Errorf("%w: the certificate of %s is not accepted: %w; %s",
			ErrTLS, address, verifyErr.Err, p.formatCertificateAdvice(verifyErr))
	}
	if _, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		return fmt.Errorf("%w: %s does not use TLS: connect without encryption, or to the encrypted listener", ErrTLS, address)
	}
	if alert := p.explainAlert(address, err); alert != nil {
		return alert
	}
	if IsNetworkError(err) {
		return fmt.Errorf("%w: %s closed the connection in the TLS handshake; is its listener encrypted? (%w)", ErrUnreachable, address, err)
	}
	return fmt.Errorf("%w: the TLS handshake with %s failed: %w", ErrTLS, address, err)
}

func (p *parsedTLS) formatCertificateAdvice(verifyErr *tls.CertificateVerificationError) string {
	if _, ok := errors.AsType[x509.HostnameError](verifyErr); ok {
		return "connect to a host name in the certificate, or disable the host name verification"
	}
	if _, ok := errors.AsType[x509.UnknownAuthorityError](verifyErr); ok {
		issuer := "its issuer"
		if len(verifyErr.UnverifiedCertificates) > 0 {
			issuer = fmt.Sprintf("%q", verifyErr.UnverifiedCertificates[0].Issuer)
		}
		return fmt.Sprintf("it was checked against %s; configure the CA certificate of %s", p.caDescription, issuer)
	}
	return "it was checked against " + p.caDescription
}

// explainAlert returns an error if err says that the broker ended the connection with a TLS alert (RFC 8446, section 6), and
// nil otherwise. crypto/tls has no error type for a received alert, so the alert is recognized by its operation name, "remote
// error". An alert about a refused client certificate arrives after the handshake, in place of the first response.
func (p *parsedTLS) explainAlert(address string, err error) error {
	if op, ok := errors.AsType[*net.OpError](err); !ok || op.Op != "remote error" {
		return nil
	}
	hint := p.clientCertificateHint
	if p.clientLimit != nil && describeInvalidDates(p.clientLimit) != "" {
		hint = "this client's certificate " + describeInvalidDates(p.clientLimit)
	}
	return fmt.Errorf("%w: %s ended the connection: %w; %s", ErrTLS, address, err, hint)
}

// tlsConn is an encrypted connection that explains the broker's alerts.
type tlsConn struct {
	net.Conn
	parsedTLS *parsedTLS
	address   string
}

// Read implements net.Conn.
func (c tlsConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if alert := c.parsedTLS.explainAlert(c.address, err); alert != nil {
		err = alert
	}
	return n, err
}
