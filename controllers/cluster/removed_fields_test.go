package cluster

import (
	"encoding/json"
	"testing"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

func TestNetworkPolicyAdmitsOnlyTheCurrentPeersOfAListener(t *testing.T) {
	t.Parallel()
	const name = "c-network-policy-kafka"
	e := startedCluster(t, newKafka(), 1, 1)
	peers := func(text string) {
		edit(e, "c", func(k *apiv1.Kafka) {
			k.Spec.Kafka.Listeners[0].NetworkPolicyPeers = &apiextensionsv1.JSON{Raw: []byte(text)}
		})
	}
	want := func(allNamespaces bool, after string) {
		t.Helper()
		e.turns(1)
		if shop := get[networkingv1.NetworkPolicy](e, name).Spec.Ingress[1].From[0]; (shop.NamespaceSelector != nil) != allNamespaces {
			t.Errorf("after %s, the peer is %v", after, shop)
		}
		e.settled()
	}
	peers(`[{"podSelector": {"matchLabels": {"app": "shop"}}, "namespaceSelector": {}}]`)
	want(true, "it was opened to all namespaces")
	peers(`[{"podSelector": {"matchLabels": {"app": "shop"}}}]`)
	want(false, "it was narrowed")
	edit(e, name, func(p *networkingv1.NetworkPolicy) {
		p.Spec.Ingress[1].From[0].NamespaceSelector = &metav1.LabelSelector{}
	})
	want(false, "somebody widened the policy")
}

func TestObjectsLoseOnlyTheLabelsAndAnnotationsRemovedFromTheKafkaTemplate(t *testing.T) {
	t.Parallel()
	const metadata = `{"metadata": {"labels": {"ours": "1"}, "annotations": {"ours": "1"}}}`
	k := newKafka()
	if err := json.Unmarshal([]byte(`{"bootstrapService": `+metadata+`, "podDisruptionBudget": `+metadata+`, "persistentVolumeClaim": `+metadata+`}`), &k.Spec.Kafka.Template); err != nil {
		t.Fatal(err)
	}
	e := startedCluster(t, k, 1, 1)
	objects := func() []client.Object {
		return []client.Object{get[corev1.Service](e, "c-kafka-bootstrap"), get[policyv1.PodDisruptionBudget](e, "c-kafka"), get[corev1.PersistentVolumeClaim](e, "data-c-brokers-0")}
	}
	for _, o := range objects() {
		if o.GetLabels()["ours"] == "" || o.GetAnnotations()["ours"] == "" {
			t.Fatalf("%T lacks the keys of its template", o)
		}
		o.GetLabels()["theirs"], o.GetAnnotations()["theirs"] = "1", "1"
		if s, ok := o.(*corev1.Service); ok {
			s.Spec.Ports = append(s.Spec.Ports, corev1.ServicePort{Name: "theirs", Port: 9404, Protocol: corev1.ProtocolTCP})
		}
		e.must(e.store.Update(e.byKubelet(), o))
	}
	e.settled()
	edit(e, "c", func(k *apiv1.Kafka) { k.Spec.Kafka.Template = nil })
	e.settled()
	for _, o := range objects() {
		for _, m := range []map[string]string{o.GetLabels(), o.GetAnnotations()} {
			if m["ours"] != "" || m["theirs"] == "" {
				t.Errorf("%T has %v", o, m)
			}
		}
	}
	if ports := get[corev1.Service](e, "c-kafka-bootstrap").Spec.Ports; len(ports) != 3 {
		t.Errorf("ports %v, want that of others, too", ports)
	}
}

func TestNetworkPolicyIsDeletedWhenPoliciesAreTurnedOff(t *testing.T) {
	t.Parallel()
	e := startedCluster(t, newKafka(), 1, 1)
	for _, off := range []bool{true, false} {
		e.opts.NoNetworkPolicy = off
		e.settled()
		if got := e.objectNames()["policies"]; (len(got) == 0) != off {
			t.Errorf("turned off: %t, policies %v", off, got)
		}
	}
}
