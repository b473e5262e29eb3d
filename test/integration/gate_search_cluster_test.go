package integration

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

// This file damages a cluster and finds out its true state. It uses none of the product's code.

// nodeFault is what the search has done to a node.
type nodeFault string

const (
	nodeIntact nodeFault = ""
	nodeKilled nodeFault = "killed"
	nodeFrozen nodeFault = "frozen"
	nodeCutOff nodeFault = "cut off"
	// nodeStopping lasts only while the gate is asked.
	nodeStopping nodeFault = "told to stop"
)

const (
	// gateReader may describe everything, and gateStranger only the topics whose names begin with gateShown.
	gateReader, gateStranger = "reader", "stranger"
	gateShown                = "shown-"
	// gateSlow begins the names of the topics that can be throttled.
	gateSlow = gateShown + "slow-"
	// gateBrief begins the names of the topics that come and go while the gate is asked.
	gateBrief = gateShown + "brief-"
	// gateBatch is the size of a write, and of what a follower gets with one fetch.
	gateBatch = 4096
)

var gateBrokerConfig = map[string]string{
	"broker.session.timeout.ms":    "6000",
	"broker.heartbeat.interval.ms": "1500", // a graceful stop takes one or two of these
	"replica.lag.time.max.ms":      "6000",
	"controller.socket.timeout.ms": "5000",
	"auto.leader.rebalance.enable": "false",
	// One fetch exhausts a throttle of 1 B/s for longer than a cluster lives, so a throttled follower stays behind.
	"replica.fetch.max.bytes":               fmt.Sprint(gateBatch),
	"replication.quota.window.num":          "3",
	"replication.quota.window.size.seconds": "600",
}

// gateCluster is a real cluster with three controllers.
type gateCluster struct {
	*kafka.Cluster
	t *testing.T
	// nodes are the IDs of the brokers, and then those of the dedicated controllers.
	nodes []int32
	// brokers and controllers have a client for the listener of each node.
	brokers, controllers map[int32]*kgo.Client
	minISR               map[string]int
	faults               map[int32]nodeFault
	throttled            bool
	// replaced are the controllers that have lost their vote with their disk.
	replaced []int32
}

// gatePartition is a partition as the controllers have published it.
type gatePartition struct {
	topic         string
	topicID       [16]byte
	id, leader    int32
	replicas, isr []int32
}

func (p gatePartition) name() string { return fmt.Sprintf("%s-%d", p.topic, p.id) }

// gateState is the state of a cluster that has come to rest.
type gateState struct {
	// leader is the active controller, or -1.
	leader     int32
	faults     map[int32]nodeFault
	partitions []gatePartition
	// writable has the partitions that have acknowledged a write, by name.
	writable map[string]bool
}

func (s gateState) healthy() bool {
	return len(s.faults) == 0 && !slices.ContainsFunc(s.partitions, func(p gatePartition) bool { return len(p.isr) < len(p.replicas) })
}

func connectGateCluster(t *testing.T, options kafka.Options) *gateCluster {
	c := &gateCluster{Cluster: kafkatest.Start(t, options), t: t, minISR: map[string]int{}, faults: map[int32]nodeFault{}}
	c.brokers, c.controllers = c.connect(c.Brokers(), c.Bootstrap()), c.connect(c.ControllerIDs(), c.Controllers())
	c.nodes = slices.Compact(slices.Sorted(slices.Values(slices.Concat(c.Brokers(), c.ControllerIDs()))))
	return c
}

