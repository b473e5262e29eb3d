package loss

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
)

// writeWindow is how long a topic that is to be deleted is watched for writes. Timestamps alone cannot show writes, because
// producers choose them.
const writeWindow = 2 * time.Second

// observe reads the offsets, sizes and consumer groups of the topics that the changes affect.
func (c *Cluster) observe(ctx context.Context, clk clock.Clock, changes []Change) *observation {
	o := &observation{now: clk.Now(), logs: map[string][]*partitionLog{}, readers: map[string][]*reader{}}
	searches, byLeader := searchesFor(o.now, changes), map[int32][]*partitionLog{}
	for topic := range searches {
		for _, p := range c.Partitions[topic] {
			log := &partitionLog{TopicPartition: p.Key(), offsets: map[int64]observed.Value[observed.Offset]{}}
			o.logs[topic], byLeader[p.Leader] = append(o.logs[topic], log), append(byLeader[p.Leader], log)
		}
	}
	if len(byLeader) == 0 {
		return o
	}
	sizeErrs := observed.AskEach(slices.Collect(maps.Keys(byLeader)), func(id int32) error {
		l := &leader{Cluster: c, id: id, logs: byLeader[id], searches: searches}
		if id < 0 {
			l.failed = errors.New("a partition is offline")
		}
		l.readOffsets(ctx)
		l.watchWrites(ctx, clk)
		return l.readSizes(ctx)
	})
	o.readersErr = c.readGroups(ctx, o)
	for _, err := range sizeErrs {
		// Reading the sizes needs DESCRIBE on the cluster. Without this permission, the list of groups may be incomplete too,
		// because Kafka silently lists only the groups that the user may describe.
		if errors.Is(err, observed.ErrAuthorization) {
			o.readersErr = cmp.Or(o.readersErr, errClusterPermission)
		}
	}
	return o
}

var errClusterPermission = errors.New("the user lacks DESCRIBE on the cluster")

// searchesFor returns the timestamps whose offsets have to be looked up in each topic, including the special timestamps for the
// start and end of a log.
func searchesFor(now time.Time, changes []Change) map[string][]int64 {
	searches := map[string][]int64{}
	for _, c := range changes {
		ms, _, err := c.retention()
		wanted := []int64{observed.StartOfLog, observed.EndOfLog}
		switch {
		case err != nil:
			continue
		case c.Cause == TopicDeleted:
			wanted = append(wanted, observed.NewestRecord)
		case ms != effective.Unlimited:
			wanted = append(wanted, oldestKept(now, ms))
		}
		for _, timestamp := range wanted {
			if !slices.Contains(searches[c.Topic], timestamp) {
				searches[c.Topic] = append(searches[c.Topic], timestamp)
			}
		}
	}
	return searches
}

// leader reads the offsets and sizes of the partitions that one broker leads.
type leader struct {
	*Cluster
	id       int32
	logs     []*partitionLog
	searches map[string][]int64
	// failed is the first error. The broker is not asked again after it, so that a hung broker costs only one timeout.
	failed error
}

// readOffsets looks up the offsets for all timestamps in l.searches. A ListOffsets request can name a partition only once, so
// the first request has each topic's first timestamp, the second request has its second timestamp, and so on.
func (l *leader) readOffsets(ctx context.Context) {
	for round, logs := 0, slices.Clone(l.logs); len(logs) > 0; round++ {
		l.search(ctx, logs, func(topic string) int64 { return l.searches[topic][round] })
		logs = slices.DeleteFunc(logs, func(log *partitionLog) bool { return len(l.searches[log.Topic]) == round+1 })
	}
}

func (l *leader) search(ctx context.Context, logs []*partitionLog, timestamp func(topic string) int64) {
	partitions := make([]observed.TopicPartition, len(logs))
	for i, log := range logs {
		partitions[i] = log.TopicPartition
	}
	var found map[observed.TopicPartition]observed.Offset
	if l.failed == nil {
		found, l.failed = l.admin.SearchOffsets(ctx, l.id, partitions, timestamp)
	}
	for _, log := range logs {
		at := timestamp(log.Topic)
		offset, ok := found[log.TopicPartition]
		if !ok {
			log.offsets[at] = observed.Unknown[observed.Offset](l.missing(log))
			continue
		}
		earlier, repeated := log.offsets[at].Get()
		log.offsets[at], log.grew = observed.Known(offset), repeated && offset.Offset > earlier.Offset
	}
}

