package kafkaoption

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Unknown reports whether none of the Kafka versions in v has a config with this name. set is TopicOptions or BrokerOptions.
func (v Versions) Unknown(set set, name string) bool {
	return !slices.ContainsFunc(v.ofNames, func(version string) bool {
		_, ok := set.find(version, name)
		return ok
	})
}

// ExplainUnknown returns the message for an unknown config name. fix is the result of Fix, and may be empty.
func (v Versions) ExplainUnknown(set set, name, fix string) string {
	text := fmt.Sprintf("no Kafka from %s to %s has a %s option with this name", v.ofNames[len(v.ofNames)-1], v.ofNames[0], set.of)
	if v.Exact() {
		text = fmt.Sprintf("Kafka %s has no %s option with this name", v.ofNames[0], set.of)
		if having := versionsWith(set, name); len(having) > 0 {
			return text + ", only Kafka " + words.List(having, words.Few) + " has: remove it"
		}
	}
	if fix == "" {
		fix = "remove it, or correct its name"
	}
	return text + ": " + fix
}

// Fix suggests a replacement for a config name that is unknown in set. It returns an empty string if no name is similar. other is
// the set that the user may have confused it with, such as the broker configs for a topic.
func Fix(set, other set, name string) string {
	switch like, certain := Meant(set, other, name); {
	case like == "":
		return ""
	case certain:
		return "write " + like
	default:
		return "write " + like + " if that was meant, or remove it"
	}
}

// Meant returns the config in set that an unknown name probably stands for, or an empty string if no name is similar. certain
// is true if the user has taken the name from the other set, such as the broker's log.retention.hours for the topic's
// retention.ms. If the two configs differ in their unit, as these do, the result ends with ", in milliseconds".
func Meant(set, other set, name string) (like string, certain bool) {
	if like = counterpart(set, other, name); like != "" {
		if strings.HasSuffix(like, ".ms") && !strings.HasSuffix(name, ".ms") {
			like += ", in milliseconds"
		}
		return like, true
	}
	like, _ = words.Nearest(name, set.names())
	return like, false
}

func versionsWith(set set, name string) []string {
	return slices.DeleteFunc(configdef.Versions(), func(version string) bool {
		_, ok := set.find(version, name)
		return !ok
	})
}

// counterpart translates a config name from the other set, for example from the broker's log.retention.ms to the topic's retention.ms.
func counterpart(set, other set, name string) string {
	if len(versionsWith(other, name)) == 0 {
		return ""
	}
	var candidates []string
	if option, ok := configdef.NewestTopic(name); ok && len(option.Synonyms) > 0 {
		candidates = append(candidates, option.Synonyms[0].Name)
	}
	if option, ok := configdef.TopicOfSynonym(name); ok {
		candidates = append(candidates, option.Name)
	}
	for _, like := range candidates {
		if like != name && len(versionsWith(set, like)) > 0 {
			return like
		}
	}
	return ""
}

// MaxFixes limits how many unknown names of one object get a suggestion. This bounds the work, and only a few warnings are shown
// anyway.
const MaxFixes = 20
