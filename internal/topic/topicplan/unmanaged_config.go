package topicplan

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/words"
)

// UnmanagedOptions returns the names of the configs that Sluice does not change because the annotation
// sluice.dev/unmanaged-config lists them. The names are sorted and in lower case.
func UnmanagedOptions(t *apiv1.KafkaTopic) []string {
	return slices.Sorted(maps.Keys(optionNames(t.Annotations[apiv1.AnnotationUnmanagedConfig])))
}

// optionNames parses a comma-separated list of config names, ignoring case and white space.
func optionNames(list string) map[string]bool {
	var names map[string]bool
	for name := range strings.SplitSeq(list, ",") {
		name = strings.ToLower(strings.Map(func(r rune) rune {
			if unicode.IsSpace(r) {
				return -1
			}
			return r
		}, name))
		if name == "" {
			continue
		}
		if names == nil {
			names = map[string]bool{}
		}
		names[name] = true
	}
	return names
}

func (s scope) unmanages(option string) bool { return s.unmanaged[strings.ToLower(option)] }

func (s scope) keeps(option string) bool { return s.kept[strings.ToLower(option)] }

// listedWarnings returns warnings about the configs that stay on the topic only because the annotation
// sluice.dev/unmanaged-config or sluice.dev/kept-config lists them. If such an annotation disappears later, the warning in the
// status lets LostListing notice that.
func listedWarnings(t *apiv1.KafkaTopic, w Desired, observed *Observed) []Problem {
	var unmanaged, kept []string
	for name, o := range observed.Options {
		if _, set := t.Spec.Config[name]; set || !o.Dynamic || IsThrottle(name) {
			continue
		}
		if w.scope.unmanages(name) {
			unmanaged = append(unmanaged, name)
		}
		if w.scope.keeps(name) {
			kept = append(kept, name)
		}
	}
	return slices.Concat(
		listedWarning(apiv1.ReasonUnmanagedConfig, apiv1.AnnotationUnmanagedConfig, unmanaged, " and remove it from the annotation"),
		listedWarning(apiv1.ReasonKeptConfig, apiv1.AnnotationKeptConfig, kept, ""))
}

func listedWarning(reason, annotation string, names []string, more string) []Problem {
	if len(names) == 0 {
		return nil
	}
	slices.Sort(names)
	return []Problem{{reason, fmt.Sprintf(
		listedPrefix+"%s. They are not changed, because the annotation %s lists them. "+
			"To manage an option here, add it to spec.config%s; to reset it, only remove its name from the annotation. "+
			"Keep the annotation even if it is empty: if it is removed, it is added again",
		words.List(names, maxListed), annotation, more)}}
}

// The warnings that name the configs which Sluice leaves alone begin with these texts.
const (
	listedPrefix  = "the topic has options that are missing from spec.config: "
	ignoredPrefix = "spec.config: the annotation " + apiv1.AnnotationUnmanagedConfig + " lists "
)

// ReportsKept reports whether the status names a config that Sluice has left as it is in Kafka. The status keeps naming the
// config until Sluice has changed it in Kafka, even if a user has already removed it from the annotation. Strimzi's schema of
// the status has no field for these names, so they are read from the warnings.
func ReportsKept(t *apiv1.KafkaTopic, config string) bool {
	if NeverReset(config) && Warned(t, tieredWarning(config, "true")) {
		return true
	}
	return slices.ContainsFunc(t.Status.Conditions, func(c apiv1.Condition) bool {
		names, _, _ := strings.Cut(c.Message, ". ")
		return (strings.HasPrefix(names, listedPrefix) || strings.HasPrefix(names, ignoredPrefix)) &&
			slices.Contains(strings.Fields(strings.ReplaceAll(names, ",", " ")), config)
	})
}

// ignoredWarning warns that configs in spec.config are ignored because sluice.dev/unmanaged-config lists them.
func ignoredWarning(unmanaged []string) []Problem {
	if len(unmanaged) == 0 {
		return nil
	}
	return []Problem{{apiv1.ReasonInvalidConfig, fmt.Sprintf(
		ignoredPrefix+"%s, so the value here is ignored. Remove it from one of the two", words.List(unmanaged, maxListed))}}
}

// Listing has the config names that must be added to an annotation, so that Sluice leaves those configs unchanged.
type Listing struct {
	Annotation string
	// Options to add, sorted; empty if there is nothing to write.
	Options []string
}

// ListFor returns the annotation in which to list the configs that are found on an existing topic. That is normally
// sluice.dev/unmanaged-config. If the resource already has that annotation, it may come from a manifest, and the next apply
// would undo Sluice's additions, so sluice.dev/kept-config is used instead. sluice.dev/kept-config is also used if it was
// removed and has to be restored.
func ListFor(t *apiv1.KafkaTopic) string {
	if _, there := t.Annotations[apiv1.AnnotationUnmanagedConfig]; there || lost(t, apiv1.ReasonKeptConfig, apiv1.AnnotationKeptConfig) {
		return apiv1.AnnotationKeptConfig
	}
	return apiv1.AnnotationUnmanagedConfig
}

// Keep preserves the configs that are set on the topic but missing from the resource, because the user has not agreed to reset
// them. It treats them as already listed in the annotation, and returns the names to add to it.
func (d *Desired) Keep(observed *Observed, annotation string) Listing {
	names := d.configsToRemove(observed)
	slices.Sort(names)
	list := &d.scope.kept
	if annotation == apiv1.AnnotationUnmanagedConfig {
		list = &d.scope.unmanaged
	}
	for _, name := range names {
		if *list == nil {
			*list = map[string]bool{}
		}
		(*list)[strings.ToLower(name)] = true
	}
	return Listing{Annotation: annotation, Options: names}
}

// Value returns the annotation's current value with the config names appended, or a problem if the result is too long.
func (l Listing) Value(t *apiv1.KafkaTopic) (string, *Problem) {
	value := strings.Join(l.Options, ",")
	if have := strings.TrimRight(t.Annotations[l.Annotation], ", \t\r\n"); have != "" {
		value = have + "," + value
	}
	if len(value) > maxListing {
		return "", &Problem{apiv1.ReasonInvalidConfig, fmt.Sprintf(
			"the topic exists with options that are missing from spec.config (%s), and they do not fit into the annotation %s: "+
				"it would have %d bytes, and %d are allowed. Shorten the annotation, or add the options to spec.config",
			words.List(l.Options, maxListed), l.Annotation, len(value), maxListing)}
	}
	return value, nil
}

// maxListing limits the bytes that Sluice writes into an annotation. The names of all Kafka topic configs take a fifth of the
// limit.
const maxListing = 4096

// LostListing reports whether one of the two annotations that list configs is missing although the status says that it
// preserves configs. `kubectl replace`, or `kubectl apply` after a restore, can remove the annotation by accident. To reset the
// configs on purpose, a user keeps the annotation and removes their names.
func LostListing(t *apiv1.KafkaTopic) bool {
	return lost(t, apiv1.ReasonUnmanagedConfig, apiv1.AnnotationUnmanagedConfig) ||
		lost(t, apiv1.ReasonKeptConfig, apiv1.AnnotationKeptConfig)
}

func lost(t *apiv1.KafkaTopic, reason, annotation string) bool {
	_, there := t.Annotations[annotation]
	return !there && warnsOf(t, reason)
}
