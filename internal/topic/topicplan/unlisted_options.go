package topicplan

import (
	"maps"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Sluice resets a topic config that is missing from spec.config, unless the annotation sluice.dev/unmanaged-config or
// sluice.dev/kept-config of the KafkaTopic lists it. The functions in this file predict which configs an update of a KafkaTopic
// will reset. They change nothing themselves.
//
// A parameter of type Alterable is the set of topic configs that the operator may set and delete. Some managed Kafka services
// allow only a few configs.

// ResetByAnnotationEdit predicts which configs are reset as a result of editing an annotation. It returns the sorted names of
// the configs that Sluice will reset because the update removes them from that annotation. Removing the whole annotation
// resets nothing, because Sluice treats that as an accident and restores the annotation: see IsConfigAnnotationLost.
func ResetByAnnotationEdit(old, updated *apiv1.KafkaTopic, annotation string, alterable Alterable) []string {
	if _, stillAnnotated := updated.Annotations[annotation]; !stillAnnotated {
		return nil
	}
	desired := Desired{scope: configScopeOf(updated, alterable), Internal: IsInternal(updated.ClaimedName())}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(parseConfigNames(old.Annotations[annotation]))), func(name string) bool {
		_, set := updated.Spec.Config[name]
		return set || !desired.removesIfNotInSpec(name) || NeverReset(name)
	})
}

// NeitherSetsNorResets reports whether Sluice neither sets nor resets a config of an existing topic.
func NeitherSetsNorResets(t *apiv1.KafkaTopic, config string, alterable Alterable) bool {
	s := configScopeOf(t, alterable)
	if _, set := t.Spec.Config[config]; set {
		return s.isUnmanaged(config) || !alterable.Allows(config)
	}
	return s.forbidsRemoval(config) || IsInternal(t.ClaimedName())
}

// NeverReset reports whether a config is exempt from resets, even after its removal from spec.config. The configs that control
// tiered storage are exempt, because resetting them could cut off or delete the records in remote storage.
func NeverReset(config string) bool { return controlsTieredStorage(config, tieredStorageEnabled) }

// tieredStorageEnabled is the value of a config such as remote.storage.enable while tiered storage is in use.
const tieredStorageEnabled = "true"

// WillRestoreToAnnotation reports whether Sluice will put a config back into an annotation instead of resetting it. That happens if the
// update removes the whole annotation that listed the config. old may be nil.
func WillRestoreToAnnotation(old, updated *apiv1.KafkaTopic, config string) bool {
	if old == nil {
		return false
	}
	_, wasSet := old.Spec.Config[config]
	return !wasSet && slices.ContainsFunc([]string{apiv1.AnnotationUnmanagedConfig, apiv1.AnnotationKeptConfig}, func(annotation string) bool {
		_, stillAnnotated := updated.Annotations[annotation]
		return !stillAnnotated && parseConfigNames(old.Annotations[annotation])[config]
	})
}
