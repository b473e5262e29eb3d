package cluster

import (
	"errors"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/test/stored"
)

const (
	internalKey = "service.beta.kubernetes.io/azure-load-balancer-internal"
	// privately is the part of an entry that makes its load balancer internal.
	privately = `"annotations": {"` + internalKey + `": "true"}`

	loadBalancerHeld = "LoadBalancerHeld"
)

// withLoadBalancers is a cluster of one controller and two brokers whose listener "out" is open.
func withLoadBalancers(t *testing.T, kafka *apiv1.Kafka, configuration string) *env {
	t.Helper()
	e := startedCluster(t, kafka, 1, 2)
	e.addListener(apiv1.ListenerLoadBalancer, configuration)
	e.provisionWhenCreated("c-brokers-out-0", "c-brokers-out-1", "c-kafka-out-bootstrap")
	e.converge()
	return e
}

// withPrivateEntries has an annotation for the bootstrap, and for each of the two brokers.
func withPrivateEntries(t *testing.T, kafka *apiv1.Kafka) *env {
	t.Helper()
	return withLoadBalancers(t, kafka, privateEntries(""))
}

func privateEntries(more string) string {
	return `{"bootstrap": {` + privately + `}, "brokers": [{"broker": 0, ` + privately + `}, {"broker": 1, ` + privately + `}` + more + `]}`
}

func (e *env) configureListener(configuration string) {
	edit(e, "c", func(k *apiv1.Kafka) { k.Spec.Kafka.Listeners[1].Configuration = rawJSON(configuration) })
}

func (e *env) provisionWhenCreated(services ...string) {
	e.t.Helper()
	e.until("the Services exist", func() bool { return !slices.ContainsFunc(services, e.lacksService) })
	e.provision(services...)
}

func (e *env) lacksService(name string) bool { return get[corev1.Service](e, name) == nil }

func (e *env) deleteServices(names ...string) {
	for _, name := range names {
		e.must(e.store.Delete(e.byKubelet(), get[corev1.Service](e, name)))
	}
}

// wantHeld waits for the warning, and checks that the Services are not created and that the cluster is not ready.
func (e *env) wantHeld(message string, services ...string) {
	e.t.Helper()
	e.until("the Services are held back", e.warnsOf(loadBalancerHeld))
	e.turns(1)
	e.wantWarning(loadBalancerHeld, message)
	if e.isReady() || slices.ContainsFunc(services, func(name string) bool { return !e.lacksService(name) }) {
		e.t.Fatalf("one of %v exists, or the cluster is ready:\n%s", services, e.describe())
	}
}

func (e *env) wantAnnotation(key, want string, services ...string) {
	e.t.Helper()
	for _, name := range services {
		if got := get[corev1.Service](e, name).Annotations[key]; got != want {
			e.t.Errorf("Service %s has %s: %q, want %q", name, key, got, want)
		}
	}
}

func TestNewBrokerGetsNoLoadBalancerThatMightBePublicByMistake(t *testing.T) {
	t.Parallel()
	e := withPrivateEntries(t, newKafka())
	e.scale("brokers", 4)
	e.wantHeld("brokers 2, 3, because it might be public without the annotation "+internalKey, "c-brokers-out-2", "c-brokers-out-3")
	if writes := e.takeWrites(); len(e.brokerPods()) != 2 || e.warnsOf(plan.ReasonAddressPending)() || slices.ContainsFunc(writes, func(w string) bool { return strings.Contains(w, " Service ") }) {
		t.Errorf("the writes are %q:\n%s", writes, e.describe())
	}
	e.clock.Step(faultDelay)
	e.until("the wait is a fault", func() bool {
		_, found := e.condition(apiv1.ConditionNotReady, plan.ReasonPodsNotReady)
		return found
	})
	if message, _ := e.condition(apiv1.ConditionWarning, autorebalance.ReasonAwaitsBrokers); !strings.HasSuffix(message, "See the other warnings") {
		t.Errorf("the rebalance says: %s", message)
	}

	e.configureListener(privateEntries(`, {"broker": 2, ` + privately + `}, {"broker": 3, "annotations": {"` + internalKey + `": "false"}}`))
	e.provisionWhenCreated("c-brokers-out-2", "c-brokers-out-3")
	e.movingUntil("the cluster is ready", e.isReady)
	e.wantAnnotation(internalKey, "true", "c-brokers-out-2")
	e.wantAnnotation(internalKey, "false", "c-brokers-out-3")
	if len(e.brokerPods()) != 4 || e.warnsOf(loadBalancerHeld)() {
		t.Errorf("the scale-up did not go on:\n%s", e.describe())
	}
}

