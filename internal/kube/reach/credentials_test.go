package reach

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/types"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

func TestUserSecretCannotUseTheOperatorIAMRoleOAuthOrUnencryptedPasswords(t *testing.T) {
	for name, test := range map[string]struct {
		secret map[string]string
		named  bool
		tls    bool
		says   string
	}{
		"keys of AWS from the environment": {
			secret: map[string]string{"sasl.mechanism": "AWS_MSK_IAM"}, tls: true, says: "username",
		},
		"keys of AWS from the environment, named by a login module": {
			secret: map[string]string{"sasl.jaas.config": "software.amazon.msk.auth.iam.IAMLoginModule required;"}, tls: true, says: "username",
		},
		"keys of AWS that are only line breaks": {
			secret: map[string]string{"sasl.mechanism": "aws_msk_iam", "username": "\n", "password": "\n"}, tls: true, says: "IAM role",
		},
		"keys of AWS of its own": {
			secret: map[string]string{"sasl.mechanism": "AWS_MSK_IAM", "username": "a", "password": "b"}, tls: true,
		},
		"a token endpoint": {
			secret: map[string]string{"sasl.mechanism": "OAUTHBEARER", "oauth.token.endpoint.uri": "http://169.254.169.254/latest", "oauth.client.id": "a", "oauth.client.secret": "b"},
			tls:    true, says: "externalClusters",
		},
		"an unencrypted password": {
			secret: map[string]string{"sasl.mechanism": "PLAIN", "username": "a", "password": "b"}, says: "unencrypted",
		},
		"an unencrypted password for a named listener": {
			secret: map[string]string{"sasl.mechanism": "PLAIN", "username": "a", "password": "b"}, named: true,
		},
		"a password over TLS": {secret: map[string]string{"sasl.mechanism": "PLAIN", "username": "a", "password": "b"}, tls: true},
		"unencrypted SCRAM":   {secret: map[string]string{"sasl.mechanism": "SCRAM-SHA-512", "username": "a", "password": "b"}},
	} {
		t.Run(name, func(t *testing.T) {
			data := map[string][]byte{}
			for key, value := range test.secret {
				data[key] = []byte(value)
			}
			own, err := security.Parse(data)
			if err != nil {
				t.Fatal(err)
			}
			settings, route := Settings{Kafka: &types.NamespacedName{Namespace: "ns", Name: "k"}, ListenerNamed: test.named}, Route{}
			if test.tls {
				route.Security.TLS = &security.TLS{}
			}
			if err := settings.checkCredentials(own, route); (err == nil) != (test.says == "") || err != nil && !strings.Contains(err.Error(), test.says) {
				t.Errorf("refused since %v, want %q", err, test.says)
			}
			settings.Kafka = nil
			if err := settings.checkCredentials(own, route); err != nil {
				t.Errorf("refused for an external cluster: %v", err)
			}
		})
	}
}
