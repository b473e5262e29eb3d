package tlskeys

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"slices"
	"time"
)

// Signer identifies the CA that signed a certificate, by the hashes of the CA's subject and key identifier. Signatures are
// not verified, because users choose the key sizes and could make the verification arbitrarily slow.
type Signer struct{ subject, key [sha256.Size]byte }

// SignerOf returns the signer of a certificate.
func SignerOf(c *x509.Certificate) Signer {
	return Signer{sha256.Sum256(c.RawIssuer), sha256.Sum256(c.AuthorityKeyId)}
}

// Matches reports whether ca is the CA that s identifies. The subjects must be equal. The key identifiers are compared only
// if both s and ca have a key identifier.
func (s Signer) Matches(ca *x509.Certificate) bool {
	return s.subject == sha256.Sum256(ca.RawSubject) &&
		(len(ca.SubjectKeyId) == 0 || s.key == sha256.Sum256(ca.SubjectKeyId) || s.key == sha256.Sum256(nil))
}

// IsRoot reports whether a certificate is self-signed.
func IsRoot(c *x509.Certificate) bool { return SignerOf(c).Matches(c) }

// ChainAbove returns the CAs of a bundle that lead from a certificate toward its root, beginning with its issuer. Unrelated
// certificates are left out, because cert-manager refuses to sign with a chain that contains an unrelated certificate
// (ParseSingleCertificateChain).
func ChainAbove(c *x509.Certificate, bundle []*x509.Certificate) []*x509.Certificate {
	if IsRoot(c) {
		return nil
	}
	return ChainFrom(SignerOf(c), LatestExpiryFirst(bundle))
}

// ChainFrom returns the chain of CAs that begins with the given signer and ends at a root, or where no candidate matches. If
// several candidates match a signer, the first is used.
func ChainFrom(next Signer, candidates []*x509.Certificate) []*x509.Certificate {
	var chain []*x509.Certificate
	for remaining := slices.Clone(candidates); ; {
		i := slices.IndexFunc(remaining, next.Matches)
		if i < 0 {
			return chain
		}
		chain = append(chain, remaining[i])
		if IsRoot(remaining[i]) {
			return chain
		}
		next = SignerOf(remaining[i])
		remaining = slices.Delete(remaining, i, i+1)
	}
}

// FirstToExpire returns the certificate of a chain that expires first, or nil if the chain is empty.
func FirstToExpire(chain []*x509.Certificate) *x509.Certificate {
	if len(chain) == 0 {
		return nil
	}
	return slices.MinFunc(chain, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
}

// LatestExpiryFirst returns a copy of a bundle sorted by descending expiry, so that a renewed certificate comes before its
// predecessor.
func LatestExpiryFirst(bundle []*x509.Certificate) []*x509.Certificate {
	return slices.SortedStableFunc(slices.Values(bundle), func(a, b *x509.Certificate) int { return b.NotAfter.Compare(a.NotAfter) })
}

// Limiting returns the certificate with which a chain expires. sent is what one side presents, beginning with its own
// certificate, and trusted are the CAs of the other side. The chain ends at its first trusted member. If both sides have a
// version of a CA, the chain that lasts longer counts.
func Limiting(sent, trusted []*x509.Certificate) *x509.Certificate {
	limitOf := func(candidates []*x509.Certificate) *x509.Certificate {
		chain := slices.Concat(sent[:1], ChainFrom(SignerOf(sent[0]), candidates))
		if end := slices.IndexFunc(chain, func(c *x509.Certificate) bool { return slices.ContainsFunc(trusted, c.Equal) }); end >= 0 {
			chain = chain[:end+1]
		}
		return FirstToExpire(chain)
	}
	// A root that is sent does not count, because the other side verifies the chain with its own copy.
	intermediates, anchors := slices.DeleteFunc(LatestExpiryFirst(sent[1:]), IsRoot), LatestExpiryFirst(trusted)
	return LatestExpiryFirst([]*x509.Certificate{
		limitOf(slices.Concat(anchors, intermediates)), limitOf(slices.Concat(intermediates, anchors)),
	})[0]
}

// OverdueAt returns when any common schedule would have renewed a certificate: 14 days before it expires, or a twelfth of its
// lifetime if that is less. By default, Strimzi renews 30 days before, and cert-manager a third of the lifetime before.
func OverdueAt(c *x509.Certificate) time.Time {
	return c.NotAfter.Add(-min(14*24*time.Hour, c.NotAfter.Sub(c.NotBefore)/12))
}

// ChainOf returns the certificates of a key pair, beginning with the leaf. It leaves out those that cannot be parsed.
func ChainOf(pair *tls.Certificate) []*x509.Certificate {
	chain := []*x509.Certificate{pair.Leaf}
	for i := 1; i < len(pair.Certificate); i++ {
		if c, err := x509.ParseCertificate(pair.Certificate[i]); err == nil {
			chain = append(chain, c)
		}
	}
	return chain
}
