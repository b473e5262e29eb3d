package traffic

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// A blind spot is traffic that the Sampler misses or may have wrong. A "doubt" in this file is the reason of the blind spot
// that affects a figure, such as RareCommits. It is empty if the figure is reliable.

// Activity is what the brokers really send and receive, including consumers that replay old records, replicas that catch
// up, and reads from followers. A Measurement, which plans use, leaves such traffic out, because it is temporary or would
// not move with a partition's leader. Rates are per second.
type Activity struct {
	Window       Window
	Registration observed.Registration
	// Partitions are sorted by topic and partition.
	Partitions []PartitionActivity
	// BrokerDoubts are the reasons of the blind spots that affect a broker as a whole.
	BrokerDoubts map[int32][]string
	BlindSpots   []BlindSpot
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
	// SteadyOut is the bytes out that a Measurement, and therefore a plan, assumes: Bytes times the number of consumer
	// groups that read the partition regularly.
	SteadyOut float64
	Followers []Follower
	Reads     []Read
	// Doubt is the reason of a blind spot, if Bytes may be wrong.
	Doubt string
}

// Follower is what a running broker fetches from the leader.
type Follower struct {
	Broker int32
	Bytes  float64
	Doubt  string
}

// Read is what a consumer group fetches.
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
	// MaxError is by how many bytes per second Bytes can be wrong at most if Doubt is set.
	MaxError float64
	// Stalled reports that Member is behind and commits nothing, and Blocked that an open transaction is the cause.
	Stalled, Blocked bool
}

// Activity computes the traffic up to the last sample. Until the samples cover a whole window, it uses the shorter time
// that they do cover. It returns nil before the second sample, and if the last sample is too old.
func (s *Sampler) Activity() *Activity {
	if s.outdated() || s.lastSampleAt.Sub(s.firstSampleAt) < time.Millisecond {
		return nil
	}
	a := &Activity{Registration: s.registration, BrokerDoubts: map[int32][]string{}, Partitions: make([]PartitionActivity, len(s.partitions))}
	a.Registration.Brokers = slices.DeleteFunc(slices.Clone(a.Registration.Brokers), s.retired)
	var w span
	a.Window, w = s.currentWindow()
	found, index := blindSpotNames{}, make(map[*partition]*PartitionActivity, len(s.partitions))
	for i, p := range slices.SortedFunc(maps.Values(s.partitions), func(a, b *partition) int { return observed.Compare(a.name, b.name) }) {
		a.Partitions[i], index[p] = s.activityOf(p, w, found), &a.Partitions[i]
		if p.movedAt > w.from && index[p].Bytes > 0 {
			found.add(ChangedLeaders, p.name.Topic)
			a.doubt(ChangedLeaders, p.leader, p.formerLeader)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.groups)) {
		g := s.groups[name]
		for p, r := range g.partitions {
			if activity := index[p]; activity != nil && activity.Measured {
				s.addRead(activity, g, r, p, w, found)
			}
		}
	}
	for name := range s.deletedTopics {
		found.add(DeletedTopics, name)
	}
	a.BlindSpots = s.blindSpots(found, map[string]string{LaggingGroups: "Consumers lag in %s: bytes out are estimated from their commits."})
	s.doubtBrokers(a, found)
	return a
}

func (s *Sampler) activityOf(p *partition, w span, found blindSpotNames) PartitionActivity {
	written, doubt := p.writtenIn(w, found)
	a := PartitionActivity{TopicPartition: p.name, Leader: p.leader, Measured: isMeasured(doubt), Bytes: written.bytes, Records: written.records, Doubt: doubt}
	a.Replicas, a.InSync, a.Size = p.replicas, p.inSync, p.last.bytes
	if doubt == "" && p.firstSampledAt > w.from && written.bytes > 0 {
		a.Doubt = NewTopics
		found.add(NewTopics, p.name.Topic)
	}
	for _, broker := range p.replicas {
		if _, running := s.byLeader[broker]; broker == p.leader || !running {
			continue
		}
		f := Follower{Broker: broker, Bytes: written.bytes}
		if c := s.copies[replica{p, broker}]; c != nil {
			if f.Bytes = c.rate(w, written.bytes); c.missedAt >= w.from && p.last.bytes > 0 {
				f.Doubt = PartialCopies
				found.add(PartialCopies, p.name.Topic)
			}
		}
		a.Followers = append(a.Followers, f)
	}
	return a
}

