package proposal

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/kafka/metadata"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Kafka has the calls that Observe makes.
type Kafka interface {
	metadata.Kafka
	// Features reads the cluster's finalized feature levels, such as metadata.version.
	Features(ctx context.Context) (observed.Features, error)
	// Replicas asks a broker for its log directories with each replica in them.
	Replicas(ctx context.Context, broker int32) ([]observed.LogDir, error)
	// BrokerConfig asks a broker for its configuration.
	BrokerConfig(ctx context.Context, broker int32) (observed.Config, error)
	// ThrottleRates asks a broker for its replication throttle rates. Only the broker itself reports them, so the rates of
	// a stopped broker are unknown.
	ThrottleRates(ctx context.Context, broker int32) (observed.ThrottleRates, error)
	// ThrottledReplicas reads the configs leader.replication.throttled.replicas and follower.replication.throttled.replicas
	// of topics. A topic that does not exist is not in the answer.
	ThrottledReplicas(ctx context.Context, topics []string) (map[string]observed.Value[observed.ThrottledReplicas], error)
}

// ObserveOptions are the options of Observe.
type ObserveOptions struct {
	// Clock defaults to the system clock.
	Clock clock.PassiveClock
	// Excluded are brokers that should get no new replicas, in addition to the brokers that are cordoned in Kafka.
	Excluded map[int32]bool
	// Demoted are brokers that should lead no partitions, in addition to the brokers whose config in Kafka marks them as
	// demoted.
	Demoted map[int32]bool
	// WithoutThrottles skips reading the replication throttles. A plan that only changes leaders does not need them.
	WithoutThrottles bool
}

// Observe reads everything that a rebalance is planned from. The number of requests does not depend on the number of
// topics, and each running broker gets up to three. If a broker does not answer, Observe still succeeds, and puts the error
// into BrokerSnapshot.DiskReadError. If a permission is missing, Observe fails.
func Observe(ctx context.Context, kafka Kafka, opts ObserveOptions) (*Snapshot, error) {
	if opts.Clock == nil {
		opts.Clock = clock.RealClock{}
	}
	at := opts.Clock.Now().UTC().Truncate(time.Millisecond)
	view, err := metadata.Read(ctx, kafka)
	if err != nil {
		return nil, err
	}
	partitions, err := view.FreshPartitions() // fails if the metadata could not be read or is stale
	if err != nil {
		return nil, err
	}
	features, err := kafka.Features(ctx)
	if err != nil {
		return nil, err
	}
	// Kafka 3 does not list stopped brokers, so find them in the assignments of the partitions.
	registration := view.Registration.WithStopped(partitions)
	s := &Snapshot{At: at, ClusterID: registration.ClusterID, MetadataVersion: features.MetadataVersion, ListsOnlyRunningBrokers: registration.OnlyRunning}
	locations := newReplicaLocations(partitions)
	s.Throttles.Replicas = map[string]observed.ThrottledReplicas{}
	if !opts.WithoutThrottles {
		if s.Throttles.Replicas, err = readThrottledReplicas(ctx, kafka, locations.topics()); err != nil {
			return nil, err
		}
	}
	cluster := observed.Cluster{
		Registration: observed.Known(registration), Features: observed.Known(features),
		LogDirs: map[int32]observed.Value[[]observed.LogDir]{}, Configs: map[int32]observed.Value[observed.Config]{},
	}
	s.Throttles.Rates = map[int32]observed.ThrottleRates{}
	answers := observed.MapConcurrently(registration.Brokers, func(b observed.Broker) brokerAnswers { return askBroker(ctx, kafka, b, opts) })
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("read the disks of %d brokers: %w", len(registration.Brokers), err)
	}
	for _, b := range registration.Brokers {
		answer := answers[b]
		// A missing permission or request affects all brokers. None of them would get replicas, and the empty plan would hide the
		// cause, so fail instead.
		if errors.Is(answer.err, observed.ErrAuthorization) || errors.Is(answer.err, observed.ErrUnsupportedVersion) {
			return nil, answer.err
		}
		locations.add(b.ID, answer.dirs)
		cluster.LogDirs[b.ID] = observed.From(answer.dirs, answer.err)
		cluster.Configs[b.ID] = answer.config
		if answer.rates != (observed.ThrottleRates{}) {
			s.Throttles.Rates[b.ID] = answer.rates
		}
		s.Brokers = append(s.Brokers, brokerSnapshot(cluster, b, answer.err, opts.Excluded[b.ID]))
	}
	s.setDemoted(cluster, opts.Demoted)
	s.Partitions = locations.snapshots()
	return s, nil
}

