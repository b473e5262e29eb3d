package health

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/metadata"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Kafka has the admin calls that Observe makes. They only read, and each has its own timeout.
type Kafka interface {
	metadata.Kafka
	metadata.LogReader
	// ListedPartitions returns the partitions in Kafka's metadata, without reading their reassignments.
	ListedPartitions(ctx context.Context) ([]observed.Partition, error)
	EligibleLeaders(ctx context.Context, topics []string) (map[observed.TopicPartition][]int32, error)
	MinInSyncReplicas(ctx context.Context, topics []string) (map[string]int, error)
	ThrottledReplicas(ctx context.Context, topics []string) (map[string]observed.Value[observed.ThrottledReplicas], error)
	ThrottleRates(ctx context.Context, broker int32) (observed.ThrottleRates, error)
	DefaultConfig(ctx context.Context) (observed.Config, error)
	// HiddenPattern returns a topic name or prefix from the ACLs that the Kafka user is not allowed to describe, or an empty
	// string.
	HiddenPattern(ctx context.Context) (string, error)
}

// Cluster is the observed state from which the health of a cluster is assessed.
type Cluster struct {
	Registration observed.Registration
	// Partitions are sorted by topic and ID.
	Partitions []observed.Partition
	// Quorum is the state of the controller quorum. StaleMetadataErr is set if the brokers' metadata may be outdated, and says why.
	Quorum           observed.Value[observed.Quorum]
	StaleMetadataErr error
	// MinISR has min.insync.replicas by topic. MinISRErr says why topics are missing from it.
	MinISR    map[string]int
	MinISRErr error
	// LogDirs has an entry for each running broker. To save memory, the field Held of a directory does not list each replica,
	// but only the largest topics with their total sizes.
	LogDirs map[int32]observed.Value[[]observed.LogDir]
	// ThrottledTopics lists the topics that have the replication throttles of a reassignment.
	ThrottledTopics observed.Value[[]string]
	// HiddenTopics lists the topics, or the ACL patterns, that the Kafka user may not describe.
	HiddenTopics observed.Value[[]string]
	// DiskLimit is the fraction up to which rebalances may fill a disk, or zero for the default. A disk below this limit is
	// not a risk.
	DiskLimit float64
	// ShowSizes puts the sizes of topics into messages. The operator omits them, so that its report does not change as topics grow.
	ShowSizes bool
	// NewClients is set by the caller, who knows the cluster's listeners, and whether its own connections are new.
	NewClients NewClients

	// offsetsFactor is zero if the offsets topic exists, or if offsetsFactorErr says why the factor is not known.
	offsetsFactor    int
	offsetsFactorErr error

	hidesReassignments bool
	// unfiltered is the cluster from which Excluding has made this one.
	unfiltered *Cluster

	// The remaining fields only add detail to findings, and are empty if they could not be read. defaultBrokerConfig has the
	// cluster-wide dynamic broker configs, in which Sluice records the brokers that it keeps from leading partitions.
	// Reading these configs and the throttle rates requires DESCRIBE_CONFIGS on the cluster.
	eligibleLeaders     map[observed.TopicPartition][]int32
	throttledReplicas   map[string]observed.Value[observed.ThrottledReplicas]
	throttleRates       map[int32]observed.ThrottleRates
	defaultBrokerConfig observed.Config
}

