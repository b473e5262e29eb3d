package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

const fixedNodePorts = `"bootstrap": {"nodePort": 32100}, "brokers": [{"broker": 0, "nodePort": 32000}, {"broker": 1, "nodePort": 32001}]`

// setNodeAddresses replaces the Kubernetes node on which all pods run. Without addresses, the node is deleted.
func (e *env) setNodeAddresses(addresses ...corev1.NodeAddress) {
	e.t.Helper()
	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "node-1"}, Status: corev1.NodeStatus{Addresses: addresses}}
	e.must(client.IgnoreNotFound(e.store.Delete(e.byKubelet(), node)))
	if len(addresses) > 0 {
		e.must(e.store.Create(e.byKubelet(), node))
	}
}

func internalIPs(ips ...string) (all []corev1.NodeAddress) {
	for _, ip := range ips {
		all = append(all, corev1.NodeAddress{Type: corev1.NodeInternalIP, Address: ip})
	}
	return all
}

func (e *env) setLoadBalancerIPs(service string, ips ...string) {
	e.t.Helper()
	s := get[corev1.Service](e, service)
	s.Status.LoadBalancer.Ingress = nil
	for _, ip := range ips {
		s.Status.LoadBalancer.Ingress = append(s.Status.LoadBalancer.Ingress, corev1.LoadBalancerIngress{IP: ip})
	}
	e.must(e.store.Status().Update(e.byKubelet(), s))
}

// exposed is a cluster with one controller, whose broker 0 advertises 192.0.2.1 on an external listener.
type exposed struct {
	*env
	kind string
}

func expose(t *testing.T, kind string, brokers int64) exposed {
	t.Helper()
	e := exposed{startedCluster(t, newKafka(), 1, brokers), kind}
	e.addListener(kind, "{"+fixedNodePorts+"}")
	e.turns(1)
	e.setAddress("192.0.2.1")
	if kind == apiv1.ListenerLoadBalancer {
		e.provision("c-kafka-out-bootstrap")
	}
	e.converge()
	return e
}

// forEachExternalType runs a test with one broker behind a node port, and behind a load balancer.
func forEachExternalType(t *testing.T, test func(*testing.T, exposed)) {
	t.Helper()
	for _, kind := range []string{apiv1.ListenerNodePort, apiv1.ListenerLoadBalancer} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			test(t, expose(t, kind, 1))
		})
	}
}

// setAddress changes the addresses of broker 0's Kubernetes node or load balancer.
func (e exposed) setAddress(ips ...string) {
	e.t.Helper()
	if e.kind == apiv1.ListenerNodePort {
		e.setNodeAddresses(internalIPs(ips...)...)
	} else {
		e.setLoadBalancerIPs("c-brokers-out-0", ips...)
	}
}

// wantHost checks the external host that a broker gets when its container starts.
func (e *env) wantHost(pod, want string) {
	e.t.Helper()
	listeners := e.mustConfigMap(pod)[brokerpod.KeyAdvertised]
	if listeners == "" {
		listeners = e.advertisedBy(pod)
	}
	endpoints := brokerconfig.Endpoints(map[string]string{brokerconfig.AdvertisedListeners: listeners})
	if got := endpoints[len(endpoints)-1].Host; got != want {
		e.t.Errorf("pod %s advertises %s, want %s", pod, got, want)
	}
}

// noRestartWithin reconciles before and after d has passed, and fails if a pod is deleted.
func (e *env) noRestartWithin(d time.Duration) {
	e.t.Helper()
	e.turns(1)
	e.clock.Step(d)
	e.turns(1)
	if slices.ContainsFunc(e.takeWrites(), func(w string) bool { return strings.HasPrefix(w, "delete Pod ") }) {
		e.t.Fatalf("a pod was deleted:\n%s", e.describe())
	}
}

// wantRestartsAfterTwoMinutes checks how many pods are deleted until all addresses are right.
func (e *env) wantRestartsAfterTwoMinutes(want int) {
	e.t.Helper()
	e.turns(1)
	e.clock.Step(2 * time.Minute)
	if got := e.converge(); got != want || e.warnsOf(plan.ReasonAddressOutdated)() {
		e.t.Errorf("%d restarts, want %d:\n%s", got, want, e.describe())
	}
}

