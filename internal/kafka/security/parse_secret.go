package security

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Parse reads the TLS and SASL settings from the data of a Kubernetes Secret, or from any map with the same keys. All keys are
// optional, and empty data results in the zero Config:
//
//	broker-ca.crt              CA certificates in PEM form, for verifying the brokers
//	tls.crt, tls.key           client certificate and key (mTLS)
//	user.crt, user.key         the same, under the names in the Secret of a Strimzi KafkaUser
//	sasl.mechanism             PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, AWS_MSK_IAM
//	                           (case-insensitive)
//	username, password         credentials for PLAIN and SCRAM; access key and secret key for AWS_MSK_IAM
//	sasl.jaas.config           user name and password in Kafka's JAAS syntax; the Secret of a
//	                           KafkaUser has its user name only here
//	oauth.token.endpoint.uri, oauth.client.id, oauth.client.secret, oauth.scope, oauth.audience,
//	oauth.ca.crt               settings for OAUTHBEARER; scopes are separated by spaces
//	oauth.sasl.extension.NAME  a SASL extension of OAUTHBEARER; also extension_NAME
//	security.protocol          PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL; by default it follows
//	                           from the other keys
//	ssl.endpoint.identification.algorithm
//	                           https, or empty to disable the host name verification
//
// TLS is enabled (Config.TLS is set) if one of its keys is given or security.protocol requires it. A caller that knows that
// the cluster uses TLS can enable it, and add the cluster's CA, with WithTLS.
//
// Without sasl.mechanism, the mechanism follows from the other keys: SCRAM-SHA-512 for ScramLoginModule in sasl.jaas.config,
// and OAUTHBEARER for the oauth keys.
//
// The OAuth settings can also be given in these ways:
//   - under Kafka's own keys, which begin with "sasl.oauthbearer.": token.endpoint.url, scope, client.credentials.client.id
//     and client.credentials.client.secret
//   - as Kafka's options clientId, clientSecret and scope in sasl.jaas.config
//   - as options in sasl.jaas.config that are named like the oauth keys above, except for oauth.ca.crt
//
// Keys that name a Java callback handler are accepted, but have no effect.
//
// ca.crt is not read: in the Secret of a KafkaUser it is the CA of the clients, not of the brokers (KafkaUserModel of
// Strimzi's user operator). Other unknown keys (user.p12, user.password) are ignored, too, except for those that begin
// with sasl., oauth., ssl. or security.: they are errors.
//
// A line break at the end of a value is ignored. The returned error has one message for each invalid key, sorted by key, and
// never quotes a value.
func Parse(data map[string][]byte) (Config, error) {
	r := &secretReader{data: data, keyErrors: make(map[string]string)}
	for key := range data {
		hasPrefix := func(prefix string) bool { return strings.HasPrefix(key, prefix) }
		if slices.ContainsFunc(securityPrefixes, hasPrefix) && !slices.Contains(supportedSecurityKeys, key) &&
			!hasPrefix(KeyOAuthExtension) {
			r.recordError(key, "is not supported; remove it")
		}
	}
	r.readJAAS()
	config := Config{TLS: r.readTLS(), SASL: r.readSASL()}
	r.applySecurityProtocol(&config)
	if err := r.joinedErrors(); err != nil {
		return Config{}, err
	}
	return config, nil
}

// secretReader reads the settings from the data of a Secret. It collects errors instead of stopping at the first, so that Parse
// can report all invalid keys at once.
type secretReader struct {
	data map[string][]byte
	// jaas is the parsed value of sasl.jaas.config.
	jaas jaasEntry
	// keyErrors has an error message for each invalid key.
	keyErrors map[string]string
}

// recordError records an error for a key, unless the key already has an error. The message is printed after the key's name.
func (r *secretReader) recordError(key, format string, args ...any) {
	if r.keyErrors[key] == "" {
		r.keyErrors[key] = fmt.Sprintf(format, args...)
	}
}

