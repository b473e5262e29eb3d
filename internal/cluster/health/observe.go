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

// Kafka has the calls that Observe makes. They only read, and each has its own timeout.
type Kafka interface {
	metadata.Kafka
	metadata.LogReader
	ListedPartitions(ctx context.Context) ([]observed.Partition, error)
	EligibleLeaders(ctx context.Context, topics []string) (map[observed.TopicPartition][]int32, error)
	MinInSyncReplicas(ctx context.Context, topics []string) (map[string]int, error)
	ThrottledReplicas(ctx context.Context, topics []string) (map[string]observed.Value[observed.ThrottledReplicas], error)
	ThrottleRates(ctx context.Context, broker int32) (observed.ThrottleRates, error)
	DefaultConfig(ctx context.Context) (observed.Config, error)
	HiddenPattern(ctx context.Context) (string, error)
}

// Cluster is the observed state from which the health of a cluster is assessed.
type Cluster struct {
	Registration observed.Registration
	// Partitions are sorted by topic and ID.
	Partitions []observed.Partition
	// Quorum is the state of the controller quorum. Stale is set if the brokers' metadata may be outdated, and says why.
	Quorum observed.Value[observed.Quorum]
	Stale  error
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

	// The remaining fields only add detail to findings, and are empty if they could not be read. demotionMarks are the
	// cluster-wide dynamic configs, in which Sluice marks the brokers that it has demoted. Reading these and the throttle
	// rates requires DESCRIBE_CONFIGS on the cluster.
	eligibleLeaders   map[observed.TopicPartition][]int32
	throttledReplicas map[string]observed.Value[observed.ThrottledReplicas]
	throttleRates     map[int32]observed.ThrottleRates
	demotionMarks     observed.Config
}

// Observe reads a cluster. It fails only if the brokers or the partitions cannot be listed; other errors are part of
// the result. It makes at most two calls for each running broker, and a number of others that does not depend on the
// size of the cluster.
func Observe(ctx context.Context, kafka Kafka) (*Cluster, error) {
	view, err := metadata.ReadConfirmed(ctx, kafka)
	if err != nil {
		return nil, err
	}
	if errors.Is(view.Partitions.Err(), observed.ErrNoActiveController) {
		view.Partitions = observed.From(kafka.ListedPartitions(ctx))
	}
	partitions, known := view.Partitions.Get()
	if !known {
		return nil, view.Partitions.Err()
	}
	c := &Cluster{Registration: view.Registration.WithStopped(partitions), Partitions: partitions, Quorum: view.Quorum, Stale: view.Stale}
	logs := view.ReadLogs(ctx, kafka, metadata.LogOptions{Reduce: keepLargestTopics})
	c.LogDirs = logs.Dirs
	c.readTopics(view.AtSource(ctx), kafka, logs)
	c.readThrottles(view.AtSource(ctx), kafka)
	c.demotionMarks, _ = kafka.DefaultConfig(view.AtSource(ctx))
	return c, ctx.Err()
}

// topics returns the sorted names of the listed topics that have a partition for which has returns true.
func (c *Cluster) topics(has func(*observed.Partition) bool) (names []string) {
	for i := range c.Partitions {
		if p := &c.Partitions[i]; !p.Unlisted && (len(names) == 0 || names[len(names)-1] != p.Topic) && has(p) {
			names = append(names, p.Topic)
		}
	}
	return names
}

func anyPartition(*observed.Partition) bool { return true }

func (c *Cluster) readTopics(ctx context.Context, kafka Kafka, logs metadata.Logs) {
	c.MinISR, c.MinISRErr = kafka.MinInSyncReplicas(ctx, c.topics(anyPartition))
	if offline := c.topics(func(p *observed.Partition) bool { return p.Leader < 0 && len(p.InSync) == 0 }); len(offline) > 0 {
		c.eligibleLeaders, _ = kafka.EligibleLeaders(ctx, offline)
	}
	// Topics that ACLs hide from this user are missing from the metadata, but show up in the brokers' log directories. If
	// some logs could not be listed, only the ACLs can reveal more hidden topics.
	c.HiddenTopics = logs.Hidden
	if hidden, known := logs.Hidden.Get(); known && len(hidden) == 0 && !c.sawEveryLog() {
		pattern, err := kafka.HiddenPattern(ctx)
		if pattern != "" {
			hidden = []string{pattern}
		}
		c.HiddenTopics = observed.From(hidden, err)
	}
}

func (c *Cluster) readThrottles(ctx context.Context, kafka Kafka) {
	answers, err := kafka.ThrottledReplicas(ctx, c.topics(anyPartition))
	var ofCopies []string
	for _, topic := range slices.Sorted(maps.Keys(answers)) {
		err = cmp.Or(err, answers[topic].Err())
		replicas, _ := answers[topic].Get()
		if len(replicas.OfCopies().Followers) > 0 {
			ofCopies = append(ofCopies, topic)
		}
		if len(replicas.Leaders)+len(replicas.Followers) == 0 {
			delete(answers, topic)
		}
	}
	c.ThrottledTopics, c.throttledReplicas = observed.From(ofCopies, err), answers
	if len(answers) == 0 {
		return
	}
	answering := slices.DeleteFunc(slices.Collect(maps.Keys(c.LogDirs)), func(id int32) bool { return !c.LogDirs[id].Known() })
	c.throttleRates = observed.AskEach(answering, func(id int32) observed.ThrottleRates {
		rates, _ := kafka.ThrottleRates(ctx, id)
		return rates
	})
}

func (c *Cluster) sawEveryLog() bool {
	for _, b := range c.Registration.Brokers {
		dirs, known := c.LogDirs[b.ID].Get()
		if !known || slices.ContainsFunc(dirs, func(d observed.LogDir) bool { return d.Offline }) {
			return false
		}
	}
	return !c.Registration.OnlyRunning
}

// Excluding returns a copy of the cluster without the excluded topics, and the sorted names of the topics that were removed.
func (c *Cluster) Excluding(isExcluded func(topic string) bool) (*Cluster, []string) {
	rest, names := *c, []string{}
	drop := func(topic string) bool {
		// An ACL pattern in HiddenTopics is never excluded, because it stands for topics whose names are not known.
		if strings.HasSuffix(topic, "*") || !isExcluded(topic) {
			return false
		}
		names = append(names, topic)
		return true
	}
	rest.Partitions = slices.DeleteFunc(slices.Clone(c.Partitions), func(p observed.Partition) bool { return drop(p.Topic) })
	if throttled, known := c.ThrottledTopics.Get(); known {
		rest.ThrottledTopics = observed.Known(slices.DeleteFunc(slices.Clone(throttled), drop))
	}
	// A broker that did not list its logs may have further hidden topics. The known hidden topics are then the only sign of
	// that, so they are kept.
	if hidden, known := c.HiddenTopics.Get(); known && c.sawEveryLog() {
		rest.HiddenTopics = observed.Known(slices.DeleteFunc(slices.Clone(hidden), drop))
	}
	slices.Sort(names)
	return &rest, slices.Compact(names)
}
