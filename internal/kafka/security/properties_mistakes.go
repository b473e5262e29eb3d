package security

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/sluice-kafka/sluice/internal/words"
)

// Java accepts any text as a properties file, so a setting in another tool's syntax is just an unknown key. The checks in this
// file do not change how the file is read. They only point out what the user probably meant. Their messages give line numbers
// and never quote values, which may be secrets.

// These patterns match the result of plainText.
var (
	// setsProtocol matches any spelling of security.protocol whose value uses TLS, such as "protocol: SSL" in nested YAML.
	setsProtocol = regexp.MustCompile(`(?:secur|prot)[\w.-]*["']?[ =:]+["']?(sasl[_-])?(?:ssl|tls)(?:$|[^\w:.])`)
	// mentionsTLS matches how other clients enable TLS: with a switch, with a store, or in the address of a broker.
	mentionsTLS = regexp.MustCompile(`^\W*(?:export=|set=)?[\w.-]*(?:ssl|tls)(?:[._-]?enabled?)?["']?[ =:]+["']?(?:true|yes|on|1)\b|` +
		`^\W*(?:export=|set=)?(?:[\w.-]*[._-])?(?:ssl|tls)[._-](?:trust|key|ca|cert)|` +
		`^[^=]*(?:bootstrap|broker).*ssl://`)
	// beginsJAAS matches the first line of a JAAS file, or of its login module.
	beginsJAAS = regexp.MustCompile(`^kafka(?:client|server) ?(?:\{|=\{|=$)|^[\w.]*loginmodule=required`)
	// assigned captures the name that is assigned in a line from a shell script, a Dockerfile, a YAML list or a command line.
	assigned = regexp.MustCompile(`^(?:(?:export|set|env|-|-x|-e)=)?([^=: ]*)`)
)

// plainText returns the entry as key=value in lowercase ASCII. Full-width characters and no-break spaces become their ASCII
// equivalents, and all other non-ASCII characters are dropped.
func (e entry) plainText() string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return -1
		}
		return unicode.ToLower(r)
	}, strings.TrimSpace(norm.NFKC.String(asTyped(e.key+"="+e.value))))
}

// aboutSecurity leaves out the entries that none of the checks can match, so that a large file is read quickly.
func aboutSecurity(entries []entry) []entry {
	signs := []string{"ssl", "tls", "sasl", "secur", "prot", "kafka", "loginmodule", "-----begin"}
	return slices.DeleteFunc(entries, func(e entry) bool {
		text := e.plainText()
		return !slices.ContainsFunc(signs, func(sign string) bool { return strings.Contains(text, sign) })
	})
}

// letters keeps only the letters of a name, so that ssl.truststore.location and ssl.trust-store-location compare equal.
func letters(name string) string {
	return strings.Map(func(r rune) rune {
		if r < 'a' || r > 'z' {
			return -1
		}
		return r
	}, name)
}

// resembles returns the first of the keys that the entry was probably meant to set: the entry's name is that key with
// different punctuation or case, or with a prefix. An entry with exactly that key does not count.
func (e entry) resembles(keys ...string) (key string, found bool) {
	name := letters(assigned.FindStringSubmatch(e.plainText())[1])
	i := slices.IndexFunc(keys, func(key string) bool { return strings.HasSuffix(name, letters(key)) })
	if i < 0 || e.key == keys[i] {
		return "", false
	}
	return keys[i], true
}

// isForRegistry reports whether an entry is for the schema registry, whose settings often share the file.
func (e entry) isForRegistry() bool { return strings.Contains(strings.ToLower(e.key), "registry") }

// respelling returns advice on how to rewrite an entry so that Kafka reads it. property is the correct key=value.
func (e entry) respelling(property string) string {
	for _, r := range asTyped(e.key) {
		if r <= ' ' || r > '~' {
			return fmt.Sprintf("its key has the character %U, so type it again as %s", r, property)
		}
	}
	return fmt.Sprintf("write it as %s on a line of its own, without a prefix or quotes", property)
}