// Observe reads the state of a cluster from Kafka. It fails only if the brokers or the partitions cannot be listed; other
// errors are part of the result. It makes at most two calls for each running broker, plus a fixed number of calls for the
// whole cluster.
func Observe(ctx context.Context, kafka Kafka) (*Cluster, error) {
	// Read the metadata, and check against the controller quorum and a second broker that it is up to date.
	view, err := metadata.ReadConfirmed(ctx, kafka)
	if err != nil {
		return nil, err
	}
	c := &Cluster{Quorum: view.Quorum, StaleMetadataErr: view.Stale}
	c.hidesReassignments = errors.Is(view.Partitions.Err(), observed.ErrUnsupportedVersion)
	if c.hidesReassignments || c.LacksActiveController() {
		view.Partitions = observed.From(kafka.ListedPartitions(ctx))
	}
	partitions, known := view.Partitions.Get()
	if !known {
		return nil, view.Partitions.Err()
	}
	c.Registration, c.Partitions = view.Registration.WithStopped(partitions), partitions
	logs := view.ReadLogs(ctx, kafka, metadata.LogOptions{Reduce: keepLargestTopics})
	c.LogDirs = logs.Dirs
	// PinToSourceBroker sends the remaining reads to the same broker that supplied the metadata.
	c.readTopics(view.PinToSourceBroker(ctx), kafka, logs)
	c.readThrottles(view.PinToSourceBroker(ctx), kafka)
	c.defaultBrokerConfig, _ = kafka.DefaultConfig(view.PinToSourceBroker(ctx))
	c.readOffsetsFactor(ctx, kafka)
	return c, ctx.Err()
}

// topicsWhere returns the sorted names of the topics in Kafka's metadata that have a matching partition.
func (c *Cluster) topicsWhere(matches func(*observed.Partition) bool) (names []string) {
	for i := range c.Partitions {
		if p := &c.Partitions[i]; !p.MissingFromMetadata && (len(names) == 0 || names[len(names)-1] != p.Topic) && matches(p) {
			names = append(names, p.Topic)
		}
	}
	return names
}

// OfflineTopics returns the sorted names of the topics that have a partition without a leader.
func (c *Cluster) OfflineTopics() []string {
	return c.topicsWhere(func(p *observed.Partition) bool { return p.Leader < 0 })
}

func anyPartition(*observed.Partition) bool { return true }

func (c *Cluster) readTopics(ctx context.Context, kafka Kafka, logs metadata.Logs) {
	c.MinISR, c.MinISRErr = kafka.MinInSyncReplicas(ctx, c.topicsWhere(anyPartition))
	c.dropDeletedTopics(ctx, kafka)
	if offline := c.topicsWhere(func(p *observed.Partition) bool { return p.Leader < 0 && len(p.InSync) == 0 }); len(offline) > 0 {
		c.eligibleLeaders, _ = kafka.EligibleLeaders(ctx, offline)
	}
	// Topics that ACLs hide from this user are missing from the metadata, but show up in the brokers' log directories. If
	// some logs could not be listed, only the ACLs can reveal more hidden topics.
	c.HiddenTopics = logs.Hidden
	if hidden, known := logs.Hidden.Get(); known && len(hidden) == 0 && !c.wereAllLogsListed() {
		pattern, err := kafka.HiddenPattern(ctx)
		if pattern != "" {
			hidden = []string{pattern}
		}
		c.HiddenTopics = observed.From(hidden, err)
	}
}

// dropDeletedTopics removes the topics that were deleted before their configs could be read. A missing config alone does not
// prove a deletion, so the topic must also have left the metadata, or have a new ID.
func (c *Cluster) dropDeletedTopics(ctx context.Context, kafka Kafka) {
	lacksConfig := func(p observed.Partition) bool { return !p.MissingFromMetadata && c.MinISR[p.Topic] == 0 }
	if !slices.ContainsFunc(c.Partitions, lacksConfig) {
		return
	}
	if listed, err := kafka.ListedPartitions(ctx); err == nil {
		c.Partitions = slices.DeleteFunc(c.Partitions, func(p observed.Partition) bool {
			current := observed.FindPartition(listed, p.Key())
			return lacksConfig(p) && (current == nil || current.TopicID != p.TopicID)
		})
	}
}

