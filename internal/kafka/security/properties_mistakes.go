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

// This file finds likely mistakes in a Kafka client properties file. Java accepts any text as a properties file, so a setting
// in another tool's syntax is just an unknown key. These checks do not change how the properties are read. They only point out
// what the user probably meant. Their messages give line numbers and never quote values, which may be secrets.

// These patterns match the result of entry.normalizedText. An entry is one key-value pair of the properties file.
var (
	// setsProtocol matches any spelling of security.protocol whose value uses TLS, such as "protocol: SSL" in nested YAML.
	setsProtocol = regexp.MustCompile(`(?:secur|prot)[\w.-]*["']?[ =:]+["']?(sasl[_-])?(?:ssl|tls)(?:$|[^\w:.])`)
	// mentionsTLS matches the ways in which other clients enable TLS: a flag such as tls.enabled=true, a setting for a key
	// store, CA or certificate, or a broker address that begins with ssl://.
	mentionsTLS = regexp.MustCompile(`^\W*(?:export=|set=)?[\w.-]*(?:ssl|tls)(?:[._-]?enabled?)?["']?[ =:]+["']?(?:true|yes|on|1)\b|` +
		`^\W*(?:export=|set=)?(?:[\w.-]*[._-])?(?:ssl|tls)[._-](?:trust|key|ca|cert)|` +
		`^[^=]*(?:bootstrap|broker).*ssl://`)
	// beginsJAAS matches the first line of a JAAS file, or of its login module.
	beginsJAAS = regexp.MustCompile(`^kafka(?:client|server) ?(?:\{|=\{|=$)|^[\w.]*loginmodule=required`)
	// assignedName captures the name that a line assigns to, and skips a leading word from a shell script, a Dockerfile, a YAML
	// list or a command line. For example, Java reads "export FOO=1" as the key "export" with the value "FOO=1". Its normalized
	// text is "export=foo=1", and the name is "foo".
	assignedName = regexp.MustCompile(`^(?:(?:export|set|env|-|-x|-e)=)?([^=: ]*)`)
)

// normalizedText returns the entry as key=value in lowercase ASCII. Full-width characters and no-break spaces become their ASCII
// equivalents, and all other non-ASCII characters are dropped.
func (e entry) normalizedText() string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return -1
		}
		return unicode.ToLower(r)
	}, strings.TrimSpace(norm.NFKC.String(restoreUTF8(e.key+"="+e.value))))
}

// securityRelatedEntries drops the entries that none of the checks in this file can match, so that a large properties file is
// checked quickly.
func securityRelatedEntries(entries []entry) []entry {
	keywords := []string{"ssl", "tls", "sasl", "secur", "prot", "kafka", "loginmodule", "-----begin"}
	return slices.DeleteFunc(entries, func(e entry) bool {
		text := e.normalizedText()
		return !slices.ContainsFunc(keywords, func(keyword string) bool { return strings.Contains(text, keyword) })
	})
}

// lettersOnly keeps only the letters of a name, so that ssl.truststore.location and ssl.trust-store-location compare equal.
func lettersOnly(name string) string {
	return strings.Map(func(r rune) rune {
		if r < 'a' || r > 'z' {
			return -1
		}
		return r
	}, name)
}

// findIntendedKey returns the first of the keys that the entry was probably meant to set. The entry's name may differ from that
// key in punctuation or case, or have a prefix: KAFKA_SECURITY_PROTOCOL matches security.protocol. found is false if the entry
// spells the key correctly.
func (e entry) findIntendedKey(keys ...string) (key string, found bool) {
	name := lettersOnly(assignedName.FindStringSubmatch(e.normalizedText())[1])
	i := slices.IndexFunc(keys, func(key string) bool { return strings.HasSuffix(name, lettersOnly(key)) })
	if i < 0 || e.key == keys[i] {
		return "", false
	}
	return keys[i], true
}

