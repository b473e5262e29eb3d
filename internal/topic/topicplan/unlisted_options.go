package topicplan

import (
	"maps"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Unlisted returns the options that an update takes out of an annotation, so that they are reset if
// the topic has them; sorted. An annotation that is removed as a whole resets nothing: see LostListing.
func Unlisted(old, t *apiv1.KafkaTopic, annotation string, alterable Alterable) []string {
	if _, stays := t.Annotations[annotation]; !stays {
		return nil
	}
	w := Desired{scope: scopeOf(t, alterable), Internal: internal(t.ClaimedName())}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(optionNames(old.Annotations[annotation]))), func(name string) bool {
		_, set := t.Spec.Config[name]
		return set || !w.removes(name) || keepsTiered(name, "true")
	})
}
