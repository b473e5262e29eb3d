package clustercerts

import (
	"crypto/x509"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
)

// A CA whose key changed is replaced in four phases, so that no node ever refuses another:
//
//  1. All nodes trust the old and the new CA.
//  2. The new one signs.
//  3. All certificates of the old one are issued again.
//  4. The nodes no longer trust the old one.
//
// A renewed CA with the same key needs no phases: certificates that one signed verify with the other.

// updateTime is how long a change needs to reach the nodes. Kubelets update volumes within about two
// minutes: once a minute, with caches of up to a minute
// (https://kubernetes.io/docs/concepts/configuration/configmap/#mounted-configmaps-are-updated-automatically).
const updateTime = 5 * time.Minute

// authority is one of the two CAs of a cluster.
type authority struct {
	// name of its Certificate, its Issuer and the Secret with its key.
	name string
	// brought is set if it is the user's own. users is then the user's key pair, even an expired one; nil if it cannot
	// be read.
	brought bool
	users   *keyPair
	// usersChain is the user's current CA with those above it. A clients CA has one even without a key.
	usersChain []*x509.Certificate
	// forbiddenHosts keep the user's key pair from signing: the nodes need them, and its name constraints forbid them.
	forbiddenHosts []string
	// ignored are the CAs in the user's bundle of which it is unclear whether they are meant to be trusted.
	ignored []*x509.Certificate
	// file has the trusted CAs in the ConfigMap.
	file string
	// issued is the key pair that cert-manager or the user wrote, and signing the one that signs; nil if it is
	// missing or cannot be used.
	issued, signing *keyPair
	// live are the CAs that the nodes trust, and known those that they may still need.
	live, known []*x509.Certificate
	// needed decides which of the known CAs stay trusted.
	needed func(*x509.Certificate) bool

	// next is the key pair that signs from now on; nil if none can yet.
	next *keyPair
	// waits is set if the issued key pair signs as soon as all nodes trust it, or from latest on.
	waits  bool
	latest time.Time
	// keepsOld is set if a CA whose key signs nothing any more is still trusted.
	keepsOld bool
	// clientsUntil is until when clients can go on with what they have from the old CA; zero if there is no other.
	clientsUntil time.Time
	// trusted are the CAs that the nodes trust from now on, that of next first.
	trusted []*x509.Certificate
	// newTrusted and oldUnused are since when all nodes can have received the new CA, and since when no
	// certificate of an old one is left. They are in annotations of the ConfigMap.
	newTrusted, oldUnused string
}

// nodesUpdate reports whether all nodes get changes of their volume, which has all certificates. The
// kubelet updates no part of it while a Secret is missing. The outage of a node that ended just before the
// operator started is not noticed.
func (c *cluster) nodesUpdate() bool {
	return c.NodesReady && !slices.ContainsFunc(c.certificates, func(one *certificate) bool { return one.ofNode && one.found == nil })
}

// replace decides which key pair of a CA signs, and which CAs are trusted.
func (c *cluster) replace(a *authority) {
	a.next = a.signing
	if a.issued != nil && c.isReplaceable(a) {
		a.next = a.issued
	}
	for _, p := range []*keyPair{a.next, a.signing, a.issued} {
		if p != nil && !contains(a.trusted, p.ca) {
			a.trusted = append(a.trusted, p.ca)
		}
	}
	old := slices.DeleteFunc(a.known, func(ca *x509.Certificate) bool { return contains(a.trusted, ca) })
	if len(old) == 0 {
		a.oldUnused = ""
	}
	for _, ca := range old {
		if !contains(a.trusted, ca) && a.needed(ca) {
			a.trusted, a.keepsOld = append(a.trusted, ca), true
		}
	}
}

// isReplaceable reports whether the issued key pair can sign from now on.
func (c *cluster) isReplaceable(a *authority) bool {
	trusted := contains(a.live, a.issued.ca)
	switch {
	case a.signing == nil:
		// Without another CA, nobody has to wait.
		others := slices.ContainsFunc(a.known, func(ca *x509.Certificate) bool { return !isSame(ca, a.issued.ca) })
		a.waits = !c.lasts(&a.newTrusted, trusted && (c.nodesUpdate() || c.isUrgent(a))) && others
		return !a.waits
	case isSame(a.signing.ca, a.issued.ca):
		c.lasts(&a.newTrusted, trusted)
		return true
	case !a.brought && c.isKept(a):
		a.newTrusted = ""
		return false
	}
	a.latest = lastDays(a.signing.ca)
	a.waits = !c.lasts(&a.newTrusted, trusted && (c.nodesUpdate() || c.isEnding(a.signing.ca)))
	return !a.waits
}

// lastDays of a CA are when all its certificates have to be issued again, even if a node is never ready: when the CA
// expires, nobody accepts them any more.
func lastDays(ca *x509.Certificate) time.Time {
	return ca.NotAfter.Add(-min(7*day, ca.NotAfter.Sub(ca.NotBefore)/24))
}

func (c *cluster) isEnding(ca *x509.Certificate) bool {
	c.recheckAt(lastDays(ca))
	return !c.Now.Before(lastDays(ca))
}

// isKept reports whether a CA goes on signing although there is another one: the one that Strimzi created,
// or one whose Secret CA-issued was lost, so that cert-manager made a new key. Clients have until it has to be
// renewed to read the next one, which is already published. An administrator who wants a new key at once
// deletes the Secret with the old one, too.
func (c *cluster) isKept(a *authority) bool {
	// Strimzi's default: 30 days before the end of a year.
	signing := a.signing.ca
	until := signing.NotAfter.Add(-signing.NotAfter.Sub(signing.NotBefore) / 12)
	c.recheckAt(until)
	if !c.Now.Before(until) {
		return false
	}
	if a.file == brokerconfig.FileClusterCA {
		a.clientsUntil = until
	}
	return true
}

// isUrgent reports whether a missing CA has to sign again although a node may not trust it yet: a certificate
// is missing or has to be renewed. Those of users are always urgent, and no node needs them.
func (c *cluster) isUrgent(a *authority) bool {
	return a.file == brokerconfig.FileClientsCA || slices.ContainsFunc(c.certificates, func(one *certificate) bool {
		return one.ofClusterCA && c.stateOf(one) != valid
	})
}

// lasts reports whether a condition has held long enough for all nodes to have received what it is about.
// since is when it began; empty if it does not hold.
func (c *cluster) lasts(since *string, condition bool) bool {
	if !condition {
		*since = ""
		return false
	}
	began, err := time.Parse(time.RFC3339, *since)
	if err != nil || began.After(c.Now) {
		began = c.Now
	}
	*since = format(began)
	c.recheckAt(began.Add(updateTime))
	return !c.Now.Before(began.Add(updateTime))
}

// signs reports whether the CA that signs is the one that goes on signing.
func (a *authority) signs() bool { return a.signing != nil && isSame(a.next.ca, a.signing.ca) }

// chains are the CAs that sign now or soon, with those above them.
func (a *authority) chains() []*x509.Certificate {
	var all []*x509.Certificate
	for _, pair := range []*keyPair{a.signing, a.issued} {
		if pair != nil {
			all = append(all, pair.chain()...)
		}
	}
	return all
}

// cannotSign reports whether a CA is the user's and has no key pair that signs.
func (a *authority) cannotSign() bool { return a.brought && a.next == nil }

func contains(all []*x509.Certificate, ca *x509.Certificate) bool {
	return slices.ContainsFunc(all, func(one *x509.Certificate) bool { return isSame(one, ca) })
}
