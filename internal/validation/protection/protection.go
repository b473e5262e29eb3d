// Package protection has the rules that keep a cluster from being deleted. A Kafka with the annotation
// sluice.dev/deletion-policy: protect protects everything whose deletion would take the cluster's data with it.
//
// Such objects, like node pools and PVCs, are checked when they are deleted. CRDs and namespaces need their own rules, because
// it is not enough to check the resources that are deleted with them. Kubernetes deletes the resources of a CRD without calling
// admission webhooks (crd_finalizer.go in apiextensions-apiserver), and refusing the requests of the namespace controller would
// leave a half-deleted namespace.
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
	// KindPod is not checked on deletion, but when a pod gets the annotation strimzi.io/delete-pod-and-pvc, which makes Strimzi
	// delete the pod and its PVCs.
	KindPod = "Pod"
)

// cannotBeUndone is the reason why the deletion rules refuse even if the webhook runs in warn-only mode (see
// Rule.AlwaysEnforcedBecause).
const cannotBeUndone = "a deletion cannot be undone"

// liftProtectionAdvice ends a refusal that lists protected resources, as in "the namespace contains the protected Kafka a: ...
// first remove the annotation ... there".
const liftProtectionAdvice = "first remove the annotation " + apiv1.AnnotationDeletionPolicy + " there in a separate change"

// Protected reports whether a Kafka has sluice.dev/deletion-policy: protect and is not already being deleted; false for nil.
// The Helm chart repeats this condition in the configuration of the webhooks for the deletion of a Kafka.
func Protected(kafka *apiv1.Kafka) bool {
	return kafka != nil && kafka.DeletionTimestamp == nil && equalsDeletionPolicy(kafka.Annotations[apiv1.AnnotationDeletionPolicy], apiv1.DeletionPolicyProtect)
}

// equalsDeletionPolicy reports whether the value of the annotation sluice.dev/deletion-policy equals policy. It ignores case and
// surrounding spaces, as Sluice does for this annotation on a KafkaTopic.
func equalsDeletionPolicy(written, policy string) bool {
	return strings.EqualFold(strings.TrimSpace(written), policy)
}

// deletion is what a rule reads: the object that is to be deleted, and the stored resources that may depend on it.
type deletion[T any] struct {
	object  T
	related rule.Related
}

// ValidateDeletion returns the findings for the deletion of a Kafka, a node pool, a PVC, a namespace, a CRD or a pod. The last
// four kinds are passed as PartialObjectMetadata.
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

// IsBuiltInKind reports whether a kind is KindPVC, KindNamespace, KindCRD or KindPod.
func IsBuiltInKind(kind string) bool { return kubernetesRules[kind] != nil }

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

// refuseDeletion returns the refusal to delete an object.
func refuseDeletion(message string) []rule.Finding {
	return []rule.Finding{{Severity: rule.Refuse, ShowAsForbiddenField: true, Path: field.NewPath("metadata", "name"), Message: message}}
}

// belongsTo reports whether an object is in a Kafka's namespace and names that Kafka in its label strimzi.io/cluster.
func belongsTo(object metav1.Object, kafka *apiv1.Kafka) bool {
	return object.GetNamespace() == kafka.Namespace && object.GetLabels()[apiv1.LabelCluster] == kafka.Name
}
