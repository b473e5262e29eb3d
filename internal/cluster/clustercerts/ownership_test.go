package clustercerts_test

import (
	"strings"
	"testing"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/clustercerts"
)

func TestCertificateOfARemovedNodeIsDeletedBeforeItsSecret(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 13)
	w.pass(10 * time.Minute)
	w.secrets["other"] = &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "other", Labels: map[string]string{apiv1.LabelCluster: "shop", apiv1.LabelPodName: "shop-mixed-9"}}}
	in := w.copiedInput()
	in.Nodes = in.Nodes[:2]
	if got := names(clustercerts.Decide(in).Unused); got != "shop-mixed-2" {
		t.Errorf("deletes %q; want the Certificate first", got)
	}
	delete(in.Certificates, "shop-mixed-2")
	if got := names(clustercerts.Decide(in).Unused); got != "shop-mixed-2-tls" {
		t.Errorf("then deletes %q", got)
	}
	in.Nodes = nil
	if got := names(clustercerts.Decide(in).Unused); got != "" {
		t.Errorf("deletes %q although no node is known", got)
	}
}

// The user operator's certificate belongs to a super user, so it must not be left behind.
func TestRemovingTheUserOperatorDeletesItsCertificate(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 24)
	w.kafka.Spec.EntityOperator = &apiv1.EntityOperatorSpec{UserOperator: &apiextensionsv1.JSON{Raw: []byte("{}")}}
	w.pass(10 * time.Minute)
	const certificate, issued, given = "shop-entity-user-operator", "shop-entity-user-operator-tls", "shop-entity-user-operator-certs"
	if w.certificates[certificate] == nil || w.secrets[issued] == nil || w.secrets[given] == nil {
		t.Fatal("the user operator has no certificate")
	}
	w.kafka.Spec.EntityOperator, w.changed = nil, true
	w.pass(time.Minute)
	if w.certificates[certificate] != nil || w.secrets[issued] != nil || w.secrets[given] != nil {
		t.Error("the certificate is left")
	}
	w.checkConverged()
}

func TestOnlySecretsWrittenByCertManagerGetTheKafkaAsOwner(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 14)
	w.pass(10 * time.Minute)
	tests := map[string]struct {
		owners []metav1.OwnerReference
		want   int
		change func(*corev1.Secret)
	}{
		"without the labels":       {nil, 0, func(s *corev1.Secret) { s.Labels = nil }},
		"not by cert-manager":      {nil, 0, func(s *corev1.Secret) { s.Annotations = nil }},
		"of another Certificate":   {nil, 0, func(s *corev1.Secret) { s.Annotations[certmanagerv1.CertificateNameKey] = "mine" }},
		"no owner":                 {nil, 1, nil},
		"the Kafka":                {[]metav1.OwnerReference{{Kind: apiv1.KindKafka, Name: "shop", UID: "1"}}, 0, nil},
		"an earlier Kafka":         {[]metav1.OwnerReference{{Kind: apiv1.KindKafka, Name: "shop", UID: "0"}}, 1, nil},
		"its Certificate, as well": {[]metav1.OwnerReference{{Kind: certmanagerv1.CertificateKind, Name: "shop-mixed-0", UID: "2"}}, 0, nil},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			in := w.copiedInput()
			s := in.Secrets["shop-mixed-0-tls"].DeepCopy()
			s.OwnerReferences = tc.owners
			if tc.change != nil {
				tc.change(s)
			}
			in.Secrets[s.Name] = s
			owned := clustercerts.Decide(in).Owned
			if len(owned) != tc.want {
				t.Fatalf("%d Secrets get an owner, want %d", len(owned), tc.want)
			}
			if len(owned) > 0 && (len(owned[0].Data) != len(s.Data) || len(s.OwnerReferences) != len(tc.owners)) {
				t.Error("more than the owner changed, or the observed object did")
			}
		})
	}
}

// isPruned reports whether Argo CD deletes a Secret without an owner that has the name of an Application in its labels.
func isPruned(s *corev1.Secret) bool {
	return !strings.Contains(s.Annotations["argocd.argoproj.io/sync-options"], "Prune=false")
}

func TestCASecretsWithoutAnOwnerAreProtectedFromArgoCDPruning(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 25)
	strimziCA(w, "cluster-ca", w.now)
	w.pass(3 * time.Minute)
	if len(w.secrets["shop-cluster-ca"].OwnerReferences) > 0 {
		t.Error("the kept CA is deleted with the Kafka")
	}
	for name, s := range w.secrets {
		if len(s.OwnerReferences) == 0 && isPruned(s) {
			t.Errorf("Secret %s is pruned", name)
		}
	}
}
