package metadata_test

import (
	"errors"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/metadata"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

func TestControllersAreBlamedOnlyIfABrokerAnswersQuickly(t *testing.T) {
	const slow, frozen = 1500 * time.Millisecond, time.Hour
	// The cases mostly wait, so they all run at once, however many cores there are.
	var running sync.WaitGroup
	defer running.Wait()
	for name, tc := range map[string]struct {
		delays                 []time.Duration
		quorumLost, wantBlamed bool
	}{
		"slow brokers with a controller":     {delays: []time.Duration{slow, slow, slow}},
		"quick brokers without a controller": {delays: []time.Duration{0, 0, 0}, quorumLost: true, wantBlamed: true},
		"a majority of the nodes is frozen":  {delays: []time.Duration{0, frozen, frozen}, quorumLost: true, wantBlamed: true},
	} {
		running.Go(func() {
			t.Run(name, func(t *testing.T) {
				v, err := metadata.Read(t.Context(), connectToDelayedBrokers(t, tc.delays, tc.quorumLost))
				if err != nil {
					t.Fatal(err)
				}
				if errors.Is(v.Quorum.Err(), observed.ErrNoActiveController) != tc.wantBlamed || v.Partitions.Known() == tc.quorumLost {
					t.Errorf("quorum: %v; partitions: %v", v.Quorum.Err(), v.Partitions.Err())
				}
			})
		})
	}
}

// connectToDelayedBrokers starts a fake Kafka with one broker for each delay, and returns a client with the operator's timeout.
// If quorumLost is set, the brokers hold the requests that need the active controller, as real brokers do.
func connectToDelayedBrokers(t *testing.T, delays []time.Duration, quorumLost bool) *kafka.Client {
	t.Helper()
	started := 0
	fake, err := kfake.NewCluster(kfake.NumBrokers(len(delays)), kfake.ListenFn(func(network, address string) (net.Listener, error) {
		l, err := new(net.ListenConfig).Listen(t.Context(), network, address)
		started++
		return delayedListener{l, delays[started-1], t.Context().Done()}, err
	}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(fake.Close)
	fake.Control(func(req kmsg.Request) (kmsg.Response, error, bool) {
		fake.KeepControl()
		resp := req.ResponseKind()
		switch resp := resp.(type) {
		case *kmsg.ApiVersionsResponse:
			for _, k := range []kmsg.Key{kmsg.ApiVersions, kmsg.Metadata, kmsg.DescribeCluster, kmsg.DescribeQuorum, kmsg.ListPartitionReassignments} {
				resp.ApiKeys = append(resp.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: k.Int16(), MaxVersion: k.Request().MaxVersion()})
			}
			return resp, nil, true
		case *kmsg.DescribeQuorumResponse:
			resp.Topics = []kmsg.DescribeQuorumResponseTopic{{Partitions: []kmsg.DescribeQuorumResponseTopicPartition{{LeaderID: 9}}}}
		case *kmsg.ListPartitionReassignmentsResponse:
		default:
			return nil, nil, false
		}
		if quorumLost {
			return nil, nil, true // handled, but never answered
		}
		return resp, nil, true
	})
	c, err := kafka.New(kafka.Config{BootstrapServers: fake.ListenAddrs()[:1], Timeout: 10 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// delayedListener accepts connections that delay each response, until testEnded is closed.
type delayedListener struct {
	net.Listener
	delay     time.Duration
	testEnded <-chan struct{}
}

func (l delayedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return delayedConn{conn, l}, err
}

type delayedConn struct {
	net.Conn
	listener delayedListener
}

func (c delayedConn) Write(p []byte) (int, error) {
	select {
	case <-time.After(c.listener.delay):
	case <-c.listener.testEnded:
	}
	return c.Conn.Write(p)
}
