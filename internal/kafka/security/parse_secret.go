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

// Parse reads how to connect from the data of a Secret, or from files and
// variables put under the same keys. All keys are optional, and no data at all is
// the zero Config:
//
//	broker-ca.crt              CA certificates in PEM form that brokers are verified by
//	tls.crt, tls.key           client certificate and key (mTLS), or as Strimzi's
//	user.crt, user.key         user operator names them in the Secret of a KafkaUser
//	sasl.mechanism             PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, AWS_MSK_IAM,
//	                           in capitals or not
//	username, password         of PLAIN and SCRAM; access key and secret key of AWS_MSK_IAM
//	sasl.jaas.config           Kafka's own form of the two, as in the Secret of a KafkaUser,
//	                           whose user name is nowhere else
//	oauth.token.endpoint.uri, oauth.client.id, oauth.client.secret, oauth.scope, oauth.audience,
//	oauth.ca.crt               of OAUTHBEARER; scopes are separated by blanks
//	oauth.sasl.extension.NAME  a SASL extension of OAUTHBEARER; also extension_NAME
//	security.protocol          PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL; by default it follows
//	                           from the other keys
//	ssl.endpoint.identification.algorithm
//	                           https, or empty to disable the host name verification
//
// TLS is enabled (Config.TLS is set) if one of its keys is given or the protocol requires it; a caller that knows
// that the cluster uses TLS, and its CA, adds that with WithTLS. Without sasl.mechanism, the mechanism follows from
// the other keys: SCRAM-SHA-512 for ScramLoginModule in sasl.jaas.config, OAUTHBEARER for the keys of OAuth.
//
// Kafka's own keys for OAUTHBEARER (sasl.oauthbearer.token.endpoint.url,
// .scope, .client.credentials.client.id and .client.secret; clientId, clientSecret and
// scope in sasl.jaas.config) are supported as well, and so are the oauth keys above as options in
// sasl.jaas.config. Classes of callback handlers have no effect.
//
// ca.crt is not read: in the Secret of a KafkaUser it is the CA of the clients, not of the brokers (KafkaUserModel of
// Strimzi's user operator). Other unknown keys (user.p12, user.password) are ignored, too, except for those that begin
// with sasl., oauth., ssl. or security.: they are errors.
//
// A line break at the end of a value is ignored. The returned error has one message for each invalid key, sorted by key, and
// never quotes a value.
func Parse(data map[string][]byte) (Config, error) {
	r := &reader{data: data, wrong: make(map[string]string)}
	for key := range data {
		of := func(family string) bool { return strings.HasPrefix(key, family) }
		if slices.ContainsFunc(securityPrefixes, of) && !slices.Contains(known, key) && !of(KeyOAuthExtension) {
			r.fault(key, "is not supported; remove it")
		}
	}
	r.readJAAS()
	s := Config{TLS: r.tls(), SASL: r.sasl()}
	r.protocol(&s)
	if err := r.err(); err != nil {
		return Config{}, err
	}
	return s, nil
}

// reader reads the settings from the data of a Secret. jaas is the parsed sasl.jaas.config, and wrong collects an error
// message for each invalid key.
type reader struct {
	data  map[string][]byte
	jaas  jaas
	wrong map[string]string
}

// fault records the first error of a key.
func (r *reader) fault(key, format string, args ...any) {
	if r.wrong[key] == "" {
		r.wrong[key] = fmt.Sprintf(format, args...)
	}
}

func (r *reader) err() error {
	var errs []error
	for _, key := range slices.Sorted(maps.Keys(r.wrong)) {
		errs = append(errs, fmt.Errorf("key %s %s", shownKey(key), r.wrong[key]))
	}
	return errors.Join(errs...)
}

// text returns the value of a key without trailing line breaks. It records an error if the value is not plain text.
func (r *reader) text(key string) string {
	value := strings.TrimRight(string(r.data[key]), "\r\n")
	if !utf8.ValidString(value) {
		r.fault(key, "must be valid UTF-8")
		return ""
	}
	// Control characters are refused for two reasons: PLAIN uses NUL as its separator (RFC 4616), and a user name, which
	// appears in error messages, must not be able to distort them.
	if strings.ContainsFunc(value, unicode.IsControl) {
		r.fault(key, "must not contain control characters")
		return ""
	}
	return value
}

// setting returns a value that can be set under Sluice's key, under Kafka's key, or as an option in sasl.jaas.config. from
// names where it was found. Conflicting values are an error.
func (r *reader) setting(key, kafkaKey string, options ...string) (value, from string) {
	from = key
	take := func(candidate, source string) {
		switch {
		case candidate == "":
		case value == "":
			value, from = candidate, source
		case value != candidate:
			r.fault(source, "differs from %s", from)
		}
	}
	take(r.text(key), key)
	if kafkaKey != "" {
		take(r.text(kafkaKey), kafkaKey)
	}
	for _, option := range options {
		take(r.jaas.options[option], KeyJAAS)
	}
	return value, from
}

func (r *reader) readJAAS() {
	text := strings.TrimSpace(string(r.data[KeyJAAS]))
	if text == "" {
		return
	}
	if !utf8.ValidString(text) {
		r.fault(KeyJAAS, "must be valid UTF-8")
		return
	}
	entry, err := parseJAAS(text)
	if err == nil {
		err = entry.checkOptions()
	}
	if err != nil {
		r.fault(KeyJAAS, "%s", err)
		return
	}
	r.jaas = entry
	for _, value := range r.jaas.options {
		if strings.ContainsFunc(value, unicode.IsControl) {
			r.fault(KeyJAAS, "must not contain control characters")
		}
	}
}

func (r *reader) has(key string) bool { return len(strings.TrimSpace(string(r.data[key]))) > 0 }

func (r *reader) hasFamily(prefix string) bool {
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

// HandlerClasses are the Java callback handlers whose work Sluice does itself, by the key that names them. They come from
// Kafka's clients, Strimzi's OAuth library and the AWS library. Any other class might authenticate differently.
var HandlerClasses = map[string][]string{
	KeyLoginHandler: {
		"org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler",
		"org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerLoginCallbackHandler",
		"io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler",
	},
	KeyClientHandler: {"software.amazon.msk.auth.iam.IAMClientCallbackHandler"},
}

// known are the supported keys with the prefixes in securityPrefixes. Others with these prefixes are refused, because
// ignoring them could be dangerous.
var known = append([]string{KeySecurityProtocol, KeyHostNameCheck, KeySASLMechanism, KeyJAAS, KeyLoginHandler, KeyClientHandler}, oauthKeys...)

var securityPrefixes = []string{"sasl.", "oauth.", "ssl.", "security."}
