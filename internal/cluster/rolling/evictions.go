package rolling

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Evictions says which pods may be evicted, in terms that a single PodDisruptionBudget can express. The zero value allows no
// eviction.
type Evictions struct {
	// Open is true if any pod may be evicted, one at a time.
	Open bool
	// Unready is true if pods may be evicted while they are not ready.
	Unready bool
	// Exempt is a pod that may be evicted although the others may not; empty if there is none.
	Exempt string
	// ExemptIsHealthy is true if the exempt pod has no problem, and is exempt so that the drain of its Kubernetes node can
	// finish.
	ExemptIsHealthy bool
	// Message says why pods may not be evicted; empty if Open.
	Message string
}

// AllowsAny reports whether some pod may be evicted.
func (e Evictions) AllowsAny() bool { return e.Open || e.Unready || e.Exempt != "" }

// Evictable decides which pods may be evicted, by applying the safety check for restarts to each node. A PDB cannot choose
// which pod is evicted, so it is open only if all nodes are healthy and pass the check. Otherwise, a node that passes may be
// evicted only if it is unhealthy itself, since the eviction may repair it, or if a drain is waiting for it (see
// nextToDrain).
//
// The PDB stays in effect if the operator stops. Therefore at most one pod is exempt: several exempt pods could recover and
// then be evicted together.
func Evictable(in Input) Evictions {
	c := newCluster(in.forEvictions())
	if len(c.unfinished) > 0 {
		return c.evictableOfUnfinished()
	}
	for _, n := range c.nodes {
		if wait := c.check(n); wait != nil {
			return Evictions{Message: evictionsWait + wait.Message}
		}
	}
	return Evictions{Open: true}
}

const evictionsWait = "pods cannot be evicted, so a drain of their Kubernetes nodes waits: "

// evictableOfUnfinished decides on evictions while some nodes are "unfinished": not ready, or not in sync. Pods that are not
// ready may all be evicted only if every one of them is known to be down. Beyond that, at most one pod is exempt.
func (c *cluster) evictableOfUnfinished() Evictions {
	var (
		e       Evictions
		reasons []string
	)
	mayServe := func(n Node) bool { return n.State == Unready && (!c.isDown(n) || c.check(n) != nil) }
	e.Unready = !slices.ContainsFunc(c.unfinished, mayServe) && slices.ContainsFunc(c.unfinished, func(n Node) bool { return n.State == Unready })
	for _, n := range c.unfinished {
		if e.Exempt == "" && (n.State == Ready || n.State == Unready && !e.Unready) && c.check(n) == nil {
			e.Exempt = n.Pod
		}
		if len(reasons) < maxReasons {
			reasons = append(reasons, fmt.Sprintf("for node %d: %s", n.ID, c.describeProblem(n)))
		}
	}
	if n, found := c.nextToDrain(); found {
		e.Exempt, e.ExemptIsHealthy = n.Pod, true
	}
	if left := len(c.unfinished) - len(reasons); left > 0 {
		reasons = append(reasons, "and for "+words.Count(left, "more node"))
	}
	e.Message = evictionsWait + strings.Join(reasons, "; ") + e.exceptions()
	return e
}

// nextToDrain returns a healthy node on a cordoned Kubernetes node that may be evicted although other pods are unschedulable.
// An evicted pod whose volume is bound to the drained Kubernetes node can return only after the drain, so the drain would
// never end if it waited for that pod. The returned node shares no partition with an unschedulable node, and they are not
// both controllers. So no partition loses a second replica, and the quorum no second voter.
func (c *cluster) nextToDrain() (Node, bool) {
	unschedulable := func(n Node) bool { return n.State == Unschedulable }
	in := c.in
	in.Nodes = slices.DeleteFunc(slices.Clone(in.Nodes), unschedulable)
	if len(c.unfinished) != len(c.nodes)-len(in.Nodes) || !c.quorum.known || !slices.ContainsFunc(in.Nodes, func(n Node) bool { return n.Draining }) {
		return Node{}, false
	}
	rest := newCluster(in)
	for _, n := range rest.nodes {
		if n.Draining && rest.check(n) == nil && !slices.ContainsFunc(c.unfinished, func(down Node) bool { return c.sharesRedundancyWith(n, down) }) {
			return n, true
		}
	}
	return Node{}, false
}

// sharesRedundancyWith reports whether two nodes are both controllers, or have replicas of the same partition.
func (c *cluster) sharesRedundancyWith(n, other Node) bool {
	partitions, _ := c.in.Partitions.Get()
	return n.Controller && other.Controller || slices.ContainsFunc(partitions, func(p observed.Partition) bool {
		return slices.Contains(p.Replicas, n.ID) && slices.Contains(p.Replicas, other.ID)
	})
}

func (e Evictions) exceptions() string {
	var pods []string
	if e.Exempt != "" {
		pods = append(pods, "pod "+e.Exempt)
	}
	if e.Unready {
		pods = append(pods, "pods that are not ready")
	}
	if len(pods) == 0 {
		return ""
	}
	return ". Only " + strings.Join(pods, " and ") + " may be evicted"
}

// forEvictions returns a copy of the input in which no node is due for a restart. Pending updates do not matter for
// evictions, because an evicted pod is recreated as it was.
func (in Input) forEvictions() Input {
	in.evicting, in.Nodes = true, slices.Clone(in.Nodes)
	for i := range in.Nodes {
		n := &in.Nodes[i]
		n.DesiredRevision, n.Requested = n.Revision, false
	}
	return in
}

// EvictionTopics returns the sorted topics whose min.insync.replicas Evictable needs. The list is empty for a healthy
// cluster, which makes frequent checks cheap.
func EvictionTopics(in Input) []string {
	c := newCluster(in.forEvictions())
	nodes := map[int32]bool{}
	for _, n := range c.nodes {
		nodes[n.ID] = c.asBroker(n) == up && c.checkOrder(n) == nil
	}
	partitions, _ := in.Partitions.Get()
	topics := map[string]bool{}
	for _, p := range partitions {
		if !isFullyInSync(p) && slices.ContainsFunc(p.InSync, func(id int32) bool { return nodes[id] }) {
			topics[p.Topic] = true
		}
	}
	return slices.Sorted(maps.Keys(topics))
}

// isFullyInSync reports whether all replicas of a partition are in sync. Such a partition never delays a restart, whatever
// its min.insync.replicas, because waiting could not add another in-sync replica.
func isFullyInSync(p observed.Partition) bool { return len(p.InSync) >= len(p.Replicas) }
