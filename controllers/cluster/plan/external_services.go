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

// externalServiceChanges returns the changes to the external Services. Deletions come first, because they may free a node
// port. A broker that is being removed keeps its Services until its pod is gone.
func (p *Plan) externalServiceChanges(s *State) (changes []Change, _ error) {
	var brokers []brokerpod.Input
	leaving, unused := maps.Clone(s.Pods), maps.Clone(s.Services)
	for _, m := range p.Nodes {
		if m.Broker {
			brokers = append(brokers, m.input)
			delete(leaving, m.Pod)
		}
	}
	services, err := brokerpod.ExternalServices(p.kafka, brokers, p.services.listenerFirst...)
	if err != nil {
		return nil, err
	}
	for _, desired := range services {
		delete(unused, desired.Name)
		p.recordPublishedHosts(s, desired)
	}
	for _, name := range slices.Sorted(maps.Keys(unused)) {
		service := unused[name]
		pod := leaving[service.Labels[apiv1.LabelPodName]]
		inUse := pod != nil && brokerpod.HasListenerLabel(pod.Labels)
		if brokerpod.HasListenerLabel(service.Spec.Selector) && service.DeletionTimestamp == nil && !inUse {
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

// serviceChange returns the change that applies an external Service, unless the Service is up to date, or is held back because
// it might expose a broker more than the user intended.
func (p *Plan) serviceChange(s *State, desired *corev1.Service) (changes []Change, _ error) {
	if slices.Contains(p.services.held, desired.Name) {
		return nil, nil
	}
	if p.services.templateFirst[desired.Name] {
		metav1.SetMetaDataAnnotation(&desired.ObjectMeta, apiv1.AnnotationPrecedence, ofTemplate)
	}
	existing := s.Services[desired.Name]
	err := appendApply(&changes, desired, live(s.Services, desired.Name))
	if err != nil || len(changes) == 0 || !isLoadBalancer(existing) || desired.Spec.Type != corev1.ServiceTypeLoadBalancer {
		return changes, err
	}
	// The load balancer has to be applied. Keep its current class, which is immutable, and the annotations that a leaving
	// broker must not lose. They are copied only now, so that they never cause an apply by themselves: somebody else may have
	// set them, as the AWS Load Balancer Controller does with the class of new Services.
	desired.Spec.LoadBalancerClass = existing.Spec.LoadBalancerClass
	for _, key := range p.services.keptAnnotations[desired.Name] {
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

// warnOfClass names the Services that do not have their listener's class. Kubernetes refuses to change that field.
func (p *Plan) warnOfClass(s *State, l apiv1.KafkaListener, services []string) {
	class := brokerconfig.ConfigurationOf(l).Class
	if class == nil || l.Type != apiv1.ListenerLoadBalancer {
		return
	}
	others := slices.DeleteFunc(slices.Clone(services), func(name string) bool {
		return !isLoadBalancer(s.Services[name]) || ptr.Equal(s.Services[name].Spec.LoadBalancerClass, class)
	})
	if len(others) > 0 {
		p.warn(apiv1.ReasonLoadBalancerClassNotChanged, "listener %s: Kubernetes cannot change the class of a load balancer to %s. Restore the previous class, "+
			"or have the load balancers created again, which changes their addresses and cuts off their clients: %s",
			l.Name, *class, words.Kubectl("delete", "service", others, s.Kafka.Namespace))
	}
}

// maxPublishedHosts limits how many earlier bootstrap hosts are kept in the certificates, which would otherwise grow forever in
// a cluster whose Kubernetes nodes are replaced often.
const maxPublishedHosts = 50

// publishedHosts are the bootstrap hosts that clients of a node port may have copied from the status, the latest first. They
// stay in the certificates: a Kubernetes node that no longer runs a broker still forwards connections to a broker.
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
		// During a restart, the status also has earlier addresses, which may belong to another type of listener.
		current := p.bootstrapAddresses(s, l)
		for _, a := range p.bootstrap[l.Name] {
			if len(p.addressWaits) == 0 && slices.Contains(current, a) {
				hosts = append(hosts, a.Host)
			}
		}
		hosts = append(hosts, slices.DeleteFunc(s.publishedHosts(l), func(host string) bool { return slices.Contains(hosts, host) })...)
		metav1.SetMetaDataAnnotation(&service.ObjectMeta, apiv1.AnnotationPublishedHosts, strings.Join(hosts[:min(len(hosts), maxPublishedHosts)], " "))
	}
}