// asLeftByRelease030 removes the annotation that release 0.3.0 did not write. The broker then reports the host that it
// started with.
func (e *env) asLeftByRelease030(host string) {
	e.t.Helper()
	edit(e, "c-brokers-0", func(cm *corev1.ConfigMap) { delete(cm.Annotations, apiv1.AnnotationAddressTypes) })
	e.kafka.Start(0, "4.3.1", strings.ReplaceAll(e.mustConfigMap("c-brokers-0")[brokerpod.KeyServerConfig], brokerconfig.NodePlaceholder(""), host))
	e.restartOperator()
}

// wantOnlyAdviceToRestart checks that broker 0 keeps running until a user follows the warning, and then advertises a host.
func (e *env) wantOnlyAdviceToRestart(host string) {
	e.t.Helper()
	e.noRestartWithin(time.Hour)
	e.settled()
	e.wantWarning(plan.ReasonAddressOutdated, host, "kubectl annotate pod c-brokers-0 -n kafka strimzi.io/manual-rolling-update=true")
	e.requestRestart("c-brokers-0")
	e.wantRestartsAfterTwoMinutes(1)
	e.wantHost("c-brokers-0", host)
}

func TestBrokerIsRestartedOnceItsNewExternalAddressIsStableForTwoMinutes(t *testing.T) {
	t.Parallel()
	forEachExternalType(t, func(t *testing.T, e exposed) {
		e.setAddress("192.0.2.2")
		e.noRestartWithin(time.Minute)
		e.wantWarning(plan.ReasonAddressOutdated, "broker 0 advertises 192.0.2.1:", "instead of 192.0.2.2:", "Sluice restarts a broker when")
		e.wantHost("c-brokers-0", "192.0.2.1") // also if its container restarts
		if e.isReady() || e.last.RequeueAfter != pollInterval {
			t.Errorf("it is checked again after %s:\n%s", e.last.RequeueAfter, e.describe())
		}
		e.restartOperator()
		e.noRestartWithin(time.Minute)
		e.wantRestartsAfterTwoMinutes(1)
		e.wantHost("c-brokers-0", "192.0.2.2")
		if !slices.ContainsFunc(e.events, func(text string) bool { return strings.Contains(text, "Restarting node 0: it advertises 192.0.2.1:") }) {
			t.Errorf("the Events are %q", e.events)
		}
	})
}

func TestRestartForANewAdvertisedAddressWaitsWhileAnotherBrokerIsDown(t *testing.T) {
	t.Parallel()
	e := expose(t, apiv1.ListenerNodePort, 2)
	e.spread(2)
	e.kill(1, "c-brokers-1")
	e.setAddress("192.0.2.2")
	e.noRestartWithin(time.Hour)
	e.wantWarning(plan.ReasonRestartWaits, "node 0 waits for node 1")
	e.start(e.podOf("c-brokers-1"), 1)
	e.beforeWrite = func(write string) error {
		if strings.HasPrefix(write, "delete Pod") && slices.ContainsFunc(e.podNames(), func(name string) bool { return !isReady(e.podOf(name)) }) {
			t.Errorf("%s while another pod is not ready", write)
		}
		return nil
	}
	e.wantRestartsAfterTwoMinutes(2)
	e.wantHost("c-brokers-1", "192.0.2.2")
}

func TestBrokerIsNotRestartedWhenItsExternalAddressesFlapOrDisappear(t *testing.T) {
	t.Parallel()
	forEachExternalType(t, func(_ *testing.T, e exposed) {
		for _, ips := range [][]string{{"192.0.2.2"}, {"192.0.2.1"}, {"192.0.2.2"}, {"192.0.2.3"}, nil, {"192.0.2.3"}} {
			e.setAddress(ips...)
			e.noRestartWithin(90 * time.Second)
		}
		for _, ips := range [][]string{nil, {"192.0.2.2", "192.0.2.1"}} {
			e.setAddress(ips...)
			e.noRestartWithin(time.Hour)
		}
		e.wantRestartsAfterTwoMinutes(0)
		e.wantHost("c-brokers-0", "192.0.2.1")
	})
}

func TestBrokerThatIsDownIsNotRestartedWhenItsExternalAddressChanges(t *testing.T) {
	t.Parallel()
	forEachExternalType(t, func(_ *testing.T, e exposed) {
		e.kill(0, "c-brokers-0")
		e.setAddress("192.0.2.2")
		e.noRestartWithin(time.Hour)
		e.start(e.podOf("c-brokers-0"), 0)
		e.wantRestartsAfterTwoMinutes(1)
	})
}

