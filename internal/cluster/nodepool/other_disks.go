package nodepool

import (
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// HasControllers reports whether a pool has the controller role in its spec or in its status.
func HasControllers(pool *apiv1.KafkaNodePool) bool {
	return IsController(pool) || slices.Contains(pool.Status.Roles, apiv1.RoleController)
}

// AdviceForReplacingDisks returns the part of a message that tells the user how to move a pool's data to disks of another class,
// type or size. The usual way is to replace the pool with a new one. That is not possible for a pool with controllers,
// because the voters of a static quorum cannot change.
func AdviceForReplacingDisks(pool *apiv1.KafkaNodePool) string {
	const guide = " (docs/guides/other-disks.md)"
	switch {
	case !HasControllers(pool):
		return "to move the data, add a pool with the new disks and scale this one to 0" + guide
	case IsBroker(pool):
		return "to move the data, add a pool of brokers with the new disks and remove broker from the roles of this one" + guide
	}
	return "controllers cannot move to another pool" + guide
}
