package rolling

import (
	"cmp"
	"fmt"
	"slices"
)

// candidates returns the nodes that need a restart, in the order in which they are tried. They are sorted by rank. Within a
// rank, controllers come before brokers, the active controller is the last controller, and ties are broken by node ID.
func (c *cluster) candidates() []Node {
	var list []Node
	for _, n := range c.nodes {
		if n.needsRestart() {
			list = append(list, n)
		}
	}
	slices.SortStableFunc(list, func(a, b Node) int {
		return cmp.Or(
			cmp.Compare(c.rank(a), c.rank(b)),
			falseFirst(b.Controller, a.Controller),
			falseFirst(a.ID == c.quorum.Leader, b.ID == c.quorum.Leader),
		)
	})
	return list
}

// rank is the priority of a restart. Lower ranks are restarted first.
type rank int

const (
	// rankUnready is for nodes that are not ready or do not serve. They come first, because restarting them is the least
	// disruptive.
	rankUnready rank = iota
	// rankBehind is for nodes that are out of sync, and may never catch up without a restart, for example after a disk
	// failure. If a node of this rank or of rankUnready cannot be restarted, the nodes of the next rank are still considered.
	// A node of a higher rank that has to wait holds up all later ranks.
	rankBehind
	// rankController is for standby controllers. They come before the brokers, so that upgraded brokers talk to upgraded
	// controllers.
	rankController
	// rankActive is for the active controller. Restarting it causes an election, so it comes after all other controllers.
	rankActive
	// rankBroker is for healthy nodes that are only brokers.
	rankBroker
)

func (c *cluster) rank(n Node) rank {
	switch {
	case n.State != Ready, c.isDown(n):
		return rankUnready
	case !c.complete(n):
		return rankBehind
	case n.Controller && c.quorum.Leader == n.ID:
		return rankActive
	case n.Controller:
		return rankController
	}
	return rankBroker
}

// falseFirst orders false before true.
func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

func turnWait(n Node, after int32) Wait {
	return Wait{n.ID, CauseTurn, fmt.Sprintf("node %d comes after node %d", n.ID, after)}
}