// ReadStrictestMinISR raises MinISR to the highest value that any broker reports. Each broker has its own default, as during a
// rolling restart that changes it, and the value of the partition's next leader counts (Partition.effectiveMinIsr).
func (c *Cluster) ReadStrictestMinISR(ctx context.Context, kafka Kafka) {
	brokers := slices.DeleteFunc(slices.Collect(maps.Keys(c.LogDirs)), func(id int32) bool { return !c.answers(id) })
	for id, answer := range observed.MapConcurrently(brokers, func(id int32) observed.Value[map[string]int] {
		held := c.topicsWhere(func(p *observed.Partition) bool { return slices.Contains(p.Replicas, id) && c.MinISR[p.Topic] > 0 })
		return observed.From(kafka.MinInSyncReplicas(observed.WithPinnedBroker(ctx, id), held))
	}) {
		minimums, known := answer.Get()
		for topic, minimum := range minimums {
			c.MinISR[topic] = max(c.MinISR[topic], minimum)
		}
		if !known { // The error is flattened, because even a refusal must count as no answer here.
			c.LogDirs[id] = observed.Unknown[[]observed.LogDir](errors.New(observed.Reason(answer.Err())))
		}
	}
}

func (c *Cluster) readThrottles(ctx context.Context, kafka Kafka) {
	throttlesByTopic, err := kafka.ThrottledReplicas(ctx, c.topicsWhere(anyPartition))
	var throttledForMoves []string
	for _, topic := range slices.Sorted(maps.Keys(throttlesByTopic)) {
		err = cmp.Or(err, throttlesByTopic[topic].Err())
		replicas, _ := throttlesByTopic[topic].Get()
		// A reassignment throttles the replicas that it copies to other brokers. OfCopies returns only the throttles of these
		// copies, and drops permanent throttles such as wildcards.
		if len(replicas.OfCopies().Followers) > 0 {
			throttledForMoves = append(throttledForMoves, topic)
		}
		if len(replicas.Leaders)+len(replicas.Followers) == 0 {
			delete(throttlesByTopic, topic)
		}
	}
	c.ThrottledTopics, c.throttledReplicas = observed.From(throttledForMoves, err), throttlesByTopic
	if len(throttlesByTopic) == 0 {
		return
	}
	reachableBrokers := slices.DeleteFunc(slices.Collect(maps.Keys(c.LogDirs)), func(id int32) bool { return !c.LogDirs[id].Known() })
	c.throttleRates = observed.MapConcurrently(reachableBrokers, func(id int32) observed.ThrottleRates {
		rates, _ := kafka.ThrottleRates(ctx, id)
		return rates
	})
}

// wereAllLogsListed reports whether every broker has listed the logs in all of its directories. It is false before Kafka
// 4.0, which leaves stopped brokers out of the list of brokers.
func (c *Cluster) wereAllLogsListed() bool {
	for _, b := range c.Registration.Brokers {
		if !c.LogDirs[b.ID].Known() || c.HasOfflineDisk(b.ID) {
			return false
		}
	}
	return !c.Registration.OnlyRunning
}

// Excluding returns a copy of the cluster without the excluded topics, and the sorted names of the topics that were removed.
func (c *Cluster) Excluding(isExcluded func(topic string) bool) (*Cluster, []string) {
	filtered, excluded := *c, []string{}
	filtered.unfiltered = c
	drop := func(topic string) bool {
		// An ACL pattern in HiddenTopics is never excluded, because it stands for topics whose names are not known.
		if strings.HasSuffix(topic, "*") || !isExcluded(topic) {
			return false
		}
		excluded = append(excluded, topic)
		return true
	}
	filtered.Partitions = slices.DeleteFunc(slices.Clone(c.Partitions), func(p observed.Partition) bool { return drop(p.Topic) })
	if throttled, known := c.ThrottledTopics.Get(); known {
		filtered.ThrottledTopics = observed.Known(slices.DeleteFunc(slices.Clone(throttled), drop))
	}
	// Hidden topics are excluded only if all brokers have listed their logs. Otherwise there may be more hidden topics, and
	// removing the known ones would also remove the only warning about them.
	if hidden, known := c.HiddenTopics.Get(); known && c.wereAllLogsListed() {
		filtered.HiddenTopics = observed.Known(slices.DeleteFunc(slices.Clone(hidden), drop))
	}
	slices.Sort(excluded)
	return &filtered, slices.Compact(excluded)
}
