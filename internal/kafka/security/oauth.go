package security

import (
	"net/url"
	"strings"
)

// These keys of a credentials Secret configure the SASL mechanism OAUTHBEARER.
const (
	KeyOAuthTokenURL = "oauth.token.endpoint.uri"
	KeyOAuthClientID = "oauth.client.id"
	KeyOAuthSecret   = "oauth.client.secret"
	KeyOAuthScope    = "oauth.scope"
	KeyOAuthAudience = "oauth.audience"
	KeyOAuthCA       = "oauth.ca.crt"
)

// These keys are the names of the same settings in Kafka's Java clients (KIP-768, KIP-1139). They are accepted too.
const (
	keyJavaTokenURL     = "sasl.oauthbearer.token.endpoint.url"
	keyJavaClientID     = "sasl.oauthbearer.client.credentials.client.id"
	keyJavaClientSecret = "sasl.oauthbearer.client.credentials.client.secret"
	keyJavaScope        = "sasl.oauthbearer.scope"
)

// oauthKeys are all keys for OAUTHBEARER, except for the SASL extensions.
var oauthKeys = []string{
	KeyOAuthTokenURL, KeyOAuthClientID, KeyOAuthSecret, KeyOAuthScope, KeyOAuthAudience, KeyOAuthCA,
	keyJavaTokenURL, keyJavaClientID, keyJavaClientSecret, keyJavaScope,
}

// readOAuth reads the OAuth settings from the Secret's keys and from the options in sasl.jaas.config. It returns nil if there
// are none.
func (r *secretReader) readOAuth() *OAuth {
	var o OAuth
	var secret, scope string
	// The arguments of readSetting are the key in the Secret, the alternative key of Kafka's Java clients (if any), and then
	// the options in sasl.jaas.config that can hold the setting. A key such as oauth.client.id is also valid as a JAAS
	// option, so it is passed twice.
	o.TokenURL, _ = r.readSetting(KeyOAuthTokenURL, keyJavaTokenURL, KeyOAuthTokenURL)
	o.ClientID, _ = r.readSetting(KeyOAuthClientID, keyJavaClientID, KeyOAuthClientID, "clientId")
	secret, _ = r.readSetting(KeyOAuthSecret, keyJavaClientSecret, KeyOAuthSecret, "clientSecret")
	scope, _ = r.readSetting(KeyOAuthScope, keyJavaScope, KeyOAuthScope, "scope")
	o.Audience, _ = r.readSetting(KeyOAuthAudience, noAlternativeKey, KeyOAuthAudience)
	o.ClientSecret, o.Scopes, o.CA = Secret(secret), strings.Fields(scope), r.readCABundle(KeyOAuthCA)
	// Return nil if the Secret has no OAuth setting. SASL extensions, which are extra name-value pairs sent with the token,
	// count as a setting if their key has the prefix KeyOAuthExtension ("oauth.sasl.extension."). readExtensions also accepts
	// Kafka's prefix "extension_", but such a key alone does not turn OAuth on.
	if o.TokenURL+o.ClientID+secret+o.Audience == "" && len(o.Scopes) == 0 && len(o.CA) == 0 &&
		!r.hasKeyWithPrefix(KeyOAuthExtension) {
		return nil
	}
	o.Extensions = r.readExtensions()
	return &o
}

// checkOAuth records an error for each required OAuth setting that is missing or invalid.
func (r *secretReader) checkOAuth(o *OAuth) {
	if o == nil {
		o = &OAuth{}
	}
	for key, value := range map[string]string{
		KeyOAuthTokenURL: o.TokenURL, KeyOAuthClientID: o.ClientID, KeyOAuthSecret: string(o.ClientSecret),
	} {
		if value == "" {
			r.recordError(key, "is missing: %s needs it", MechanismOAuthBearer)
		}
	}
	if o.TokenURL != "" && !IsTokenURL(o.TokenURL) {
		r.recordError(KeyOAuthTokenURL, "must have the form https://host[:port]/path")
	}
}

// IsTokenURL reports whether text can be the URL of a token endpoint. A URL with a password is refused, because it would
// be shown in errors.
func IsTokenURL(text string) bool {
	u, err := url.Parse(text)
	return err == nil && (u.Scheme == "https" || u.Scheme == "http") && u.Hostname() != "" && u.User == nil
}
