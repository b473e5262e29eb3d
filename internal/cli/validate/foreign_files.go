package validate

import (
	"bytes"
	"regexp"
)

// The summary counts skipped documents by their kind. These are the categories for documents whose kind is unknown.
const (
	noObject  = "no Kubernetes object"
	notYAML   = "not valid YAML"
	largeText = "large and not for Strimzi"
)

var (
	// apiVersionKey matches the beginning of a line such as "apiVersion: kafka.strimzi.io/v1", up to the word "strimzi". kindKey
	// matches the beginning of a line such as "kind: KafkaTopic", up to the word "Kafka".
	apiVersionKey = regexp.MustCompile(`(?i)(^|[{,])[\s\pZ\p{Cf}-]*(apiVersion|"apiVersion"|'apiVersion')[\s\pZ]*[:=：]?[\s\pZ]*["'“‘]?[\w.]*$`)
	kindKey       = regexp.MustCompile(`(^kind|"kind")[\s\pZ]*:[\s\pZ]*["']?$`)

	topKind = regexp.MustCompile(`(?m)^kind:[ \t]*["']?(\w+)`)
	// holdsObjects matches the top-level kinds in which an indented Strimzi apiVersion indicates a Strimzi manifest, as in a
	// List. In other kinds, such as a Deployment, it is just part of a reference to another object.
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
	// No apiVersion of Strimzi was found, so look for a kind that begins with "Kafka". Other operators have kinds of the same
	// names, so that counts only if the text mentions Strimzi, or has no apiVersion at all.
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
