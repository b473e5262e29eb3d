package certs

import (
	"bytes"
	"context"
	"crypto/x509"
	"fmt"
	"testing"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	clocktesting "k8s.io/utils/clock/testing"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

const (
	testHost  = "sluice.sluice.svc"
	testDelay = 30 * time.Second
	testGrace = time.Hour
	testValid = 90 * 24 * time.Hour
)

var testStart = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// testCluster is a fake API server with a clock. It counts writes.
type testCluster struct {
	t      *testing.T
	clock  *clocktesting.FakeClock
	client client.WithWatch
	// writes counts the writes by verb and kind.
	writes map[string]int
	// failPatch, if set, is returned by all patches.
	failPatch error
	// history records every caBundle that the first validating webhook has had.
	history []published
}

type published struct {
	since time.Time
	pem   []byte
}

func newTestCluster(t *testing.T, objects ...client.Object) *testCluster {
	t.Helper()
	scheme := runtime.NewScheme()
	if err := clientgoscheme.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	w := &testCluster{t: t, clock: clocktesting.NewFakeClock(testStart), writes: map[string]int{}}
	w.client = fake.NewClientBuilder().WithScheme(scheme).WithObjects(objects...).WithInterceptorFuncs(interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption) error {
			w.writes[fmt.Sprintf("create %T", o)]++
			return c.Create(ctx, o, opts...)
		},
		Update: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.UpdateOption) error {
			w.writes[fmt.Sprintf("update %T", o)]++
			return c.Update(ctx, o, opts...)
		},
		Patch: func(ctx context.Context, c client.WithWatch, o client.Object, p client.Patch, opts ...client.PatchOption) error {
			w.writes[fmt.Sprintf("patch %T", o)]++
			if w.failPatch != nil {
				return w.failPatch
			}
			err := c.Patch(ctx, o, p, opts...)
			w.note()
			return err
		},
	}).Build()
	w.note()
	return w
}

// note adds the published bundle to the history if it has changed.
func (w *testCluster) note() {
	c := &admissionv1.ValidatingWebhookConfiguration{}
	if err := w.client.Get(w.t.Context(), client.ObjectKey{Name: "sluice"}, c); err != nil {
		return
	}
	pem := c.Webhooks[0].ClientConfig.CABundle
	if n := len(w.history); n == 0 || !bytes.Equal(w.history[n-1].pem, pem) {
		w.history = append(w.history, published{since: w.clock.Now(), pem: pem})
	}
}

func (w *testCluster) replica() *reconciler {
	return &reconciler{
		Options: Options{
			Mode: ModeSelfSigned, Namespace: "sluice", SecretName: "sluice-serving-cert", Hosts: []string{testHost},
			ValidatingConfiguration: "sluice", MutatingConfiguration: "sluice",
			Validity: testValid, PropagationDelay: testDelay, RetireAfter: testGrace, Clock: w.clock,
		},
		reader: w.client, writer: w.client, servedSource: NewSource(w.clock), missingKinds: map[string]bool{},
	}
}

// reconcile runs one reconciliation of a replica.
func (w *testCluster) reconcile(k *reconciler) {
	w.t.Helper()
	if _, err := k.Reconcile(w.t.Context(), reconcile.Request{}); err != nil {
		w.t.Fatalf("reconciling: %v", err)
	}
}

// settle reconciles the replicas until d has passed.
func (w *testCluster) settle(d time.Duration, replicas ...*reconciler) {
	w.t.Helper()
	step := max(10*time.Second, d/30)
	for end := w.clock.Now().Add(d); w.clock.Now().Before(end); w.clock.Step(step) {
		for _, k := range replicas {
			w.reconcile(k)
		}
	}
}

func (w *testCluster) bundles() [][]byte {
	w.t.Helper()
	v, m := &admissionv1.ValidatingWebhookConfiguration{}, &admissionv1.MutatingWebhookConfiguration{}
	for _, o := range []client.Object{v, m} {
		if err := w.client.Get(w.t.Context(), client.ObjectKey{Name: "sluice"}, o); err != nil {
			w.t.Fatal(err)
		}
	}
	var out [][]byte
	for _, o := range []client.Object{v, m} {
		for _, cc := range clientConfigs(o) {
			out = append(out, cc.CABundle)
		}
	}
	return out
}

func (w *testCluster) setSecret(change func(*corev1.Secret)) {
	w.t.Helper()
	s := &corev1.Secret{}
	key := client.ObjectKey{Namespace: "sluice", Name: "sluice-serving-cert"}
	if err := w.client.Get(w.t.Context(), key, s); err != nil {
		w.t.Fatal(err)
	}
	change(s)
	if err := w.client.Update(w.t.Context(), s); err != nil {
		w.t.Fatal(err)
	}
}

func (w *testCluster) deleteSecret() {
	w.t.Helper()
	s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "sluice", Name: "sluice-serving-cert"}}
	if err := w.client.Delete(w.t.Context(), s); err != nil {
		w.t.Fatal(err)
	}
}

// trusted returns why an API server with the bundle would refuse the certificate of k.
func (w *testCluster) trusted(k *reconciler, bundlePEM []byte) error {
	cert, err := k.servedSource.GetCertificate(nil)
	if err != nil {
		return err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(bundlePEM)
	_, err = cert.Leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: testHost, CurrentTime: w.clock.Now()})
	return err
}

func (w *testCluster) mustTrust(k *reconciler) {
	w.t.Helper()
	for i, b := range w.bundles() {
		if err := w.trusted(k, b); err != nil {
			w.t.Fatalf("webhook %d: an API server would refuse the certificate: %v", i, err)
		}
	}
}

func configurations() []client.Object {
	url := admissionv1.WebhookClientConfig{URL: ptr.To("https://127.0.0.1:9443/x")}
	return []client.Object{
		&admissionv1.ValidatingWebhookConfiguration{
			ObjectMeta: metav1.ObjectMeta{Name: "sluice"},
			Webhooks: []admissionv1.ValidatingWebhook{
				{Name: "topics.sluice.dev", ClientConfig: url, TimeoutSeconds: ptr.To[int32](5)},
				{Name: "pools.sluice.dev", ClientConfig: url},
			},
		},
		&admissionv1.MutatingWebhookConfiguration{
			ObjectMeta: metav1.ObjectMeta{Name: "sluice"},
			Webhooks:   []admissionv1.MutatingWebhook{{Name: "pods.sluice.dev", ClientConfig: url}},
		},
	}
}
