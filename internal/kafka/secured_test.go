package kafka_test

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
	testkafka "github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

func newAuthority(t *testing.T, name string) *testkafka.Authority {
	t.Helper()
	authority, err := testkafka.NewAuthority(name)
	if err != nil {
		t.Fatal(err)
	}
	return authority
}

// encryption returns the TLS configuration of a server with a certificate for the given subject.
func encryption(t *testing.T, authority *testkafka.Authority, subject testkafka.Subject) *tls.Config {
	t.Helper()
	config, err := authority.Server(subject)
	if err != nil {
		t.Fatal(err)
	}
	return config
}

// newSecured returns a client and a counter of its requests.
func newSecured(t *testing.T, config kafka.Config) (*kafka.Client, *kafkatest.Calls) {
	t.Helper()
	seen := &kafkatest.Calls{}
	config.Observe = seen.Observe
	if config.Timeout == 0 {
		config.Timeout = patience
	}
	c, err := kafka.New(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c, seen
}

// secureBroker starts an embedded broker with TLS and SASL.
func secureBroker(t *testing.T, authority *testkafka.Authority, hosts ...string) *kfake.Cluster {
	t.Helper()
	fake, err := kfake.NewCluster(
		kfake.NumBrokers(1), kfake.TLS(encryption(t, authority, testkafka.Subject{Name: "broker", Hosts: hosts})), kfake.EnableSASL(),
		kfake.Superuser("PLAIN", "me", "password-of-plain"), kfake.Superuser("SCRAM-SHA-256", "me", "password-of-256"), kfake.Superuser("SCRAM-SHA-512", "me", "password-of-512"),
	)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(fake.Close)
	return fake
}

func TestEveryCallWorksWithTLSAndSASL(t *testing.T) {
	authority := newAuthority(t, "brokers")
	servers := secureBroker(t, authority, "127.0.0.1").ListenAddrs()
	for mechanism, password := range map[string]security.Secret{
		security.MechanismPlain: "password-of-plain", security.MechanismScramSHA256: "password-of-256", security.MechanismScramSHA512: "password-of-512",
	} {
		security := security.Config{
			TLS:  &security.TLS{CA: authority.CA()},
			SASL: &security.SASL{Mechanism: mechanism, Username: "me", Password: password},
		}
		for call, do := range calls {
			t.Run(mechanism+"/"+call, func(t *testing.T) {
				c, _ := newSecured(t, kafka.Config{BootstrapServers: servers, Security: security})
				if err := do(t.Context(), c); err != nil {
					t.Error(err)
				}
			})
		}
	}
}

func TestRefusedCredentialsFailEveryCallImmediately(t *testing.T) {
	authority := newAuthority(t, "brokers")
	fake := secureBroker(t, authority, "127.0.0.1")
	// By default, kfake would just close the connection, whereas Kafka sends an error (KIP-152).
	fake.ControlKey(int16(kmsg.SASLAuthenticate), func(req kmsg.Request) (kmsg.Response, error, bool) {
		fake.KeepControl()
		resp := req.ResponseKind().(*kmsg.SASLAuthenticateResponse)
		resp.ErrorCode, resp.ErrorMessage = kerr.SaslAuthenticationFailed.Code, kmsg.StringPtr("no such user")
		return resp, nil, true
	})
	servers := fake.ListenAddrs()
	security := security.Config{
		TLS:  &security.TLS{CA: authority.CA()},
		SASL: &security.SASL{Mechanism: security.MechanismPlain, Username: "me", Password: "guessed"},
	}
	for call, do := range every() {
		t.Run(call, func(t *testing.T) {
			t.Parallel()
			c, seen := newSecured(t, kafka.Config{BootstrapServers: servers, Security: security})
			err := do(t.Context(), c)
			if !errors.Is(err, kafka.ErrAuthentication) || errors.Is(err, kafka.ErrUnreachable) || errors.Is(err, kafka.ErrTimeout) {
				t.Fatalf("got %v", err)
			}
			if !kafka.IsRetriable(err) || !kafka.IsConnectionFailure(err) {
				t.Errorf("%v is taken for a verdict on what was asked", err)
			}
			for _, part := range []string{"PLAIN", `"me"`, "password", "no such user"} {
				if !strings.Contains(err.Error(), part) {
					t.Errorf("%v does not say %s", err, part)
				}
			}
			if strings.Contains(err.Error(), "guessed") {
				t.Errorf("%v has the password", err)
			}
			for api, n := range seen.Take() {
				if n > 1 {
					t.Errorf("%s was tried %d times", api, n)
				}
			}
		})
	}
}

func TestBrokerCertificateIsVerifiedAgainstTheBrokersHostName(t *testing.T) {
	authority := newAuthority(t, "brokers")
	_, port, err := net.SplitHostPort(secureBroker(t, authority, "broker.example.org", "127.0.0.1").ListenAddrs()[0])
	if err != nil {
		t.Fatal(err)
	}
	login := &security.SASL{Mechanism: security.MechanismPlain, Username: "me", Password: "password-of-plain"}
	hosts := hostMap{"broker.example.org": "127.0.0.1", "another.example.org": "127.0.0.1"}
	for name, want := range map[string]error{"broker.example.org": nil, "another.example.org": kafka.ErrTLS} {
		t.Run(name, func(t *testing.T) {
			c, _ := newSecured(t, kafka.Config{
				BootstrapServers: []string{net.JoinHostPort(name, port)}, Hosts: hosts,
				Security: security.Config{TLS: &security.TLS{CA: authority.CA()}, SASL: login},
			})
			if err := calls["DescribeTopics"](t.Context(), c); !errors.Is(err, want) || want != nil && !strings.Contains(err.Error(), "another.example.org") {
				t.Errorf("got %v, want %v", err, want)
			}
		})
	}
}

func TestFailedTLSHandshakeGivesAnErrorThatNamesTheServerAndTheCause(t *testing.T) {
	t.Parallel()
	authority := newAuthority(t, "brokers")
	loopback := []string{"127.0.0.1"}
	old := encryption(t, authority, testkafka.Subject{Name: "broker", Hosts: loopback})
	old.MinVersion, old.MaxVersion = tls.VersionTLS10, tls.VersionTLS11
	expired := encryption(t, authority, testkafka.Subject{Name: "broker", Hosts: loopback, NotAfter: time.Now().Add(-time.Hour)})
	handshake := func(config *tls.Config) func(net.Conn) {
		return func(conn net.Conn) {
			_ = tls.Server(conn, config).Handshake()
			_ = conn.Close()
		}
	}
	tests := map[string]struct {
		handle func(net.Conn)
		tls    security.TLS
		want   error
		says   string
		// timeout is set if the test waits for it.
		timeout time.Duration
	}{
		"a version that is too old": {handle: handshake(old), tls: security.TLS{CA: authority.CA()}, want: kafka.ErrTLS, says: "version"},
		"an expired certificate":    {handle: handshake(expired), tls: security.TLS{CA: authority.CA()}, want: kafka.ErrTLS, says: "expired"},
		"an expired certificate, names not compared": {
			handle: handshake(expired), tls: security.TLS{CA: authority.CA(), SkipHostName: true}, want: kafka.ErrTLS, says: "expired",
		},
		"the CA of somebody else, names not compared": {
			handle: handshake(encryption(t, newAuthority(t, "another"), testkafka.Subject{Name: "broker"})),
			tls:    security.TLS{CA: authority.CA(), SkipHostName: true}, want: kafka.ErrTLS, says: "CN=another",
		},
		"a server of something else": {
			handle: func(conn net.Conn) { _, _ = io.WriteString(conn, "HTTP/1.1 400 Bad Request\r\n\r\n"); _ = conn.Close() },
			want:   kafka.ErrTLS, says: "does not use TLS",
		},
		"a server that closes": {handle: func(conn net.Conn) { _ = conn.Close() }, want: kafka.ErrUnreachable, says: "in the TLS handshake"},
		"a server that says nothing": {
			handle: func(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) }, timeout: 12 * time.Second, want: kafka.ErrUnreachable, says: "handshake",
		},
	}
	run, wait := together(t)
	defer wait()
	for name, test := range tests {
		run(name, func(t *testing.T) {
			server := serve(t, test.handle)
			c, _ := newSecured(t, kafka.Config{BootstrapServers: []string{server}, Timeout: test.timeout, Security: security.Config{TLS: &test.tls}})
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			err := calls["DescribeTopics"](ctx, c)
			if !errors.Is(err, test.want) || !kafka.IsConnectionFailure(err) {
				t.Fatalf("got %v, want %v", err, test.want)
			}
			for _, part := range []string{test.says, server} {
				if !strings.Contains(err.Error(), part) {
					t.Errorf("%v does not say %q", err, part)
				}
			}
		})
	}
}

func TestPlaintextClientReportsThatTheServerUsesTLS(t *testing.T) {
	server := serve(t, func(conn net.Conn) {
		// A fatal alert, as Java sends it.
		_, _ = conn.Write([]byte{21, 3, 3, 0, 2, 2, 80})
		_ = conn.Close()
	})
	c, _ := newSecured(t, kafka.Config{BootstrapServers: []string{server}})
	if err := calls["DescribeTopics"](t.Context(), c); !errors.Is(err, kafka.ErrTLS) || !strings.Contains(err.Error(), server+" uses TLS") {
		t.Errorf("got %v", err)
	}
}
