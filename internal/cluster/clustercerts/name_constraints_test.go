package clustercerts_test

import (
	"crypto/x509"
	"maps"
	"net"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
)

func permitting(domains ...string) func(*x509.Certificate) {
	return func(ca *x509.Certificate) { ca.PermittedDNSDomains = domains }
}

func (w *world) mount(suffix string) {
	w.mounted = map[string]bool{}
	for _, n := range w.nodes {
		w.mounted[n.Pod+suffix] = true
	}
}

func TestHostsForbiddenByNameConstraintsAreLeftOutOfCertificates(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 60)
	w.mount("-tls")
	root := w.below(nil, "root", newKey(), 20, permitting("svc", ".cluster.local", "Example.com"))
	ca := w.below(root, "kafka", newKey(), 5, func(ca *x509.Certificate) {
		ca.ExcludedDNSDomains = []string{"pay.shop.example.com"}
		ca.PermittedIPRanges = []*net.IPNet{{IP: net.IP{192, 0, 2, 0}, Mask: net.CIDRMask(24, 32)}}
	})
	w.bring("shop-cluster-ca", ca.key, ca.chain)
	w.pass(5 * time.Minute)
	w.wantServedFor(root.Certificate, w.now)
	w.wantReasons()

	w.externalHosts = map[int32][]string{0: {"*.kafka.example.com", "192.0.2.1"}, 1: {"badexample.com", "198.51.100.1", "*.shop.example.com"}}
	w.changed = true
	w.pass(5 * time.Minute)
	w.wantServedFor(root.Certificate, w.now)
	w.wantWarning("CertificateNamesForbidden the name constraints of your own CA forbid *.shop.example.com, 198.51.100.1, badexample.com")
	if covers := w.decision.CoversExternalHosts; !covers[0] || covers[1] {
		t.Errorf("the hosts are covered for %v", covers)
	}
	if d := w.decision; !d.Forbids("198.51.100.1") || !d.Forbids("BadExample.com") || d.Forbids("192.0.2.1") {
		t.Error("the decision does not say which hosts will get no certificate")
	}
}

func TestNewCAIsNotUsedIfItsNameConstraintsForbidNodeHostnames(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 61)
	w.kafka.Spec.ClusterCA = declared()
	old := w.below(nil, "old", newKey(), 5)
	next := w.below(nil, "next", newKey(), 5, permitting("example.com"))
	w.bring("shop-cluster-ca", old.key, old.chain)
	w.pass(5 * time.Minute)
	w.bring("shop-cluster-ca", next.key, next.chain)
	w.pass(20 * time.Minute)
	w.wantServedFor(old.Certificate, w.now)
	w.wantReasons("CertificateNamesForbidden")
}

func TestCertificatesFromACustomIssuerRespectTheNameConstraintsOfItsCA(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 62)
	root := w.below(nil, "root", newKey(), 20)
	w.issueWith(w.below(root, "issuing", newKey(), 5, permitting("svc")))
	w.pass(5 * time.Minute)
	w.wantListenersValid(root, w.now)
	w.wantReasons()

	w.mount("-listeners-tls")
	maps.DeleteFunc(w.secrets, func(name string, _ *corev1.Secret) bool { return w.mounted[name] })
	w.changed = true
	w.pass(5 * time.Minute)
	w.wantListenersValid(root, w.now)
	w.wantReasons()
}

func TestCertificateThatViolatesNameConstraintsIsNotRolledOut(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 63)
	w.issueWith(w.below(nil, "root", newKey(), 20, permitting("example.com")))
	w.pass(5 * time.Minute)
	w.wantReasons("CertificateNamesForbidden")
	if len(w.decision.Unverified) != len(w.nodes) {
		t.Errorf("brokers may begin to show all but %v", w.decision.Unverified)
	}
}

// Clients that trust the intermediate CA accept these names, and version 0.2.0 requested them.
func TestExistingCertificateThatViolatesNameConstraintsIsKeptUntilTheUserDeletesIt(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 64)
	w.mount("-tls")
	root := w.below(nil, "root", newKey(), 20, permitting("svc"))
	ca := w.below(&companyCA{Certificate: root.Certificate, key: root.key}, "kafka", newKey(), 5)
	w.bring("shop-cluster-ca", ca.key, ca.chain)
	w.pass(5 * time.Minute)
	before := maps.Clone(w.certificates)
	w.bring("shop-cluster-ca", ca.key, slices.Concat(ca.chain, root.chain))
	w.pass(5 * time.Minute)
	w.wantReasons("CertificateNamesForbidden")
	w.wantWarning("kubectl delete certificate shop-mixed-0 -n sales")
	if !maps.Equal(before, w.certificates) {
		t.Error("a Certificate was changed")
	}

	delete(w.certificates, "shop-mixed-0")
	w.changed = true
	w.pass(time.Minute)
	w.renew("shop-mixed-0") // as cert-manager does if the Secret does not match a new Certificate
	w.pass(5 * time.Minute)
	w.wantServedFor(root.Certificate, w.now)
	w.wantReasons()
}
