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

// propagationDelay is how long a change needs to reach the nodes. Kubelets update volumes within about two minutes, because
// they sync once a minute and cache objects for up to a minute
// (https://kubernetes.io/docs/concepts/configuration/configmap/#mounted-configmaps-are-updated-automatically).
const propagationDelay = 5 * time.Minute

// authority is the state of one of a cluster's two CAs: the cluster CA or the clients CA.
type authority struct {
	// name is the name of the CA's Certificate, of its Issuer, and of the Secret with its key.
	name string
	// isUserProvided is true if the user provides the CA. providedKeyPair is then the user's key pair, even if it has
	// expired, or nil if it cannot be read.
	isUserProvided  bool
	providedKeyPair *keyPair
	// providedCAChain is the user's current CA certificate, followed by its chain. For a clients CA it is set even if there is no
	// key.
	providedCAChain []*x509.Certificate
	// forbiddenHosts lists hosts that the nodes need and that the name constraints of the user's CA forbid. If there are
	// any, the user's key pair does not sign.
	forbiddenHosts []string
	// ignoredRoots lists the root CAs that are left out of the brokers' trust store because their entry in the user's Secret has
	// an incomplete chain. Of the chain root -> intermediate -> users-ca, brokers must trust only users-ca. If the intermediate
	// is missing, the root looks like a separate CA that signs users' certificates, but may be a parent of users-ca (see
	// bottomCAs).
	ignoredRoots []*x509.Certificate
	// trustFile is the entry, such as cluster-ca.crt, in which the trust ConfigMap lists the trusted certificates of this CA.
	// All nodes mount that ConfigMap.
	trustFile string
	// newestKeyPair is the newest key pair, from cert-manager or the user, and currentSigner is the key pair that currently
	// signs. They differ while a replacement is pending. Each is nil if it is missing or unusable.
	newestKeyPair, currentSigner *keyPair
	// currentTrust lists the CAs that the nodes currently trust, and trustCandidates lists the CAs that they may have to go on
	// trusting.
	currentTrust, trustCandidates []*x509.Certificate
	// isStillNeeded reports whether an old CA in trustCandidates has to stay trusted.
	isStillNeeded func(*x509.Certificate) bool

	// desiredSigner is the key pair that should sign after this reconciliation, or nil if no key pair can sign yet.
	desiredSigner *keyPair
	// awaitsTrust is true if newestKeyPair may not sign until all nodes trust it. After trustDeadline, the operator stops
	// waiting for nodes that are not ready.
	awaitsTrust   bool
	trustDeadline time.Time
	// trustsOldCA is true if the nodes still trust an old CA that has stopped signing.
	trustsOldCA bool
	// clientSwitchDeadline is the time by which clients must have switched from the old CA to the new CA. It is zero if no CA
	// is being replaced.
	clientSwitchDeadline time.Time
	// desiredTrust lists the CAs that the nodes should trust after this reconciliation, beginning with the CA of desiredSigner.
	desiredTrust []*x509.Certificate
	// newCATrustedSince is the time since which all nodes have been able to receive the new CA. oldCAUnusedSince is the time
	// since which all certificates have been from the current CA. Both are stored in annotations of the trust ConfigMap.
	newCATrustedSince, oldCAUnusedSince string
}

func (a *authority) isClusterCA() bool { return a.trustFile == brokerconfig.ClusterCAFile }
func (a *authority) isClientsCA() bool { return a.trustFile == brokerconfig.ClientsCAFile }

// nodesReceiveUpdates reports whether the kubelets are able to update the certificate volume of every node. That requires
// ready pods, and a certificate for every node, because a kubelet updates no part of a volume while one of its Secrets is
// missing. Only the present state is checked, so a node outage that ended just before the operator started goes unnoticed.
func (c *cluster) nodesReceiveUpdates() bool {
	return c.NodesReady &&
		!slices.ContainsFunc(c.certificates, func(cert *certificate) bool { return cert.isForNode && cert.issuedCert == nil })
}

// decideSignerAndTrust decides which key pair of a CA signs, and which CAs are trusted.
func (c *cluster) decideSignerAndTrust(a *authority) {
	a.desiredSigner = a.currentSigner
	if a.newestKeyPair != nil && c.canNewestKeyPairSign(a) {
		a.desiredSigner = a.newestKeyPair
	}
	for _, p := range []*keyPair{a.desiredSigner, a.currentSigner, a.newestKeyPair} {
		if p != nil && !containsCA(a.desiredTrust, p.ca) {
			a.desiredTrust = append(a.desiredTrust, p.ca)
		}
	}
	oldCAs := slices.DeleteFunc(a.trustCandidates, func(ca *x509.Certificate) bool { return containsCA(a.desiredTrust, ca) })
	if len(oldCAs) == 0 {
		a.oldCAUnusedSince = ""
	}
	for _, ca := range oldCAs {
		if !containsCA(a.desiredTrust, ca) && a.isStillNeeded(ca) {
			a.desiredTrust, a.trustsOldCA = append(a.desiredTrust, ca), true
		}
	}
}

