package clustercerts

import (
	"crypto/x509"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// readClientsBundle reads the CAs that sign users' certificates from the Secret <cluster>-clients-ca-cert into a.known. It
// reads ca.crt first, and then every other *.crt entry. If an entry has no readable CA, the CAs that the nodes currently
// trust are kept as well.
func (c *cluster) readClientsBundle(a *authority) {
	s := c.Secrets[publishedCA(a.name)]
	if s == nil {
		return
	}
	main := readCAs(s.Data[keyCA])
	damaged := len(main) == 0
	a.known, a.ignored = lowestCAs(main, nil)
	for _, key := range slices.Sorted(maps.Keys(s.Data)) {
		if key == keyCA || !strings.HasSuffix(key, ".crt") || len(a.known) >= maxCertificatesInBundle {
			continue
		}
		entry := readCAs(s.Data[key])
		damaged = damaged || len(entry) == 0
		lowest, ignored := lowestCAs(entry, main)
		a.known = append(a.known, lowest...)
		a.ignored = append(a.ignored, ignored...)
	}
	a.known = a.known[:min(len(a.known), maxCertificatesInBundle)]
	if damaged {
		a.known = append(a.known, a.live...)
	}
}

// lowestCAs returns the CAs in a Secret entry that are at the bottom of their chain: they have not signed another CA in that
// entry or in main, which has the CAs in ca.crt. A parent CA must not be trusted, because it also signs for parties other
// than this cluster's users. If the issuer of some CA in the entry is missing, the entry's roots are returned as ignored
// instead, because any of them may be the top of that incomplete chain.
func lowestCAs(entry, main []*x509.Certificate) (lowest, ignored []*x509.Certificate) {
	all := slices.Concat(entry, main)
	incomplete := slices.ContainsFunc(entry, func(ca *x509.Certificate) bool { return !slices.ContainsFunc(all, signerOf(ca).is) })
	for _, ca := range latestFirst(entry) {
		switch {
		case slices.ContainsFunc(all, func(child *x509.Certificate) bool {
			return !isSameCA(child, ca) && !isRoot(child) && signerOf(child).is(ca)
		}):
		case incomplete && isRoot(ca):
			ignored = append(ignored, ca)
		default:
			lowest = append(lowest, ca)
		}
	}
	return lowest, ignored
}

// observeWithoutKey fills in the state of a user-provided clients CA that has no usable key. Brokers need only the CA's
// certificate.
func (c *cluster) observeWithoutKey(a *authority) {
	bundle := readCAs(c.data(publishedCA(a.name), keyCA))
	lowest, _ := lowestCAs(bundle, nil)
	if len(lowest) == 0 {
		a.known = slices.Clone(a.live) // keep the trusted CAs until the user has repaired the Secret
		return
	}
	a.usersChain = slices.Concat(lowest[:1], chainAbove(lowest[0], bundle))
	if a.signing != nil && c.isKeyOmitted(a) && !contains(slices.Concat(a.known, bundle), a.signing.ca) {
		a.signing = nil // the user has removed the CA, so the operator's copy of its key must stop signing
	}
}

// isKeyOmitted reports whether the user has provided no key at all, as opposed to a key that cannot be used.
func (c *cluster) isKeyOmitted(a *authority) bool {
	return !c.hasKey(a) && !slices.Contains(c.UnreadSecrets, a.name)
}

// ignoredWarning warns about a root CA in the user's bundle that the brokers do not trust. See lowestCAs.
func (a *authority) ignoredWarning() Warning {
	i := slices.IndexFunc(a.ignored, func(ca *x509.Certificate) bool { return !contains(a.trusted, ca) })
	if i < 0 {
		return Warning{}
	}
	return Warning{"ClientsCAIgnored", fmt.Sprintf("brokers do not trust the root CA %s in Secret %s, because it may be the top of an incomplete chain in the same entry: "+
		"complete that chain, or, if the root signs users' certificates, move it to an entry of its own, such as ca-old.crt", subjectOf(a.ignored[i]), publishedCA(a.name))}
}
