package cluster

import (
	"strings"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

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

// An upgrade of the operator to one that refuses such pods leaves those alone that run,
// and keeps none away.
func TestRunningPodsAreNotRestartedForTheStandard(t *testing.T) {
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