// startGateCluster replaces the disk of one controller if the quorum is dynamic.
func startGateCluster(t *testing.T, random *rand.Rand, combined, dynamic bool) *gateCluster {
	options := kafka.Options{
		Brokers: 4, Controllers: 3, Combined: combined, DynamicQuorum: dynamic, Proxied: true, Config: gateBrokerConfig, Authorize: true,
		Listeners: []kafka.Listener{{Name: "LOGIN", Mechanisms: []string{"PLAIN"}}},
		Users:     map[string]string{gateReader: commandPassword, gateStranger: commandPassword},
	}
	if combined {
		options.Brokers = 5
	}
	c := connectGateCluster(t, options)
	if dynamic {
		c.settle()
		c.replaced = []int32{pickOne(random, c.ControllerIDs())}
		c.must(c.ReplaceDisks(t.Context(), c.replaced[0]))
		c.must(c.AwaitNode(t.Context(), c.replaced[0]))
		c.settle()
	}

	type shape struct{ factor, minISR int }
	sturdy := []shape{{2, 1}, {3, 1}, {3, 2}, {3, 2}, {4, 2}, {4, 2}, {4, 3}}
	for _, topic := range []string{gateShown + "a", gateShown + "b", gateSlow + "a", gateSlow + "b"} {
		s := pickOne(random, sturdy)
		c.createTopic(random, topic, 1+random.IntN(2), s.factor, s.minISR)
	}
	s := pickOne(random, []shape{{1, 1}, {1, 2}, {2, 2}, {3, 2}})
	c.createTopic(random, "hidden", 1, s.factor, s.minISR)

	admin := kadm.NewClient(c.brokers[0])
	for _, acls := range []*kadm.ACLBuilder{
		kadm.NewACLs().Allow("User:"+gateReader, "User:"+gateStranger).Clusters().Operations(kadm.OpDescribe).ResourcePatternType(kadm.ACLPatternLiteral),
		kadm.NewACLs().Allow("User:"+gateReader).Topics("*").Operations(kadm.OpDescribe, kadm.OpDescribeConfigs).ResourcePatternType(kadm.ACLPatternLiteral),
		kadm.NewACLs().Allow("User:"+gateStranger).Topics(gateShown).Operations(kadm.OpDescribe, kadm.OpDescribeConfigs).ResourcePatternType(kadm.ACLPatternPrefixed),
	} {
		c.await("creating ACLs", func(ctx context.Context) error {
			created, err := admin.CreateACLs(ctx, acls.AllowHosts("*"))
			for _, acl := range created {
				err = errors.Join(err, acl.Err)
			}
			return err
		})
	}
	for _, id := range c.Brokers() {
		c.setConfig(kmsg.ConfigResourceTypeBroker, fmt.Sprint(id), "leader.replication.throttled.rate", "1")
	}
	// A new replica must have something to copy.
	c.probe(c.settle())
	return c
}

func pickOne[T any](random *rand.Rand, from []T) T { return from[random.IntN(len(from))] }

func inRandomOrder(random *rand.Rand, ids []int32) []int32 {
	ids = slices.Clone(ids)
	random.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
	return ids
}

func (c *gateCluster) connect(ids []int32, addresses []string) map[int32]*kgo.Client {
	clients := map[int32]*kgo.Client{}
	for i, id := range ids {
		client, err := kgo.NewClient(kgo.SeedBrokers(addresses[i]), kgo.RequestRetries(0), kgo.DisableClientMetrics())
		c.must(err)
		c.t.Cleanup(client.Close)
		clients[id] = client
	}
	return clients
}

func (c *gateCluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// await repeats an attempt until it succeeds.
func (c *gateCluster) await(what string, attempt func(context.Context) error) {
	c.t.Helper()
	if err := c.retryFor(3*time.Minute, attempt); err != nil {
		c.t.Fatalf("%s with the faults %v: %v", what, c.faults, err)
	}
}

func (c *gateCluster) retryFor(bound time.Duration, attempt func(context.Context) error) error {
	end := time.Now().Add(bound)
	for tick := time.Tick(250 * time.Millisecond); ; <-tick {
		ctx, cancel := context.WithTimeout(c.t.Context(), 10*time.Second)
		err := attempt(ctx)
		cancel()
		if err == nil || time.Now().After(end) {
			return err
		}
	}
}

func (c *gateCluster) intact(ids []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(id int32) bool { return c.faults[id] != nodeIntact })
}

// answers reports whether clients can talk to a node.
func (c *gateCluster) answers(id int32) bool {
	return c.faults[id] == nodeIntact || c.faults[id] == nodeCutOff
}