func (l *leader) missing(log *partitionLog) error {
	return cmp.Or(l.failed, fmt.Errorf("broker %d did not report partition %s-%d", l.id, log.Topic, log.Partition))
}

// watchWrites detects writes to the topics that are to be deleted, by reading their end offsets again after writeWindow.
func (l *leader) watchWrites(ctx context.Context, clk clock.Clock) {
	deleted := slices.DeleteFunc(slices.Clone(l.logs), func(log *partitionLog) bool { return !slices.Contains(l.searches[log.Topic], observed.NewestRecord) })
	if len(deleted) > 0 && l.failed == nil {
		clk.Sleep(writeWindow)
		l.search(ctx, deleted, func(string) int64 { return observed.EndOfLog })
	}
}

func (l *leader) readSizes(ctx context.Context) error {
	var dirs []observed.LogDir
	if l.failed == nil {
		dirs, l.failed = l.admin.Replicas(ctx, l.id)
	}
	for _, log := range l.logs {
		configs, _ := l.Configs[log.Topic].Get()
		replica, dir := observed.FindReplica(dirs, log.TopicPartition, false)
		err := l.Configs[log.Topic].Err() // if the configs are unknown, so is the size, because the topic may use tiered storage
		switch {
		case errors.Is(l.failed, observed.ErrAuthorization):
			err = errClusterPermission
		case dir < 0:
			err = l.missing(log)
		case effective.Observed(configs)(effective.RemoteStorage).True():
			err = errRemote
		}
		log.bytes = observed.From(replica.Bytes, err)
	}
	return l.failed
}

// readGroups adds the consumer groups to the observation. Its error explains why some groups may be missing.
func (c *Cluster) readGroups(ctx context.Context, o *observation) error {
	registration, err := c.admin.DescribeCluster(ctx)
	var brokers []int32
	for _, b := range registration.Brokers {
		if !b.Fenced {
			brokers = append(brokers, b.ID)
		}
	}
	switch offsets := c.Partitions["__consumer_offsets"]; {
	case slices.ContainsFunc(offsets, func(p observed.Partition) bool { return p.Leader < 0 }):
		err = errors.New("a group coordinator is offline")
	case len(offsets) == 0 && len(brokers) < len(registration.Brokers): // the user may not be allowed to see __consumer_offsets
		err = errors.New("a broker is down, and may be a group coordinator")
	}
	answers := observed.AskEach(brokers, func(id int32) observed.Value[[]observed.ListedGroup] {
		return observed.From(c.admin.ListGroups(ctx, id))
	})
	for _, id := range brokers {
		groups, _ := answers[id].Get()
		err = cmp.Or(err, answers[id].Err())
		for i := range groups {
			groups[i].WithShareOffsets = true
		}
		for g := range observed.EachGroup(ctx, c.admin, id, groups) {
			err = cmp.Or(err, g.Err)
			o.addGroup(g)
		}
	}
	return err
}

func (o *observation) addGroup(g observed.Group) {
	byTopic := map[string]*reader{}
	of := func(topic string) *reader {
		if byTopic[topic] == nil {
			byTopic[topic] = &reader{group: g.Name, commits: map[int32]int64{}}
		}
		return byTopic[topic]
	}
	for _, p := range g.Assigned {
		of(p.Topic).active = true
	}
	for _, commit := range g.Commits {
		if r := of(commit.Topic); commit.Offset != observed.UnknownShareOffset {
			r.commits[commit.Partition] = commit.Offset
		}
	}
	for topic, r := range byTopic {
		if o.logs[topic] != nil {
			o.readers[topic] = append(o.readers[topic], r)
		}
	}
}
