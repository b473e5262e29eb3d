package validate

import (
	"bytes"
	"regexp"
)

// What skipped documents without a kind are counted as.
const (
	noObject  = "no Kubernetes object"
	notYAML   = "not valid YAML"
	largeText = "large and not for Strimzi"
)

var (
	// These match what is before the words "strimzi" and "Kafka".
	apiVersionKey = regexp.MustCompile(`(?i)(^|[{,])[\s\pZ\p{Cf}-]*(apiVersion|"apiVersion"|'apiVersion')[\s\pZ]*[:=：]?[\s\pZ]*["'“‘]?[\w.]*$`)
	kindKey       = regexp.MustCompile(`(^kind|"kind")[\s\pZ]*:[\s\pZ]*["']?$`)

	topKind = regexp.MustCompile(`(?m)^kind:[ \t]*["']?(\w+)`)
	// holdsObjects matches the kinds in which an indented apiVersion is that of a manifest, and no reference to one.
	holdsObjects = regexp.MustCompile(`^(Kafka.*|List|Template)$`)
)

// forStrimzi reports whether text that cannot be parsed is meant as a manifest of Strimzi.
func forStrimzi(text []byte) bool {
	top, nested := apiVersionsOfStrimzi(text)
	if top {
		return true
	}
	if nested {
		kind := topKind.FindSubmatch(text[:min(len(text), sample)])
		return kind == nil || holdsObjects.Match(kind[1])
	}
	// Other operators have kinds of the same names.
	ours := bytes.Contains(text, []byte("strimzi")) || !bytes.Contains(text, []byte("apiVersion"))
	return ours && eachBefore(text, "Kafka", func(before []byte) bool { return bytes.Contains(before, []byte("kind")) && kindKey.Match(before) })
}

// apiVersionsOfStrimzi reports whether text has such an apiVersion at the beginning of a line, and whether it has any.
func apiVersionsOfStrimzi(text []byte) (top, nested bool) {
	eachBefore(text, "strimzi", func(before []byte) bool {
		// A large file has the word millions of times, and the expression is slow.
		mayBeTop := len(before) > 0 && before[0] == 'a'
		if (mayBeTop || !nested) && bytes.Contains(bytes.ToLower(before), []byte("apiversion")) && apiVersionKey.Match(before) {
			top, nested = mayBeTop, true
		}
		return top
	})
	return top, nested
}

// eachBefore calls match with what is before a word on its line, wherever the word is, until it returns true.
func eachBefore(text []byte, word string, match func(before []byte) bool) bool {
	const longest = 120
	for from := 0; ; from += len(word) {
		i := bytes.Index(text[from:], []byte(word))
		if i < 0 {
			return false
		}
		from += i
		before := text[max(0, from-longest):from]
		if match(before[bytes.LastIndexByte(before, '\n')+1:]) {
			return true
		}
	}
}
