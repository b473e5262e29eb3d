package integration

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

// The namespace lost no longer has the operator's Role, as if it had been deleted.
func TestOperatorRunsKafkaOnlyInConfiguredNamespacesButWebhooksValidateAllNamespaces(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Clusters)
	t.Parallel()
	e := tenants{t, controlPlane(t, harness.ControlPlaneOptions{Audit: true})}
	for _, ns := range []string{"allowed", "lost", "other"} {
		namespace(t, e.cp.Client, ns, nil)
	}
	in, err := e.cp.InstallChart(t.Context(), t.Output(), inlineValues("controllers: [topic, cluster, rebalance], clusters: {namespaces: [allowed, lost]}"))
	e.must(err)
	e.must(e.cp.Client.Delete(t.Context(), &rbacv1.Role{ObjectMeta: metav1.ObjectMeta{Namespace: "lost", Name: "sluice:clusters"}}))
	op := startOperator(t, in)

	const operator = "system:serviceaccount:sluice:sluice"
	for _, request := range []string{"create pods", "create pods/eviction", "delete persistentvolumeclaims", "get secrets"} {
		verb, resource, _ := strings.Cut(request, " ")
		if here, there := e.allowed(operator, "allowed", verb, "", resource), e.allowed(operator, "other", verb, "", resource); !here || there {
			t.Errorf("may %s in its namespaces: %v, in others: %v", request, here, there)
		}
	}
	for _, ns := range []string{"allowed", "other"} {
		kafka := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: "c", Annotations: map[string]string{apiv1.AnnotationSluiceManaged: "true"}}}
		kafka.Spec.Kafka.Listeners = []apiv1.KafkaListener{{Name: "plain", Port: 9092, Type: apiv1.ListenerInternal}}
		createAll(t, in, kafka, clusterPool(ns, "brokers", 3, apiv1.RoleBroker), clusterPool(ns, "controllers", 1, apiv1.RoleController))
	}
	eventually(t, func() error {
		var events eventsv1.EventList
		e.must(e.cp.Client.List(t.Context(), &events, client.InNamespace("other")))
		if !slices.ContainsFunc(events.Items, func(e eventsv1.Event) bool { return strings.Contains(e.Note, "clusters.namespaces") }) {
			return fmt.Errorf("no Event says why the cluster is not run: %+v", events.Items)
		}
		return e.get("allowed", "c-brokers-0", &corev1.Pod{})
	})
	invalid := object(t, []byte(`{apiVersion: kafka.strimzi.io/v1, kind: KafkaTopic, metadata: {name: t}, spec: {config: {retention.ms: 7d}}}`), "other")
	if err := e.cp.Client.Create(t.Context(), invalid); err == nil || !strings.Contains(err.Error(), "topic-option-value") {
		t.Errorf("error %v, want a refusal by admission", err)
	}

	stopped := op.Stop()
	calls, err := e.cp.Calls()
	e.must(errors.Join(stopped, err))
	for _, call := range calls {
		if call.Forbidden && call.Namespace != "lost" {
			t.Errorf("forbidden: %+v", call)
		}
	}
}