// isForSchemaRegistry reports whether an entry is for the schema registry, whose settings often share the file.
func (e entry) isForSchemaRegistry() bool {
	return strings.Contains(strings.ToLower(e.key), "registry")
}

// explainCorrectSpelling returns advice on how to rewrite an entry so that Kafka reads it. property is the correct key=value.
func (e entry) explainCorrectSpelling(property string) string {
	for _, r := range restoreUTF8(e.key) {
		if r <= ' ' || r > '~' {
			return fmt.Sprintf("its key has the character %U, so type it again as %s", r, property)
		}
	}
	return fmt.Sprintf("write it as %s on a line of its own, without a prefix or quotes", property)
}

// warnOfMissingTLS is called if protocolName, the security protocol in effect, does not use TLS. It warns if the file
// nevertheless seems to ask for TLS.
func (f *propertiesReader) warnOfMissingTLS(protocolName string) {
	message := fmt.Sprintf("connections are not encrypted, because %s is %s", KeySecurityProtocol, protocolName)
	if !f.hasKey(KeySecurityProtocol) {
		message = fmt.Sprintf("connections are not encrypted, because %s is not set", KeySecurityProtocol)
	}
	if hint := f.explainIneffectiveProtocol(); hint != "" {
		f.warn("%s, although %s", message, hint)
		return
	}
	if hint := f.explainWrongFileType(); hint != "" {
		f.warn("%s: %s", message, hint)
		return
	}
	for _, e := range f.entries {
		// Keys with Kafka's own prefixes are skipped here, because they already get a warning as ignored keys.
		if !hasAnyPrefix(e.key, securityPrefixes) && !e.isForSchemaRegistry() && mentionsTLS.MatchString(e.normalizedText()) {
			f.warn("%s, although line %d seems to ask for TLS: set %s to %s or %s", message, e.line, KeySecurityProtocol, ProtocolTLS, ProtocolSASLTLS)
			return
		}
	}
}

// explainIneffectiveProtocol returns a hint about the first entry that was meant to set security.protocol, but has no effect. It
// returns an empty string if there is no such entry.
func (f *propertiesReader) explainIneffectiveProtocol() string {
	var effectiveEntry entry
	for _, e := range f.entries {
		if e.key == KeySecurityProtocol {
			effectiveEntry = e
		}
	}
	for _, e := range f.entries {
		intended := e.intendedProtocol(f.hasKey(KeySecurityProtocol))
		if intended == "" || e == effectiveEntry {
			continue
		}
		if e.key == KeySecurityProtocol {
			return fmt.Sprintf("line %d sets it to %s: the last value counts, so remove line %d",
				e.line, intended, effectiveEntry.line)
		}
		hint := fmt.Sprintf("line %d seems to set it: %s", e.line, e.explainCorrectSpelling(KeySecurityProtocol+"="+intended))
		if !f.usedKeys[e.key] && hasAnyPrefix(e.key, []string{"security."}) {
			f.usedKeys[e.key], hint = true, hint+"; ignored: "+formatKey(e.key)
		}
		return hint
	}
	return ""
}

// intendedProtocol returns the security protocol that an entry seems to ask for, or an empty string if it asks for none. If the
// file already has a correctly spelled security.protocol (hasProtocolKey), only an entry that asks for TLS counts.
//
// If the entry's key resembles security.protocol but its value is not recognized, the result is the word "PROTOCOL", which the
// warning shows as a placeholder.
func (e entry) intendedProtocol(hasProtocolKey bool) string {
	if strings.HasPrefix(e.key, "ssl.") && !strings.Contains(e.value, KeySecurityProtocol) || e.isForSchemaRegistry() {
		return "" // such as ssl.protocol=TLS
	}
	text := e.normalizedText()
	if match := setsProtocol.FindStringSubmatch(text); match != nil {
		if match[1] != "" {
			return ProtocolSASLTLS
		}
		return ProtocolTLS
	}
	if _, isMisspelled := e.findIntendedKey(KeySecurityProtocol); hasProtocolKey || !isMisspelled {
		return ""
	}
	switch {
	case strings.Contains(text, "sasl_plaintext"):
		return ProtocolSASLPlaintext
	case strings.Contains(text, "plaintext"):
		return ""
	}
	return "PROTOCOL"
}

