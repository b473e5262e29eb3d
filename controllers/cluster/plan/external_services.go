package plan

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file creates, updates and deletes the Services through which clients outside of Kubernetes reach the brokers.

// externalServiceChanges returns the changes to the external Services. Deletions come first, because they may free a node
// port. A broker that is being removed keeps its Services until its pod is gone.
func (p *Plan) externalServiceChanges(s *State) (changes []Change, _ error) {
	var brokers []brokerpod.Input
	podsExceptDesiredBrokers, unused := maps.Clone(s.Pods), maps.Clone(s.Services)
	for _, n := range p.Nodes {
		if n.Broker {
			brokers = append(brokers, n.input)
			delete(podsExceptDesiredBrokers, n.Pod)
		}
	}
	// If a listener and a Service template set the same annotation or label, the template's value is normally used. The last
	// argument names the listeners whose own value is used instead.
	services, err := brokerpod.ExternalServices(p.kafka, brokers, p.serviceDecisions.listenersOverridingTemplate...)
	if err != nil {
		return nil, err
	}
	for _, desired := range services {
		delete(unused, desired.Name)
		p.recordPublishedHosts(s, desired)
	}
	for _, name := range slices.Sorted(maps.Keys(unused)) {
		service := unused[name]
		// A broker that is being removed, or is losing the broker role, is not a desired broker, but its pod may still serve
		// clients. Such a pod has a label for each external listener, such as sluice.dev/listener-9094. Only external Services
		// select pods by such a label, so the check of the selector keeps the internal Services from being deleted.
		pod := podsExceptDesiredBrokers[service.Labels[apiv1.LabelPodName]]
		inUse := pod != nil && brokerpod.HasLabelForAnyListener(pod.Labels)
		if brokerpod.HasLabelForAnyListener(service.Spec.Selector) && service.DeletionTimestamp == nil && !inUse {
			changes = append(changes, Change{Verb: Remove, Object: service, Reason: "its broker or its listener was removed"})
		}
	}
	for _, desired := range services {
		apply, err := p.serviceChange(s, desired)
		if err != nil {
			return nil, err
		}
		changes = append(changes, apply...)
	}
	return changes, nil
}

// serviceChange returns the change that applies an external Service, unless the Service is up to date, or is withheld because
// it might expose a broker more than the user intended.
func (p *Plan) serviceChange(s *State, desired *corev1.Service) (changes []Change, _ error) {
	if slices.Contains(p.serviceDecisions.withheld, desired.Name) {
		return nil, nil
	}
	// Record on the Service that the template's annotations and labels take precedence over those of the listener.
	if p.serviceDecisions.templateOverridesListener[desired.Name] {
		metav1.SetMetaDataAnnotation(&desired.ObjectMeta, apiv1.AnnotationPrecedence, precedenceTemplate)
	}
	existing := s.Services[desired.Name]
	err := appendApply(&changes, desired, liveObject(s.Services, desired.Name))
	if err != nil || len(changes) == 0 || !isLoadBalancer(existing) || desired.Spec.Type != corev1.ServiceTypeLoadBalancer {
		return changes, err
	}
	// At this point, the Service is an existing load balancer that needs an update. Copy two things from it: its class, which
	// is immutable, and, if its broker is being removed, the annotations that may keep it private.
	//
	// They are copied only after the comparison above, so that they never cause an apply by themselves. Somebody else may have
	// set them, as the AWS Load Balancer Controller does with the class of new Services.
	desired.Spec.LoadBalancerClass = existing.Spec.LoadBalancerClass
	for _, key := range p.serviceDecisions.keptAnnotations[desired.Name] {
		if value, has := existing.Annotations[key]; has {
			metav1.SetMetaDataAnnotation(&desired.ObjectMeta, key, value)
		}
	}
	changes = nil
	err = appendApply(&changes, desired, existing)
	return changes, err
}

// isLoadBalancer reports whether a Service, which may be nil, is a load balancer that is not being deleted.
func isLoadBalancer(service *corev1.Service) bool {
	return service != nil && service.DeletionTimestamp == nil && service.Spec.Type == corev1.ServiceTypeLoadBalancer
}

// warnAboutLoadBalancerClass warns about the Services whose loadBalancerClass differs from the class in their listener.
// Kubernetes refuses to change that field.
func (p *Plan) warnAboutLoadBalancerClass(s *State, l apiv1.KafkaListener, services []string) {
	class := brokerconfig.ConfigurationOf(l).Class
	if class == nil || l.Type != apiv1.ListenerLoadBalancer {
		return
	}
	mismatched := slices.DeleteFunc(slices.Clone(services), func(name string) bool {
		return !isLoadBalancer(s.Services[name]) || ptr.Equal(s.Services[name].Spec.LoadBalancerClass, class)
	})
	if len(mismatched) > 0 {
		p.warn(apiv1.ReasonLoadBalancerClassNotChanged, "listener %s: Kubernetes cannot change the class of a load balancer to %s. Restore the previous class, "+
			"or have the load balancers created again, which changes their addresses and cuts off their clients: %s",
			l.Name, *class, words.Kubectl("delete", "service", mismatched, s.Kafka.Namespace))
	}
}

// maxPublishedHosts limits how many earlier bootstrap hosts are kept in the certificates, which would otherwise grow forever in
// a cluster whose Kubernetes nodes are replaced often.
const maxPublishedHosts = 50

// publishedHosts returns the bootstrap hosts that the Kafka's status has shown for a node port listener, the latest first.
// Clients may have copied these hosts, so they stay in the certificates. They keep working, because a node port forwards
// connections even on a Kubernetes node that has stopped running a broker.
func (s *State) publishedHosts(l apiv1.KafkaListener) []string {
	service := s.Services[brokerpod.ExternalBootstrapName(s.Kafka.Name, l)]
	if service == nil || l.Type != apiv1.ListenerNodePort {
		return nil
	}
	hosts := strings.Fields(service.Annotations[apiv1.AnnotationPublishedHosts])
	return hosts[:min(len(hosts), maxPublishedHosts)]
}

// recordPublishedHosts adds the current bootstrap hosts to the annotation that publishedHosts reads, if service is the
// bootstrap Service of a node port listener. It adds a host only once the certificates cover it, so that a host that the issuer
// refuses is not kept.
func (p *Plan) recordPublishedHosts(s *State, service *corev1.Service) {
	for _, l := range brokerconfig.Listeners(p.kafka) {
		if l.Type != apiv1.ListenerNodePort || service.Name != brokerpod.ExternalBootstrapName(p.kafka.Name, l) {
			continue
		}
		var hosts []string
		// While a broker restarts and its address is unknown, the addresses for the Kafka's status include earlier addresses,
		// which may date from when the listener had another type. Record only the current addresses.
		current := p.currentBootstrapAddresses(s, l)
		for _, a := range p.bootstrapAddressesForStatus[l.Name] {
			// If nothing waits for an address or a certificate, the certificates cover all bootstrap hosts.
			if len(p.addressAndCertificateWaits) == 0 && slices.Contains(current, a) {
				hosts = append(hosts, a.Host)
			}
		}
		hosts = append(hosts, slices.DeleteFunc(s.publishedHosts(l), func(host string) bool { return slices.Contains(hosts, host) })...)
		metav1.SetMetaDataAnnotation(&service.ObjectMeta, apiv1.AnnotationPublishedHosts, strings.Join(hosts[:min(len(hosts), maxPublishedHosts)], " "))
	}
}
