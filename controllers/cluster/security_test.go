package cluster

import (
	"strings"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
)

// Admission may have been off when the Kafka was written.
func TestNoPrivilegedPodIsMadeUnlessTheOperatorAllowsIt(t *testing.T) {
	t.Parallel()
	for name, allowed := range map[string]bool{"as it comes": false, "allowed": true} {
		t.Run(name, func(t *testing.T) {
			k := newKafka()
			k.Spec.Kafka.Image = "registry.example.com/kafka"
			k.Spec.Kafka.Template = &apiv1.KafkaTemplate{KafkaContainer: &apiv1.ContainerTemplate{
				SecurityContext: &apiextensionsv1.JSON{Raw: []byte(`{"privileged": true, "runAsUser": 0}`)},
			}}
			e := newEnv(t, k, newPool("both", 1, apiv1.RoleBroker, apiv1.RoleController))
			e.opts.AllowPrivilegedPods = allowed
			e.turns(3)
			if pods := e.podNames(); len(pods) > 0 != allowed {
				t.Errorf("pods %v", pods)
			}
			message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonPodInvalid)
			if strings.Contains(message, "spec.kafka.template.kafkaContainer.securityContext") == allowed {
				t.Errorf("the condition says %q", message)
			}
		})
	}
}

// After an upgrade to an operator that refuses privileged pods, existing privileged pods keep running and are still
// recreated.
func TestDisallowingPrivilegedPodsDoesNotRestartThoseAlreadyRunning(t *testing.T) {
	t.Parallel()
	k := newKafka()
	k.Spec.Kafka.Template = &apiv1.KafkaTemplate{KafkaContainer: &apiv1.ContainerTemplate{
		SecurityContext: &apiextensionsv1.JSON{Raw: []byte(`{"privileged": true}`)},
	}}
	e := newEnv(t, k, newPool("both", 3, apiv1.RoleBroker, apiv1.RoleController))
	e.opts.AllowPrivilegedPods = true
	e.turns(4)
	e.takeWrites()
	e.opts.AllowPrivilegedPods = false
	e.turns(4)
	for _, w := range e.takeWrites() {
		if w != "patch Kafka c/status" {
			t.Errorf("it did %s", w)
		}
	}
	e.must(e.store.Delete(e.byKubelet(), e.podOf("c-both-1")))
	e.kubelet()
	e.turns(2)
	if c := e.podOf("c-both-1").Spec.Containers[0].SecurityContext; !*c.Privileged {
		t.Errorf("the lost pod was not recreated as it was: %+v", c)
	}
}

// Kafka without an authorizer ignores the ACLs on its disks. There is no admission here, as in a namespaced
// installation, and no certificate can be issued.
func TestNoPodStartsOnRetainedPVCsIfTheKafkaNeedsCertificatesThatCannotBeIssued(t *testing.T) {
	t.Parallel()
	for name, ask := range asksForSecurity {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e, _ := deletedWithKeptDisks(t)
			k := secondKafka()
			ask(k)
			for _, o := range []client.Object{k, keptPool("controllers", 3, apiv1.RoleController), keptPool("brokers", 3, apiv1.RoleBroker)} {
				e.must(e.store.Create(e.byKubelet(), o))
			}
			e.turns(3)
			if pods := e.podNames(); len(pods) > 0 {
				t.Errorf("pods %v", pods)
			}
			if message, _ := e.condition(apiv1.ConditionNotReady, apiv1.ReasonInvalidResourceException); !strings.Contains(message, "clusters.certificates") {
				t.Errorf("the condition says %q", message)
			}
		})
	}
}

var asksForSecurity = map[string]func(*apiv1.Kafka){
	"encryption": func(k *apiv1.Kafka) { k.Annotations[apiv1.AnnotationEncryption] = "true" },
	"ACLs": func(k *apiv1.Kafka) {
		k.Spec.Kafka.Authorization = &apiextensionsv1.JSON{Raw: []byte(`{"type":"simple"}`)}
	},
	"a TLS listener": func(k *apiv1.Kafka) { k.Spec.Kafka.Listeners[0].TLS = true },
}

func TestClusterStaysReadyWhenEncryptionIsRequestedButCertManagerIsMissing(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	edit(e, "c", asksForSecurity["encryption"])
	edit(e, "c", asksForSecurity["ACLs"])
	e.turns(2)
	for _, name := range e.podNames() {
		e.lose(name)
	}
	e.turns(4)
	if _, warns := e.condition(apiv1.ConditionWarning, "AuthorizationNotInEffect"); !warns || !e.isReady() {
		t.Errorf("pods %v, conditions %v", e.podNames(), e.kafkaResource().Status.Conditions)
	}
}