func TestNewPoolGetsNoLoadBalancerIfItsTemplateMightMakeOnePublic(t *testing.T) {
	t.Parallel()
	kafka := newKafka()
	kafka.Spec.Kafka.Template = &apiv1.KafkaTemplate{PerPodService: rawJSON(`{"metadata": {` + privately + `}}`)}
	e := withLoadBalancers(t, kafka, `{"advertisedHostTemplate": "b{nodeId}.example.com"}`)
	pool := newPool("more", 1, apiv1.RoleBroker)
	pool.Spec.Template = &apiv1.KafkaTemplate{PerPodService: rawJSON(`{"metadata": {"labels": {"team": "a"}}}`)}
	e.must(e.store.Create(e.byKubelet(), pool))
	e.wantHeld("broker 2", "c-more-out-2")
	if get[corev1.Pod](e, "c-more-2") != nil {
		t.Error("the broker runs, although no client could reach the address that it advertises")
	}
	e.scale("more", 0)
	e.until("the scale-up is undone", func() bool { return e.isReady() && !e.warnsOf(loadBalancerHeld)() })
	if slices.Contains(e.takeWrites(), "apply Service c-more-out-2") {
		t.Error("the load balancer was created during the scale-down")
	}
}

func TestUpgradesAndScaleDownsProceedWhileOneBrokerLacksItsLoadBalancer(t *testing.T) {
	t.Parallel()
	kafka := newKafka()
	kafka.Spec.Kafka.Version = "4.2.1"
	e := withPrivateEntries(t, kafka)
	e.kafka.Place("orders", 0, 1)
	e.must(e.store.Create(e.byKubelet(), newPool("more", 1, apiv1.RoleBroker)))
	e.wantHeld("broker 2", "c-more-out-2")

	edit(e, "c", func(k *apiv1.Kafka) {
		k.Spec.Kafka.Version = "4.3.1"
		k.Spec.Kafka.Listeners = append(k.Spec.Kafka.Listeners, apiv1.KafkaListener{Name: "second", Port: 9096, Type: apiv1.ListenerLoadBalancer})
	})
	e.provisionWhenCreated("c-brokers-second-0", "c-brokers-second-1", "c-more-second-2", "c-kafka-second-bootstrap")
	e.scale("brokers", 1)
	e.movingUntil("the broker is emptied and removed", func() bool { return len(e.brokerPods()) == 1 })
	e.until("the upgrade is complete", func() bool { return e.kafkaResource().Status.KafkaMetadataVersion == "4.3-IV0" })
	if got := e.advertisedBy("c-brokers-0"); !strings.Contains(got, "SECOND-9096") {
		t.Errorf("the broker advertises %s", got)
	}
	e.wantHeld("broker 2", "c-more-out-2")
	if got := e.autoRebalance(); !slices.Equal(got.BrokersOf(apiv1.ModeAddBrokers), []int64{2}) {
		t.Errorf("the new broker would not be filled later: %+v", got)
	}
}

