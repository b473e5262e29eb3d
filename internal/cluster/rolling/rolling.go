// Package rolling decides which node of a Kafka cluster is restarted next, and which pods may be evicted. Nodes go down one
// at a time, and only if that endangers neither a partition nor the controller quorum.
package rolling

import (
	"cmp"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Next picks the node to restart now. Normally that is the first node in restart order whose absence takes no partition
// below min.insync.replicas and leaves a majority of the controllers caught up. At most one node is restarted at a time: the
// next node waits until the previous node is ready, in sync and reachable for clients.
//
// A node that is already down skips these checks, so that a cluster that a bad configuration has taken down can be repaired. Such
// a node waits in only two cases. It waits while any pod of the cluster is terminating. It also waits if its current pod might
// still become ready while an already updated pod is unready, because the update could be broken.
func Next(in Input) Decision {
	c := newCluster(in)
	var d Decision
	// The restart order groups nodes by ascending rank. Unhealthy nodes come first: those that are not serving (rankUnready),
	// then those that serve but are out of sync (rankOutOfSync). All greater ranks are for healthy nodes: standby controllers,
	// the active controller, and brokers. firstHealthy is the first healthy node in that order. If it has to wait, only nodes of
	// the same rank may go before it.
	var firstHealthy *Node
	for _, n := range c.restartCandidates() {
		d.NodesToRestart = append(d.NodesToRestart, n.ID)
		switch {
		case d.Restart != nil:
			d.Waits = append(d.Waits, blockedByRestartOrder(n, d.Restart.Node))
			continue
		case firstHealthy != nil && c.rank(*firstHealthy) != c.rank(n):
			d.Waits = append(d.Waits, blockedByRestartOrder(n, firstHealthy.ID))
			continue
		case firstHealthy == nil && c.rank(n) > rankOutOfSync:
			firstHealthy = &n
		}
		if wait := c.checkRestart(n); wait != nil {
			d.Waits = append(d.Waits, *wait)
			continue
		}
		d.Restart = &Restart{Node: n.ID, NodeIsServing: c.rank(n) > rankUnready, Reason: c.describeRestart(n)}
	}
	slices.Sort(d.NodesToRestart)
	slices.SortFunc(d.Waits, func(a, b Wait) int { return cmp.Compare(a.Node, b.Node) })
	return d
}

// Input is the observed state on which Next and Evictable decide.
type Input struct {
	// Nodes lists all nodes of the cluster, in any order.
	Nodes []Node
	// Registration lists the registered brokers, and Partitions the partitions with their ISRs. Partitions is unknown if
	// Kafka's metadata is stale.
	Registration observed.Value[observed.Registration]
	Partitions   observed.Value[[]observed.Partition]
	// MinInSync is min.insync.replicas by topic. It must cover the topics with an in-sync replica on a broker that could be
	// restarted next. The function Topics lists them.
	MinInSync observed.Value[map[string]int]
	// Quorum is the state of the controller quorum.
	Quorum observed.Value[observed.Quorum]

	// isForEviction is true if the decision is about evictions rather than restarts.
	isForEviction bool
}

// Decision says which node to restart now, and why the other nodes wait. Its lists are sorted by node ID.
type Decision struct {
	// NodesToRestart lists the nodes that need a restart. While it is not empty, the caller must requeue soon, because no Kubernetes
	// event signals that a replica is back in sync.
	NodesToRestart []int32
	// Restart is the restart to perform now, or nil if no node may be restarted.
	Restart *Restart
	// Waits explains, for every other node in NodesToRestart, what it is waiting for.
	Waits []Wait
}

// Restart is the node that must be restarted now.
type Restart struct {
	Node int32
	// NodeIsServing is true if the node is ready and serving, so that the restart affects the cluster.
	NodeIsServing bool
	// Reason says why the node is restarted, and what the restart disrupts.
	Reason string
}

// Wait is why a node is not restarted now.
type Wait struct {
	Node  int32
	Cause Cause
	// Message says what the node is waiting for, and what a user can do.
	Message string
}

// Cause is what a node waits for.
type Cause string

// The causes for which a restart waits.
const (
	// CauseRestartOrder means that other nodes come first in the restart order.
	CauseRestartOrder Cause = "Turn"
	// CauseNode means that the restart of another node is not complete.
	CauseNode Cause = "Node"
	// CausePartitions means that partitions would fall below min.insync.replicas.
	CausePartitions Cause = "Partitions"
	// CauseQuorum means that no majority of the controllers would be caught up.
	CauseQuorum Cause = "Quorum"
	// CauseUnobserved means that the state needed for the safety check could not be observed.
	CauseUnobserved Cause = "Unobserved"
)

// Node is one node of the cluster.
type Node struct {
	ID int32
	// Pod is its pod's name.
	Pod string
	// Broker and Controller are the roles of the running pod, or the desired roles if the node has no pod.
	Broker, Controller bool
	// State of its pod.
	State PodState
	// Starting is true if the pod is not ready yet, but may become ready. Failed is true if its container keeps crashing.
	Starting, Failed bool
	// Settling is true if the pod's IP address is so new that clients may still have the previous address cached.
	Settling bool
	// Overdue is true if the pod is still terminating after its grace period.
	Overdue bool
	// OnCordonedKubernetesNode is true if the pod runs on a cordoned Kubernetes node.
	OnCordonedKubernetesNode bool
	// Revision is the hash of the spec and configs with which the current pod was created.
	Revision string
	// DesiredRevision is the revision that the pod should have. If it differs from Revision, the node needs a restart.
	DesiredRevision string
	// Requested is true if the node needs a restart whatever its revision, for example because a user asked for one.
	Requested bool
	// Reason says why the node needs a restart. If it is empty, messages give the two revisions instead.
	Reason string
}

// PodState is the state of a node's pod.
type PodState int

// States of a pod. If several states apply, the pod is in the first of them.
const (
	// Missing means that the node has no pod.
	Missing PodState = iota
	// Terminating means that the pod is being deleted.
	Terminating
	// Unschedulable means that the pod cannot be scheduled.
	Unschedulable
	// Unready means that the pod exists and is not ready.
	Unready
	// Ready means that the pod's Ready condition is true.
	Ready
)

// cluster is an Input, indexed for queries.
type cluster struct {
	in             Input
	nodes          []Node // ascending by ID
	restartImpacts map[int32]*restartImpact
	registered     map[int32]observed.Broker
	quorum         quorum

	readyBrokers, readyControllers, controllerCount int

	// Both lists hold unhealthy nodes: nodes that are not ready or not in sync. The nodes in unhealthyOutdated still need a
	// restart. The nodes in recovering do not, because their restart has already begun or they are up to date.
	recovering, unhealthyOutdated []Node
}

func newCluster(in Input) *cluster {
	c := &cluster{
		in: in, restartImpacts: in.restartImpacts(), quorum: in.readQuorum(),
		nodes: slices.SortedFunc(slices.Values(in.Nodes), func(a, b Node) int { return cmp.Compare(a.ID, b.ID) }),
	}
	registration, _ := in.Registration.Get()
	c.registered = make(map[int32]observed.Broker, len(registration.Brokers))
	for _, b := range registration.Brokers {
		c.registered[b.ID] = b
	}
	for _, n := range c.nodes {
		if n.Controller {
			c.controllerCount++
		}
		if n.State == Ready && n.Broker {
			c.readyBrokers++
		}
		if n.State == Ready && n.Controller {
			c.readyControllers++
		}
		switch {
		case c.isHealthy(n):
		case n.needsRestart():
			c.unhealthyOutdated = append(c.unhealthyOutdated, n)
		default:
			c.recovering = append(c.recovering, n)
		}
	}
	return c
}
