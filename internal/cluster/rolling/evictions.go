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
	// Open is true if every pod may be evicted, one at a time.
	Open bool
	// Unready is true if pods may be evicted while they are not ready.
	Unready bool
	// Exempt names the one pod that may be evicted although the PDB blocks the others. It is empty if there is no such pod.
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
// which pod is evicted, so the result is Open only if all nodes are healthy and pass the check. Otherwise, a node that
// passes the check may be evicted in two cases:
//
//   - The node is unhealthy itself, so the eviction may repair it.
//   - The drain of its Kubernetes node is waiting for it (see nextToDrain).
//
// At most one pod is exempt from the PDB. If several pods were exempt and the operator stopped, nobody would end their
// exemptions when they recover, and they could all be evicted at once.
func Evictable(in Input) Evictions {
	c := newCluster(in.forEvictions())
	if len(c.recovering) > 0 {
		return c.evictableWhileRecovering()
	}
	for _, n := range c.nodes {
		if wait := c.checkRestart(n); wait != nil {
			return Evictions{Message: evictionsBlockedPrefix + wait.Message}
		}
	}
	return Evictions{Open: true}
}

// evictionsBlockedPrefix begins every Evictions.Message. The reasons follow it.
const evictionsBlockedPrefix = "pods cannot be evicted, so a drain of their Kubernetes nodes waits: "

// evictableWhileRecovering decides on evictions while some nodes are recovering, which means not ready or not in sync. A PDB
// treats all unready pods alike, so they may be evicted only if each of them is known to be down and passes the safety
// check. Beyond that, at most one pod is exempt.
func (c *cluster) evictableWhileRecovering() Evictions {
	var (
		e       Evictions
		reasons []string
	)
	isProtectedUnready := func(n Node) bool { return n.State == Unready && (!c.isDown(n) || c.checkRestart(n) != nil) }
	e.Unready = !slices.ContainsFunc(c.recovering, isProtectedUnready) &&
		slices.ContainsFunc(c.recovering, func(n Node) bool { return n.State == Unready })
	for _, n := range c.recovering {
		// Exempt the first ready or unready pod that passes the safety check and that e.Unready does not already cover.
		if e.Exempt == "" && (n.State == Ready || n.State == Unready && !e.Unready) && c.checkRestart(n) == nil {
			e.Exempt = n.Pod
		}
		if len(reasons) < maxListedReasons {
			// The message reads "... waits: for node 3: it has no pod", where 3 is the ID of a Kafka node.
			reasons = append(reasons, fmt.Sprintf("for node %d: %s", n.ID, c.describeProblem(n)))
		}
	}
	if n, found := c.nextToDrain(); found {
		e.Exempt, e.ExemptIsHealthy = n.Pod, true
	}
	if omitted := len(c.recovering) - len(reasons); omitted > 0 {
		reasons = append(reasons, "and for "+words.Count(omitted, "more node"))
	}
	e.Message = evictionsBlockedPrefix + strings.Join(reasons, "; ") + e.describeExceptions()
	return e
}

// nextToDrain returns a healthy Kafka node on a cordoned Kubernetes node that may be evicted although other pods are
// unschedulable.
//
// This avoids a deadlock when several Kafka pods run on the drained Kubernetes node. If the first evicted pod has a local
// volume, it stays unschedulable until the drain is over. The drain would never end if the second pod waited for it.
//
// The returned node shares no partition with an unschedulable node, and they are not both controllers. So no partition loses
// a second replica, and the quorum does not lose a second voter.
func (c *cluster) nextToDrain() (Node, bool) {
	isUnschedulable := func(n Node) bool { return n.State == Unschedulable }
	in := c.in
	in.Nodes = slices.DeleteFunc(slices.Clone(in.Nodes), isUnschedulable)
	// Go on only if the unschedulable nodes are the only unhealthy nodes, the quorum is known, and a drain is under way.
	if len(c.recovering) != len(c.nodes)-len(in.Nodes) || !c.quorum.known ||
		!slices.ContainsFunc(in.Nodes, func(n Node) bool { return n.OnCordonedKubernetesNode }) {
		return Node{}, false
	}
	schedulable := newCluster(in)
	for _, n := range schedulable.nodes {
		if n.OnCordonedKubernetesNode && schedulable.checkRestart(n) == nil &&
			!slices.ContainsFunc(c.recovering, func(down Node) bool { return c.sharesRedundancyWith(n, down) }) {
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

func (e Evictions) describeExceptions() string {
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
	in.isForEviction, in.Nodes = true, slices.Clone(in.Nodes)
	for i := range in.Nodes {
		n := &in.Nodes[i]
		// Clear both reasons for a restart: an outdated pod revision, and an explicit request, such as a manual rolling update.
		n.DesiredRevision, n.Requested = n.Revision, false
	}
	return in
}

// EvictionTopics returns the sorted topics whose min.insync.replicas the caller has to read before it calls Evictable. The
// list is empty for a healthy cluster, which makes frequent checks cheap.
func EvictionTopics(in Input) []string {
	c := newCluster(in.forEvictions())
	needsISRCheck := map[int32]bool{}
	for _, n := range c.nodes {
		needsISRCheck[n.ID] = c.brokerState(n) == stateServing && c.checkPreconditions(n) == nil
	}
	partitions, _ := in.Partitions.Get()
	topics := map[string]bool{}
	for _, p := range partitions {
		if !isFullyInSync(p) && slices.ContainsFunc(p.InSync, func(id int32) bool { return needsISRCheck[id] }) {
			topics[p.Topic] = true
		}
	}
	return slices.Sorted(maps.Keys(topics))
}

// isFullyInSync reports whether all replicas of a partition are in sync. Such a partition never delays a restart, whatever
// its min.insync.replicas, because waiting could not add another in-sync replica.
func isFullyInSync(p observed.Partition) bool { return len(p.InSync) >= len(p.Replicas) }