func TestMissingLoadBalancerDoesNotCauseABrokerRestart(t *testing.T) {
	t.Parallel()
	const onlyFirst = `{"brokers": [{"broker": 0, ` + privately + `}]}`
	for name, prepare := range map[string]func(*testing.T) *env{
		"its Service is deleted": func(t *testing.T) *env {
			e := withPrivateEntries(t, newKafka())
			e.configureListener(onlyFirst)
			e.converge()
			e.wantAnnotation(internalKey, "", "c-brokers-out-1")
			e.deleteServices("c-brokers-out-1")
			return e
		},
		"the listener is new": func(t *testing.T) *env {
			e := startedCluster(t, newKafka(), 1, 2)
			e.addListener(apiv1.ListenerLoadBalancer, onlyFirst)
			e.provisionWhenCreated("c-brokers-out-0", "c-kafka-out-bootstrap")
			return e
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := prepare(t)
			pod, advertised := e.podOf("c-brokers-1").UID, e.advertisedBy("c-brokers-1")
			e.until("only the Service is missing", func() bool {
				_, found := e.unready(loadBalancerHeld)
				return found && strings.Contains(e.advertisedBy("c-brokers-0"), "OUT-9095")
			})
			e.wantHeld("broker 1", "c-brokers-out-1")
			e.quiet()
			if e.podOf("c-brokers-1").UID != pod {
				t.Error("the broker was restarted")
			}
			edit(e, "brokers", func(p *apiv1.KafkaNodePool) {
				p.Spec.Template = &apiv1.KafkaTemplate{Pod: &apiv1.PodTemplate{PriorityClassName: "high"}}
			})
			e.until("the broker has the change", func() bool {
				pod := get[corev1.Pod](e, "c-brokers-1")
				return pod != nil && pod.Spec.PriorityClassName == "high"
			})
			if got := e.advertisedBy("c-brokers-1"); got != advertised {
				t.Errorf("the broker advertises %s, want %s", got, advertised)
			}
		})
	}
}

func TestNodePortDoesNotBecomeALoadBalancerThatMightBePublicByMistake(t *testing.T) {
	t.Parallel()
	e := startedCluster(t, newKafka(), 1, 2)
	e.addListener(apiv1.ListenerNodePort, `{"brokers": [{"broker": 0, `+privately+`}]}`)
	e.until("the Service exists", func() bool { return !e.lacksService("c-brokers-out-1") })
	edit(e, "c", func(k *apiv1.Kafka) { k.Spec.Kafka.Listeners[1].Type = apiv1.ListenerLoadBalancer })
	e.wantHeld("broker 1")
	if got := get[corev1.Service](e, "c-brokers-out-1").Spec.Type; got != corev1.ServiceTypeNodePort {
		t.Errorf("the Service has the type %s", got)
	}
}

func TestLoadBalancerKeepsItsAnnotationsWhileItsBrokerIsBeingScaledDown(t *testing.T) {
	t.Parallel()
	e := withPrivateEntries(t, newKafka())
	e.kafka.Place("orders", 0, 1)
	e.scale("brokers", 1)
	e.configureListener(`{"loadBalancerSourceRanges": ["10.0.0.0/8"], "brokers": [{"broker": 0, ` + privately + `}]}`)
	e.until("the change is applied", func() bool { return len(get[corev1.Service](e, "c-brokers-out-1").Spec.LoadBalancerSourceRanges) == 1 })
	e.wantAnnotation(internalKey, "true", "c-brokers-out-1")
	e.movingUntil("the Service is gone", func() bool { return e.lacksService("c-brokers-out-1") })
}

func TestListenerConfigurationForAnUnknownBrokerIDCausesAWarning(t *testing.T) {
	t.Parallel()
	e := withLoadBalancers(t, newKafka(), privateEntries(`, {"broker": 100, `+privately+`}, {"broker": 1, "nodePort": 32000}`))
	e.wantWarning("ListenerEntryUnused", "lists ID 100, which no broker has", "several entries for broker 1")
}

const schemeKey = "example.com/scheme"

