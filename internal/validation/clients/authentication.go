package clients

import (
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/untyped"
)

var authentication = rule.Rule[input]{
	Name:    "client-authentication",
	Summary: "Each `authentication` type requires its credentials, and the `tls` type also requires an encrypted connection.",
	Kinds:   kindsWithPods,
	Check:   checkAuthentication,
}

var passwordFields = untyped.FieldRules{RequiredFields: []string{"username", "passwordSecret"},
	FieldsWithoutEffect: []string{"certificateAndKey", "config", "sasl"}}

// fieldsByAuthType lists, for each authentication type, the fields that Strimzi requires and the fields that it ignores
// (AuthenticationUtils in Strimzi).
var fieldsByAuthType = untyped.FieldRulesByType{
	"tls":           {RequiredFields: []string{"certificateAndKey"}, FieldsWithoutEffect: []string{"username", "passwordSecret", "config", "sasl"}},
	"plain":         passwordFields,
	"scram-sha-256": passwordFields,
	"scram-sha-512": passwordFields,
	"custom":        {FieldsWithoutEffect: []string{"certificateAndKey", "username", "passwordSecret"}},
}

// connection is the part of a spec that says how to connect to one Kafka cluster. It has the fields bootstrapServers, tls and
// authentication.
type connection struct {
	untyped.Value
	// usedByWorkersOrBridge reports that the Connect workers or the bridge themselves use this connection. It is false for a
	// cluster that only the connectors of a MirrorMaker 2 connect to.
	usedByWorkersOrBridge bool
	// usedByNothing reports that nothing uses this connection, so Strimzi does not read all of its fields.
	usedByNothing bool
}

func (in input) connections() []connection {
	switch in.kind {
	case apiv1.KindKafkaMirrorMaker2:
		return mirrorConnections(in.spec)
	case apiv1.KindKafkaConnector:
		return nil
	}
	return []connection{{Value: in.spec, usedByWorkersOrBridge: true}}
}

func checkAuthentication(in input) []rule.Finding {
	var all []rule.Finding
	for _, c := range in.connections() {
		auth := c.Get("authentication")
		found := fieldsByAuthType.Check(auth)
		authType := auth.Get("type")
		if authType.Text() == "tls" && !c.Has("tls") {
			found = append(found, authType.Warn("a certificate is only sent on an encrypted connection: add tls beside authentication"))
		}
		if authType.Text() == "oauth" {
			found = append(found, checkOAuth(auth)...)
		}
		// Strimzi validates OAuth only for the connection that the workers or the bridge themselves use.
		if c.usedByNothing || authType.Text() == "oauth" && !c.usedByWorkersOrBridge {
			rule.OnlyWarn(found)
		}
		all = append(all, found...)
	}
	return all
}

// oauthGrants are the ways to get an OAuth token, each with the fields that it requires. Only API version v1beta2 has the
// authentication type oauth.
var oauthGrants = [][]string{
	{"accessToken"},
	{"accessTokenLocation"},
	{"tokenEndpointUri", "clientId", "refreshToken"},
	{"tokenEndpointUri", "clientId", "clientSecret"},
	{"tokenEndpointUri", "clientId", "clientAssertion"},
	{"tokenEndpointUri", "clientId", "clientAssertionLocation"},
	{"tokenEndpointUri", "clientId", "username", "passwordSecret"},
}

var oauthMinimums = []struct {
	name    string
	minimum float64
	message string
}{
	{"connectTimeoutSeconds", 1, "must be above 0"}, {"readTimeoutSeconds", 1, "must be above 0"},
	{"httpRetries", 0, "must not be negative"}, {"httpRetryPauseMs", 0, "must not be negative"},
}

func checkOAuth(auth untyped.Value) []rule.Finding {
	var found []rule.Finding
	hasAllFields := func(grant []string) bool {
		return !slices.ContainsFunc(grant, func(name string) bool { return !auth.Has(name) })
	}
	if !slices.ContainsFunc(oauthGrants, hasAllFields) {
		f := auth.Refuse("there is no way to get a token: set accessToken or accessTokenLocation, or tokenEndpointUri and clientId with " +
			"clientSecret, refreshToken, clientAssertion, clientAssertionLocation, or username and passwordSecret")
		f.Value = "" // without a value, the refusal reads "Required value" and does not quote the whole object
		found = append(found, f)
	}
	for _, m := range oauthMinimums {
		if n, ok := auth.Get(m.name).Number(); ok && n < m.minimum {
			found = append(found, auth.Get(m.name).Refuse(m.message))
		}
	}
	return found
}
