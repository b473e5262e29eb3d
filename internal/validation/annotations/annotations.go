// Package annotations has the table of the annotations that users set, and the rules that are derived from that table. They warn
// about an annotation that is misspelled, is in the wrong place or has no effect in its cluster.
package annotations

import (
	"embed"
	"reflect"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/untyped"
	"github.com/sluice-kafka/sluice/internal/words"
)

// input is what the rules of this package read. entries are the object's annotations and labels that are meant for Sluice.
// Each entry points to its setting, which is the key's row in the table in table.go, or nil for an unknown key.
type input struct {
	kind   string
	object metav1.Object
	// kafka is the object itself, or the Kafka that the object belongs to. It is nil if that Kafka is unknown.
	kafka   *apiv1.Kafka
	related *rule.Related
	entries []entry
}

var rules = []rule.Rule[input]{unknownKeyRule, misplacedRule, withoutEffectRule, unknownValueRule}

// AddWarnings adds the warnings about an object's annotations and labels to the result of the other rules; old is nil on
// creation. A key that another rule has already reported gets no second warning, because that rule's message is more specific.
func AddWarnings(result rule.Result, object, old metav1.Object, related *rule.Related) rule.Result {
	kind := kindOf(object)
	if kind == "" {
		return result
	}
	isUpdate := old != nil && !reflect.ValueOf(old).IsNil()
	// Run the rules, and keep only the warnings that the old object did not already have.
	found := rule.FindNewFaults(object, old, isUpdate, func(o, _ metav1.Object) []rule.Finding {
		in := input{kind: kind, object: o, kafka: related.Kafka, related: related, entries: entriesOf(kind, o)}
		if k, isKafka := o.(*apiv1.Kafka); isKafka {
			in.kafka = k
		}
		return rule.Run(rules, in)
	}).Warnings
	if len(found) == 0 {
		return result
	}
	reported := map[string]bool{}
	for _, f := range slices.Concat(result.Refusals, result.Warnings) {
		reported[f.Path.String()] = true
	}
	return result.With(slices.DeleteFunc(found, func(f rule.Finding) bool { return reported[f.Path.String()] }))
}

func kindOf(object metav1.Object) string {
	switch o := object.(type) {
	case *apiv1.Kafka:
		return apiv1.KindKafka
	case *apiv1.KafkaNodePool:
		return apiv1.KindKafkaNodePool
	case *apiv1.KafkaTopic:
		return apiv1.KindKafkaTopic
	case *apiv1.KafkaRebalance:
		return apiv1.KindKafkaRebalance
	case *apiv1.KafkaConnect:
		return apiv1.KindKafkaConnect
	case *apiv1.KafkaMirrorMaker2:
		return apiv1.KindKafkaMirrorMaker2
	case *untyped.Object:
		return o.Kind
	}
	return ""
}

// fieldIsSet is the Finding.Value for a field that is set, but whose actual value must not be shown.
// An empty Value would mean that the field is missing.
const fieldIsSet = "given"

// warnForEachEntry returns a check that warns about every entry for which the given function returns a message.
func warnForEachEntry(check func(input, entry) string) func(input) []rule.Finding {
	return func(in input) (found []rule.Finding) {
		for _, e := range in.entries {
			if message := check(in, e); message != "" {
				// The value of a misspelled key may contain a password, so the finding does not show it. The real value goes
				// into DedupKey, which is never shown and only serves to notice that an update has changed the value.
				f := rule.Finding{Path: e.path(), Message: message}
				f.DedupKey = f.Path.String() + "=" + e.value
				if e.value != "" { // an empty value counts as not given: it may be the null with which a patch removes a key
					f.Value = fieldIsSet
				}
				found = append(found, f)
			}
		}
		return found
	}
}

var unknownKeyRule = rule.Rule[input]{
	Name: "annotation-unknown",
	Summary: "An annotation or label begins with `sluice.dev/` but is not one of [Sluice's keys](../annotations.md), or it has the name of such a key " +
		"with the wrong prefix. The warning suggests the nearest key.",
	ChecksPartialManifests: rule.IncludingPatches,
	Check:                  warnForEachEntry(checkUnknown),
}

func checkUnknown(in input, e entry) string {
	if e.setting != nil {
		return ""
	}
	const problem = "has no effect, because Sluice does not know this key: "
	switch suggestion := mostSimilarSetting(e.key, in.kind); {
	case suggestion == nil:
		return problem + "remove it, or look it up in docs/reference/annotations.md"
	case !slices.Contains(suggestion.kinds, in.kind) || e.templatePath != nil:
		return problem + "did you mean " + suggestion.describe() + " on " + suggestion.describeKinds() + "?"
	default:
		return problem + "did you mean " + suggestion.describe() + "?"
	}
}

