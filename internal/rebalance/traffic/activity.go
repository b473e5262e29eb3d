package traffic

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// The Sampler misses some traffic, or may measure it wrongly. Each such case is called a blind spot, and has a fixed reason,
// such as RareCommits. The fields named Doubt hold that reason for a figure that is uncertain, and are empty for a reliable
// figure.

// Activity is all traffic that the brokers really send and receive. Unlike a Measurement, which has only the steady traffic
// that rebalance plans use, it includes consumers that replay old records, replicas that catch up, and reads from followers.
// Such traffic is temporary or would not move with a partition's leader. Rates are per second.
type Activity struct {
	Window       Window
	Registration observed.Registration
	// Partitions are sorted by topic and partition.
	Partitions []PartitionActivity
	// BrokerDoubts are the reasons of the blind spots that affect a broker as a whole.
	BrokerDoubts map[int32][]string
	BlindSpots   []BlindSpot
	// BrokerErrors says why the last sample of a broker has failed.
	BrokerErrors map[int32]error
}

// PartitionActivity is the traffic of one partition.
type PartitionActivity struct {
	observed.TopicPartition
	// Leader is the ID of the partition's leader, or -1 if it has no leader.
	Leader int32
	// Replicas is the assignment, InSync the ISR, and Size the bytes of the leader's log.
	Replicas, InSync []int32
	Size             int64
	// Measured is false if all rates are unknown.
	Measured bool
	// Bytes and Records are what producers write.
	Bytes, Records float64
	// SteadyOut is the consumer traffic that rebalance plans assume. It is the field Bytes multiplied by the number of
	// consumer groups that read the partition regularly.
	SteadyOut float64
	Followers []Follower
	Reads     []Read
	// Doubt is the reason of a blind spot, if Bytes may be wrong.
	Doubt string
}

// Follower is the replication traffic that one follower on a running broker fetches from the partition's leader.
type Follower struct {
	Broker int32
	Bytes  float64
	Doubt  string
}

// Read is the traffic that one consumer group fetches from one partition.
type Read struct {
	Group string
	// Member is the group member that the partition is assigned to. It is nil for a consumer that commits offsets without
	// joining the group.
	Member *observed.Member
	// Broker is the broker that the consumer fetches from.
	Broker         int32
	Bytes, Records float64
	// Lag is the consumer lag in offsets. It is negative if the group has committed nothing.
	Lag   int64
	Doubt string
	// MarginOfError is the largest possible error of Bytes, in bytes per second. It is set only if Doubt is set.
	MarginOfError float64
	// Stalled reports that Member has consumer lag and commits nothing. Blocked reports that an open transaction is the
	// cause.
	Stalled, Blocked bool
}

// Activity computes the traffic in the sliding window that ends with the last sample. Until the samples cover a whole
// window, it uses the shorter time that they do cover. It returns nil before the second sample, and if the last sample is
// too old.
func (s *Sampler) Activity() *Activity {
	if s.isLastSampleTooOld() || s.lastSampleAt.Sub(s.firstSampleAt) < time.Millisecond {
		return nil
	}
	a := &Activity{Registration: s.registration, BrokerDoubts: map[int32][]string{}, Partitions: make([]PartitionActivity, len(s.partitions))}
	a.Registration.Brokers = slices.DeleteFunc(slices.Clone(a.Registration.Brokers), s.isRetired)
	var w windowSpan
	a.Window, w = s.currentWindow()
	blindSpots, byPartition := affectedNamesByReason{}, make(map[*partition]*PartitionActivity, len(s.partitions))
	for i, p := range slices.SortedFunc(maps.Values(s.partitions), func(a, b *partition) int { return observed.Compare(a.name, b.name) }) {
		a.Partitions[i], byPartition[p] = s.activityOf(p, w, blindSpots), &a.Partitions[i]
		if p.leaderChangedAt > w.from && byPartition[p].Bytes > 0 {
			blindSpots.add(ChangedLeaders, p.name.Topic)
			a.addBrokerDoubt(ChangedLeaders, p.leader, p.formerLeader)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.groups)) {
		g := s.groups[name]
		for p, readState := range g.partitions {
			if activity := byPartition[p]; activity != nil && activity.Measured {
				s.addRead(activity, g, readState, p, w, blindSpots)
			}
		}
	}
	for name := range s.deletedTopics {
		blindSpots.add(DeletedTopics, name)
	}
	a.BlindSpots = s.describeBlindSpots(blindSpots,
		map[string]string{LaggingGroups: "Consumers lag in %s: bytes out are estimated from their commits."})
	s.addClusterDoubts(a, blindSpots)
	return a
}

