package certs

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr/funcr"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clocktesting "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

func TestOperatorReplicasServeTheSameWebhookCertificate(t *testing.T) {
	w := newTestCluster(t, configurations()...)
	a, b := w.replica(), w.replica()
	if err := a.servedSource.Ready(nil); !errors.Is(err, ErrNotLoaded) {
		t.Fatalf("ready before the first reconciliation: %v", err)
	}
	w.reconcile(a)
	w.reconcile(b)
	if !a.servedSource.servedCertificate().equal(b.servedSource.servedCertificate()) {
		t.Fatal("the replicas serve different certificates")
	}
	w.mustTrust(a)
	if err := a.servedSource.Ready(nil); err != nil {
		t.Fatalf("not ready: %v", err)
	}
	want := map[string]int{
		"create *v1.Secret": 1, "patch *v1.ValidatingWebhookConfiguration": 1, "patch *v1.MutatingWebhookConfiguration": 1,
	}
	if fmt.Sprint(w.writes) != fmt.Sprint(want) {
		t.Fatalf("writes: %v, want %v", w.writes, want)
	}
	c := &admissionv1.ValidatingWebhookConfiguration{}
	if err := w.client.Get(t.Context(), client.ObjectKey{Name: "sluice"}, c); err != nil {
		t.Fatal(err)
	}
	if len(c.Webhooks) != 2 || c.Webhooks[0].Name != "topics.sluice.dev" || *c.Webhooks[0].TimeoutSeconds != 5 {
		t.Fatalf("the patch changed more than the bundle: %+v", c.Webhooks)
	}
}

func TestOperatorReplicasServeTheSameCertificateAfterRacingToCreateItsSecret(t *testing.T) {
	w := newTestCluster(t, configurations()...)
	a, b := w.replica(), w.replica()
	// b reads the Secret just before a creates it.
	b.reader = blindToSecrets{w.client}
	w.reconcile(a)
	w.reconcile(b)
	if b.servedSource.servedCertificate() != nil {
		t.Fatal("the second replica serves its own certificate")
	}
	b.reader = w.client
	w.reconcile(b)
	if !a.servedSource.servedCertificate().equal(b.servedSource.servedCertificate()) {
		t.Fatal("the second replica does not serve the certificate of the first")
	}
	w.mustTrust(b)
}

func TestMissingWebhookConfigurationIsLoggedOnce(t *testing.T) {
	w := newTestCluster(t, configurations()...)
	k := w.replica()
	var logged []string
	ctx := log.IntoContext(t.Context(), funcr.New(func(_, args string) {
		if strings.Contains(args, "Failed to find") {
			logged = append(logged, args)
		}
	}, funcr.Options{}))
	check := func(times, want int) {
		t.Helper()
		for range times {
			if _, err := k.reconcile(ctx); err != nil {
				t.Fatal(err)
			}
		}
		if len(logged) != want {
			t.Fatalf("logged %q, want %d messages", logged, want)
		}
	}
	check(2, 0)
	validating := &admissionv1.ValidatingWebhookConfiguration{ObjectMeta: metav1.ObjectMeta{Name: "sluice"}}
	for times := 1; times <= 2; times++ {
		if err := w.client.Delete(ctx, validating.DeepCopy()); err != nil {
			t.Fatal(err)
		}
		check(3, times)
		if err := w.client.Create(ctx, validating.DeepCopy()); err != nil {
			t.Fatal(err)
		}
		check(2, times)
	}
	if !strings.Contains(logged[0], "ValidatingWebhookConfiguration") {
		t.Errorf("%q does not name the configuration", logged[0])
	}
}

// blindToSecrets is a reader that finds no Secret, like an API server before the Secret was created.
type blindToSecrets struct{ client.Reader }

func (s blindToSecrets) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	if _, ok := o.(*corev1.Secret); ok {
		key.Name = "absent"
	}
	return s.Reader.Get(ctx, key, o, opts...)
}

