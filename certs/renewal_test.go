package certs

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
)

func secretOf(t *testing.T, issuedAt time.Time, validity time.Duration, hosts ...string) *corev1.Secret {
	t.Helper()
	i, err := issueSelfSigned(issuedAt, hosts, validity)
	if err != nil {
		t.Fatal(err)
	}
	return &corev1.Secret{Data: map[string][]byte{
		corev1.TLSCertKey: i.cert, corev1.TLSPrivateKeyKey: i.key, caCertKey: i.ca,
	}}
}

func with(s *corev1.Secret, key string, value []byte) *corev1.Secret {
	s.Data[key] = value
	return s
}

func TestCertificateIsRenewedWhenMissingInvalidOrNearExpiry(t *testing.T) {
	const day = 24 * time.Hour
	other := secretOf(t, testStart, testValid, testHost)
	tests := map[string]struct {
		secret *corev1.Secret
		hosts  []string
		at     time.Duration
		// want is a substring of the expected reason, or empty if no renewal is needed.
		want      string
		keepHosts bool
	}{
		"no Secret":         {nil, nil, 0, "the Secret does not exist", false},
		"a new certificate": {secretOf(t, testStart, testValid, testHost), nil, 0, "", false},
		"a new certificate with a short validity": {secretOf(t, testStart, time.Minute, testHost), nil, 0, "", false},
		"before two thirds of its validity":       {secretOf(t, testStart, testValid, testHost), nil, 60*day - time.Second, "", false},
		"after two thirds of its validity":        {secretOf(t, testStart, testValid, testHost), nil, 60 * day, "due for renewal", false},
		"expired":                                 {secretOf(t, testStart, testValid, testHost), nil, 91 * day, "due for renewal", false},
		"issued with a clock that is ahead":       {secretOf(t, testStart.Add(30*time.Minute), testValid, testHost), nil, 0, "", false},
		"no data":                                 {&corev1.Secret{}, nil, 0, "tls.crt is missing", false},
		"no key":                                  {with(secretOf(t, testStart, testValid, testHost), corev1.TLSPrivateKeyKey, nil), nil, 0, "tls.key is missing", false},
		"the key of another certificate":          {with(secretOf(t, testStart, testValid, testHost), corev1.TLSPrivateKeyKey, other.Data[corev1.TLSPrivateKeyKey]), nil, 0, "private key does not match", false},
		"an invalid CA":                           {with(secretOf(t, testStart, testValid, testHost), caCertKey, []byte("garbage")), nil, 0, "ca.crt", false},
		"no CA":                                   {with(secretOf(t, testStart, testValid, testHost), caCertKey, nil), nil, 0, "was not issued by the CA in ca.crt", false},
		"another CA":                              {with(secretOf(t, testStart, testValid, testHost), caCertKey, other.Data[caCertKey]), nil, 0, "was not issued by the CA in ca.crt", false},
		"a missing host":                          {secretOf(t, testStart, testValid, testHost), []string{testHost, "127.0.0.1"}, 0, "not valid for 127.0.0.1", true},
		"an additional host":                      {secretOf(t, testStart, testValid, testHost, "127.0.0.1"), []string{testHost}, 0, "", false},
		"an address in another notation":          {secretOf(t, testStart, testValid, testHost, "::1"), []string{"0:0:0:0:0:0:0:1"}, 0, "", false},
		"near its expiry with a missing host":     {secretOf(t, testStart, testValid, testHost), []string{"else"}, 80 * day, "due for renewal", false},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			hosts := tc.hosts
			if hosts == nil {
				hosts = []string{testHost}
			}
			got, p := checkRenewal(tc.secret, hosts, testStart.Add(tc.at))
			if got.isDue() != (tc.want != "") || !strings.Contains(got.reason, tc.want) || got.keepHosts != tc.keepHosts {
				t.Errorf("renewal %+v, want a reason with %q, keepHosts %v", got, tc.want, tc.keepHosts)
			}
			if !got.isDue() && p == nil {
				t.Error("a valid certificate was not returned")
			}
		})
	}
}

func TestIssuingACertificateWithoutHostsFails(t *testing.T) {
	if _, err := issueSelfSigned(testStart, nil, testValid); err == nil {
		t.Fatal("issued a certificate without hosts")
	}
}

// The order must be deterministic, so that all replicas write the same bytes.
func TestCABundleIsEncodedInADeterministicOrder(t *testing.T) {
	var raw []byte
	for i := range 5 {
		made, err := issueSelfSigned(testStart, []string{testHost}, testValid+time.Duration(i%2)*time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		raw = append(raw, made.ca...)
	}
	cas, clean := parseBundle(raw)
	if len(cas) != 5 || !clean {
		t.Fatalf("read %d CAs, clean %v", len(cas), clean)
	}
	want := string(newCASet(cas...).encode())
	for range 20 {
		cas = append(cas[1:], cas[0])
		if got := string(newCASet(cas...).encode()); got != want {
			t.Fatal("the order of the CAs changed the bytes")
		}
	}
}
