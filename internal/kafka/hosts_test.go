package kafka_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/transport"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

// hostMap maps hosts to IP addresses. An empty address means that the host's broker is not running.
type hostMap map[string]string

func (h hostMap) Check(_ context.Context, host string) error {
	if _, own := h[host]; !own {
		return fmt.Errorf("%w: not among those of the test", kafka.ErrForeignAddress)
	}
	return nil
}

func (h hostMap) Lookup(ctx context.Context, host, port string) (transport.Host, error) {
	if err := h.Check(ctx, host); err != nil {
		return transport.Host{}, err
	}
	if h[host] == "" {
		return transport.Host{}, errors.New("no broker runs there")
	}
	return transport.Host{IP: h[host], Port: port}, nil
}

func TestClientWithAHostAllowlistConnectsOnlyToAllowedHosts(t *testing.T) {
	t.Parallel()
	embedded := kafkatest.StartEmbedded(t, 1)
	_, port, _ := net.SplitHostPort(embedded.Bootstrap()[0])
	c, err := kafka.New(kafka.Config{
		BootstrapServers: []string{"pod.invalid:" + port}, Timeout: patience,
		Hosts: hostMap{"pod.invalid": "127.0.0.1", "127.0.0.1": "127.0.0.1", "down.invalid": ""},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	if _, err := c.DescribeCluster(t.Context()); err != nil {
		t.Error(err)
	}
	for host, foreign := range map[string]bool{"localhost": true, "down.invalid": false} {
		server := host + ":" + port
		c, err := kafka.New(kafka.Config{BootstrapServers: []string{server}, Timeout: patience, Hosts: hostMap{"down.invalid": ""}})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		_, err = c.DescribeCluster(t.Context())
		if !errors.Is(err, kafka.ErrUnreachable) || errors.Is(err, kafka.ErrForeignAddress) != foreign || !strings.Contains(err.Error(), server) {
			t.Errorf("%s: %v, want a foreign address: %v", server, err, foreign)
		}
	}
}

// A broker lists the addresses of all brokers in each Metadata response. The test is not parallel, because clients of other
// tests may still send requests to a port that this cluster has reused.
func TestBrokerCannotRedirectTheClientToAnotherKafkaCluster(t *testing.T) {
	victim := kafkatest.StartEmbedded(t, 1)
	var asked atomic.Int32
	victim.Fake.Control(func(kmsg.Request) (kmsg.Response, error, bool) {
		victim.Fake.KeepControl()
		asked.Add(1)
		return nil, nil, false
	})
	liar := kafkatest.StartEmbedded(t, 1)
	redirect(t, liar.Fake, victim.Bootstrap()[0])
	_, port, _ := net.SplitHostPort(liar.Bootstrap()[0])
	c, err := kafka.New(kafka.Config{
		BootstrapServers: []string{"liar.invalid:" + port}, Timeout: patience, Hosts: hostMap{"liar.invalid": "127.0.0.1"},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	if _, err := c.ClusterID(t.Context()); !errors.Is(err, kafka.ErrForeignAddress) || !strings.Contains(err.Error(), victim.Bootstrap()[0]) {
		t.Errorf("the cluster's ID: %v, want an error that names %s", err, victim.Bootstrap()[0])
	}
	if _, err := c.DescribeCluster(t.Context()); !errors.Is(err, kafka.ErrForeignAddress) || !strings.Contains(err.Error(), victim.Bootstrap()[0]) {
		t.Errorf("the cluster's brokers: %v, want an error that names %s", err, victim.Bootstrap()[0])
	}
	if _, err := c.DeleteTopics(t.Context(), []kafka.TopicDeletion{{Name: "orders"}}); !errors.Is(err, kafka.ErrForeignAddress) {
		t.Errorf("a deletion: %v", err)
	}
	var asking sync.WaitGroup
	for _, do := range every() {
		asking.Go(func() { _ = do(t.Context(), c) }) // the redirecting broker itself may answer
	}
	asking.Wait()
	if n := asked.Load(); n > 0 {
		t.Errorf("the other cluster was asked %d times", n)
	}
}

// redirect makes a fake cluster report another address for its only broker.
func redirect(t *testing.T, from *kfake.Cluster, to string) {
	t.Helper()
	host, port, _ := net.SplitHostPort(to)
	n, err := strconv.ParseInt(port, 10, 32)
	if err != nil {
		t.Fatal(err)
	}
	from.ControlKey(int16(kmsg.DescribeCluster), func(req kmsg.Request) (kmsg.Response, error, bool) {
		from.KeepControl()
		resp := req.ResponseKind().(*kmsg.DescribeClusterResponse)
		b := kmsg.NewDescribeClusterResponseBroker()
		b.Host, b.Port = host, int32(n)
		resp.Brokers = append(resp.Brokers, b)
		return resp, nil, true
	})
	from.ControlKey(int16(kmsg.Metadata), func(req kmsg.Request) (kmsg.Response, error, bool) {
		from.KeepControl()
		resp := req.ResponseKind().(*kmsg.MetadataResponse)
		resp.ClusterID = kmsg.StringPtr("liar")
		b := kmsg.NewMetadataResponseBroker()
		b.NodeID, b.Host, b.Port = 0, host, int32(n)
		resp.Brokers, resp.ControllerID = append(resp.Brokers, b), 0
		return resp, nil, true
	})
}