func TestPodRecreatedDuringAnExternalAddressChangeAdvertisesTheNewAddress(t *testing.T) {
	t.Parallel()
	forEachExternalType(t, func(_ *testing.T, e exposed) {
		e.setAddress("192.0.2.2")
		e.lose("c-brokers-0")
		e.turns(2)
		e.clock.Step(2 * time.Minute)
		e.converge()
		e.wantHost("c-brokers-0", "192.0.2.2")
	})
}

func TestKubernetesNodeLosingItsExternalIPCausesAWarningButNoBrokerRestart(t *testing.T) {
	t.Parallel()
	e := expose(t, apiv1.ListenerNodePort, 1)
	e.setNodeAddresses(append(internalIPs("192.0.2.1"), corev1.NodeAddress{Type: corev1.NodeExternalIP, Address: "198.51.100.1"})...)
	e.wantRestartsAfterTwoMinutes(1)
	e.wantHost("c-brokers-0", "198.51.100.1")
	e.setAddress("192.0.2.1")
	e.wantOnlyAdviceToRestart("192.0.2.1")
}

func TestUpgradedSluiceWarnsInsteadOfRestartingIfAnAdvertisedAddressWasAlreadyStale(t *testing.T) {
	t.Parallel()
	forEachExternalType(t, func(_ *testing.T, e exposed) {
		e.asLeftByRelease030("192.0.2.1")
		e.setAddress("192.0.2.2")
		e.wantOnlyAdviceToRestart("192.0.2.2")
	})
}

func TestBrokerAdvertisingAnOldAddressIsReportedEvenIfItsConfigMapIsCurrent(t *testing.T) {
	t.Parallel()
	e := expose(t, apiv1.ListenerNodePort, 1)
	e.asLeftByRelease030("192.0.2.9")
	e.wantOnlyAdviceToRestart("192.0.2.1")
}

func TestBrokerIsRestartedIfItsExternalAddressChangesAfterSluiceIsUpgraded(t *testing.T) {
	t.Parallel()
	forEachExternalType(t, func(_ *testing.T, e exposed) {
		e.asLeftByRelease030("192.0.2.1")
		e.wantRestartsAfterTwoMinutes(0)
		e.setAddress("192.0.2.2")
		e.wantRestartsAfterTwoMinutes(1)
	})
}

func TestBrokerRestartedForASpecChangeAdvertisesItsNewAddressAtOnce(t *testing.T) {
	t.Parallel()
	forEachExternalType(t, func(t *testing.T, e exposed) {
		e.setAddress("192.0.2.2")
		edit(e.env, "brokers", func(p *apiv1.KafkaNodePool) { p.Spec.Resources = rawJSON(`{"requests": {"cpu": "1"}}`) })
		start := e.clock.Now()
		if restarts := e.converge(); restarts != 1 || e.clock.Since(start) >= 2*time.Minute {
			t.Errorf("%d restarts in %s", restarts, e.clock.Since(start))
		}
		e.wantHost("c-brokers-0", "192.0.2.2")
	})
}

func TestAnIPv6NodePortAdvertisesAnIPv6Address(t *testing.T) {
	t.Parallel()
	e := startedCluster(t, newKafka(), 1, 1)
	e.setNodeAddresses(internalIPs("192.0.2.1", "2001:db8::1")...)
	e.addListener(apiv1.ListenerNodePort, `{"ipFamilyPolicy": "SingleStack", "ipFamilies": ["IPv6"], `+fixedNodePorts+"}")
	e.converge()
	e.wantHost("c-brokers-0", "2001:db8::1")
	if got := e.kafkaResource().Status.Listeners[1].BootstrapServers; got != "[2001:db8::1]:32100" {
		t.Errorf("the status has %s", got)
	}
}