func (s *Snapshot) setDemoted(cluster observed.Cluster, demotedByCaller map[int32]bool) {
	for i := range s.Brokers {
		b := &s.Brokers[i]
		b.Demoted = demotedByCaller[b.ID] || cluster.Demoted(b.ID)
	}
}

// brokerAnswers is what a broker reports about itself.
type brokerAnswers struct {
	dirs   []observed.LogDir
	config observed.Value[observed.Config]
	rates  observed.ThrottleRates
	err    error
}

func askBroker(ctx context.Context, kafka Kafka, b observed.Broker, opts ObserveOptions) (a brokerAnswers) {
	if b.Fenced {
		return a // A fenced broker would not answer.
	}
	if a.dirs, a.err = kafka.Replicas(ctx, b.ID); a.err != nil {
		return a
	}
	if opts.WithoutThrottles {
		a.config = observed.From(kafka.BrokerConfig(ctx, b.ID))
		a.err = a.config.Err() // Leaders cannot be chosen without the config, which shows whether the broker is demoted.
		return a
	}
	if a.rates, a.err = kafka.ThrottleRates(ctx, b.ID); a.err != nil {
		return a
	}
	// The config is read because a cordon may be set in the broker's properties file, and the log directories may not
	// report such a cordon. A failure to read the config is not an error here, because all other cordons are still
	// observed.
	a.config = observed.From(kafka.BrokerConfig(ctx, b.ID))
	return a
}

func readThrottledReplicas(ctx context.Context, kafka Kafka, topics []string) (map[string]observed.ThrottledReplicas, error) {
	if len(topics) == 0 {
		return nil, nil
	}
	answers, err := kafka.ThrottledReplicas(ctx, topics)
	if err != nil {
		return nil, err
	}
	out := map[string]observed.ThrottledReplicas{}
	for _, topic := range topics {
		answer, ok := answers[topic]
		if !ok {
			continue // deleted meanwhile
		}
		// A rebalance overwrites these configs and restores them at its end. It cannot do that without their values.
		replicas, known := answer.Get()
		if !known {
			return nil, fmt.Errorf("read the throttled replicas of topic %s: %w", topic, answer.Err())
		}
		if len(replicas.Leaders)+len(replicas.Followers) > 0 {
			out[topic] = replicas
		}
	}
	return out, nil
}

func brokerSnapshot(cluster observed.Cluster, b observed.Broker, readErr error, excluded bool) BrokerSnapshot {
	out := BrokerSnapshot{ID: b.ID, Rack: b.Rack, Fenced: b.Fenced, Excluded: excluded}
	dirs, _ := cluster.LogDirs[b.ID].Get()
	for _, d := range dirs {
		out.LogDirs = append(out.LogDirs, LogDir{Path: d.Path, Total: d.Total, Usable: d.Usable, Cordoned: d.Cordoned, Offline: d.Offline})
	}
	cordoned, hasOnlineLogDir := cluster.Cordoned(b.ID)
	out.Cordoned = cordoned
	switch {
	case readErr != nil:
		out.DiskReadError = observed.Reason(readErr)
	case !b.Fenced && !hasOnlineLogDir:
		out.DiskReadError = fmt.Sprintf("none of its %d log directories is online", len(dirs))
	}
	return out
}