// activityOf returns the traffic of a partition's producers and followers. addRead adds the consumers later.
func (s *Sampler) activityOf(p *partition, w windowSpan, blindSpots affectedNamesByReason) PartitionActivity {
	written, blindSpotReason := p.writtenIn(w, blindSpots)
	a := PartitionActivity{TopicPartition: p.name, Leader: p.leader, Measured: isRateKnown(blindSpotReason),
		Bytes: written.bytes, Records: written.records, Doubt: blindSpotReason}
	a.Replicas, a.InSync, a.Size = p.replicas, p.inSync, p.lastLogState.bytes
	if blindSpotReason == "" && p.firstSampledAt > w.from && written.bytes > 0 {
		a.Doubt = NewTopics
		blindSpots.add(NewTopics, p.name.Topic)
	}
	for _, broker := range p.replicas {
		if _, running := s.partitionsByLeader[broker]; broker == p.leader || !running {
			continue
		}
		f := Follower{Broker: broker, Bytes: written.bytes}
		if c := s.followerMeters[followerKey{p, broker}]; c != nil {
			// PartialCopies means that only a part of what the follower copied from the leader may have been measured.
			if f.Bytes = c.rate(w, written.bytes); c.growthUnobservedAt >= w.from && p.lastLogState.bytes > 0 {
				f.Doubt = PartialCopies
				blindSpots.add(PartialCopies, p.name.Topic)
			}
		}
		a.Followers = append(a.Followers, f)
	}
	return a
}

// addRead adds to a partition's activity what one consumer group reads. It skips idle groups that read nothing.
func (s *Sampler) addRead(activity *PartitionActivity, g *group, readState *consumption, p *partition, w windowSpan,
	blindSpots affectedNamesByReason) {
	reading := g.estimateRead(readState, p, w, throughput{activity.Bytes, activity.Records})
	if reading.steady {
		activity.SteadyOut += activity.Bytes
	}
	// A group that has not been seen to commit (its commitHistory is nil) is normally assumed to read what is written. But if
	// an open transaction blocks the group, it reads nothing.
	if readState.atStableOffset && reading.blindSpotReason == RareCommits && readState.commitHistory == nil {
		reading.throughput, reading.blindSpotReason = throughput{}, StalledGroups
	}
	if reading.bytes == 0 && reading.blindSpotReason == "" && g.isIdle(w.to) {
		if readState.lag() > maxTransactionMarkers {
			blindSpots.add(IdleGroups, g.Name)
		}
		return
	}
	read := Read{Group: g.Name, Member: readState.member, Bytes: reading.bytes, Records: reading.records,
		Lag: readState.lag(), Doubt: reading.blindSpotReason}
	read.Stalled = reading.blindSpotReason == StalledGroups && readState.member != nil
	read.Blocked = read.Stalled && readState.atStableOffset
	if readState.offsetsSeenAt == 0 {
		read.Lag = -1
	}
	var certain bool
	if read.Broker, certain = s.fetchSource(p, readState.member); !certain && read.Bytes > 0 {
		read.Doubt = UnknownFetchSource
	}
	if read.Doubt != "" {
		read.MarginOfError = max(read.Bytes, activity.Bytes) + p.maxUnnoticedBytes(read)/w.seconds()
	}
	blindSpots.add(read.Doubt, g.Name)
	if readState.commitHistory != nil && readState.commitHistory.missedTargetAt >= w.from {
		blindSpots.add(LaggingGroups, g.Name)
	}
	activity.Reads = append(activity.Reads, read)
}

// maxUnnoticedBytes returns how many bytes a consumer could have fetched without a commit that shows it. That is normally
// the size of the whole log. For a consumer that commits rarely, it is the size of its consumer lag. There is no limit for
// a stalled consumer, which may be fetching the same records again and again.
func (p *partition) maxUnnoticedBytes(read Read) float64 {
	switch retainedOffsets := p.lastLogState.endOffset - p.lastLogState.startOffset; {
	case read.Doubt == StalledGroups:
		return math.Inf(1)
	case read.Doubt == RareCommits && read.Lag < retainedOffsets:
		return float64(p.lastLogState.bytes) * float64(read.Lag) / float64(retainedOffsets)
	}
	return float64(p.lastLogState.bytes)
}

// isRetired reports whether a broker was emptied and stopped, but never unregistered.
func (s *Sampler) isRetired(b observed.Broker) bool {
	return b.Fenced && !slices.ContainsFunc(slices.Collect(maps.Values(s.partitions)), func(p *partition) bool { return slices.Contains(p.replicas, b.ID) })
}

// addClusterDoubts fills in Activity.BrokerDoubts for the blind spots that are not tied to one partition.
func (s *Sampler) addClusterDoubts(a *Activity, blindSpots affectedNamesByReason) {
	running := slices.Collect(maps.Keys(s.partitionsByLeader))
	a.BrokerErrors = maps.Clone(s.sampleErrByBroker)
	a.addBrokerDoubt(UnmeasuredBrokers, slices.Collect(maps.Keys(s.sampleErrByBroker))...)
	// The traffic that these blind spots hide could be on any broker, so mark all running brokers.
	for _, reason := range []string{UnmeasuredGroups, HiddenTopics, HiddenGroups, TooManyGroups, DeletedTopics} {
		if len(blindSpots[reason]) > 0 || reason == UnmeasuredGroups && len(s.groupErrors) > 0 {
			a.addBrokerDoubt(reason, running...)
		}
	}
}

func (a *Activity) addBrokerDoubt(reason string, brokers ...int32) {
	for _, id := range brokers {
		if !slices.Contains(a.BrokerDoubts[id], reason) {
			a.BrokerDoubts[id] = append(a.BrokerDoubts[id], reason)
		}
	}
}
