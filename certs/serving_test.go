package certs

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"testing"
	"time"

	clocktesting "k8s.io/utils/clock/testing"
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

func TestWebhookCertificateExpiresWithTheEarliestMemberOfItsChain(t *testing.T) {
	root, shortRoot := (*authority)(nil).ca(t, "root", 2*testValid), (*authority)(nil).ca(t, "short", testValid/10)
	shortBetween, belowShortRoot := root.ca(t, "between", testValid/5), shortRoot.ca(t, "between", 2*testValid)
	for name, tc := range map[string]struct {
		data     map[string][]byte
		validity time.Duration
	}{
		"the leaf":                    {root.leaf(t, testHost).secretData(t, root), testValid},
		"the root":                    {belowShortRoot.leaf(t, testHost).secretData(t, shortRoot, belowShortRoot), testValid / 10},
		"an intermediate CA":          {shortBetween.leaf(t, testHost).secretData(t, root, shortBetween), testValid / 5},
		"not an unrelated CA":         {root.leaf(t, testHost).secretData(t, root, shortBetween), testValid},
		"not a CA above a trusted CA": {belowShortRoot.leaf(t, testHost).secretData(t, belowShortRoot, shortRoot), testValid},
	} {
		t.Run(name, func(t *testing.T) {
			cert, err := parseServingCertificate(tc.data)
			if err != nil {
				t.Fatal(err)
			}
			end := testStart.Add(tc.validity)
			clock := clocktesting.NewFakeClock(end)
			source := NewSource(clock)
			source.serve(cert)
			for _, mode := range []Mode{ModeCertManager, ModeSelfSigned} {
				if renewal, expiry := source.Schedule(mode); !renewal.After(testStart) || !renewal.Before(end) || !expiry.Equal(end) {
					t.Errorf("%v: renewal at %s and expiry at %s, want the expiry at %s", mode, renewal, expiry, end)
				}
			}
			if err := source.Ready(nil); err != nil {
				t.Errorf("before the expiry: %v", err)
			}
			clock.Step(time.Second)
			if err := source.Ready(nil); !errors.Is(err, ErrExpired) {
				t.Errorf("after the expiry: %v", err)
			}
		})
	}
}
