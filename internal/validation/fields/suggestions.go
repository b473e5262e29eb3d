package fields

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

// explain returns the severity and the message for an unknown field, with a guess at the intended field. It refuses the field
// only if a newer version of Strimzi is very unlikely to have it. That holds for a field of the other API version, for a config
// key or label outside of its map, for a name that is one edit away from a known field, and for a misplaced field at the top
// level, next to spec. Of all fields that Strimzi has added since 0.22, none is one edit away from another field of the same
// object, and none is at the top level. All other unknown fields cause a warning.
func (u unknown) explain() (rule.Severity, string) {
	what := fmt.Sprintf("unknown field %s: ", words.Quote(u.name))
	if f, ok := u.known[u.name]; ok {
		return rule.Refuse, what + u.otherVersion(f)
	}
	if instead := u.successor(); instead != "" {
		return rule.Warn, what + "use " + instead + " instead"
	}
	ifMisplaced := rule.Warn
	if u.parent == nil {
		ifMisplaced = rule.Refuse
	}
	const meant = "did you mean %s?"
	for _, guess := range []struct {
		severity rule.Severity
		format   string
		names    func() []string
	}{
		{rule.Refuse, meant, func() []string { return words.Similar(u.name, u.candidates()) }},
		{rule.Refuse, meant, u.inMap},
		{rule.Warn, meant, u.qualified},
		{ifMisplaced, meant, func() []string { return u.elsewhere(1) }},
		{rule.Warn, "it belongs at %s, where it is set already: write it only there", u.setNearby},
		{rule.Warn, meant, func() []string { return u.elsewhere(2) }},
		{rule.Warn, meant, u.related},
	} {
		if len(u.name) > maxCompared {
			break
		}
		names := guess.names()
		if len(names) > maxGuesses {
			break
		}
		if len(names) > 0 {
			return guess.severity, what + fmt.Sprintf(guess.format, words.OneOf(names))
		}
	}
	return rule.Warn, what + fmt.Sprintf("Strimzi %s and older ignore it: correct its name or indentation, or remove it", load().strimzi[v1])
}

// maxGuesses is the most field names that a message suggests. If more names are equally likely, the message suggests none.
const maxGuesses = 3

// maxCompared is the length in bytes above which a field name gets no suggestion, because comparing it would take too long.
const maxCompared = 100

// otherVersion explains a field that only another version of the API has.
func (u unknown) otherVersion(f property) string {
	_, ofPool := load().kinds[apiv1.KindKafkaNodePool]["spec"].value[u.name]
	switch {
	case f.only == v1:
		return "only version v1 of the API has it"
	case ofPool && u.place.String() == "spec.kafka":
		return fmt.Sprintf("set spec.%s of a KafkaNodePool instead", u.name)
	}
	if instead := u.successor(); instead != "" {
		return "it was removed in version v1 of the API: use " + instead + " instead"
	}
	return "it was removed in version v1 of the API: delete it"
}

// candidates returns the fields that the user may have meant, which are the known fields that are not already set.
func (u unknown) candidates() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(u.known)), func(name string) bool {
		_, given := u.given[name]
		return given || !u.known[name].in(u.version)
	})
}

// inMap guesses that a name with a dot, such as retention.ms, is a key that belongs in the neighboring map "config" or
// "labels", because no field has a dot in its name. It returns the path of the key in that map.
func (u unknown) inMap() []string {
	for _, name := range []string{"config", "labels"} {
		if _, ok := u.known[name]; ok && strings.Contains(u.name, ".") {
			return []string{u.at.Child(name).Key(u.name).String()}
		}
	}
	return nil
}

// qualified guesses that the user left out the first part of a field name, which repeats the name of the enclosing object. For
// example, it returns secretName for the unknown field "name" inside "secret".
func (u unknown) qualified() []string {
	for _, c := range u.candidates() {
		first, ok := strings.CutSuffix(strings.ToLower(c), strings.ToLower(u.name))
		if ok && len(first) > 2 && strings.HasSuffix(strings.ToLower(u.place.name), first) {
			return []string{strconv.Quote(c)}
		}
	}
	return nil
}

