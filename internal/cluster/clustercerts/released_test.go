package clustercerts_test

import (
	"reflect"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/clustercerts"
	"github.com/sluice-kafka/sluice/test/stored"
)

// An earlier release wrote its own entries into the Secrets of user-provided CAs, and made the Kafka the owner of two of
// them.
func TestOwnerReferencesFromOlderOperatorsAreRemovedFromUserProvidedCASecrets(t *testing.T) {
	t.Parallel()
	const file = "brought-ca.jsonl"
	w := newWorld(t, 45)
	w.now, w.trust = w.now.Add(time.Hour), stored.Objects[corev1.ConfigMap](t, stored.Second, file)[0]
	for _, s := range stored.Objects[corev1.Secret](t, stored.Second, file) {
		w.secrets[s.Name] = s
	}
	w.pass(15 * time.Minute)
	for _, before := range stored.Objects[corev1.Secret](t, stored.Second, file) {
		if !reflect.DeepEqual(before.Data, w.secrets[before.Name].Data) {
			t.Errorf("the entries of Secret %s changed", before.Name)
		}
	}
	for _, name := range clustercerts.CASecretNames("shop") {
		if s := w.secrets[name]; len(s.OwnerReferences) > 0 || isPruned(s) {
			t.Errorf("Secret %s can be deleted: owners %v, annotations %v", name, s.OwnerReferences, s.Annotations)
		}
	}
	if n := len(w.decision.Released); n > 0 {
		t.Errorf("%d Secrets are changed again", n)
	}
	ca := parseAll(w.secrets["shop-cluster-ca"].Data[corev1.TLSCertKey])[0]
	w.wantTrusted(brokerconfig.ClusterCAFile, ca)
	w.wantWarning("")
	w.skip(350)
	w.wantServedFor(ca, w.now)
}

// The entries that the release added stay in the Secret when its owner replaces the key.
func TestNewPrivateKeyIsUsedEvenIfAnOlderSluiceLeftACopyOfTheOldKey(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 46)
	w.now = w.now.Add(time.Hour)
	for _, s := range stored.Objects[corev1.Secret](t, stored.Second, "brought-ca.jsonl") {
		if s.Name == "shop-cluster-ca" || s.Name == "shop-cluster-ca-cert" {
			w.secrets[s.Name] = s
		}
	}
	next := w.below(w.below(nil, "root", newKey(), 20), "next", newKey(), 5)
	w.secrets["shop-cluster-ca"].Data["ca.key"], w.secrets["shop-cluster-ca-cert"].Data["ca.crt"] = encodeKey(next.key), next.chain
	w.pass(3 * time.Minute)
	w.wantServedFor(next.Certificate, w.now)
	w.wantTrusted(brokerconfig.ClusterCAFile, next.Certificate)
}
