package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

func rawJSON(text string) *apiextensionsv1.JSON { return &apiextensionsv1.JSON{Raw: []byte(text)} }

func (e *env) addListener(kind, configuration string) {
	edit(e, "c", func(k *apiv1.Kafka) {
		k.Spec.Kafka.Listeners = append(k.Spec.Kafka.Listeners, apiv1.KafkaListener{Name: "out", Port: 9095, Type: kind, Configuration: rawJSON(configuration)})
	})
}

// provision gives load balancers a host each.
func (e *env) provision(services ...string) {
	for _, name := range services {
		s := get[corev1.Service](e, name)
		s.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{Hostname: name + ".example.com"}}
		e.must(e.store.Status().Update(e.byKubelet(), s))
	}
}

func (e *env) warnsOf(reason string) func() bool {
	return func() bool {
		_, found := e.condition(apiv1.ConditionWarning, reason)
		return found
	}
}

// converge returns how many pods were deleted since it was last called.
func (e *env) converge() (deleted int) {
	e.t.Helper()
	e.turns(1)
	e.until("the cluster is ready", e.isReady)
	deleted = len(slices.DeleteFunc(e.takeWrites(), func(w string) bool { return !strings.HasPrefix(w, "delete Pod ") }))
	e.turns(2)
	e.settled()
	return deleted
}

func (e *env) advertisedBy(pod string) string {
	return brokerconfig.ParseContent(e.mustConfigMap(pod)[brokerpod.KeyServerConfig])[brokerconfig.AdvertisedListeners]
}

func TestNewBrokerPodIsNotCreatedUntilItsLoadBalancerHasAnAddress(t *testing.T) {
	t.Parallel()
	e := running(t, 1)
	before := e.podOf("c-brokers-0").UID
	e.addListener(apiv1.ListenerLoadBalancer, `{"loadBalancerSourceRanges": ["10.0.0.0/8"], "perBrokerAnnotationsTemplate": {"dns": "b{nodeId}"}}`)
	e.scale("brokers", 2)
	e.until("the brokers wait", e.warnsOf(plan.ReasonAddressPending))
	e.turns(3)
	if e.isReady() || e.podOf("c-brokers-0").UID != before || len(e.brokerPods()) != 1 || len(e.kafkaResource().Status.Listeners) != 1 {
		t.Fatalf("the cluster went on without addresses:\n%s", e.describe())
	}
	if s := get[corev1.Service](e, "c-brokers-out-1"); s.Annotations["dns"] != "b1" || !slices.Equal(s.Spec.LoadBalancerSourceRanges, []string{"10.0.0.0/8"}) {
		t.Errorf("the Service is %+v", s)
	}
	isFault := func() bool {
		_, found := e.condition(apiv1.ConditionNotReady, plan.ReasonPodsNotReady)
		return found
	}
	if isFault() {
		t.Error("a short wait is a fault")
	}
	e.clock.Step(10 * time.Minute)
	e.until("the wait is a fault", isFault)
	e.provision("c-brokers-out-0", "c-brokers-out-1", "c-kafka-out-bootstrap")
	e.converge()
	if got := e.advertisedBy("c-brokers-1"); !strings.HasSuffix(got, "OUT-9095://c-brokers-out-1.example.com:9095") {
		t.Errorf("the broker advertises %s", got)
	}
	if got := e.kafkaResource().Status.Listeners[1].BootstrapServers; got != "c-kafka-out-bootstrap.example.com:9095" {
		t.Errorf("the status has %s", got)
	}

	e.scale("brokers", 1)
	e.until("the Service is gone", func() bool { return get[corev1.Service](e, "c-brokers-out-1") == nil })
	if len(e.brokerPods()) != 1 {
		t.Error("the Service went before its broker")
	}
	edit(e, "c", func(k *apiv1.Kafka) { k.Spec.Kafka.Listeners = k.Spec.Kafka.Listeners[:1] })
	e.until("the Services are gone", func() bool {
		return get[corev1.Service](e, "c-brokers-out-0") == nil && get[corev1.Service](e, "c-kafka-out-bootstrap") == nil
	})
}

