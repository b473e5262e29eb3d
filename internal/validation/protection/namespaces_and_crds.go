package protection

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

var namespaceDeletion = rule.Rule[deletion[metav1.Object]]{
	Name: "namespace-protected-deletion",
	Summary: "A namespace cannot be deleted while it contains a Kafka with `sluice.dev/deletion-policy: protect`. If it contains only protected " +
		"topics, or a Kafka that has some, the rule warns.",
	Needs:                 rule.NeedsDeleteRequest,
	AlwaysEnforcedBecause: cannotBeUndone,
	Check:                 checkNamespaceDeletion,
}

func checkNamespaceDeletion(d deletion[metav1.Object]) []rule.Finding {
	kafkas := namespacedNames(d.related.Kafkas, func(k *apiv1.Kafka) bool { return k.Namespace == d.object.GetName() && Protected(k) })
	topicsAtRisk := describeTopicsAtRiskIn(d.object.GetName(), d.related)
	switch {
	case len(kafkas) > 0:
		refusal := refuseDeletion(fmt.Sprintf("the namespace contains the protected %s: to delete everything in the namespace, %s",
			words.NounWithNames("Kafka", kafkas, words.DefaultListLimit), liftProtectionAdvice))
		if topicsAtRisk != "" {
			refusal[0].Message += "; " + topicsAtRisk
		}
		return refusal
	case topicsAtRisk != "":
		return []rule.Finding{{Path: field.NewPath("metadata", "name"), Message: topicsAtRisk}}
	}
	return nil
}

// describeTopicsAtRiskIn says what the deletion of a namespace does to protected topics, or returns "" if it affects none.
// Kubernetes deletes the contents of a namespace without asking Sluice.
func describeTopicsAtRiskIn(namespace string, related rule.Related) string {
	onDisks := protectedTopics(related, func(t *apiv1.KafkaTopic) bool {
		return slices.ContainsFunc(related.ExternalClusters.KafkasOf(t, related.Kafkas), func(k *apiv1.Kafka) bool { return k.Namespace == namespace })
	})
	if len(onDisks) > 0 {
		return "deleting the namespace deletes the PVCs with the records of " + rule.NameTopics("protected KafkaTopic", namespace, onDisks)
	}
	if inside := protectedTopics(related, func(t *apiv1.KafkaTopic) bool { return t.Namespace == namespace }); len(inside) > 0 {
		return "deleting the namespace deletes " + rule.NameTopics("protected KafkaTopic", namespace, inside) +
			": Sluice leaves such topics in Kafka without protection, and Strimzi's Topic Operator deletes them"
	}
	return ""
}

// The CRDs that a cluster can depend on.
const (
	crdKafkas     = "kafkas.kafka.strimzi.io"
	crdPools      = "kafkanodepools.kafka.strimzi.io"
	crdTopics     = "kafkatopics.kafka.strimzi.io"
	crdRebalances = "kafkarebalances.kafka.strimzi.io"
	crdPodSets    = "strimzipodsets.core.strimzi.io"
	// crdMirrorMakers is left over from before Strimzi 0.46, which removed MirrorMaker 1. No supported version needs it.
	crdMirrorMakers = "kafkamirrormakers.kafka.strimzi.io"
)

var crdDeletion = rule.Rule[deletion[metav1.Object]]{
	Name: "crd-protected-deletion",
	Summary: "A CRD cannot be deleted while a protected Kafka or topic depends on it, because Kubernetes would delete all resources of that kind " +
		"without asking Sluice. A Kafka that Strimzi runs depends on all of Strimzi's CRDs, except for the obsolete `KafkaMirrorMaker`. A Kafka that Sluice runs depends on the CRDs " +
		"of `Kafka`, `KafkaNodePool`, `KafkaTopic` and `KafkaRebalance`. A protected topic depends on the CRD of `KafkaTopic`, and also on `Kafka` and " +
		"`KafkaNodePool` if its brokers have `deleteClaim: true`.",
	Needs:                 rule.NeedsDeleteRequest,
	AlwaysEnforcedBecause: cannotBeUndone,
	Check:                 checkCRDDeletion,
}

func checkCRDDeletion(d deletion[metav1.Object]) []rule.Finding {
	crd := d.object.GetName()
	kind, names := apiv1.KindKafka, namespacedNames(d.related.Kafkas,
		func(k *apiv1.Kafka) bool { return Protected(k) && dependsOnCRD(k, crd) })
	if len(names) == 0 {
		kind, names = apiv1.KindKafkaTopic, topicsLostWithCRD(crd, d.related)
	}
	if len(names) == 0 {
		return nil
	}
	return refuseDeletion(fmt.Sprintf("the CRD is needed by the protected %s: to delete the CRD with all its resources, %s",
		words.NounWithNames(kind, names, words.DefaultListLimit), liftProtectionAdvice))
}

// dependsOnCRD reports whether a cluster needs a CRD. A cluster that the user has handed over from Strimzi to Sluice
// (HandedOver) needs only four CRDs. A cluster that Strimzi runs needs all of Strimzi's CRDs, because that operator cannot
// start without them. Even to recreate a broker's pod, it waits for the list of KafkaConnects (StrimziPodSetController).
func dependsOnCRD(kafka *apiv1.Kafka, crd string) bool {
	if !kafka.HandedOver() {
		return crd == crdPodSets || strings.HasSuffix(crd, "."+apiv1.Group) && crd != crdMirrorMakers
	}
	return slices.Contains([]string{crdKafkas, crdPools, crdTopics, crdRebalances}, crd)
}

// CRDOwnsDisks reports whether the resources of a CRD can own PVCs, which are then deleted with the CRD.
func CRDOwnsDisks(crd string) bool { return crd == crdKafkas || crd == crdPools }

// topicsLostWithCRD returns the protected topics whose records the deletion of a CRD could delete. Deleting the KafkaTopic CRD
// can delete the managed topics. Deleting the Kafka or KafkaNodePool CRD can delete the brokers' disks, with all topics on
// them.
func topicsLostWithCRD(crd string, related rule.Related) []string {
	var kafkasLosingDisks []*apiv1.Kafka
	for i := range related.Kafkas {
		kafka := &related.Kafkas[i]
		if CRDOwnsDisks(crd) && disksDeletedWith(kafka, related).mayHoldRecords() {
			kafkasLosingDisks = append(kafkasLosingDisks, kafka)
		}
	}
	// Package effective works out which cluster and which operator are in effect for a KafkaTopic.
	return namespacedNames(related.AllTopics, func(t *apiv1.KafkaTopic) bool {
		return t.Protected() && t.DeletionTimestamp == nil &&
			(crd == crdTopics && effective.IsManageableByAnyOperator(t) ||
				slices.ContainsFunc(kafkasLosingDisks, func(k *apiv1.Kafka) bool { return related.ExternalClusters.IsTopicOf(t, k) }))
	})
}

// namespacedNames returns namespace/name of the selected objects, sorted.
func namespacedNames[T any, P interface {
	*T
	metav1.Object
}](objects []T, selected func(P) bool) []string {
	var names []string
	for i := range objects {
		if o := P(&objects[i]); selected(o) {
			names = append(names, o.GetNamespace()+"/"+o.GetName())
		}
	}
	slices.Sort(names)
	return names
}
