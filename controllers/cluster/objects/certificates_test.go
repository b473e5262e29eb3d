package objects

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
)

// Sluice overwrites the Secrets that it considers the cluster's, so a user who can write a Kafka must not be able to pass
// off other Secrets as the cluster's.
func TestForeignSecretsAreNotReadAsTheClustersCAs(t *testing.T) {
	t.Parallel()
	created := metav1.NewTime(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	before := metav1.NewTime(created.Add(-time.Hour))
	owned := func(kind, name string, uid types.UID) []metav1.OwnerReference {
		return []metav1.OwnerReference{{APIVersion: apiv1.GroupVersion.String(), Kind: kind, Name: name, UID: uid}}
	}
	strimzis := map[string]string{apiv1.LabelCluster: "c", apiv1.LabelKind: "Kafka"}
	tests := map[string]struct {
		secret metav1.ObjectMeta
		counts bool
	}{
		"a user's":                     {metav1.ObjectMeta{Name: "c-cluster-ca"}, false},
		"a user's, with a label":       {metav1.ObjectMeta{Name: "c-cluster-ca", Labels: map[string]string{apiv1.LabelCluster: "c"}}, false},
		"labelled for another Kafka":   {metav1.ObjectMeta{Name: "c-cluster-ca", Labels: map[string]string{apiv1.LabelCluster: "d", apiv1.LabelKind: "Kafka"}}, false},
		"of another Kafka":             {metav1.ObjectMeta{Name: "c-cluster-ca", Labels: strimzis, OwnerReferences: owned("Kafka", "d", "2")}, false},
		"of another name":              {metav1.ObjectMeta{Name: "c-cluster-ca-issued", Labels: strimzis}, false},
		"the user's own CA in Strimzi": {metav1.ObjectMeta{Name: "c-cluster-ca", Labels: strimzis, CreationTimestamp: before}, true},
		"restored before the Kafka":    {metav1.ObjectMeta{Name: "c-cluster-ca", Labels: strimzis, CreationTimestamp: before, OwnerReferences: owned("Kafka", "c", "0")}, true},
		"left by Strimzi":              {metav1.ObjectMeta{Name: "c-cluster-ca", Labels: strimzis, CreationTimestamp: created}, true},
		"owned by this Kafka":          {metav1.ObjectMeta{Name: "c-clients-ca-cert", OwnerReferences: owned("Kafka", "c", "1")}, true},
		"from a vault":                 {metav1.ObjectMeta{Name: "c-cluster-ca", Labels: strimzis, OwnerReferences: owned("ExternalSecret", "d", "2")}, false},
		"from a vault, and declared":   {metav1.ObjectMeta{Name: "c-clients-ca", Labels: strimzis, OwnerReferences: owned("ExternalSecret", "d", "2")}, true},
		"declared, of another Kafka":   {metav1.ObjectMeta{Name: "c-clients-ca", Labels: strimzis, OwnerReferences: owned("Kafka", "d", "2")}, false},
		"declared, without the labels": {metav1.ObjectMeta{Name: "c-clients-ca"}, false},
		"the CA of the issuer":         {metav1.ObjectMeta{Name: "company"}, false},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			kafka := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Name: "c", Namespace: "ns", UID: "1", CreationTimestamp: created}}
			kafka.Spec.ClusterCA = &apiextensionsv1.JSON{Raw: []byte(`{"type": "cert-manager.io", "certManager": {"issuerRef": {"name": "i"}, "caCert": {"secretName": "company", "certificate": "ca.crt"}}}`)}
			kafka.Spec.ClientsCA = &apiextensionsv1.JSON{Raw: []byte(`{"generateCertificateAuthority": false}`)}
			tc.secret.Namespace = "ns"
			store := fake.NewClientBuilder().WithScheme(clientgoscheme.Scheme).WithObjects(&corev1.Secret{ObjectMeta: tc.secret}).Build()
			s := &plan.State{Kafka: kafka}
			r := Reader{Objects: store, Live: store, Mapper: meta.NewDefaultRESTMapper(nil), Certificates: true}
			if err := r.readCertificates(t.Context(), client.ObjectKeyFromObject(kafka), s); err != nil {
				t.Fatal(err)
			}
			if names := slices.Collect(maps.Keys(s.Secrets)); (len(names) > 0) != tc.counts {
				t.Errorf("counts %s", strings.Join(names, ", "))
			}
			if (s.IssuerCA != nil) != (tc.secret.Name == "company") {
				t.Errorf("the CA of the issuer is %v", s.IssuerCA)
			}
		})
	}
}

func TestUserIsNeverAdvisedToDeleteASecretWhoseNameSluiceNeeds(t *testing.T) {
	t.Parallel()
	kafka := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Name: "c", Namespace: "ns"}}
	for secret, want := range map[string]string{
		"c-cluster-ca":        "kubectl label secret c-cluster-ca -n ns strimzi.io/kind=Kafka strimzi.io/cluster=c",
		"c-cluster-ca-issued": "other names",
	} {
		var conflicts nameConflicts
		conflicts.add("ConfigMap", "c-brokers-0", "has no owner")
		conflicts.add("Secret", secret, "has no owner")
		if got := conflicts.message(kafka); !strings.HasSuffix(got, want) || strings.Contains(got, "delete") {
			t.Errorf("%s: %s", secret, got)
		}
	}
}
