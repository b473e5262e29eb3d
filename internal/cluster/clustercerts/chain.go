package clustercerts

import (
	"crypto/sha256"
	"crypto/x509"
	"slices"
	"time"
)

// signer identifies the CA that signed a certificate, by the hashes of the CA's subject and key identifier. Signatures are
// not verified, because users choose the key sizes and could make the verification arbitrarily slow.
type signer struct{ subject, key [sha256.Size]byte }

func signerOf(c *x509.Certificate) signer {
	return signer{sha256.Sum256(c.RawIssuer), sha256.Sum256(c.AuthorityKeyId)}
}

// matches reports whether ca is the CA that s identifies. The subjects must be equal. The key identifiers are compared only
// if both s and ca have a key identifier.
func (s signer) matches(ca *x509.Certificate) bool {
	return s.subject == sha256.Sum256(ca.RawSubject) &&
		(len(ca.SubjectKeyId) == 0 || s.key == sha256.Sum256(ca.SubjectKeyId) || s.key == sha256.Sum256(nil))
}

func isRoot(c *x509.Certificate) bool { return signerOf(c).matches(c) }

// chainAbove returns the CAs of a bundle that lead from a certificate toward its root, beginning with its issuer. Unrelated
// certificates are left out, because cert-manager refuses to sign with a chain that contains an unrelated certificate
// (ParseSingleCertificateChain).
func chainAbove(c *x509.Certificate, bundle []*x509.Certificate) []*x509.Certificate {
	if isRoot(c) {
		return nil
	}
	return chainFrom(signerOf(c), latestExpiryFirst(bundle))
}

// chainFrom returns the chain of CAs that begins with the given signer and ends at a root, or where no candidate matches. If
// several candidates match a signer, the first is used.
func chainFrom(next signer, candidates []*x509.Certificate) []*x509.Certificate {
	var chain []*x509.Certificate
	for remaining := slices.Clone(candidates); ; {
		i := slices.IndexFunc(remaining, next.matches)
		if i < 0 {
			return chain
		}
		chain = append(chain, remaining[i])
		if isRoot(remaining[i]) {
			return chain
		}
		next = signerOf(remaining[i])
		remaining = slices.Delete(remaining, i, i+1)
	}
}

// firstToExpire returns the certificate of a chain that expires first, or nil if the chain is empty.
func firstToExpire(chain []*x509.Certificate) *x509.Certificate {
	if len(chain) == 0 {
		return nil
	}
	return slices.MinFunc(chain, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
}

// latestExpiryFirst returns a copy of a bundle sorted by descending expiry, so that a renewed certificate comes before its
// predecessor.
func latestExpiryFirst(bundle []*x509.Certificate) []*x509.Certificate {
	return slices.SortedStableFunc(slices.Values(bundle), func(a, b *x509.Certificate) int { return b.NotAfter.Compare(a.NotAfter) })
}

// earliestExpiry returns the earliest expiry in a chain, or the zero time if the chain is empty.
func earliestExpiry(chain []*x509.Certificate) (end time.Time) {
	for _, c := range chain {
		end = earlier(end, c.NotAfter)
	}
	return end
}

// withoutRoot returns the part of a chain that a server sends with its certificate: all but the root.
func withoutRoot(chain []*x509.Certificate) []*x509.Certificate {
	return slices.DeleteFunc(slices.Clone(chain), isRoot)
}

// earlier returns the earlier of two times, ignoring a zero time.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
