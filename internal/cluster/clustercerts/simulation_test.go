package clustercerts_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"testing"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/clustercerts"
)

// difference names the first field of a desired object that the live one does not have; empty if there is
// none.
func difference(t testing.TB, desired, live clustercerts.Object) string {
	if live == nil {
		return "missing"
	}
	same := desired
	if c, ok := desired.(*certmanagerv1.Certificate); ok {
		same = merged(c, live.(*certmanagerv1.Certificate))
	}
	if reflect.DeepEqual(same, live) {
		return "" // quickly
	}
	fields := func(o any) (out map[string]any) {
		raw, err := json.Marshal(o)
		if err == nil {
			err = json.Unmarshal(raw, &out)
		}
		if err != nil {
			t.Fatal(err)
		}
		delete(out, "status")
		return out
	}
	return missing(fields(desired), fields(live))
}

func missing(desired, live any) string {
	d, ok := desired.(map[string]any)
	l, same := live.(map[string]any)
	if !ok || !same {
		if reflect.DeepEqual(desired, live) {
			return ""
		}
		return fmt.Sprintf("%.60v", desired)
	}
	for name := range d {
		if at := missing(d[name], l[name]); at != "" {
			return "." + name + at
		}
	}
	return ""
}

// checkConverged waits until nothing changes any more.
func (w *world) checkConverged() {
	w.t.Helper()
	w.pass(25 * time.Minute)
	d := clustercerts.Decide(w.input())
	for _, o := range d.Objects {
		if at := difference(w.t, o, w.live(o)); at != "" {
			w.t.Errorf("%T %s differs: %s", o, o.GetName(), at)
		}
	}
	if n := len(d.Reissue) + len(d.Owned) + len(d.Unused) + len(d.Warnings); n > 0 {
		w.t.Errorf("there is still something to do: reissue %d, own %d, delete %d, warnings %v", len(d.Reissue), len(d.Owned), len(d.Unused), d.Warnings)
	}
	want := 1
	if signing, issued := w.secrets["shop-cluster-ca"], w.secrets["shop-cluster-ca-issued"]; !bytes.Equal(signing.Data[corev1.TLSPrivateKeyKey], issued.Data[corev1.TLSPrivateKeyKey]) {
		want = 2 // the next one waits until the old one has to be renewed
	}
	if n := w.trustedCAs(); n != want {
		w.t.Errorf("the nodes trust %d CAs, want %d", n, want)
	}
}

// If cert-manager generates a new key because a Secret was lost, clients keep working, and have years to read the next CA.
func TestCurrentKeyKeepsSigningWhenCertManagerGeneratesANewKey(t *testing.T) {
	t.Parallel()
	for name, damage := range damages {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, 21)
			w.kafka.Spec.ClusterCA = &apiextensionsv1.JSON{Raw: []byte(`{"validityDays": 120}`)}
			w.pass(10 * time.Minute)
			old := w.secrets["shop-cluster-ca"].Data[corev1.TLSPrivateKeyKey]
			damage(w, "shop-cluster-ca-issued")
			damage(w, "shop-clients-ca-issued")
			w.checkConverged()
			next := w.secrets["shop-cluster-ca-issued"].Data
			if !bytes.Equal(old, w.secrets["shop-cluster-ca"].Data[corev1.TLSPrivateKeyKey]) || !has([]byte(w.decision.ClientsTrust), parseAll(next[corev1.TLSCertKey])[0]) {
				t.Error("the old CA does not sign any more, or clients do not get the next one")
			}
			w.now = w.now.AddDate(0, 0, 111)
			w.pass(time.Hour)
			if !bytes.Equal(next[corev1.TLSPrivateKeyKey], w.secrets["shop-cluster-ca"].Data[corev1.TLSPrivateKeyKey]) {
				t.Error("the next CA does not sign although the old one expires soon")
			}
		})
	}
}

// When an administrator replaces the key, all nodes first trust the new CA, then the new CA signs, and then the old CA is
// dropped.
func TestNewCAKeyIsTrustedBeforeItSigns(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 22)
	w.pass(10 * time.Minute)
	for _, wait := range []time.Duration{0, time.Hour} { // for clients to read the next CA
		old := parseAll(w.secrets["shop-cluster-ca"].Data[corev1.TLSCertKey])[0]
		damages["deleted"](w, "shop-cluster-ca-issued")
		w.pass(wait)
		damages["deleted"](w, "shop-cluster-ca")
		w.pass(2 * time.Minute)
		if n := w.trustedCAs(); n != 2 {
			t.Errorf("the nodes trust %d CAs at first", n)
		}
		w.checkConverged()
		if has([]byte(w.trust.Data[brokerconfig.ClusterCAFile]), old) {
			t.Error("the nodes still trust the old CA")
		}
	}
}

