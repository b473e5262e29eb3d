package transport

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

func TestAWSKeysComeFromTheSettingsOrTheEnvironment(t *testing.T) {
	const broker = "b-1.demo.abcdef.c2.kafka.eu-west-1.amazonaws.com:9098"
	environment := map[string]string{"AWS_ACCESS_KEY_ID": "KEY-OF-ENV", "AWS_SECRET_ACCESS_KEY": "tell-nobody", "AWS_SESSION_TOKEN": "session"}
	tests := map[string]struct {
		given       security.SASL
		environment map[string]string
		wantKey     string
		wantSession string
		wantErr     bool
	}{
		"given":                {given: security.SASL{Username: "KEY-GIVEN", Password: "tell-nobody"}, environment: environment, wantKey: "KEY-GIVEN/"},
		"from the environment": {environment: environment, wantKey: "KEY-OF-ENV/", wantSession: "session"},
		"none":                 {wantErr: true},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			withoutAWS(t)
			for name := range environment {
				t.Setenv(name, test.environment[name])
			}
			test.given.Mechanism = security.MechanismAWSMSKIAM
			mechanism, err := NewMechanism(test.given, time.Second)
			if err != nil {
				t.Fatal(err)
			}
			_, first, err := mechanism.Authenticate(t.Context(), broker)
			if test.wantErr {
				if !errors.Is(err, ErrAuthentication) || !strings.Contains(err.Error(), "AWS_ACCESS_KEY_ID") {
					t.Errorf("got %v", err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			var sent map[string]string
			if err := json.Unmarshal(first, &sent); err != nil {
				t.Fatal(err)
			}
			if !strings.HasPrefix(sent["x-amz-credential"], test.wantKey) || !strings.Contains(sent["x-amz-credential"], "/eu-west-1/") || sent["x-amz-security-token"] != test.wantSession {
				t.Errorf("sent %v", sent)
			}
			if strings.Contains(string(first), "tell-nobody") {
				t.Error("the secret key itself was sent")
			}
		})
	}
}

func TestMSKAuthenticationFailsIfTheBrokerHostNameHasNoAWSRegion(t *testing.T) {
	t.Setenv("AWS_REGION", "")
	t.Setenv("AWS_DEFAULT_REGION", "")
	mechanism, err := NewMechanism(security.SASL{Mechanism: security.MechanismAWSMSKIAM, Username: "KEY", Password: "tell-nobody"}, time.Second)
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := mechanism.Authenticate(t.Context(), "kafka.example.org:9098"); !errors.Is(err, ErrAuthentication) || strings.Contains(err.Error(), "tell-nobody") {
		t.Errorf("got %v", err)
	}
}