// warnOfMissingTLS warns if a file seems to ask for TLS although its protocol, given by name, is not encrypted.
func (f *clientFile) warnOfMissingTLS(name string) {
	because := fmt.Sprintf("connections are not encrypted, because %s is %s", KeySecurityProtocol, name)
	if !f.given(KeySecurityProtocol) {
		because = fmt.Sprintf("connections are not encrypted, because %s is not set", KeySecurityProtocol)
	}
	if hint := f.misplacedProtocol(); hint != "" {
		f.warn("%s, although %s", because, hint)
		return
	}
	if hint := f.otherKindOfFile(); hint != "" {
		f.warn("%s: %s", because, hint)
		return
	}
	for _, e := range f.entries {
		// Keys with Kafka's own prefixes are skipped here, because they already get a warning as ignored keys.
		if !hasAnyPrefix(e.key, securityPrefixes) && !e.isForRegistry() && mentionsTLS.MatchString(e.plainText()) {
			f.warn("%s, although line %d seems to ask for TLS: set %s to %s or %s", because, e.line, KeySecurityProtocol, ProtocolTLS, ProtocolSASLTLS)
			return
		}
	}
}

// misplacedProtocol returns a hint about the first entry that was meant to set security.protocol, but has no effect. It
// returns an empty string if there is no such entry.
func (f *clientFile) misplacedProtocol() string {
	var effective entry
	for _, e := range f.entries {
		if e.key == KeySecurityProtocol {
			effective = e
		}
	}
	for _, e := range f.entries {
		meant := e.meantProtocol(f.given(KeySecurityProtocol))
		if meant == "" || e == effective {
			continue
		}
		if e.key == KeySecurityProtocol {
			return fmt.Sprintf("line %d sets it to %s: the last value counts, so remove line %d", e.line, meant, effective.line)
		}
		hint := fmt.Sprintf("line %d seems to set it: %s", e.line, e.respelling(KeySecurityProtocol+"="+meant))
		if !f.used[e.key] && hasAnyPrefix(e.key, []string{"security."}) {
			f.used[e.key], hint = true, hint+"; ignored: "+shownKey(e.key)
		}
		return hint
	}
	return ""
}

// meantProtocol returns the security protocol that an entry seems to ask for, or an empty string if it asks for none. given
// says whether the file sets security.protocol properly; in that case, only an entry that asks for TLS counts. The result is
// the placeholder "PROTOCOL" if the key resembles security.protocol, but the value is not recognized.
func (e entry) meantProtocol(given bool) string {
	if strings.HasPrefix(e.key, "ssl.") && !strings.Contains(e.value, KeySecurityProtocol) || e.isForRegistry() {
		return "" // such as ssl.protocol=TLS
	}
	text := e.plainText()
	if match := setsProtocol.FindStringSubmatch(text); match != nil {
		if match[1] != "" {
			return ProtocolSASLTLS
		}
		return ProtocolTLS
	}
	if _, similar := e.resembles(KeySecurityProtocol); given || !similar {
		return ""
	}
	switch {
	case strings.Contains(text, "sasl_plaintext"):
		return ProtocolSASLPlain
	case strings.Contains(text, "plaintext"):
		return ""
	}
	return "PROTOCOL"
}

// otherKindOfFile returns a hint if the file looks like a JAAS or PEM file that was passed instead of client.properties.
func (f *clientFile) otherKindOfFile() string {
	switch {
	case f.given(KeySecurityProtocol):
		return ""
	case !f.given(KeyJAAS) && slices.ContainsFunc(f.entries, func(e entry) bool { return beginsJAAS.MatchString(e.plainText()) }):
		return "this seems to be a JAAS file; give a properties file with that key, and with the entry KafkaClient in " + KeyJAAS
	case slices.ContainsFunc(f.entries, func(e entry) bool { return e.key == "-----BEGIN" }):
		return fmt.Sprintf("this seems to be a PEM file; give a properties file with that key, and name this file in %s or %s", trustStoreFile, keyStoreFile)
	}
	return ""
}

// These keys decide which CAs the client trusts and how it authenticates.
var (
	tlsKeys  = []string{trustStoreFile, trustStorePassword, trustStorePEM, keyStoreFile, keyStorePassword, keyStorePEM, keyStoreKey, keyPassword, KeyHostNameCheck}
	saslKeys = []string{KeySASLMechanism, KeyJAAS}
)

// explainMissing looks for misspelled versions of those keys that the file lacks. For each, it adds a hint to the related
// error, or else a warning.
func (f *clientFile) explainMissing(keys []string) {
	keys = slices.DeleteFunc(slices.Clone(keys), f.given)
	for _, e := range f.entries {
		key, similar := e.resembles(keys...)
		if !similar || e.isForRegistry() {
			continue
		}
		keys = slices.DeleteFunc(keys, func(other string) bool { return other == key })
		hint := fmt.Sprintf("line %d seems to set %s, but has no effect: %s", e.line, key, e.respelling(key+"=VALUE"))
		if !f.addToError(key, hint) && !hasAnyPrefix(e.key, securityPrefixes) {
			f.warn("%s", hint)
		}
	}
}

