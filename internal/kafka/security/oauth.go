package security

import (
	"net/url"
	"strings"
)

// Keys of OAUTHBEARER.
const (
	KeyOAuthTokenURL = "oauth.token.endpoint.uri"
	KeyOAuthClientID = "oauth.client.id"
	KeyOAuthSecret   = "oauth.client.secret"
	KeyOAuthScope    = "oauth.scope"
	KeyOAuthAudience = "oauth.audience"
	KeyOAuthCA       = "oauth.ca.crt"
)

// Kafka's own keys for OAUTHBEARER (KIP-768, KIP-1139).
const (
	kafkaTokenURL     = "sasl.oauthbearer.token.endpoint.url"
	kafkaClientID     = "sasl.oauthbearer.client.credentials.client.id"
	kafkaClientSecret = "sasl.oauthbearer.client.credentials.client.secret"
	kafkaScope        = "sasl.oauthbearer.scope"
)

// oauthKeys are all keys for OAUTHBEARER, except for the SASL extensions.
var oauthKeys = []string{
	KeyOAuthTokenURL, KeyOAuthClientID, KeyOAuthSecret, KeyOAuthScope, KeyOAuthAudience, KeyOAuthCA,
	kafkaTokenURL, kafkaClientID, kafkaClientSecret, kafkaScope,
}

// oauth reads the OAuth settings. It returns nil if the data has none.
func (r *reader) oauth() *OAuth {
	var o OAuth
	var secret, scope string
	o.TokenURL, _ = r.setting(KeyOAuthTokenURL, kafkaTokenURL, KeyOAuthTokenURL)
	o.ClientID, _ = r.setting(KeyOAuthClientID, kafkaClientID, KeyOAuthClientID, "clientId")
	secret, _ = r.setting(KeyOAuthSecret, kafkaClientSecret, KeyOAuthSecret, "clientSecret")
	scope, _ = r.setting(KeyOAuthScope, kafkaScope, KeyOAuthScope, "scope")
	o.Audience, _ = r.setting(KeyOAuthAudience, "", KeyOAuthAudience)
	o.ClientSecret, o.Scopes, o.CA = Secret(secret), strings.Fields(scope), r.bundle(KeyOAuthCA)
	// If no other OAuth key is set, a key that begins with extension_ is ignored like any unknown key.
	if o.TokenURL+o.ClientID+secret+o.Audience == "" && len(o.Scopes) == 0 && len(o.CA) == 0 && !r.hasFamily(KeyOAuthExtension) {
		return nil
	}
	o.Extensions = r.extensions()
	return &o
}

func (r *reader) checkOAuth(o *OAuth) {
	if o == nil {
		o = &OAuth{}
	}
	for key, value := range map[string]string{
		KeyOAuthTokenURL: o.TokenURL, KeyOAuthClientID: o.ClientID, KeyOAuthSecret: string(o.ClientSecret),
	} {
		if value == "" {
			r.fault(key, "is missing: %s needs it", MechanismOAuthBearer)
		}
	}
	if o.TokenURL != "" && !IsTokenURL(o.TokenURL) {
		r.fault(KeyOAuthTokenURL, "must have the form https://host[:port]/path")
	}
}

// IsTokenURL reports whether text can be the URL of a token endpoint. A URL with a password is refused, because it would
// be shown in errors.
func IsTokenURL(text string) bool {
	u, err := url.Parse(text)
	return err == nil && (u.Scheme == "https" || u.Scheme == "http") && u.Hostname() != "" && u.User == nil
}
