// Package simulated is a Kafka cluster on an injected clock. It moves replicas as a real
// one does: copies come from the partition's leader over a network of limited bandwidth,
// throttles hold them back, disks fill up, brokers die and come back. It implements what
// the packages proposal, executor and traffic ask of Kafka.
//
// Facts about Kafka are from the sources of 4.3.2: ReplicationControlManager,
// PartitionChangeBuilder and PartitionReassignmentReplicas for the controller,
// ReplicaManager and ReplicationQuotaManager for the brokers.
package simulated

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	testingclock "k8s.io/utils/clock/testing"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

const (
	// session is broker.session.timeout.ms: a broker that died is fenced after it.
	session = 9 * time.Second
	// maxLag is replica.lag.time.max.ms: a replica that is behind for longer leaves the ISR.
	maxLag = 30 * time.Second
	// deletionDelay is file.delete.delay.ms: deleted replicas stay on the disk for this long.
	deletionDelay = time.Minute
	// moment is how long a broker takes to delete a replica after it has learned of the removal.
	moment = 100 * time.Millisecond
	// tick is the longest simulation step. Bandwidth is divided among the copies once per step.
	tick = time.Second
)

// Options of a Cluster.
type Options struct {
	Brokers []Broker
	// Release of Kafka; 4.3 if zero.
	Release Release
	// Voters are the brokers that are also controllers. Without any, the cluster has one controller that never fails.
	Voters []int32
	// Behind is by how much the brokers' metadata is behind the controller's.
	Behind time.Duration
	// AcceptsCordoned makes the controller accept reassignments that name cordoned brokers, as Kafka did before 4.3.2.
	AcceptsCordoned bool
	// WaitsForAllReplicas ends a reassignment only when all replicas that stay are in sync, as Kafka
	// did before 4.3.
	WaitsForAllReplicas bool
	// WithoutELR turns eligible leader replicas (KIP-966) off, as in a cluster that was created before Kafka 4.1. The last
	// in-sync replica then stays in the ISR when it dies.
	WithoutELR bool
	// RetentionCheck is log.retention.check.interval.ms: logs grow for so long, and then drop to their
	// limit. If it is zero, they stay at the limit.
	RetentionCheck time.Duration
	// Topics has the initial config of every topic.
	Topics TopicConfig
	// BrokerConfig is only shown, and has no effect.
	BrokerConfig map[string]string
}

// Cluster is a simulated Kafka cluster. Time passes in it as the clock is stepped. It may
// be used by several goroutines.
type Cluster struct {
	mu    sync.Mutex
	clock *testingclock.FakeClock
	opts  Options
	// at is the time up to which the cluster has been simulated.
	at, began time.Time
	brokers   []*broker // sorted by ID
	topics    map[string]*topic
	created   uint64
	// hidden are the names of topics on which the user has no permission.
	hidden map[string]bool
	groups map[string]*group
	// demoted has the brokers that are marked as demoted.
	demoted []int32
	// active partitions may change by themselves; moving ones are being reassigned.
	active, moving []*partition
	// copied are the bytes that went from broker to broker.
	copied int64
	// within are replicas that move between log directories.
	within []*replica
	flows  []flow
	// views starts with the metadata view that most brokers share, followed by the views of single brokers.
	views  []*view
	damage Damage
	calls
}

type topic struct {
	name, id   string
	partitions []*partition
	deleted    bool
	config     TopicConfig
	throttled  throttled
	// refusal is the error for each change of the topic's throttled replica lists.
	refusal error
}

// New makes a cluster of these brokers without topics.
func New(clock *testingclock.FakeClock, opts Options) *Cluster {
	if opts.Release != Kafka4 {
		opts.WaitsForAllReplicas, opts.WithoutELR = true, true
	}
	c := &Cluster{clock: clock, opts: opts, at: clock.Now(), topics: map[string]*topic{}, hidden: map[string]bool{}}
	c.began, c.views = c.at, []*view{newView(opts.Behind)}
	c.counts, c.groups = map[string]int{}, map[string]*group{}
	for _, b := range opts.Brokers {
		c.add(b)
	}
	return c
}

