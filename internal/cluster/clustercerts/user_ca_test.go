package clustercerts_test

import (
	"crypto/ecdsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"maps"
	"math/big"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/clustercerts"
)

// companyCA is a CA that a user manages.
type companyCA struct {
	*x509.Certificate
	key *ecdsa.PrivateKey
	// chain has the CA's certificate, followed by the certificates of its parent CAs.
	chain []byte
}

// below returns a new CA that parent signs and that is valid from now on. It is a root if parent is nil.
func (w *world) below(parent *companyCA, name string, key *ecdsa.PrivateKey, years int, changes ...func(*x509.Certificate)) *companyCA {
	template := &x509.Certificate{
		SerialNumber: big.NewInt(w.now.Unix()), Subject: pkix.Name{CommonName: name}, NotBefore: w.now, NotAfter: w.now.AddDate(years, 0, 0),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	for _, change := range changes {
		change(template)
	}
	if parent == nil {
		parent = &companyCA{Certificate: template, key: key}
	}
	own := sign(template, parent.Certificate, key.Public(), parent.key)
	return &companyCA{parseAll(own)[0], key, slices.Concat(own, parent.chain)}
}

// bring writes the Secrets of a user-provided CA as Strimzi's documentation describes. It returns a function that checks
// that they are unchanged.
func (w *world) bring(name string, key *ecdsa.PrivateKey, bundle []byte) (unchanged func()) {
	var written []*corev1.Secret
	for secret, data := range map[string]map[string][]byte{name: {"ca.key": encodeKey(key)}, name + "-cert": {"ca.crt": bundle}} {
		s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: secret, Labels: map[string]string{apiv1.LabelCluster: "shop"}}, Data: data}
		w.secrets[secret], w.changed, written = s, true, append(written, s.DeepCopy())
	}
	return func() {
		w.t.Helper()
		for _, s := range written {
			if !reflect.DeepEqual(s, w.secrets[s.Name]) {
				w.t.Errorf("the user's Secret %s was changed", s.Name)
			}
		}
	}
}

func declared() *apiextensionsv1.JSON {
	return &apiextensionsv1.JSON{Raw: []byte(`{"generateCertificateAuthority": false}`)}
}

// wantServedFor checks that a client which trusts only the given CA accepts all nodes at the given time.
func (w *world) wantServedFor(ca *x509.Certificate, at time.Time) {
	w.t.Helper()
	for _, m := range w.members {
		if m.isDown() {
			w.t.Fatalf("%s is down: %v", m.name, w.decision.Warnings)
		}
		_, err := m.shown.Verify(x509.VerifyOptions{
			Roots: pool([]*x509.Certificate{ca}), Intermediates: pool(parseAll(m.pair)), CurrentTime: at, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
		})
		if err != nil {
			w.t.Errorf("%s at %s: %v", m.name, at, err)
		}
	}
}

func (w *world) wantTrusted(file string, want *x509.Certificate) {
	w.t.Helper()
	if got := parseAll([]byte(w.trust.Data[file])); len(got) != 1 || !got[0].Equal(want) {
		w.t.Errorf("%s has %d CAs, want only %s until %s", file, len(got), want.Subject, want.NotAfter)
	}
}

func (w *world) wantWarning(want string) {
	w.t.Helper()
	if got := fmt.Sprint(w.decision.Warnings); (want == "") != (got == "[]") || !strings.Contains(got, want) {
		w.t.Errorf("warnings %s, want %q", got, want)
	}
}

func (w *world) wantReasons(want ...string) {
	w.t.Helper()
	var got []string
	for _, warning := range w.decision.Warnings {
		got = append(got, warning.Reason)
	}
	if !slices.Equal(got, want) {
		w.t.Errorf("warnings %v, want the reasons %v", w.decision.Warnings, want)
	}
}

// skip advances the clock by some days, and lets cert-manager renew the certificates that have expired.
func (w *world) skip(days int) {
	w.now = w.now.AddDate(0, 0, days)
	w.catchUp(3 * time.Minute)
	w.pass(10 * time.Minute)
}

