package cluster

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

func TestClusterWithRacksKeepsRunningInANamespacedInstallation(t *testing.T) {
	t.Parallel()
	kafka := newKafka()
	kafka.Spec.Kafka.Rack = &apiv1.Rack{TopologyKey: "zone"}
	node := &corev1.Node{}
	node.Name, node.Labels = "node-1", map[string]string{"zone": "z1"}
	e := newEnv(t, kafka, newPool("brokers", 3, apiv1.RoleBroker), newPool("controllers", 1, apiv1.RoleController), node)
	e.until("the cluster is ready", e.isReady)

	e.cached.Namespaced, e.live.Namespaced = true, true
	e.must(e.store.Delete(e.byKubelet(), e.podOf("c-brokers-0")))
	e.turns(4)
	if got, _ := e.condition(apiv1.ConditionNotReady, "InvalidResourceException"); !strings.Contains(got, "spec.kafka.rack: a namespaced installation") {
		t.Errorf("the condition says %q", got)
	}
	if e.podOf("c-brokers-0") == nil {
		t.Error("the pod was not created again")
	}
	if got := e.mustConfigMap("c-brokers-0")["rack"]; got != "z1" {
		t.Errorf("rack %q, want that of the last pod: the new one cannot start without a rack", got)
	}
}
