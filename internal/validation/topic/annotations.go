package topic

import (
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/validation/pause"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

// annotationChoices are the KafkaTopic annotations that accept only a fixed set of values. Sluice ignores the case of a value.
var annotationChoices = []rule.EnumAnnotation{
	{Annotation: apiv1.AnnotationManaged, Values: rule.TrueOrFalse, EffectIfInvalid: "the topic is managed, and deleted with this resource"},
	pause.AllowedValues,
	{
		Annotation: apiv1.AnnotationDeletionPolicy, Values: []string{apiv1.DeletionPolicyProtect, apiv1.DeletionPolicyRetain, apiv1.DeletionPolicyDelete},
		EffectIfInvalid: "the topic is not protected, but Sluice keeps it when this resource is deleted",
	},
}

var annotationValue = rule.Rule[input]{
	Name:                   "topic-annotation-value",
	Summary:                "An annotation has an unknown value, so the default applies.",
	ChecksPartialManifests: rule.IncludingPatches,
	Check:                  checkAnnotationValue,
}

func checkAnnotationValue(in input) []rule.Finding {
	found := rule.CheckEnumAnnotations(in.topic.Annotations, annotationChoices, strings.EqualFold)
	// For a value such as "False", Sluice does not manage the topic, so Managed is false. Strimzi recognizes only the exact
	// text "false", so its Topic Operator would still manage the topic.
	if value := in.topic.Annotations[apiv1.AnnotationManaged]; !in.topic.Managed() && effective.IsManageableByAnyOperator(in.topic) {
		found = append(found, rule.Finding{
			Path: rule.AnnotationPath(apiv1.AnnotationManaged), DedupKey: apiv1.AnnotationManaged, Value: value,
			Message: `must be "false" in lowercase; with ` + words.Quote(value) + " Strimzi's Topic Operator manages the topic, and deletes it with this resource",
		})
	}
	return found
}