// explainWrongFileType returns a hint if the file looks like a JAAS or PEM file that was passed instead of client.properties.
func (f *propertiesReader) explainWrongFileType() string {
	switch {
	case f.hasKey(KeySecurityProtocol):
		return ""
	case !f.hasKey(KeyJAAS) &&
		slices.ContainsFunc(f.entries, func(e entry) bool { return beginsJAAS.MatchString(e.normalizedText()) }):
		return "this seems to be a JAAS file; give a properties file that sets security.protocol, and copy the contents of the KafkaClient section to " + KeyJAAS
	case slices.ContainsFunc(f.entries, func(e entry) bool { return e.key == "-----BEGIN" }):
		return fmt.Sprintf("this seems to be a PEM file; give a properties file that sets security.protocol, and name this file in %s or %s", propTrustStoreFile, propKeyStoreFile)
	}
	return ""
}

// These keys decide which CAs the client trusts and how it authenticates.
var (
	tlsKeys  = []string{propTrustStoreFile, propTrustStorePassword, propTrustStorePEM, propKeyStoreFile, propKeyStorePassword, propCertificateChain, propPrivateKey, propPrivateKeyPassword, KeyHostNameCheck}
	saslKeys = []string{KeySASLMechanism, KeyJAAS}
)

// explainMisspelledKeys checks, for each of the keys that the file lacks, whether the file has a misspelled version of it. A
// hint about the misspelling is appended to the error that the missing key caused. If there is no such error, the hint becomes
// a warning.
func (f *propertiesReader) explainMisspelledKeys(keys []string) {
	keys = slices.DeleteFunc(slices.Clone(keys), f.hasKey)
	for _, e := range f.entries {
		key, isMisspelled := e.findIntendedKey(keys...)
		if !isMisspelled || e.isForSchemaRegistry() {
			continue
		}
		keys = slices.DeleteFunc(keys, func(other string) bool { return other == key })
		hint := fmt.Sprintf("line %d seems to set %s, but has no effect: %s", e.line, key, e.explainCorrectSpelling(key+"=VALUE"))
		if !f.addToError(key, hint) && !hasAnyPrefix(e.key, securityPrefixes) {
			f.warn("%s", hint)
		}
	}
}

// explainLibrdkafkaKeys adds a hint to an error about missing credentials if the file has them under the keys of librdkafka and
// kcat.
func (f *propertiesReader) explainLibrdkafkaKeys() {
	if f.hasKey(KeyJAAS) || !f.hasKey("sasl.username") && !f.hasKey("sasl.mechanisms") {
		return
	}
	const hint = "sasl.mechanisms, sasl.username and sasl.password are keys of librdkafka and kcat: write " + KeySASLMechanism + " and " + KeyJAAS + " in their place"
	if !f.addToError(KeySASLMechanism, hint) {
		f.addToError(KeyJAAS, hint)
	}
}

// addToError appends a hint to the error of a key. If the key holds the password of a key store or trust store that could not
// be opened, the hint is also appended to the store's error. addToError reports whether it found an error to append to.
func (f *propertiesReader) addToError(key, hint string) (added bool) {
	for failedKey, message := range f.keyErrors {
		if failedKey == key || slices.Contains(f.wrongPasswordKeysByStore[failedKey], key) {
			f.keyErrors[failedKey], added = message+"; "+hint, true
		}
	}
	return added
}

