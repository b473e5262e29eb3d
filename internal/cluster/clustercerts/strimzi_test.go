package clustercerts_test

import (
	"bytes"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/clustercerts"
)

// strimziCA adds the Secrets of a CA as Strimzi has them, and returns its certificate.
func strimziCA(w *world, name string, notBefore time.Time) *x509.Certificate {
	key := newKey()
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), NotBefore: notBefore, NotAfter: notBefore.AddDate(1, 0, 0), IsCA: true, BasicConstraintsValid: true,
		Subject: pkix.Name{CommonName: name + " v0", Organization: []string{"io.strimzi"}}, KeyUsage: x509.KeyUsageCertSign,
	}
	certificate := sign(template, template, key.Public(), key)
	for secret, data := range map[string]map[string][]byte{
		"shop-" + name:           {"ca.key": encodeKey(key)},
		"shop-" + name + "-cert": {"ca.crt": certificate, "ca.p12": []byte("store"), "ca.password": []byte("changeit")},
	} {
		w.secrets[secret] = &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: secret, Labels: map[string]string{apiv1.LabelCluster: "shop"}}, Data: data}
	}
	return parseAll(certificate)[0]
}

func has(pem []byte, ca *x509.Certificate) bool { return slices.ContainsFunc(parseAll(pem), ca.Equal) }

// After a migration from Strimzi, clients keep using the CA that they have, and users keep using their certificates.
func TestSluiceKeepsTheExistingCAWhenItTakesOverFromStrimzi(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 5)
	begun := w.now.AddDate(0, -11, 0) // they expire in a month, and are replaced 30 days before
	cluster, clients := strimziCA(w, "cluster-ca", begun), strimziCA(w, "clients-ca", begun)
	w.pass(time.Hour)
	for _, m := range w.members {
		if m.isDown() || cluster.CheckSignature(m.shown.SignatureAlgorithm, m.shown.RawTBSCertificate, m.shown.Signature) != nil {
			t.Errorf("%s does not have a certificate of Strimzi's CA", m.name)
		}
	}
	published := w.secrets["shop-cluster-ca-cert"].Data
	if !bytes.Equal(published["ca.password"], []byte("changeit")) {
		t.Errorf("the password of the trust store changed to %q", published["ca.password"])
	}
	if n := len(parseAll(published["ca.crt"])); n != 2 || !has(published["ca.crt"], cluster) {
		t.Errorf("clients get %d CAs; want Strimzi's and the next one", n)
	}
	if !has(w.secrets["shop-clients-ca"].Data[corev1.TLSCertKey], clients) {
		t.Error("Strimzi's CA does not sign the certificates of users")
	}

	w.now = w.now.AddDate(0, 0, 3)
	w.pass(time.Hour)
	if has([]byte(w.trust.Data[brokerconfig.ClusterCAFile]), cluster) {
		t.Error("Strimzi's CA was not replaced before it expires")
	}
	if !has([]byte(w.trust.Data[brokerconfig.ClientsCAFile]), clients) {
		t.Error("the brokers refuse users with certificates of Strimzi's CA")
	}
	if got := parseAll(w.secrets["shop-clients-ca-cert"].Data["ca.crt"]); len(got) != 1 || got[0].Equal(clients) {
		t.Error("the user operator does not sign with the next CA")
	}
}

// A Secret that has the name of a Strimzi CA but lacks the cluster's labels is not read.
func TestUnlabeledSecretIsNotUsedAsTheClusterCA(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 6)
	foreign := strimziCA(w, "cluster-ca", w.now)
	for _, s := range w.secrets {
		s.Labels = nil
	}
	d := clustercerts.Decide(w.input())
	for _, o := range d.Objects {
		if s, ok := o.(*corev1.Secret); ok && has(s.Data[corev1.TLSCertKey], foreign) {
			t.Errorf("Secret %s has a CA that is not the cluster's", s.Name)
		}
	}
}
