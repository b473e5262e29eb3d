package annotations

import (
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/sluice-kafka/sluice/internal/words"
)

// This file recognizes misspelled annotation and label keys, and finds the key that the user probably meant. A setting is one
// of the keys that users can set for Sluice; table.go lists them all.

const (
	sluiceDomain  = "sluice.dev"
	strimziDomain = "strimzi.io"
)

// settingsByKey indexes the settings by their full key, such as sluice.dev/cordon. settingNames is the set of these keys
// without their prefix, such as cordon.
var settingsByKey, settingNames = func() (map[string]*setting, map[string]bool) {
	byKey, names := map[string]*setting{}, map[string]bool{}
	for i := range settings {
		byKey[settings[i].key] = &settings[i]
		names[nameWithoutPrefix(settings[i].key)] = true
	}
	return byKey, names
}()

func nameWithoutPrefix(key string) string { return key[strings.IndexByte(key, '/')+1:] }

// looksLikeSetting reports whether an unknown key was probably meant as a setting. Every key with the prefix sluice.dev/
// counts, except the keys that Sluice itself writes to objects.
//
// Keys with other prefixes may belong to other tools or to later versions of Strimzi. Such a key counts only if it has the
// exact name of a setting, and its prefix is Strimzi's or resembles Sluice's, as in sluice.io/cordon.
func looksLikeSetting(key string) bool {
	domain, name, _ := strings.Cut(key, "/")
	switch {
	case domain == sluiceDomain:
		return !isWrittenBySluice(key)
	case !settingNames[name]:
		return false
	}
	return domain == strimziDomain || domain == "sluice" || domain == "sluice.io" || strings.HasSuffix(domain, "."+sluiceDomain) ||
		len(words.QuotedWithinOneTypo(domain, []string{sluiceDomain})) > 0
}

// mostSimilarSetting returns the setting that a key resembles most, or nil if it resembles none. Two names resemble each other
// if at most a third of their letters differ, or if one name contains the other. In a tie, a setting that applies to the given
// kind of resource wins.
func mostSimilarSetting(key, kind string) *setting {
	name := strings.ToLower(nameWithoutPrefix(key))
	if len(name) > validation.LabelValueMaxLength {
		return nil
	}
	// Each similar setting gets a score, and the lowest score wins. A partial match, in which one name only contains the other,
	// gets a penalty so that it ranks behind every match with a similar spelling.
	const minPartialMatchLength, partialMatchPenalty = 5, 1000
	var best *setting
	var bestScore int
	for i := range settings {
		s := &settings[i]
		settingName := nameWithoutPrefix(s.key)
		distance := levenshtein.ComputeDistance(name, settingName)
		// The distance is doubled so that the extra point for a setting of another kind, below, only breaks ties.
		score := 2 * distance
		switch {
		case distance <= max(len(name), len(settingName))/3:
		case len(name) >= minPartialMatchLength && (strings.Contains(settingName, name) || strings.Contains(name, settingName)):
			score = partialMatchPenalty + distance
			if !slices.Contains(s.kinds, kind) {
				score += partialMatchPenalty
			}
		default:
			continue
		}
		if !slices.Contains(s.kinds, kind) {
			score++
		}
		if best == nil || score < bestScore {
			best, bestScore = s, score
		}
	}
	return best
}

// describe names the setting for a message, as in "the annotation sluice.dev/cordon".
func (s *setting) describe() string {
	if s.isLabel {
		return "the label " + s.key
	}
	return "the annotation " + s.key
}

// describeKinds says, for a message, on which resources the setting belongs, as in "a Kafka".
func (s *setting) describeKinds() string {
	if len(s.kinds) == len(allKinds) {
		// Every kind has this setting, so it can be misplaced only within the resource, for example in a pod template.
		return "the resource itself"
	}
	return "a " + words.OneOf(s.kinds)
}