func (c *gateCluster) voters() []int32 {
	return slices.DeleteFunc(c.ControllerIDs(), func(id int32) bool { return slices.Contains(c.replaced, id) })
}

func (c *gateCluster) hasMajority() bool { return len(c.intact(c.voters())) >= 2 }

// anyBroker is a broker that can forward a request to the active controller.
func (c *gateCluster) anyBroker() *kgo.Broker {
	return c.brokers[c.intact(c.Brokers())[0]].SeedBrokers()[0]
}

func (c *gateCluster) createTopic(random *rand.Rand, topic string, partitions, factor, minISR int) {
	var assignment [][]int32
	for range partitions {
		assignment = append(assignment, inRandomOrder(random, c.Brokers())[:factor])
	}
	c.await("creating "+topic, func(ctx context.Context) error { return kafka.CreateAssigned(ctx, c.Bootstrap(), topic, assignment) })
	c.setConfig(kmsg.ConfigResourceTypeTopic, topic, "min.insync.replicas", fmt.Sprint(minISR))
	c.minISR[topic] = minISR
}

// setConfig deletes the config if the value is empty.
func (c *gateCluster) setConfig(kind kmsg.ConfigResourceType, resource, name, value string) {
	config := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Value: &value}
	if value == "" {
		config.Op = kmsg.IncrementalAlterConfigOpDelete
	}
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	req.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: kind, ResourceName: resource, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{config}}}
	var via kmsg.Requestor = c.anyBroker()
	if kind == kmsg.ConfigResourceTypeBroker {
		via = c.brokers[0] // routes the request to the broker that it names
	}
	c.await("setting "+name, func(ctx context.Context) error {
		resp, err := req.RequestWith(ctx, via)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(resp.Resources[0].ErrorCode)
	})
}

// throttle keeps the replicas of the slow topics from catching up once they are out of the ISR, or lets them.
func (c *gateCluster) throttle(on bool) {
	if c.throttled == on {
		return
	}
	c.throttled = on
	replicas := ""
	if on {
		replicas = "*"
	}
	for _, topic := range []string{gateSlow + "a", gateSlow + "b"} {
		c.setConfig(kmsg.ConfigResourceTypeTopic, topic, "leader.replication.throttled.replicas", replicas)
	}
}

func (c *gateCluster) reassign(p gatePartition, replicas []int32) {
	req := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	req.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{
		Topic: p.topic, Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Partition: p.id, Replicas: replicas}},
	}}
	c.await("reassigning "+p.name(), func(ctx context.Context) error {
		resp, err := req.RequestWith(ctx, c.anyBroker())
		if err != nil {
			return err
		}
		if err := kerr.ErrorForCode(resp.ErrorCode); err != nil {
			return err
		}
		return kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
	})
}

// damage applies a fault to an intact node, or kills a node in any state.
func (c *gateCluster) damage(id int32, fault nodeFault) {
	switch c.faults[id] = fault; fault {
	case nodeKilled:
		c.must(errors.Join(c.KillNode(id), c.CutOff(id, false)))
	case nodeFrozen:
		c.must(c.Freeze(id, true))
	case nodeCutOff:
		c.must(c.CutOff(id, true))
	case nodeStopping:
		c.beginStop(id)
	}
}

func (c *gateCluster) repair(id int32) {
	switch c.faults[id] {
	case nodeKilled:
		c.must(c.LaunchNode(id))
	case nodeFrozen:
		c.must(c.Freeze(id, false))
	case nodeCutOff:
		c.must(c.CutOff(id, false))
	}
	delete(c.faults, id)
}

// settle waits until Kafka has reacted to all faults and repairs.
func (c *gateCluster) settle() gateState {
	c.t.Helper()
	since := time.Now()
	s := gateState{faults: maps.Clone(c.faults)}
	c.await("waiting for the cluster to settle", func(ctx context.Context) (err error) {
		if s.leader, err = c.settledLeader(ctx, since); err != nil {
			return err
		}
		s.partitions, err = c.settledPartitions(ctx, s.leader >= 0)
		return err
	})
	return s
}

