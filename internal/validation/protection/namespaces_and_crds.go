package protection

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

var namespaceDeletion = rule.Rule[deletion[metav1.Object]]{
	Name:           "namespace-protected-deletion",
	Summary:        "A namespace cannot be deleted while it contains a Kafka with `sluice.dev/deletion-policy: protect`.",
	Needs:          rule.NeedsDeletion,
	AlwaysEnforced: cannotBeUndone,
	Check:          checkNamespaceDeletion,
}

func checkNamespaceDeletion(d deletion[metav1.Object]) []rule.Finding {
	kafkas := namesOf(d.related.Kafkas, func(k *apiv1.Kafka) bool { return k.Namespace == d.object.GetName() && Protected(k) })
	if len(kafkas) == 0 {
		return nil
	}
	return refuse(fmt.Sprintf("the namespace contains the protected %s: to delete everything in the namespace, %s", words.Named("Kafka", kafkas, words.Few), liftProtection))
}

// The CRDs that a cluster can depend on.
const (
	crdKafkas     = "kafkas.kafka.strimzi.io"
	crdPools      = "kafkanodepools.kafka.strimzi.io"
	crdTopics     = "kafkatopics.kafka.strimzi.io"
	crdRebalances = "kafkarebalances.kafka.strimzi.io"
	crdPodSets    = "strimzipodsets.core.strimzi.io"
)

var crdDeletion = rule.Rule[deletion[metav1.Object]]{
	Name: "crd-protected-deletion",
	Summary: "A CRD cannot be deleted while a protected Kafka or topic depends on it, because Kubernetes would delete all resources of that kind " +
		"without asking Sluice. A Kafka that Strimzi runs depends on all of Strimzi's CRDs. A Kafka that Sluice runs depends on the CRDs " +
		"of `Kafka`, `KafkaNodePool`, `KafkaTopic` and `KafkaRebalance`. A protected topic depends on the CRD of `KafkaTopic`, and also on `Kafka` and " +
		"`KafkaNodePool` if its brokers have `deleteClaim: true`.",
	Needs:          rule.NeedsDeletion,
	AlwaysEnforced: cannotBeUndone,
	Check:          checkCRDDeletion,
}

func checkCRDDeletion(d deletion[metav1.Object]) []rule.Finding {
	crd := d.object.GetName()
	kind, names := apiv1.KindKafka, namesOf(d.related.Kafkas, func(k *apiv1.Kafka) bool { return Protected(k) && dependsOn(k, crd) })
	if len(names) == 0 {
		kind, names = apiv1.KindKafkaTopic, topicsLostWith(crd, d.related)
	}
	if len(names) == 0 {
		return nil
	}
	return refuse(fmt.Sprintf("the CRD is needed by the protected %s: to delete the CRD with all its resources, %s", words.Named(kind, names, words.Few), liftProtection))
}

// dependsOn reports whether a cluster needs a CRD. Strimzi's operator watches all its kinds, and cannot start without them: even to
// recreate a broker's pod, it waits for the list of KafkaConnects (StrimziPodSetController).
func dependsOn(kafka *apiv1.Kafka, crd string) bool {
	if !kafka.HandedOver() {
		return crd == crdPodSets || strings.HasSuffix(crd, "."+apiv1.Group)
	}
	return slices.Contains([]string{crdKafkas, crdPools, crdTopics, crdRebalances}, crd)
}

// CRDOwnsDisks reports whether the resources of a CRD can own PVCs, which are then deleted with the CRD.
func CRDOwnsDisks(crd string) bool { return crd == crdKafkas || crd == crdPools }

// topicsLostWith returns the protected topics whose records the deletion of a CRD could delete.
func topicsLostWith(crd string, related rule.Related) []string {
	var losingDisks []*apiv1.Kafka
	for i := range related.Kafkas {
		kafka := &related.Kafkas[i]
		if CRDOwnsDisks(crd) && disksOf(kafka, related).haveRecords() {
			losingDisks = append(losingDisks, kafka)
		}
	}
	return namesOf(related.AllTopics, func(t *apiv1.KafkaTopic) bool {
		return t.Protected() && t.DeletionTimestamp == nil &&
			(crd == crdTopics && effective.MayBeManaged(t) || slices.ContainsFunc(losingDisks, func(k *apiv1.Kafka) bool { return effective.IsTopicOf(t, k) }))
	})
}

// namesOf returns namespace/name of the selected objects, sorted.
func namesOf[T any, P interface {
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
