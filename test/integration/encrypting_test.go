package integration

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/security"
	"github.com/sluice-kafka/sluice/internal/kafka/transport"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

// encryptedPorts are the brokers that use TLS, with the client's current settings.
type encryptedPorts struct{ ports sync.Map }

func (*encryptedPorts) Check(context.Context, string) error { return nil }

func (e *encryptedPorts) Lookup(_ context.Context, host, port string) (transport.Host, error) {
	found := transport.Host{IP: host, Port: port}
	if settings, ok := e.ports.Load(port); ok {
		found.TLS = settings.(*security.TLS)
	}
	return found, nil
}

// encrypt has the client use TLS for brokers, with a new certificate.
func (e *encryptedPorts) encrypt(t *testing.T, ca *kafka.Authority, brokers ...string) {
	t.Helper()
	certificate, key, err := ca.Issue(kafka.Subject{Name: "operator"})
	if err != nil {
		t.Fatal(err)
	}
	for _, broker := range brokers {
		_, port, _ := net.SplitHostPort(broker)
		e.ports.Store(port, &security.TLS{CA: ca.CA(), Certificate: certificate, Key: security.Secret(key)})
	}
}

// TestAdminClientKeepsWorkingWhileBrokersSwitchToTLS has brokers move to TLS one after another on the same listener, and
// then replaces their certificates with their CA. The same client is used all the time.
func TestAdminClientKeepsWorkingWhileBrokersSwitchToTLS(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.TLS)
	t.Parallel()
	ca := authority(t, "first")
	protocols := func(ofNodes string) map[string]string {
		return map[string]string{"listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,NODES:" + ofNodes}
	}
	cluster := kafkatest.Start(t, kafka.Options{
		Brokers: 2, Authority: ca, Listeners: []kafka.Listener{{Name: "NODES", TLS: true, Mutual: true}}, Config: protocols("PLAINTEXT"),
	})
	at, hosts := cluster.At("NODES"), &encryptedPorts{}
	c, err := kafkaclient.New(kafkaclient.Config{BootstrapServers: at, Hosts: hosts, Timeout: kafkatest.Timeout})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	restart := func(id int32) {
		t.Helper()
		if err := errors.Join(cluster.StopNode(t.Context(), id), cluster.StartNode(t.Context(), id)); err != nil {
			t.Fatal(err)
		}
	}
	// answers requires that the client reaches each broker, and learns about the other broker from each.
	answers := func(when string) {
		t.Helper()
		kafkatest.Eventually(t, func(ctx context.Context) error {
			for id := range int32(2) {
				registration, err := c.DescribeCluster(ctx)
				if err == nil && len(registration.Brokers) != 2 {
					err = fmt.Errorf("the brokers are %v", registration.Brokers)
				}
				_, dirsErr := c.LogDirs(ctx, id)
				if err := errors.Join(err, dirsErr); err != nil {
					return fmt.Errorf("%s: %w", when, err)
				}
			}
			return nil
		})
	}
	answers("in the clear")
	if err := cluster.Configure(protocols("SSL")); err != nil {
		t.Fatal(err)
	}
	for id := range int32(2) {
		restart(id)
		hosts.encrypt(t, ca, at[id])
		answers(fmt.Sprintf("with TLS up to broker %d", id))
	}

	*ca = *authority(t, "second") // the cluster takes its certificates from there
	if err := cluster.Configure(nil); err != nil {
		t.Fatal(err)
	}
	restart(0)
	restart(1)
	if _, err := c.DescribeCluster(t.Context()); !errors.Is(err, kafkaclient.ErrTLS) || !strings.Contains(err.Error(), "CN=first") || !strings.Contains(err.Error(), "CN=second") {
		t.Errorf("with the old CA: %v", err)
	}
	hosts.encrypt(t, ca, at...)
	answers("with the new CA")
}
