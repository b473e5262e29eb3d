package integration

import (
	"context"
	"encoding/base64"
	"encoding/pem"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

// clientProperties is a file for a listener. DIR stands for the folder of the stores.
type clientProperties struct{ at, text string }

// filesThatKafkasToolsAccept has Kafka's Java client and then Sluice authenticate with the same files.
func (s *secured) filesThatKafkasToolsAccept(t *testing.T) {
	dir := t.TempDir()
	write := func(name, content string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	beside := s.filesBesideProperties(t)
	for name, content := range beside {
		write(name, content)
	}
	files := s.clientProperties(t, beside)
	for name, file := range files {
		// Java must outlast a slow machine, too.
		write(name, strings.ReplaceAll(file.text, "DIR/", dir+"/")+"\n\nbootstrap.servers="+s.cluster.At(file.at)[0]+"\ndefault.api.timeout.ms=180000\n")
	}
	s.logInWithJava(t, dir, slices.Sorted(maps.Keys(files)))
	for name, file := range files {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(dir, name)
			if result, err := os.ReadFile(path + ".java-result"); err != nil || string(result) != "logged in" {
				t.Errorf("Kafka's client: %v %s", err, result)
			}
			read, err := security.ParseFile(path)
			if err != nil {
				t.Fatal(err)
			}
			c, err := kafkaclient.New(kafkaclient.Config{BootstrapServers: s.cluster.At(file.at), Security: read.Config, Timeout: kafkatest.Timeout})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			if _, err := c.DescribeTopics(t.Context(), []string{"any"}); err != nil {
				t.Error(err)
			}
		})
	}
}

// logInWithJava writes the stores, and tries all files in one JVM.
func (s *secured) logInWithJava(t *testing.T, dir string, files []string) {
	t.Helper()
	libs, err := kafka.Fetch(t.Context(), kafka.DefaultVersion, os.Stderr)
	if err != nil {
		t.Fatal(err)
	}
	source, err := filepath.Abs(filepath.Join("testdata", "LogIn.java"))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "java", append([]string{
		"-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", filepath.Join(libs, "*"),
		"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=" + s.tokens + "/good", source,
	}, files...)...)
	cmd.Dir = dir
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
}

// filesBesideProperties are certificates, keys and secrets, by the names of their files.
func (s *secured) filesBesideProperties(t *testing.T) map[string]string {
	t.Helper()
	stranger, err := kafka.NewAuthority("somebody else")
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{
		"ca.crt": string(s.authority.CA()), "stranger-ca.crt": string(stranger.CA()), "tokens.crt": s.tokensCA,
		"secrets.properties": "user=" + secureUser, "store-password": "letmein\n",
	}
	for name, authority := range map[string]*kafka.Authority{"me": s.authority, "a-stranger": stranger} {
		certificate, key, err := authority.Issue(kafka.Subject{Name: name})
		if err != nil {
			t.Fatal(err)
		}
		files[name+".crt"], files[name+".key"] = string(certificate), string(key)
	}
	files["windows.pem"] = strings.ReplaceAll("Bag Attributes\n  friendlyName: me\n"+files["me.crt"]+files["ca.crt"]+files["me.key"], "\n", "\r\n")
	return files
}

// delegationToken returns the client configs for authentication with a token that the broker knows.
func (s *secured) delegationToken(t *testing.T) string {
	t.Helper()
	as := func(login scram.Auth) *kgo.Client {
		c, err := kgo.NewClient(kgo.SeedBrokers(s.cluster.At("LOGIN")...), kgo.SASL(login.AsSha512Mechanism()))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		return c
	}
	var login scram.Auth
	kafkatest.Eventually(t, func(ctx context.Context) error {
		token, err := kadm.NewClient(as(scram.Auth{User: secureUser, Pass: securePassword})).CreateDelegationToken(ctx, kadm.CreateDelegationToken{})
		login = scram.Auth{User: token.TokenID, Pass: base64.StdEncoding.EncodeToString(token.HMAC), IsToken: true}
		return err
	})
	kafkatest.Eventually(t, func(ctx context.Context) error { return as(login).Ping(ctx) })
	return `username="` + login.User + `" password="` + login.Pass + `" tokenauth=true;`
}