var misplacedRule = rule.Rule[input]{
	Name:                   "annotation-misplaced",
	Summary:                "An annotation is among the labels, on a kind that does not have it, or in a template of the `spec`, so nothing reads it.",
	ChecksPartialManifests: rule.IncludingPatches,
	Check:                  warnForEachEntry(checkMisplaced),
}

func checkMisplaced(in input, e entry) string {
	s := e.setting
	switch {
	case s == nil || in.isCorrectlyPlaced(e):
		return ""
	case e.isLabel && !s.isLabel && in.isAlsoAnnotation(e):
		return "" // the label repeats the annotation, probably so that label selectors can match it
	case e.templatePath != nil && e.key == apiv1.AnnotationDeletionPolicy && e.inPVCTemplate && !e.isLabel:
		if strings.EqualFold(strings.TrimSpace(e.value), apiv1.DeletionPolicyDelete) {
			return ""
		}
		return `has no effect, because the only value accepted on a PVC is "delete": to protect the disks, set "protect" on the Kafka`
	case slices.Contains(s.kinds, in.kind) && e.templatePath != nil:
		return "has no effect in a template: move it to metadata.annotations of the " + in.kind
	case slices.Contains(s.kinds, in.kind):
		return "has no effect as a label: move it to metadata.annotations"
	case e.templatePath != nil:
		return "has no effect in a template: set " + s.describe() + " on " + s.describeKinds()
	}
	message := "has no effect on a " + in.kind + ": set " + s.describe() + " on " + s.describeKinds()
	if other := mostSimilarSetting(e.key, in.kind); other != nil && other != s &&
		nameWithoutPrefix(other.key) == nameWithoutPrefix(s.key) {
		message += ", or use " + other.key + " here"
	}
	return message
}

// isCorrectlyPlaced reports whether an entry is one of Sluice's keys, and is in a place where Sluice reads it.
func (in input) isCorrectlyPlaced(e entry) bool {
	return e.setting != nil && e.templatePath == nil && e.isLabel == e.setting.isLabel && slices.Contains(e.setting.kinds, in.kind)
}

func (in input) isAlsoAnnotation(e entry) bool {
	value, exists := in.object.GetAnnotations()[e.key]
	return exists && value == e.value
}

var withoutEffectRule = rule.Rule[input]{
	Name: "annotation-without-effect",
	Summary: "An annotation has no effect in this cluster, for example because it works only if Sluice runs the cluster, moves its replicas or " +
		"manages its topics.",
	Check: warnForEachEntry(checkWithoutEffect),
}

func checkWithoutEffect(in input, e entry) string {
	if !in.isCorrectlyPlaced(e) || e.setting.explainNoEffect == nil || e.value == "" {
		return ""
	}
	return e.setting.explainNoEffect(in, e.value)
}

// unknownValueRule checks boolean annotations. A few of them accept only "true", and are turned off by removing them.
var unknownValueRule = rule.Rule[input]{
	Name:                   "annotation-value",
	Summary:                "An annotation that turns something on has a value other than `true` or `false`, or has the value `false` although it can only be `true`.",
	Kinds:                  slices.Concat(kindsWithVolumes, rebalanceKind),
	ChecksPartialManifests: rule.IncludingPatches,
	Check:                  warnForEachEntry(checkValue),
}

func checkValue(in input, e entry) string {
	if !in.isCorrectlyPlaced(e) || e.setting.allowedValues == nil || slices.Contains(e.setting.allowedValues, e.value) ||
		checkWithoutEffect(in, e) != "" {
		return ""
	}
	// Strimzi ignores the case of its annotations' values (booleanAnnotation in its Annotations.java), but Sluice does not. So
	// a value such as "True" is valid unless Sluice runs the cluster (HandedOver).
	if strings.HasPrefix(e.key, strimziDomain) && !in.kafka.HandedOver() &&
		slices.Contains(e.setting.allowedValues, strings.ToLower(e.value)) {
		return ""
	}
	return `must be "` + strings.Join(e.setting.allowedValues, `" or "`) + `", not ` + words.Quote(e.value) + ": correct or remove it"
}

//go:embed examples
var examples embed.FS

// Rules describes the rules of this package.
func Rules() []rule.Description { return rule.Describe(rules, examples, allKinds...) }
