package protection

import (
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

var disksOfProtectedTopics = rule.Rule[deletion[*apiv1.Kafka]]{
	Name: "kafka-deletion-protected-topics",
	Summary: "A Kafka that has a protected topic cannot be deleted while a broker's volume has `deleteClaim: true`, or its PVC is still " +
		"owned by the Kafka or a pool, because the disks would be deleted with the cluster. If only the controllers' disks would be deleted, the rule warns. While Sluice is down, the deletion is accepted.",
	Needs:          rule.NeedsDeletion,
	AlwaysEnforced: cannotBeUndone,
	Check:          checkDisksOfProtectedTopics,
}

func checkDisksOfProtectedTopics(d deletion[*apiv1.Kafka]) []rule.Finding {
	topics := protectedTopicsOf(d.object, d.related.AllTopics)
	if len(topics) == 0 || Protected(d.object) {
		return nil
	}
	protected := "the protected " + words.Named("KafkaTopic", topics, words.Few)
	switch disks := disksOf(d.object, d.related); {
	case len(disks.ofBrokers) > 0:
		return refuse(fmt.Sprintf("the disks of %s have deleteClaim: true, so the records of %s would be lost with the cluster: "+
			"to keep the disks, first set deleteClaim: false in all pools; to delete the records, first remove the annotation %s from each protected topic",
			words.Named("KafkaNodePool", disks.ofBrokers, words.Few), protected, apiv1.AnnotationDeletionPolicy))
	case len(disks.ownedPVCs) > 0:
		return refuse(fmt.Sprintf("the cluster still owns the %s, so the records of %s would be lost with the cluster: wait until the operator "+
			"has applied deleteClaim: false, which it cannot do while the Kafka is paused or the pool's storage is invalid, or remove metadata.ownerReferences from each PVC; "+
			"to delete the records, first remove the annotation %s from each protected topic",
			words.Named("PVC", disks.ownedPVCs, words.Few), protected, apiv1.AnnotationDeletionPolicy))
	case len(disks.unapplied) > 0:
		return refuse(fmt.Sprintf("the operator may not have applied the latest change to %s, so the disks with the records of %s may still be "+
			"deleted with the cluster: wait until the Kafka is ready and the pool's status.observedGeneration equals its metadata.generation, or first remove the "+
			"annotation %s from each protected topic", words.Named("KafkaNodePool", disks.unapplied, words.Few), protected, apiv1.AnnotationDeletionPolicy))
	case len(disks.ofControllers) > 0:
		return []rule.Finding{{Path: field.NewPath("metadata", "name"), Message: fmt.Sprintf(
			"the controllers' disks in %s are deleted with the cluster (deleteClaim: true), and without their metadata a new cluster cannot serve %s",
			words.Named("KafkaNodePool", disks.ofControllers, words.Few), protected)}}
	}
	return nil
}

// protectedTopicsOf returns the sorted names of a Kafka's KafkaTopics that have sluice.dev/deletion-policy: protect. A topic
// with strimzi.io/managed: "false" counts too, because its records are on the same disks.
func protectedTopicsOf(kafka *apiv1.Kafka, topics []apiv1.KafkaTopic) []string {
	var names []string
	for i := range topics {
		if t := &topics[i]; effective.IsTopicOf(t, kafka) && t.Protected() && t.DeletionTimestamp == nil {
			names = append(names, t.Name)
		}
	}
	slices.Sort(names)
	return names
}

// TopicsLostWithPool returns the sorted names of the protected KafkaTopics that may lose records if a pool is deleted. These
// are all protected topics of the pool's Kafka if the pool's storage is ephemeral, or if its brokers' PVCs may be deleted with
// it. Otherwise, it returns nil.
func TopicsLostWithPool(pool *apiv1.KafkaNodePool, related rule.Related) []string {
	related.Pools = []apiv1.KafkaNodePool{*pool}
	if pvcs, known := related.PVCs[pool.Namespace]; known {
		related.PVCs = map[string][]metav1.PartialObjectMetadata{pool.Namespace: slices.DeleteFunc(slices.Clone(pvcs),
			func(pvc metav1.PartialObjectMetadata) bool { return pvc.Labels[apiv1.LabelPoolName] != pool.Name })}
	}
	ephemeral := slices.ContainsFunc(brokerconfig.Volumes(pool, nodepool.Node{}), func(v brokerconfig.Volume) bool { return v.ClaimName == "" })
	if !ephemeral && !disksOf(related.Kafka, related).haveRecords() {
		return nil
	}
	return protectedTopicsOf(related.Kafka, related.AllTopics)
}

// deletedDisks has the sorted names of the pools and PVCs whose disks are deleted with their cluster.
type deletedDisks struct {
	// ofBrokers and ofControllers are the pools with deleteClaim: true that have brokers, or only controllers. ofControllers
	// also has the pools of controllers whose PVCs still have an owner reference.
	ofBrokers, ofControllers []string
	// ownedPVCs are the PVCs that may hold records and have an owner reference to the Kafka, as Sluice sets it, or to a pool,
	// as Strimzi sets it. That reference causes the PVC's deletion, and it remains after deleteClaim: false until the operator
	// has updated the PVC.
	ownedPVCs []string
	// unapplied is used instead of ownedPVCs if the PVCs could not be read. It has the broker pools that now have deleteClaim:
	// false, but whose latest spec the operator may not have applied, so their PVCs may still have an owner reference.
	unapplied []string
}

// haveRecords reports whether any of the deleted disks may belong to a broker, and so may hold the records of topics.
func (d deletedDisks) haveRecords() bool {
	return len(d.ofBrokers)+len(d.ownedPVCs)+len(d.unapplied) > 0
}

func disksOf(kafka *apiv1.Kafka, related rule.Related) deletedDisks {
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
		deleted := slices.ContainsFunc(volumes, func(v brokerconfig.Volume) bool { return v.DeleteClaim })
		persistent := slices.ContainsFunc(volumes, func(v brokerconfig.Volume) bool { return v.ClaimName != "" })
		switch {
		case deleted && hasBrokers(pool):
			disks.ofBrokers = append(disks.ofBrokers, pool.Name)
		case deleted:
			disks.ofControllers = append(disks.ofControllers, pool.Name)
		case persistent && hasBrokers(pool) && !pvcsKnown && mayBeUnapplied(pool, kafka):
			disks.unapplied = append(disks.unapplied, pool.Name)
		}
	}
	for i := range pvcs {
		switch pvc, pool := &pvcs[i], pvcs[i].Labels[apiv1.LabelPoolName]; {
		case !belongsTo(pvc, kafka) || pvc.DeletionTimestamp != nil || !slices.ContainsFunc(pvc.OwnerReferences, isKafkaOrPool):
		case !onlyControllers[pool]:
			disks.ownedPVCs = append(disks.ownedPVCs, pvc.Name)
		case !slices.Contains(disks.ofControllers, pool):
			disks.ofControllers = append(disks.ofControllers, pool)
		}
	}
	for _, names := range [][]string{disks.ofBrokers, disks.ofControllers, disks.ownedPVCs, disks.unapplied} {
		slices.Sort(names)
	}
	return disks
}

func isKafkaOrPool(owner metav1.OwnerReference) bool {
	return owner.Kind == apiv1.KindKafka || owner.Kind == apiv1.KindKafkaNodePool
}

// mayBeUnapplied reports whether the PVCs of a pool may still follow an earlier spec. Sluice also writes the pool's
// observedGeneration while the cluster is invalid or a write fails, so in a cluster that Sluice runs, the Kafka must also have
// been reconciled successfully (rule.Settled).
func mayBeUnapplied(pool *apiv1.KafkaNodePool, kafka *apiv1.Kafka) bool {
	observed := pool.Status.ObservedGeneration
	return observed > 0 && (observed < pool.Generation || kafka.HandedOver() && !rule.Settled(kafka))
}
