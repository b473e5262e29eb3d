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

// This file guesses what the user meant by an unknown field. The guesses look at the enclosing object (a location), which has
// both the fields that the CRD allows there (knownFields) and the fields that the user has set (fieldsSetByUser).

// explain returns the severity and the message for an unknown field, with a guess at the intended field. An unknown field
// normally causes only a warning, because a newer version of Strimzi may have it. The field is refused if that is very
// unlikely:
//   - The field belongs to the other API version.
//   - The field is a config key or a label outside of its map.
//   - The name is one edit away from a known field. No field that Strimzi has added since 0.22 is that close to another field
//     of the same object.
//   - The field is misplaced at the top level, next to spec. Strimzi has added no field there since 0.22.
func (u unknownField) explain() (rule.Severity, string) {
	prefix := fmt.Sprintf("unknown field %s: ", words.Quote(u.name))
	if f, ok := u.knownFields[u.name]; ok {
		return rule.Refuse, prefix + u.explainOtherAPIVersion(f)
	}
	if instead := u.successor(); instead != "" {
		return rule.Warn, prefix + "use " + instead + " instead"
	}
	misplacedSeverity := rule.Warn
	if u.parent == nil {
		misplacedSeverity = rule.Refuse
	}
	const didYouMean = "did you mean %s?"
	// The first guess that finds any names decides.
	for _, guess := range []struct {
		severity rule.Severity
		format   string
		names    func() []string
	}{
		{rule.Refuse, didYouMean, func() []string { return words.QuotedWithinOneTypo(u.name, u.candidates()) }},
		{rule.Refuse, didYouMean, u.guessMapKey},
		{rule.Warn, didYouMean, u.guessPrefixedName},
		{misplacedSeverity, didYouMean, func() []string { return u.guessWrongIndentation(1) }},
		{rule.Warn, "it belongs at %s, where it is set already: write it only there", u.pathsAlreadySetNearby},
		{rule.Warn, didYouMean, func() []string { return u.guessWrongIndentation(2) }},
		{rule.Warn, didYouMean, u.guessRelatedNames},
	} {
		if len(u.name) > maxComparedNameLength {
			break
		}
		names := guess.names()
		if len(names) > maxGuesses {
			break
		}
		if len(names) > 0 {
			return guess.severity, prefix + fmt.Sprintf(guess.format, words.OneOf(names))
		}
	}
	return rule.Warn, prefix + fmt.Sprintf("Strimzi %s and older ignore it: correct its name or indentation, or remove it",
		loadCRDTable().strimziReleases[v1])
}

// maxGuesses is the maximum number of field names that a message suggests. If more names are equally likely, the message
// suggests none.
const maxGuesses = 3

// maxComparedNameLength is the length in bytes above which a field name gets no suggestion, because comparing it would take too
// long.
const maxComparedNameLength = 100

// explainOtherAPIVersion explains a field that only another version of the API has.
func (u unknownField) explainOtherAPIVersion(f knownField) string {
	_, isPoolField := loadCRDTable().fieldsByKind[apiv1.KindKafkaNodePool]["spec"].nestedFields[u.name]
	switch {
	case f.onlyInVersion == v1:
		return "only version v1 of the API has it"
	case isPoolField && u.location.String() == "spec.kafka":
		return fmt.Sprintf("set spec.%s of a KafkaNodePool instead", u.name)
	}
	if instead := u.successor(); instead != "" {
		return "it was removed in version v1 of the API: use " + instead + " instead"
	}
	return "it was removed in version v1 of the API: delete it"
}

// candidates returns the fields that the user may have meant, which are the known fields that are not already set.
func (u unknownField) candidates() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(u.knownFields)), func(name string) bool {
		_, isSet := u.fieldsSetByUser[name]
		return isSet || !u.knownFields[name].existsIn(u.version)
	})
}

// guessMapKey guesses that a name with a dot, such as retention.ms, is a key that belongs in the neighboring map "config" or
// "labels", because no field has a dot in its name. It returns the path of the key in that map.
func (u unknownField) guessMapKey() []string {
	for _, name := range []string{"config", "labels"} {
		if _, ok := u.knownFields[name]; ok && strings.Contains(u.name, ".") {
			return []string{u.objectPath.Child(name).Key(u.name).String()}
		}
	}
	return nil
}

// guessPrefixedName guesses that the user left out the first part of a field name, which repeats the name of the enclosing
// object. For example, it returns secretName for the unknown field "name" inside "secret".
func (u unknownField) guessPrefixedName() []string {
	for _, c := range u.candidates() {
		first, ok := strings.CutSuffix(strings.ToLower(c), strings.ToLower(u.name))
		if ok && len(first) > 2 && strings.HasSuffix(strings.ToLower(u.location.name), first) {
			return []string{strconv.Quote(c)}
		}
	}
	return nil
}

