package security

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"strings"
	"unicode/utf16"
)

// Properties returns the settings as a properties file for Kafka's own tools. It contains the secrets, and refers to no other file.
func (c Config) Properties() (Secret, error) {
	var out strings.Builder
	set := func(key, value string) {
		out.WriteString(key + "=")
		for _, unit := range utf16.Encode([]rune(value)) { // Java reads the file as Latin-1
			if unit < ' ' || unit > '~' || unit == '\\' {
				fmt.Fprintf(&out, `\u%04x`, unit)
			} else {
				out.WriteByte(byte(unit))
			}
		}
		out.WriteString("\n")
	}
	protocol, t := ProtocolPlaintext, TLS{}
	if c.TLS != nil {
		protocol, t = ProtocolTLS, *c.TLS
	}
	if len(t.CA) > 0 {
		set("ssl.truststore.type", "PEM")
		set("ssl.truststore.certificates", string(t.CA))
	}
	if t.SkipHostName {
		set("ssl.endpoint.identification.algorithm", "")
	}
	if len(t.Certificate) > 0 {
		pair, err := t.KeyPair()
		if err != nil {
			return "", err
		}
		key, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey) // the only form that Kafka reads
		if err != nil {
			return "", err
		}
		set("ssl.keystore.type", "PEM")
		set("ssl.keystore.certificate.chain", string(t.Certificate))
		set("ssl.keystore.key", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})))
	}
	if s := c.SASL; s != nil {
		module := map[string]string{MechanismPlain: "plain.Plain", MechanismScramSHA256: "scram.Scram", MechanismScramSHA512: "scram.Scram"}[s.Mechanism]
		if module == "" {
			return "", fmt.Errorf("the settings for %s cannot be printed: give the tool your own properties file", s.Mechanism)
		}
		escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`).Replace
		protocol = "SASL_" + protocol
		set(KeySASLMechanism, s.Mechanism)
		set("sasl.jaas.config", fmt.Sprintf(`org.apache.kafka.common.security.%sLoginModule required username="%s" password="%s";`,
			module, escape(s.Username), escape(string(s.Password))))
	}
	set("security.protocol", protocol)
	return Secret(out.String()), nil
}
