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

// This file has the rules that keep the node pools and PVCs of a protected Kafka from being deleted. A Kafka is protected if it
// has the annotation sluice.dev/deletion-policy: protect.

var poolRules = []rule.Rule[deletion[*apiv1.KafkaNodePool]]{{
	Name: "pool-protected-deletion",
	Summary: "A node pool with brokers or controllers cannot be deleted while its Kafka has `sluice.dev/deletion-policy: protect`, even if the brokers " +
		"are empty or the Kafka has the `strimzi.io/skip-broker-scaledown-check` annotation. Scale a pool of brokers to 0 first.",
	Needs:                 rule.NeedsDeleteRequest,
	AlwaysEnforcedBecause: cannotBeUndone,
	Check:                 checkPoolDeletion,
}}

func checkPoolDeletion(d deletion[*apiv1.KafkaNodePool]) []rule.Finding {
	pool, kafka := d.object, d.related.Kafka
	if !Protected(kafka) || !hasNodes(pool) {
		return nil
	}
	nodeKind, fix := "brokers", "scale the pool to 0 first (spec.replicas), and delete it once its brokers are gone"
	if nodepool.HasControllers(pool) {
		if !hasBrokers(pool) && kafka.Status.ClusterID != "" {
			return nil // for a running cluster, the rule pool-deletion-controllers decides whether the quorum needs this pool
		}
		nodeKind, fix = "controllers", "keep the pool"
	}
	return refuseDeletion(fmt.Sprintf("the pool has %s of the protected Kafka %s: %s; to remove the whole cluster, first remove the annotation %s "+
		"from the Kafka in a separate change", nodeKind, kafka.Name, fix, apiv1.AnnotationDeletionPolicy))
}

// hasNodes reports whether a pool has nodes or asks for some. A pool that was restored from a backup has no status yet.
func hasNodes(pool *apiv1.KafkaNodePool) bool {
	replicas, _ := nodepool.DesiredReplicas(pool)
	return replicas > 0 || len(pool.Status.NodeIDs) > 0
}

// hasBrokers reports whether a pool has brokers or asks for some. If the broker role was removed from the spec, the nodes count
// as brokers for as long as the status lists that role.
func hasBrokers(pool *apiv1.KafkaNodePool) bool {
	return hasNodes(pool) && nodepool.MayHoldReplicas(slices.Concat(pool.Spec.Roles, pool.Status.Roles))
}

var pvcDeletion = rule.Rule[deletion[metav1.Object]]{
	Name: "pvc-protected-deletion",
	Summary: "A PVC of a Kafka with `sluice.dev/deletion-policy: protect` cannot be deleted while its node and its volume are in a node pool. " +
		"To replace one disk, first annotate its PVC with `sluice.dev/deletion-policy: delete`.",
	Needs:                 rule.NeedsDeleteRequest,
	AlwaysEnforcedBecause: cannotBeUndone,
	Check:                 checkPVCDeletion,
}

func checkPVCDeletion(d deletion[metav1.Object]) []rule.Finding {
	node, protected := nodeOfProtectedPVC(d.object, d.related)
	if !protected {
		return nil
	}
	return refuseDeletion(fmt.Sprintf("this is a disk of node %d of the protected Kafka %s: to replace the disk with an empty one, first run `%s`",
		node, d.related.Kafka.Name, unprotectCommand(d.object.GetNamespace(), d.object.GetName())))
}

// podDeletion counts as a rule about a deletion, because the annotation asks Strimzi to delete the pod and its PVCs.
var podDeletion = rule.Rule[deletion[metav1.Object]]{
	Name: "pod-protected-disks",
	Summary: "A pod cannot get the annotation `strimzi.io/delete-pod-and-pvc` while one of its PVCs is protected, because Strimzi would stop the node " +
		"and then wait in vain for the deletion of the PVC. First annotate each PVC of the pod with `sluice.dev/deletion-policy: delete`. " +
		"In namespaces where Sluice may not read PVCs, the rule only warns.",
	Clusters:              rule.RunByStrimzi,
	Needs:                 rule.NeedsDeleteRequest,
	AlwaysEnforcedBecause: "the protection of the PVCs would keep the node down",
	Check:                 checkPodDeletion,
}

