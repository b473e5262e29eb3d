package nodepool

import (
	"slices"
	"strconv"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Node is one node of a Kafka cluster.
type Node struct {
	// ID of the node, unique in its cluster.
	ID int32
	// Pool is the name of its KafkaNodePool.
	Pool string
	// Pod is the name of the node's pod. The node's ConfigMap and its other objects use this name too.
	Pod string
	// Broker and Controller are its roles.
	Broker, Controller bool
	// MetadataVolume is the name of the volume that holds the node's metadata log. It is empty if the node has no metadata
	// log yet.
	MetadataVolume string
}

// PodName returns the name of a node's pod, <cluster>-<pool>-<node ID>, as in Strimzi.
func PodName(cluster, pool string, id int32) string {
	return cluster + "-" + pool + "-" + strconv.Itoa(int(id))
}

// IsBroker reports whether a pool's spec.roles includes broker.
func IsBroker(pool *apiv1.KafkaNodePool) bool {
	return slices.Contains(pool.Spec.Roles, apiv1.RoleBroker)
}

// MayHoldReplicas reports whether roles include broker, or a role that Sluice does not know.
func MayHoldReplicas(roles []string) bool {
	return slices.ContainsFunc(roles, func(role string) bool { return role != apiv1.RoleController })
}

// HasUnknownStorage reports whether a pool has a storage type that Sluice does not know. Such disks may have any name, may hold
// data, and may be deleted with the pool.
func HasUnknownStorage(pool *apiv1.KafkaNodePool) bool {
	isUnknown := func(v apiv1.SingleVolume) bool {
		return !slices.Contains([]string{"", apiv1.StorageEphemeral, apiv1.StoragePersistentClaim, apiv1.StorageJBOD}, v.Type)
	}
	s := pool.Spec.Storage
	return s != nil && (isUnknown(s.SingleVolume) || s.Type == apiv1.StorageJBOD && slices.ContainsFunc(s.Volumes, isUnknown))
}

// IsController reports whether a pool's spec.roles includes controller.
func IsController(pool *apiv1.KafkaNodePool) bool {
	return slices.Contains(pool.Spec.Roles, apiv1.RoleController)
}

// MaxControllersNamed is the maximum number of controllers that a message lists. It is above the size of any usual quorum.
const MaxControllersNamed = 9

// ControllerPods returns the pod names of a cluster's controllers, based on status.nodeIds of its controller pools.
func ControllerPods(cluster string, pools []*apiv1.KafkaNodePool) (pods []string) {
	for _, p := range pools {
		for _, id := range ValidIDs(p.Status.NodeIDs) {
			if IsController(p) {
				pods = append(pods, PodName(cluster, p.Name, id))
			}
		}
	}
	return pods
}
