package security

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

// These prefixes introduce the name of a SASL extension in a key or a JAAS option. The first is from Strimzi's OAuth library,
// and the second from Kafka's OAuthBearerLoginCallbackHandler.
const (
	KeyOAuthExtension = "oauth.sasl.extension."
	kafkaExtension    = "extension_"
)

// These patterns match the valid names and values of SASL extensions. They follow RFC 7628, section 3.1, but exclude the
// control characters that it allows. They also exclude an empty value, which Kafka refuses (OAuthBearerClientInitialResponse).
var (
	extensionName  = regexp.MustCompile(`^[A-Za-z]+$`)
	extensionValue = regexp.MustCompile(`^[ -~]+$`)
)

// extensionOf returns the name of the extension that a key or an option sets.
func extensionOf(key string) (name string, is bool) {
	if name, is = strings.CutPrefix(key, KeyOAuthExtension); is {
		return name, true
	}
	return strings.CutPrefix(key, kafkaExtension)
}

// extensions returns the SASL extensions from the keys and from sasl.jaas.config, or nil if there are none.
func (r *reader) extensions() map[string]string {
	var all map[string]string
	from := map[string]string{}
	take := func(name, value, source string) {
		switch {
		case !extensionName.MatchString(name) || name == "auth":
			r.fault(source, "has an invalid name of a SASL extension: use only the letters A to Z and a to z, and not auth, which carries the token")
		case !extensionValue.MatchString(value):
			r.fault(source, "has an invalid value of a SASL extension: use at least one character, and only printable ones of ASCII")
		case from[name] != "" && all[name] != value:
			r.fault(source, "has another value for a SASL extension than %s", from[name])
		case all == nil:
			all, from[name] = map[string]string{name: value}, source
		default:
			all[name], from[name] = value, source
		}
	}
	for _, key := range slices.Sorted(maps.Keys(r.data)) {
		if name, is := extensionOf(key); is {
			take(name, r.text(key), key)
		}
	}
	for _, option := range slices.Sorted(maps.Keys(r.jaas.options)) {
		if name, is := extensionOf(option); is {
			take(name, r.jaas.options[option], KeyJAAS)
		}
	}
	return all
}
