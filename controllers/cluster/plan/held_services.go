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

// Reasons of warnings about the Services of external listeners.
const (
	reasonLoadBalancerHeld        = "LoadBalancerHeld"
	reasonListenerEntryUnused     = "ListenerEntryUnused"
	reasonServiceTemplateConflict = "ServiceTemplateConflict"
)

// externalServices has the decisions about external Services that keep a listener from being more exposed than the user
// intended.
type externalServices struct {
	// held are the names of the Services that are held back: they are not created, or do not become load balancers.
	held []string
	// blockedBrokers are the new brokers that do not start because one of their Services is held back.
	blockedBrokers []int32
	// keptAnnotations has, by Service name, the keys of the annotations that a leaving broker's load balancer keeps although
	// the Kafka's spec no longer has them.
	keptAnnotations map[string][]string
	// listenerFirst names the listeners whose own value wins if a Service template sets the same annotation or label.
	// templateFirst is true for the names of the Services on which the template's value wins.
	listenerFirst []string
	templateFirst map[string]bool
	// precedences records the winner of each such conflict, in entries such as "outside=listener". They are stored in the
	// annotation apiv1.AnnotationPrecedence of the headless Service.
	precedences []string
}

// reviewListeners decides on the Services of all listeners.
func (p *Plan) reviewListeners(s *State) {
	p.services = externalServices{keptAnnotations: map[string][]string{}, templateFirst: map[string]bool{}}
	var brokers []brokerpod.Broker
	for _, n := range p.layout.pools {
		if n.broker || n.wasBroker {
			brokers = append(brokers, brokerpod.BrokersOf(s.Kafka.Name, n.pool, n.Assignment)...)
		}
	}
	for i := range brokers {
		brokers[i].IsNew = !s.hasRunAsBroker(brokers[i].Pod)
	}
	for _, l := range brokerconfig.Listeners(p.kafka) {
		if len(brokers) > 0 && brokerconfig.NeedsExternalAccess(l) {
			p.reviewListener(s, l, brokers)
		}
	}
	for _, b := range brokers {
		if b.IsNew && len(p.heldListeners(b.Node)) > 0 {
			p.services.blockedBrokers = append(p.services.blockedBrokers, b.ID)
		}
	}
}

func (p *Plan) reviewListener(s *State, l apiv1.KafkaListener, brokers []brokerpod.Broker) {
	services := []string{brokerpod.ExternalBootstrapName(s.Kafka.Name, l)}
	if !brokerpod.HasBootstrapService(l) {
		services = nil
	}
	for i, b := range brokers {
		name := brokerpod.BrokerServiceName(s.Kafka.Name, b.Node, l)
		services, brokers[i].HasLoadBalancer = append(services, name), isLoadBalancer(s.Services[name])
	}
	review := brokerpod.ReviewListener(p.kafka, l, brokers)
	p.warnOfEntries(l, review)
	if !brokerconfig.IsExternal(l) {
		return
	}
	p.warnOfClass(s, l, services)
	p.decidePrecedence(s, l, services, review.Conflicts)
	p.holdLoadBalancers(s, l, brokers, review)
}

func (p *Plan) warnOfEntries(l apiv1.KafkaListener, review brokerpod.ListenerReview) {
	if len(review.Unknown) > 0 {
		p.warn(reasonListenerEntryUnused, "listener %s: configuration.brokers lists %s, which no broker has. Correct or remove such entries, unless they are for a scale-up",
			l.Name, words.Named("ID", review.Unknown, words.Few))
	}
	if len(review.Repeated) > 0 {
		p.warn(reasonListenerEntryUnused, "listener %s: configuration.brokers has several entries for %s, and only the first counts. Merge them",
			l.Name, words.Brokers(review.Repeated, words.Few))
	}
}

