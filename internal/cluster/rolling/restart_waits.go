package rolling

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/words"
)

// Message returns the condition message that explains why no node is being restarted. It is empty if a node is being
// restarted, or if no node needs a restart.
func (d Decision) Message() string {
	if d.Restart != nil || len(d.Waits) == 0 {
		return ""
	}
	var texts []string
	left := 0
	for _, w := range d.Waits {
		switch {
		case w.Cause == CauseTurn:
		case len(texts) < maxReasons:
			texts = append(texts, w.Message)
		default:
			left++
		}
	}
	message := words.Count(len(d.Need), "node") + " must be restarted, but none can be now: " + strings.Join(texts, "; ")
	if left > 0 {
		message += "; and " + words.Count(left, "more node")
	}
	return message + "."
}

// maxReasons is how many different reasons a condition gives.
const maxReasons = 3

// check returns why a node may not be restarted now, or nil if the restart is safe.
func (c *cluster) check(n Node) *Wait {
	if wait := c.checkOrder(n); wait != nil {
		return wait
	}
	if c.asBroker(n) == up {
		if wait := c.checkBroker(n); wait != nil {
			return wait
		}
	}
	if c.asController(n) == up {
		return c.checkController(n)
	}
	return nil
}

// checkOrder returns a Wait if n must wait for another node, or if the state of the cluster is too uncertain for a restart.
func (c *cluster) checkOrder(n Node) *Wait {
	// A pod on an unreachable Kubernetes node looks down but keeps running. If several such pods were deleted, they would
	// all stop at once when their Kubernetes nodes return.
	if i := slices.IndexFunc(c.unfinished, func(o Node) bool { return o.State == Terminating }); i >= 0 {
		return c.nodeWait(n, c.unfinished[i])
	}
	if other, waits := c.failingRolloutNode(n); waits {
		return c.nodeWait(n, other)
	}
	asBroker, asController := c.asBroker(n), c.asController(n)
	if asBroker == unclear || asController == unclear {
		return c.unclearWait(n)
	}
	if c.isDown(n) {
		return nil
	}
	if other, waits := c.waitsFor(n); waits {
		return c.nodeWait(n, other)
	}
	if !c.in.Partitions.Known() && c.readyBrokers > 0 {
		// Without the partitions, it is unknown whether the brokers are back in sync.
		return c.unobservedWait(n, "the partitions", c.in.Partitions.Err())
	}
	// Wait while another node has only just come back with a new IP address. Restarting n would move leadership to that node,
	// and clients may still have its old address cached.
	if i := slices.IndexFunc(c.nodes, func(o Node) bool { return o.ID != n.ID && c.isSettling(o) }); i >= 0 {
		return c.nodeWait(n, c.nodes[i])
	}
	return nil
}

// isSettling reports whether a node's restart is complete, except that clients may not find it yet.
func (c *cluster) isSettling(n Node) bool { return n.Settling && c.complete(n) }

// failingRolloutNode protects a node n that is not ready from a new pod revision that may be broken. If another node already
// has the desired revision and is not ready, that node is returned, and n has to wait for it: n might still recover with its
// old revision, whereas the new one could keep it down for good. n does not wait in these cases:
//
//   - n is ready, or its container keeps crashing.
//   - The quorum is not known, and n is not just starting.
//   - The decision is about an eviction, which does not change a pod's revision.
func (c *cluster) failingRolloutNode(n Node) (Node, bool) {
	if c.in.evicting || n.State == Ready || n.Failed || !n.Starting && !c.quorum.known {
		return Node{}, false
	}
	i := slices.IndexFunc(c.unfinished, func(o Node) bool { return o.State != Ready })
	if i < 0 {
		return Node{}, false
	}
	return c.unfinished[i], true
}

// waitsFor returns a node that must be ready and in sync before n is restarted. An unhealthy node does not wait for other
// unhealthy nodes that also need a restart, because they would all wait for each other and none could be repaired.
func (c *cluster) waitsFor(n Node) (Node, bool) {
	lists := [][]Node{c.unfinished}
	if c.complete(n) {
		lists = append(lists, c.outdated)
	}
	for _, list := range lists {
		for _, other := range list {
			// Exception: while the quorum is not known, a controller does not wait for brokers, because no broker can start
			// without a quorum. A later check still holds that controller back, with a message that says how to restart it by
			// hand.
			if other.ID != n.ID && (c.quorum.known || c.controllers == 1 || !n.Controller || other.Controller) {
				return other, true
			}
		}
	}
	return Node{}, false
}

