package nodepool

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// Kubernetes neither shrinks a PVC nor changes its class (ValidatePersistentVolumeClaimUpdate in its pkg/apis/core/validation).
// The old spec may never have reached the PVCs, so the rules in this file compare with the PVCs where they can.

// checkKeptPVCs calls check for each volume that has PVCs both before and after the update.
func checkKeptPVCs(check func(in input, v, old volume) []rule.Finding) func(input) []rule.Finding {
	return func(in input) (found []rule.Finding) {
		if in.old == nil || storageType(in.old) != storageType(in.pool) {
			return nil
		}
		oldVolumes := volumesByKey(volumesOf(in.old))
		for _, v := range volumesOf(in.pool) {
			if old, ok := oldVolumes[v.key]; ok && v.Type == apiv1.StoragePersistentClaim && old.Type == v.Type {
				found = append(found, check(in, v, old)...)
			}
		}
		return found
	}
}

// pvcsOf returns a volume's PVCs, except those of the nodes that the update removes.
func (in input) pvcsOf(v volume) (pvcs []*corev1.PersistentVolumeClaim, known bool) {
	if hasNoNodes := len(in.old.Status.NodeIDs) == 0; hasNoNodes || in.related.PVCsByName == nil || nodepool.HasUnknownStorage(in.old) {
		return nil, hasNoNodes && in.old.Status.ObservedGeneration > 0
	}
	storage := &apiv1.Storage{SingleVolume: in.pool.Spec.Storage.SingleVolume, Volumes: []apiv1.SingleVolume{v.SingleVolume}}
	onlyThisVolume := &apiv1.KafkaNodePool{Spec: apiv1.KafkaNodePoolSpec{Storage: storage}}
	for _, id := range nodepool.ValidIDs(in.old.Status.NodeIDs) {
		node := nodepool.Node{ID: id, Pod: nodepool.PodName(in.old.Labels[apiv1.LabelCluster], in.old.Name, id)}
		if pvc := in.related.PVCsByName[brokerconfig.Volumes(onlyThisVolume, node)[0].ClaimName]; pvc != nil && !slices.Contains(in.removal.removedNodeIDs, id) {
			pvcs = append(pvcs, pvc)
		}
	}
	return pvcs, true
}

// oldStorageMayBeUnapplied reports whether the operator has not reconciled the pool's last change, or warns about its storage.
// ClaimNotChanged is Sluice's reason. The others are from Strimzi's PvcReconciler and KafkaPool.
func (in input) oldStorageMayBeUnapplied() bool {
	return in.old.Generation > max(in.old.Status.ObservedGeneration, 1) ||
		in.related.Kafka != nil && slices.ContainsFunc(in.related.Kafka.Status.Conditions, func(c apiv1.Condition) bool {
			isAboutStorage := c.Reason == "ClaimNotChanged" || c.Reason == "PvcResizingWarning" || c.Reason == "KafkaStorage"
			return isAboutStorage && strings.Contains(c.Message, in.old.Name)
		})
}

var storageShrinks = rule.Rule[input]{
	Name:    "pool-storage-shrinks",
	Summary: "The size of a PVC cannot be decreased. You can [take back a size](../releases.md#rollbacks) that never took effect.",
	Needs:   rule.NeedsOldObject,
	Check:   checkKeptPVCs(checkStorageShrinks),
}

// checkStorageShrinks refuses a size that is smaller than an existing disk. In doubt it only warns, because neither Sluice nor
// Strimzi shrinks a disk.
func checkStorageShrinks(in input, v, old volume) []rule.Finding {
	oldSize, err1 := resource.ParseQuantity(old.Size)
	size, err2 := resource.ParseQuantity(v.Size)
	if err1 != nil || err2 != nil || size.Cmp(oldSize) >= 0 {
		return nil
	}
	pvcs, known := in.pvcsOf(v)
	largestDisk, pendingPVC := size, ""
	if !known && !in.oldStorageMayBeUnapplied() {
		largestDisk = oldSize
	}
	for _, pvc := range pvcs {
		// A disk can be larger than its PVC requests. It is smaller, or missing, until the request has been fulfilled.
		switch requested := *pvc.Spec.Resources.Requests.Storage(); {
		case requested.Cmp(largestDisk) <= 0:
		case pvc.Status.Capacity.Storage().Cmp(size) > 0:
			largestDisk = requested
		default:
			pendingPVC = pvc.Name
		}
	}
	f := rule.Finding{Path: v.path.Child("size"), DedupKey: v.key, Value: v.Size}
	switch {
	case largestDisk.Cmp(size) > 0:
		f.Severity = rule.Refuse
		f.Message = fmt.Sprintf("cannot be decreased: set %s or more; %s", &largestDisk, nodepool.AdviceForReplacingDisks(in.old)) + rule.RollForward
	case !in.related.Kafka.HandedOver(): // Strimzi compares with the spec that it last applied (StorageDiff), and not with the PVCs
		f.Message = fmt.Sprintf("no disk shrinks, and if Strimzi has already recorded %s, it ignores all storage changes of this pool until you set that size again", old.Size)
	case pendingPVC != "":
		f.Message = fmt.Sprintf("PVC %s still waits for a larger size, and keeps that request", pendingPVC)
	case !known:
		f.Message = "disks that have already grown keep their size"
	default:
		return nil
	}
	return []rule.Finding{f}
}

var storageClassChanged = rule.Rule[input]{
	Name: "pool-storage-class-changed",
	Summary: "Existing PVCs keep their storage class. Strimzi ignores all storage changes to the node pool as long as the class differs. In clusters " +
		"that Sluice runs, new nodes get the new class.",
	Needs: rule.NeedsOldObject,
	Check: checkKeptPVCs(checkStorageClassChanged),
}

// checkStorageClassChanged warns about a class that the PVCs do not have. Strimzi then keeps the entire old storage
// configuration, even for new nodes (StorageDiff and KafkaPool.fromCrd).
func checkStorageClassChanged(in input, v, old volume) []rule.Finding {
	if old.Class == v.Class {
		return nil
	}
	// Strimzi also rejects naming the default class that the PVCs already have, so the old spec must have named one.
	hasOtherClass := func(pvc *corev1.PersistentVolumeClaim) bool {
		return ptr.Deref(pvc.Spec.StorageClassName, "") != v.Class
	}
	if pvcs, _ := in.pvcsOf(v); old.Class != "" && len(pvcs) > 0 && !slices.ContainsFunc(pvcs, hasOtherClass) {
		return nil
	}
	message := "Strimzi ignores all storage changes of this pool while the class differs: set it back; "
	if in.related.Kafka.HandedOver() {
		message = "existing disks keep their storage class, and only new nodes get this one; "
	}
	return []rule.Finding{{Path: v.path.Child("class"), DedupKey: v.key, Value: v.Class, Message: message + nodepool.AdviceForReplacingDisks(in.old)}}
}
