package kafka

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

func TestNewRefusesInvalidSecuritySettings(t *testing.T) {
	oauth := security.OAuth{TokenURL: "https://tokens", ClientID: "client", ClientSecret: "it"}
	tests := map[string]struct {
		security security.Config
		want     string
	}{
		"no mechanism":      {security: security.Config{SASL: &security.SASL{Username: "me", Password: "it"}}, want: "unknown mechanism"},
		"another mechanism": {security: security.Config{SASL: &security.SASL{Mechanism: "GSSAPI", Username: "me", Password: "it"}}, want: "AWS_MSK_IAM"},
		"no user":           {security: security.Config{SASL: &security.SASL{Mechanism: security.MechanismPlain, Password: "it"}}, want: "user name"},
		"no password":       {security: security.Config{SASL: &security.SASL{Mechanism: security.MechanismScramSHA256, Username: "me"}}, want: "password"},
		"half of the keys":  {security: security.Config{SASL: &security.SASL{Mechanism: security.MechanismAWSMSKIAM, Username: "me"}}, want: "secret key"},
		"no OAuth":          {security: security.Config{SASL: &security.SASL{Mechanism: security.MechanismOAuthBearer}}, want: "token endpoint"},
		"no client": {
			security: security.Config{SASL: &security.SASL{Mechanism: security.MechanismOAuthBearer, OAuth: &security.OAuth{TokenURL: oauth.TokenURL}}}, want: "client ID",
		},
		"no endpoint": {
			security: security.Config{SASL: &security.SASL{Mechanism: security.MechanismOAuthBearer, OAuth: &security.OAuth{ClientID: "client", ClientSecret: "it"}}}, want: "https://",
		},
		"a CA of the endpoint that is none": {
			security: security.Config{SASL: &security.SASL{Mechanism: security.MechanismOAuthBearer, OAuth: &security.OAuth{
				TokenURL: oauth.TokenURL, ClientID: "client", ClientSecret: "it", CA: []byte("none"),
			}}},
			want: "token endpoint: the CA bundle has no certificate",
		},
		"a CA that is none":          {security: security.Config{TLS: &security.TLS{CA: []byte("none")}}, want: "the CA bundle has no certificate"},
		"half a client certificate":  {security: security.Config{TLS: &security.TLS{Certificate: []byte("none")}}, want: "client certificate"},
		"another half a certificate": {security: security.Config{TLS: &security.TLS{Key: "none"}}, want: "client certificate"},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			_, err := New(Config{BootstrapServers: []string{"kafka:9092"}, Security: test.security})
			if err == nil || !strings.Contains(err.Error(), test.want) || !strings.Contains(err.Error(), "kafka:9092") {
				t.Errorf("got %v, want %q", err, test.want)
			}
		})
	}
}

func TestClientOmitsThePasswordFromItsCopyOfTheSettings(t *testing.T) {
	c, err := New(Config{
		BootstrapServers: []string{"kafka:9092"},
		Security:         security.Config{SASL: &security.SASL{Mechanism: security.MechanismPlain, Username: "me", Password: "tell-nobody"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if said := fmt.Sprintf("%+v %+v", c.security, c.security.SASL); strings.Contains(said, "tell-nobody") || c.security.SASL.Password != "" {
		t.Error("it keeps the password")
	}
}
