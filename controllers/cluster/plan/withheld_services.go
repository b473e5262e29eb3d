package plan

import (
	"slices"
	"strconv"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/words"
)

// A load balancer is often private only because of an annotation. If a Service might lack such an annotation by mistake, Sluice
// "withholds" the Service: it does not create it, or does not turn it into a load balancer, and warns the user. This file
// decides which Services are withheld, and what that means for their brokers.

// Reasons of warnings about the Services of external listeners.
const (
	// reasonServiceWithheld reports withheld Services.
	reasonServiceWithheld         = "LoadBalancerHeld"
	reasonListenerEntryUnused     = "ListenerEntryUnused"
	reasonServiceTemplateConflict = "ServiceTemplateConflict"
)

// externalServices has the decisions about external Services that keep a listener from being more exposed than the user
// intended.
type externalServices struct {
	// withheld has the names of the withheld Services.
	withheld []string
	// blockedBrokers are the new brokers that do not start because one of their Services is withheld.
	blockedBrokers []int32
	// keptAnnotations has, by Service name, the keys of annotations that stay on a load balancer although the Kafka's spec has
	// dropped them. This applies only to brokers that are being removed.
	keptAnnotations map[string][]string
	// listenersOverridingTemplate names the listeners whose own value wins if a Service template sets the same annotation or
	// label.
	listenersOverridingTemplate []string
	// templateOverridesListener is true for the names of the Services on which the template's value wins such a conflict.
	templateOverridesListener map[string]bool
	// precedences records the winner of each such conflict as "NAME=listener" or "NAME=template", where NAME is the listener's
	// name. The entries are stored in the annotation apiv1.AnnotationPrecedence of the headless Service.
	precedences []string
}

// decideExternalServices sets p.serviceDecisions, and adds warnings about the listeners' configuration.
func (p *Plan) decideExternalServices(s *State) {
	p.serviceDecisions = externalServices{keptAnnotations: map[string][]string{}, templateOverridesListener: map[string]bool{}}
	var brokers []brokerpod.Broker
	for _, poolNodes := range p.nodeAssignment.pools {
		if poolNodes.broker || poolNodes.wasBroker {
			brokers = append(brokers, brokerpod.BrokersOf(s.Kafka.Name, poolNodes.pool, poolNodes.Assignment)...)
		}
	}
	for i := range brokers {
		brokers[i].IsNew = !s.hasRunAsBroker(brokers[i].Pod)
	}
	for _, l := range brokerconfig.Listeners(p.kafka) {
		if len(brokers) > 0 && brokerconfig.IsExternalOrCustomized(l) {
			p.decideListenerServices(s, l, brokers)
		}
	}
	for _, b := range brokers {
		if b.IsNew && len(p.listenersWithWithheldService(b.Node)) > 0 {
			p.serviceDecisions.blockedBrokers = append(p.serviceDecisions.blockedBrokers, b.ID)
		}
	}
}

func (p *Plan) decideListenerServices(s *State, l apiv1.KafkaListener, brokers []brokerpod.Broker) {
	services := []string{brokerpod.ExternalBootstrapName(s.Kafka.Name, l)}
	if !brokerpod.HasBootstrapService(l) {
		services = nil
	}
	for i, b := range brokers {
		name := brokerpod.BrokerServiceName(s.Kafka.Name, b.Node, l)
		services, brokers[i].HasLoadBalancer = append(services, name), isLoadBalancer(s.Services[name])
	}
	review := brokerpod.ReviewListener(p.kafka, l, brokers)
	p.warnAboutUnusedBrokerEntries(l, review)
	if !brokerconfig.IsExternal(l) {
		return
	}
	p.warnAboutLoadBalancerClass(s, l, services)
	p.decidePrecedence(s, l, services, review.Conflicts)
	p.withholdLoadBalancers(s, l, brokers, review)
}

func (p *Plan) warnAboutUnusedBrokerEntries(l apiv1.KafkaListener, review brokerpod.ListenerReview) {
	if len(review.UnknownBrokerIDs) > 0 {
		p.warn(reasonListenerEntryUnused, "listener %s: configuration.brokers lists %s, which no broker has. Correct or remove such entries, unless they are for a scale-up",
			l.Name, words.NounWithNames("ID", review.UnknownBrokerIDs, words.DefaultListLimit))
	}
	if len(review.Repeated) > 0 {
		p.warn(reasonListenerEntryUnused, "listener %s: configuration.brokers has several entries for %s, and only the first counts. Merge them",
			l.Name, words.Brokers(review.Repeated, words.DefaultListLimit))
	}
}

