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

// Source provides TLS servers with the current certificate. A server can be configured with it before the first certificate
// is loaded.
type Source struct {
	clock   clock.PassiveClock
	current atomic.Pointer[pair]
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
	p := s.current.Load()
	if p == nil {
		return nil, ErrNotLoaded
	}
	return &p.certificate, nil
}

// Ready is a readiness check: it fails while there is no valid certificate.
func (s *Source) Ready(*http.Request) error {
	p := s.current.Load()
	if p == nil {
		return ErrNotLoaded
	}
	if now := s.clock.Now(); p.expired(now) {
		return fmt.Errorf("%w at %s; see the log of the certificates controller",
			ErrExpired, p.leaf().NotAfter.UTC().Format(time.RFC3339))
	}
	return nil
}

// Schedule returns when the served certificate is due for renewal, and when it expires. Both times are zero while no
// certificate is served.
func (s *Source) Schedule(mode Mode) (renewal, expiry time.Time) {
	p := s.served()
	if p == nil {
		return time.Time{}, time.Time{}
	}
	expiry = p.leaf().NotAfter
	if mode == ModeCertManager {
		// cert-manager also renews after two thirds of the validity, but counts from NotBefore.
		return expiry.Add(-expiry.Sub(p.leaf().NotBefore) / 3), expiry
	}
	return renewalTime(p), expiry
}

func (s *Source) served() *pair { return s.current.Load() }

func (s *Source) serve(p *pair) { s.current.Store(p) }

// servingInput is the input of planServing.
type servingInput struct {
	now time.Time
	// served is the certificate that is being served, or nil if there is none yet. target is the certificate in the Secret,
	// which is to replace it.
	served, target *pair
	// publishedSince is since when the CAs of target have been in all webhook
	// configurations, as observed by this replica.
	publishedSince time.Time
	// othersTrusted reports whether a webhook configuration had other CAs than those of
	// target before this replica changed it.
	othersTrusted bool
	// propagationDelay is how long an API server may take to receive a changed webhook
	// configuration.
	propagationDelay time.Duration
}

// planServing decides whether to serve target now, and if not, how long to wait before checking again. It assumes that the
// CAs of target are already in all webhook configurations.
func planServing(in servingInput) (serve bool, wait time.Duration, reason string) {
	idle := in.served == nil || in.served.expired(in.now)
	switch {
	case in.target.same(in.served):
		return false, 0, "it is already served"
	case idle && !in.othersTrusted:
		return true, 0, "no API server trusts another certificate"
	}
	if wait = in.propagationDelay - in.now.Sub(in.publishedSince); wait > 0 {
		return false, wait, "API servers may not have received its CA yet"
	}
	return true, 0, "its CA has been published for long enough"
}
