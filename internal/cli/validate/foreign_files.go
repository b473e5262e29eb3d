package validate

import (
	"bytes"
	"regexp"
)

// A repository also holds files that have nothing to do with Strimzi, and mistakes in those must not fail the validation. This
// file tells the two sorts apart by searching the raw text, so that it also works for text that is not valid YAML.

// The summary counts skipped documents by their kind. These are the categories for documents whose kind is unknown.
const (
	skippedNotKubernetesObject = "no Kubernetes object"
	skippedNotYAML             = "not valid YAML"
	skippedLargeText           = "large without Strimzi resources"
)

var (
	// apiVersionKey matches the beginning of a line such as "apiVersion: kafka.strimzi.io/v1", up to the word "strimzi". kindKey
	// matches the beginning of a line such as "kind: KafkaTopic", up to the word "Kafka".
	apiVersionKey = regexp.MustCompile(`(?i)(^|[{,])[\s\pZ\p{Cf}-]*(apiVersion|"apiVersion"|'apiVersion')[\s\pZ]*[:=：]?[\s\pZ]*["'“‘]?[\w.]*$`)
	kindKey       = regexp.MustCompile(`(^kind|"kind")[\s\pZ]*:[\s\pZ]*["']?$`)

	topLevelKind = regexp.MustCompile(`(?m)^kind:[ \t]*["']?(\w+)`)
	// strimziOrListKind matches the top-level kinds in which an indented Strimzi apiVersion indicates a Strimzi manifest, as in a
	// List. In other kinds, such as a Deployment, that apiVersion is just part of a reference to another object.
	strimziOrListKind = regexp.MustCompile(`^(Kafka.*|List|Template)$`)
)

// looksLikeStrimzi guesses, without parsing the text, whether it is meant as a Strimzi manifest.
func looksLikeStrimzi(text []byte) bool {
	atLineStart, anywhere := findStrimziAPIVersion(text)
	if atLineStart {
		return true
	}
	if anywhere {
		// Only the beginning of the text is searched, because the text may be very large.
		kind := topLevelKind.FindSubmatch(text[:min(len(text), fileHeadSize)])
		return kind == nil || strimziOrListKind.Match(kind[1])
	}
	// No apiVersion of Strimzi was found, so look for a kind that begins with "Kafka". Other operators have kinds of the same
	// names, so that counts only if the text mentions Strimzi, or has no apiVersion at all.
	mayBeStrimzi := bytes.Contains(text, []byte("strimzi")) || !bytes.Contains(text, []byte("apiVersion"))
	return mayBeStrimzi && anyOccurrencePrecededBy(text, "Kafka",
		func(before []byte) bool { return bytes.Contains(before, []byte("kind")) && kindKey.Match(before) })
}

// findStrimziAPIVersion searches text for an apiVersion of Strimzi. It reports whether there is one at the beginning of a line,
// and whether there is one anywhere.
func findStrimziAPIVersion(text []byte) (atLineStart, anywhere bool) {
	anyOccurrencePrecededBy(text, "strimzi", func(before []byte) bool {
		// Try cheap checks first, because a large file contains the word millions of times, and the regular expression is slow.
		mayBeAtLineStart := len(before) > 0 && before[0] == 'a'
		if (mayBeAtLineStart || !anywhere) && bytes.Contains(bytes.ToLower(before), []byte("apiversion")) &&
			apiVersionKey.Match(before) {
			atLineStart, anywhere = mayBeAtLineStart, true
		}
		return atLineStart
	})
	return atLineStart, anywhere
}

// anyOccurrencePrecededBy calls match for each occurrence of word, with the text that precedes the word on its line. It stops and
// returns true as soon as match returns true.
func anyOccurrencePrecededBy(text []byte, word string, match func(before []byte) bool) bool {
	const maxLookBehind = 120
	for from := 0; ; from += len(word) {
		i := bytes.Index(text[from:], []byte(word))
		if i < 0 {
			return false
		}
		from += i
		before := text[max(0, from-maxLookBehind):from]
		if match(before[bytes.LastIndexByte(before, '\n')+1:]) {
			return true
		}
	}
}