// holdLoadBalancers handles the brokers whose load balancers lack annotations that other brokers' load balancers have. A
// missing annotation may be the one that keeps a load balancer private, so:
//
//   - A load balancer that does not exist yet, or was deleted, is not created. An existing node port Service is not changed
//     into a load balancer.
//   - A leaving broker's load balancer keeps its annotations, because users often remove the broker's entry from
//     configuration.brokers together with the scale-down.
//   - Any other load balancer is applied as the user wrote it. Admission has warned about it.
func (p *Plan) holdLoadBalancers(s *State, l apiv1.KafkaListener, brokers []brokerpod.Broker, review brokerpod.ListenerReview) {
	held := map[int32]bool{}
	for _, b := range brokers {
		switch name := brokerpod.BrokerServiceName(s.Kafka.Name, b.Node, l); {
		case len(review.Missing[b.ID]) == 0:
		case !b.HasLoadBalancer:
			held[b.ID] = true
			p.services.hold(name)
		case b.Leaves:
			p.services.keptAnnotations[name] = review.Missing[b.ID]
		}
	}
	if ids, keys := review.MissingOf(func(id int32) bool { return held[id] }); len(ids) > 0 {
		p.warn(reasonLoadBalancerHeld, "listener %s: no load balancer is created for %s, because it might be public without the %s that other brokers have. "+
			`Give each such broker an entry in configuration.brokers with all its annotations. If a broker should differ from the others, set another value there, such as "false"`,
			l.Name, words.Brokers(ids, words.Few), words.Named("annotation", keys, words.Few))
	}
}

func (e *externalServices) hold(service string) {
	if !slices.Contains(e.held, service) {
		e.held = append(e.held, service)
	}
}

// hasRunAsBroker reports whether a node runs as a broker, or ran as a broker before its pod went missing.
func (s *State) hasRunAsBroker(pod string) bool {
	runs, _ := s.runsAsBroker(pod)
	cm := s.ConfigMaps[pod]
	return runs || cm != nil && cm.Labels[apiv1.LabelBrokerRole] == "true"
}

// heldListeners are the indexes of the listeners on which a node's Service is held back.
func (p *Plan) heldListeners(n nodepool.Node) (indexes []int) {
	for i, l := range p.kafka.Spec.Kafka.Listeners {
		if n.Broker && brokerconfig.IsExternal(l) && slices.Contains(p.services.held, brokerpod.BrokerServiceName(p.kafka.Name, n, l)) {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// decideAddresses sets a node's advertised addresses, and returns the Kafka from which the node is rendered. If one of
// its Services is held back:
//
//   - A new broker does not start. It would get partitions that the listener's clients cannot reach.
//   - A running broker keeps the address that it has on that listener, or does not open the listener. So it can still be
//     restarted for other changes.
func (p *Plan) decideAddresses(s *State, m *Node) *apiv1.Kafka {
	held := p.heldListeners(m.Node)
	if m.awaitsHeldService = len(held) > 0 && slices.Contains(p.services.blockedBrokers, m.ID); m.awaitsHeldService {
		m.awaitsAddress = "its load balancer, see " + reasonLoadBalancerHeld
		return p.kafka
	}
	if len(held) == 0 {
		m.advertised, m.awaitsAddress = p.advertisedAddresses(s, m.Node)
		return p.kafka
	}
	without, kafka := *p, p.kafka.DeepCopy()
	without.kafka = p.kafka.DeepCopy()
	for _, i := range held {
		keepClosed(&without.kafka.Spec.Kafka.Listeners[i])
	}
	m.advertised, m.awaitsAddress = without.advertisedAddresses(s, m.Node)
	options := s.optionsOf(m.Pod)
	for _, i := range held {
		l := &kafka.Spec.Kafka.Listeners[i]
		if a, isOpen := advertisedOn(options, l.Port); isOpen {
			m.advertised[l.Port] = a
		} else {
			keepClosed(l)
		}
	}
	return kafka
}

// advertisedOn reads a listener's advertised address from the configs of a broker.
func advertisedOn(options map[string]string, listenerPort int64) (_ apiv1.ListenerAddress, isOpen bool) {
	name := brokerconfig.ListenerNames(options["listeners"])[listenerPort]
	for _, e := range brokerconfig.Endpoints(options) {
		if port, err := strconv.ParseInt(e.Port, 10, 64); e.Name == name && err == nil {
			return apiv1.ListenerAddress{Host: e.Host, Port: port}, true
		}
	}
	return apiv1.ListenerAddress{}, false
}

// keepClosed keeps brokers from opening a listener, by giving it the type ingress, which Sluice does not serve. The listener is
// not removed from the list, because spec.kafka.config may refer to it.
func keepClosed(l *apiv1.KafkaListener) { l.Type, l.Configuration = "ingress", nil }
