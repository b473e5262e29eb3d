package objects

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/stored"
)

// The stored cluster has real certificates. The certificate of its clients CA stands in for certificates from another
// issuer.
func TestBrokersKeepTheirCertificatesIfClientsCannotVerifyTheNewOnes(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct{ named, mounted, restarts bool }{
		"the CA is not known":           {},
		"the user names the CA":         {named: true, restarts: true},
		"the brokers show them already": {mounted: true, restarts: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := readReleased(t, stored.Second, "cluster.jsonl")
			foreign := useForeignIssuer(s, test.named)
			for pod := range s.Pods {
				issueForeign(s, pod, foreign)
			}
			p, _ := decideReleased(t, s)
			for _, node := range p.Nodes {
				if !node.Broker || brokerconfig.EncryptionOf(node.Next.Pod) != brokerconfig.Encrypted {
					t.Fatalf("%s is no encrypted broker", node.Pod)
				}
				if test.mounted {
					s.Pods[node.Pod].Spec.Volumes = node.Next.Pod.Spec.Volumes
				}
			}
			if p, _ = decideReleased(t, s); p.NeedsRestart(s) != test.restarts {
				t.Errorf("brokers restart: %t; warnings %v", !test.restarts, p.Certificates.Warnings)
			}
		})
	}
}

func TestNewNodesWaitForCertificatesThatClientsCanVerify(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct{ issued, named, created bool }{
		"they are not issued yet": {},
		"the CA is not known":     {issued: true},
		"the user names the CA":   {issued: true, named: true, created: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := readReleased(t, stored.Second, "cluster.jsonl")
			foreign := useForeignIssuer(s, test.named)
			for pod := range s.Pods {
				if test.issued {
					issueForeign(s, pod, foreign)
				}
			}
			at, err := time.Parse(time.RFC3339, s.Kafka.Status.Conditions[0].LastTransitionTime)
			if err != nil {
				t.Fatal(err)
			}
			clear(s.Pods)
			clear(s.Revisions)
			p := plan.Decide(s, observed.Cluster{At: at}, plan.Evidence{}, plan.Options{OperatorNamespace: "sluice"})
			if len(p.Nodes) == 0 {
				t.Fatalf("no nodes: %v", p.Problems)
			}
			for _, node := range p.Nodes {
				if created := node.DesiredPod != nil; created != test.created {
					t.Errorf("%s is created: %t; warnings %v", node.Pod, created, p.Certificates.Warnings)
				}
			}
		})
	}
}

// useForeignIssuer returns the Secret whose certificate stands in for the issuer's certificates.
func useForeignIssuer(s *plan.State, named bool) *corev1.Secret {
	s.Kafka.Annotations[apiv1.AnnotationClusterIssuer] = "corporate"
	foreign := s.Secrets[s.Kafka.Name+"-clients-ca-issued"]
	if named {
		s.Kafka.Annotations[apiv1.AnnotationClusterIssuerCA], s.IssuerCA = foreign.Name, foreign
	}
	return foreign
}

func issueForeign(s *plan.State, pod string, foreign *corev1.Secret) {
	s.Secrets[brokerpod.ListenerCertSecretName(pod)] = &corev1.Secret{ObjectMeta: foreign.ObjectMeta, Data: map[string][]byte{"tls-combined.pem": foreign.Data["tls-combined.pem"]}}
}
