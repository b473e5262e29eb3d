package topicplan

import (
	"fmt"
	"maps"
	"slices"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/words"
)

// maxListed is the most names that a condition's message lists.
const maxListed = 20

// Warnings returns the warnings that do not depend on the planned changes. observed is nil if nothing is known about the topic.
func Warnings(w Desired, observed *Observed) []Problem {
	return slices.Concat(w.Warnings, throttleWarnings(w), inSyncWarning(w, observed), hiddenReplicasWarning(w, observed))
}

// warnings name the configs in spec.config that are ignored, or applied only when the topic
// is created.
func (s scope) warnings(set []string) []Problem {
	var unmanaged, forbidden []string
	for _, name := range set {
		switch {
		case s.unmanages(name):
			unmanaged = append(unmanaged, name)
		case !s.alterable.Allows(name):
			forbidden = append(forbidden, name)
		}
	}
	return append(ignoredWarning(unmanaged), s.alterable.warning(forbidden)...)
}

// Notices returns the warnings that are carried over from a resource's old status to its new status, even if the topic was not
// observed. These are the warnings about configs that the annotations sluice.dev/unmanaged-config and sluice.dev/kept-config
// preserve, and, for recreatedDays, the warning that the topic was recreated.
func Notices(t *apiv1.KafkaTopic, now time.Time) []Problem {
	var notices []Problem
	for _, c := range t.Status.Conditions {
		if c.Type != apiv1.ConditionWarning {
			continue
		}
		switch c.Reason {
		case apiv1.ReasonUnmanagedConfig, apiv1.ReasonKeptConfig:
		case apiv1.ReasonTopicRecreated:
			if !recreatedLately(c, now) {
				continue
			}
		default:
			continue
		}
		notices = append(notices, Problem{Reason: c.Reason, Message: c.Message})
	}
	return notices
}

// Finding says how an existing topic relates to the topic in the resource's status.
type Finding struct {
	// Moved reports that the resource came from another Kafka cluster, so that its status describes a topic in that other
	// cluster.
	Moved bool
	// Managed reports that the resource manages the observed topic.
	Managed bool
	// Recreated is the warning that the resource's topic was deleted and replaced by a new topic, or nil.
	Recreated *Problem
}

// NoticesAfter returns the Notices of a resource, updated with a new observation of its topic.
func NoticesAfter(t *apiv1.KafkaTopic, w Desired, observed *Observed, f Finding, now time.Time) []Problem {
	var listings, recreated []Problem
	for _, n := range Notices(t, now) {
		switch {
		case f.Moved:
		case n.Reason == apiv1.ReasonTopicRecreated:
			recreated = append(recreated, n)
		default:
			listings = append(listings, n)
		}
	}
	if f.Managed && observed.Options != nil {
		listings = listedWarnings(t, w, observed)
	}
	if f.Recreated != nil {
		recreated = []Problem{*f.Recreated}
	}
	return append(listings, recreated...)
}

// warnsOf reports whether the status has a warning with this reason.
func warnsOf(t *apiv1.KafkaTopic, reason string) bool {
	return slices.ContainsFunc(t.Status.Conditions, func(c apiv1.Condition) bool {
		return c.Type == apiv1.ConditionWarning && c.Reason == reason
	})
}

// Warned reports whether the status of a resource has this warning.
func Warned(t *apiv1.KafkaTopic, p Problem) bool { return hasWarning(t.Status.Conditions, p) }

func hasWarning(conditions []apiv1.Condition, p Problem) bool {
	return slices.ContainsFunc(conditions, func(c apiv1.Condition) bool {
		return c.Type == apiv1.ConditionWarning && c.Reason == p.Reason && c.Message == p.Message
	})
}

// recreatedDays is how long the status warns that the topic of a resource was recreated.
const recreatedDays = 7

// recreatedLately reports whether the warning that a topic was recreated is less than recreatedDays old.
func recreatedLately(c apiv1.Condition, now time.Time) bool {
	since, err := time.Parse(time.RFC3339, c.LastTransitionTime)
	return err == nil && now.Sub(since) < recreatedDays*24*time.Hour
}

// Recreated returns a warning if the topic that the resource managed was deleted and replaced by a new topic of the same name.
// That is the case if the topic ID has changed, or if Sluice has just had to create the topic again, as created says. It
// returns nil otherwise, and if the status does not prove that the resource managed a topic.
func Recreated(t *apiv1.KafkaTopic, observed *Observed, created bool) *Problem {
	was := t.Status.TopicID
	replaced := was != "" && observed.ID != "" && was != observed.ID
	if !ProvesOwnership(t) || !created && !replaced {
		return nil
	}
	options := ""
	if names := lostOptions(t, observed); len(names) > 0 {
		options = fmt.Sprintf(" The options %s were not managed here, and are lost, too: set them again.", words.List(names, maxListed))
	}
	return &Problem{apiv1.ReasonTopicRecreated, fmt.Sprintf(
		"the topic of this resource%s was deleted from the Kafka cluster and replaced by a new one%s, "+
			"without the old records.%s Find out who deleted it. This warning disappears after %d days",
		bracketed(was), bracketed(observed.ID), options, recreatedDays)}
}

// lostOptions returns the configs that the annotations sluice.dev/unmanaged-config and sluice.dev/kept-config list but the
// recreated topic does not have.
func lostOptions(t *apiv1.KafkaTopic, observed *Observed) []string {
	names := optionNames(t.Annotations[apiv1.AnnotationUnmanagedConfig] + "," + t.Annotations[apiv1.AnnotationKeptConfig])
	unmanaged := UnmanagedOptions(t)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(names)), func(name string) bool {
		_, set := t.Spec.Config[name]
		return observed.Options[name].Dynamic || set && !slices.Contains(unmanaged, name)
	})
}

func bracketed(id string) string {
	if id == "" {
		return ""
	}
	return " (ID " + id + ")"
}
