package protection

import (
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

// A KafkaTopic with sluice.dev/deletion-policy: protect must not lose its records. Deleting its Kafka or a node pool can
// destroy them indirectly, because Kubernetes garbage-collects the PVCs that those resources own. This file finds out which
// disks such a deletion would delete.

// protectedTopicDisksRule refuses to delete a Kafka if the disks that hold a protected topic would be deleted with it. The
// rule works only while Sluice is running: unless the Kafka itself is protected, the webhook fails open (failurePolicy:
// Ignore), so the API server accepts the deletion while Sluice is down.
var protectedTopicDisksRule = rule.Rule[deletion[*apiv1.Kafka]]{
	Name: "kafka-deletion-protected-topics",
	Summary: "A Kafka that has a protected topic cannot be deleted while a broker's volume has `deleteClaim: true`, or its PVC is still " +
		"owned by the Kafka or a pool, because the disks would be deleted with the cluster. If only the controllers' disks would be deleted, the rule warns. While Sluice is down, the deletion is accepted.",
	Needs:                 rule.NeedsDeleteRequest,
	AlwaysEnforcedBecause: cannotBeUndone,
	Check:                 checkDisksOfProtectedTopics,
}

func checkDisksOfProtectedTopics(d deletion[*apiv1.Kafka]) []rule.Finding {
	topics := protectedTopicsOf(d.object, d.related)
	// If the Kafka itself is protected, the rule kafka-protected-deletion already refuses the deletion.
	if len(topics) == 0 || Protected(d.object) {
		return nil
	}
	topicsText := rule.NameTopics("protected KafkaTopic", d.object.Namespace, topics)
	switch disks := disksDeletedWith(d.object, d.related); {
	case len(disks.unknownPools) > 0:
		return refuseDeletion(fmt.Sprintf("Sluice does not know the storage type of %s, so the records of %s may be lost with the cluster: first remove the annotation %s "+
			"from each protected topic", words.NounWithNames("KafkaNodePool", disks.unknownPools, words.DefaultListLimit), topicsText, apiv1.AnnotationDeletionPolicy))
	case len(disks.brokerPools) > 0:
		return refuseDeletion(fmt.Sprintf("the disks of %s have deleteClaim: true, so the records of %s would be lost with the cluster: "+
			"to keep the disks, first set deleteClaim: false in all pools; to delete the records, first remove the annotation %s from each protected topic",
			words.NounWithNames("KafkaNodePool", disks.brokerPools, words.DefaultListLimit), topicsText, apiv1.AnnotationDeletionPolicy))
	case len(disks.ownedPVCs) > 0:
		return refuseDeletion(fmt.Sprintf("the cluster still owns the %s, so the records of %s would be lost with the cluster: wait until the operator "+
			"has applied deleteClaim: false, which it cannot do while the Kafka is paused or the pool's storage is invalid, or remove metadata.ownerReferences from each PVC; "+
			"to delete the records, first remove the annotation %s from each protected topic",
			words.NounWithNames("PVC", disks.ownedPVCs, words.DefaultListLimit), topicsText, apiv1.AnnotationDeletionPolicy))
	case len(disks.unreconciledPools) > 0:
		return refuseDeletion(fmt.Sprintf("the operator may not have applied the latest change to %s, so the disks with the records of %s may still be "+
			"deleted with the cluster: wait until the Kafka is ready and the pool's status.observedGeneration equals its metadata.generation, or first remove the "+
			"annotation %s from each protected topic", words.NounWithNames("KafkaNodePool", disks.unreconciledPools, words.DefaultListLimit),
			topicsText, apiv1.AnnotationDeletionPolicy))
	case len(disks.controllerPools) > 0:
		return []rule.Finding{{Path: field.NewPath("metadata", "name"), Message: fmt.Sprintf(
			"the controllers' disks in %s are deleted with the cluster (deleteClaim: true), and without their metadata a new cluster cannot serve %s",
			words.NounWithNames("KafkaNodePool", disks.controllerPools, words.DefaultListLimit), topicsText)}}
	}
	return nil
}

// protectedTopicsOf returns the KafkaTopics of a Kafka that have sluice.dev/deletion-policy: protect. A topic with
// strimzi.io/managed: "false" counts too, because its records are on the same disks.
func protectedTopicsOf(kafka *apiv1.Kafka, related rule.Related) []*apiv1.KafkaTopic {
	return protectedTopics(related, func(t *apiv1.KafkaTopic) bool { return related.ExternalClusters.IsTopicOf(t, kafka) })
}

func protectedTopics(related rule.Related, selected func(*apiv1.KafkaTopic) bool) (topics []*apiv1.KafkaTopic) {
	for i := range related.AllTopics {
		if t := &related.AllTopics[i]; t.Protected() && t.DeletionTimestamp == nil && selected(t) {
			topics = append(topics, t)
		}
	}
	return topics
}

// TopicsLostWithPool returns the protected KafkaTopics that may lose records if a pool is deleted. It
// returns nil if the pool's disks survive the deletion. If the storage is ephemeral, or the brokers' PVCs may be deleted with
// the pool, it returns all protected topics of the pool's Kafka.
func TopicsLostWithPool(pool *apiv1.KafkaNodePool, related rule.Related) []*apiv1.KafkaTopic {
	// Narrow this copy of related to the one pool and its PVCs.
	related.Pools = []apiv1.KafkaNodePool{*pool}
	if pvcs, known := related.PVCs[pool.Namespace]; known {
		related.PVCs = map[string][]metav1.PartialObjectMetadata{pool.Namespace: slices.DeleteFunc(slices.Clone(pvcs),
			func(pvc metav1.PartialObjectMetadata) bool { return pvc.Labels[apiv1.LabelPoolName] != pool.Name })}
	}
	ephemeral := slices.ContainsFunc(brokerconfig.Volumes(pool, nodepool.Node{}), func(v brokerconfig.Volume) bool { return v.ClaimName == "" })
	if !ephemeral && !disksDeletedWith(related.Kafka, related).mayHoldRecords() {
		return nil
	}
	return protectedTopicsOf(related.Kafka, related)
}

// deletedDisks has the sorted names of the pools and PVCs whose disks are deleted with their cluster.
type deletedDisks struct {
	// brokerPools are the pools with brokers that have deleteClaim: true. controllerPools are the pools with only controllers
	// that have deleteClaim: true, or whose PVCs still have an owner reference. unknownPools have an unknown storage type.
	brokerPools, controllerPools, unknownPools []string
	// ownedPVCs are the PVCs that may hold records and have an owner reference, so that Kubernetes would garbage-collect them.
	// The owner is the Kafka if Sluice runs the cluster, and the KafkaNodePool if Strimzi runs it. After a change to
	// deleteClaim: false, the reference remains until the operator has updated the PVC.
	ownedPVCs []string
	// unreconciledPools is used instead of ownedPVCs if the PVCs could not be read. It has the broker pools that have
	// deleteClaim: false, but whose latest spec the operator may not have applied. Their PVCs may still have an owner
	// reference.
	unreconciledPools []string
}

// mayHoldRecords reports whether any of the deleted disks may belong to a broker, and so may hold the records of topics.
func (d deletedDisks) mayHoldRecords() bool {
	return len(d.brokerPools)+len(d.unknownPools)+len(d.ownedPVCs)+len(d.unreconciledPools) > 0
}

func disksDeletedWith(kafka *apiv1.Kafka, related rule.Related) deletedDisks {
	var disks deletedDisks
	pvcs, pvcsKnown := related.PVCs[kafka.Namespace]
	onlyControllers := map[string]bool{}
	for i := range related.Pools {
		pool := &related.Pools[i]
		if !belongsTo(pool, kafka) || !hasNodes(pool) {
			continue
		}
		onlyControllers[pool.Name] = !hasBrokers(pool)
		volumes := brokerconfig.Volumes(pool, nodepool.Node{})
		hasDeleteClaim := slices.ContainsFunc(volumes, func(v brokerconfig.Volume) bool { return v.DeleteClaim })
		hasPVCs := slices.ContainsFunc(volumes, func(v brokerconfig.Volume) bool { return v.ClaimName != "" })
		switch {
		case nodepool.HasUnknownStorage(pool):
			disks.unknownPools = append(disks.unknownPools, pool.Name)
		case hasDeleteClaim && hasBrokers(pool):
			disks.brokerPools = append(disks.brokerPools, pool.Name)
		case hasDeleteClaim:
			disks.controllerPools = append(disks.controllerPools, pool.Name)
		case hasPVCs && hasBrokers(pool) && !pvcsKnown && mayBeUnreconciled(pool, kafka):
			disks.unreconciledPools = append(disks.unreconciledPools, pool.Name)
		}
	}
	for i := range pvcs {
		switch pvc, pool := &pvcs[i], pvcs[i].Labels[apiv1.LabelPoolName]; {
		case !belongsTo(pvc, kafka) || pvc.DeletionTimestamp != nil || !slices.ContainsFunc(pvc.OwnerReferences, isKafkaOrPool):
		case !onlyControllers[pool]:
			disks.ownedPVCs = append(disks.ownedPVCs, pvc.Name)
		case !slices.Contains(disks.controllerPools, pool):
			disks.controllerPools = append(disks.controllerPools, pool)
		}
	}
	for _, names := range [][]string{disks.brokerPools, disks.controllerPools, disks.unknownPools, disks.ownedPVCs, disks.unreconciledPools} {
		slices.Sort(names)
	}
	return disks
}

func isKafkaOrPool(owner metav1.OwnerReference) bool {
	return owner.Kind == apiv1.KindKafka || owner.Kind == apiv1.KindKafkaNodePool
}

// mayBeUnreconciled reports whether the PVCs of a pool may still follow an earlier spec. Normally, that is the case only while
// the pool's observedGeneration is behind its generation. If Sluice runs the cluster (HandedOver), it is also the case until
// the Kafka has been reconciled successfully (rule.IsKafkaReconciled), because Sluice updates observedGeneration even if the
// cluster is invalid or a write fails.
func mayBeUnreconciled(pool *apiv1.KafkaNodePool, kafka *apiv1.Kafka) bool {
	observed := pool.Status.ObservedGeneration
	return observed > 0 && (observed < pool.Generation || kafka.HandedOver() && !rule.IsKafkaReconciled(kafka))
}