// Someone who can write only ConfigMaps must not be able to make the nodes trust a CA.
func TestForeignCAAddedToTheConfigMapOfTrustedCAsIsRemoved(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 23)
	w.pass(10 * time.Minute)
	hostile := corporateIssuer(w)
	w.trust = w.trust.DeepCopy()
	for _, file := range []string{brokerconfig.ClusterCAFile, brokerconfig.ClientsCAFile} {
		w.trust.Data[file] += string(w.secrets["corporate"].Data[corev1.TLSCertKey])
	}
	for _, o := range clustercerts.Decide(w.input()).Objects {
		if trust, ok := o.(*corev1.ConfigMap); ok {
			for file, content := range trust.Data {
				if has([]byte(content), hostile) {
					t.Errorf("%s has the CA", file)
				}
			}
		}
	}
}

func TestNewClusterGetsUsableCertificates(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1)
	w.pass(2 * time.Minute)
	for _, m := range w.members {
		if m.isDown() {
			t.Errorf("%s still waits for its certificate", m.name)
		}
	}
	for _, secret := range []string{"shop-mixed-0-tls", "shop-cluster-operator-tls"} {
		if !clustercerts.IsUsable(w.secrets[secret], w.now) {
			t.Errorf("the certificate in Secret %s is not usable", secret)
		}
	}
	w.checkConverged()
}

// Certificates are renewed all the time, and both CAs get new keys meanwhile.
func TestNodesAcceptEachOtherDuringFrequentRenewals(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 2)
	w.pass(time.Minute)
	for name, c := range w.certificates {
		if c = c.DeepCopy(); !c.Spec.IsCA {
			c.Spec.Duration, c.Spec.RenewBefore = &metav1.Duration{Duration: time.Hour}, &metav1.Duration{Duration: 55 * time.Minute}
		}
		w.certificates[name] = c
		w.renew(name)
	}
	w.pass(10 * time.Minute)
	w.replaceKey("shop-cluster-ca")
	w.replaceKey("shop-clients-ca")
	w.pass(20 * time.Minute)
	if n := w.trustedCAs(); n != 1 {
		t.Errorf("the nodes trust %d CAs", n)
	}
	if n := len(parseAll([]byte(w.trust.Data[brokerconfig.ClientsCAFile]))); n != 2 {
		t.Errorf("the brokers trust %d CAs of clients, and users have certificates of two", n)
	}
}

// While a node is not ready, or its kubelet cannot update the volume, it is unknown which CAs the node trusts.
func TestNewCASignsOnlyAfterAllNodesCanTrustIt(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 3)
	w.pass(10 * time.Minute)
	w.replaceKey("shop-cluster-ca")
	w.members[1].unreachable = w.now.Add(time.Hour)
	w.pass(time.Hour)
	if w.secrets["shop-cluster-ca"] != nil {
		t.Error("the new CA signs, and one node may not trust it")
	}
	if got := w.decision.Warnings; len(got) != 1 || got[0].Reason != "ReplacingCA" {
		t.Errorf("warnings %v", got)
	}
	if n := w.trustedCAs(); n != 2 {
		t.Errorf("the nodes trust %d CAs", n)
	}
	w.checkConverged()
}

// An administrator drops the old clients CA by deleting the published Secret.
func TestBrokersTrustAReplacedCAUntilItsCertificateSecretIsDeleted(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 4)
	w.pass(5 * time.Minute)
	w.replaceKey("shop-clients-ca")
	w.pass(time.Hour)
	trusted := func() int { return len(parseAll([]byte(w.trust.Data[brokerconfig.ClientsCAFile]))) }
	if n := trusted(); n != 2 {
		t.Errorf("the brokers trust %d CAs of clients; want the old one, too", n)
	}
	damages["deleted"](w, "shop-clients-ca-cert")
	w.pass(time.Minute)
	if n := trusted(); n != 1 {
		t.Errorf("the brokers trust %d CAs of clients after the old one was dropped", n)
	}
}