func TestNodePortBrokerAdvertisesTheAddressOfItsKubernetesNode(t *testing.T) {
	t.Parallel()
	e := running(t, 1)
	e.must(e.store.Create(e.byKubelet(), &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "node-1"}, Status: corev1.NodeStatus{Addresses: []corev1.NodeAddress{
		{Type: corev1.NodeExternalIP, Address: "192.0.2.1"}, {Type: corev1.NodeInternalIP, Address: "2001:db8::1"},
	}}}))
	e.addListener(apiv1.ListenerNodePort, `{"preferredNodePortAddressType": "InternalIP", "bootstrap": {"nodePort": 32100}, "brokers": [{"broker": 0, "nodePort": 32000}]}`)
	if restarts := e.converge(); restarts != 1 {
		t.Errorf("%d restarts", restarts)
	}
	if got := e.mustConfigMap("c-brokers-0")[brokerpod.KeyAdvertised]; !strings.HasSuffix(got, ".svc:9092,OUT-9095://[2001:db8::1]:32000") {
		t.Errorf("the broker advertises %s", got)
	}
	e.must(e.store.Delete(e.byKubelet(), e.podOf("c-brokers-0")))
	e.until("the next pod would wait for its own address", func() bool { return e.mustConfigMap("c-brokers-0")[brokerpod.KeyAdvertised] == "" })
	if got := e.kafkaResource().Status.Listeners[1].BootstrapServers; got != "[2001:db8::1]:32100" {
		t.Errorf("during a restart, the status has %s", got)
	}
	edit(e, "c", func(k *apiv1.Kafka) {
		k.Spec.Kafka.Listeners[1].Configuration = rawJSON(`{"bootstrap": {"nodePort": 32100}, "brokers": [{"broker": 0, "nodePort": 32000}]}`)
	})
	e.converge()
	if got := get[corev1.Service](e, "c-kafka-out-bootstrap").Annotations[apiv1.AnnotationPublishedHosts]; got != "192.0.2.1 2001:db8::1" {
		t.Errorf("the hosts that clients may know are %q", got)
	}
}

func TestCertificatesDropTheLoadBalancerHostWhenTheListenerBecomesANodePort(t *testing.T) {
	t.Parallel()
	p := newPlatform(t, false, newKafka(), newPool("controllers", 1, apiv1.RoleController), newPool("brokers", 2, apiv1.RoleBroker))
	p.addListener(apiv1.ListenerLoadBalancer, `{}`)
	p.bringUp()
	p.lose("c-brokers-0") // while a pod is missing, the status keeps its earlier addresses
	edit(p.env, "c", func(k *apiv1.Kafka) { k.Spec.Kafka.Listeners[1].Type = apiv1.ListenerNodePort })
	p.bringUp()
	if got := get[corev1.Service](p.env, "c-kafka-out-bootstrap").Annotations[apiv1.AnnotationPublishedHosts]; got != "192.0.2.1" {
		t.Errorf("the hosts that stay in the certificates are %q", got)
	}
}

func TestWarningMentionsOnlyTheKubernetesNodeWhenItsAddressIsMissing(t *testing.T) {
	t.Parallel()
	e := running(t, 1)
	e.addListener(apiv1.ListenerNodePort, `{"bootstrap": {"nodePort": 32100}, "brokers": [{"broker": 0, "nodePort": 32000}]}`)
	e.until("the broker waits for the address of its Node, which does not exist", func() bool {
		message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonAddressPending)
		return strings.Contains(message, "its Kubernetes node")
	})
	if message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonAddressPending); strings.Contains(message, "Service") {
		t.Errorf("the warning is %q", message)
	}
}

