// Package rolling decides which node of a Kafka cluster is restarted next, and which may be
// evicted: one at a time, and only where neither a partition nor the metadata quorum suffers.
package rolling

import (
	"cmp"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Next picks the node to restart now. At most one node is restarted at a time: the
// next one waits until the last is ready and in sync again, and clients can find it. Nodes
// that are down anyway wait only while a pod terminates or while they may still start, so
// that a cluster which a bad configuration has taken down can be fixed.
//
// Of the others, in turn, it picks the first without which no partition falls below
// min.insync.replicas and a majority of the controllers stays caught up.
func Next(in Input) Decision {
	c := newCluster(in)
	var d Decision
	var turn *Node
	for _, n := range c.candidates() {
		d.Need = append(d.Need, n.ID)
		switch {
		case d.Restart != nil:
			d.Waits = append(d.Waits, turnWait(n, d.Restart.Node))
			continue
		case turn != nil && c.rank(*turn) != c.rank(n):
			d.Waits = append(d.Waits, turnWait(n, turn.ID))
			continue
		case turn == nil && c.rank(n) > rankBehind:
			turn = &n
		}
		if wait := c.check(n); wait != nil {
			d.Waits = append(d.Waits, *wait)
			continue
		}
		d.Restart = &Restart{Node: n.ID, Disrupts: c.rank(n) > rankUnready, Reason: c.reason(n)}
	}
	slices.Sort(d.Need)
	slices.SortFunc(d.Waits, func(a, b Wait) int { return cmp.Compare(a.Node, b.Node) })
	return d
}

// Input is what a decision is made from.
type Input struct {
	// Nodes are all of the cluster, in any order.
	Nodes []Node
	// Registration and Partitions as they were observed. Stale partitions count as not observed.
	Registration observed.Value[observed.Registration]
	Partitions   observed.Value[[]observed.Partition]
	// MinInSync is min.insync.replicas by topic; it is needed for those of Topics.
	MinInSync observed.Value[map[string]int]
	// Quorum as it was observed.
	Quorum observed.Value[observed.Quorum]

	// evicting is set where the decision is about evictions.
	evicting bool
}

// Decision is which node is restarted now. Lists ascend by ID.
type Decision struct {
	// Need are the nodes that need a restart. While it is not empty, check again soon: no
	// event is sent when a replica is back in sync.
	Need []int32
	// Restart is the one to be restarted now; nil if none may be.
	Restart *Restart
	// Waits are all others of Need, and what they wait for.
	Waits []Wait
}

// Restart is the node that must be restarted now.
type Restart struct {
	Node int32
	// Disrupts reports that its pod is ready and serves until then.
	Disrupts bool
	// Reason says why it is restarted, and what the restart disrupts.
	Reason string
}

// Wait is why a node is not restarted now.
type Wait struct {
	Node  int32
	Cause Cause
	// Message says what it waits for, and what a user can do.
	Message string
}

// Cause is what a node waits for.
type Cause string

// Causes.
const (
	// CauseTurn: others come first.
	CauseTurn Cause = "Turn"
	// CauseNode: the restart of another node is not complete.
	CauseNode Cause = "Node"
	// CausePartitions: partitions would fall below min.insync.replicas.
	CausePartitions Cause = "Partitions"
	// CauseQuorum: no majority of the controllers would be caught up.
	CauseQuorum Cause = "Quorum"
	// CauseUnobserved: what has to be known could not be observed.
	CauseUnobserved Cause = "Unobserved"
)

// Node is one node of the cluster.
type Node struct {
	ID int32
	// Pod is its pod's name.
	Pod string
	// Broker and Controller are the roles that its running pod has, or without one
	// those that are desired.
	Broker, Controller bool
	// State of its pod.
	State PodState
	// Starting reports that its pod is not ready yet, but may become ready. Failed reports
	// that its container keeps crashing.
	Starting, Failed bool
	// Settling reports that its pod's address is so new that clients may still have the last one.
	Settling bool
	// Overdue reports that its pod still terminates after its grace period.
	Overdue bool
	// Draining reports that its pod runs on a cordoned Kubernetes node.
	Draining bool
	// Revision is the revision of its pod.
	Revision string
	// DesiredRevision is the revision that it should have. Where it differs, the node needs a restart.
	DesiredRevision string
	// Requested reports that a user asked for its restart, whatever its revision.
	Requested bool
	// Reason says why it needs a restart; if empty, the revisions are named.
	Reason string
}

// PodState is the state of a node's pod.
type PodState int

// States of a pod; each pod is in exactly one, the first that fits.
const (
	// Missing: there is none.
	Missing PodState = iota
	// Terminating: it is being deleted.
	Terminating
	// Unschedulable: it cannot be scheduled.
	Unschedulable
	// Unready: it exists and is not ready.
	Unready
	// Ready as its condition says.
	Ready
)

// cluster is an Input, indexed for queries.
type cluster struct {
	in         Input
	nodes      []Node // ascending by ID
	impacts    map[int32]*impact
	registered map[int32]observed.Broker
	quorum     quorum

	readyBrokers, readyControllers, controllers int

	// Nodes that are not ready and in sync: those with the desired revision, and those
	// that still have to be restarted.
	unfinished, outdated []Node
}

func newCluster(in Input) *cluster {
	c := &cluster{
		in: in, impacts: in.impacts(), quorum: in.readQuorum(),
		nodes: slices.SortedFunc(slices.Values(in.Nodes), func(a, b Node) int { return cmp.Compare(a.ID, b.ID) }),
	}
	registration, _ := in.Registration.Get()
	c.registered = make(map[int32]observed.Broker, len(registration.Brokers))
	for _, b := range registration.Brokers {
		c.registered[b.ID] = b
	}
	for _, n := range c.nodes {
		if n.Controller {
			c.controllers++
		}
		if n.State == Ready && n.Broker {
			c.readyBrokers++
		}
		if n.State == Ready && n.Controller {
			c.readyControllers++
		}
		switch {
		case c.complete(n):
		case n.needsRestart():
			c.outdated = append(c.outdated, n)
		default:
			c.unfinished = append(c.unfinished, n)
		}
	}
	return c
}