var (
	quotedValue = regexp.MustCompile("(?s)^[\"'`“”„‘’].*[\"'`“”‘’][,;]?(?:\\s+(?:#|//).*)?$")
	// trailingComment matches a comment after a value, or in place of a value. Java treats it as part of the value.
	trailingComment  = regexp.MustCompile(`(?:^|\s)#|\s(?:!|//)`)
	commentAfterJAAS = regexp.MustCompile(`;\s*#[^;]*$`)
)

// keysThatFailIfWrong need no warning about odd-looking values, because a wrong value for these keys causes an error anyway.
var keysThatFailIfWrong = []string{KeyJAAS, propTrustStoreFile, propTrustStorePassword, propTrustStorePEM,
	propKeyStoreFile, propKeyStorePassword, propCertificateChain, propPrivateKey, propPrivateKeyPassword}

// explainStrayTextInValues points out quotes, comments and other stray text that have probably become part of a value by
// mistake.
func (f *propertiesReader) explainStrayTextInValues() {
	for _, key := range f.lookedUpKeys {
		hint := describeStrayText(key, trimLikeJava(f.values[key]))
		if hint != "" && !f.addToError(key, hint) && !slices.Contains(keysThatFailIfWrong, key) {
			f.warn("%s", hint)
		}
	}
}

// describeStrayText describes the stray text in a value, if there is any. It never quotes the value, which may be a secret.
func describeStrayText(key, value string) string {
	original, commentPattern := restoreUTF8(value), trailingComment
	if key == KeyJAAS {
		commentPattern = commentAfterJAAS
	}
	subject := "the value of " + formatKey(key)
	switch {
	case quotedValue.MatchString(original):
		return "quotes are part of " + subject + ": remove them"
	case commentPattern.MatchString(original):
		return "a comment on the same line is part of " + subject + ": move it to a line of its own"
	case strings.ContainsFunc(original, isInvisible):
		// The character may also come from an unintended escape: in a properties file, \f is a form feed.
		return subject + ` has an invisible character, such as a no-break space: type it again; if it has a backslash, write \\, because a single one starts an escape`
	case original != value && strings.HasSuffix(key, ".password"):
		return subject + ` seems to be in UTF-8, but is read as ISO 8859-1: write non-ASCII characters as \uXXXX`
	case (key == KeySecurityProtocol || key == KeySASLMechanism) && strings.TrimRight(original, ",;") != original:
		return "the comma or semicolon at the end is part of " + subject + ": remove it"
	}
	return ""
}

func isInvisible(r rune) bool { return !unicode.IsPrint(r) && !strings.ContainsRune("\t\r\n", r) }

// printableKeyPrefix matches a key up to and including the first character that is not valid in keys. The rest may be secret:
// if the user typed "ssl.key.password→abc" with a wrong separator, the password has become part of the key.
var printableKeyPrefix = regexp.MustCompile(`(?s)^\W*[\w.-]*.?`)

// formatKey quotes a key for a message, and cuts off any part that may be secret.
func formatKey(key string) string {
	original := restoreUTF8(key)
	name := printableKeyPrefix.FindString(original)
	if name != original {
		name += "…"
	}
	return words.Quote(name)
}

// textAfterPath matches text that follows a path by mistake: a comment, or the next property after a stray line continuation.
// Either may contain a password.
var textAfterPath = regexp.MustCompile(`(?s)(\s[#!]|\s//|=|-----BEGIN).+`)

// maxPrintedPathLength limits the paths in messages, so that a Base64-encoded store that was pasted in place of its path is not
// printed.
const maxPrintedPathLength = 255

// formatStorePath returns the path of a key store or trust store for a message, without any part that may be secret.
func formatStorePath(path string) string {
	if path = textAfterPath.ReplaceAllString(restoreUTF8(path), "$1…"); len(path) > maxPrintedPathLength {
		return "the path (not shown, because it has more than " + words.Count(maxPrintedPathLength, "character") + ")"
	}
	return words.Printable(path)
}
