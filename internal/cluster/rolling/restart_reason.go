package rolling

import (
	"cmp"
	"fmt"
)

// describeRestart says why a node is restarted, and what the restart disrupts.
func (c *cluster) describeRestart(n Node) string {
	reason := cmp.Or(n.Reason, fmt.Sprintf("pod %s has revision %q, and %q is desired", n.Pod, n.Revision, n.DesiredRevision))
	if c.isDown(n) {
		return reason + "; the node is down anyway"
	}
	if partitions := c.restartImpacts[n.ID].noSpareReplica; c.brokerState(n) == stateServing && partitions.count > 0 {
		reason += fmt.Sprintf("; meanwhile %s will be below min.insync.replicas, because the replication factor leaves no spare replica",
			partitions.format())
	}
	if c.controllerState(n) == stateServing && c.controllerCount == 1 {
		reason += "; it is the only controller, so metadata cannot change until it is back"
	}
	return reason
}