func TestUnscheduledBrokerIsNotReportedAsWaitingForAnAddress(t *testing.T) {
	t.Parallel()
	e := newEnv(t, newKafka(), newPool("brokers", 1, apiv1.RoleBroker), newPool("controllers", 1, apiv1.RoleController))
	e.addListener(apiv1.ListenerNodePort, `{"bootstrap": {"nodePort": 32100}, "brokers": [{"broker": 0, "nodePort": 32000}]}`)
	for range 4 { // a turn would also schedule the pod
		_, err := e.Reconcile(t.Context(), theKey)
		e.must(err)
	}
	if pod := e.podOf("c-brokers-0"); pod == nil || pod.Spec.NodeName != "" || e.warnsOf(plan.ReasonAddressPending)() {
		t.Errorf("want an unscheduled pod and no warning:\n%s", e.describe())
	}
}

func TestExternalBootstrapServiceSelectsOnlySecuredBrokersWhileSASLIsRolledOut(t *testing.T) {
	t.Parallel()
	e := running(t, 2)
	edit(e, "c", func(k *apiv1.Kafka) {
		l := &k.Spec.Kafka.Listeners[0]
		l.Type, l.Authentication = apiv1.ListenerLoadBalancer, rawJSON(`{"type": "scram-sha-512"}`)
	})
	e.until("the brokers wait", e.warnsOf(plan.ReasonAddressPending))
	e.provision("c-brokers-plain-0", "c-brokers-plain-1", "c-kafka-plain-bootstrap")
	e.until("all brokers are restarted", func() bool {
		selector := labels.SelectorFromSet(get[corev1.Service](e, "c-kafka-plain-bootstrap").Spec.Selector)
		for _, pod := range e.brokerPods() {
			secured := strings.Contains(e.mustConfigMap(pod)[brokerpod.KeyServerConfig], "PLAIN-9092:SASL_PLAINTEXT")
			if selector.Matches(labels.Set(e.podOf(pod).Labels)) != secured {
				t.Fatalf("pod %s is secured: %t, and has the labels %v", pod, secured, e.podOf(pod).Labels)
			}
		}
		return e.isReady()
	})
}

func TestExternalListenersAndMetricsNeedAnAnnotationIfAnOlderSluiceCreatedTheCluster(t *testing.T) {
	t.Parallel()
	e := running(t, 1)
	forget := func() { edit(e, "c-kafka-brokers", func(s *corev1.Service) { s.Annotations = nil }) }
	forget()
	e.addListener(apiv1.ListenerLoadBalancer, `{"createBootstrapService": false, "advertisedHostTemplate": "{nodePodName}.example.com", "advertisedPortTemplate": "2 * (4000 + {nodeId}) - 1"}`)
	e.addMetrics()
	if restarts := e.converge(); restarts > 0 || get[corev1.Service](e, "c-brokers-out-0") != nil || e.opensMetricsPort() || !e.warnsOf(apiv1.ReasonOptInRequired)() {
		t.Fatalf("%d restarts without an opt-in:\n%s", restarts, e.describe())
	}
	edit(e, "c", func(k *apiv1.Kafka) { k.Annotations[apiv1.AnnotationBrokerMetrics] = "true" })
	if restarts := e.converge(); restarts != len(e.podNames()) || get[corev1.Service](e, "c-brokers-out-0") != nil {
		t.Fatalf("%d restarts for the metrics:\n%s", restarts, e.describe())
	}
	edit(e, "c", func(k *apiv1.Kafka) { k.Annotations[apiv1.AnnotationExternalAccess] = "true" })
	e.converge()

	forget()
	edit(e, "c", func(k *apiv1.Kafka) { k.Annotations = newKafka().Annotations })
	if restarts := e.converge(); restarts > 0 || e.kafkaResource().Status.Listeners[1].BootstrapServers != "c-brokers-0.example.com:7999" {
		t.Errorf("what is in use did not stay enabled:\n%s", e.describe())
	}
}
