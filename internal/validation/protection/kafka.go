package protection

import (
	"fmt"
	"reflect"

	"k8s.io/apimachinery/pkg/runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var kafkaRules = []rule.Rule[deletion[*apiv1.Kafka]]{
	{
		Name: "kafka-protected-deletion",
		Summary: "A Kafka with `sluice.dev/deletion-policy: protect` cannot be deleted. To delete the cluster, first remove the annotation. " +
			"See [Protecting a cluster](../../guides/deleting-clusters.md#protecting-a-cluster).",
		Needs:                 rule.NeedsDeleteRequest,
		AlwaysEnforcedBecause: cannotBeUndone,
		Check:                 checkKafkaDeletion,
	},
	protectedTopicDisksRule,
}

func checkKafkaDeletion(d deletion[*apiv1.Kafka]) []rule.Finding {
	if !Protected(d.object) {
		return nil
	}
	return []rule.Finding{{
		Severity: rule.Refuse, ShowAsForbiddenField: true, Path: rule.AnnotationPath(apiv1.AnnotationDeletionPolicy),
		Message: "the cluster is protected from deletion: to delete it, first remove this annotation in a separate change",
	}}
}

// update is what the rules for a changed Kafka read: the new version and the stored version.
type update struct{ kafka, old *apiv1.Kafka }

var updateRules = []rule.Rule[update]{{
	Name: "kafka-protection-lifted",
	Summary: "An update removes `sluice.dev/deletion-policy: protect` from a Kafka and also changes its `spec`, as happens when a manifest " +
		"without the annotation replaces the stored Kafka. Lift the protection in a change of its own, which causes only a warning.",
	Needs:                 rule.NeedsOldObject,
	AlwaysEnforcedBecause: "the cluster would lose its protection unnoticed",
	Check:                 checkProtectionLifted,
}, {
	Name:    "kafka-adopted-by-helm",
	Summary: "A Helm release adopts an unprotected Kafka. If the release fails, its rollback deletes the cluster.",
	Needs:   rule.NeedsOldObject,
	Check: func(u update) []rule.Finding {
		if u.old == nil || Protected(u.kafka) {
			return nil
		}
		return rule.CheckHelmAdoption(u.kafka.Annotations, u.old.Annotations, "the cluster")
	},
}}

// CheckUpdate returns the findings about the protection of a Kafka; old is nil on creation.
func CheckUpdate(kafka, old *apiv1.Kafka) []rule.Finding {
	return rule.Run(updateRules, update{kafka, old})
}

func checkProtectionLifted(u update) []rule.Finding {
	if !Protected(u.old) || Protected(u.kafka) || u.kafka.DeletionTimestamp != nil {
		return nil
	}
	if sameSpec(u.kafka, u.old) {
		if len(CheckAnnotation(u.kafka)) > 0 {
			return nil // that warning already says that the cluster is not protected
		}
		return []rule.Finding{{Path: rule.AnnotationPath(apiv1.AnnotationDeletionPolicy), Message: "this change lifts the protection, so the " +
			"cluster and its disks can be deleted: if that is not intended, set the annotation to " + apiv1.DeletionPolicyProtect + " again"}}
	}
	return []rule.Finding{{
		Severity: rule.Refuse, ShowAsForbiddenField: true, Path: rule.AnnotationPath(apiv1.AnnotationDeletionPolicy),
		Message: fmt.Sprintf("this update changes the spec and also lifts the protection of the cluster: keep the value %s, or remove "+
			"the annotation in a separate change", apiv1.DeletionPolicyProtect),
	}}
}

// sameSpec reports whether two Kafkas have the same spec. It compares the decoded values, because parts of a spec are stored as
// raw JSON, whose keys may be in any order.
func sameSpec(a, b *apiv1.Kafka) bool {
	first, errFirst := runtime.DefaultUnstructuredConverter.ToUnstructured(&a.Spec)
	second, errSecond := runtime.DefaultUnstructuredConverter.ToUnstructured(&b.Spec)
	return errFirst == nil && errSecond == nil && reflect.DeepEqual(first, second)
}

// CheckAnnotation warns if sluice.dev/deletion-policy on a Kafka is neither protect nor delete, for example because of a typo.
// Such a value protects nothing.
func CheckAnnotation(kafka *apiv1.Kafka) []rule.Finding {
	return rule.CheckEnumAnnotations(kafka.Annotations, []rule.EnumAnnotation{{
		Annotation: apiv1.AnnotationDeletionPolicy, Values: []string{apiv1.DeletionPolicyProtect, apiv1.DeletionPolicyDelete},
		EffectIfInvalid: "the cluster is not protected",
	}}, equalsDeletionPolicy)
}