// replicaLocations collects the sizes and log directories of replicas from the brokers.
type replicaLocations struct {
	partitions []observed.Partition
	// firstIndexOfTopic holds the index in partitions of each topic's first partition.
	firstIndexOfTopic map[string]int
	// sizes holds the size of each partition, which is the size of the leader's replica. If the leader did not report a
	// size, the largest replica is used. The size is -1 if no broker reported the partition.
	sizes []int64
	// sizeIsFromLeader reports for each partition whether its entry in sizes comes from the leader.
	sizeIsFromLeader []bool
	// dirs holds, by partition and replica, the index of the replica's log directory. It is nil as long as no broker has
	// reported several log directories.
	dirs [][]int32
}

func newReplicaLocations(partitions []observed.Partition) *replicaLocations {
	p := &replicaLocations{partitions: partitions, firstIndexOfTopic: map[string]int{},
		sizes: make([]int64, len(partitions)), sizeIsFromLeader: make([]bool, len(partitions))}
	for i := range partitions {
		p.sizes[i] = -1
		if _, known := p.firstIndexOfTopic[partitions[i].Topic]; !known {
			p.firstIndexOfTopic[partitions[i].Topic] = i
		}
	}
	return p
}

func (p *replicaLocations) topics() []string {
	var out []string
	for i := range p.partitions {
		if i == 0 || p.partitions[i].Topic != p.partitions[i-1].Topic {
			out = append(out, p.partitions[i].Topic)
		}
	}
	return out
}

// partitionIndex returns the index of a partition in p.partitions. Partition IDs usually have no gaps, so it tries the
// topic's first index plus the ID before it searches.
func (p *replicaLocations) partitionIndex(name observed.TopicPartition) (int, bool) {
	first, known := p.firstIndexOfTopic[name.Topic]
	if !known || name.Partition < 0 {
		return 0, false
	}
	if i := first + int(name.Partition); i < len(p.partitions) && p.partitions[i].Topic == name.Topic &&
		p.partitions[i].ID == name.Partition {
		return i, true
	}
	return observed.SearchPartition(p.partitions, name)
}

// add records the size and the log directory of each replica that a broker has reported.
func (p *replicaLocations) add(broker int32, dirs []observed.LogDir) {
	for d := range dirs {
		for _, replica := range dirs[d].Held {
			i, known := p.partitionIndex(replica.TopicPartition)
			// While a replica moves between log directories, the broker also reports the future replica. Count only the
			// current one.
			if !known || replica.Future {
				continue
			}
			if isLeader := p.partitions[i].Leader == broker; isLeader || !p.sizeIsFromLeader[i] {
				p.sizeIsFromLeader[i] = isLeader
				if isLeader {
					p.sizes[i] = replica.Bytes
				} else {
					p.sizes[i] = max(p.sizes[i], replica.Bytes)
				}
			}
			if len(dirs) > 1 {
				p.setLogDir(i, broker, int32(d))
			}
		}
	}
}

func (p *replicaLocations) setLogDir(partition int, broker, dir int32) {
	if p.dirs == nil {
		p.dirs = make([][]int32, len(p.partitions))
	}
	replicas := p.partitions[partition].Replicas
	if p.dirs[partition] == nil {
		p.dirs[partition] = slices.Repeat([]int32{-1}, len(replicas))
	}
	if i := slices.Index(replicas, broker); i >= 0 {
		p.dirs[partition][i] = dir
	}
}

func (p *replicaLocations) snapshots() []PartitionSnapshot {
	out := make([]PartitionSnapshot, len(p.partitions))
	for i := range p.partitions {
		in := &p.partitions[i]
		out[i] = PartitionSnapshot{
			Topic: in.Topic, TopicID: in.TopicID, ID: in.ID, Replicas: in.Replicas, Leader: in.Leader,
			Bytes: p.sizes[i], Adding: in.Adding, Removing: in.Removing,
		}
		for _, id := range in.Replicas {
			if !slices.Contains(in.InSync, id) {
				out[i].OutOfSync = append(out[i].OutOfSync, id)
			}
		}
		if p.dirs != nil {
			out[i].LogDirs = p.dirs[i]
		}
	}
	return out
}
