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
	return nodesWith(pool, addedNodes(related.PoolsWith(pool), related)[pool.Name])
}

// kafkaListNodes returns the nodes of all pools that use the Kafka's templated volumes. It determines them as poolNodes does.
func kafkaListNodes(all []combination, related rule.Related) []templating.Node {
	pools := make([]*apiv1.KafkaNodePool, 0, len(all))
	for _, c := range all {
		pools = append(pools, c.pool)
	}
	added := addedNodes(pools, related)
	var nodes []templating.Node
	for _, c := range all {
		if c.kafkaList {
			nodes = append(nodes, nodesWith(c.pool, added[c.pool.Name])...)
		}
	}
	return nodes
}

// addedNodes returns the IDs of the nodes that each pool will get, by pool name. It returns nil unless all pools are known.
func addedNodes(pools []*apiv1.KafkaNodePool, related rule.Related) map[string][]int32 {
	if !related.AllPools {
		return nil
	}
	never := func(*apiv1.KafkaNodePool) bool { return false }
	added := make(map[string][]int32, len(pools))
	for name, a := range related.Assign(pools, never) {
		added[name] = a.Added
	}
	return added
}

func nodesWith(pool *apiv1.KafkaNodePool, added []int32) []templating.Node {
	ids := append(nodepool.ValidIDs(pool.Status.NodeIDs), added...)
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

// maxNodes limits the number of Connect or MirrorMaker 2 workers for which placeholders are expanded.
const maxNodes = 1000

// workerNodes returns the workers 0 to replicas−1. Above maxNodes, it returns the first workers and the last one, whose name is
// the longest.
func workerNodes(podPrefix string, replicas int64) []templating.Node {
	replicas = max(replicas, 1)
	node := func(id int64) templating.Node {
		return templating.Node{ID: id, PodName: fmt.Sprintf("%s-%d", podPrefix, id)}
	}
	nodes := make([]templating.Node, 0, min(replicas, maxNodes))
	for id := range min(replicas, maxNodes-1) {
		nodes = append(nodes, node(id))
	}
	if replicas > maxNodes-1 {
		nodes = append(nodes, node(replicas-1))
	}
	return nodes
}

// maxExpanded limits the bytes of text that are expanded for one object.
const maxExpanded = 2 << 20

// nodesWithinLimit returns the nodes for which the texts are expanded. If all nodes would exceed maxExpanded, it returns the
// first nodes that fit, and the last node.
func nodesWithinLimit(nodes []templating.Node, texts []sourceText) []templating.Node {
	const least = 100 // bytes that an expansion costs, however short the text
	cost := 1
	for _, t := range texts {
		cost += least + len(t.text)
	}
	limit := max(maxExpanded/cost, 2)
	if len(nodes) <= limit {
		return nodes
	}
	return append(nodes[:limit-1:limit-1], nodes[len(nodes)-1])
}

// representativeNodes returns a few nodes that are enough to check whether the names, keys and paths in a volume are valid on
// all nodes. Wherever one digit is allowed, every digit is, so nodes whose IDs have the same number of digits give the same
// result, and only the first of them is returned. Set podNames for texts that contain {nodePodName}. Nodes are then also told
// apart by the length of the pod name and, if that name is itself invalid, by its prefix. A thousand nodes of one pool are
// reduced to about four.
func representativeNodes(nodes []templating.Node, podNames bool) []templating.Node {
	type kind struct {
		digits, length int
		invalid        string // the pod's name before the ID
	}
	seen := map[kind]bool{}
	var first []templating.Node
	for _, n := range nodes {
		id := strconv.FormatInt(n.ID, 10)
		k := kind{digits: len(id)}
		if podNames {
			k.length = len(n.PodName)
			if !isSubdomain(n.PodName) {
				k.invalid = strings.TrimSuffix(n.PodName, id)
			}
		}
		if !seen[k] {
			seen[k] = true
			first = append(first, n)
		}
	}
	return first
}
