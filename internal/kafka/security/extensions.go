package security

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

// SASL extensions are name-value pairs that an OAUTHBEARER client sends to the broker along with its token (KIP-342). This file
// reads them from the keys of a Secret and from the options in sasl.jaas.config.

// These prefixes introduce the name of a SASL extension in a key or a JAAS option. The first is from Strimzi's OAuth library,
// and the second from Kafka's OAuthBearerLoginCallbackHandler.
const (
	KeyOAuthExtension    = "oauth.sasl.extension."
	kafkaExtensionPrefix = "extension_"
)

// These patterns match the valid names and values of SASL extensions. They follow RFC 7628, section 3.1, but exclude the
// control characters that it allows. They also exclude an empty value, which Kafka refuses (OAuthBearerClientInitialResponse).
var (
	validExtensionName  = regexp.MustCompile(`^[A-Za-z]+$`)
	validExtensionValue = regexp.MustCompile(`^[ -~]+$`)
)

// extensionNameOf returns the name of the extension that a key or a JAAS option sets, such as "cluster" for
// "extension_cluster".
func extensionNameOf(key string) (name string, isExtension bool) {
	if name, isExtension = strings.CutPrefix(key, KeyOAuthExtension); isExtension {
		return name, true
	}
	return strings.CutPrefix(key, kafkaExtensionPrefix)
}

// readExtensions returns the SASL extensions from the Secret's keys and from sasl.jaas.config, or nil if there are none.
func (r *secretReader) readExtensions() map[string]string {
	var extensions map[string]string
	sourceKeys := map[string]string{}
	addExtension := func(name, value, source string) {
		switch {
		case !validExtensionName.MatchString(name) || name == "auth":
			r.recordError(source, `has an invalid name of a SASL extension: use only the letters A to Z and a to z; the name "auth" is reserved for the token`)
		case !validExtensionValue.MatchString(value):
			r.recordError(source, "has an invalid value of a SASL extension: use at least one character, and only printable ones of ASCII")
		case sourceKeys[name] != "" && extensions[name] != value:
			// recordError puts the name of the key in front of the message.
			r.recordError(source, "and key %s set the same SASL extension to different values", sourceKeys[name])
		case extensions == nil:
			extensions, sourceKeys[name] = map[string]string{name: value}, source
		default:
			extensions[name], sourceKeys[name] = value, source
		}
	}
	for _, key := range slices.Sorted(maps.Keys(r.data)) {
		if name, isExtension := extensionNameOf(key); isExtension {
			addExtension(name, r.textValue(key), key)
		}
	}
	for _, option := range slices.Sorted(maps.Keys(r.jaas.options)) {
		if name, isExtension := extensionNameOf(option); isExtension {
			addExtension(name, r.jaas.options[option], KeyJAAS)
		}
	}
	return extensions
}