// releasedLoadBalancers continues a cluster of release 0.3.0. Its listener "out" sets the scheme to internal, and its
// templates set it to public.
func releasedLoadBalancers(t *testing.T) *env {
	t.Helper()
	const file = "load-balancer-cluster.jsonl"
	e := startedCluster(t, newKafka(), 1, 2)
	edit(e, "c", func(k *apiv1.Kafka) { k.Spec = stored.Objects[apiv1.Kafka](t, stored.Fourth, file)[0].Spec })
	for _, s := range stored.Objects[corev1.Service](t, stored.Fourth, file) {
		status := s.Status
		if s.ResourceVersion = ""; s.Spec.Type == corev1.ServiceTypeLoadBalancer {
			e.must(e.store.Create(e.byKubelet(), s, client.FieldOwner(apiv1.FieldManager)))
			s.Status = status
			e.must(e.store.Status().Update(e.byKubelet(), s))
		}
	}
	e.converge()
	return e
}

func TestNewServicesResolveConflictingAnnotationsTheSameWayAsExistingServices(t *testing.T) {
	t.Parallel()
	for winner, tc := range map[string]struct {
		cluster func(*testing.T) *env
		scheme  string
	}{
		"listener": {releasedLoadBalancers, "internal"},
		"template": {func(t *testing.T) *env {
			kafka := stored.Objects[apiv1.Kafka](t, stored.Fourth, "load-balancer-cluster.jsonl")[0]
			withTemplates := newKafka()
			withTemplates.Spec.Kafka.Template = kafka.Spec.Kafka.Template
			return withLoadBalancers(t, withTemplates, string(kafka.Spec.Kafka.Listeners[1].Configuration.Raw))
		}, "public"},
	} {
		t.Run("the "+winner+" wins", func(t *testing.T) {
			t.Parallel()
			e := tc.cluster(t)
			e.wantWarning("ServiceTemplateConflict", "annotation "+schemeKey+" in template.perPodService", "the value of the "+winner)
			services := []string{"c-kafka-out-bootstrap", "c-brokers-out-0", "c-brokers-out-1", "c-brokers-out-2"}
			wantScheme := func() {
				t.Helper()
				e.restartOperator()
				e.turns(1)
				e.provisionWhenCreated(services...)
				e.wantAnnotation(schemeKey, tc.scheme, services...)
				if got := get[corev1.Service](e, services[3]).Labels["example.com/pool"]; got != tc.scheme {
					t.Errorf("the label is %q, want %q", got, tc.scheme)
				}
			}
			e.scale("brokers", 3)
			wantScheme()
			e.deleteServices(services...)
			wantScheme()
			e.deleteServices("c-kafka-brokers")
			wantScheme()

			e.deleteServices(append(services, "c-kafka-brokers")...)
			e.wantHeld("it is unknown which value they had", services...)
			edit(e, "c", func(k *apiv1.Kafka) { k.Spec.Kafka.Template = nil })
			e.provisionWhenCreated(services...)
			e.wantAnnotation(schemeKey, "internal", services...)
		})
	}
}

func TestServiceTemplateWinsOverListenerAnnotationsOnlyForNewListeners(t *testing.T) {
	t.Parallel()
	e := releasedLoadBalancers(t)
	edit(e, "c", func(k *apiv1.Kafka) {
		added := k.Spec.Kafka.Listeners[1]
		added.Name, added.Port = "added", 9097
		k.Spec.Kafka.Listeners[1].Name = "renamed"
		k.Spec.Kafka.Listeners = append(k.Spec.Kafka.Listeners, added)
	})
	e.provisionWhenCreated("c-brokers-added-0", "c-brokers-renamed-0")
	e.wantAnnotation(schemeKey, "public", "c-brokers-added-0", "c-kafka-added-bootstrap")
	e.wantAnnotation(schemeKey, "internal", "c-brokers-renamed-0", "c-kafka-renamed-bootstrap")
}