// checkPodDeletion refuses strimzi.io/delete-pod-and-pvc on a pod with protected PVCs, because the annotation would only cause
// downtime. Strimzi first deletes the pod, and then the PVCs whose names end with the pod's name (ManualPodCleaner). Sluice
// would refuse to delete those PVCs. Strimzi notices that only after waiting five minutes for a PVC to disappear, and the node
// stays down all that time (internalDelete in AbstractNamespacedResourceOperator).
func checkPodDeletion(d deletion[metav1.Object]) []rule.Finding {
	pod, kafka := d.object, d.related.Kafka
	// Only Strimzi acts on the annotation, so the rule skips a cluster that Sluice runs (HandedOver).
	if !Protected(kafka) || kafka.HandedOver() || !strings.EqualFold(pod.GetAnnotations()[apiv1.AnnotationDeletePodAndPVC], "true") {
		return nil
	}
	path := rule.AnnotationPath(apiv1.AnnotationDeletePodAndPVC)
	pvcs, known := d.related.PVCs[pod.GetNamespace()]
	if !known {
		return []rule.Finding{{Path: path, Message: fmt.Sprintf("the Kafka is protected, so Strimzi keeps this node down for minutes unless each of its PVCs "+
			"has the annotation %s: %s", apiv1.AnnotationDeletionPolicy, apiv1.DeletionPolicyDelete)}}
	}
	var protectedPVCs []string
	for i := range pvcs {
		if _, protected := nodeOfProtectedPVC(&pvcs[i], d.related); protected && strings.HasSuffix(pvcs[i].Name, pod.GetName()) {
			protectedPVCs = append(protectedPVCs, pvcs[i].Name)
		}
	}
	if len(protectedPVCs) == 0 {
		return nil
	}
	slices.Sort(protectedPVCs)
	return []rule.Finding{{Severity: rule.Refuse, ShowAsForbiddenField: true, Path: path, Message: fmt.Sprintf(
		"the Kafka %s is protected, so Strimzi would stop this node but could not delete its disks: to replace them with empty ones, first run `%s`",
		kafka.Name, unprotectCommand(pod.GetNamespace(), protectedPVCs...))}}
}

// nodeOfProtectedPVC returns the ID of the node that uses a PVC, if that PVC is protected from deletion.
func nodeOfProtectedPVC(pvc metav1.Object, related rule.Related) (node int64, protected bool) {
	if !Protected(related.Kafka) || pvc.GetDeletionTimestamp() != nil || equalsDeletionPolicy(pvc.GetAnnotations()[apiv1.AnnotationDeletionPolicy], apiv1.DeletionPolicyDelete) {
		return 0, false
	}
	for i := range related.Pools {
		if node, found := nodeUsingPVC(pvc.GetName(), related.Kafka, &related.Pools[i]); found {
			return node, true
		}
	}
	return 0, false
}

// HowToReleaseVolume says what the user must do before a volume is removed from a pool of a protected Kafka, without knowing
// what the volume holds. It returns "" if the Kafka is not protected, or if each PVC of the volume has been released with
// sluice.dev/deletion-policy: delete. pool is the stored version, which still has the volume.
func HowToReleaseVolume(pool *apiv1.KafkaNodePool, volumeID int64, related rule.Related) string {
	if !Protected(related.Kafka) {
		return ""
	}
	pvcs, known := related.PVCs[pool.Namespace]
	if !known || nodepool.HasUnknownStorage(pool) {
		return "first remove the annotation " + apiv1.AnnotationDeletionPolicy + " from the Kafka in a separate change"
	}
	related.Pools = []apiv1.KafkaNodePool{*pool}
	var unreleased []string
	for i := range pvcs {
		// The name of a JBOD volume's PVC is data-VOLUME-POD.
		if _, protected := nodeOfProtectedPVC(&pvcs[i], related); protected && strings.HasPrefix(pvcs[i].Name, fmt.Sprintf("data-%d-", volumeID)) {
			unreleased = append(unreleased, pvcs[i].Name)
		}
	}
	if len(unreleased) == 0 {
		return ""
	}
	slices.Sort(unreleased)
	return "first run `" + unprotectCommand(pool.Namespace, unreleased...) + "`"
}

// unprotectCommand returns the kubectl command that lifts the protection of some PVCs.
func unprotectCommand(namespace string, pvcs ...string) string {
	return words.Kubectl("annotate", "pvc", pvcs, namespace, apiv1.AnnotationDeletionPolicy+"="+apiv1.DeletionPolicyDelete, "--overwrite")
}

// nodeUsingPVC returns the ID of the pool's node that uses a PVC, if there is one. Sluice and Strimzi both name a PVC
// <volume>-<cluster>-<pool>-<node ID>. In a scale-down, both operators remove a node from the pool's status before they delete
// its PVCs. Those PVCs then belong to no node, so their deletion is not refused.
func nodeUsingPVC(pvc string, kafka *apiv1.Kafka, pool *apiv1.KafkaNodePool) (id int64, found bool) {
	id, err := strconv.ParseInt(pvc[strings.LastIndex(pvc, "-")+1:], 10, 32)
	if err != nil {
		return 0, false
	}
	// Until the operator has written the status of a restored pool, any ID may be one of its nodes.
	awaitsNodeIDs := len(pool.Status.NodeIDs) == 0 && hasNodes(pool) && pool.DeletionTimestamp == nil
	if !awaitsNodeIDs && !slices.Contains(pool.Status.NodeIDs, id) {
		return 0, false
	}
	node := nodepool.Node{ID: int32(id), Pod: nodepool.PodName(kafka.Name, pool.Name, int32(id))}
	return id, nodepool.HasUnknownStorage(pool) && strings.HasSuffix(pvc, "-"+node.Pod) ||
		slices.ContainsFunc(brokerconfig.Volumes(pool, node), func(v brokerconfig.Volume) bool { return v.ClaimName == pvc })
}
