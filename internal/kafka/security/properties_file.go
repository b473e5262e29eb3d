package security

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/sluice-kafka/sluice/internal/words"
)

// File is what a properties file says about connections.
type File struct {
	Config Config
	// Warnings name the settings that are ignored, or that behave differently than in Kafka's tools. They never quote a secret.
	Warnings []string
}

// ParseFile reads how to connect from a properties file, like Kafka's own tools with --command-config. As there,
// security.protocol decides which other keys are read, and unused keys are not errors.
//
// The file can name other files, variables, and AWS profiles and roles, so it must belong to the user who runs this process.
// Settings from anyone else go through Parse, which follows no such references.
func ParseFile(path string) (File, error) {
	name := words.Printable(path)
	text, err := readText(path, propertiesEncoding)
	if err != nil {
		return File{}, fmt.Errorf("%s %w", name, err)
	}
	file, err := parseText(text)
	// Blanks after a backslash at the end of a line are usually a broken line continuation. They can also be an escaped blank
	// at the end of a value, so they are removed only if the file is invalid as Kafka would read it.
	if err != nil && blanksAfterBackslash.MatchString(text) {
		if file, err = parseText(blanksAfterBackslash.ReplaceAllString(text, `\$1`)); err == nil {
			file.Warnings = append(file.Warnings, "a line ends with blanks after a backslash, so Kafka's tools do not continue it: remove the blanks")
		}
	}
	if err != nil {
		return File{}, fmt.Errorf("%s: %w", name, err)
	}
	return file, nil
}

func parseText(text string) (File, error) {
	entries, err := parseEntries(text)
	if err != nil {
		return File{}, fmt.Errorf("the file %w", err)
	}
	values := valuesOf(entries)
	f := &clientFile{
		reader:  reader{wrong: map[string]string{}},
		entries: aboutSecurity(entries), values: values,
		used: map[string]bool{}, usedOptions: map[string]bool{}, suspects: map[string][]string{},
	}
	if len(values) == 0 {
		f.warn("the file has no keys, so connections are not encrypted, and there is no login")
	}
	name := ProtocolPlain // as in Kafka's own clients
	if f.given(KeySecurityProtocol) {
		name = strings.ToUpper(f.value(KeySecurityProtocol))
	}
	protocol, known := protocols[name]
	if !known {
		f.faultProtocol()
	}
	var config Config
	if protocol.encrypted {
		config.TLS = f.clientTLS()
		f.explainMissing(tlsKeys)
	} else {
		f.warnOfMissingTLS(name)
		f.ignore(fmt.Sprintf("connections are not encrypted, because %s is %s", KeySecurityProtocol, name), "ssl.")
	}
	if protocol.login {
		config.SASL = f.clientLogin()
	} else {
		f.ignore(fmt.Sprintf("there is no SASL login, because %s is %s", KeySecurityProtocol, name), "sasl.", "oauth.")
	}
	f.explainMissing(saslKeys)
	f.explainLibrdkafka()
	f.explainValues()
	f.ignore("Sluice does not use every key", securityPrefixes...)
	if err := f.err(); err != nil {
		return File{}, err
	}
	return File{Config: config, Warnings: f.warnings}, nil
}

// clientFile reads the keys of a properties file, and remembers which it has used.
type clientFile struct {
	// reader collects errors, and has sasl.jaas.config.
	reader
	// entries are the key-value pairs of the file that may concern security, in the order of the file.
	entries []entry
	values  map[string]string
	// read lists the keys that are in the file and whose values were looked up.
	read []string
	// suspects maps the key of a key store or trust store that could not be opened to the keys of the passwords that may be
	// wrong.
	suspects map[string][]string
	// used has the keys that were used, and usedOptions the options of sasl.jaas.config that were used.
	used, usedOptions map[string]bool
	warnings          []string
}

func (f *clientFile) warn(format string, args ...any) {
	if warning := fmt.Sprintf(format, args...); !slices.Contains(f.warnings, warning) {
		f.warnings = append(f.warnings, warning)
	}
}

func (f *clientFile) given(key string) bool {
	_, given := f.values[key]
	return given
}

// value returns the value of a key as Kafka's clients get it: with variables replaced, and trimmed (ConfigDef.parseType).
func (f *clientFile) value(key string) string {
	if f.given(key) && !f.used[key] {
		f.read = append(f.read, key)
	}
	f.used[key] = true
	if asTyped(f.values[key]) != f.values[key] {
		f.warn(`key %s seems to be in UTF-8, but is read as ISO 8859-1, as Kafka's tools do: write other characters than those of ASCII as \uXXXX`, shownKey(key))
	}
	if f.values[key] != "" && trimLikeJava(f.values[key]) == "" && key != KeyHostNameCheck {
		f.fault(key, "has only escaped blanks: remove them")
	}
	return trimLikeJava(f.substitute(key, f.values[key]))
}

func trimLikeJava(text string) string {
	return strings.TrimFunc(text, func(r rune) bool { return r <= ' ' })
}

// splitList splits a value of Kafka's type LIST.
func splitList(value string) []string {
	return strings.FieldsFunc(value, func(r rune) bool { return r == ',' || r <= ' ' })
}

// asTyped returns what an editor shows for text that was saved as UTF-8 and read as ISO 8859-1. Other text stays as it is.
func asTyped(text string) string {
	if !strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf }) {
		return text
	}
	if raw, err := propertiesEncoding.NewEncoder().String(text); err == nil && utf8.ValidString(raw) {
		return raw
	}
	return text
}

func hasAnyPrefix(key string, prefixes []string) bool {
	key = strings.ToLower(key)
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}

// javaOnly matches keys that affect neither the client's identity nor its security, so that ignoring them needs no warning.
var javaOnly = regexp.MustCompile(`^(ssl\.((key|trust)store\.type|(key|trust)manager\.algorithm|secure\.random\.implementation)|` +
	`sasl\.(login\.(refresh|retry|connect|read)\..*|kerberos\..*|oauthbearer\.header\.urlencode))$`)

// ignore warns about the unused keys that have one of the prefixes. Keys without such a prefix are never named, because they
// may be fragments of a secret whose line lacks its continuation backslash.
func (f *clientFile) ignore(why string, prefixes ...string) {
	var ignored []string
	for _, key := range slices.Sorted(maps.Keys(f.values)) {
		if !f.used[key] && !javaOnly.MatchString(key) && hasAnyPrefix(key, prefixes) {
			f.used[key], ignored = true, append(ignored, shownKey(key))
		}
	}
	if len(ignored) > 0 {
		f.warn("%s; ignored: %s", why, words.List(ignored, maxNamedKeys))
	}
}

// maxNamedKeys is the number of keys or options that a warning names.
const maxNamedKeys = 20