// With an advertised host, the brokers open the listener while Strimzi's Services still have the names.
func TestServiceTemplateOverridesListenerAnnotationsAfterATakeoverFromStrimzi(t *testing.T) {
	t.Parallel()
	kafka := newKafka()
	kafka.Spec.Kafka.Template = &apiv1.KafkaTemplate{PerPodService: rawJSON(`{"metadata": {"annotations": {"` + schemeKey + `": "internal"}}}`)}
	e := startedCluster(t, kafka, 1, 1)
	strimzis := &corev1.Service{}
	strimzis.Namespace, strimzis.Name, strimzis.Labels = theKey.Namespace, "c-brokers-out-0", map[string]string{apiv1.LabelCluster: "c"}
	asStrimzi(strimzis, "brokers")
	e.must(e.store.Create(e.byKubelet(), strimzis))
	e.addListener(apiv1.ListenerLoadBalancer, `{"createBootstrapService": false, "advertisedHostTemplate": "b{nodeId}.example.com",
		"perBrokerAnnotationsTemplate": {"`+schemeKey+`": "public"}}`)
	e.until("the broker has opened the listener", func() bool {
		return e.warnsOf(plan.ReasonNameTaken)() && strings.Contains(e.advertisedBy("c-brokers-0"), "OUT-9095")
	})
	e.deleteServices(strimzis.Name)
	e.provisionWhenCreated(strimzis.Name)
	e.wantAnnotation(schemeKey, "internal", strimzis.Name)
}

func TestChangedLoadBalancerClassIsReportedWhileOtherServiceChangesAreApplied(t *testing.T) {
	t.Parallel()
	e := withLoadBalancers(t, newKafka(), `{"class": "example.com/old"}`)
	e.configureListener(`{"class": "example.com/new", "loadBalancerSourceRanges": ["10.0.0.0/8"]}`)
	e.converge()
	e.wantWarning(apiv1.ReasonLoadBalancerClassNotChanged, "kubectl delete service c-kafka-out-bootstrap c-brokers-out-0 c-brokers-out-1 -n kafka")
	if s := get[corev1.Service](e, "c-brokers-out-0").Spec; *s.LoadBalancerClass != "example.com/old" || len(s.LoadBalancerSourceRanges) != 1 {
		t.Errorf("the Service is %+v", s)
	}
}

func TestServiceKeepsALoadBalancerClassAddedByAWebhook(t *testing.T) {
	t.Parallel()
	e := withLoadBalancers(t, newKafka(), `{}`)
	edit(e, "c-brokers-out-0", func(s *corev1.Service) { s.Spec.LoadBalancerClass = new("service.k8s.aws/nlb") })
	e.settled()
	if e.warnsOf(apiv1.ReasonLoadBalancerClassNotChanged)() {
		t.Error(e.describe())
	}
}

func TestNewSourceRangesAreAppliedAlthoughAnotherServiceFieldIsRefused(t *testing.T) {
	t.Parallel()
	e := withLoadBalancers(t, newKafka(), `{}`)
	e.configureListener(`{"loadBalancerSourceRanges": ["10.0.0.0/8"], "bootstrap": {"nodePort": 80}}`)
	refusal := apierrors.NewBadRequest("provided port is not in the valid range")
	e.beforeWrite = func(write string) error {
		if write != "apply Service c-kafka-out-bootstrap" {
			return nil
		}
		e.beforeWrite = nil
		return refusal
	}
	if err := e.turn(); !errors.Is(err, refusal) {
		t.Errorf("the refusal is not reported: %v", err)
	}
	if s := get[corev1.Service](e, "c-kafka-out-bootstrap").Spec; s.Ports[0].NodePort != 0 || len(s.LoadBalancerSourceRanges) != 1 {
		t.Errorf("the Service is %+v", s)
	}
	e.configureListener(`{}`)
	e.converge()
	if s := get[corev1.Service](e, "c-kafka-out-bootstrap").Spec; len(s.LoadBalancerSourceRanges) > 0 {
		t.Errorf("after the change was reverted, the Service is %+v", s)
	}
}
