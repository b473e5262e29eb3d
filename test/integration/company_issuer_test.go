package integration

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
)

// followsACompanysCAs gives a cluster an issuer whose CA has name constraints and is about to expire, and a clients CA
// that has no key and at first no labels.
func followsACompanysCAs(t *testing.T, in *harness.Installation) {
	const ns = "company"
	namespace(t, in.Client, ns, nil)
	named := func(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: ns, Name: name} }
	nextYear := time.Now().AddDate(1, 0, 0)
	root := harness.NewCA(t, nil, "root", nextYear)
	issuingUntil := func(end time.Time) map[string][]byte {
		ca := harness.NewCA(t, root, "issuing", end, "svc")
		return map[string][]byte{corev1.TLSCertKey: ca.Chain, corev1.TLSPrivateKeyKey: ca.Key}
	}
	end := time.Now().Add(4 * time.Minute)
	issuing := &corev1.Secret{ObjectMeta: named("issuing"), Data: issuingUntil(end)}
	issuer := &certmanagerv1.Issuer{ObjectMeta: named("issuing")}
	issuer.Spec.CA = &certmanagerv1.CAIssuer{SecretName: issuing.Name}
	users := &corev1.Secret{ObjectMeta: named("c-clients-ca-cert"), Data: map[string][]byte{"ca.crt": harness.NewCA(t, root, "users", nextYear).Chain}}
	kafka := &apiv1.Kafka{ObjectMeta: named("c")}
	kafka.Annotations = map[string]string{apiv1.AnnotationSluiceManaged: "true", apiv1.AnnotationClusterIssuer: issuer.Name}
	kafka.Spec.ClientsCA = &apiextensionsv1.JSON{Raw: []byte(`{"generateCertificateAuthority": false}`)}
	kafka.Spec.Kafka.Listeners = []apiv1.KafkaListener{{Name: "tls", Port: 9093, Type: apiv1.ListenerInternal, TLS: true}}
	createAll(t, in, issuing, issuer, users, clusterPool(ns, "brokers", 2, apiv1.RoleBroker), clusterPool(ns, "controllers", 1, apiv1.RoleController), kafka)
	awaitConditions := func(text string, want bool) {
		t.Helper()
		eventually(t, func() error {
			err := in.Client.Get(t.Context(), client.ObjectKeyFromObject(kafka), kafka)
			if all := fmt.Sprint(kafka.Status.Conditions); err == nil && strings.Contains(all, text) != want {
				return fmt.Errorf("the conditions should have %q: %t; they are %s", text, want, all)
			}
			return err
		})
	}

	awaitConditions("owns: run kubectl label secret c-clients-ca-cert -n company", true)
	users.Labels = map[string]string{apiv1.LabelKind: apiv1.KindKafka, apiv1.LabelCluster: "c"}
	if err := in.Client.Update(t.Context(), users); err != nil {
		t.Fatal(err)
	}
	awaitConditions(end.UTC().Format(time.RFC3339), true)
	for _, pod := range []string{"c-brokers-0", "c-brokers-1"} {
		eventually(t, func() error {
			return in.Client.Get(t.Context(), client.ObjectKey{Namespace: ns, Name: pod}, &corev1.Pod{})
		})
	}

	issuing.Data = issuingUntil(nextYear)
	if err := in.Client.Update(t.Context(), issuing); err != nil {
		t.Fatal(err)
	}
	awaitConditions("Certificate", false)
	for _, name := range []string{"c-brokers-0-listeners", "c-brokers-1-listeners"} {
		awaitChain(t, in.Client, client.ObjectKey{Namespace: ns, Name: name + "-tls"}, 30*24*time.Hour)
		eventually(t, func() error {
			c := &certmanagerv1.Certificate{}
			if err := in.Client.Get(t.Context(), client.ObjectKey{Namespace: ns, Name: name}, c); err != nil {
				return err
			}
			var kinds []string
			for _, condition := range c.Status.Conditions {
				kinds = append(kinds, string(condition.Type))
			}
			slices.Sort(kinds)
			if !slices.Equal(kinds, []string{"Ready", "ReissueRequested"}) {
				return fmt.Errorf("%s has the conditions %v, and cert-manager has to keep the time of the request", name, kinds)
			}
			return nil
		})
	}
}
