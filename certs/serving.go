package certs

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"k8s.io/utils/clock"
)

// ErrNotLoaded is returned while there is no serving certificate yet.
var ErrNotLoaded = errors.New("no serving certificate loaded yet")

// ErrExpired is returned if the serving certificate has expired.
var ErrExpired = errors.New("the serving certificate has expired")

// Source provides the operator's TLS servers (webhooks and metrics) with the current certificate. A server can be configured
// with the Source before the first certificate is loaded.
type Source struct {
	clock   clock.PassiveClock
	current atomic.Pointer[servingCertificate]
}

// NewSource returns a Source without a certificate.
func NewSource(c clock.PassiveClock) *Source { return &Source{clock: c} }

// Configure makes a TLS server get its certificate from the Source in every handshake, and
// accept only TLS 1.3.
func (s *Source) Configure(c *tls.Config) {
	c.MinVersion = tls.VersionTLS13
	c.GetCertificate = s.GetCertificate
}

// GetCertificate returns the current certificate. It is meant for the field GetCertificate of tls.Config.
func (s *Source) GetCertificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	cert := s.current.Load()
	if cert == nil {
		return nil, ErrNotLoaded
	}
	return &cert.certificate, nil
}

// Ready is a readiness check: it fails while there is no valid certificate.
func (s *Source) Ready(*http.Request) error {
	cert := s.current.Load()
	if cert == nil {
		return ErrNotLoaded
	}
	if now := s.clock.Now(); cert.isExpired(now) {
		return fmt.Errorf("%w at %s; see the log of the certificates controller",
			ErrExpired, cert.limiting().NotAfter.UTC().Format(time.RFC3339))
	}
	return nil
}

// Schedule returns when the served certificate is due for renewal, and when its chain expires. Both times are zero while no
// certificate is served.
func (s *Source) Schedule(mode Mode) (renewal, expiry time.Time) {
	cert := s.servedCertificate()
	if cert == nil {
		return time.Time{}, time.Time{}
	}
	if mode == ModeCertManager {
		return renewalTimeFrom(cert, cert.leaf().NotBefore), cert.limiting().NotAfter
	}
	return renewalTime(cert), cert.limiting().NotAfter
}

func (s *Source) servedCertificate() *servingCertificate { return s.current.Load() }

func (s *Source) serve(cert *servingCertificate) { s.current.Store(cert) }

// servingInput is what planServing needs to decide when to switch to a new certificate. API servers verify the certificate with
// the CAs in the caBundle of the webhook configurations, so they must receive a new CA before the switch.
type servingInput struct {
	now time.Time
	// served is the certificate that is being served, or nil if there is none yet. target is the certificate in the Secret,
	// which will replace served.
	served, target *servingCertificate
	// publishedSince is the time since which this replica of the operator has seen the CAs of target in every caBundle.
	publishedSince time.Time
	// hadOtherCAs reports whether a caBundle had an unexpired CA of some other certificate when this replica first read
	// target. If so, API servers may still trust only that other CA, and would reject target until propagationDelay has
	// passed.
	hadOtherCAs bool
	// propagationDelay is how long an API server may take to receive a changed webhook
	// configuration.
	propagationDelay time.Duration
}

// planServing decides whether to serve target now, and if not, how long to wait before checking again. It assumes that the
// CAs of target are already in all webhook configurations.
func planServing(in servingInput) (serve bool, wait time.Duration, reason string) {
	hasNoValidCertificate := in.served == nil || in.served.isExpired(in.now)
	switch {
	case in.target.equal(in.served):
		return false, 0, "it is already served"
	case hasNoValidCertificate && !in.hadOtherCAs:
		// This replica has nothing valid to serve instead, and no other CA is in use, as after a fresh installation.
		return true, 0, "no API server trusts another certificate"
	}
	if wait = in.propagationDelay - in.now.Sub(in.publishedSince); wait > 0 {
		return false, wait, "API servers may not have received its CA yet"
	}
	return true, 0, "its CA has been published for long enough"
}
