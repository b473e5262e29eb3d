package rolling

import (
	"errors"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// serving is whether a node serves the cluster, as a broker or as a controller.
type serving int

const (
	// down: a restart disrupts nothing.
	down serving = iota
	// up: it serves.
	up
	// unclear: it could not be observed.
	unclear
)

// isDown reports whether a node serves neither as broker nor as controller.
func (c *cluster) isDown(n Node) bool {
	return c.asBroker(n) == down && c.asController(n) == down
}

// asBroker reports whether a node serves as a broker. Kafka's answer counts more than the
// pod's: a pod may be unready while its process works, or ready and fenced. A node that
// cannot be observed counts as down only if everything is down.
func (c *cluster) asBroker(n Node) serving {
	switch {
	case !n.Broker, n.State == Unschedulable:
		return down
	case c.lost():
		return fromPod(n)
	case c.impacts[n.ID].leads:
		return up
	case n.State == Ready && errors.Is(c.in.Partitions.Err(), observed.ErrStaleMetadata):
		return up // the broker that shows it as fenced may not know that it is back
	case c.fenced(n):
		return down
	case c.in.Registration.Known(), n.State == Ready:
		return up
	case c.in.Partitions.Known(), c.readyBrokers == 0:
		return down
	}
	return unclear
}

// asController reports whether a node serves as a controller. Where the quorum is not
// observed, and too few pods of controllers are ready for a majority, there is none to
// be lost.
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

// lost reports whether no quorum can be observed. What brokers report about one another is
// outdated then.
func (c *cluster) lost() bool {
	return !c.quorum.known && !c.in.Partitions.Known() && c.readyControllers < majority(c.controllers)
}

// fromPod relies on the pod alone.
func fromPod(n Node) serving {
	if n.State == Ready {
		return up
	}
	return down
}
