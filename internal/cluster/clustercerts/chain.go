package clustercerts

import (
	"crypto/x509"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/tlskeys"
)

// earliestExpiry returns the earliest expiry in a chain, or the zero time if the chain is empty.
func earliestExpiry(chain []*x509.Certificate) (end time.Time) {
	for _, c := range chain {
		end = earlier(end, c.NotAfter)
	}
	return end
}

// withoutRoot returns the part of a chain that a server sends with its certificate: all but the root.
func withoutRoot(chain []*x509.Certificate) []*x509.Certificate {
	return slices.DeleteFunc(slices.Clone(chain), tlskeys.IsRoot)
}

// earlier returns the earlier of two times, ignoring a zero time.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