// A replica with outdated configurations must not undo what another one has published.
func TestOperatorReplicaWithAnOutdatedCertificateCannotOverwriteANewerCABundle(t *testing.T) {
	w := newTestCluster(t, configurations()...)
	a, b := w.replica(), w.replica()
	old, err := b.readConfigurations(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	w.reconcile(a)
	foreign, err := issueSelfSigned(testStart, []string{"else"}, testValid)
	if err != nil {
		t.Fatal(err)
	}
	cas, _ := parseBundle(foreign.ca)
	if err := b.publishBundle(t.Context(), old, newCASet(cas...)); !isWriteConflict(err) {
		t.Fatalf("error %v, want conflicts", err)
	}
	w.mustTrust(a)
}

func TestNothingIsWrittenWhenTheCertificateAndCABundlesAreUpToDate(t *testing.T) {
	w := newTestCluster(t, configurations()...)
	a, b := w.replica(), w.replica()
	w.settle(time.Minute, a, b)
	clear(w.writes)
	w.settle(10*time.Minute, a, b)
	if len(w.writes) > 0 {
		t.Fatalf("writes without a change: %v", w.writes)
	}
}

func TestRenewalServesOldCertificateUntilNewOneIsTrusted(t *testing.T) {
	w := newTestCluster(t, configurations()...)
	a := w.replica()
	w.reconcile(a)
	first := a.servedSource.servedCertificate()
	w.clock.SetTime(renewalTime(first).Add(time.Second))
	w.reconcile(a)
	if !a.servedSource.servedCertificate().equal(first) {
		t.Fatal("the new certificate is served immediately")
	}
	cas, _ := parseBundle(w.bundles()[0])
	if len(cas) != 2 {
		t.Fatalf("%d CAs published during the renewal, want the old and the new one", len(cas))
	}
	w.settle(testDelay+20*time.Second, a)
	if a.servedSource.servedCertificate().equal(first) {
		t.Fatal("the old certificate is still served after the propagation delay")
	}
	w.settle(testGrace+10*time.Minute, a)
	cas, _ = parseBundle(w.bundles()[0])
	if len(cas) != 1 || !cas[0].Equal(a.servedSource.servedCertificate().cas[0]) {
		t.Fatalf("%d CAs are left after the retirement delay, want only the new one", len(cas))
	}
	w.mustTrust(a)
}

// API servers always trust the certificate, even if replicas reconcile in any order, pause,
// restart and lose the Secret, and if API servers receive changed configurations late.
func TestServedCertificateStaysTrustedThroughRandomRotationsAndRestarts(t *testing.T) {
	for seed := range int64(4) {
		t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) {
			w := newTestCluster(t, configurations()...)
			random := rand.New(rand.NewSource(seed))
			replicas := []*reconciler{w.replica(), w.replica(), w.replica()}
			w.settle(2*testDelay, replicas...)
			rotations := 0
			for step := range 500 {
				w.clock.Step(time.Duration(random.Intn(10)) * time.Second)
				w.reconcile(replicas[random.Intn(len(replicas))])
				switch {
				case step%200 == 50:
					w.deleteSecret()
					rotations++
				case step%200 == 150:
					w.setSecret(func(s *corev1.Secret) { s.Data[corev1.TLSCertKey] = []byte("garbage") })
					rotations++
				case step%97 == 0:
					i := random.Intn(len(replicas))
					replicas[i] = w.replica()
				}
				w.checkLateAPIServers(replicas)
			}
			w.settle(testGrace+10*time.Minute, replicas...)
			w.settle(testGrace+10*time.Minute, replicas...)
			cas, _ := parseBundle(w.bundles()[0])
			if len(cas) != 1 {
				t.Fatalf("%d CAs are left at the end of %d rotations, want 1", len(cas), rotations)
			}
		})
	}
}

// checkLateAPIServers verifies the certificate of each ready replica with every bundle that an
// API server may still have.
func (w *testCluster) checkLateAPIServers(replicas []*reconciler) {
	w.t.Helper()
	for i, k := range replicas {
		if k.servedSource.Ready(nil) != nil {
			// This replica has just restarted and is not ready, so it gets no requests.
			continue
		}
		for j := len(w.history) - 1; j >= 0; j-- {
			p := w.history[j]
			superseded := j+1 < len(w.history) && w.clock.Since(w.history[j+1].since) >= testDelay
			if superseded || len(p.pem) == 0 {
				break
			}
			if err := w.trusted(k, p.pem); err != nil {
				w.t.Fatalf("%s: replica %d is refused by an API server with the bundle of %s: %v",
					w.clock.Now().Format(time.TimeOnly), i, p.since.Format(time.TimeOnly), err)
			}
		}
	}
}

func TestOverwrittenWebhookCABundleIsRepaired(t *testing.T) {
	foreign, err := issueSelfSigned(testStart, []string{"else"}, testValid)
	if err != nil {
		t.Fatal(err)
	}
	tests := map[string]struct {
		overwrite []byte
		wantCAs   int
		afterward int
	}{
		"with nothing":                           {nil, 1, 1},
		"with something else than a certificate": {[]byte("-----BEGIN NONSENSE-----"), 1, 1},
		"with a certificate and nonsense":        {append(bytes.Clone(foreign.ca), "nonsense"...), 2, 1},
		// The foreign CA is kept, because another replica may serve a certificate that this CA issued.
		"with another CA": {foreign.ca, 2, 1},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			w := newTestCluster(t, configurations()...)
			a := w.replica()
			w.reconcile(a)
			c := &admissionv1.ValidatingWebhookConfiguration{}
			if err := w.client.Get(t.Context(), client.ObjectKey{Name: "sluice"}, c); err != nil {
				t.Fatal(err)
			}
			c.Webhooks[1].ClientConfig.CABundle = tc.overwrite
			if err := w.client.Update(t.Context(), c); err != nil {
				t.Fatal(err)
			}
			w.reconcile(a)
			w.mustTrust(a)
			cas, clean := parseBundle(w.bundles()[1])
			if !clean || len(cas) != tc.wantCAs {
				t.Fatalf("repaired to %d CAs (clean %v), want %d", len(cas), clean, tc.wantCAs)
			}
			w.settle(testGrace+10*time.Minute, a)
			if cas, _ := parseBundle(w.bundles()[1]); len(cas) != tc.afterward {
				t.Fatalf("%d CAs in the end, want %d", len(cas), tc.afterward)
			}
		})
	}
}