// related returns the known fields whose names differ from the unknown name by a word at the beginning or the end, such as
// partitions for numPartitions and class for storageClassName. If there are none, it returns the field with the most similar
// spelling, if any.
func (u unknown) related() []string {
	candidates := u.candidates()
	written, count := stem(u.name)
	var names []string
	for _, c := range candidates {
		s, n := stem(c)
		short, long := s, written
		if len(short) > len(long) {
			short, long = long, short
		}
		if len(short) > 3 && max(n-count, count-n) <= 1 && (strings.HasPrefix(long, short) || strings.HasSuffix(long, short)) {
			names = append(names, strconv.Quote(c))
		}
	}
	if near, ok := words.Nearest(u.name, candidates); ok && len(names) == 0 {
		return []string{strconv.Quote(near)}
	}
	return names
}

// stem returns a field name in lowercase and without the suffixes "Name" and "s", and the number of its words.
func stem(name string) (text string, count int) {
	name = strings.TrimSuffix(name, "Name")
	count = 1
	for i := 1; i < len(name); i++ {
		if name[i] == '_' || name[i] == '-' || unicode.IsUpper(rune(name[i])) && unicode.IsLower(rune(name[i-1])) {
			count++
		}
	}
	return strings.TrimSuffix(strings.ToLower(name), "s"), count
}

// setNearby returns the paths, one level above or below, at which a field with the same name is already set.
func (u unknown) setNearby() []string {
	near := u.below(u.version, true)
	if u.parent != nil {
		near = append(near, u.parent)
	}
	var paths []string
	for _, p := range near {
		if f, ok := p.known[u.name]; ok && f.in(u.version) && p.given[u.name] != nil {
			paths = append(paths, p.pathOf(u.name))
		}
	}
	return paths
}

// elsewhere guesses that the unknown field has the wrong indentation. It returns the paths, the given number of nesting levels
// away, at which a field with the same name is allowed but not set. It first searches the nested objects that the resource has.
// If that finds nothing, it also searches the objects that could be added next to the unknown field.
func (u unknown) elsewhere(levels int) []string {
	var paths []string
	above := u.place
	for up := 0; up <= levels && above != nil; up++ {
		paths = append(paths, above.missing(u.name, u.version, levels-up, true)...)
		above = above.parent
	}
	if len(paths) > 0 {
		return paths
	}
	return u.missing(u.name, u.version, levels, false)
}

// missing returns the paths, the given number of levels below p, at which the named field is allowed but not set. With inGiven,
// it descends only into objects that the resource has.
func (p *place) missing(name, version string, levels int, inGiven bool) []string {
	if levels == 0 {
		_, given := p.given[name]
		if f, ok := p.known[name]; !ok || given || !f.in(version) {
			return nil
		}
		return []string{p.pathOf(name)}
	}
	var paths []string
	for _, below := range p.below(version, inGiven) {
		paths = append(paths, below.missing(name, version, levels-1, inGiven)...)
	}
	return paths
}

// below returns the objects nested directly in p. A list is represented by its last item. Lists that are not set are skipped,
// because the user cannot have meant one of their items.
func (p *place) below(version string, onlyGiven bool) []*place {
	var all []*place
	for _, name := range slices.Sorted(maps.Keys(p.known)) {
		value, isGiven := p.given[name]
		f := p.known[name]
		if f.value == nil || !f.in(version) || !isGiven && (onlyGiven || f.list) {
			continue
		}
		at := p.at.Child(name)
		if list, _ := value.([]any); len(list) > 0 {
			value, at = list[len(list)-1], at.Index(len(list)-1)
		}
		given, _ := value.(map[string]any)
		all = append(all, &place{parent: p, name: name, at: at, known: f.value, given: given})
	}
	return all
}

func (p *place) pathOf(name string) string { return p.at.Child(name).String() }
