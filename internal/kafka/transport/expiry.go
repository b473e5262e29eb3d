package transport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/internal/tlskeys"
)

// LimitingCertificate returns the certificate with which the chain of a TLS listener expires. It needs no credentials, and
// does not verify the chain.
func (d *Dialer) LimitingCertificate(ctx context.Context, address string) (*x509.Certificate, error) {
	conn, err := d.dialTCP(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }()
	ctx, cancel := context.WithTimeout(ctx, d.timeout)
	defer cancel()
	var sent []*x509.Certificate
	err = tls.Client(conn, &tls.Config{ServerName: conn.host, InsecureSkipVerify: true, VerifyConnection: func(state tls.ConnectionState) error {
		sent = state.PeerCertificates
		// Hang up before Go sends an alert, which Kafka would log and count as a failed authentication.
		_ = conn.Close()
		return net.ErrClosed
	}}).HandshakeContext(ctx)
	if len(sent) == 0 {
		return nil, err
	}
	return limitingCertificate(sent, conn.tls), nil
}

// limitingCertificate applies tlskeys.Limiting with the CAs of settings, which may be nil.
func limitingCertificate(sent []*x509.Certificate, settings *security.TLS) *x509.Certificate {
	var trusted []*x509.Certificate
	if settings != nil {
		trusted, _ = security.Certificates(settings.CA)
	}
	first := tlskeys.Limiting(sent, trusted)
	if first == sent[0] {
		return first
	}
	// A public CA may append an expired cross-signed certificate, which clients skip because they trust a root below it.
	options := x509.VerifyOptions{Intermediates: x509.NewCertPool()}
	for _, c := range sent[1:] {
		options.Intermediates.AddCert(c)
	}
	publicChains, _ := sent[0].Verify(options)
	for _, chain := range publicChains {
		trusted = append(slices.Clip(trusted), chain[len(chain)-1])
	}
	return tlskeys.Limiting(sent, trusted)
}

// describeInvalidDates returns "" for a certificate that is valid now. Go's own message includes the current time, which would
// change a status with every attempt.
func describeInvalidDates(c *x509.Certificate) string {
	switch now := time.Now(); {
	case now.After(c.NotAfter):
		return fmt.Sprintf("%q expired at %s; renew it", c.Subject, c.NotAfter.UTC().Format(time.RFC3339))
	case now.Before(c.NotBefore):
		return fmt.Sprintf("%q is not valid before %s; check the clocks", c.Subject, c.NotBefore.UTC().Format(time.RFC3339))
	}
	return ""
}
