package security

import (
	"strings"
)

// KeySecurityProtocol is the key of the protocol.
const KeySecurityProtocol = "security.protocol"

// Values of KeySecurityProtocol, as in Kafka's clients (SecurityProtocol).
const (
	ProtocolPlain     = "PLAINTEXT"
	ProtocolTLS       = "SSL"
	ProtocolSASLPlain = "SASL_PLAINTEXT"
	ProtocolSASLTLS   = "SASL_SSL"
)

// protocols maps the values of KeySecurityProtocol to TLS and SASL.
var protocols = map[string]struct{ encrypted, login bool }{
	ProtocolPlain:     {},
	ProtocolTLS:       {encrypted: true},
	ProtocolSASLPlain: {login: true},
	ProtocolSASLTLS:   {encrypted: true, login: true},
}

// protocol checks that security.protocol agrees with the TLS and SASL settings in s, and turns TLS in s on or off to match it.
func (r *reader) protocol(s *Config) {
	name := strings.ToUpper(r.text(KeySecurityProtocol))
	if name == "" {
		return
	}
	p, ok := protocols[name]
	if !ok {
		r.faultProtocol()
		return
	}
	switch {
	case p.login && s.SASL == nil && r.wrong[KeySASLMechanism] == "" && r.wrong[KeyJAAS] == "":
		r.fault(KeySASLMechanism, "is missing: %s requires a login", KeySecurityProtocol)
	case !p.login && s.SASL != nil:
		r.fault(KeySecurityProtocol, "has no login, but other keys configure one; use a protocol that begins with SASL_")
	}
	s.TLS = r.encryption(s.TLS, p.encrypted)
}

func (r *reader) faultProtocol() {
	r.fault(KeySecurityProtocol, "must be one of %s, %s, %s, %s", ProtocolPlain, ProtocolTLS, ProtocolSASLPlain, ProtocolSASLTLS)
}

// encryption returns the TLS settings that fit the protocol, or nil if the protocol does not use TLS.
func (r *reader) encryption(given *TLS, encrypted bool) *TLS {
	switch {
	case encrypted && given == nil:
		return &TLS{}
	case encrypted:
		return given
	case given != nil && (len(given.CA) > 0 || len(given.Certificate) > 0):
		r.fault(KeySecurityProtocol, "is not encrypted, but there are certificates")
	}
	// Without TLS, Kafka's own clients also ignore the setting for host name verification.
	return nil
}
