package metadata

import (
	"context"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// LogReader has the calls that ReadLogs makes.
type LogReader interface {
	// Replicas asks a broker for its log directories and the replicas in them, including replicas of topics that the user may
	// not describe.
	Replicas(ctx context.Context, broker int32) ([]observed.LogDir, error)
	// HiddenTopics returns the named topics that the user may not describe, sorted.
	HiddenTopics(ctx context.Context, names []string) ([]string, error)
}

// Logs describes the partition logs on the disks of the running brokers, and the topics that the metadata omits.
type Logs struct {
	// Dirs has an entry for each running broker.
	Dirs map[int32]observed.Value[[]observed.LogDir]
	// Unlisted has the sorted names of topics that are missing from the metadata, although a broker's disk, a reassignment or
	// LogOptions.Expected shows that they exist. Either the user may not describe them, or they were just created or deleted.
	Unlisted []string
	// Hidden are the unlisted topics that the user may not describe, sorted.
	Hidden observed.Value[[]string]
}

// LogOptions are the options of ReadLogs.
type LogOptions struct {
	// Expected are topics that the caller expects to exist. If the metadata lacks them, they count as unlisted.
	Expected []string
	// Reduce, if set, may remove unneeded data from each broker's response. It is called concurrently.
	Reduce func([]observed.LogDir)
}

// ReadLogs asks each running broker for the logs on its disks, and finds the topics that are missing from the metadata. Kafka
// silently omits the topics that the user may not describe. Such topics can still be detected, because DescribeLogDirs and
// ListPartitionReassignments include them with any authorizer.
func (v *View) ReadLogs(ctx context.Context, kafka LogReader, opts LogOptions) Logs {
	listed, unlisted := map[string]bool{}, map[string]bool{}
	partitions, _ := v.Partitions.Get()
	for i := range partitions {
		if p := &partitions[i]; p.MissingFromMetadata {
			unlisted[p.Topic] = true
		} else {
			listed[p.Topic] = true
		}
	}
	for _, topic := range opts.Expected {
		unlisted[topic] = true
	}
	type answer struct {
		dirs     observed.Value[[]observed.LogDir]
		unlisted map[string]bool
	}
	running := slices.DeleteFunc(slices.Clone(v.Registration.Brokers), func(b observed.Broker) bool { return b.Fenced })
	answers := observed.MapConcurrently(running, func(b observed.Broker) answer {
		dirs, err := kafka.Replicas(ctx, b.ID)
		a := answer{observed.From(dirs, err), map[string]bool{}}
		for i := range dirs {
			for _, replica := range dirs[i].Held { // Held lists the replicas in the directory
				if !listed[replica.Topic] {
					a.unlisted[replica.Topic] = true
				}
			}
		}
		if opts.Reduce != nil {
			opts.Reduce(dirs)
		}
		return a
	})
	logs := Logs{Dirs: make(map[int32]observed.Value[[]observed.LogDir], len(answers)), Hidden: observed.Known[[]string](nil)}
	for b, a := range answers {
		logs.Dirs[b.ID] = a.dirs
		maps.Copy(unlisted, a.unlisted)
	}
	maps.DeleteFunc(unlisted, func(topic string, _ bool) bool { return listed[topic] })
	if logs.Unlisted = slices.Sorted(maps.Keys(unlisted)); len(logs.Unlisted) > 0 {
		// Ask the same broker that reported the view's metadata, because another broker may know different topics.
		logs.Hidden = observed.From(kafka.HiddenTopics(v.PinToSourceBroker(ctx), logs.Unlisted))
	}
	return logs
}
