package cluster

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

func (e *env) addMetrics() {
	e.must(e.store.Create(e.byKubelet(), &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Namespace: theKey.Namespace, Name: "rules"}, Data: map[string]string{"kafka.yml": "lowercaseOutputName: true"},
	}))
	edit(e, "c", func(k *apiv1.Kafka) {
		k.Spec.Kafka.MetricsConfig = rawJSON(`{"type": "jmxPrometheusExporter", "valueFrom": {"configMapKeyRef": {"name": "rules", "key": "kafka.yml"}}}`)
	})
}

func (e *env) opensMetricsPort() bool {
	return strings.Contains(fmt.Sprint(get[networkingv1.NetworkPolicy](e, brokerpod.NetworkPolicyName("c"))), "9404")
}

func TestPodsAreRestartedOnlyWhenTheNewMetricsRulesAreValid(t *testing.T) {
	t.Parallel()
	e := running(t, 1)
	e.addMetrics()
	if restarts := e.converge(); restarts != len(e.podNames()) || !e.opensMetricsPort() {
		t.Fatalf("%d restarts, and the port is open: %t", restarts, e.opensMetricsPort())
	}
	e.opts.ExporterImage = "sluice:2"
	for _, data := range []map[string]string{nil, {"kafka.yml": "rules: ["}, {"kafka.yml": "rules: [{pattern: (a}]"}, {"kafka.yml": "rules: [{name: a}]"}} {
		edit(e, "rules", func(cm *corev1.ConfigMap) { cm.Data = data })
		if restarts := e.converge(); restarts > 0 || !e.warnsOf(plan.ReasonMetricsConfigIgnored)() {
			t.Fatalf("%v: %d restarts:\n%s", data, restarts, e.describe())
		}
	}
	edit(e, "rules", func(cm *corev1.ConfigMap) { cm.Data["kafka.yml"] = "rules: []" })
	if restarts := e.converge(); restarts != len(e.podNames()) || e.mustConfigMap("c-brokers-0")[brokerpod.KeyMetricsRules] != "rules: []" {
		t.Errorf("%d restarts for new rules", restarts)
	}
	if image := e.podOf("c-brokers-0").Spec.InitContainers[0].Image; image != "sluice:2" {
		t.Errorf("a new pod has the exporter of %s", image)
	}
}
