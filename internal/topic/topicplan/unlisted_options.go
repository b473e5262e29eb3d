package topicplan

import (
	"maps"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Unlisted returns the sorted names of the configs that Sluice will reset because an update from old to t removes them from an
// annotation. annotation is sluice.dev/unmanaged-config or sluice.dev/kept-config, which both list configs that Sluice must not
// reset. Removing the whole annotation resets nothing, because Sluice takes that for an accident and restores it: see
// LostListing.
func Unlisted(old, t *apiv1.KafkaTopic, annotation string, alterable Alterable) []string {
	if _, stays := t.Annotations[annotation]; !stays {
		return nil
	}
	w := Desired{scope: scopeOf(t, alterable), Internal: IsInternal(t.ClaimedName())}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(optionNames(old.Annotations[annotation]))), func(name string) bool {
		_, set := t.Spec.Config[name]
		return set || !w.removes(name) || NeverReset(name)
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

// NeverReset reports whether Sluice keeps a config that is removed from spec.config, because it controls tiered storage.
func NeverReset(config string) bool { return controlsTieredStorage(config, "true") }

// ListedAgain reports whether a config was listed in sluice.dev/unmanaged-config or sluice.dev/kept-config, and an update
// removes that annotation as a whole. Sluice then restores the annotation instead of resetting the config. old may be nil.
func ListedAgain(old, t *apiv1.KafkaTopic, config string) bool {
	if old == nil {
		return false
	}
	_, wasSet := old.Spec.Config[config]
	return !wasSet && slices.ContainsFunc([]string{apiv1.AnnotationUnmanagedConfig, apiv1.AnnotationKeptConfig}, func(annotation string) bool {
		_, stays := t.Annotations[annotation]
		return !stays && optionNames(old.Annotations[annotation])[config]
	})
}