// NewOnOwnClock is New for a test that only lets time pass with Step.
func NewOnOwnClock(opts Options) *Cluster {
	return New(testingclock.NewFakeClock(time.Unix(1e9, 0)), opts)
}

// Step advances the clock, and copies the bytes that are due in that time.
func (c *Cluster) Step(d time.Duration) {
	c.clock.Step(d)
	c.lock()
	c.mu.Unlock()
}

// lock also lets the cluster catch up with the clock.
func (c *Cluster) lock() {
	c.mu.Lock()
	for now := c.clock.Now(); c.at.Before(now); {
		d := now.Sub(c.at)
		if c.busy() {
			d = min(d, tick)
		}
		c.at = c.at.Add(d)
		c.fence()
		c.copy(d)
		c.copyWithin(d)
	}
}

func (c *Cluster) busy() bool {
	return len(c.active)+len(c.within) > 0 || slices.ContainsFunc(c.brokers, func(b *broker) bool { return b.isSilent() && !b.fenced })
}

// Create creates a topic with these replicas, all in sync. bytes has the size of one replica of each partition, and its last
// value also applies to all remaining partitions.
func (c *Cluster) Create(name string, replicas [][]int32, bytes ...int64) {
	c.lock()
	defer c.mu.Unlock()
	if c.topics[name] != nil {
		panic(fmt.Sprintf("topic %s exists", name))
	}
	c.created++
	t := &topic{name: name, id: topicID(c.created), config: c.opts.Topics}
	c.topics[name] = t
	for i, list := range replicas {
		p := &partition{topic: t, id: int32(i), leader: list[0], replicas: slices.Clone(list), inSync: slices.Clone(list)}
		t.partitions = append(t.partitions, p)
		c.createReplicas(p)
		if len(bytes) > 0 {
			for _, r := range p.held {
				r.grow(bytes[min(i, len(bytes)-1)])
			}
		}
		p.acknowledged = p.longest()
		if limit := t.config.RetentionBytes; limit > 0 && p.acknowledged > limit {
			c.activate(p)
		}
		c.changed(p)
	}
}

func topicID(n uint64) string {
	var id [16]byte
	binary.BigEndian.PutUint64(id[8:], n)
	return base64.RawURLEncoding.EncodeToString(id[:])
}

// Delete deletes a topic. A topic with the same name can be created immediately.
func (c *Cluster) Delete(name string) {
	c.lock()
	defer c.mu.Unlock()
	t := c.topics[name]
	delete(c.topics, name)
	t.deleted = true
	for _, p := range t.partitions {
		for _, r := range slices.Clone(p.held) {
			if r.broker.acts() { // else it does so later
				c.deleteReplica(r)
			}
		}
		p.replicas, p.inSync, p.adding, p.removing, p.leader = nil, nil, nil, nil, noLeader
		c.changed(p)
	}
}

// Write has producers write to a partition from now on, in bytes a second.
func (c *Cluster) Write(name string, id int32, rate int64) {
	c.lock()
	defer c.mu.Unlock()
	p := c.topics[name].partitions[id]
	p.written = rate
	c.activate(p)
}

// Copied returns the bytes that were copied between brokers.
func (c *Cluster) Copied() int64 {
	c.lock()
	defer c.mu.Unlock()
	return c.copied
}

// Assigned returns all partitions as the controller knows them, hidden ones included. No client can
// read that: it is for assertions, and is not counted as a call.
func (c *Cluster) Assigned() []observed.Partition {
	c.lock()
	defer c.mu.Unlock()
	var out []observed.Partition
	for _, name := range slices.Sorted(maps.Keys(c.topics)) {
		for _, p := range c.topics[name].partitions {
			shown := p.shown()
			shown.Adding, shown.Removing = p.adding, p.removing
			out = append(out, shown)
		}
	}
	return out
}