func (r *secretReader) joinedErrors() error {
	var errs []error
	for _, key := range slices.Sorted(maps.Keys(r.keyErrors)) {
		errs = append(errs, fmt.Errorf("key %s %s", formatKey(key), r.keyErrors[key]))
	}
	return errors.Join(errs...)
}

// textValue returns the value of a key without trailing line breaks. It records an error if the value is not plain text.
func (r *secretReader) textValue(key string) string {
	value := strings.TrimRight(string(r.data[key]), "\r\n")
	if !utf8.ValidString(value) {
		r.recordError(key, "must be valid UTF-8")
		return ""
	}
	// Control characters are refused for two reasons: PLAIN uses NUL as its separator (RFC 4616), and a user name, which
	// appears in error messages, must not be able to distort them.
	if strings.ContainsFunc(value, unicode.IsControl) {
		r.recordError(key, "must not contain control characters")
		return ""
	}
	return value
}

// noAlternativeKey is the kafkaKey argument of readSetting for a setting that has no second name in Kafka's clients.
const noAlternativeKey = ""

// readSetting returns a setting that can be given in several places: under key, under kafkaKey (its name in Kafka's clients, if
// any), or as one of the options in sasl.jaas.config. sourceKey is the key that provided the value. Conflicting values are an
// error.
func (r *secretReader) readSetting(key, kafkaKey string, options ...string) (value, sourceKey string) {
	sourceKey = key
	consider := func(candidate, source string) {
		switch {
		case candidate == "":
		case value == "":
			value, sourceKey = candidate, source
		case value != candidate:
			r.recordError(source, "differs from %s", sourceKey)
		}
	}
	consider(r.textValue(key), key)
	if kafkaKey != noAlternativeKey {
		consider(r.textValue(kafkaKey), kafkaKey)
	}
	for _, option := range options {
		consider(r.jaas.options[option], KeyJAAS)
	}
	return value, sourceKey
}

func (r *secretReader) readJAAS() {
	text := strings.TrimSpace(string(r.data[KeyJAAS]))
	if text == "" {
		return
	}
	if !utf8.ValidString(text) {
		r.recordError(KeyJAAS, "must be valid UTF-8")
		return
	}
	entry, err := parseJAAS(text)
	if err == nil {
		err = entry.checkOptions()
	}
	if err != nil {
		r.recordError(KeyJAAS, "%s", err)
		return
	}
	r.jaas = entry
	for _, value := range r.jaas.options {
		if strings.ContainsFunc(value, unicode.IsControl) {
			r.recordError(KeyJAAS, "must not contain control characters")
		}
	}
}

func (r *secretReader) hasValue(key string) bool {
	return len(strings.TrimSpace(string(r.data[key]))) > 0
}

func (r *secretReader) hasKeyWithPrefix(prefix string) bool {
	for key := range r.data {
		if strings.HasPrefix(key, prefix) {
			return true
		}
	}
	return false
}

// Keys with the name of a Java class. Parse accepts and ignores them.
const (
	KeyLoginHandler  = "sasl.login.callback.handler.class"
	KeyClientHandler = "sasl.client.callback.handler.class"
)

// HandlerClasses lists the Java callback handlers whose behavior Sluice implements itself, by the key that names them. They
// come from Kafka's clients, Strimzi's OAuth library and the AWS library. Any other class might authenticate differently.
var HandlerClasses = map[string][]string{
	KeyLoginHandler: {
		"org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler",
		"org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerLoginCallbackHandler",
		"io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler",
	},
	KeyClientHandler: {"software.amazon.msk.auth.iam.IAMClientCallbackHandler"},
}

// supportedSecurityKeys are the supported keys that begin with one of securityPrefixes. Other keys with these prefixes are
// refused, because ignoring a security setting could be dangerous.
var supportedSecurityKeys = append([]string{KeySecurityProtocol, KeyHostNameCheck, KeySASLMechanism, KeyJAAS,
	KeyLoginHandler, KeyClientHandler}, oauthKeys...)

var securityPrefixes = []string{"sasl.", "oauth.", "ssl.", "security."}
