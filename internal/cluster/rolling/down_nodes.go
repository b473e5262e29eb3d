package rolling

import (
	"errors"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// This file determines whether a node currently serves as a broker or as a controller. A node that serves in neither role
// can be restarted without the checks for min.insync.replicas and the quorum.

// servingState says whether a node serves the cluster in one role: as a broker or as a controller.
type servingState int

const (
	// stateNotServing means that the node does not serve in this role, so a restart disrupts nothing.
	stateNotServing servingState = iota
	// stateServing means that the node serves in this role.
	stateServing
	// stateUnknown means that the node's state could not be observed.
	stateUnknown
)

// isDown reports whether a node serves neither as broker nor as controller.
func (c *cluster) isDown(n Node) bool {
	return c.brokerState(n) == stateNotServing && c.controllerState(n) == stateNotServing
}

// brokerState returns whether a node serves as a broker. Kafka's metadata takes precedence over the pod's readiness, because
// a pod may be unready while its broker works, or ready while its broker is fenced. If Kafka cannot be observed, the state
// of an unready broker is normally unknown. Such a broker counts as down only if no broker is ready or the quorum is lost.
func (c *cluster) brokerState(n Node) servingState {
	switch {
	case !n.Broker, n.State == Unschedulable:
		return stateNotServing
	case c.isQuorumLost():
		return stateFromReadiness(n)
	case c.restartImpacts[n.ID].inISROfOnlinePartition:
		return stateServing
	case n.State == Ready && errors.Is(c.in.Partitions.Err(), observed.ErrStaleMetadata):
		return stateServing // stale metadata may show the broker as fenced although it is back
	case c.isFenced(n):
		return stateNotServing
	case c.in.Registration.Known(), n.State == Ready:
		return stateServing
	case c.in.Partitions.Known(), c.readyBrokers == 0:
		// The pod is not ready. In addition, the broker is not in the ISR of any online partition, or no broker at all is ready.
		return stateNotServing
	}
	return stateUnknown
}

// controllerState returns whether a node serves as a controller. If the quorum cannot be observed and too few controller pods
// are ready to form a majority, an unready controller counts as down, because there is no quorum left to lose.
func (c *cluster) controllerState(n Node) servingState {
	switch {
	case !n.Controller, n.State == Unschedulable:
		return stateNotServing
	case n.State == Ready, c.quorum.isVoter(n.ID) && !c.quorum.IsBehind(n.ID):
		return stateServing
	case c.quorum.known, c.readyControllers < majority(c.controllerCount):
		return stateNotServing
	}
	return stateUnknown
}

// isQuorumLost reports whether the controller quorum appears to be lost: neither the quorum nor the partitions can be
// observed, and no majority of the controller pods is ready. The brokers' metadata about each other is then outdated.
func (c *cluster) isQuorumLost() bool {
	return !c.quorum.known && !c.in.Partitions.Known() && c.readyControllers < majority(c.controllerCount)
}

// stateFromReadiness judges whether a node serves by the readiness of its pod alone.
func stateFromReadiness(n Node) servingState {
	if n.State == Ready {
		return stateServing
	}
	return stateNotServing
}
