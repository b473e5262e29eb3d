package validate

import (
	"bytes"
	"regexp"
)

// The categories under which skipped documents without a kind are counted.
const (
	noObject  = "no Kubernetes object"
	notYAML   = "not valid YAML"
	largeText = "large and not for Strimzi"
)

var (
	// apiVersionKey and kindKey match the text on a line before the words "strimzi" and "Kafka", respectively.
	apiVersionKey = regexp.MustCompile(`(?i)(^|[{,])[\s\pZ\p{Cf}-]*(apiVersion|"apiVersion"|'apiVersion')[\s\pZ]*[:=：]?[\s\pZ]*["'“‘]?[\w.]*$`)
	kindKey       = regexp.MustCompile(`(^kind|"kind")[\s\pZ]*:[\s\pZ]*["']?$`)

	topKind = regexp.MustCompile(`(?m)^kind:[ \t]*["']?(\w+)`)
	// holdsObjects matches the top-level kinds under which an indented apiVersion belongs to a manifest rather than to an object
	// reference.
	holdsObjects = regexp.MustCompile(`^(Kafka.*|List|Template)$`)
)

// looksLikeStrimzi guesses, without parsing the text, whether it is meant as a Strimzi manifest.
func looksLikeStrimzi(text []byte) bool {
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

// apiVersionsOfStrimzi searches text for an apiVersion of Strimzi. top is true if one is at the beginning of a line, and nested
// is true if one is anywhere.
func apiVersionsOfStrimzi(text []byte) (top, nested bool) {
	eachBefore(text, "strimzi", func(before []byte) bool {
		// Try cheap checks first, because a large file contains the word millions of times, and the regular expression is slow.
		mayBeTop := len(before) > 0 && before[0] == 'a'
		if (mayBeTop || !nested) && bytes.Contains(bytes.ToLower(before), []byte("apiversion")) && apiVersionKey.Match(before) {
			top, nested = mayBeTop, true
		}
		return top
	})
	return top, nested
}

// eachBefore calls match for each occurrence of word, with the text that precedes the word on its line. It stops and returns true
// as soon as match returns true.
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