func TestAdvertisedAddressOfTheWrongIPFamilyCausesAWarningButNoRestart(t *testing.T) {
	t.Parallel()
	e := expose(t, apiv1.ListenerNodePort, 1)
	// The API server fills in the cluster's own family.
	edit(e.env, "c-brokers-out-0", func(s *corev1.Service) { s.Spec.IPFamilies = []corev1.IPFamily{corev1.IPv6Protocol} })
	e.noRestartWithin(time.Hour)
	e.wantWarning(plan.ReasonAddressOutdated, "broker 0 advertises 192.0.2.1:32000, but its node port is served only over IPv6")
	e.asLeftByRelease030("192.0.2.1")
	e.setAddress("192.0.2.1", "2001:db8::1")
	e.wantOnlyAdviceToRestart("2001:db8::1")
}

func TestBrokersThatShareAnAddressAreReportedUntilEachHasItsOwn(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ kind, shared, address, fixedKind, fixed string }{
		"load balancers with one IP address": {
			kind: apiv1.ListenerLoadBalancer, shared: `{}`, address: "198.51.100.7:9095",
			fixedKind: apiv1.ListenerNodePort, fixed: "{" + fixedNodePorts + "}",
		},
		"a host template without the ID": {
			kind: apiv1.ListenerInternal, shared: `{"advertisedHostTemplate": "Kafka.example.com"}`, address: "kafka.example.com:9095",
			fixedKind: apiv1.ListenerInternal, fixed: `{"advertisedHostTemplate": "kafka-{nodeId}.example.com"}`,
		},
		"one advertised port on one Kubernetes node": {
			kind: apiv1.ListenerNodePort, shared: `{"advertisedPortTemplate": "443", ` + fixedNodePorts + "}", address: "192.0.2.1:443",
			fixedKind: apiv1.ListenerNodePort, fixed: `{"advertisedPortTemplate": "443 + {nodeId}", ` + fixedNodePorts + "}",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := startedCluster(t, newKafka(), 1, 2)
			e.setNodeAddresses(internalIPs("192.0.2.1")...)
			e.addListener(c.kind, c.shared)
			e.turns(1)
			if c.kind == apiv1.ListenerLoadBalancer {
				for _, service := range []string{"c-brokers-out-0", "c-brokers-out-1", "c-kafka-out-bootstrap"} {
					e.setLoadBalancerIPs(service, "198.51.100.7")
				}
			}
			e.converge()
			e.wantWarning(plan.ReasonAddressShared, fmt.Sprintf("brokers 0, 1 advertise %s,", c.address), "{nodeId}", "nodeport")
			edit(e, "c", func(k *apiv1.Kafka) {
				k.Spec.Kafka.Listeners[1].Type, k.Spec.Kafka.Listeners[1].Configuration = c.fixedKind, rawJSON(c.fixed)
			})
			if e.converge(); e.warnsOf(plan.ReasonAddressShared)() {
				t.Errorf("after the advice:\n%s", e.describe())
			}
		})
	}
}

func TestBrokersStartWithoutLoadBalancerAddressesIfAdvertisedHostTemplateIsSet(t *testing.T) {
	t.Parallel()
	e := startedCluster(t, newKafka(), 1, 1)
	configure := func(text string) {
		edit(e, "c", func(k *apiv1.Kafka) { k.Spec.Kafka.Listeners[1].Configuration = rawJSON(text) })
	}
	e.addListener(apiv1.ListenerLoadBalancer, `{}`)
	e.scale("brokers", 2)
	e.turns(2)
	e.wantWarning(plan.ReasonAddressPending, "wait for each other", "set advertisedHostTemplate of listener out")

	configure(`{"advertisedHostTemplate": "kafka-{nodeId}.example.com"}`)
	e.until("the Services have endpoints", func() bool {
		pods := e.brokerPods()
		return len(pods) == 2 && !slices.ContainsFunc(pods, func(name string) bool {
			return !brokerpod.HasLabelForAnyListener(e.podOf(name).Labels) || !isReady(e.podOf(name))
		})
	})
	e.provision("c-brokers-out-0", "c-brokers-out-1", "c-kafka-out-bootstrap")
	e.converge()
	configure(`{}`)
	e.wantRestartsAfterTwoMinutes(2)
	e.wantHost("c-brokers-1", "c-brokers-out-1.example.com")

	e.setLoadBalancerIPs("c-brokers-out-1")
	e.turns(1)
	if message, _ := e.condition(apiv1.ConditionWarning, plan.ReasonAddressPending); message != "broker 1 waits for the address of Service c-brokers-out-1" {
		t.Errorf("for a Service with endpoints, the warning is %q", message)
	}
}