// canNewestKeyPairSign reports whether a.newestKeyPair can sign from now on. A new key normally has to wait until all nodes
// trust it. The function also records the progress of that wait in the authority.
func (c *cluster) canNewestKeyPairSign(a *authority) bool {
	isTrusted := containsCA(a.currentTrust, a.newestKeyPair.ca)
	switch {
	case a.currentSigner == nil:
		// The cluster is new, or the signing key was lost. If the nodes know no other CA, the newest pair signs at once.
		knowsOtherCAs := slices.ContainsFunc(a.trustCandidates, func(ca *x509.Certificate) bool { return !isSameCA(ca, a.newestKeyPair.ca) })
		a.awaitsTrust = !c.trackPropagation(&a.newCATrustedSince,
			isTrusted && (c.nodesReceiveUpdates() || c.isReplacementUrgent(a))) && knowsOtherCAs
		return !a.awaitsTrust
	case isSameCA(a.currentSigner.ca, a.newestKeyPair.ca):
		// The CA is unchanged, or was renewed with the same key. There is nothing to wait for, so trackPropagation is called
		// only to update a.newCATrustedSince.
		c.trackPropagation(&a.newCATrustedSince, isTrusted)
		return true
	case !a.isUserProvided && c.shouldPostponeKeySwitch(a):
		a.newCATrustedSince = ""
		return false
	}
	a.trustDeadline = replacementDeadline(a.currentSigner.ca)
	a.awaitsTrust = !c.trackPropagation(&a.newCATrustedSince, isTrusted && (c.nodesReceiveUpdates() || c.isAboutToExpire(a.currentSigner.ca)))
	return !a.awaitsTrust
}

// replacementDeadline returns the time from which all certificates of a CA must be issued again, even if some node never
// becomes ready, because nobody accepts them once the CA has expired. That time is seven days before the expiry, or less for
// a short-lived CA: one day for a CA that is valid for 24 days.
func replacementDeadline(ca *x509.Certificate) time.Time {
	return ca.NotAfter.Add(-min(7*day, ca.NotAfter.Sub(ca.NotBefore)/24))
}

func (c *cluster) isAboutToExpire(ca *x509.Certificate) bool {
	c.recheckAt(replacementDeadline(ca))
	return !c.Now.Before(replacementDeadline(ca))
}

// shouldPostponeKeySwitch reports whether the current CA keeps signing although cert-manager has issued a CA with another key.
// The new CA's certificate is already in the Secret <CA name>-cert, from which clients get the CAs to trust, and the delay gives
// them time to load it. The keys differ in two cases:
//
//   - Strimzi created the current CA. cert-manager does not take over that key, but generates its own.
//   - cert-manager's Secret <CA name>-issued was lost, so cert-manager generated a new key.
//
// To switch to the new key at once, an administrator also deletes the Secret with the old key.
func (c *cluster) shouldPostponeKeySwitch(a *authority) bool {
	// Switch when a twelfth of the validity is left, which matches Strimzi's default of 30 days for a one-year CA.
	currentCA := a.currentSigner.ca
	switchAt := currentCA.NotAfter.Add(-currentCA.NotAfter.Sub(currentCA.NotBefore) / 12)
	c.recheckAt(switchAt)
	if !c.Now.Before(switchAt) {
		return false
	}
	if a.isClusterCA() {
		a.clientSwitchDeadline = switchAt
	}
	return true
}

// isReplacementUrgent reports whether the replacement for a lost CA must sign although some node may not trust it yet. For
// the cluster CA, that is so if a certificate is missing, overdue for renewal or expired. For the clients CA it is always
// so, because nodes do not need that CA to reach each other.
func (c *cluster) isReplacementUrgent(a *authority) bool {
	return a.isClientsCA() || slices.ContainsFunc(c.certificates, func(cert *certificate) bool {
		return cert.isFromClusterCA && c.stateOf(cert) != certValid
	})
}

// trackPropagation stores in *since the time at which a condition became true, and clears *since while the condition is false.
// It reports whether the condition has been true for propagationDelay, so that all nodes have received the corresponding
// change.
func (c *cluster) trackPropagation(since *string, condition bool) bool {
	if !condition {
		*since = ""
		return false
	}
	began, err := time.Parse(time.RFC3339, *since)
	if err != nil || began.After(c.Now) {
		began = c.Now
	}
	*since = formatTime(began)
	c.recheckAt(began.Add(propagationDelay))
	return !c.Now.Before(began.Add(propagationDelay))
}

// keepsCurrentSigner reports whether a key pair currently signs, and the same CA goes on signing after this reconciliation.
func (a *authority) keepsCurrentSigner() bool {
	return a.currentSigner != nil && isSameCA(a.desiredSigner.ca, a.currentSigner.ca)
}

// signerChains returns the CAs that sign now or will sign soon, together with their chains.
func (a *authority) signerChains() []*x509.Certificate {
	var all []*x509.Certificate
	for _, pair := range []*keyPair{a.currentSigner, a.newestKeyPair} {
		if pair != nil {
			all = append(all, pair.chain()...)
		}
	}
	return all
}

// cannotSign reports whether the user provides the CA and no key pair is available for signing.
func (a *authority) cannotSign() bool { return a.isUserProvided && a.desiredSigner == nil }

func containsCA(cas []*x509.Certificate, ca *x509.Certificate) bool {
	return slices.ContainsFunc(cas, func(cert *x509.Certificate) bool { return isSameCA(cert, ca) })
}
