package certs

import (
	"crypto/tls"
	"crypto/x509"
	"testing"
	"time"
)

func TestRenewalAndExpiryTimesOfTheServedCertificateAreReported(t *testing.T) {
	s := NewSource(nil)
	if renewal, expiry := s.Schedule(ModeSelfSigned); !renewal.IsZero() || !expiry.IsZero() {
		t.Errorf("without a certificate: %s, %s", renewal, expiry)
	}
	issuedAt := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	for mode, notBefore := range map[Mode]time.Time{ModeSelfSigned: issuedAt.Add(-clockSkewAllowance), ModeCertManager: issuedAt} {
		s.serve(&servingCertificate{certificate: tls.Certificate{Leaf: &x509.Certificate{NotBefore: notBefore, NotAfter: issuedAt.Add(time.Hour)}}})
		if renewal, expiry := s.Schedule(mode); renewal.Sub(issuedAt) != 40*time.Minute || expiry.Sub(issuedAt) != time.Hour {
			t.Errorf("%s: a certificate for an hour is renewed at %s and expires at %s", mode, renewal, expiry)
		}
	}
}