func TestOldCertificateIsServedWhileTheCABundleCannotBePatched(t *testing.T) {
	w := newTestCluster(t, configurations()...)
	a := w.replica()
	w.reconcile(a)
	first := a.servedSource.servedCertificate()
	w.deleteSecret()
	w.failPatch = errors.New("no way")
	for range 20 {
		w.clock.Step(time.Minute)
		if _, err := a.Reconcile(t.Context(), reconcile.Request{}); !errors.Is(err, w.failPatch) {
			t.Fatalf("error %v, want that of the patch", err)
		}
	}
	if !a.servedSource.servedCertificate().equal(first) {
		t.Fatal("an untrusted certificate is served")
	}
	w.failPatch = nil
	w.settle(2*testDelay, a)
	if a.servedSource.servedCertificate().equal(first) {
		t.Fatal("did not recover")
	}
	w.mustTrust(a)
}

func TestExpiredCertificateIsReplacedImmediately(t *testing.T) {
	w := newTestCluster(t, configurations()...)
	a := w.replica()
	w.reconcile(a)
	w.clock.Step(2 * testValid)
	if err := a.servedSource.Ready(nil); !errors.Is(err, ErrExpired) {
		t.Fatalf("ready with an expired certificate: %v", err)
	}
	b := w.replica() // started after a long stop
	w.reconcile(b)
	w.mustTrust(b)
	w.reconcile(a)
	w.mustTrust(a)
}

func TestCertificateCoversAllHostsIfOperatorReplicasConfigureDifferentHosts(t *testing.T) {
	w := newTestCluster(t, configurations()...)
	a, b := w.replica(), w.replica()
	a.Hosts = []string{testHost, "10.0.0.7"}
	b.Hosts = []string{testHost, "sluice.example.com"}
	w.settle(5*time.Minute, a, b)
	clear(w.writes)
	w.settle(5*time.Minute, a, b)
	if len(w.writes) > 0 {
		t.Fatalf("the replicas overwrite each other's certificates: %v", w.writes)
	}
	for _, h := range []string{testHost, "10.0.0.7", "sluice.example.com"} {
		if err := a.servedSource.servedCertificate().leaf().VerifyHostname(h); err != nil {
			t.Error(err)
		}
	}
}

func TestCertManagerModeServesTheCertificateThatCertManagerWrites(t *testing.T) {
	w := newTestCluster(t, configurations()...)
	a := w.replica()
	a.Mode = ModeCertManager
	w.reconcile(a)
	if a.servedSource.servedCertificate() != nil || len(w.writes) > 0 {
		t.Fatalf("without a Secret: serves %v, wrote %v", a.servedSource.servedCertificate(), w.writes)
	}
	put := func() *servingCertificate {
		fresh, err := issueSelfSigned(w.clock.Now(), []string{testHost}, testValid)
		if err != nil {
			t.Fatal(err)
		}
		data := map[string][]byte{corev1.TLSCertKey: fresh.cert, corev1.TLSPrivateKeyKey: fresh.key, caCertKey: fresh.ca}
		p, err := parseServingCertificate(data)
		if err != nil {
			t.Fatal(err)
		}
		s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "sluice", Name: "sluice-serving-cert"}, Data: data}
		if err := w.client.Create(t.Context(), s); err != nil {
			w.setSecret(func(s *corev1.Secret) { s.Data = data })
		}
		return p
	}
	first := put()
	w.reconcile(a)
	if !a.servedSource.servedCertificate().equal(first) {
		t.Fatal("the certificate of cert-manager is not served")
	}
	w.mustTrust(a)
	second := put()
	w.reconcile(a)
	if !a.servedSource.servedCertificate().equal(first) {
		t.Fatal("the new certificate is served before it is trusted")
	}
	w.mustTrust(a)
	w.settle(2*testDelay, a)
	if !a.servedSource.servedCertificate().equal(second) {
		t.Fatal("the renewed certificate is not served")
	}
	clear(w.writes)
	w.setSecret(func(s *corev1.Secret) { s.Data[corev1.TLSPrivateKeyKey] = []byte("garbage") })
	clear(w.writes)
	if _, err := a.Reconcile(t.Context(), reconcile.Request{}); err == nil {
		t.Fatal("an invalid Secret of cert-manager was not reported")
	}
	w.mustTrust(a)
	if len(w.writes) > 0 {
		t.Fatalf("the Secret of cert-manager was overwritten: %v", w.writes)
	}
}

func TestServerTLSConfigRequiresTLS13(t *testing.T) {
	c := &tls.Config{}
	NewSource(clocktesting.NewFakeClock(testStart)).Configure(c)
	if c.MinVersion != tls.VersionTLS13 {
		t.Fatalf("minimum version %x", c.MinVersion)
	}
	if _, err := c.GetCertificate(nil); !errors.Is(err, ErrNotLoaded) {
		t.Fatalf("error %v, want ErrNotLoaded", err)
	}
}