// complete reports whether a node has fully recovered from its last restart: its pod is ready, all of its replicas are in
// sync, and it is not known to be fenced or to lag behind the active controller.
func (c *cluster) complete(n Node) bool {
	return n.State == Ready && !c.fenced(n) && c.impacts[n.ID].behind.count == 0 && !c.lags(n)
}

// fenced reports whether a broker is known to be fenced or unregistered. Its pod may still be ready, because a broker opens
// its listener before it registers.
func (c *cluster) fenced(n Node) bool {
	broker, registered := c.registered[n.ID]
	return n.Broker && c.in.Registration.Known() && (!registered || broker.Fenced)
}

// lags reports whether a voter or a broker is behind the active controller. This detects a broker that has lost its
// connection to the controllers, which stays in every ISR until it is fenced.
func (c *cluster) lags(n Node) bool {
	return (n.Broker || c.quorum.isVoter(n.ID)) && c.quorum.IsBehind(n.ID)
}

// needsRestart reports whether a node's pod is outdated, or its restart was requested, and
// the restart has not begun.
func (n Node) needsRestart() bool {
	return (n.Revision != n.DesiredRevision || n.Requested) && n.State != Missing && n.State != Terminating
}

func (c *cluster) nodeWait(n, other Node) *Wait {
	return &Wait{n.ID, CauseNode, fmt.Sprintf("node %d waits for node %d: %s", n.ID, other.ID, c.describeProblem(other))}
}

// describeProblem says what is wrong with a node, and what to do about it.
func (c *cluster) describeProblem(n Node) string {
	switch n.State {
	case Missing:
		return "it has no pod"
	case Terminating:
		if n.Overdue {
			return "its pod " + n.Pod + " is terminating, and its grace period is over; if its Kubernetes node is gone for good, delete the Node"
		}
		return "its pod " + n.Pod + " is terminating"
	case Unschedulable:
		return "its pod " + n.Pod + " cannot be scheduled; see the pod's events"
	case Unready:
		return "its pod " + n.Pod + " is not ready; if it stays so, see the pod's events and log"
	}
	if c.fenced(n) {
		return "its pod " + n.Pod + " is ready, but its broker is fenced or not registered; if it stays so, see the pod's log"
	}
	if behind := c.impacts[n.ID].behind; behind.count > 0 {
		return "it is not in sync for " + behind.text() + "; if it stays so, see the log of pod " + n.Pod
	}
	if c.lags(n) {
		return "it lags behind the active controller; if it stays so, see the log of pod " + n.Pod
	}
	return "its pod " + n.Pod + " has a new address, which clients may not know yet; this ends after the operator's --settle-time"
}

func (c *cluster) unclearWait(n Node) *Wait {
	what, err := "its registration", c.in.Registration.Err()
	if c.asBroker(n) != unclear {
		what, err = "the quorum of the controllers", c.in.Quorum.Err()
	}
	return &Wait{n.ID, CauseUnobserved, fmt.Sprintf("the pod of node %d is not ready, but Kafka may still run on it: %s could not be read (%v); "+
		"%s", n.ID, what, err, c.restartAdvice(n))}
}

func (c *cluster) unobservedWait(n Node, what string, err error) *Wait {
	return &Wait{n.ID, CauseUnobserved, fmt.Sprintf("node %d is in use, and %s could not be read (%v); %s", n.ID, what, err, c.restartAdvice(n))}
}

// restartAdvice returns the advice for a restart that is blocked. It never advises restarting a broker that could not start
// again.
func (c *cluster) restartAdvice(n Node) string {
	if n.Broker && c.lacksController() {
		return "bring the controllers back first, because a broker cannot start without them"
	}
	return manualRestartAdvice(n.Pod)
}

func manualRestartAdvice(pod string) string {
	return "to restart it anyway, annotate pod " + pod + " with strimzi.io/manual-rolling-update=true, then delete it"
}
