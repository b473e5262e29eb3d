package volumes

import (
	"fmt"
	"strconv"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/volumes/templating"
)

// poolNodes returns the nodes for which the placeholders in a pool's templated volumes, such as {nodeId}, are replaced and
// checked. These are the pool's current nodes and, if all pools are known, the nodes that it will get. If there are none, it
// returns a sample node with the ID 0.
func poolNodes(pool *apiv1.KafkaNodePool, related rule.Related) []templating.Node {
	return currentAndAddedNodes(pool, futureNodeIDs(related.PoolsWith(pool), related)[pool.Name])
}

// nodesInheritingTemplatedVolumes returns the current and future nodes of all pools that use the Kafka's templated volumes.
func nodesInheritingTemplatedVolumes(mergedPools []poolVolumes, related rule.Related) []templating.Node {
	pools := make([]*apiv1.KafkaNodePool, 0, len(mergedPools))
	for _, c := range mergedPools {
		pools = append(pools, c.pool)
	}
	added := futureNodeIDs(pools, related)
	var nodes []templating.Node
	for _, c := range mergedPools {
		if c.inheritsTemplatedVolumes {
			nodes = append(nodes, currentAndAddedNodes(c.pool, added[c.pool.Name])...)
		}
	}
	return nodes
}

// futureNodeIDs returns the IDs of the nodes that each pool will get, by pool name. It returns nil unless all pools are known.
func futureNodeIDs(pools []*apiv1.KafkaNodePool, related rule.Related) map[string][]int32 {
	if !related.HasAllPools {
		return nil
	}
	// PredictNodeIDs uses wasBroker only to find the nodes that lose the broker role. That does not affect the added IDs.
	wasBroker := func(*apiv1.KafkaNodePool) bool { return false }
	added := make(map[string][]int32, len(pools))
	for name, a := range related.PredictNodeIDs(pools, wasBroker) {
		added[name] = a.Added
	}
	return added
}

func currentAndAddedNodes(pool *apiv1.KafkaNodePool, addedIDs []int32) []templating.Node {
	ids := append(nodepool.ValidIDs(pool.Status.NodeIDs), addedIDs...)
	if len(ids) == 0 {
		ids = []int32{0}
	}
	nodes := make([]templating.Node, 0, len(ids))
	prefix := pool.Labels[apiv1.LabelCluster] + "-" + pool.Name + "-"
	for _, id := range ids {
		nodes = append(nodes, templating.Node{ID: int64(id), PodName: prefix + strconv.Itoa(int(id))})
	}
	return nodes
}

// maxWorkers limits the number of Connect or MirrorMaker 2 workers for which placeholders are expanded.
const maxWorkers = 1000

// workerNodes returns the workers 0 to replicas−1. If there are more than maxWorkers, it returns only the first workers and the
// last one, whose name is the longest.
func workerNodes(podPrefix string, replicas int64) []templating.Node {
	replicas = max(replicas, 1)
	node := func(id int64) templating.Node {
		return templating.Node{ID: id, PodName: fmt.Sprintf("%s-%d", podPrefix, id)}
	}
	nodes := make([]templating.Node, 0, min(replicas, maxWorkers))
	for id := range min(replicas, maxWorkers-1) {
		nodes = append(nodes, node(id))
	}
	if replicas > maxWorkers-1 {
		nodes = append(nodes, node(replicas-1))
	}
	return nodes
}

// maxExpandedBytes limits the text in which placeholders are replaced for one resource, summed over all of its nodes.
const maxExpandedBytes = 2 << 20

// limitNodesToCheck returns the nodes for which the placeholders in texts are replaced. Normally these are all nodes. If that
// would exceed maxExpandedBytes, it returns the first nodes that fit, and the last node.
func limitNodesToCheck(nodes []templating.Node, texts []volumeString) []templating.Node {
	const minBytesPerText = 100 // bytes that an expansion costs, however short the text
	bytesPerNode := 1
	for _, t := range texts {
		bytesPerNode += minBytesPerText + len(t.text)
	}
	limit := max(maxExpandedBytes/bytesPerNode, 2)
	if len(nodes) <= limit {
		return nodes
	}
	return append(nodes[:limit-1:limit-1], nodes[len(nodes)-1])
}

// representativeNodes returns a few nodes that are enough to check whether the names, keys and paths in a volume are valid on
// all nodes. Validity depends on how many digits a node ID has, and not on which digits. So the nodes 0 to 999 are reduced to
// 0, 10 and 100.
//
// Set usesPodName for texts that contain {nodePodName}. The result then also has a node for each length of pod name, and for
// each pool whose pod names are invalid.
func representativeNodes(nodes []templating.Node, usesPodName bool) []templating.Node {
	type nameShape struct {
		idDigits, podNameLength int
		invalidPrefix           string // the pod's name without the ID; set only if the name is invalid
	}
	seen := map[nameShape]bool{}
	var representatives []templating.Node
	for _, n := range nodes {
		id := strconv.FormatInt(n.ID, 10)
		k := nameShape{idDigits: len(id)}
		if usesPodName {
			k.podNameLength = len(n.PodName)
			if !isDNSSubdomain(n.PodName) {
				k.invalidPrefix = strings.TrimSuffix(n.PodName, id)
			}
		}
		if !seen[k] {
			seen[k] = true
			representatives = append(representatives, n)
		}
	}
	return representatives
}