// explainLibrdkafka adds a hint to an error about missing credentials if the file has them under the keys of librdkafka and
// kcat.
func (f *clientFile) explainLibrdkafka() {
	if f.given(KeyJAAS) || !f.given("sasl.username") && !f.given("sasl.mechanisms") {
		return
	}
	const hint = "sasl.mechanisms, sasl.username and sasl.password are keys of librdkafka and kcat: write " + KeySASLMechanism + " and " + KeyJAAS + " in their place"
	if !f.addToError(KeySASLMechanism, hint) {
		f.addToError(KeyJAAS, hint)
	}
}

// addToError adds a hint to the error of a key, and to any error that lists the key as a possible cause. It reports whether it
// found such an error.
func (f *clientFile) addToError(key, hint string) (added bool) {
	for failed, message := range f.wrong {
		if failed == key || slices.Contains(f.suspects[failed], key) {
			f.wrong[failed], added = message+"; "+hint, true
		}
	}
	return added
}

var (
	quotedValue = regexp.MustCompile("(?s)^[\"'`“”„‘’].*[\"'`“”‘’][,;]?(?:\\s+(?:#|//).*)?$")
	// trailingComment also matches a value that is only a comment.
	trailingComment  = regexp.MustCompile(`(?:^|\s)#|\s(?:!|//)`)
	commentAfterJAAS = regexp.MustCompile(`;\s*#[^;]*$`)
)

// provenKeys need no warning about odd-looking values, because a wrong value for these keys causes an error anyway.
var provenKeys = []string{KeyJAAS, trustStoreFile, trustStorePassword, trustStorePEM, keyStoreFile, keyStorePassword, keyStorePEM, keyStoreKey, keyPassword}

// explainValues points out quotes, comments and other stray text that have probably become part of a value by mistake.
func (f *clientFile) explainValues() {
	for _, key := range f.read {
		hint := strayText(key, trimLikeJava(f.values[key]))
		if hint != "" && !f.addToError(key, hint) && !slices.Contains(provenKeys, key) {
			f.warn("%s", hint)
		}
	}
}

// strayText describes the stray text in a value, if there is any. It never quotes the value, which may be a secret.
func strayText(key, value string) string {
	typed, comment := asTyped(value), trailingComment
	if key == KeyJAAS {
		comment = commentAfterJAAS
	}
	of := "the value of " + shownKey(key)
	switch {
	case quotedValue.MatchString(typed):
		return "quotes are part of " + of + ": remove them"
	case comment.MatchString(typed):
		return "a comment on the same line is part of " + of + ": move it to a line of its own"
	case strings.ContainsFunc(typed, isInvisible):
		return of + ` has an invisible character, such as a no-break space: type it again, and write a backslash as \\`
	case typed != value && strings.HasSuffix(key, ".password"):
		return of + ` seems to be in UTF-8, but is read as ISO 8859-1: write other characters than those of ASCII as \uXXXX`
	case (key == KeySecurityProtocol || key == KeySASLMechanism) && strings.TrimRight(typed, ",;") != typed:
		return "the comma or semicolon at the end is part of " + of + ": remove it"
	}
	return ""
}

func isInvisible(r rune) bool { return !unicode.IsPrint(r) && !strings.ContainsRune("\t\r\n", r) }

// keyName matches a key up to and including the first character that is not valid in keys. That character may have been meant
// as the separator, so the text after it could be a secret value.
var keyName = regexp.MustCompile(`(?s)^\W*[\w.-]*.?`)

// shownKey quotes a key for a message.
func shownKey(key string) string {
	typed := asTyped(key)
	name := keyName.FindString(typed)
	if name != typed {
		name += "…"
	}
	return words.Quote(name)
}

// afterPath matches text that follows a path by mistake: a comment, or the next property after a stray line continuation.
// Either may contain a password.
var afterPath = regexp.MustCompile(`(?s)(\s[#!]|\s//|=|-----BEGIN).+`)

// maxShownPathLength limits the paths in messages, so that a Base64-encoded store that was pasted in place of its path is not
// printed.
const maxShownPathLength = 255

// shownPath prepares the path of a store for a message.
func shownPath(path string) string {
	if path = afterPath.ReplaceAllString(asTyped(path), "$1…"); len(path) > maxShownPathLength {
		return "the path of more than " + words.Count(maxShownPathLength, "character")
	}
	return words.Printable(path)
}
