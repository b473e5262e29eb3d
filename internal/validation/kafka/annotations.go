package kafka

import (
	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/protection"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// This file has the rules that check the values of Sluice's annotations on a Kafka. Package annotations checks their keys.

var allowedAnnotationValues = []rule.EnumAnnotation{
	{Annotation: apiv1.AnnotationSluiceManaged, Values: rule.TrueOrFalse, EffectIfInvalid: "Sluice does not run this Kafka"},
	{Annotation: apiv1.AnnotationSluiceTopics, Values: rule.TrueOrFalse, EffectIfInvalid: "Sluice does not manage the topics"},
	{Annotation: apiv1.AnnotationSluiceRebalance, Values: rule.TrueOrFalse, EffectIfInvalid: "no replicas are moved when Strimzi scales this Kafka"},
	{Annotation: apiv1.AnnotationRebalanceEngine, Values: []string{apiv1.EngineBuiltin, apiv1.EngineCruiseControl}, EffectIfInvalid: "Sluice does not use its built-in engine, and can change replication factors only through " + apiv1.AnnotationCruiseControlURL},
	{Annotation: apiv1.AnnotationTraffic, Values: rule.TrueOrFalse, EffectIfInvalid: "this annotation does not turn on traffic measurement"},
	{Annotation: apiv1.AnnotationKeepBalanced, Values: rule.TrueOrFalse, EffectIfInvalid: "leaders are not kept balanced"},
	{Annotation: apiv1.AnnotationRollVolumes, Values: rule.TrueOrFalse, EffectIfInvalid: "no pod is restarted for its volumes"},
}

var annotationValueRule = rule.Rule[input]{
	Name:                   "kafka-annotation-value",
	Summary:                "An annotation has an unknown value, so the default applies. Values are case-sensitive, except those of `sluice.dev/deletion-policy`.",
	ChecksPartialManifests: rule.IncludingPatches,
	Check:                  checkAnnotationValue,
}

func checkAnnotationValue(in input) []rule.Finding {
	return append(rule.CheckEnumAnnotations(in.kafka.Annotations, allowedAnnotationValues, func(a, b string) bool { return a == b }),
		protection.CheckAnnotation(in.kafka)...)
}

var diskLimitRule = rule.Rule[input]{
	Name:                   "kafka-disk-limit",
	Summary:                "`sluice.dev/disk-limit` must be a percentage.",
	ChecksPartialManifests: rule.IncludingPatches,
	BlocksPodUpdates:       true,
	Check:                  checkDiskLimit,
}

func checkDiskLimit(in input) []rule.Finding {
	return rule.CheckPercentages(in.kafka.Annotations, apiv1.AnnotationDiskLimit)
}
