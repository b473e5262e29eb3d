package security_test

import (
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

func parse(t *testing.T, text string) *x509.Certificate {
	t.Helper()
	block, _ := pem.Decode([]byte(text))
	certificate, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	return certificate
}

func TestParseFile(t *testing.T) {
	ca, certificate, key := identity(t)
	block, _ := pem.Decode([]byte(key))
	private, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	trusted, err := pkcs12.Modern.EncodeTrustStore([]*x509.Certificate{parse(t, ca)}, "letmein")
	if err != nil {
		t.Fatal(err)
	}
	keys, err := pkcs12.Modern.Encode(private, parse(t, certificate), nil, "letmein")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for name, content := range map[string]string{
		"ca.pem": ca, "me.pem": certificate + key, "t.p12": string(trusted), "k.p12": string(keys), "old.jks": "\xfe\xed\xfe\xed\x00",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	mutual := security.Config{TLS: &security.TLS{CA: []byte(ca), Certificate: []byte(certificate), Key: security.Secret(key)}}
	both := mutual
	both.TLS = &security.TLS{CA: []byte(ca), Certificate: []byte(certificate + key), Key: security.Secret(certificate + key)}
	for name, c := range map[string]struct {
		text, wantErr string
		want          security.Config
	}{
		"nothing about security": {text: "# a comment\nbootstrap.servers=x:1\nrequest.timeout.ms: 5000\n"},
		"a login": {
			text: "security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\nsasl.login.refresh.window.factor=0.8\nssl.protocol=TLSv1.3\n" +
				"sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \\\n  username=\"me\" password=\"p\\u00fc${x}\";\n",
			want: security.Config{TLS: &security.TLS{}, SASL: &security.SASL{Mechanism: "SCRAM-SHA-512", Username: "me", Password: "pü${x}"}},
		},
		"OAuth with extensions": {
			text: "security.protocol=SASL_PLAINTEXT\nsasl.oauthbearer.token.endpoint.url=https://tokens/\noauth.audience=kafka\nextension_pool=p\n" +
				"sasl.jaas.config=x.OAuthBearerLoginModule required clientId='me' clientSecret='it' extension_logicalCluster='c';",
			want: security.Config{SASL: &security.SASL{Mechanism: "OAUTHBEARER", OAuth: &security.OAuth{
				TokenURL: "https://tokens/", ClientID: "me", ClientSecret: "it", Scopes: []string{}, Audience: "kafka",
				Extensions: map[string]string{"pool": "p", "logicalCluster": "c"},
			}}},
		},
		"PEM files":    {text: "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location=DIR/ca.pem\nssl.keystore.location=DIR/me.pem", want: both},
		"PKCS12 files": {text: "security.protocol=SSL\nssl.truststore.location=DIR/t.p12\nssl.truststore.password=letmein\nssl.keystore.location=DIR/k.p12\nssl.keystore.password=letmein", want: mutual},
		"PEM in the file": {
			text: "security.protocol=SSL\nssl.truststore.certificates=" + strings.ReplaceAll(ca, "\n", "\\n") +
				"\nssl.keystore.certificate.chain=" + strings.ReplaceAll(certificate, "\n", "\\n") + "\nssl.keystore.key=" + strings.ReplaceAll(key, "\n", "\\n"),
			want: mutual,
		},
		"Java's own format":      {text: "security.protocol=SSL\nssl.truststore.location=DIR/old.jks", wantErr: "old.jks is in Java's own format"},
		"a wrong password":       {text: "security.protocol=SSL\nssl.keystore.location=DIR/k.p12\nssl.keystore.password=guess", wantErr: "k.p12 cannot be opened with the given password"},
		"a store that is gone":   {text: "security.protocol=SSL\nssl.truststore.location=DIR/gone.p12", wantErr: "gone.p12: no such file"},
		"Kerberos":               {text: "security.protocol=SASL_SSL\nsasl.mechanism=GSSAPI\nsasl.kerberos.service.name=kafka", wantErr: `"sasl.mechanism" must be one of`},
		"a login in plain sight": {text: "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username=\"x\" password=\"y\";", wantErr: `"security.protocol"`},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(dir, strings.ReplaceAll(name, " ", "-")+".properties")
			if err := os.WriteFile(path, []byte(strings.ReplaceAll(c.text, "DIR", dir)), 0o600); err != nil {
				t.Fatal(err)
			}
			got, err := security.ParseFile(path)
			if c.wantErr != "" {
				if err == nil || !strings.Contains(err.Error(), c.wantErr) {
					t.Errorf("got %v, want %q in it", err, c.wantErr)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}
