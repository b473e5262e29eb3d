package clustercerts_test

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/clustercerts"
)

// corporateIssuer adds an issuer of the user's own, and returns its CA.
func corporateIssuer(w *world) *x509.Certificate {
	key := newKey()
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), NotBefore: w.now, NotAfter: w.now.AddDate(1, 0, 0), IsCA: true, BasicConstraintsValid: true,
		Subject: pkix.Name{CommonName: "corporate"},
	}
	ca := sign(template, template, key.Public(), key)
	w.secrets["corporate"] = &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "corporate"}, Data: map[string][]byte{corev1.TLSCertKey: ca, corev1.TLSPrivateKeyKey: encodeKey(key)}}
	return parseAll(ca)[0]
}

// Clients see certificates from the user's own issuer. The nodes never trust that issuer's CA, because it may sign for other
// parties too.
func TestCustomIssuerSignsOnlyTheCertificatesThatClientsSee(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 11)
	corporate := corporateIssuer(w)
	w.kafka.Annotations = map[string]string{apiv1.AnnotationClusterIssuer: "corporate"}
	w.pass(10 * time.Minute)
	shown := parseAll(w.secrets["shop-mixed-0-listeners-tls"].Data["tls-combined.pem"])
	if len(shown) != 1 || shown[0].CheckSignatureFrom(corporate) != nil || shown[0].VerifyHostname("shop-kafka-bootstrap.sales.svc") != nil {
		t.Errorf("clients see %d certificates, not one of the issuer for the bootstrap Service", len(shown))
	}
	for _, name := range []string{"shop-kafka-bootstrap", "shop-kafka-bootstrap.sales", "localhost"} {
		if shown[0].VerifyHostname(name) == nil {
			t.Errorf("the issuer signed %s, which may be another cluster elsewhere", name)
		}
	}
	published := parseAll(w.secrets["shop-cluster-ca-cert"].Data["ca.crt"])
	if len(published) != 2 || !published[0].Equal(corporate) {
		t.Errorf("clients get %d CAs; want that of the issuer, then that of the cluster", len(published))
	}
	if has([]byte(w.trust.Data[brokerconfig.ClusterCAFile]), corporate) || has([]byte(w.trust.Data[brokerconfig.ClientsCAFile]), corporate) {
		t.Error("the nodes trust the CA of the issuer")
	}

	// Brokers show these certificates until they restart without them.
	w.kafka.Annotations = nil
	in := w.copiedInput()
	in.Mounted = map[string]bool{"shop-mixed-0-listeners-tls": true}
	d := clustercerts.Decide(in)
	if !has([]byte(d.ClientsTrust), corporate) {
		t.Error("clients cannot verify brokers that have not restarted without the issuer")
	}
	if got := names(d.Unused); got != "shop-mixed-1-listeners shop-mixed-2-listeners" {
		t.Errorf("deletes %q", got)
	}
}

func TestTrustBundleContainsTheCAThatIsConfiguredForTheIssuer(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 12)
	corporate := corporateIssuer(w)
	w.kafka.Spec.ClusterCA = &apiextensionsv1.JSON{Raw: []byte(
		`{"type": "cert-manager.io", "certManager": {"issuerRef": {"name": "corporate"}, "caCert": {"secretName": "root", "certificate": "root.pem"}}}`)}
	w.pass(10 * time.Minute)
	if !has([]byte(w.decision.ClientsTrust), corporate) || len(w.decision.Warnings) != 1 || w.decision.Warnings[0].Reason != "InvalidIssuer" {
		t.Errorf("without the given CA: %v", w.decision.Warnings)
	}
	root := w.secrets["shop-clients-ca-cert"].Data["ca.crt"] // any certificate
	w.issuerCA, w.changed = &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "root"}, Data: map[string][]byte{"root.pem": root}}, true
	w.pass(time.Minute)
	if trust := []byte(w.decision.ClientsTrust); !has(trust, parseAll(root)[0]) || has(trust, corporate) {
		t.Error("clients do not get the given CA")
	}
	w.wantWarning("clients cannot verify your issuer's certificate")
	w.issuerCA.Data["root.pem"], w.changed = w.secrets["corporate"].Data[corev1.TLSCertKey], true
	w.pass(time.Minute)
	w.wantWarning("")
}

func TestCertificateIsUnverifiedIfItsIssuerReturnsNeitherCANorChain(t *testing.T) {
	t.Parallel()
	for name, intermediate := range map[string]bool{"it returns only the certificate": false, "it returns a chain": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, 16)
			root := w.below(nil, "root", newKey(), 20)
			ca, unverified := root, len(w.nodes)
			if intermediate {
				ca, unverified = w.below(root, "division", newKey(), 5), 0
			}
			w.secrets["corporate"] = &corev1.Secret{Data: map[string][]byte{corev1.TLSCertKey: ca.chain, corev1.TLSPrivateKeyKey: encodeKey(ca.key)}}
			w.kafka.Annotations = map[string]string{apiv1.AnnotationClusterIssuer: "corporate"}
			w.pass(3 * time.Minute)
			for _, n := range w.nodes {
				w.change(n.Pod+"-listeners-tls", func(data map[string][]byte) { delete(data, "ca.crt") })
			}
			w.pass(time.Minute)
			if got := w.decision.Unverified; len(got) != unverified || (len(w.decision.Warnings) > 0) != (unverified > 0) {
				t.Errorf("unverified are %v; warnings %v", got, w.decision.Warnings)
			}
			w.kafka.Annotations[apiv1.AnnotationClusterIssuerCA] = "root"
			w.issuerCA, w.changed = &corev1.Secret{Data: map[string][]byte{"ca.crt": root.chain}}, true
			w.pass(time.Minute)
			w.wantWarning("")
			if !has(w.secrets["shop-cluster-ca-cert"].Data["ca.crt"], root.Certificate) {
				t.Error("clients do not get the root")
			}
		})
	}
}

// Applications that read the CAs before the issuer has signed anything would refuse the brokers.
func TestTrustBundleIsWithheldUntilTheCustomIssuerHasSignedACertificate(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 15)
	w.kafka.Annotations = map[string]string{apiv1.AnnotationClusterIssuer: "corporate"}
	w.pass(10 * time.Minute)
	if w.secrets["shop-cluster-ca-cert"] != nil {
		t.Error("clients get CAs without that of the issuer")
	}
	corporate := corporateIssuer(w)
	w.pass(10 * time.Minute)
	in := w.copiedInput()
	for _, n := range w.nodes {
		delete(in.Secrets, n.Pod+"-listeners-tls")
	}
	for when, d := range map[string]clustercerts.Decision{"it has signed": w.decision, "all Secrets are lost": clustercerts.Decide(in)} {
		if !has([]byte(d.ClientsTrust), corporate) {
			t.Errorf("clients do not get the CA of the issuer after %s", when)
		}
		for _, o := range d.Objects {
			if s, ok := o.(*corev1.Secret); ok && s.Name == "shop-cluster-ca-cert" && !has(s.Data["ca.crt"], corporate) {
				t.Errorf("the published Secret lacks the CA of the issuer after %s", when)
			}
		}
	}
}

func names(objects []clustercerts.Object) string {
	all := ""
	for _, o := range objects {
		if all != "" {
			all += " "
		}
		all += o.GetName()
	}
	return all
}
