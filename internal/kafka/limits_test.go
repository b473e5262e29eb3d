package kafka_test

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

// hostileBroker answers each Metadata request of version 7 with these bytes, and with the correlation ID of the request in
// place of bytes 4 to 7. It does not copy them, since its allocations count as the client's.
func hostileBroker(t *testing.T, metadata []byte) (port string) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go func() {
				defer func() { _ = conn.Close() }()
				for {
					var size [4]byte
					if _, err := io.ReadFull(conn, size[:]); err != nil {
						return
					}
					request := make([]byte, binary.BigEndian.Uint32(size[:]))
					if _, err := io.ReadFull(conn, request); err != nil {
						return
					}
					out := net.Buffers{metadata[:4], request[4:8], metadata[8:]}
					if binary.BigEndian.Uint16(request) == uint16(kmsg.ApiVersions) {
						// UNSUPPORTED_VERSION, with the versions in the form of version 0.
						body := slices.Concat(request[4:8], []byte{0, 35, 0, 0, 0, 2, 0, 18, 0, 0, 0, 0, 0, 3, 0, 0, 0, 7})
						if binary.BigEndian.Uint16(request[2:]) == 0 {
							body[5] = 0
						}
						out = net.Buffers{binary.BigEndian.AppendUint32(nil, uint32(len(body))), body}
					}
					if _, err := out.WriteTo(conn); err != nil {
						return
					}
				}
			}()
		}
	}()
	_, port, _ = net.SplitHostPort(listener.Addr().String())
	return port
}

// Whoever may create a Kafka resource runs its brokers, and shares the operator's memory
// with everybody else.
func TestResponseThatWouldExhaustTheOperatorsMemoryIsRefused(t *testing.T) {
	const brokers = 2_000_000
	for name, test := range map[string]struct {
		metadata func(correlation []byte) []byte
		want     string
	}{
		"a long answer": {func(id []byte) []byte {
			return append(binary.BigEndian.AppendUint32(nil, 90<<20), id...)
		}, "bytes, more than"},
		"many brokers": {func(id []byte) []byte {
			const size = 4 + 4 + 4 + 12*brokers
			out := append(binary.BigEndian.AppendUint32(make([]byte, 0, 4+size), size), id...)
			out = binary.BigEndian.AppendUint32(append(out, 0, 0, 0, 0), brokers)
			return out[:4+size]
		}, "more than 10000 brokers"},
	} {
		t.Run(name, func(t *testing.T) {
			port := hostileBroker(t, test.metadata(make([]byte, 4)))
			c, err := kafka.New(kafka.Config{
				BootstrapServers: []string{"own.invalid:" + port}, Timeout: patience, Hosts: hostMap{"own.invalid": "127.0.0.1"},
			})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(c.Close)
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			_, err = c.ClusterID(t.Context())
			runtime.ReadMemStats(&after)
			if !errors.Is(err, kafka.ErrUnusableResponse) || !strings.Contains(err.Error(), test.want) {
				t.Errorf("got %v, want an answer that is refused: %s", err, test.want)
			}
			if mib := (after.TotalAlloc - before.TotalAlloc) >> 20; mib > 10 {
				t.Errorf("%d MiB were allocated", mib)
			}
		})
	}
}

// countedHosts counts how often a host is looked up, which may cost a request to the API
// server.
type countedHosts struct {
	hostMap
	checks int
}

func (h *countedHosts) Check(ctx context.Context, host string) error {
	h.checks++
	return h.hostMap.Check(ctx, host)
}

func TestHostIsLookedUpOnlyOnceWhenManyBrokersAdvertiseIt(t *testing.T) {
	embedded := kafkatest.StartEmbedded(t, 1)
	crowd(embedded.Fake)
	_, port, _ := net.SplitHostPort(embedded.Bootstrap()[0])
	hosts := &countedHosts{hostMap: hostMap{"own.invalid": "127.0.0.1", "fd00::1": ""}}
	for i := range 16 {
		hosts.hostMap[spelling(i)] = ""
	}
	c, err := kafka.New(kafka.Config{BootstrapServers: []string{"own.invalid:" + port}, Timeout: patience, Hosts: hosts})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	if _, err := c.ClusterID(t.Context()); err != nil || hosts.checks != 1 {
		t.Errorf("%d hosts were looked up (%v), want one", hosts.checks, err)
	}
}

// spelling is one of the ways to write an IP address.
func spelling(i int) string { return fmt.Sprintf("fd00:%0*d::1", 1+i%4, 0) }

// crowd makes a fake cluster list many brokers at one IP address.
func crowd(fake *kfake.Cluster) {
	fake.ControlKey(int16(kmsg.Metadata), func(req kmsg.Request) (kmsg.Response, error, bool) {
		fake.KeepControl()
		resp := req.ResponseKind().(*kmsg.MetadataResponse)
		resp.ClusterID = kmsg.StringPtr("crowded")
		for i := range 1000 {
			b := kmsg.NewMetadataResponseBroker()
			b.NodeID, b.Host, b.Port = int32(i), spelling(i), 9092
			resp.Brokers = append(resp.Brokers, b)
		}
		return resp, nil, true
	})
}

func TestResponseWithTooManyReplicasForAPartitionIsRefused(t *testing.T) {
	embedded := kafkatest.StartEmbedded(t, 1)
	embedded.Fake.ControlKey(int16(kmsg.Metadata), func(req kmsg.Request) (kmsg.Response, error, bool) {
		embedded.Fake.KeepControl()
		resp := req.ResponseKind().(*kmsg.MetadataResponse)
		topic, partition := kmsg.NewMetadataResponseTopic(), kmsg.NewMetadataResponseTopicPartition()
		topic.Topic, partition.Replicas = kmsg.StringPtr("orders"), make([]int32, 100_000)
		topic.Partitions = append(topic.Partitions, partition)
		resp.Topics = append(resp.Topics, topic)
		return resp, nil, true
	})
	_, port, _ := net.SplitHostPort(embedded.Bootstrap()[0])
	c, err := kafka.New(kafka.Config{
		BootstrapServers: []string{"own.invalid:" + port}, Timeout: patience, Hosts: hostMap{"own.invalid": "127.0.0.1"},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	if _, err := c.DescribeTopics(t.Context(), []string{"orders"}); !errors.Is(err, kafka.ErrUnusableResponse) ||
		!strings.Contains(err.Error(), "100000 replicas") {
		t.Errorf("got %v", err)
	}
}
