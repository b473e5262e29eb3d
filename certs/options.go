package certs

import (
	"time"

	"k8s.io/utils/clock"
)

// Mode selects who issues the certificate and writes the Secret.
type Mode string

const (
	// ModeSelfSigned has the replicas issue and renew the certificate.
	ModeSelfSigned Mode = "self-signed"
	// ModeCertManager leaves issuing and renewing the certificate to cert-manager.
	ModeCertManager Mode = "cert-manager"
)

// Options of the certificates controller.
type Options struct {
	// Mode selects who issues the certificate.
	Mode Mode
	// Namespace and SecretName of the Secret with tls.crt, tls.key and ca.crt.
	Namespace, SecretName string
	// Hosts are the DNS names and IP addresses that API servers may call. A self-signed certificate is valid for all of
	// them. A certificate from cert-manager must be valid for at least one of them.
	Hosts []string
	// ValidatingConfiguration and MutatingConfiguration name the webhook
	// configurations whose caBundle is set; empty for none.
	ValidatingConfiguration, MutatingConfiguration string
	// Validity of a self-signed certificate, which is renewed after two thirds of it.
	Validity time.Duration
	// PropagationDelay is how long a CA is published before a certificate that it issued is
	// served. API servers have to receive a changed webhook configuration within this time.
	PropagationDelay time.Duration
	// RetireAfter is how long a CA stays published after this replica has stopped needing it, because other replicas may
	// still need it.
	RetireAfter time.Duration
	// Clock for validity and delays.
	Clock clock.PassiveClock
}
