package security

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/words"
)

// awsTokenHandler is the class of AWS's library that authenticates to MSK with IAM and OAUTHBEARER.
const awsTokenHandler = "software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler"

// clientLogin returns the SASL settings of a file whose security.protocol uses SASL.
func (f *clientFile) clientLogin() *SASL {
	const kerberos = "is for Kerberos, which Sluice does not support: use a listener with another mechanism, or with client certificates"
	text := f.value(KeyJAAS)
	if strings.Contains(text, "Krb5LoginModule") {
		f.fault(KeyJAAS, kerberos)
		return nil
	}
	if strings.EqualFold(f.value(KeySASLMechanism), "GSSAPI") {
		f.fault(KeySASLMechanism, kerberos)
		return nil
	}
	if text != "" {
		var err error
		if f.jaas, err = parseJAAS(text); err != nil {
			f.fault(KeyJAAS, "%s", err)
			return nil
		}
	}
	s := &SASL{Mechanism: f.clientMechanism()}
	switch s.Mechanism {
	case "":
		return nil
	case MechanismOAuthBearer:
		s.OAuth = f.clientOAuth()
	case MechanismAWSMSKIAM:
		f.awsIdentity(s)
	default:
		f.userAndPassword(s)
	}
	f.ignoreOptions()
	return s
}

// clientMechanism returns the configured mechanism, else the one that follows from the other keys. The login module in
// sasl.jaas.config may belong to a different mechanism, because Kafka takes only the credentials from it. (Parse refuses such
// a mismatch in a Secret.)
func (f *clientFile) clientMechanism() string {
	usesAWS := f.readHandlers()
	given := strings.ToUpper(f.value(KeySASLMechanism))
	switch {
	case given == MechanismOAuthBearer && usesAWS:
		f.warn("Sluice logs in with the mechanism %s in place of %s, with the same AWS identity", MechanismAWSMSKIAM, given)
		return MechanismAWSMSKIAM
	case slices.Contains(Mechanisms, given):
		return given
	case given != "":
		f.fault(KeySASLMechanism, "must be one of %s", strings.Join(Mechanisms, ", "))
	case f.jaas.module != "":
		return moduleMechanisms[f.jaas.module][0]
	case f.given(kafkaTokenURL) || f.given(KeyOAuthTokenURL):
		return MechanismOAuthBearer
	default:
		f.fault(KeySASLMechanism, "is missing: Kafka's tools would log in with Kerberos, which Sluice does not support")
	}
	return ""
}

// readHandlers reads the keys that name Java callback handlers, and reports whether one of them names awsTokenHandler. A key
// counts as used only if Sluice does the work of its handler itself, so that any other handler causes a warning.
func (f *clientFile) readHandlers() (usesAWS bool) {
	for key, replaced := range HandlerClasses {
		class := f.value(key)
		usesAWS = usesAWS || class == awsTokenHandler
		f.used[key] = class == "" || class == awsTokenHandler || slices.Contains(replaced, class)
	}
	return usesAWS
}

// option returns an option of sasl.jaas.config.
func (f *clientFile) option(name string) string {
	f.usedOptions[name] = true
	return f.jaas.options[name]
}

func (f *clientFile) ignoreOptions() {
	var ignored []string
	for _, name := range slices.Sorted(maps.Keys(f.jaas.options)) {
		if !f.usedOptions[name] {
			ignored = append(ignored, words.Quote(name))
		}
	}
	if len(ignored) > 0 {
		f.warn("Sluice does not use every option in %s; ignored: %s", KeyJAAS, words.List(ignored, maxNamedKeys))
	}
}

func (f *clientFile) userAndPassword(s *SASL) {
	s.Username, s.Password = f.option("username"), Secret(f.option("password"))
	if s.Mechanism != MechanismPlain {
		s.DelegationToken = strings.EqualFold(f.option("tokenauth"), "true")
	}
	switch {
	case f.jaas.module == "":
		f.fault(KeyJAAS, "is missing: %s needs it. If the login is in a JAAS file of Java (java.security.auth.login.config), copy its entry KafkaClient to this key", s.Mechanism)
	case s.Username == "" || s.Password == "":
		f.fault(KeyJAAS, "needs the options username and password for %s", s.Mechanism)
	}
}

// awsIdentity reads the options of AWS's library for MSK (MSKCredentialProvider). As in that library, a profile takes
// precedence over a role. The default session name is also the library's, because IAM policies can refer to it.
func (f *clientFile) awsIdentity(s *SASL) {
	if profile := f.option("awsProfileName"); profile != "" {
		s.AWS = &AWS{Profile: profile, STSRegion: f.option("awsStsRegion")}
		return
	}
	s.Username, s.Password = f.option("username"), Secret(f.option("password"))
	if role := f.option("awsRoleArn"); role != "" {
		s.Username, s.Password = cmp.Or(f.option("awsRoleAccessKeyId"), s.Username), cmp.Or(Secret(f.option("awsRoleSecretAccessKey")), s.Password)
		s.AWS = &AWS{
			RoleARN: role, STSRegion: f.option("awsStsRegion"), SessionName: cmp.Or(f.option("awsRoleSessionName"), "aws-msk-iam-auth"),
			ExternalID: Secret(f.option("awsRoleExternalId")), SessionToken: Secret(f.option("awsRoleSessionToken")),
		}
	}
	if (s.Username == "") != (s.Password == "") {
		f.fault(KeyJAAS, "needs both an access key and a secret key, or neither")
	}
}

// overridden maps each option of sasl.jaas.config to the key that takes precedence over it in Kafka (KIP-1139).
var overridden = map[string]string{"clientId": kafkaClientID, "clientSecret": kafkaClientSecret, "scope": kafkaScope}

// clientOAuth reads the client credentials, and the trust store for the token endpoint.
func (f *clientFile) clientOAuth() *OAuth {
	o := f.oauthAsInSecret()
	if o == nil || o.ClientID == "" || o.ClientSecret == "" || !IsTokenURL(o.TokenURL) {
		f.fault(KeySASLMechanism, "is %s, which Sluice supports only with client credentials: set %s to a URL of the form https://host[:port]/path, "+
			"and the options clientId and clientSecret in %s", MechanismOAuthBearer, kafkaTokenURL, KeyJAAS)
		return nil
	}
	// Strimzi's OAuth library uses Kafka's option names with the prefix "oauth.".
	option := func(name string) string { return trimLikeJava(cmp.Or(f.option(name), f.option("oauth."+name))) }
	if ca := f.trusted(option, func(string) string { return KeyJAAS }); ca != nil {
		o.CA = ca
	}
	option("ssl.truststore.type") // only marks the option as used: the type is detected from the store's contents
	return o
}

// oauthAsInSecret reads the OAuth keys and JAAS options that are valid in both a properties file and a Kubernetes Secret, by
// passing them to the reader for Secrets.
func (f *clientFile) oauthAsInSecret() *OAuth {
	secret := reader{data: map[string][]byte{}, jaas: jaas{options: map[string]string{}}, wrong: f.wrong}
	for _, key := range slices.Sorted(maps.Keys(f.values)) {
		if _, extension := extensionOf(key); extension || slices.Contains(oauthKeys, key) {
			secret.data[key] = []byte(f.value(key))
		}
	}
	for name := range f.jaas.options {
		if f.jaas.supports(name) && !secret.has(overridden[name]) {
			secret.jaas.options[name] = trimLikeJava(f.option(name))
		}
	}
	return secret.oauth()
}
