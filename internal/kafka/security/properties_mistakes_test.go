package security_test

import (
	"os"
	"strings"
	"testing"
	"unicode"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

// wantClean fails the test if a message has the secret of these tests, or a character that a terminal would not just print.
func wantClean(t *testing.T, message string) {
	t.Helper()
	if strings.Contains(message, "tell-nobody") || strings.ContainsFunc(message, func(r rune) bool { return !unicode.IsPrint(r) }) {
		t.Errorf("the message has a secret or a control character: %q", message)
	}
}

func TestIneffectiveTLSSettingInAPropertiesFileCausesAWarning(t *testing.T) {
	const respell = "write it as security.protocol=SSL on a line of its own"
	for name, c := range map[string]struct{ text, want string }{
		"a no-break space":           {"\u00a0security.protocol=SSL", "line 1 seems to set it: its key has the character U+00A0"},
		"a no-break space in Latin":  {"\xa0security.protocol=SSL", "U+00A0"},
		"a zero-width space":         {"# TLS\n\nsecu\u200brity.protocol=SASL_SSL", "line 3 seems to set it: its key has the character U+200B, so type it again as security.protocol=SASL_SSL"},
		"a space before the equals":  {"security.protocol\u00a0=\u00a0SSL", "U+00A0"},
		"an escape character":        {"\x1b[0msecurity.protocol=SSL", "U+001B"},
		"a Cyrillic letter":          {"s\u0435curity.protocol=SSL", "U+0435"},
		"a wide equals sign":         {"security.protocol\uff1dSSL", "U+FF1D"},
		"a missing letter":           {"securty.protocol=SSL", respell},
		"swapped letters":            {"security_portocol=ssl", respell},
		"a space for the dot":        {"security protocol=SSL", respell},
		"capitals":                   {"Security.Protocol=SSL", respell},
		"a consumer":                 {"consumer.security.protocol=SSL", respell},
		"an admin client":            {"security.protocol=PLAINTEXT\nadmin.security.protocol=SSL", "is PLAINTEXT, although line 2"},
		"Spring":                     {"spring.kafka.properties[security.protocol]=SSL", "line 1"},
		"an environment variable":    {"KAFKA_SECURITY_PROTOCOL=SSL", respell},
		"a placeholder":              {"KAFKA_SECURITY_PROTOCOL=${PROTOCOL}", "line 1 seems to set it"},
		"a shell script":             {"export PASSWORD=tell-nobody\nexport KAFKA_SECURITY_PROTOCOL=\"SSL\"\nexport A=b", "line 2"},
		"the arguments of kcat":      {"-X security.protocol=ssl -X ssl.key.password=tell-nobody", respell},
		"nested YAML":                {"kafka:\n  security:\n    protocol: SSL", "line 3"},
		"camel case":                 {"securityProtocol: 'SSL'", respell},
		"JSON":                       {"{\n  \"security.protocol\": \"SSL\",\n  \"password\": \"tell-nobody\"\n}", "line 2"},
		"a continued line":           {"password=tell-nobody\\\nsecurity.protocol=SSL", respell},
		"one line":                   {"bootstrap.servers=x:1 security.protocol=SSL", respell},
		"a later value":              {"security.protocol=SSL\nsecurity.protocol=PLAINTEXT", "line 1 sets it to SSL: the last value counts, so remove line 2"},
		"a switch":                   {"tls.enabled: true", "line 1 seems to ask for TLS"},
		"an address":                 {"bootstrap.servers=SASL_SSL://x:1", "line 1 seems to ask for TLS"},
		"a store of a producer":      {"producer.ssl.truststore.password=tell-nobody", "line 1 seems to ask for TLS"},
		"a store in the environment": {"export KAFKA_SSL_KEYSTORE_PASSWORD=tell-nobody", "line 1 seems to ask for TLS"},
		"a CA of Python's client":    {"ssl_cafile=ca.pem", "line 1 seems to ask for TLS"},
		"a CA of librdkafka":         {"ssl.ca.location=ca.pem", `ignored: "ssl.ca.location"`},
		"a JAAS file":                {"KafkaClient {\n  x.PlainLoginModule required\n  password=\"tell-nobody\";\n};", "JAAS file"},
		"a JAAS file on one line":    {"// Kafka\nKafkaClient{ x.PlainLoginModule required password=\"tell-nobody\"; };", "JAAS file"},
		"a PEM file":                 {stored(t, "client.key"), "PEM file"},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := security.ParseFile(fileWith(t, c.text))
			if err != nil || got.Config.TLS != nil || len(got.Warnings) != 1 {
				t.Fatalf("got %+v, %v; want no TLS and one warning", got, err)
			}
			if said := got.Warnings[0]; !strings.HasPrefix(said, "connections are not encrypted") || !strings.Contains(said, c.want) {
				t.Errorf("got %q, want %q in it", said, c.want)
			}
			wantClean(t, got.Warnings[0])
		})
	}
}

