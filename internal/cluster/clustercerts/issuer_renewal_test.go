package clustercerts_test

import (
	"crypto/x509"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// issueWith makes the user's issuer sign with the given CA. The operator gets no event for this change.
func (w *world) issueWith(ca *companyCA) {
	w.secrets["company"] = &corev1.Secret{Data: map[string][]byte{corev1.TLSCertKey: ca.chain, corev1.TLSPrivateKeyKey: encodeKey(ca.key)}}
	if w.kafka.Annotations == nil {
		w.kafka.Annotations = map[string]string{apiv1.AnnotationClusterIssuer: "company"}
	}
}

// wantListenersValid checks that a client which trusts only the given root accepts all brokers at the given time.
func (w *world) wantListenersValid(root *companyCA, at time.Time) {
	w.t.Helper()
	for _, n := range w.nodes {
		sent := parseAll(w.secrets[n.Pod+"-listeners-tls"].Data[corev1.TLSCertKey])
		if _, err := sent[0].Verify(x509.VerifyOptions{Roots: pool(parseAll(root.chain)), Intermediates: pool(sent[1:]), CurrentTime: at}); err != nil {
			w.t.Errorf("%s at %s: %v", n.Pod, at, err)
		}
	}
}

func (w *world) wantFirstExpiry(want time.Time) {
	w.t.Helper()
	if got := w.decision.FirstExpiry; !got.Equal(want) {
		w.t.Errorf("the first expiry is at %s, want %s", got, want)
	}
}

func TestCustomIssuerCAExpiryWarningLastsUntilTheCAIsRenewed(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		rootYears, intermediateYears int
		backdates                    time.Duration
	}{
		"the intermediate CA expires":           {20, 1, 0},
		"the root expires":                      {1, 20, 0},
		"the issuer backdates its certificates": {20, 1, 48 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, 1)
			end := w.now.AddDate(1, 0, 0)
			w.certManager.backdates = tc.backdates
			root := w.below(nil, "root", newKey(), tc.rootYears)
			w.issueWith(w.below(root, "issuing", newKey(), tc.intermediateYears))
			w.now = end.AddDate(0, 0, -40)
			w.pass(10 * time.Minute)
			w.wantFirstExpiry(end)
			w.wantReasons()

			w.skip(30)
			w.pass(time.Hour)
			w.wantReasons("CertificateNotRenewed")
			w.wantWarning("of Issuer company expires at 2028-01-01T00:00:00Z")
			if !slices.Equal(w.reissued, []string{"shop-mixed-0-listeners"}) {
				t.Errorf("requested %v, want one certificate once", w.reissued)
			}

			w.skip(11)
			w.wantReasons("CertificateExpired")
			if len(w.decision.Unverified) != len(w.nodes) {
				t.Errorf("brokers may begin to show all but %v", w.decision.Unverified)
			}

			root = w.below(nil, "root", root.key, 20)
			w.issueWith(w.below(root, "issuing", newKey(), 5))
			w.pass(12 * time.Minute)
			w.wantListenersValid(root, w.now)
			w.wantReasons()
			w.reissued = nil
			w.skip(2)
			if len(w.reissued) > 0 {
				t.Errorf("after the renewal, %v were requested", w.reissued)
			}
		})
	}
}

func TestCertificatesAreNotReissuedUnderARootThatClientsDoNotTrust(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 2)
	old := w.below(nil, "old", newKey(), 1)
	next := w.below(nil, "next", newKey(), 20)
	w.issueWith(old)
	w.kafka.Annotations[apiv1.AnnotationClusterIssuerCA] = "roots"
	w.issuerCA = &corev1.Secret{Data: map[string][]byte{"ca.crt": old.chain}}
	w.skip(350)
	w.issueWith(next)
	w.skip(2)
	w.skip(2)
	w.wantReasons("InvalidIssuer", "CertificateNotRenewed")
	if len(w.reissued) != 1 {
		t.Errorf("requested %v, want one certificate", w.reissued)
	}
	w.issuerCA.Data["ca.crt"] = slices.Concat(old.chain, next.chain)
	w.changed = true
	w.pass(2 * time.Minute)
	w.wantListenersValid(next, w.now)
	w.wantReasons()
}