// guessRelatedNames returns the known fields whose names differ from the unknown name by a word at the beginning or the end,
// such as partitions for numPartitions and class for storageClassName. If there are none, it returns the field with the most
// similar spelling, if any.
func (u unknownField) guessRelatedNames() []string {
	candidates := u.candidates()
	unknownStem, unknownWords := stem(u.name)
	var names []string
	for _, c := range candidates {
		knownStem, knownWords := stem(c)
		short, long := knownStem, unknownStem
		if len(short) > len(long) {
			short, long = long, short
		}
		if len(short) > 3 && max(knownWords-unknownWords, unknownWords-knownWords) <= 1 &&
			(strings.HasPrefix(long, short) || strings.HasSuffix(long, short)) {
			names = append(names, strconv.Quote(c))
		}
	}
	if near, ok := words.NearestSpelling(u.name, candidates); ok && len(names) == 0 {
		return []string{strconv.Quote(near)}
	}
	return names
}

// stem returns a field name in lowercase and without the suffixes "Name" and "s", and the number of words that remain. For
// example, storageClassName gives "storageclas" and 2.
func stem(name string) (text string, wordCount int) {
	name = strings.TrimSuffix(name, "Name")
	wordCount = 1
	for i := 1; i < len(name); i++ {
		if name[i] == '_' || name[i] == '-' || unicode.IsUpper(rune(name[i])) && unicode.IsLower(rune(name[i-1])) {
			wordCount++
		}
	}
	return strings.TrimSuffix(strings.ToLower(name), "s"), wordCount
}

// pathsAlreadySetNearby returns the paths, one level above or below, at which a field with the same name is already set.
func (u unknownField) pathsAlreadySetNearby() []string {
	const onlySetByUser = true
	neighbors := u.children(u.version, onlySetByUser)
	if u.parent != nil {
		neighbors = append(neighbors, u.parent)
	}
	var paths []string
	for _, p := range neighbors {
		if f, ok := p.knownFields[u.name]; ok && f.existsIn(u.version) && p.fieldsSetByUser[u.name] != nil {
			paths = append(paths, p.pathOf(u.name))
		}
	}
	return paths
}

// guessWrongIndentation returns the paths at which a field with the same name is allowed but not set. It looks exactly the
// given number of nesting levels away, counting steps both up and down. For example, spec.roles is one level away from
// spec.storage.roles.
//
// It first searches the nested objects that the resource has. If that finds nothing, it also searches the objects that could be
// added next to the unknown field.
func (u unknownField) guessWrongIndentation(levels int) []string {
	const onlySetByUser = true
	var paths []string
	ancestor := u.location
	for up := 0; up <= levels && ancestor != nil; up++ {
		paths = append(paths, ancestor.unsetPathsBelow(u.name, u.version, levels-up, onlySetByUser)...)
		ancestor = ancestor.parent
	}
	if len(paths) > 0 {
		return paths
	}
	return u.unsetPathsBelow(u.name, u.version, levels, !onlySetByUser)
}

// unsetPathsBelow returns the paths, the given number of levels below p, at which the named field is allowed but not set. With
// onlySetByUser, it descends only into objects that the resource has.
func (p *location) unsetPathsBelow(name, version string, levels int, onlySetByUser bool) []string {
	if levels == 0 {
		_, given := p.fieldsSetByUser[name]
		if f, ok := p.knownFields[name]; !ok || given || !f.existsIn(version) {
			return nil
		}
		return []string{p.pathOf(name)}
	}
	var paths []string
	for _, child := range p.children(version, onlySetByUser) {
		paths = append(paths, child.unsetPathsBelow(name, version, levels-1, onlySetByUser)...)
	}
	return paths
}

// children returns the objects nested directly in p. A list is represented by its last item. Lists that are not set are skipped,
// because the user cannot have meant one of their items.
func (p *location) children(version string, onlySetByUser bool) []*location {
	var all []*location
	for _, name := range slices.Sorted(maps.Keys(p.knownFields)) {
		value, isSet := p.fieldsSetByUser[name]
		f := p.knownFields[name]
		if f.nestedFields == nil || !f.existsIn(version) || !isSet && (onlySetByUser || f.isList) {
			continue
		}
		childPath := p.objectPath.Child(name)
		if list, _ := value.([]any); len(list) > 0 {
			value, childPath = list[len(list)-1], childPath.Index(len(list)-1)
		}
		given, _ := value.(map[string]any)
		all = append(all, &location{parent: p, name: name, objectPath: childPath, knownFields: f.nestedFields, fieldsSetByUser: given})
	}
	return all
}

func (p *location) pathOf(name string) string { return p.objectPath.Child(name).String() }
