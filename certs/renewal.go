package certs

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// renewal is why the self-signed certificate has to be replaced.
type renewal struct {
	// reason is empty if the certificate is valid.
	reason string
	// keepHosts adds the hosts of the current certificate to the new one. Replicas with
	// different hosts, as during an upgrade, would otherwise replace each other's
	// certificates forever.
	keepHosts bool
}

func (r renewal) due() bool { return r.reason != "" }

// candidate is the input of renewalChecks: the Secret, the hosts that its certificate must cover, and the current time. The
// check pairUnreadable fills in pair, the parsed certificate and key, for the later checks.
type candidate struct {
	secret *corev1.Secret
	pair   *pair
	hosts  []string
	now    time.Time
}

// renewalChecks run in order, and the first check that finds a reason decides. Later checks rely on the earlier checks
// having passed.
var renewalChecks = []func(*candidate) renewal{
	secretMissing,
	pairUnreadable,
	pairNotTrusted,
	pairNearExpiry,
	hostsNotCovered,
}

// checkRenewal returns why the certificate in the Secret has to be replaced, and the
// certificate if it is readable. The Secret may be nil.
func checkRenewal(secret *corev1.Secret, hosts []string, now time.Time) (renewal, *pair) {
	c := &candidate{secret: secret, hosts: hosts, now: now}
	for _, check := range renewalChecks {
		if r := check(c); r.due() {
			return r, c.pair
		}
	}
	return renewal{}, c.pair
}

func secretMissing(c *candidate) renewal {
	if c.secret == nil {
		return renewal{reason: "the Secret does not exist"}
	}
	return renewal{}
}

func pairUnreadable(c *candidate) renewal {
	p, err := parsePair(c.secret.Data)
	if err != nil {
		return renewal{reason: "the Secret is invalid: " + err.Error()}
	}
	c.pair = p
	return renewal{}
}

func pairNotTrusted(c *candidate) renewal {
	err := c.pair.verify(c.now)
	if err != nil {
		return renewal{reason: fmt.Sprintf("the serving certificate was not issued by the CA in %s: %v", keyCA, err)}
	}
	return renewal{}
}

func pairNearExpiry(c *candidate) renewal {
	due := renewalTime(c.pair)
	if c.now.Before(due) {
		return renewal{}
	}
	return renewal{reason: fmt.Sprintf("the serving certificate expires at %s, and is renewed from %s on",
		c.pair.leaf().NotAfter.UTC().Format(time.RFC3339), due.UTC().Format(time.RFC3339))}
}

func hostsNotCovered(c *candidate) renewal {
	var missing []string
	for _, h := range c.hosts {
		if c.pair.leaf().VerifyHostname(h) != nil {
			missing = append(missing, h)
		}
	}
	if len(missing) == 0 {
		return renewal{}
	}
	return renewal{reason: "the serving certificate is not valid for " + strings.Join(missing, ", "), keepHosts: true}
}

// renewalTime returns the time at which two thirds of a certificate's validity have passed, counted from when it was issued.
// The time of issue is NotBefore plus the constant backdating, because certificates are backdated for clocks that are behind.
func renewalTime(p *pair) time.Time {
	life := p.leaf().NotAfter.Sub(p.leaf().NotBefore.Add(backdating))
	return p.leaf().NotAfter.Add(-life / 3)
}

// hostsFor returns the hosts of the certificate that replaces old, sorted and unique.
func hostsFor(r renewal, old *pair, desired []string) []string {
	hosts := slices.Clone(desired)
	if r.keepHosts && old != nil {
		hosts = append(hosts, old.hosts()...)
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}