func (s *secured) clientProperties(t *testing.T, beside map[string]string) map[string]clientProperties {
	t.Helper()
	// The password is escaped for JAAS, and then for the file.
	password := strings.NewReplacer(`\`, `\\\\`, `"`, `\\"`).Replace(securePassword)
	const (
		kafkas  = "org.apache.kafka.common."
		module  = "sasl.jaas.config=" + kafkas + "security.scram.ScramLoginModule required "
		ssl     = "security.protocol=SSL\n"
		sasl    = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\n"
		pemCA   = "ssl.truststore.type=PEM\nssl.truststore.location=DIR/ca.crt\n"
		ownWord = "ssl.key.password=of-the-key\n"
	)
	login := module + "\\\n  username=\"" + secureUser + "\" \\\n  password=\"" + password + "\";\n"
	store := func(kind, file string) string {
		return "ssl." + kind + "store.location=DIR/" + file + "\nssl." + kind + "store.password=letmein\n"
	}
	pemKey := func(file string) string { return "ssl.keystore.type=PEM\nssl.keystore.location=DIR/" + file + "\n" }
	inline := func(lineEnd string) string {
		value := func(file string) string {
			return strings.ReplaceAll(strings.TrimSpace(beside[file]), "\n", lineEnd) + "\n"
		}
		return ssl + "ssl.truststore.type=PEM\nssl.keystore.type=PEM\nssl.truststore.certificates=" + value("ca.crt") +
			"ssl.keystore.certificate.chain=" + value("me.crt") + "ssl.keystore.key=" + value("me.key")
	}
	ca, _ := pem.Decode([]byte(beside["ca.crt"]))
	both := "security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\n" + login + store("trust", "trust.jks")
	files := map[string]clientProperties{
		"CRLF with continuation lines": {"BOTH", strings.ReplaceAll(both, "\n", "\r\n")},
		"CR with continuation lines":   {"BOTH", strings.ReplaceAll(both, "\n", "\r")},
		"a byte order mark":            {"BOTH", "\ufeff# Kafka\n" + both},
		"blanks after values":          {"BOTH", strings.ReplaceAll(strings.ReplaceAll(both, "\n", " \t\n"), "\\ \t\n", "\\\n")},
		"other separators and escapes": {"LOGIN", "! a comment \\\n  security.protocol : sasl_plaintext\nsasl.mech\\\n  anism\tSCRAM-SHA-\\u003256\n" + login},
		"a key that is set twice":      {"LOGIN", ssl + sasl + login},
		"comments and escapes in JAAS": {"LOGIN", sasl + module + "/* who */ username='\\\\164" + secureUser[1:] + "' password = \"" + password + "\" ; // the end"},
		"serviceName in the login":     {"LOGIN", sasl + module + `serviceName="kafka" username=` + secureUser + ` password="` + password + `";`},
		"PLAIN with another module":    {"LOGIN", sasl + "sasl.mechanism=PLAIN\n" + login},
		"a delegation token":           {"LOGIN", sasl + module + s.delegationToken(t)},
		"a store without TLS":          {"LOGIN", sasl + login + store("trust", "gone.jks")},
		"a login without SASL":         {"ENCRYPTED", both + ssl},
		"keys of brokers and Kerberos": {"BOTH", both + "ssl.client.auth=required\nsasl.enabled.mechanisms=GSSAPI\nsasl.kerberos.service.name=kafka\nsecurity.inter.broker.protocol=SSL"},
		"another host name":            {"ELSEWHERE", ssl + pemCA + "ssl.endpoint.identification.algorithm="},
		"only TLS 1.3":                 {"ENCRYPTED", ssl + pemCA + "ssl.enabled.protocols=TLSv1.3"},
		"a suite of TLS 1.2":           {"ENCRYPTED", ssl + pemCA + "ssl.enabled.protocols=TLSv1.2\nssl.cipher.suites=TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"},
		"JKS without a password":       {"ENCRYPTED", ssl + "ssl.truststore.location=DIR/trust.jks"},
		"a key store without a key":    {"ENCRYPTED", ssl + store("trust", "trust.jks") + store("key", "trust.jks")},
		"JKS declared as PKCS12":       {"MUTUAL", ssl + store("trust", "trust.jks") + store("key", "key.jks") + "ssl.truststore.type=PKCS12\nssl.keystore.type=PKCS12"},
		"PKCS12 of an old Java":        {"MUTUAL", ssl + store("trust", "old.pkcs12") + store("key", "old.pkcs12") + "ssl.truststore.type=PKCS12\nssl.keystore.type=pkcs12"},
		"PEM of Windows":               {"MUTUAL", ssl + pemCA + pemKey("windows.pem")},
		"PEM encrypted with 3DES":      {"MUTUAL", ssl + pemCA + pemKey("des3.pem") + ownWord},
		"PEM encrypted with DES":       {"MUTUAL", ssl + pemCA + pemKey("des.pem") + ownWord},
		"PEM in continuation lines":    {"MUTUAL", inline(" \\\n  ")},
		"PEM with escaped line breaks": {"MUTUAL", inline(`\n`)},
		"PEM in one line": {"ENCRYPTED", ssl + "ssl.truststore.type=PEM\nssl.truststore.certificates=-----BEGIN CERTIFICATE----- " +
			base64.StdEncoding.EncodeToString(ca.Bytes) + " -----END CERTIFICATE-----"},
		"config providers": {"BOTH", strings.NewReplacer(secureUser, "${file:DIR/secrets.properties:user}", "letmein", "${dir:DIR/.:store-password}").Replace(both) +
			"config.providers=file,dir\nconfig.providers.file.class=" + kafkas + "config.provider.FileConfigProvider\n" +
			"config.providers.dir.class=" + kafkas + "config.provider.DirectoryConfigProvider"},
		"OAuth with a trust store": {"LOGIN", sasl + "sasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.header.urlencode=true\n" +
			"sasl.oauthbearer.token.endpoint.url=" + s.tokens + "/good\nsasl.login.callback.handler.class=" + kafkas + "security.oauthbearer.OAuthBearerLoginCallbackHandler\n" +
			"sasl.jaas.config=" + kafkas + `security.oauthbearer.OAuthBearerLoginModule required clientId="` + secureUser + `" clientSecret="` + secureSecret +
			`" ssl.truststore.type="PEM" ssl.truststore.location="DIR/tokens.crt";`},
	}
	// No type is declared, so Kafka's default is JKS.
	for _, kind := range []string{"jks", "pkcs12"} {
		files["two stores of "+kind] = clientProperties{"MUTUAL", ssl + store("trust", "trust."+kind) + store("key", "key."+kind)}
		files["a key password in "+kind] = clientProperties{"MUTUAL", ssl + pemCA + store("key", "key-password."+kind) + ownWord}
		files["one "+kind+" for both uses"] = clientProperties{"MUTUAL", ssl + store("trust", "both."+kind) + store("key", "both."+kind)}
		files["several keys and CAs in "+kind] = clientProperties{"MUTUAL", ssl + store("trust", "several."+kind) + store("key", "several."+kind)}
	}
	return files
}
