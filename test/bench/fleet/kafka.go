package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// The brokers have the IDs from 0, and the controllers those from firstController.
	brokers, controllers, firstController = 4, 3, 100
	replicationFactor                     = 3
	brokerPort                            = 9092
	// copyTime is how long every reassignment takes.
	copyTime = 2 * time.Second
	// maxRequestBytes is the default of Kafka's socket.request.max.bytes.
	maxRequestBytes = 100 << 20
)

// fakeKafka is a cluster that answers the admin requests of the operator over Kafka's protocol. It stores no records, so that
// hundreds of them leave the CPU to the operator. Unlike kfake, it has a controller quorum and carries out reassignments.
type fakeKafka struct {
	id, namespace string
	listeners     []net.Listener
	// hangs makes the brokers accept connections and read requests, but answer none.
	hangs           atomic.Bool
	openConnections atomic.Int64

	mu     sync.Mutex
	topics []*topic
	byName map[string]*topic
	// configs has the dynamic configs of topics and brokers.
	configs map[configResource]map[string]string
	// moving has the partitions that are being reassigned.
	moving map[*partition]reassignment
	// checks has the times at which broker 0 was asked for its log directories. Unless replicas are being moved or traffic is
	// measured, only a health check does that, once, after it has read the partitions.
	checks []time.Time
}

type topic struct {
	name       string
	id         [16]byte
	partitions []*partition
}

// partition is led by its first replica, and all replicas are in sync, unless it is offline.
type partition struct {
	topic     string
	id        int32
	replicas  []int32
	isOffline bool
}

type reassignment struct {
	target []int32
	endsAt time.Time
}

type configResource struct {
	kind kmsg.ConfigResourceType
	name string
}

// startKafka starts a cluster without topics, whose brokers listen at the given IP addresses.
func startKafka(id, namespace string, ips []string) (*fakeKafka, error) {
	k := &fakeKafka{id: id, namespace: namespace, moving: map[*partition]reassignment{}}
	k.setTopics(0, 0)
	for broker, ip := range ips {
		l, err := net.Listen("tcp", net.JoinHostPort(ip, strconv.Itoa(brokerPort)))
		if err != nil {
			return nil, errors.Join(err, k.close())
		}
		k.listeners = append(k.listeners, l)
		go k.accept(l, int32(broker))
	}
	return k, nil
}

func (k *fakeKafka) close() (err error) {
	for _, l := range k.listeners {
		err = errors.Join(err, l.Close())
	}
	return err
}

func (k *fakeKafka) accept(l net.Listener, broker int32) {
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		go func() {
			k.openConnections.Add(1)
			defer k.openConnections.Add(-1)
			defer func() { _ = conn.Close() }()
			for k.serveRequest(conn, broker) == nil {
				continue
			}
		}()
	}
}

// serveRequest reads one request, and answers it unless the cluster hangs.
func (k *fakeKafka) serveRequest(conn net.Conn, broker int32) error {
	var size uint32
	if err := binary.Read(conn, binary.BigEndian, &size); err != nil {
		return err
	}
	if size > maxRequestBytes {
		return fmt.Errorf("a request has %d bytes", size)
	}
	r := kbin.Reader{Src: make([]byte, size)}
	if _, err := io.ReadFull(conn, r.Src); err != nil || k.hangs.Load() {
		return err
	}
	key, version, correlationID := r.Int16(), r.Int16(), r.Int32()
	if !slices.Contains(supportedRequests, kmsg.Key(key)) {
		return fmt.Errorf("%s is not supported", kmsg.NameForKey(key))
	}
	req := kmsg.RequestForKey(key)
	req.SetVersion(version)
	r.NullableString() // the client ID
	if req.IsFlexible() {
		kmsg.SkipTags(&r)
	}
	if err := req.ReadFrom(r.Src); err != nil {
		return err
	}
	resp := k.answer(req, broker)
	resp.SetVersion(version)
	out := kbin.AppendInt32(make([]byte, 4), correlationID)
	// The header of an ApiVersions response never has tagged fields (KIP-511).
	if resp.IsFlexible() && kmsg.Key(key) != kmsg.ApiVersions {
		out = append(out, 0)
	}
	out = resp.AppendTo(out)
	binary.BigEndian.PutUint32(out, uint32(len(out)-4))
	_, err := conn.Write(out)
	return err
}

func topicName(n int) string { return fmt.Sprintf("orders-%d", n) }

// setTopics replaces all topics by evenly spread ones, which have the configs that the KafkaTopics ask for.
func (k *fakeKafka) setTopics(count, partitionsEach int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.topics, k.byName, k.configs = nil, map[string]*topic{}, map[configResource]map[string]string{}
	for n := range count {
		t := &topic{name: topicName(n)}
		binary.BigEndian.PutUint64(t.id[:], uint64(n+1))
		for id := range partitionsEach {
			p := &partition{topic: t.name, id: int32(id)}
			for replica := range replicationFactor {
				p.replicas = append(p.replicas, int32((n*partitionsEach+id+replica)%brokers))
			}
			t.partitions = append(t.partitions, p)
		}
		k.topics = append(k.topics, t)
		k.byName[t.name] = t
		k.configs[configResource{kmsg.ConfigResourceTypeTopic, t.name}] = map[string]string{"retention.ms": retention}
	}
}

// setOffline takes the leader of one partition away, or gives it back.
func (k *fakeKafka) setOffline(isOffline bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.topics[0].partitions[0].isOffline = isOffline
}

// checksSince returns the times of the health checks after a moment.
func (k *fakeKafka) checksSince(moment time.Time) []time.Time {
	k.mu.Lock()
	defer k.mu.Unlock()
	first, _ := slices.BinarySearchFunc(k.checks, moment, time.Time.Compare)
	return slices.Clone(k.checks[first:])
}

func (k *fakeKafka) isEmpty(broker int32) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.endReassignments()
	return !slices.ContainsFunc(k.topics, func(t *topic) bool {
		return slices.ContainsFunc(t.partitions, func(p *partition) bool { return slices.Contains(k.allReplicas(p), broker) })
	})
}

func (k *fakeKafka) endReassignments() {
	for p, r := range k.moving {
		if time.Now().After(r.endsAt) {
			p.replicas = r.target
			delete(k.moving, p)
		}
	}
}

// allReplicas returns the replicas as Kafka lists them: during a reassignment, the target and then the replicas that leave.
func (k *fakeKafka) allReplicas(p *partition) []int32 {
	if r, isMoving := k.moving[p]; isMoving {
		return slices.Concat(r.target, except(p.replicas, r.target))
	}
	return p.replicas
}

func except(all, unwanted []int32) (rest []int32) {
	for _, id := range all {
		if !slices.Contains(unwanted, id) {
			rest = append(rest, id)
		}
	}
	return rest
}
