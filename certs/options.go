package certs

import (
	"time"

	"k8s.io/utils/clock"
)

// Mode selects who issues the certificate and writes the Secret.
type Mode string

const (
	// ModeSelfSigned means that the operator's replicas issue and renew the certificate themselves.
	ModeSelfSigned Mode = "self-signed"
	// ModeCertManager leaves issuing and renewing the certificate to cert-manager.
	ModeCertManager Mode = "cert-manager"
)

// Options configure the controller that manages the operator's webhook certificate.
type Options struct {
	// Mode selects who issues the certificate.
	Mode Mode
	// Namespace and SecretName of the Secret with tls.crt, tls.key and ca.crt.
	Namespace, SecretName string
	// Hosts are the webhook server's own DNS names and IP addresses, at which API servers reach it. A self-signed certificate
	// is valid for all of them. A certificate from cert-manager must be valid for at least one of them.
	Hosts []string
	// ValidatingConfiguration and MutatingConfiguration name the webhook configurations whose caBundle the controller sets. An
	// empty name means that there is no such configuration.
	ValidatingConfiguration, MutatingConfiguration string
	// Validity is the lifetime of a self-signed certificate. The certificate is renewed after two thirds of its lifetime.
	Validity time.Duration
	// PropagationDelay is how long to wait between adding a CA to the caBundle and serving a certificate from that CA. API
	// servers have to receive the changed webhook configuration within this time.
	PropagationDelay time.Duration
	// RetireAfter is how long a CA stays in the caBundle after this replica has stopped needing it, because other replicas may
	// still serve a certificate from that CA.
	RetireAfter time.Duration
	// Clock provides the current time, for the certificate's validity and for the delays.
	Clock clock.PassiveClock
}
