package fields

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

// explain says what may have been meant. Of all fields that Strimzi has added since 0.22, none is one edit
// away from another field of the same object, and none is beside spec. Everything else is only a warning: a newer
// version of Strimzi may have the field.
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
	for _, guess := range []struct {
		severity rule.Severity
		names    func() []string
	}{
		{rule.Refuse, func() []string { return words.Similar(u.name, u.candidates()) }},
		{rule.Refuse, u.inMap},
		{ifMisplaced, func() []string { return u.elsewhere(1) }},
		{rule.Warn, func() []string { return u.elsewhere(2) }},
		{rule.Warn, u.related},
	} {
		if len(u.name) > maxCompared {
			break
		}
		names := guess.names()
		if len(names) > maxGuesses {
			break
		}
		if len(names) > 0 {
			return guess.severity, what + "did you mean " + words.OneOf(names) + "?"
		}
	}
	return rule.Warn, what + fmt.Sprintf("Strimzi %s and older ignore it: correct its name or indentation, or remove it", load().strimzi)
}

// maxGuesses is how many names a message has. If more are equally likely, none of them is.
const maxGuesses = 3

// maxCompared bounds the work for very long names, in bytes.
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

// candidates are the fields that the unknown one can be instead: those that are not given.
func (u unknown) candidates() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(u.known)), func(name string) bool {
		_, given := u.given[name]
		return given || !u.known[name].in(u.version)
	})
}

// inMap returns where an option or a label belongs. No field has a dot in its name.
func (u unknown) inMap() []string {
	for _, name := range []string{"config", "labels"} {
		if _, ok := u.known[name]; ok && strings.Contains(u.name, ".") {
			return []string{fmt.Sprintf("%s.%s[%s]", u.place, name, u.name)}
		}
	}
	return nil
}

// related returns fields whose names are part of the unknown one or the other way round, such as partitions for
// numPartitions and class for storageClass, or else the nearest one.
func (u unknown) related() []string {
	stem := func(name string) string { return strings.TrimSuffix(strings.ToLower(name), "s") }
	candidates, written := u.candidates(), stem(u.name)
	var names []string
	for _, c := range candidates {
		s := stem(c)
		if min(len(s), len(written)) > 3 && (strings.Contains(s, written) || strings.Contains(written, s)) {
			names = append(names, strconv.Quote(c))
		}
	}
	if near, ok := configdef.Nearest(u.name, candidates); ok && len(names) == 0 {
		return []string{strconv.Quote(near)}
	}
	return names
}

// elsewhere returns the paths at which a field with this name is missing, if it is so many levels away: those in
// objects that are given, or else all.
func (u unknown) elsewhere(levels int) []string {
	for _, inGiven := range []bool{true, false} {
		var paths []string
		above := u.place
		for up := 0; up <= levels && above != nil; up++ {
			paths = append(paths, above.missing(u.name, u.version, levels-up, inGiven)...)
			above = above.parent
		}
		if len(paths) > 0 {
			return paths
		}
	}
	return nil
}

// missing returns the paths of fields with a name that are so many levels below, and not given.
func (p *place) missing(name, version string, levels int, inGiven bool) []string {
	if levels == 0 {
		_, given := p.given[name]
		if f, ok := p.known[name]; !ok || given || !f.in(version) {
			return nil
		}
		return []string{strings.TrimPrefix(p.String()+"."+name, ".")}
	}
	var paths []string
	for _, below := range slices.Sorted(maps.Keys(p.known)) {
		value, isGiven := p.given[below]
		f := p.known[below]
		if f.value == nil || !f.in(version) || inGiven && !isGiven {
			continue
		}
		given, _ := value.(map[string]any)
		paths = append(paths, (&place{parent: p, name: below, known: f.value, given: given}).missing(name, version, levels-1, inGiven)...)
	}
	return paths
}
