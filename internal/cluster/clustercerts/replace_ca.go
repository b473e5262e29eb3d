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
//  2. The new CA signs.
//  3. All certificates of the old CA are issued again.
//  4. The nodes no longer trust the old CA.
//
// A CA that is renewed with the same key needs no phases, because the old and the new CA certificate are interchangeable.

// updateTime is how long a change needs to reach the nodes. Kubelets update volumes within about two minutes, because they
// sync once a minute and cache objects for up to a minute
// (https://kubernetes.io/docs/concepts/configuration/configmap/#mounted-configmaps-are-updated-automatically).
const updateTime = 5 * time.Minute

// authority is the state of one of a cluster's two CAs: the cluster CA or the clients CA.
type authority struct {
	// name is the name of the CA's Certificate, of its Issuer, and of the Secret with its key.
	name string
	// brought is true if the user provides the CA. users is then the user's key pair, even if it has expired, or nil if it
	// cannot be read.
	brought bool
	users   *keyPair
	// usersChain is the user's current CA certificate, followed by its chain. For a clients CA it is set even if there is no
	// key.
	usersChain []*x509.Certificate
	// forbiddenHosts lists hosts that the nodes need and that the name constraints of the user's CA forbid. If there are
	// any, the user's key pair does not sign.
	forbiddenHosts []string
	// ignored lists the roots in the user's bundle that are not trusted, because they may only be the top of an incomplete
	// chain.
	ignored []*x509.Certificate
	// file is the key, in the trust ConfigMap that all nodes mount, that holds the trusted certificates of this CA.
	file string
	// issued is the newest key pair, from cert-manager or the user, and signing is the key pair that currently signs. They
	// differ while a replacement is pending. Each is nil if it is missing or unusable.
	issued, signing *keyPair
	// live lists the CAs that the nodes currently trust, and known lists the CAs that they may still need.
	live, known []*x509.Certificate
	// needed decides which of the known CAs stay trusted.
	needed func(*x509.Certificate) bool

	// next is the key pair that signs from now on; nil if none can yet.
	next *keyPair
	// waits is true if the issued key pair is waiting for all nodes to trust it. latest is the deadline after which it no
	// longer waits for nodes that are not ready.
	waits  bool
	latest time.Time
	// keepsOld is true if an old CA that no longer signs is still trusted.
	keepsOld bool
	// clientsUntil is the time until which clients can keep using certificates of the old CA. It is zero if no CA is being
	// replaced.
	clientsUntil time.Time
	// trusted lists the CAs that the nodes trust from now on, beginning with the CA of next.
	trusted []*x509.Certificate
	// newTrusted is the time since which all nodes have been able to receive the new CA. oldUnused is the time since which
	// no certificate of an old CA has been left. Both are stored in annotations of the trust ConfigMap.
	newTrusted, oldUnused string
}

// nodesReceiveUpdates reports whether the kubelets are able to update the certificate volume of every node. A kubelet
// updates no part of that volume while one of its Secrets is missing. A node outage that ended just before the operator
// started goes unnoticed.
func (c *cluster) nodesReceiveUpdates() bool {
	return c.NodesReady && !slices.ContainsFunc(c.certificates, func(cert *certificate) bool { return cert.ofNode && cert.found == nil })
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
		// If the nodes know no other CA, the issued CA can sign without waiting.
		others := slices.ContainsFunc(a.known, func(ca *x509.Certificate) bool { return !isSameCA(ca, a.issued.ca) })
		a.waits = !c.hasHeldLongEnough(&a.newTrusted, trusted && (c.nodesReceiveUpdates() || c.isUrgent(a))) && others
		return !a.waits
	case isSameCA(a.signing.ca, a.issued.ca):
		c.hasHeldLongEnough(&a.newTrusted, trusted)
		return true
	case !a.brought && c.keepsSigning(a):
		a.newTrusted = ""
		return false
	}
	a.latest = replacementDeadline(a.signing.ca)
	a.waits = !c.hasHeldLongEnough(&a.newTrusted, trusted && (c.nodesReceiveUpdates() || c.isAboutToExpire(a.signing.ca)))
	return !a.waits
}

// replacementDeadline returns the time from which all certificates of a CA must be issued again, even if some node never
// becomes ready. Once the CA has expired, nobody accepts its certificates.
func replacementDeadline(ca *x509.Certificate) time.Time {
	return ca.NotAfter.Add(-min(7*day, ca.NotAfter.Sub(ca.NotBefore)/24))
}

func (c *cluster) isAboutToExpire(ca *x509.Certificate) bool {
	c.recheckAt(replacementDeadline(ca))
	return !c.Now.Before(replacementDeadline(ca))
}

// keepsSigning reports whether the current CA keeps signing although cert-manager has issued a CA with another key. This
// happens if Strimzi created the current CA, or if the Secret <CA name>-issued, which cert-manager writes, was lost and
// cert-manager generated a new key. The next CA is already published, and clients have time to read it until the current CA
// is due for renewal. To switch to a new key at once, an administrator also deletes the Secret with the old key.
func (c *cluster) keepsSigning(a *authority) bool {
	// Switch when a twelfth of the validity is left, which matches Strimzi's default of 30 days for a one-year CA.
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

// isUrgent reports whether the replacement for a lost CA must sign although some node may not trust it yet. That is so if a
// certificate is missing or overdue for renewal. The clients CA is always urgent, because nodes do not need it to reach each
// other.
func (c *cluster) isUrgent(a *authority) bool {
	return a.file == brokerconfig.FileClientsCA || slices.ContainsFunc(c.certificates, func(cert *certificate) bool {
		return cert.ofClusterCA && c.stateOf(cert) != valid
	})
}

// hasHeldLongEnough reports whether a condition has been true for updateTime, so that all nodes have received the
// corresponding change. It keeps the time at which the condition became true in since, and clears since while the condition
// is false.
func (c *cluster) hasHeldLongEnough(since *string, condition bool) bool {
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

// signs reports whether the CA has a signing key pair, and this decision keeps it.
func (a *authority) signs() bool { return a.signing != nil && isSameCA(a.next.ca, a.signing.ca) }

// chains returns the CAs that sign now or will sign soon, together with their chains.
func (a *authority) chains() []*x509.Certificate {
	var all []*x509.Certificate
	for _, pair := range []*keyPair{a.signing, a.issued} {
		if pair != nil {
			all = append(all, pair.chain()...)
		}
	}
	return all
}

// cannotSign reports whether the user provides the CA and no key pair is available for signing.
func (a *authority) cannotSign() bool { return a.brought && a.next == nil }

func contains(all []*x509.Certificate, ca *x509.Certificate) bool {
	return slices.ContainsFunc(all, func(cert *x509.Certificate) bool { return isSameCA(cert, ca) })
}