func TestUserProvidedCAKeepsItsChainAndCanBeRenewed(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 41)
	root := w.below(nil, "root", newKey(), 20)
	division := w.below(root, "division", newKey(), 10)
	ca, users := w.below(division, "kafka", newKey(), 1), w.below(division, "users", newKey(), 5)
	unchanged := w.bring("shop-cluster-ca", ca.key, ca.chain)
	usersUnchanged := w.bring("shop-clients-ca", users.key, slices.Concat(root.chain, users.chain))
	w.pass(10 * time.Minute)
	w.wantServedFor(root.Certificate, w.now)
	w.wantWarning("")
	if !has([]byte(w.decision.ClientsTrust), root.Certificate) {
		t.Error("the status lacks the root")
	}
	// The parent CAs sign for the whole company, so the nodes must not trust them.
	w.wantTrusted(brokerconfig.ClusterCAFile, ca.Certificate)
	w.wantTrusted(brokerconfig.ClientsCAFile, users.Certificate)

	w.skip(360)
	w.wantServedFor(root.Certificate, w.now)
	w.wantWarning("CertificateNotRenewed your own CA or its chain expires at 2028-01-01T00:00:00Z")
	if !w.decision.FirstExpiry.Equal(ca.NotAfter) {
		t.Errorf("the first expiry is at %s", w.decision.FirstExpiry)
	}
	unchanged()

	renewed := w.below(division, "kafka", ca.key, 5)
	unchanged = w.bring("shop-cluster-ca", ca.key, slices.Concat(ca.chain, renewed.chain))
	w.pass(15 * time.Minute)
	w.wantServedFor(root.Certificate, ca.NotAfter.Add(time.Hour))
	w.wantTrusted(brokerconfig.ClusterCAFile, renewed.Certificate)
	w.wantWarning("")
	if n := len(w.decision.Reissue); n > 0 {
		t.Errorf("%d certificates are still issued again", n)
	}
	unchanged()
	usersUnchanged()
}

// The simulation checks throughout that no node rejects another node.
func TestUserCanReplaceTheCAWithoutNodesRejectingEachOther(t *testing.T) {
	t.Parallel()
	for name, first := range map[string]func(w *world){
		"one that was brought": func(w *world) {
			w.kafka.Spec.ClusterCA = declared()
			old := w.below(nil, "old", newKey(), 5)
			w.bring("shop-cluster-ca", old.key, old.chain)
		},
		"one of cert-manager": func(*world) {},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, 42)
			first(w)
			w.pass(10 * time.Minute)
			w.wantWarning("")
			w.kafka.Spec.ClusterCA = declared()
			next := w.below(nil, "next", newKey(), 5)
			unchanged := w.bring("shop-cluster-ca", next.key, next.chain)
			w.pass(2 * time.Minute)
			w.wantWarning("your own CA in Secret shop-cluster-ca has changed")
			w.pass(20 * time.Minute)
			w.wantServedFor(next.Certificate, w.now)
			w.wantTrusted(brokerconfig.ClusterCAFile, next.Certificate)
			w.wantWarning("")
			unchanged()
		})
	}
}

func TestDamagedUserProvidedCAIsNotReplaced(t *testing.T) {
	t.Parallel()
	const unreadable = "CertificateMissing your own CA cannot be read"
	for name, tc := range map[string]struct {
		damage func(w *world)
		want   string
	}{
		"both Secrets are lost": {func(w *world) {
			delete(w.secrets, "shop-cluster-ca")
			delete(w.secrets, "shop-cluster-ca-cert")
		}, unreadable},
		"the certificate is garbled": {func(w *world) { damages["garbled"](w, "shop-cluster-ca-cert") }, unreadable},
		"the copy and the trusted CAs are lost": {func(w *world) {
			delete(w.secrets, "shop-cluster-ca-signing")
			w.trust = nil
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, 43)
			root := w.below(nil, "root", newKey(), 20)
			ca := w.below(root, "kafka", newKey(), 1)
			w.bring("shop-cluster-ca", ca.key, ca.chain)
			w.pass(5 * time.Minute)
			tc.damage(w)
			key, published := w.secrets["shop-cluster-ca"], w.secrets["shop-cluster-ca-cert"]
			w.changed = true
			w.pass(2 * time.Minute)
			w.wantTrusted(brokerconfig.ClusterCAFile, ca.Certificate)
			w.skip(100)
			w.wantServedFor(root.Certificate, w.now)
			w.wantWarning(tc.want)
			if key != w.secrets["shop-cluster-ca"] || published != w.secrets["shop-cluster-ca-cert"] {
				t.Error("a Secret of the user was written")
			}
		})
	}
}

func TestNoNodeStartsIfTheUserProvidedCACannotSign(t *testing.T) {
	t.Parallel()
	for want, years := range map[string]int{"your own CA cannot be read": 1, "CertificateExpired your own CA": 0} {
		w := newWorld(t, 44)
		w.kafka.Spec.ClusterCA = declared()
		ca := w.below(nil, "company", newKey(), years)
		if years > 0 {
			ca.key = newKey()
		}
		unchanged := w.bring("shop-cluster-ca", ca.key, ca.chain)
		w.pass(5 * time.Minute)
		w.wantWarning(want)
		unchanged()
		if !w.members[0].isDown() {
			t.Errorf("a node shows a certificate of %s", w.members[0].shown.Issuer)
		}
	}
}

