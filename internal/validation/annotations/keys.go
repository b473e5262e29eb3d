package annotations

import (
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/sluice-kafka/sluice/internal/words"
)

const (
	sluiceDomain  = "sluice.dev"
	strimziDomain = "strimzi.io"
)

// byKey indexes the settings, which are the annotations and labels that users set for Sluice, by their full key, such as
// sluice.dev/cordon. names is the set of these keys without their prefix, such as cordon.
var byKey, names = func() (map[string]*setting, map[string]bool) {
	byKey, names := map[string]*setting{}, map[string]bool{}
	for i := range settings {
		byKey[settings[i].key] = &settings[i]
		names[nameOf(settings[i].key)] = true
	}
	return byKey, names
}()

func nameOf(key string) string { return key[strings.IndexByte(key, '/')+1:] }

// looksLikeSetting reports whether an unknown key was probably meant as a setting. Every key with the prefix sluice.dev/
// counts, except the keys that Sluice itself writes to objects (isWritten). Any other key must have the exact name of a
// setting, and a prefix that is Strimzi's or resembles Sluice's. This is stricter, because other tools and later versions of
// Strimzi have keys that Sluice does not know.
func looksLikeSetting(key string) bool {
	domain, name, _ := strings.Cut(key, "/")
	switch {
	case domain == sluiceDomain:
		return !isWritten(key)
	case !names[name]:
		return false
	}
	return domain == strimziDomain || domain == "sluice" || domain == "sluice.io" || strings.HasSuffix(domain, "."+sluiceDomain) ||
		len(words.Similar(domain, []string{sluiceDomain})) > 0
}

// nearest returns the setting that a key resembles most, or nil if it resembles none. Two names resemble each other if at most a
// third of their letters differ, or else if one contains the other. In a tie, a setting of the given kind wins.
func nearest(key, kind string) *setting {
	name := strings.ToLower(nameOf(key))
	if len(name) > validation.LabelValueMaxLength {
		return nil
	}
	// Each similar setting gets a score, and the lowest score wins. A name must have at least shortestPart characters to match
	// by containment. partOnly is the penalty for such a match, so that it ranks behind every match by spelling.
	const shortestPart, partOnly = 5, 1000
	var best *setting
	var lowest int
	for i := range settings {
		s := &settings[i]
		right := nameOf(s.key)
		distance := levenshtein.ComputeDistance(name, right)
		score := 2 * distance
		switch {
		case distance <= max(len(name), len(right))/3:
		case len(name) >= shortestPart && (strings.Contains(right, name) || strings.Contains(name, right)):
			score = partOnly + distance
			if !slices.Contains(s.kinds, kind) {
				score += partOnly
			}
		default:
			continue
		}
		if !slices.Contains(s.kinds, kind) {
			score++
		}
		if best == nil || score < lowest {
			best, lowest = s, score
		}
	}
	return best
}

// described names the setting for a message, as in "the annotation sluice.dev/cordon".
func (s *setting) described() string {
	if s.isLabel {
		return "the label " + s.key
	}
	return "the annotation " + s.key
}

// places says, for a message, on which resources the setting belongs, as in "a Kafka".
func (s *setting) places() string {
	if len(s.kinds) == len(allKinds) {
		return "the resource itself"
	}
	return "a " + words.OneOf(s.kinds)
}
