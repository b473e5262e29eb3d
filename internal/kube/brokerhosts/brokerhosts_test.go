package brokerhosts

import (
	"errors"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	fakeclient "sigs.k8s.io/controller-runtime/pkg/client/fake"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka"
)

// aPod returns a running, ready pod of the Kafka ns/k.
func aPod(name, ip string, edits ...func(*corev1.Pod)) *corev1.Pod {
	p := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: name, Labels: map[string]string{
			apiv1.LabelCluster: "k", apiv1.LabelComponentType: apiv1.ComponentKafka, apiv1.LabelBrokerRole: "true",
		}},
		Status: corev1.PodStatus{
			Phase: corev1.PodRunning, PodIP: ip, Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}},
		},
	}
	for _, edit := range edits {
		edit(p)
	}
	return p
}

func phase(phase corev1.PodPhase) func(*corev1.Pod) {
	return func(p *corev1.Pod) { p.Status.Phase = phase }
}

func label(name, value string) func(*corev1.Pod) {
	return func(p *corev1.Pod) { p.Labels[name] = value }
}

func hostsOf(pods ...client.Object) *Hosts {
	live := fakeclient.NewClientBuilder().WithObjects(pods...).
		WithIndex(&corev1.Pod{}, "metadata.name", func(o client.Object) []string { return []string{o.GetName()} }).
		WithIndex(&corev1.Pod{}, "status.podIP", func(o client.Object) []string { return []string{o.(*corev1.Pod).Status.PodIP} }).
		Build()
	return Of(live, types.NamespacedName{Namespace: "ns", Name: "k"})
}

func TestHostNamesOfAKafkaResolveToItsPods(t *testing.T) {
	notReady := func(p *corev1.Pod) { p.Status.Conditions = nil }
	h := hostsOf(
		aPod("k-brokers-0", "10.0.0.10"), aPod("k-brokers-1", "10.0.0.11"), aPod("k-brokers-2", "10.0.0.12", notReady),
		aPod("k-controllers-3", "10.0.0.13", label(apiv1.LabelBrokerRole, "false")),
		aPod("k-ended", "10.0.0.14", phase(corev1.PodSucceeded)),
		aPod("k-failed", "10.0.0.15", phase(corev1.PodFailed)),
		aPod("k-going", "10.0.0.16", func(p *corev1.Pod) {
			p.Finalizers, p.DeletionTimestamp = []string{"example.com/hold"}, new(metav1.Now())
		}),
		aPod("k-host", "10.0.0.1", func(p *corev1.Pod) { p.Spec.HostNetwork = true }),
		aPod("k-new", ""),
		aPod("other-0", "10.0.0.20", label(apiv1.LabelCluster, "other")),
		aPod("k-connect-0", "10.0.0.21", label(apiv1.LabelComponentType, apiv1.ComponentKafkaConnect)),
		aPod("k-brokers-0", "10.0.1.10", func(p *corev1.Pod) { p.Namespace = "victim" }),
	)
	for host, want := range map[string][]string{
		"k-kafka-bootstrap.ns.svc":                            {"10.0.0.10", "10.0.0.11"},
		"k-kafka-bootstrap.ns.svc.cluster.local":              {"10.0.0.10", "10.0.0.11"},
		"k-kafka-brokers.ns.svc":                              {"10.0.0.10", "10.0.0.11"},
		"k-brokers-1.k-kafka-brokers.ns.svc":                  {"10.0.0.11"},
		"k-brokers-2.k-kafka-brokers.ns.svc.example.internal": {"10.0.0.12"},
		"k-controllers-3.k-kafka-brokers.ns.svc":              {"10.0.0.13"},
		"10.0.0.12":                                           {"10.0.0.12"},
		// These hosts belong to the cluster, but no pod is reachable there.
		"k-ended.k-kafka-brokers.ns.svc":     nil,
		"k-failed.k-kafka-brokers.ns.svc":    nil,
		"k-going.k-kafka-brokers.ns.svc":     nil,
		"k-host.k-kafka-brokers.ns.svc":      nil,
		"k-new.k-kafka-brokers.ns.svc":       nil,
		"k-brokers-9.k-kafka-brokers.ns.svc": nil,
		"other-0.k-kafka-brokers.ns.svc":     nil,
		"k-connect-0.k-kafka-brokers.ns.svc": nil,
	} {
		if err := h.Check(t.Context(), host); err != nil {
			t.Errorf("%s: %v", host, err)
		}
		var got []string
		for range 4 {
			found, err := h.Lookup(t.Context(), host, "9092")
			if (err == nil) != (want != nil) || errors.Is(err, kafka.ErrForeignAddress) {
				t.Errorf("%s: %q, %v", host, found.IP, err)
			}
			if err == nil {
				got = append(got, found.IP)
			}
		}
		slices.Sort(got)
		if got = slices.Compact(got); !slices.Equal(got, want) {
			t.Errorf("%s is at %q, want %q", host, got, want)
		}
	}
}

func TestHostOutsideTheKafkaClusterIsRefused(t *testing.T) {
	h := hostsOf(aPod("k-brokers-0", "10.0.0.10"), aPod("k-host", "10.0.0.1", func(p *corev1.Pod) { p.Spec.HostNetwork = true }),
		aPod("k-ended", "10.0.0.14", phase(corev1.PodSucceeded)), aPod("v-0", "10.0.1.10", func(p *corev1.Pod) { p.Namespace = "victim" }))
	for _, host := range []string{
		"", "localhost", "kafka.example.com", "10.0.1.10", "10.0.0.1", "10.0.0.14", "127.0.0.1", "169.254.169.254", "::1", "::ffff:10.0.1.10",
		"v-kafka-bootstrap.victim.svc", "k-kafka-bootstrap.victim.svc", "k-kafka-bootstrap.ns", "k-kafka-bootstrap", "other-kafka-bootstrap.ns.svc",
		"k-brokers-0.k-kafka-brokers.victim.svc", "k-brokers-0.v-kafka-brokers.ns.svc", "k-brokers-0.k-kafka-bootstrap.ns.svc",
		"a.k-brokers-0.k-kafka-brokers.ns.svc", "k-kafka-external-bootstrap.ns.svc",
	} {
		err := h.Check(t.Context(), host)
		if !errors.Is(err, kafka.ErrForeignAddress) || !strings.Contains(err.Error(), "ns/k") {
			t.Errorf("%q: %v", host, err)
		}
		if found, err := h.Lookup(t.Context(), host, "9091"); !errors.Is(err, kafka.ErrForeignAddress) {
			t.Errorf("%q is at %s: %v", host, found.IP, err)
		}
	}
}