func quorumRequest() *kmsg.DescribeQuorumRequest {
	req := kmsg.NewPtrDescribeQuorumRequest()
	req.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
	return req
}

// settledLeader asks the controllers themselves. With a majority, it requires a leader from which every intact node has
// fetched all metadata since the given time. Without a majority, it requires that no controller claims to lead.
func (c *gateCluster) settledLeader(ctx context.Context, since time.Time) (int32, error) {
	req := quorumRequest()
	claims := map[int32]kmsg.DescribeQuorumResponseTopicPartition{}
	for id, client := range c.controllers {
		if !c.answers(id) {
			continue
		}
		resp, err := req.RequestWith(ctx, client.SeedBrokers()[0])
		if err == nil {
			err = kerr.ErrorForCode(resp.ErrorCode)
		}
		if err != nil {
			return -1, fmt.Errorf("controller %d: %w", id, err)
		}
		if p := resp.Topics[0].Partitions[0]; p.ErrorCode == 0 && p.LeaderID == id {
			claims[id] = p
		}
	}
	leaders := slices.Collect(maps.Keys(claims))
	if len(leaders) == 0 && !c.hasMajority() {
		return -1, nil
	}
	if len(leaders) != 1 || !c.hasMajority() || c.faults[leaders[0]] != nodeIntact {
		return -1, fmt.Errorf("the controllers that claim to lead are %v", leaders)
	}
	replicas := slices.Concat(claims[leaders[0]].CurrentVoters, claims[leaders[0]].Observers)
	for _, id := range c.intact(c.nodes) {
		if !slices.ContainsFunc(replicas, func(r kmsg.DescribeQuorumResponseTopicPartitionReplicaState) bool {
			return r.ReplicaID == id && r.LastCaughtUpTimestamp > since.UnixMilli()
		}) {
			return -1, fmt.Errorf("node %d has not caught up with controller %d", id, leaders[0])
		}
	}
	return leaders[0], nil
}

// settledPartitions requires that all intact brokers agree. While a controller leads, it also requires that exactly the
// damaged brokers are fenced, and that every replica that can be in the ISR is in it.
func (c *gateCluster) settledPartitions(ctx context.Context, led bool) (agreed []gatePartition, err error) {
	intact := c.intact(c.Brokers())
	for _, id := range intact {
		unfenced, partitions, err := c.metadata(ctx, id)
		switch {
		case err != nil:
			return nil, fmt.Errorf("broker %d: %w", id, err)
		case !led:
			return partitions, nil
		case !slices.Equal(unfenced, intact):
			return nil, fmt.Errorf("broker %d lists the brokers %v", id, unfenced)
		case agreed != nil && fmt.Sprint(agreed) != fmt.Sprint(partitions):
			return nil, fmt.Errorf("broker %d shows other partitions than broker %d", id, intact[0])
		}
		agreed = partitions
	}
	for _, p := range agreed {
		able := c.intact(p.replicas)
		mayLag := c.throttled && strings.HasPrefix(p.topic, gateSlow)
		if p.leader < 0 && len(able) == len(p.replicas) || p.leader >= 0 && !mayLag && len(p.isr) != len(able) {
			return nil, fmt.Errorf("%s has the leader %d and the ISR %v of %v", p.name(), p.leader, p.isr, p.replicas)
		}
	}
	return agreed, nil
}

func (c *gateCluster) metadata(ctx context.Context, broker int32) (unfenced []int32, partitions []gatePartition, err error) {
	resp, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, c.brokers[broker].SeedBrokers()[0])
	if err != nil {
		return nil, nil, err
	}
	// This also waits until the short-lived topics are gone.
	if len(resp.Topics) != len(c.minISR) {
		return nil, nil, fmt.Errorf("it lists %d of %d topics", len(resp.Topics), len(c.minISR))
	}
	for _, b := range resp.Brokers {
		unfenced = append(unfenced, b.NodeID)
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			partitions = append(partitions, gatePartition{topic: *t.Topic, topicID: t.TopicID, id: p.Partition, leader: p.Leader, replicas: p.Replicas, isr: p.ISR})
		}
	}
	slices.Sort(unfenced)
	slices.SortFunc(partitions, func(a, b gatePartition) int { return strings.Compare(a.name(), b.name()) })
	return unfenced, partitions, nil
}

