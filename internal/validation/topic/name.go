package topic

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/utils/ptr"

	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

// maxTopicNameLength is the longest name that Kafka accepts (MAX_NAME_LENGTH in
// org/apache/kafka/common/internals/Topic.java).
const maxTopicNameLength = 249

var nameIllegal = rule.Rule[input]{
	Name:                   "topic-name-illegal",
	Summary:                "A topic's name must have 1 to 249 letters, digits, `.`, `_` and `-`, and cannot be `.` or `..`.",
	ChecksPartialManifests: rule.IncludingPatches,
	Check:                  checkNameIllegal,
}

// checkNameIllegal follows Topic.validate in Kafka's clients
// (org/apache/kafka/common/internals/Topic.java).
func checkNameIllegal(in input) []rule.Finding {
	name := ptr.Deref(in.topic.Spec.TopicName, in.topic.Name)
	if why := explainIllegalName(name); why != "" {
		return []rule.Finding{{Severity: rule.Refuse, Path: in.namePath(), Value: name, Message: why}}
	}
	return nil
}

// LegalName reports whether a topic can have this name.
func LegalName(name string) bool { return explainIllegalName(name) == "" }

// explainIllegalName says why Kafka rejects a topic name, or returns "" if the name is legal.
func explainIllegalName(name string) (why string) {
	switch {
	case name == "":
		why = "must not be empty: set a name, or leave topicName out to use metadata.name"
	case name == "." || name == "..":
		why = "a topic cannot be named . or ..: choose another name"
	case len(name) > maxTopicNameLength:
		why = fmt.Sprintf("must have at most %d characters, and has %d: make it shorter", maxTopicNameLength, len(name))
	default:
		i := slices.IndexFunc([]byte(name), func(c byte) bool { return !isLegalInTopicName(c) })
		if i < 0 {
			return ""
		}
		why = fmt.Sprintf("must have only letters, digits, '.', '_' and '-': replace %q", firstRune(name[i:]))
	}
	return why
}

func isLegalInTopicName(c byte) bool {
	return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '.' || c == '_' || c == '-'
}

func firstRune(s string) string {
	for _, r := range s {
		return string(r)
	}
	return ""
}

var topicRenamed = rule.Rule[input]{
	Name:                  "topic-renamed",
	Summary:               "A topic cannot be renamed.",
	Needs:                 rule.NeedsLiveClusterState,
	AlwaysEnforcedBecause: "the new name could belong to another tenant's topic",
	Check:                 checkRenamed,
}

// checkRenamed compares the topic name that the spec asks for (EffectiveName) with the name of the existing topic.
func checkRenamed(in input) []rule.Finding {
	name, existingName := in.topic.EffectiveName(), in.currentStatus().TopicName
	if existingName == "" || existingName == name {
		return nil
	}
	return []rule.Finding{{
		Severity: rule.Refuse, Path: in.namePath(), Value: name,
		Message: fmt.Sprintf("a topic cannot be renamed, and this one exists as %s: set the name back, "+
			"or create another KafkaTopic for the new name", words.Quote(existingName)),
	}}
}

var nameInternal = rule.Rule[input]{
	Name:                   "topic-name-internal",
	Summary:                "Names that start with `__` are for Kafka's internal topics.",
	ChecksPartialManifests: rule.IncludingPatches,
	Check:                  checkNameInternal,
}

func checkNameInternal(in input) []rule.Finding {
	name := in.topic.EffectiveName()
	if len(name) < 2 || name[:2] != "__" {
		return nil
	}
	return []rule.Finding{{
		Path: in.namePath(), Value: name,
		Message: "names that start with __ are for Kafka's internal topics: choose another name, " +
			"unless you want to manage one of these",
	}}
}

var metricCollision = rule.Rule[input]{
	Name:    "topic-metric-collision",
	Summary: "Kafka rejects topics whose names differ only in `.` and `_`, because their metrics would collide.",
	Check:   checkMetricCollision,
}

// checkMetricCollision refuses a topic that the KRaft controller would refuse to create with INVALID_TOPIC_EXCEPTION
// (ReplicationControlManager in Kafka's metadata module).
func checkMetricCollision(in input) []rule.Finding {
	if in.currentStatus().TopicName != "" {
		return nil
	}
	name := in.topic.EffectiveName()
	other := oldestManagingResource(in, in.related.Topics, func(topicName string) bool {
		return topicName != name && MetricName(topicName) == MetricName(name)
	})
	if other == nil {
		return nil
	}
	return []rule.Finding{{
		Severity: rule.Refuse, Path: in.namePath(), Value: name,
		// ClaimedName is the name of the other resource's existing topic, or its EffectiveName if it has no topic yet.
		Message: fmt.Sprintf("conflicts with topic %s of KafkaTopic %s, because Kafka's metrics cannot tell '.' from '_': choose another name",
			other.ClaimedName(), qualifiedName(other)),
	}}
}

// MetricName is the name by which Kafka's metrics know a topic: dots become
// underscores (Topic.unifyCollisionChars in Kafka's clients,
// org/apache/kafka/common/internals/Topic.java).
func MetricName(name string) string {
	return strings.ReplaceAll(name, ".", "_")
}
