package plan

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

// externalServiceChanges begins with the deletions, which may free a node port. A broker that is being removed keeps
// its Services for as long as its pod.
func (p *Plan) externalServiceChanges(s *State) (changes []Change, _ error) {
	var brokers []brokerpod.Input
	leaving, unused := maps.Clone(s.Pods), maps.Clone(s.Services)
	for _, m := range p.Nodes {
		if m.Broker {
			brokers = append(brokers, m.input)
			delete(leaving, m.Pod)
		}
	}
	services, err := brokerpod.ExternalServices(p.kafka, brokers)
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
		if err := appendApply(&changes, desired, live(s.Services, desired.Name)); err != nil {
			return nil, err
		}
	}
	return changes, nil
}

// maxPublishedHosts bounds the certificates of a cluster whose machines are replaced often.
const maxPublishedHosts = 50

// publishedHosts are the bootstrap hosts that clients of a node port may have copied from the status, the latest first.
// They stay in the certificates: a machine that no longer runs a broker still forwards to one.
func (s *State) publishedHosts(l apiv1.KafkaListener) []string {
	service := s.Services[brokerpod.ExternalBootstrapName(s.Kafka.Name, l)]
	if service == nil || l.Type != apiv1.ListenerNodePort {
		return nil
	}
	hosts := strings.Fields(service.Annotations[apiv1.AnnotationPublishedHosts])
	return hosts[:min(len(hosts), maxPublishedHosts)]
}

// recordPublishedHosts annotates a Service if it is the bootstrap Service of a node port. It adds hosts only once they are
// certified, so that one which the issuer refuses is not kept.
func (p *Plan) recordPublishedHosts(s *State, service *corev1.Service) {
	for _, l := range brokerconfig.Listeners(p.kafka) {
		if l.Type != apiv1.ListenerNodePort || service.Name != brokerpod.ExternalBootstrapName(p.kafka.Name, l) {
			continue
		}
		var hosts []string
		// During a restart, the status also has earlier addresses, which may be those of another type of listener.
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
