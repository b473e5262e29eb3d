package certs

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// authority is a test CA that plays the part of a cert-manager issuer.
type authority struct {
	certificate *x509.Certificate
	key         *ecdsa.PrivateKey
}

// sign issues a certificate. The certificate is self-signed if the receiver is nil.
func (a *authority) sign(t *testing.T, template *x509.Certificate) *authority {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	if template.SerialNumber, err = newSerial(); err != nil {
		t.Fatal(err)
	}
	template.BasicConstraintsValid = true
	parent, signer := template, key
	if a != nil {
		parent, signer = a.certificate, a.key
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer)
	if err != nil {
		t.Fatal(err)
	}
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return &authority{certificate, key}
}

func (a *authority) ca(t *testing.T, name string, validity time.Duration) *authority {
	t.Helper()
	return a.sign(t, &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: testStart.Add(-time.Hour), NotAfter: testStart.Add(validity),
		IsCA: true, KeyUsage: x509.KeyUsageCertSign,
	})
}

func (a *authority) leaf(t *testing.T, hosts ...string) *authority {
	t.Helper()
	return a.sign(t, &x509.Certificate{
		Subject: pkix.Name{CommonName: "sluice"}, NotBefore: testStart, NotAfter: testStart.Add(testValid),
		DNSNames: hosts, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	})
}

// secretData is what cert-manager writes: the leaf with its chain, and the CA.
func (a *authority) secretData(t *testing.T, ca *authority, chain ...*authority) map[string][]byte {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(a.key)
	if err != nil {
		t.Fatal(err)
	}
	data := map[string][]byte{
		corev1.TLSCertKey:       encodeCertificate(a.certificate.Raw),
		corev1.TLSPrivateKeyKey: pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}),
	}
	for _, c := range chain {
		data[corev1.TLSCertKey] = append(data[corev1.TLSCertKey], encodeCertificate(c.certificate.Raw)...)
	}
	if ca != nil {
		data[caCertKey] = encodeCertificate(ca.certificate.Raw)
	}
	return data
}

func secretWith(data map[string][]byte) *corev1.Secret {
	return &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "sluice", Name: "sluice-serving-cert"}, Data: data}
}

func TestCertManagerCertificateIsServedOnlyIfItsChainAndHostsAreValid(t *testing.T) {
	root := (*authority)(nil).ca(t, "root", 2*testValid)
	between := root.ca(t, "between", 2*testValid)
	other := (*authority)(nil).ca(t, "root", 2*testValid)
	past := (*authority)(nil).ca(t, "past", -time.Minute)
	self := (*authority)(nil).leaf(t, testHost)
	tests := map[string]struct {
		data map[string][]byte
		// want is a substring of the expected error, or empty if the certificate should be served.
		want []string
	}{
		"issued by the root":                          {root.leaf(t, testHost).secretData(t, root), nil},
		"self-signed":                                 {self.secretData(t, self), nil},
		"with a chain to the root":                    {between.leaf(t, testHost).secretData(t, root, between), nil},
		"issued by an intermediate CA without a root": {between.leaf(t, testHost).secretData(t, between), nil},
		"by an issuer that does not name its CA":      {root.leaf(t, testHost).secretData(t, nil), nil},
		"for additional hosts":                        {root.leaf(t, "example.com", testHost).secretData(t, root), nil},
		"for all hosts of the namespace":              {root.leaf(t, "*.sluice.svc").secretData(t, root), nil},

		"without the chain to the root":    {between.leaf(t, testHost).secretData(t, root), []string{"was not issued by the CA in ca.crt", "issuer"}},
		"with another CA of the same name": {root.leaf(t, testHost).secretData(t, other), []string{"was not issued by the CA in ca.crt"}},
		"issued by an expired CA":          {past.leaf(t, testHost).secretData(t, past), []string{`its CA "CN=past" expired`}},
		"for another host":                 {root.leaf(t, "example.com").secretData(t, root), []string{"for [example.com]", testHost, "dnsNames"}},
		"for another host, without any CA": {root.leaf(t, "example.com").secretData(t, nil), []string{"for [example.com]"}},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			w := newTestCluster(t, append(configurations(), secretWith(tc.data))...)
			k := w.replica()
			k.Mode = ModeCertManager
			_, err := k.Reconcile(t.Context(), reconcile.Request{})
			if served := k.servedSource.servedCertificate() != nil; served != (tc.want == nil) {
				t.Errorf("served: %v, error %v", served, err)
			}
			if (err != nil) != (tc.want != nil) {
				t.Fatalf("error %v, want one with %q", err, tc.want)
			}
			for _, want := range tc.want {
				if !strings.Contains(err.Error(), want) {
					t.Errorf("error %v does not say %q", err, want)
				}
			}
		})
	}
}

