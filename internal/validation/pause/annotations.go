// Package pause has the rule for the annotation that pauses a resource.
package pause

import (
	"embed"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var rules = []rule.Rule[map[string]string]{{
	Name:                   "pause-annotation-value",
	Summary:                "`strimzi.io/pause-reconciliation` must be `true` or `false` (case-insensitive). Other values do not pause reconciliation.",
	ChecksPartialManifests: rule.IncludingPatches,
	Check: func(annotations map[string]string) []rule.Finding {
		return rule.CheckEnumAnnotations(annotations, []rule.EnumAnnotation{AllowedValues}, strings.EqualFold)
	},
}}

// AllowedValues lists the allowed values of strimzi.io/pause-reconciliation, and says what effect any other value has. It is exported
// for package topic, which checks this annotation together with the other annotations of a KafkaTopic.
var AllowedValues = rule.EnumAnnotation{Annotation: apiv1.AnnotationPauseReconciliation,
	Values: rule.TrueOrFalse, EffectIfInvalid: "reconciliation is not paused"}

// Check returns the findings for the annotations of a resource.
func Check(annotations map[string]string) []rule.Finding { return rule.Run(rules, annotations) }

//go:embed examples
var examples embed.FS

// Rules describes the rules of this package.
func Rules() []rule.Description {
	return rule.Describe(rules, examples,
		apiv1.KindKafka, apiv1.KindKafkaNodePool, apiv1.KindKafkaRebalance, apiv1.KindKafkaConnect, apiv1.KindKafkaMirrorMaker2,
		apiv1.KindKafkaConnector, apiv1.KindKafkaBridge, apiv1.KindKafkaUser)
}
