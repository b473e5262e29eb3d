package kafka_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

// withOAuth returns a client of a broker that lets the judge function accept or refuse each authentication. Its tokens are
// token-1, token-2 and so on, followed by the audience.
func withOAuth(t *testing.T, o security.OAuth, judge func(sent string, answer *kmsg.SASLAuthenticateResponse)) *kafka.Client {
	t.Helper()
	var issued atomic.Int64
	endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = fmt.Fprintf(w, `{"access_token":"token-%d%s","expires_in":3600}`, issued.Add(1), r.FormValue("audience"))
	}))
	t.Cleanup(endpoint.Close)
	embedded := kafkatest.StartEmbedded(t, 1)
	embedded.Fake.ControlKey(kmsg.SASLHandshake.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		embedded.Fake.KeepControl()
		return r.ResponseKind(), nil, true
	})
	embedded.Fake.ControlKey(kmsg.SASLAuthenticate.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		embedded.Fake.KeepControl()
		answer := r.ResponseKind().(*kmsg.SASLAuthenticateResponse)
		judge(string(r.(*kmsg.SASLAuthenticateRequest).SASLAuthBytes), answer)
		return answer, nil, true
	})
	o.TokenURL, o.ClientID, o.ClientSecret = endpoint.URL+"/token", "sluice", "made-up"
	c, _ := newSecured(t, kafka.Config{
		BootstrapServers: embedded.Bootstrap(),
		Security:         security.Config{SASL: &security.SASL{Mechanism: security.MechanismOAuthBearer, OAuth: &o}},
	})
	return c
}

func TestOAuthTokenThatABrokerRefusesIsReplacedForTheNextCall(t *testing.T) {
	for name, challenges := range map[string]bool{"at once, as by Redpanda": false, "after a challenge, as by Kafka's own validator": true} {
		t.Run(name, func(t *testing.T) {
			c := withOAuth(t, security.OAuth{}, func(sent string, answer *kmsg.SASLAuthenticateResponse) {
				switch revoked := strings.Contains(sent, "token-1\x01"); {
				case revoked && challenges:
					answer.SASLAuthBytes = []byte(`{"status":"invalid_token"}`)
				case revoked, sent == "\x01":
					answer.ErrorCode = kerr.SaslAuthenticationFailed.Code
				}
			})
			if _, err := c.DescribeTopics(t.Context(), []string{"t"}); !errors.Is(err, kafka.ErrAuthentication) {
				t.Fatalf("with the revoked token: %v", err)
			}
			if _, err := c.DescribeTopics(t.Context(), []string{"t"}); err != nil {
				t.Errorf("after that: %v", err)
			}
		})
	}
}

func TestOAuthSendsTheAudienceAndTheSASLExtensions(t *testing.T) {
	var got atomic.Value
	o := security.OAuth{Audience: "-for-kafka", Extensions: map[string]string{"logicalCluster": "lkc-1", "identityPoolId": "pool-1"}}
	c := withOAuth(t, o, func(sent string, _ *kmsg.SASLAuthenticateResponse) { got.Store(sent) })
	if _, err := c.DescribeTopics(t.Context(), []string{"t"}); err != nil {
		t.Fatal(err)
	}
	if want := "n,,\x01auth=Bearer token-1-for-kafka\x01identityPoolId=pool-1\x01logicalCluster=lkc-1\x01\x01"; got.Load() != want {
		t.Errorf("sent %q, want %q", got.Load(), want)
	}
}