// If an issuer suddenly returns an untrusted certificate, the old one is still served.
func TestOldCertificateIsStillServedIfCertManagerIssuesAnUntrustedOne(t *testing.T) {
	root, other := (*authority)(nil).ca(t, "root", 2*testValid), (*authority)(nil).ca(t, "other", 2*testValid)
	w := newTestCluster(t, append(configurations(), secretWith(root.leaf(t, testHost).secretData(t, root)))...)
	k := w.replica()
	k.Mode = ModeCertManager
	w.reconcile(k)
	before := k.servedSource.servedCertificate()
	w.setSecret(func(s *corev1.Secret) { s.Data = root.leaf(t, testHost).secretData(t, other) })
	for range 3 {
		if _, err := k.Reconcile(t.Context(), reconcile.Request{}); err == nil {
			t.Error("the untrusted certificate was accepted")
		}
		w.clock.Step(testDelay)
	}
	if !k.servedSource.servedCertificate().equal(before) {
		t.Error("the old certificate is no longer served")
	}
	w.mustTrust(k)

	w.setSecret(func(s *corev1.Secret) { s.Data = root.leaf(t, testHost).secretData(t, root) })
	w.settle(2*testDelay, k)
	if k.servedSource.servedCertificate().equal(before) {
		t.Error("the next trusted certificate is not served")
	}
	w.mustTrust(k)
}

// An API server that has a caBundle trusts no other CA, and some issuers write no ca.crt.
func TestCABundleIsBuiltFromTheCertificateChainIfCertManagerProvidesNoCA(t *testing.T) {
	old, root := (*authority)(nil).ca(t, "old", 2*testValid), (*authority)(nil).ca(t, "root", 2*testValid)
	between, leaf := root.ca(t, "between", 2*testValid), root.leaf(t, testHost)
	for name, tc := range map[string]struct {
		data map[string][]byte
		want *authority
	}{
		"with a chain":                 {between.leaf(t, testHost).secretData(t, nil, between), between},
		"with another CA in the chain": {between.leaf(t, testHost).secretData(t, nil, between, old), between},
		"without a chain":              {leaf.secretData(t, nil), leaf},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTestCluster(t, append(configurations(), secretWith(old.leaf(t, testHost).secretData(t, old)))...)
			k := w.replica()
			k.Mode = ModeCertManager
			w.reconcile(k)
			before := k.servedSource.servedCertificate()
			w.setSecret(func(s *corev1.Secret) { s.Data = tc.data })
			w.reconcile(k)
			if !k.servedSource.servedCertificate().equal(before) {
				t.Error("it is served before API servers can have received its CA")
			}
			for _, wait := range []time.Duration{testDelay, testDelay, testGrace} {
				w.clock.Step(wait)
				w.reconcile(k)
				w.mustTrust(k)
			}
			if got := w.bundles()[0]; string(got) != string(encodeCertificate(tc.want.certificate.Raw)) {
				t.Errorf("the bundle is\n%s, want only %s", got, tc.want.certificate.Subject)
			}
		})
	}
}

// The CA may change while the certificate stays the same, for example if the CA is renewed with
// the same key.
func TestWebhookCABundlesAreUpdatedWhenOnlyTheCACertificateChanges(t *testing.T) {
	root := (*authority)(nil).ca(t, "root", 2*testValid)
	leaf := root.leaf(t, testHost)
	der, err := x509.CreateCertificate(rand.Reader, root.certificate, root.certificate, root.key.Public(), root.key)
	if err != nil {
		t.Fatal(err)
	}
	again, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	if again.Equal(root.certificate) {
		t.Fatal("both CAs are the same")
	}
	w := newTestCluster(t, append(configurations(), secretWith(leaf.secretData(t, root)))...)
	k := w.replica()
	k.Mode = ModeCertManager
	w.reconcile(k)
	w.setSecret(func(s *corev1.Secret) { s.Data = leaf.secretData(t, &authority{again, root.key}) })
	w.settle(2*testGrace, k)
	for _, b := range w.bundles() {
		if string(b) != string(encodeCertificate(again.Raw)) {
			t.Errorf("the bundle is\n%s, want only the new CA", b)
		}
	}
	w.mustTrust(k)
}

// cert-manager must not treat a self-signed certificate as its own.
func TestSelfSignedSecretHasAnIssuerAnnotationForCertManager(t *testing.T) {
	w := newTestCluster(t, configurations()...)
	k := w.replica()
	issuer := func() string {
		s := &corev1.Secret{}
		if err := w.client.Get(t.Context(), k.secretKey(), s); err != nil {
			t.Fatal(err)
		}
		return s.Annotations[annotationIssuer]
	}
	w.reconcile(k)
	if got := issuer(); got != selfSignedIssuerName {
		t.Errorf("the new Secret has issuer %q", got)
	}
	w.setSecret(func(s *corev1.Secret) { s.Annotations[annotationIssuer], s.Data = "company", nil })
	w.reconcile(k)
	if got := issuer(); got != selfSignedIssuerName {
		t.Errorf("the former Secret of cert-manager has issuer %q", got)
	}
}
