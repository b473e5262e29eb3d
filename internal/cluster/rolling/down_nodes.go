package rolling

import (
	"errors"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// serving is whether a node serves the cluster, as a broker or as a controller.
type serving int

const (
	// down means that the node does not serve in this role, so a restart disrupts nothing.
	down serving = iota
	// up means that the node serves in this role.
	up
	// unclear means that the node's state could not be observed.
	unclear
)

// isDown reports whether a node serves neither as broker nor as controller.
func (c *cluster) isDown(n Node) bool {
	return c.asBroker(n) == down && c.asController(n) == down
}

// asBroker reports whether a node serves as a broker. Kafka's view takes precedence over the pod's readiness, because a pod
// may be unready while its broker works, or ready while its broker is fenced. If Kafka cannot be observed, an unready broker
// counts as down only if no broker is ready or the quorum is lost; otherwise its state is unclear.
func (c *cluster) asBroker(n Node) serving {
	switch {
	case !n.Broker, n.State == Unschedulable:
		return down
	case c.quorumLost():
		return fromPod(n)
	case c.impacts[n.ID].inLiveISR:
		return up
	case n.State == Ready && errors.Is(c.in.Partitions.Err(), observed.ErrStaleMetadata):
		return up // stale metadata may show the broker as fenced although it is back
	case c.fenced(n):
		return down
	case c.in.Registration.Known(), n.State == Ready:
		return up
	case c.in.Partitions.Known(), c.readyBrokers == 0:
		return down
	}
	return unclear
}

// asController reports whether a node serves as a controller. If the quorum cannot be observed and too few controller pods
// are ready to form a majority, an unready controller counts as down, because there is no quorum left to lose.
func (c *cluster) asController(n Node) serving {
	switch {
	case !n.Controller, n.State == Unschedulable:
		return down
	case n.State == Ready, c.quorum.isVoter(n.ID) && !c.quorum.IsBehind(n.ID):
		return up
	case c.quorum.known, c.readyControllers < majority(c.controllers):
		return down
	}
	return unclear
}

// quorumLost reports whether the quorum appears to be lost: neither it nor the partitions can be observed, and no majority
// of the controller pods is ready. What brokers report about each other is then outdated.
func (c *cluster) quorumLost() bool {
	return !c.quorum.known && !c.in.Partitions.Known() && c.readyControllers < majority(c.controllers)
}

// fromPod judges whether a node serves by the readiness of its pod alone.
func fromPod(n Node) serving {
	if n.State == Ready {
		return up
	}
	return down
}
