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
	w := Desired{scope: scopeOf(t, alterable), Internal: IsInternal(t.ClaimedName())}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(optionNames(old.Annotations[annotation]))), func(name string) bool {
		_, set := t.Spec.Config[name]
		return set || !w.removes(name) || keepsTiered(name, "true")
	})
}

// LeavesAlone reports whether Sluice neither sets nor resets a config of an existing topic.
func LeavesAlone(t *apiv1.KafkaTopic, config string, alterable Alterable) bool {
	s := scopeOf(t, alterable)
	if _, set := t.Spec.Config[config]; set {
		return s.unmanages(config) || !alterable.Allows(config)
	}
	return s.leaves(config) || IsInternal(t.ClaimedName())
}

// KeepsOnUpdate reports whether Sluice does not reset a config that spec.config lacks after an update, although no
// annotation lists it. It never disables tiered storage that way, and it restores an annotation that the update
// removes as a whole. old may be nil.
func KeepsOnUpdate(old, t *apiv1.KafkaTopic, config string) bool {
	if tiered := keepsTiered(config, "true"); tiered || old == nil {
		return tiered
	}
	_, wasSet := old.Spec.Config[config]
	return !wasSet && slices.ContainsFunc([]string{apiv1.AnnotationUnmanagedConfig, apiv1.AnnotationKeptConfig}, func(annotation string) bool {
		_, stays := t.Annotations[annotation]
		return !stays && optionNames(old.Annotations[annotation])[config]
	})
}
