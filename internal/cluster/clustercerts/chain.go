package clustercerts

import (
	"crypto/sha256"
	"crypto/x509"
	"slices"
	"time"
)

// signer is how a certificate names the CA that signed it: the hashes of its subject and of its key identifier.
// Signatures are not checked, because users choose the sizes of the keys, and with them how long that takes.
type signer struct{ subject, key [sha256.Size]byte }

func signerOf(c *x509.Certificate) signer {
	return signer{sha256.Sum256(c.RawIssuer), sha256.Sum256(c.AuthorityKeyId)}
}

// is reports whether a CA is the signer. Key identifiers are optional.
func (s signer) is(ca *x509.Certificate) bool {
	return s.subject == sha256.Sum256(ca.RawSubject) &&
		(len(ca.SubjectKeyId) == 0 || s.key == sha256.Sum256(ca.SubjectKeyId) || s.key == sha256.Sum256(nil))
}

func isRoot(c *x509.Certificate) bool { return signerOf(c).is(c) }

// chainAbove is the CA that signed a certificate, the one that signed this CA, and so on, as far as a bundle has them.
// cert-manager does not sign with a chain that has anything else (ParseSingleCertificateChain).
func chainAbove(c *x509.Certificate, bundle []*x509.Certificate) []*x509.Certificate {
	if isRoot(c) {
		return nil
	}
	return chainFrom(signerOf(c), latestFirst(bundle))
}

// chainFrom is the chain that begins with a signer. Of several candidates for a CA, it takes the first.
func chainFrom(next signer, candidates []*x509.Certificate) []*x509.Certificate {
	var chain []*x509.Certificate
	for left := slices.Clone(candidates); ; {
		i := slices.IndexFunc(left, next.is)
		if i < 0 {
			return chain
		}
		chain = append(chain, left[i])
		if isRoot(left[i]) {
			return chain
		}
		next = signerOf(left[i])
		left = slices.Delete(left, i, i+1)
	}
}

// firstToExpire is nil if a chain is empty.
func firstToExpire(chain []*x509.Certificate) *x509.Certificate {
	if len(chain) == 0 {
		return nil
	}
	return slices.MinFunc(chain, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
}

// latestFirst returns a copy in which a renewed certificate comes before the one that it replaces.
func latestFirst(bundle []*x509.Certificate) []*x509.Certificate {
	return slices.SortedStableFunc(slices.Values(bundle), func(a, b *x509.Certificate) int { return b.NotAfter.Compare(a.NotAfter) })
}

// endOf is when the first certificate of a chain expires; zero if it is empty.
func endOf(chain []*x509.Certificate) (end time.Time) {
	for _, c := range chain {
		end = earlier(end, c.NotAfter)
	}
	return end
}

// sentChain is the part of a chain that a server sends with its certificate: all but the root.
func sentChain(chain []*x509.Certificate) []*x509.Certificate {
	return slices.DeleteFunc(slices.Clone(chain), isRoot)
}

// earlier is the earlier of two times, of which a zero one does not count.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
