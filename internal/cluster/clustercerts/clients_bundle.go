package clustercerts

import (
	"crypto/x509"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/tlskeys"
)

// This file reads the clients CAs, which sign the certificates of Kafka users, from the Secret <cluster>-clients-ca-cert.
// The Secret can hold several CAs with their chains: in its primary entry ca.crt, and in further entries such as ca-old.crt.
// Brokers trust only the CA at the bottom of each chain.

// readClientsBundle reads the clients CAs into a.trustCandidates, from which the brokers' trust store is later chosen. It reads
// ca.crt first, and then every other *.crt entry. If an entry has no readable CA, the CAs that the nodes currently trust are
// kept as well.
func (c *cluster) readClientsBundle(a *authority) {
	s := c.Secrets[caCertSecretName(a.name)]
	if s == nil {
		return
	}
	primaryCAs := readCAs(s.Data[entryCACert])
	damaged := len(primaryCAs) == 0
	a.trustCandidates, a.ignoredRoots = bottomCAs(primaryCAs, nil)
	for _, key := range slices.Sorted(maps.Keys(s.Data)) {
		if key == entryCACert || !strings.HasSuffix(key, ".crt") || len(a.trustCandidates) >= maxCertificatesInBundle {
			continue
		}
		entry := readCAs(s.Data[key])
		damaged = damaged || len(entry) == 0
		bottom, ignored := bottomCAs(entry, primaryCAs)
		a.trustCandidates = append(a.trustCandidates, bottom...)
		a.ignoredRoots = append(a.ignoredRoots, ignored...)
	}
	a.trustCandidates = a.trustCandidates[:min(len(a.trustCandidates), maxCertificatesInBundle)]
	if damaged {
		a.trustCandidates = append(a.trustCandidates, a.currentTrust...)
	}
}

// bottomCAs returns the CAs in a Secret entry that have not signed another CA, either in that entry or in primaryCAs (the
// CAs in ca.crt). For the chain root -> intermediate -> users-ca, it returns only users-ca. A parent CA must not be trusted,
// because it also signs for parties other than this cluster's users.
//
// If the intermediate were missing from that entry, the root would look like a bottom CA too. So if the issuer of any CA in
// the entry is missing, all roots that look like bottom CAs are returned as ignored instead.
func bottomCAs(entry, primaryCAs []*x509.Certificate) (bottom, ignored []*x509.Certificate) {
	all := slices.Concat(entry, primaryCAs)
	incomplete := slices.ContainsFunc(entry, func(ca *x509.Certificate) bool { return !slices.ContainsFunc(all, tlskeys.SignerOf(ca).Matches) })
	for _, ca := range tlskeys.LatestExpiryFirst(entry) {
		switch {
		case slices.ContainsFunc(all, func(child *x509.Certificate) bool {
			return !isSameCA(child, ca) && !tlskeys.IsRoot(child) && tlskeys.SignerOf(child).Matches(ca)
		}): // ca is the parent of another CA
		case incomplete && tlskeys.IsRoot(ca):
			ignored = append(ignored, ca)
		default:
			bottom = append(bottom, ca)
		}
	}
	return bottom, ignored
}

// observeCAWithoutPrivateKey fills in the state of a user-provided clients CA that has no usable key. Brokers need only the
// CA's certificate.
func (c *cluster) observeCAWithoutPrivateKey(a *authority) {
	bundle := readCAs(c.secretData(caCertSecretName(a.name), entryCACert))
	bottom, _ := bottomCAs(bundle, nil)
	if len(bottom) == 0 {
		a.trustCandidates = slices.Clone(a.currentTrust) // keep the trusted CAs until the user has repaired the Secret
		return
	}
	a.providedCAChain = slices.Concat(bottom[:1], tlskeys.ChainAbove(bottom[0], bundle))
	if a.currentSigner != nil && c.isKeyOmitted(a) && !containsCA(slices.Concat(a.trustCandidates, bundle), a.currentSigner.ca) {
		// Sluice signs with its own copy of the CA's key pair. The user has removed that CA, so the copy must stop signing.
		a.currentSigner = nil
	}
}

// isKeyOmitted reports whether the user has provided no key at all, as opposed to a key that cannot be used.
// UnlabeledOrForeignSecrets lists the Secrets that exist but were not read, because they lack the cluster's labels or have
// another owner. Such a Secret may contain a key, so the key does not count as omitted.
func (c *cluster) isKeyOmitted(a *authority) bool {
	return !c.hasPrivateKey(a) && !slices.Contains(c.UnlabeledOrForeignSecrets, a.name)
}

// untrustedRootCAWarning warns about a root CA in the user's Secret that the brokers do not trust. See bottomCAs.
func (a *authority) untrustedRootCAWarning() Warning {
	i := slices.IndexFunc(a.ignoredRoots, func(ca *x509.Certificate) bool { return !containsCA(a.desiredTrust, ca) })
	if i < 0 {
		return Warning{}
	}
	return Warning{"ClientsCAIgnored", fmt.Sprintf("brokers do not trust the root CA %s in Secret %s, because it may be the top of an incomplete chain in the same entry: "+
		"complete that chain, or, if the root signs users' certificates, move it to an entry of its own, such as ca-old.crt",
		formatSubject(a.ignoredRoots[i]), caCertSecretName(a.name))}
}