// withholdLoadBalancers handles the brokers whose load balancers lack annotations that other brokers' load balancers have. A
// missing annotation may be what keeps a load balancer private, so:
//
//   - A load balancer that does not exist yet, or was deleted, is not created. An existing node port Service is not changed
//     into a load balancer.
//   - The load balancer of a broker that is being removed keeps its annotations, because users often remove the broker's entry
//     from configuration.brokers together with the scale-down.
//   - Any other load balancer is applied as the user wrote it. The admission webhook has warned about it.
func (p *Plan) withholdLoadBalancers(s *State, l apiv1.KafkaListener, brokers []brokerpod.Broker, review brokerpod.ListenerReview) {
	isWithheld := map[int32]bool{}
	for _, b := range brokers {
		switch name := brokerpod.BrokerServiceName(s.Kafka.Name, b.Node, l); {
		case len(review.MissingAnnotations[b.ID]) == 0:
		case !b.HasLoadBalancer:
			isWithheld[b.ID] = true
			p.serviceDecisions.withhold(name)
		case b.IsLeaving:
			p.serviceDecisions.keptAnnotations[name] = review.MissingAnnotations[b.ID]
		}
	}
	if ids, keys := review.MissingAnnotationsOf(func(id int32) bool { return isWithheld[id] }); len(ids) > 0 {
		// keys are the annotations that other brokers have and these brokers lack. Sluice cannot tell a forgotten annotation from
		// a deliberate omission. To make a broker public on purpose, the user therefore has to set each of these annotations
		// explicitly, to a value such as "false", in the broker's entry in configuration.brokers.
		p.warn(reasonServiceWithheld, "listener %s: no load balancer is created for %s, because it might be public without the %s that other brokers have. "+
			`Give each such broker an entry in configuration.brokers with all its annotations. If a broker should differ from the others, set another value there, such as "false"`,
			l.Name, words.Brokers(ids, words.DefaultListLimit), words.NounWithNames("annotation", keys, words.DefaultListLimit))
	}
}

func (e *externalServices) withhold(service string) {
	if !slices.Contains(e.withheld, service) {
		e.withheld = append(e.withheld, service)
	}
}

// hasRunAsBroker reports whether a node runs as a broker, or ran as a broker before its pod went missing.
func (s *State) hasRunAsBroker(pod string) bool {
	runs, _ := s.runsAsBroker(pod)
	cm := s.ConfigMaps[pod]
	return runs || cm != nil && cm.Labels[apiv1.LabelBrokerRole] == "true"
}

// listenersWithWithheldService returns the indexes, in spec.kafka.listeners, of the listeners whose Service for this node is
// withheld.
func (p *Plan) listenersWithWithheldService(n nodepool.Node) (indexes []int) {
	for i, l := range p.kafka.Spec.Kafka.Listeners {
		if n.Broker && brokerconfig.IsExternal(l) && slices.Contains(p.serviceDecisions.withheld, brokerpod.BrokerServiceName(p.kafka.Name, n, l)) {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// decideAddresses sets a node's advertised addresses, and returns the Kafka resource from which the node's configuration is
// rendered. Normally that is p.kafka. If one of the node's Services is withheld:
//
//   - A new broker does not start. It would get partitions that the listener's clients cannot reach.
//   - A running broker keeps the address that it already advertises on that listener. If it has no such address, the result is
//     a copy of the Kafka with the listener disabled. Either way, the broker can still be restarted for other changes.
func (p *Plan) decideAddresses(s *State, n *Node) *apiv1.Kafka {
	listenerIndexes := p.listenersWithWithheldService(n.Node)
	if n.isBlockedByWithheldService = len(listenerIndexes) > 0 && slices.Contains(p.serviceDecisions.blockedBrokers, n.ID); n.isBlockedByWithheldService {
		// The text completes the sentence "it waits for ..." in the Ready condition.
		n.podWaitsFor = "its load balancer, see " + reasonServiceWithheld
		return p.kafka
	}
	if len(listenerIndexes) == 0 {
		n.advertisedAddresses, n.podWaitsFor = p.advertisedAddresses(s, n.Node)
		return p.kafka
	}
	// First get the addresses on the other listeners, from a copy of the plan in which the affected listeners are disabled.
	reducedPlan, kafka := *p, p.kafka.DeepCopy()
	reducedPlan.kafka = p.kafka.DeepCopy()
	for _, i := range listenerIndexes {
		disableListener(&reducedPlan.kafka.Spec.Kafka.Listeners[i])
	}
	n.advertisedAddresses, n.podWaitsFor = reducedPlan.advertisedAddresses(s, n.Node)
	configs := s.configsOf(n.Pod)
	for _, i := range listenerIndexes {
		l := &kafka.Spec.Kafka.Listeners[i]
		if a, isOpen := advertisedAddressIn(configs, l.Port); isOpen {
			n.advertisedAddresses[l.Port] = a
		} else {
			disableListener(l)
		}
	}
	return kafka
}

// advertisedAddressIn reads a listener's advertised address from the configs of a broker.
func advertisedAddressIn(configs map[string]string, listenerPort int64) (_ apiv1.ListenerAddress, isOpen bool) {
	name := brokerconfig.ListenerNames(configs["listeners"])[listenerPort]
	for _, e := range brokerconfig.Endpoints(configs) {
		if port, err := strconv.ParseInt(e.Port, 10, 64); e.Name == name && err == nil {
			return apiv1.ListenerAddress{Host: e.Host, Port: port}, true
		}
	}
	return apiv1.ListenerAddress{}, false
}

// disableListener keeps brokers from opening a listener, by giving it the type ingress, which Sluice does not serve. The
// listener is not removed from the list, because spec.kafka.config may refer to it.
func disableListener(l *apiv1.KafkaListener) { l.Type, l.Configuration = "ingress", nil }
