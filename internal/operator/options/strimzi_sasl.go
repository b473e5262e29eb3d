package options

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/tailscale/hujson"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

func (s *strimziEnv) readSASL(protocol string) {
	const (
		mechanism, username, password = "STRIMZI_SASL_MECHANISM", "STRIMZI_SASL_USERNAME", "STRIMZI_SASL_PASSWORD"
	)
	s.known[varSASLCustom] = true
	name, user, secret := s.value(mechanism), s.secret(username), s.secret(password)
	usesSASL := protocol == security.ProtocolSASLPlain || protocol == security.ProtocolSASLTLS
	if !s.isTrue(varSASL) {
		if usesSASL {
			s.wrong(varProtocol, fmt.Sprintf("logs in, but %s is not true: set it, and %s, %s and %s", varSASL, mechanism, username, password))
		}
		return
	}
	if !usesSASL {
		s.note(varSASL, fmt.Sprintf("with the protocol %s Kafka's clients do not log in, with Strimzi neither: set %s=%s, or %s with TLS",
			protocol, varProtocol, security.ProtocolSASLPlain, security.ProtocolSASLTLS))
	}
	data := Settings{}
	if strings.TrimSpace(s.env[varSASLCustom]) != "" {
		s.readCustomSASL(data)
	} else {
		known := Settings{"plain": security.MechanismPlain, "scram-sha-256": security.MechanismScramSHA256, "scram-sha-512": security.MechanismScramSHA512}
		data[security.KeySASLMechanism] = known[strings.ToLower(name)]
		if data[security.KeySASLMechanism] == "" {
			const right = "must be plain, scram-sha-256 or scram-sha-512; the settings of others go into " + varSASLCustom
			if name == "" {
				s.missing(mechanism, right)
			} else {
				s.wrong(mechanism, right)
			}
		}
		if data[security.KeyUsername] = user; user == "" {
			s.missing(username, "give the name to log in with")
		}
		if data[security.KeyPassword] = secret; secret == "" {
			s.missing(password, "give the password to log in with")
		}
	}
	if !usesSASL {
		return
	}
	maps.Copy(s.login.Data, data)
}

// readCustomSASL reads the settings in STRIMZI_SASL_CUSTOM_CONFIG_JSON. An unknown key is an error, because ignoring it could
// change how the client authenticates.
func (s *strimziEnv) readCustomSASL(data Settings) {
	config, err := parseCustomSASL(s.env[varSASLCustom])
	if err != nil {
		s.custom(err)
		return
	}
	maps.Copy(data, config)
	if data[security.KeySASLMechanism] == "" {
		s.custom(fmt.Errorf("key %q is missing: Kafka's clients would log in with Kerberos, which Sluice does not support", security.KeySASLMechanism))
		return
	}
	for _, key := range slices.Sorted(maps.Keys(security.HandlerClasses)) {
		if known := security.HandlerClasses[key]; data[key] != "" && !slices.Contains(known, string(data[key])) {
			s.custom(fmt.Errorf("key %q must be %s: Sluice runs no Java classes, and only replaces these", key, strings.Join(known, " or ")))
		}
	}
	if _, err := security.Parse(data.Bytes()); err != nil {
		s.custom(err)
	}
}

// custom records errors about STRIMZI_SASL_CUSTOM_CONFIG_JSON. The errors must not quote a value.
func (s *strimziEnv) custom(err error) {
	for _, e := range each(err) {
		s.failures = append(s.failures, fmt.Errorf("%s: %w", varSASLCustom, e))
	}
}

// parseCustomSASL parses a JSON object of scalars. Like Strimzi, it allows comments, and converts numbers and booleans to
// strings.
func parseCustomSASL(text string) (Settings, error) {
	const form = "must be a JSON object with settings of a Kafka client, all of which begin with sasl"
	// Errors from hujson and the JSON decoder are dropped, because they may quote secrets.
	standard, err := hujson.Standardize([]byte(text))
	if err != nil {
		return nil, errors.New(form + "; it is not valid JSON")
	}
	var raw map[string]json.RawMessage
	if err := json.Unmarshal(standard, &raw); err != nil || len(raw) == 0 {
		return nil, errors.New(form)
	}
	config := Settings{}
	for _, key := range slices.Sorted(maps.Keys(raw)) {
		if !strings.HasPrefix(key, "sasl.") {
			return nil, fmt.Errorf("key %q does not begin with sasl.: only such settings can be given; all others have variables of their own", key)
		}
		value := strings.TrimSpace(string(raw[key]))
		var quoted string
		switch {
		case value == "null" || strings.HasPrefix(value, "{") || strings.HasPrefix(value, "["):
			return nil, fmt.Errorf("key %q must be a string, a number or a boolean", key)
		case json.Unmarshal(raw[key], &quoted) == nil:
			config[key] = security.Secret(quoted)
		default:
			config[key] = security.Secret(value)
		}
	}
	return config, nil
}
