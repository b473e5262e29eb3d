package health

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Kafka has the calls that Observe makes. They only read, and each has its own timeout.
type Kafka interface {
	DescribeCluster(ctx context.Context) (observed.Registration, error)
	Partitions(ctx context.Context) ([]observed.Partition, error)
	Replicas(ctx context.Context, broker int32) ([]observed.LogDir, error)
	MinInSyncReplicas(ctx context.Context, topics []string) (map[string]int, error)
	ThrottledReplicas(ctx context.Context, topics []string) (map[string]observed.Value[observed.ThrottledReplicas], error)
	HiddenTopics(ctx context.Context, names []string) ([]string, error)
	HiddenPattern(ctx context.Context) (string, error)
}

// Cluster is what the health of a cluster is judged from.
type Cluster struct {
	Registration observed.Registration
	// Partitions are sorted by topic and ID.
	Partitions []observed.Partition
	// MinISR has min.insync.replicas by topic. MinISRErr says why topics are missing from it.
	MinISR    map[string]int
	MinISRErr error
	// LogDirs has an entry for each running broker.
	LogDirs map[int32]observed.Value[[]observed.LogDir]
	// ThrottledTopics have the replication throttles of a reassignment.
	ThrottledTopics observed.Value[[]string]
	// HiddenTopics are names, or patterns of ACLs, that the user may not describe.
	HiddenTopics observed.Value[[]string]
	// DiskLimit is the share to which rebalances may fill a disk; zero for the default. A disk below it is no risk.
	DiskLimit float64
}

// Observe reads a cluster. It fails only if the brokers or the partitions cannot be listed; other errors are part of
// the result. It makes one call for each running broker, and at most six more.
func Observe(ctx context.Context, kafka Kafka) (*Cluster, error) {
	registration, err := kafka.DescribeCluster(ctx)
	if err != nil {
		return nil, err
	}
	partitions, err := kafka.Partitions(ctx)
	if err != nil {
		return nil, err
	}
	c := &Cluster{Registration: registration.WithStopped(partitions), Partitions: partitions}
	topics := c.topics()
	c.MinISR, c.MinISRErr = kafka.MinInSyncReplicas(ctx, topics)
	c.ThrottledTopics = observed.From(throttledTopics(ctx, kafka, topics))
	unlisted := c.readLogDirs(ctx, kafka, topics)
	c.HiddenTopics = observed.From(c.hiddenTopics(ctx, kafka, unlisted))
	return c, ctx.Err()
}

// topics returns the sorted names of the topics.
func (c *Cluster) topics() (names []string) {
	for i := range c.Partitions {
		if i == 0 || c.Partitions[i].Topic != c.Partitions[i-1].Topic {
			names = append(names, c.Partitions[i].Topic)
		}
	}
	return names
}

func throttledTopics(ctx context.Context, kafka Kafka, topics []string) (throttled []string, err error) {
	answers, err := kafka.ThrottledReplicas(ctx, topics)
	for _, topic := range slices.Sorted(maps.Keys(answers)) {
		err = cmp.Or(err, answers[topic].Err())
		if replicas, _ := answers[topic].Get(); len(replicas.OfCopies().Followers) > 0 {
			throttled = append(throttled, topic)
		}
	}
	return throttled, err
}

// readLogDirs asks each running broker, and returns the topics that have logs and are not in the metadata.
func (c *Cluster) readLogDirs(ctx context.Context, kafka Kafka, listed []string) (unlisted []string) {
	type answer struct {
		dirs     observed.Value[[]observed.LogDir]
		unlisted []string
	}
	running := slices.DeleteFunc(slices.Clone(c.Registration.Brokers), func(b observed.Broker) bool { return b.Fenced })
	answers := observed.AskEach(running, func(b observed.Broker) (a answer) {
		dirs, err := kafka.Replicas(ctx, b.ID)
		for i := range dirs {
			for _, replica := range dirs[i].Held {
				if _, found := slices.BinarySearch(listed, replica.Topic); !found {
					a.unlisted = append(a.unlisted, replica.Topic)
				}
			}
			dirs[i].Held = nil // saves memory
		}
		a.dirs = observed.From(dirs, err)
		return a
	})
	c.LogDirs = make(map[int32]observed.Value[[]observed.LogDir], len(answers))
	for b, a := range answers {
		c.LogDirs[b.ID] = a.dirs
		unlisted = append(unlisted, a.unlisted...)
	}
	slices.Sort(unlisted)
	return slices.Compact(unlisted)
}

// hiddenTopics finds the topics that Kafka leaves out of its metadata without an error. Brokers list their logs all
// the same, with any authorizer. For the logs that no broker lists now, only the ACLs give a hint.
func (c *Cluster) hiddenTopics(ctx context.Context, kafka Kafka, unlisted []string) ([]string, error) {
	hidden, err := kafka.HiddenTopics(ctx, unlisted)
	if err != nil || len(hidden) > 0 || c.sawEveryLog() {
		return hidden, err
	}
	pattern, err := kafka.HiddenPattern(ctx)
	if pattern == "" {
		return nil, err
	}
	return []string{pattern}, err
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