func (s *Sampler) addRead(to *PartitionActivity, g *group, r *consumption, p *partition, w span, found blindSpotNames) {
	reading := g.readingOf(r, p, w, flow{to.Bytes, to.Records})
	if reading.steady {
		to.SteadyOut += to.Bytes
	}
	// A group that has not committed yet is normally assumed to read what is written. This group waits behind an open
	// transaction, so it reads nothing.
	if r.atStableOffset && reading.doubt == RareCommits && r.progress == nil {
		reading.flow, reading.doubt = flow{}, StalledGroups
	}
	if reading.bytes == 0 && reading.doubt == "" && g.idle(w.to) {
		if r.lag() > maxTransactionMarkers {
			found.add(IdleGroups, g.Name)
		}
		return
	}
	read := Read{Group: g.Name, Member: r.member, Bytes: reading.bytes, Records: reading.records, Lag: r.lag(), Doubt: reading.doubt}
	read.Stalled = reading.doubt == StalledGroups && r.member != nil
	read.Blocked = read.Stalled && r.atStableOffset
	if r.readAt == 0 {
		read.Lag = -1
	}
	var certain bool
	if read.Broker, certain = s.sourceOf(p, r.member); !certain && read.Bytes > 0 {
		read.Doubt = UnknownFetchSource
	}
	if read.Doubt != "" {
		read.MaxError = max(read.Bytes, to.Bytes) + p.unreadBytes(read)/w.seconds()
	}
	found.add(read.Doubt, g.Name)
	if r.progress != nil && r.progress.laggedAt >= w.from {
		found.add(LaggingGroups, g.Name)
	}
	to.Reads = append(to.Reads, read)
}

// unreadBytes is how much a consumer could have fetched without a commit that shows it.
func (p *partition) unreadBytes(read Read) float64 {
	switch retained := p.last.endOffset - p.last.startOffset; {
	case read.Doubt == StalledGroups:
		return math.Inf(1)
	case read.Doubt == RareCommits && read.Lag < retained:
		return float64(p.last.bytes) * float64(read.Lag) / float64(retained)
	}
	return float64(p.last.bytes)
}

// retired reports whether a broker was emptied and stopped, but never unregistered.
func (s *Sampler) retired(b observed.Broker) bool {
	return b.Fenced && !slices.ContainsFunc(slices.Collect(maps.Values(s.partitions)), func(p *partition) bool { return slices.Contains(p.replicas, b.ID) })
}

func (s *Sampler) doubtBrokers(a *Activity, found blindSpotNames) {
	running := slices.Collect(maps.Keys(s.byLeader))
	a.doubt(UnmeasuredBrokers, slices.Collect(maps.Keys(s.logErrors))...)
	// The traffic that these blind spots hide could be on any broker, so mark all running brokers.
	for _, reason := range []string{UnmeasuredGroups, HiddenTopics, HiddenGroups, TooManyGroups, DeletedTopics} {
		if len(found[reason]) > 0 || reason == UnmeasuredGroups && len(s.groupErrors) > 0 {
			a.doubt(reason, running...)
		}
	}
}

func (a *Activity) doubt(reason string, brokers ...int32) {
	for _, id := range brokers {
		if !slices.Contains(a.BrokerDoubts[id], reason) {
			a.BrokerDoubts[id] = append(a.BrokerDoubts[id], reason)
		}
	}
}
