package moves

import (
	"fmt"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
)

// Closure is the reason why a broker is closed to new replicas, such as a cordon or a scale-down. No new replica may be
// assigned to a closed broker.
type Closure int

// Values of Closure.
const (
	// NotClosed brokers can get new replicas.
	NotClosed Closure = iota
	// Cordoned brokers are cordoned (KIP-1066) for an unknown reason.
	Cordoned
	// CordonedByAnnotation brokers are named in the annotation sluice.dev/cordon.
	CordonedByAnnotation
	// Draining brokers are being removed by a scale-down.
	Draining
)

// Describe returns two parts of a message: why the broker is closed, and what reopens it. Both are empty for NotClosed, and for
// Cordoned, whose cause is not known.
func (c Closure) Describe() (cause, remedy string) {
	switch c {
	case Draining:
		return "being removed: a scale-down is in progress", "the change resumes when the broker is empty, or when the scale-down is reverted"
	case CordonedByAnnotation:
		return "cordoned by annotation", "remove it from the annotation sluice.dev/cordon of the Kafka"
	default:
		return "", ""
	}
}

// ClosedBrokers maps the ID of each broker that gets no new replicas to the reason.
type ClosedBrokers = map[int32]Closure

// BrokerIDSet turns ClosedBrokers into a plain set of broker IDs, which is the form that the executor takes.
func BrokerIDSet(closed ClosedBrokers) map[int32]bool {
	set := make(map[int32]bool, len(closed))
	for id, closure := range closed {
		set[id] = closure != NotClosed
	}
	return set
}

// maxAnnotatedBrokers bounds the IDs that Policy.BrokersClosedToReplicas takes from an annotation, whose ranges can cover billions of IDs.
const maxAnnotatedBrokers = 100_000

// BrokersClosedToReplicas returns the brokers that must get no new replicas according to the Kubernetes resources. Asking Kafka is
// not enough: it reports cordons only from version 4.3 on, and only some time after a scale-down has begun.
//
// If Strimzi runs the cluster, the closed brokers are those that its node pools are removing. If Sluice runs it, they come
// from p.BrokerStateConfigMap, the ConfigMap in which the cluster controller publishes the state of each broker, and from the annotation
// sluice.dev/cordon.
func (p Policy) BrokersClosedToReplicas() (ClosedBrokers, error) {
	closed := ClosedBrokers{}
	// RebalanceOwner returns one of three setups: Strimzi does everything, Sluice only rebalances a cluster that Strimzi
	// runs, or Sluice does everything (SluiceRunsCluster). In the first two, Strimzi runs the cluster.
	if p.RebalanceOwner() != SluiceRunsCluster {
		for _, id := range autorebalance.ScalingOf(p.Pools, nil).Leaving {
			closed[id] = Draining
		}
		return closed, nil
	}
	annotated, err := nodepool.ParseBrokerList(p.Kafka.Annotations[apiv1.AnnotationCordon])
	if err != nil {
		return nil, fmt.Errorf("reading the annotation %s of Kafka %s: %w", apiv1.AnnotationCordon, p.Kafka.Name, err)
	}
	if p.BrokerStateConfigMap == nil {
		// Without the ConfigMap, it is unknown which brokers exist, so every ID in the annotation counts as closed. The call
		// lists these IDs, up to maxAnnotatedBrokers. Its first argument, the IDs to skip, is empty.
		for _, id := range annotated.FirstNotIn(nil, maxAnnotatedBrokers) {
			closed[id] = CordonedByAnnotation
		}
		return closed, nil
	}
	published, err := facts.Decode(p.BrokerStateConfigMap)
	if err != nil {
		return nil, fmt.Errorf("reading which brokers of Kafka %s are being emptied: %w", p.Kafka.Name, err)
	}
	for _, b := range published.Brokers {
		switch {
		case b.Draining:
			closed[b.ID] = Draining
		case annotated.Contains(b.ID):
			closed[b.ID] = CordonedByAnnotation
		case b.Cordoned != nil && *b.Cordoned:
			closed[b.ID] = Cordoned
		}
	}
	return closed, nil
}
