package certs

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/tlskeys"
)

// This file decides when the operator's self-signed webhook certificate, which is stored in a Secret, has to be replaced.

// renewalDecision says whether and why the certificate has to be replaced.
type renewalDecision struct {
	// reason is empty if the certificate can stay.
	reason string
	// keepHosts adds the hosts of the current certificate to the new certificate. Otherwise, replicas of the operator that are
	// configured with different hosts, as during an upgrade, would replace each other's certificates forever.
	keepHosts bool
}

func (r renewalDecision) isDue() bool { return r.reason != "" }

// renewalInput is the input of renewalChecks: the Secret, the hosts that its certificate must cover, and the current time.
type renewalInput struct {
	secret *corev1.Secret
	// certificate is the parsed content of the Secret. renewIfUnreadable sets it for the later checks.
	certificate *servingCertificate
	hosts       []string
	now         time.Time
}

// renewalChecks run in order, and the first check that finds a reason decides. Later checks rely on the earlier checks
// having passed.
var renewalChecks = []func(*renewalInput) renewalDecision{
	renewIfSecretMissing,
	renewIfUnreadable,
	renewIfNotIssuedByCA,
	renewIfNearExpiry,
	renewIfHostsMissing,
}

// checkRenewal returns why the certificate in the Secret has to be replaced, and the
// certificate if it is readable. The Secret may be nil.
func checkRenewal(secret *corev1.Secret, hosts []string, now time.Time) (renewalDecision, *servingCertificate) {
	in := &renewalInput{secret: secret, hosts: hosts, now: now}
	for _, check := range renewalChecks {
		if r := check(in); r.isDue() {
			return r, in.certificate
		}
	}
	return renewalDecision{}, in.certificate
}

func renewIfSecretMissing(in *renewalInput) renewalDecision {
	if in.secret == nil {
		return renewalDecision{reason: "the Secret does not exist"}
	}
	return renewalDecision{}
}

func renewIfUnreadable(in *renewalInput) renewalDecision {
	cert, err := parseServingCertificate(in.secret.Data)
	if err != nil {
		return renewalDecision{reason: "the Secret is invalid: " + err.Error()}
	}
	in.certificate = cert
	return renewalDecision{}
}

func renewIfNotIssuedByCA(in *renewalInput) renewalDecision {
	err := in.certificate.verify(in.now)
	if err != nil {
		return renewalDecision{reason: fmt.Sprintf("the serving certificate was not issued by the CA in %s: %v", caCertKey, err)}
	}
	return renewalDecision{}
}

func renewIfNearExpiry(in *renewalInput) renewalDecision {
	renewAt := renewalTime(in.certificate)
	if in.now.Before(renewAt) {
		return renewalDecision{}
	}
	return renewalDecision{reason: fmt.Sprintf("the serving certificate expires at %s, and has been due for renewal since %s",
		in.certificate.limiting().NotAfter.UTC().Format(time.RFC3339), renewAt.UTC().Format(time.RFC3339))}
}

func renewIfHostsMissing(in *renewalInput) renewalDecision {
	var missing []string
	for _, h := range in.hosts {
		if in.certificate.leaf().VerifyHostname(h) != nil {
			missing = append(missing, h)
		}
	}
	if len(missing) == 0 {
		return renewalDecision{}
	}
	return renewalDecision{reason: "the serving certificate is not valid for " + strings.Join(missing, ", "), keepHosts: true}
}

// renewalTime returns when Sluice renews a self-signed certificate, whose NotBefore is set back by clockSkewAllowance.
func renewalTime(cert *servingCertificate) time.Time {
	return renewalTimeFrom(cert, cert.leaf().NotBefore.Add(clockSkewAllowance))
}

// renewalTimeFrom returns the time at which two thirds of a certificate's lifetime have passed, as cert-manager does: day 60
// for a 90-day certificate. The time is earlier if a CA in the chain is overdue by then.
func renewalTimeFrom(cert *servingCertificate, issuedAt time.Time) time.Time {
	expiry := cert.leaf().NotAfter
	due := expiry.Add(-expiry.Sub(issuedAt) / 3)
	if ca := cert.limiting(); ca != cert.leaf() && tlskeys.OverdueAt(ca).Before(due) {
		return tlskeys.OverdueAt(ca)
	}
	return due
}

// hostsForRenewal returns the hosts of the certificate that replaces current, sorted and unique.
func hostsForRenewal(decision renewalDecision, current *servingCertificate, desired []string) []string {
	hosts := slices.Clone(desired)
	if decision.keepHosts && current != nil {
		hosts = append(hosts, current.hosts()...)
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}
