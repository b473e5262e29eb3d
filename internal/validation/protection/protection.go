// Package protection has the rules that keep a cluster from being deleted. A Kafka with the annotation
// sluice.dev/deletion-policy: protect protects everything whose deletion would take the cluster's data with it.
//
// Each object is guarded at its own deletion. Kubernetes deletes the resources of a CRD without admission
// (crd_finalizer.go in apiextensions-apiserver), and refusing the namespace controller would leave a half-deleted namespace.
package protection

import (
	"embed"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// The built-in Kubernetes kinds whose deletion can destroy a cluster. The rules read only their metadata.
const (
	KindPVC       = "PersistentVolumeClaim"
	KindNamespace = "Namespace"
	KindCRD       = "CustomResourceDefinition"
	// KindPod is checked when a pod gets the annotation that has Strimzi delete it with its PVCs.
	KindPod = "Pod"
)

// cannotBeUndone is why the rules also refuse in warn-only mode.
const cannotBeUndone = "a deletion cannot be undone"

// liftProtection is how to delete an object that a Kafka protects.
const liftProtection = "first remove the annotation " + apiv1.AnnotationDeletionPolicy + " there in a separate change"

// Protected reports whether a Kafka protects its cluster; false for nil. The chart's webhooks for the deletion of a
// Kafka have the same condition.
func Protected(kafka *apiv1.Kafka) bool {
	return kafka != nil && kafka.DeletionTimestamp == nil && isPolicy(kafka.Annotations[apiv1.AnnotationDeletionPolicy], apiv1.DeletionPolicyProtect)
}

// isPolicy compares a deletion policy in the same way as for topics, ignoring case and surrounding spaces.
func isPolicy(written, policy string) bool {
	return strings.EqualFold(strings.TrimSpace(written), policy)
}

// deletion is what a rule reads: the object that is to be deleted, and the stored resources that may depend on it.
type deletion[T any] struct {
	object  T
	related rule.Related
}

// ValidateDeletion returns the findings for the deletion of a Kafka, a node pool, or the metadata of a PVC, a namespace, a CRD
// or a pod.
func ValidateDeletion(object metav1.Object, related rule.Related) rule.Result {
	if object.GetDeletionTimestamp() != nil {
		return rule.Result{}
	}
	switch o := object.(type) {
	case *apiv1.Kafka:
		return rule.NewResult(rule.Run(kafkaRules, deletion[*apiv1.Kafka]{o, related}))
	case *apiv1.KafkaNodePool:
		return rule.NewResult(rule.Run(poolRules, deletion[*apiv1.KafkaNodePool]{o, related}))
	case *metav1.PartialObjectMetadata:
		return rule.NewResult(rule.Run(kubernetesRules[o.Kind], deletion[metav1.Object]{o, related}))
	}
	return rule.Result{}
}

var kubernetesRules = map[string][]rule.Rule[deletion[metav1.Object]]{
	KindPVC: {pvcDeletion}, KindNamespace: {namespaceDeletion}, KindCRD: {crdDeletion}, KindPod: {podDeletion},
}

// IsKubernetesKind reports whether a kind is KindPVC, KindNamespace, KindCRD or KindPod.
func IsKubernetesKind(kind string) bool { return kubernetesRules[kind] != nil }

//go:embed examples
var examples embed.FS

// Rules describes the rules of this package.
func Rules() []rule.Description {
	all := slices.Concat(rule.Describe(kafkaRules, examples, apiv1.KindKafka), rule.Describe(updateRules, examples, apiv1.KindKafka),
		rule.Describe(poolRules, examples, apiv1.KindKafkaNodePool))
	for _, kind := range []string{KindPVC, KindPod, KindNamespace, KindCRD} {
		all = append(all, rule.Describe(kubernetesRules[kind], examples, kind)...)
	}
	return all
}

// refuse returns the refusal to delete an object.
func refuse(message string) []rule.Finding {
	return []rule.Finding{{Severity: rule.Refuse, Forbidden: true, Path: field.NewPath("metadata", "name"), Message: message}}
}

// belongsTo reports whether a pool or a topic is labeled for a Kafka.
func belongsTo(object metav1.Object, kafka *apiv1.Kafka) bool {
	return object.GetNamespace() == kafka.Namespace && object.GetLabels()[apiv1.LabelCluster] == kafka.Name
}