func TestCorrectPropertiesFileCausesNoWarning(t *testing.T) {
	t.Setenv("SLUICE_TEST_SSL", "PLAINTEXT")
	for _, text := range []string{
		"security.protocol=PLAINTEXT\n# security.protocol=SSL",
		"consumer.security.protocol=PLAINTEXT",
		"client.id=ssl\ngroup.protocol=consumer\ntopic=security-protocol-events\nssl=false",
		"schema.registry.ssl.truststore.location=/a\nschema.registry.url=https://x",
		"listener.security.protocol.map=SSL:SSL,PLAINTEXT:PLAINTEXT",
		providers + "security.protocol=${env:SLUICE_TEST_SSL}",
		overTLS + "producer.security.protocol=SSL\nproducer.ssl.truststore.location=/a\n" + store("trust", "trust.jks", "letmein"),
		withLogin + strings.Replace(scramJAAS, "tell-nobody", "a #b", 1),
	} {
		if got, err := security.ParseFile(fileWith(t, text)); err != nil || len(got.Warnings) > 0 {
			t.Errorf("%q: %q, %v", text, got.Warnings, err)
		}
	}
}

func TestTypoInAPropertiesFileCausesAWarning(t *testing.T) {
	for text, want := range map[string]string{
		"\u00a0ssl.truststore.location=/a":               "line 2 seems to set ssl.truststore.location, but has no effect: its key has the character U+00A0",
		"spring.kafka.ssl.key-store-location=/a":         "line 2 seems to set ssl.keystore.location",
		"export KAFKA_SSL_KEY_PASSWORD=tell-nobody":      "line 2 seems to set ssl.key.password",
		"consumer.sasl.mechanism=PLAIN":                  "line 2 seems to set sasl.mechanism",
		"ssl.keystore.password\u00a0tell-nobody":         `ignored: "ssl.keystore.password\u00a0…"`,
		"ssl.enabled.protocols=TLSv1.3 # and no TLSv1.2": `a comment on the same line is part of the value of "ssl.enabled.protocols"`,
		`ssl.enabled.protocols="TLSv1.3"`:                `quotes are part of the value of "ssl.enabled.protocols"`,
	} {
		got, err := security.ParseFile(fileWith(t, overTLS+text))
		said := strings.Join(got.Warnings, ". ")
		if wantClean(t, said); err != nil || !strings.Contains(said, want) {
			t.Errorf("%q: got %q, %v; want %q", text, said, err, want)
		}
	}
}

