package certs

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"slices"
	"time"
)

// bundle is a set of CAs.
type bundle map[fingerprint]*x509.Certificate

func bundleOf(cas ...*x509.Certificate) bundle {
	b := bundle{}
	b.add(cas)
	return b
}

func (b bundle) add(cas []*x509.Certificate) {
	for _, ca := range cas {
		b[fingerprintOf(ca)] = ca
	}
}

func (b bundle) contains(cas []*x509.Certificate) bool {
	for _, ca := range cas {
		if _, ok := b[fingerprintOf(ca)]; !ok {
			return false
		}
	}
	return true
}

func (b bundle) equal(other bundle) bool {
	if len(b) != len(other) {
		return false
	}
	for fp := range b {
		if _, ok := other[fp]; !ok {
			return false
		}
	}
	return true
}

// encode returns the bundle in PEM format, sorted by expiry, so that all replicas write the
// same bytes.
func (b bundle) encode() []byte {
	cas := make([]*x509.Certificate, 0, len(b))
	for _, ca := range b {
		cas = append(cas, ca)
	}
	slices.SortFunc(cas, func(x, y *x509.Certificate) int {
		if c := y.NotAfter.Compare(x.NotAfter); c != 0 {
			return c
		}
		return bytes.Compare(x.Raw, y.Raw)
	})
	var out []byte
	for _, ca := range cas {
		out = append(out, encodeCertificate(ca.Raw)...)
	}
	return out
}

// parseBundle parses PEM certificates. clean is false if raw contains anything other than valid certificates. The valid
// certificates are returned in either case.
func parseBundle(raw []byte) (cas []*x509.Certificate, clean bool) {
	clean = true
	for len(bytes.TrimSpace(raw)) > 0 {
		block, rest := pem.Decode(raw)
		if block == nil {
			return cas, false
		}
		raw = rest
		ca, err := x509.ParseCertificate(block.Bytes)
		if err != nil || block.Type != "CERTIFICATE" {
			clean = false
			continue
		}
		cas = append(cas, ca)
	}
	return cas, clean
}

// retiring records, for each CA that is in a caBundle but no longer needed, the time at which this replica stopped needing it.
type retiring map[fingerprint]time.Time

// planBundle decides which CAs belong in the caBundle of the webhook configurations. needed has the CAs of the served and of
// the new certificate, which are always included. published has the CAs that are in a caBundle now. A published CA that is not
// needed is "retiring": it stays for retireAfter, because another replica may still serve a certificate that it issued, unless
// it has expired.
//
// left has the CAs that are still retiring, and is passed as observed to the next call. next is the time until the first of
// them can be removed, or zero if no CA is retiring.
func planBundle(
	now time.Time, retireAfter time.Duration, needed, published bundle, observed retiring,
) (want bundle, left retiring, next time.Duration) {
	want, left = bundle{}, retiring{}
	for fp, ca := range needed {
		want[fp] = ca
	}
	for fp, ca := range published {
		if _, ok := want[fp]; ok || now.After(ca.NotAfter) {
			continue
		}
		since, ok := observed[fp]
		if !ok {
			since = now
		}
		wait := retireAfter - now.Sub(since)
		if wait <= 0 {
			continue
		}
		want[fp], left[fp] = ca, since
		if next == 0 || wait < next {
			next = wait
		}
	}
	return want, left, next
}
