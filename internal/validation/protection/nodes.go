package protection

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

var poolRules = []rule.Rule[deletion[*apiv1.KafkaNodePool]]{{
	Name: "pool-protected-deletion",
	Summary: "A node pool with brokers or controllers cannot be deleted while its Kafka has `sluice.dev/deletion-policy: protect`, even if the brokers " +
		"are empty or the Kafka has the `strimzi.io/skip-broker-scaledown-check` annotation. Scale a pool of brokers to 0 first.",
	Needs:          rule.NeedsDeletion,
	AlwaysEnforced: cannotBeUndone,
	Check:          checkPoolDeletion,
}}

func checkPoolDeletion(d deletion[*apiv1.KafkaNodePool]) []rule.Finding {
	pool, kafka := d.object, d.related.Kafka
	if !Protected(kafka) || !hasNodes(pool) {
		return nil
	}
	nodes, fix := "brokers", "scale the pool to 0 first (spec.replicas), and delete it once its brokers are gone"
	if nodepool.HasControllers(pool) {
		if !hasBrokers(pool) && kafka.Status.ClusterID != "" {
			return nil // pool-deletion-controllers knows which pools a running quorum needs
		}
		nodes, fix = "controllers", "keep the pool"
	}
	return refuse(fmt.Sprintf("the pool has %s of the protected Kafka %s: %s; to remove the whole cluster, first remove the annotation %s "+
		"from the Kafka in a separate change", nodes, kafka.Name, fix, apiv1.AnnotationDeletionPolicy))
}

// hasNodes reports whether a pool has nodes or asks for some. A pool that was restored from a backup has no status yet.
func hasNodes(pool *apiv1.KafkaNodePool) bool {
	replicas, _ := nodepool.DesiredReplicas(pool)
	return replicas > 0 || len(pool.Status.NodeIDs) > 0
}

// hasBrokers also counts nodes that are about to lose the broker role.
func hasBrokers(pool *apiv1.KafkaNodePool) bool {
	return hasNodes(pool) && (nodepool.IsBroker(pool) || slices.Contains(pool.Status.Roles, apiv1.RoleBroker))
}

var pvcDeletion = rule.Rule[deletion[metav1.Object]]{
	Name: "pvc-protected-deletion",
	Summary: "A PVC of a Kafka with `sluice.dev/deletion-policy: protect` cannot be deleted while its node and its volume are in a node pool. " +
		"To replace one disk, first annotate its PVC with `sluice.dev/deletion-policy: delete`.",
	Needs:          rule.NeedsDeletion,
	AlwaysEnforced: cannotBeUndone,
	Check:          checkPVCDeletion,
}

func checkPVCDeletion(d deletion[metav1.Object]) []rule.Finding {
	pvc, kafka := d.object, d.related.Kafka
	if !Protected(kafka) || isPolicy(pvc.GetAnnotations()[apiv1.AnnotationDeletionPolicy], apiv1.DeletionPolicyDelete) {
		return nil
	}
	for i := range d.related.Pools {
		if node, found := nodeOf(pvc.GetName(), kafka, &d.related.Pools[i]); found {
			release := words.Kubectl("annotate", "pvc", []string{pvc.GetName()}, pvc.GetNamespace(), apiv1.AnnotationDeletionPolicy+"="+apiv1.DeletionPolicyDelete, "--overwrite")
			return refuse(fmt.Sprintf("this is a disk of node %d of the protected Kafka %s: to replace the disk with an empty one, first run `%s`", node, kafka.Name, release))
		}
	}
	return nil
}

// nodeOf returns the node of a pool that uses a PVC. Sluice and Strimzi name it <volume>-<cluster>-<pool>-<node ID>, and both
// remove a node from the pool's status before they delete its PVCs, so a scale-down is not refused.
func nodeOf(pvc string, kafka *apiv1.Kafka, pool *apiv1.KafkaNodePool) (id int64, found bool) {
	id, err := strconv.ParseInt(pvc[strings.LastIndex(pvc, "-")+1:], 10, 32)
	if err != nil {
		return 0, false
	}
	// Until the operator has written the status of a restored pool, any ID may be one of its nodes.
	unassigned := len(pool.Status.NodeIDs) == 0 && hasNodes(pool) && pool.DeletionTimestamp == nil
	if !unassigned && !slices.Contains(pool.Status.NodeIDs, id) {
		return 0, false
	}
	node := nodepool.Node{ID: int32(id), Pod: nodepool.PodName(kafka.Name, pool.Name, int32(id))}
	return id, slices.ContainsFunc(brokerconfig.Volumes(pool, node), func(v brokerconfig.Volume) bool { return v.ClaimName == pvc })
}
