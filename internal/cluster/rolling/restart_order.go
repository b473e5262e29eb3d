package rolling

import (
	"cmp"
	"fmt"
	"slices"
)

// candidates are the nodes that need a restart, in the order in which they are
// tried: by rank; controllers first, the active one last of them; by ID.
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
			first(b.Controller, a.Controller),
			first(a.ID == c.quorum.Leader, b.ID == c.quorum.Leader),
		)
	})
	return list
}

// rank orders restarts; see candidates.
type rank int

const (
	// rankUnready: a restart of a node that is not ready, or serves nothing, disrupts nothing.
	rankUnready rank = iota
	// rankBehind: a replica whose disk failed, say, is never in sync again without a
	// restart. All nodes of this rank and the first are tried, because the others wait for
	// them.
	rankBehind
	// rankController: brokers of a new version talk to controllers that know it.
	rankController
	// rankActive: each restart of the active controller has another elected, so it is
	// restarted when no other remains.
	rankActive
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

// first orders false before true.
func first(a, b bool) int {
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