// probe writes to every partition with acks=all, and adds the result to the state.
func (c *gateCluster) probe(s gateState) gateState {
	c.t.Helper()
	// While a controller leads, a leader either takes a write or refuses it in the end. Otherwise, it can wait for
	// a dead follower forever.
	bound := time.Minute
	if s.leader < 0 {
		bound = 4 * time.Second
	}
	accepted, failures := make([]bool, len(s.partitions)), make([]error, len(s.partitions))
	var writes sync.WaitGroup
	for i, p := range s.partitions {
		if p.leader >= 0 && c.answers(p.leader) {
			writes.Go(func() { accepted[i], failures[i] = c.accepts(p, bound) })
		}
	}
	writes.Wait()
	if err := errors.Join(failures...); err != nil && s.leader >= 0 {
		c.t.Fatalf("writes were neither taken nor refused: %v\n%s", err, c.describe(s))
	}
	s.writable = map[string]bool{}
	for i, p := range s.partitions {
		s.writable[p.name()] = accepted[i]
	}
	return s
}

// accepts writes several batches, so that a replica that misses them needs more than the one fetch that a throttle allows.
func (c *gateCluster) accepts(p gatePartition, bound time.Duration) (accepted bool, err error) {
	// A broker answers the requests of a connection in order, so a write that waits would delay those of other partitions.
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Bootstrap()[p.leader]), kgo.ProduceRequestTimeout(2*time.Second), kgo.DisableClientMetrics())
	if err != nil {
		return false, err
	}
	defer client.Close()
	const batches = 4
	written := 0
	err = c.retryFor(bound, func(ctx context.Context) error {
		for ; written < batches; written++ {
			if err := writeGateBatch(ctx, client.SeedBrokers()[0], p); errors.Is(err, kerr.NotEnoughReplicas) {
				return nil
			} else if err != nil {
				return fmt.Errorf("%s: %w", p.name(), err)
			}
		}
		return nil
	})
	return written > 0, err
}

// writeGateBatch returns the leader's own answer, which a producer would hide behind its retries.
func writeGateBatch(ctx context.Context, leader *kgo.Broker, p gatePartition) error {
	record := kmsg.Record{Value: make([]byte, gateBatch)}
	record.Length = int32(len(record.AppendTo(nil)) - 1)
	now := time.Now().UnixMilli()
	batch := kmsg.RecordBatch{
		PartitionLeaderEpoch: -1, Magic: 2, FirstTimestamp: now, MaxTimestamp: now, ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1,
		NumRecords: 1, Records: record.AppendTo(nil),
	}
	const afterLength, afterCRC = 12, 21
	encoded := batch.AppendTo(nil)
	batch.Length = int32(len(encoded) - afterLength)
	batch.CRC = int32(crc32.Checksum(encoded[afterCRC:], crc32.MakeTable(crc32.Castagnoli)))
	req := kmsg.NewPtrProduceRequest()
	req.Acks, req.TimeoutMillis = -1, 2000
	req.Topics = []kmsg.ProduceRequestTopic{{
		Topic: p.topic, TopicID: p.topicID, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: p.id, Records: batch.AppendTo(nil)}},
	}}
	resp, err := req.RequestWith(ctx, leader)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
}

func (c *gateCluster) describe(s gateState) string {
	var text strings.Builder
	fmt.Fprintf(&text, "controllers %v, active %d, faults %v", c.ControllerIDs(), s.leader, s.faults)
	for _, p := range s.partitions {
		fmt.Fprintf(&text, "\n  %s: replicas %v, ISR %v, minimum %d, leader %d, writable %t",
			p.name(), p.replicas, p.isr, c.minISR[p.topic], p.leader, s.writable[p.name()])
	}
	return text.String()
}