func TestErrorForAPropertiesFilePointsOutTheTypo(t *testing.T) {
	const quotes, comment, convert = "quotes are part of the value of ", "a comment on the same line is part of the value of ", "convert it to PKCS #12"
	const trustFile, jaas = overTLS + "ssl.truststore.location=", `x.PlainLoginModule required username='me' password='tell-nobody';`
	for name, c := range map[string]struct{ text, want string }{
		"a quoted protocol":          {`security.protocol="SSL"`, quotes + `"security.protocol"`},
		"curly quotes":               {"security.protocol=“SSL”", quotes},
		"a comment on the protocol":  {"security.protocol=SSL # tell-nobody", comment + `"security.protocol"`},
		"a no-break space":           {"security.protocol=SSL\u00a0", "invisible character"},
		"a semicolon":                {"security.protocol=SSL;", "semicolon"},
		"a quoted mechanism":         {withLogin + scramJAAS + "sasl.mechanism='PLAIN'", quotes + `"sasl.mechanism"`},
		"quoted credentials":         {withLogin + `sasl.jaas.config="` + jaas + `"`, quotes + `"sasl.jaas.config"`},
		"a comment on credentials":   {withLogin + "sasl.jaas.config=" + jaas + " # admin", comment + `"sasl.jaas.config"`},
		"credentials with a prefix":  {withLogin + "sasl.mechanism=PLAIN\nadmin.sasl.jaas.config=" + jaas, "line 3 seems to set sasl.jaas.config"},
		"credentials of kcat":        {withLogin + "sasl.mechanisms=PLAIN\nsasl.username=me\nsasl.password=tell-nobody", "keys of librdkafka and kcat"},
		"an empty value in quotes":   {overTLS + `ssl.endpoint.identification.algorithm=""`, quotes},
		"a quoted path":              {trustFile + `"` + stores + `ca.pem"`, quotes + `"ssl.truststore.location"`},
		"a comment on a path":        {trustFile + stores + "trust.jks # opens with tell-nobody", comment},
		"a path that is continued":   {trustFile + "/a \\\nssl.truststore.password=tell-nobody", "/a ssl.truststore.password=… cannot be read"},
		"a key in place of its path": {overTLS + `ssl.keystore.location=-----BEGIN PRIVATE KEY-----\ntell-nobody`, "-----BEGIN… cannot be read"},
		"Base64 in place of a path":  {trustFile + strings.Repeat("tell-nobody/", 50), "not shown, because it has more than 255 characters"},
		"a quoted password":          {overTLS + store("key", "both.p12", `"tell-nobody"`), quotes + `"ssl.keystore.password"`},
		"a comment on a password":    {overTLS + store("trust", "trust.jks", "tell-nobody # old"), comment + `"ssl.truststore.password"`},
		"a password with a prefix":   {overTLS + store("key", "both.jks", "letmein") + "admin.ssl.key.password=tell-nobody", "line 4 seems to set ssl.key.password"},
		"a password in UTF-8":        {overTLS + store("key", "openssl-umlaut.p12", "für€"), "seems to be in UTF-8"},
		"JKS with a euro sign":       {overTLS + store("trust", "trust-euro.jks", `pass\u20acword`), convert},
		"a JKS key with a euro sign": {overTLS + store("key", "key-euro.jks", "letmein") + `ssl.key.password=pass\u20acword`, convert},
		"a wrong euro password":      {overTLS + store("trust", "trust-euro.jks", `tell-nobody\u20ac`), "check ssl.truststore.password"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := security.ParseFile(fileWith(t, c.text))
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Fatalf("got %v, want %q in it", err, c.want)
			}
			wantClean(t, err.Error())
		})
	}
}

func TestHugePropertiesFilesAreRefusedWithAOneLineError(t *testing.T) {
	large := fileWith(t, stored(t, "ca.pem"))
	if err := os.Truncate(large, 40<<20); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{large, "/dev/zero"} {
		for name, file := range map[string]string{
			"the properties file": path,
			"a trust store":       fileWith(t, overTLS+"ssl.truststore.location="+path),
			"a key store":         fileWith(t, overTLS+"ssl.keystore.location="+path),
			"a provider's file":   fileWith(t, providers+"security.protocol=${file:"+path+":protocol}"),
		} {
			_, err := security.ParseFile(file)
			if err == nil || !strings.HasSuffix(err.Error(), "is too large: at most 4 MiB are read") {
				t.Fatalf("%s as %s: got %v", path, name, err)
			}
			wantClean(t, err.Error())
		}
	}
}