func TestNewClusterWaitsForTheSecretsOfAUserProvidedCA(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 4)
	w.kafka.Spec.ClusterCA = declared()
	w.kafka.Spec.ClientsCA = declared()
	w.pass(10 * time.Minute)
	w.wantReasons("CertificateMissing", "CertificateMissing")
	w.wantWarning("cannot find Secrets shop-cluster-ca, shop-cluster-ca-cert")
	w.wantWarning("cannot find Secret shop-clients-ca-cert")
	if len(w.secrets) > 0 || !w.members[0].isDown() {
		t.Fatalf("the cluster began with the Secrets %v", slices.Sorted(maps.Keys(w.secrets)))
	}

	in := w.input()
	in.UnlabeledOrForeignSecrets = []string{"shop-cluster-ca", "shop-cluster-ca-cert"}
	w.decision = clustercerts.Decide(in)
	w.wantWarning("no other Kafka owns: run kubectl label secret shop-cluster-ca shop-cluster-ca-cert -n sales strimzi.io/kind=Kafka strimzi.io/cluster=shop")

	ca := w.below(nil, "company", newKey(), 5)
	users := w.below(nil, "users", newKey(), 5)
	w.bring("shop-cluster-ca", ca.key, ca.chain)
	w.bring("shop-clients-ca", users.key, users.chain)
	w.changed = false // these Secrets are not watched
	w.pass(2 * time.Minute)
	w.wantServedFor(ca.Certificate, w.now)
	w.wantReasons()
}

// Version 0.2.0 generated the CAs that were declared and missing.
func TestRunningClusterKeepsItsGeneratedCAsUntilTheUserProvidesOthers(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 47)
	w.pass(10 * time.Minute)
	ca := parseAll(w.secrets["shop-cluster-ca"].Data[corev1.TLSCertKey])[0]
	secrets := maps.Clone(w.secrets)
	trust := w.trust
	w.kafka.Spec.ClusterCA = declared()
	w.kafka.Spec.ClientsCA = declared()
	w.changed = true
	w.pass(10 * time.Minute)
	w.wantReasons("GeneratedCAInUse", "GeneratedCAInUse")
	if !maps.Equal(secrets, w.secrets) || trust != w.trust {
		t.Error("a Secret or the trusted CAs were written")
	}
	for _, name := range clustercerts.CASecretNames("shop") {
		delete(w.secrets, name)
	}
	w.skip(100)
	w.wantServedFor(ca, w.now)
	w.wantReasons("GeneratedCAInUse", "GeneratedCAInUse")
}

func TestWarningExplainsWhyAUserProvidedCACannotBeRead(t *testing.T) {
	t.Parallel()
	withKey := func(key []byte) func(*world) {
		return func(w *world) { w.secrets["shop-cluster-ca"].Data["ca.key"] = key }
	}
	for want, spoil := range map[string]func(*world){
		"is protected by a password":               withKey(pem.EncodeToMemory(&pem.Block{Type: "ENCRYPTED PRIVATE KEY", Bytes: []byte("secret")})),
		"does not belong to any CA certificate":    withKey(encodeKey(newKey())),
		"needs the private key in ca.key":          withKey([]byte("none")),
		"the key is too large":                     withKey(endlessKey(t)),
		"needs a CA certificate in ca.crt":         func(w *world) { w.secrets["shop-cluster-ca-cert"].Data = nil },
		"is not valid before 2027-01-01T00:00:00Z": func(w *world) { w.now = w.now.Add(-2 * time.Hour) },
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, 5)
			w.kafka.Spec.ClusterCA = declared()
			ca := w.below(nil, "company", newKey(), 5)
			w.bring("shop-cluster-ca", ca.key, ca.chain)
			spoil(w)
			w.pass(2 * time.Minute)
			w.wantReasons("CertificateMissing")
			w.wantWarning(want)
		})
	}
}

func TestExpiryWarningRemainsAfterCARenewalUntilNodeCertificatesAreReissued(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 48)
	root := w.below(nil, "root", newKey(), 20)
	ca := w.below(root, "kafka", newKey(), 1)
	w.now = w.now.AddDate(0, 0, 355)
	w.bring("shop-cluster-ca", ca.key, ca.chain)
	w.pass(10 * time.Minute)
	w.certManager.stops = w.now.Add(time.Hour)
	w.bring("shop-cluster-ca", ca.key, w.below(root, "kafka", ca.key, 5).chain)
	w.pass(10 * time.Minute)
	w.wantWarning("CertificateNotRenewed the previous CA certificate")
	w.wantFirstExpiry(ca.NotAfter)
}
