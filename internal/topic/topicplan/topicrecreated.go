package topicplan

import (
	"fmt"
	"maps"
	"slices"
	"time"

	kafkav1 "github.com/sluice-kafka/sluice/api/v1"
)

// recreatedDays is how long the status warns that the topic of a resource was recreated.
const recreatedDays = 7

// recreatedLately reports whether the status still warns that a topic was recreated.
func recreatedLately(c kafkav1.Condition, now time.Time) bool {
	since, err := time.Parse(time.RFC3339, c.LastTransitionTime)
	return err == nil && now.Sub(since) < recreatedDays*24*time.Hour
}

// Recreated is the warning that the topic is not the one that the resource managed; nil if it is, or
// if the resource managed none. created reports that Sluice has just created it.
func Recreated(t *kafkav1.KafkaTopic, observed *Observed, created bool) *Problem {
	was := t.Status.TopicID
	replaced := was != "" && observed.ID != "" && was != observed.ID
	if !ProvesOwnership(t) || !created && !replaced {
		return nil
	}
	options := ""
	if names := lostOptions(t, observed); len(names) > 0 {
		options = fmt.Sprintf(" The options %s were not managed here, and are lost, too: set them again.", listed(names))
	}
	return &Problem{kafkav1.ReasonTopicRecreated, fmt.Sprintf(
		"the topic of this resource%s was deleted from the Kafka cluster and replaced by a new one%s, "+
			"without the old records.%s Find out who deleted it. This warning disappears after %d days",
		bracketed(was), bracketed(observed.ID), options, recreatedDays)}
}

// lostOptions are those that the annotations list and that the new topic does not have.
func lostOptions(t *kafkav1.KafkaTopic, observed *Observed) []string {
	names := optionNames(t.Annotations[kafkav1.AnnotationUnmanagedConfig] + "," + t.Annotations[kafkav1.AnnotationKeptConfig])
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
