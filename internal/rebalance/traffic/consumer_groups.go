package traffic

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file keeps the Sampler's view of the consumer groups up to date. It lists the groups on each broker, and then
// "describes" them: it asks the coordinator for their members and committed offsets. The Sampler later computes from these
// offsets how much each group reads.

// A group is idle if it has no members and its committed offsets do not change. Kafka keeps the offsets of an abandoned
// group for a week, so there can be very many idle groups. These limits bound the memory and the requests that the Sampler
// spends on groups.
//
// A group is tracked if the Sampler keeps its committed offset for each partition. For an untracked group, it keeps only a
// checksum of the offsets, which is enough to notice when the group commits again.
const (
	// maxTrackedPartitions limits the tracked partitions of all groups together. A partition that two groups read counts
	// twice. maxGroups limits the known groups, tracked or not. Groups with members are still added beyond that limit, up
	// to twice maxGroups.
	maxTrackedPartitions = 500_000
	maxGroups            = 100_000
	// maxTrackedIdleGroups and maxTrackedIdlePartitions limit how many idle groups are tracked, and how many partitions
	// these groups have in total. Some idle groups are tracked because a group that commits seldom looks idle too.
	maxTrackedIdleGroups     = 250
	maxTrackedIdlePartitions = 20_000
	// idleChecksPerSecond is how many untracked idle groups each broker is asked about per second. maxIdleCheckInterval is
	// the longest time between two checks of a tracked idle group.
	idleChecksPerSecond  = 250
	maxIdleCheckInterval = time.Minute
)

// maxClientIDLength limits how much of a member's client ID is kept.
const maxClientIDLength = 300

// group is the known state of a consumer group.
type group struct {
	observed.ListedGroup
	coordinator int32
	// partitions is nil for an untracked group, of which only offsetsChecksum is kept.
	partitions      map[*partition]*consumption
	offsetsChecksum int64
	// describedAt has the last two times at which the group was described, newest first. Only successful requests count.
	describedAt [2]timestamp
	// firstListedAt and listedAt are when a broker first and last listed the group. describeAttemptedAt is the time of the
	// last attempt to describe the group, even if that failed. activeAt is when the group last had members or new commits.
	firstListedAt, listedAt, describeAttemptedAt, activeAt timestamp
	// mayLag reports that the group may not be keeping up with the producers. Its read rate then has to be computed from
	// the times of its commits, so it is described in every sample.
	mayLag bool
	// partlyTracked reports that some of the group's partitions are not tracked, because maxTrackedPartitions was reached.
	partlyTracked bool
	err           error
}

func (g *group) isIdle(now timestamp) bool {
	return g.activeAt == 0 || now.since(g.activeAt) > longestCommitInterval
}

func (g *group) unchangedFor(now timestamp) time.Duration {
	return now.since(max(g.activeAt, g.firstListedAt))
}

// isCheckDue reports whether an idle group should be described again. The longer the group has been idle, the longer the wait.
func (g *group) isCheckDue(now timestamp, window time.Duration) bool {
	// A tracked group waits an eighth of the time for which it has been idle, and an untracked group at least half of that
	// time. periodsPerWindow, which is 8, serves only as the divisor here. window is the time span over which traffic is
	// averaged.
	wait := min(g.unchangedFor(now)/periodsPerWindow, maxIdleCheckInterval)
	if g.partitions == nil {
		wait = max(g.unchangedFor(now)/2, min(window/4, maxIdleCheckInterval))
	}
	failed := g.err != nil && !errors.Is(g.err, observed.ErrAuthorization)
	return g.describeAttemptedAt == 0 || failed || now.since(g.describeAttemptedAt) >= min(wait, longestCommitInterval)
}

// groupUpdate collects the answers of all group coordinators during one sample. The coordinators are asked concurrently, so
// mu guards the Sampler's groups and the counters.
type groupUpdate struct {
	*Sampler
	now timestamp

	mu sync.Mutex
	// These counters are compared with maxTrackedPartitions, maxTrackedIdleGroups and maxTrackedIdlePartitions.
	trackedPartitions, idleGroups, idlePartitions int
}

func (s *Sampler) newGroupUpdate() *groupUpdate {
	u := &groupUpdate{Sampler: s, now: s.timestamp(s.lastSampleAt)}
	for _, g := range s.groups {
		if u.trackedPartitions += len(g.partitions); g.partitions != nil && g.isIdle(u.now) {
			u.idleGroups, u.idlePartitions = u.idleGroups+1, u.idlePartitions+len(g.partitions)
		}
	}
	return u
}

// refreshGroups lists the groups that each broker coordinates, and describes those that are due. It then stops tracking
// idle groups beyond the limits, and forgets the groups that were deleted.
func (s *Sampler) refreshGroups(ctx context.Context) {
	u := s.newGroupUpdate()
	s.ignoredGroup = ""
	s.groupErrors = observed.MapConcurrently(slices.Sorted(maps.Keys(s.partitionsByLeader)), func(broker int32) error {
		if err := s.sampleErrByBroker[broker]; err != nil {
			return err
		}
		listed, err := s.kafka.ListGroups(ctx, broker)
		u.describeGroups(ctx, broker, u.chooseGroupsToDescribe(broker, listed))
		return err
	})
	maps.DeleteFunc(s.groupErrors, func(_ int32, err error) bool { return err == nil })
	// A group may be missing from one listing while it moves to another coordinator. It is therefore forgotten only if it
	// was missing from the previous listing too.
	previousListingAt := s.timestamp(s.metadataReadAt)
	for name, g := range s.groups {
		tooManyIdle := u.idleGroups > maxTrackedIdleGroups || u.idlePartitions > maxTrackedIdlePartitions
		if tooManyIdle && g.partitions != nil && g.unchangedFor(u.now) > max(s.window, longestCommitInterval) {
			u.idleGroups, u.idlePartitions = u.idleGroups-1, u.idlePartitions-len(g.partitions)
			g.partitions, g.mayLag, g.partlyTracked = nil, false, false
		}
		maps.DeleteFunc(g.partitions, func(_ *partition, readState *consumption) bool {
			return g.describeAttemptedAt.since(readState.observedAt) > s.window
		})
		if g.listedAt < previousListingAt && (len(s.groupErrors) == 0 || u.now.since(g.listedAt) > s.window) {
			delete(s.groups, name)
		}
	}
}

// describeGroupsThatMayLag describes the groups that have mayLag set, to learn the times of their commits more
// precisely. It runs in every sample that does not call refreshGroups.
func (s *Sampler) describeGroupsThatMayLag(ctx context.Context) {
	u, byCoordinator := s.newGroupUpdate(), map[int32][]observed.ListedGroup{}
	for _, g := range s.groups {
		if _, running := s.partitionsByLeader[g.coordinator]; g.mayLag && running && !g.isIdle(u.now) &&
			s.sampleErrByBroker[g.coordinator] == nil {
			byCoordinator[g.coordinator] = append(byCoordinator[g.coordinator], g.ListedGroup)
		}
	}
	observed.MapConcurrently(slices.Collect(maps.Keys(byCoordinator)), func(broker int32) struct{} {
		u.describeGroups(ctx, broker, byCoordinator[broker])
		return struct{}{}
	})
}

// chooseGroupsToDescribe records the groups that a broker has listed, and returns the groups to describe in this sample.
// Active groups are always described, and idle groups when their check is due. Untracked idle groups are also limited to
// idleChecksPerSecond, so the groups that have waited longest go first.
func (u *groupUpdate) chooseGroupsToDescribe(broker int32, listed []observed.ListedGroup) []observed.ListedGroup {
	u.mu.Lock()
	defer u.mu.Unlock()
	var chosen, untracked []observed.ListedGroup
	for _, l := range listed {
		g := u.groups[l.Name]
		if g == nil && len(u.groups) >= maxGroups && (!l.HasMembers || len(u.groups) >= 2*maxGroups) {
			u.ignoredGroup = l.Name
			continue
		}
		if g == nil {
			g = &group{firstListedAt: u.now}
			u.groups[l.Name] = g
		}
		if g.ListedGroup, g.coordinator, g.listedAt = l, broker, u.now; l.HasMembers {
			g.activeAt = u.now
		}
		switch {
		case !g.isIdle(u.now), g.partitions != nil && g.isCheckDue(u.now, u.window):
			chosen = append(chosen, l)
		case g.isCheckDue(u.now, u.window):
			untracked = append(untracked, l)
		}
	}
	slices.SortStableFunc(untracked, func(a, b observed.ListedGroup) int {
		return cmp.Compare(u.groups[a.Name].describeAttemptedAt, u.groups[b.Name].describeAttemptedAt)
	})
	elapsed := u.lastSampleAt.Sub(cmp.Or(u.metadataReadAt, u.lastSampleAt))
	return append(chosen, untracked[:min(len(untracked), int(idleChecksPerSecond*max(1, elapsed.Seconds())))]...)
}

func (u *groupUpdate) describeGroups(ctx context.Context, broker int32, listed []observed.ListedGroup) {
	for described := range observed.EachGroup(ctx, u.kafka, broker, listed) {
		u.mu.Lock()
		u.recordDescription(u.groups[described.Name], described)
		u.mu.Unlock()
	}
}

// recordDescription records the members and committed offsets that the group coordinator returned.
func (u *groupUpdate) recordDescription(g *group, described observed.Group) {
	if g.describeAttemptedAt, g.err = u.now, described.Err; g.err == nil {
		u.compareCommits(g, described.Commits)
	}
	if g.partitions == nil {
		return
	}
	g.mayLag, g.partlyTracked = false, false
	for _, name := range described.Assigned {
		if readState, _ := u.consumptionOf(g, name); readState != nil {
			readState.recordAssignment(u.now, g.describedAt[1])
		}
	}
	for _, c := range described.Commits {
		if readState, p := u.consumptionOf(g, c.TopicPartition); readState != nil && !p.lastLogState.at.IsZero() {
			if !g.HasMembers && readState.assignedAt != 0 && readState.assignedAt < g.describedAt[1] &&
				c.Offset != readState.committedOffset {
				*readState = consumption{observedAt: u.now} // the offsets were reset after the members had left
			}
			readState.recordCommit(u.now, c.Offset, p.lastLogState)
			g.mayLag = g.mayLag || readState.needsFrequentSamples(u.now, u.window)
		}
	}
	for _, m := range described.Members {
		member := &observed.Member{ClientID: words.CutEnd(m.ClientID, maxClientIDLength), Host: m.Host, Rack: m.Rack, RackUnknown: m.RackUnknown}
		for _, name := range m.Assigned {
			if readState := g.partitions[u.partitions[name]]; readState != nil {
				readState.member = member
			}
		}
	}
}

// compareCommits finds out whether a group is idle, and decides whether its partitions are tracked.
func (u *groupUpdate) compareCommits(g *group, commits []observed.Commit) {
	checksum, isFirstDescription := int64(0), g.describedAt[0] == 0
	for _, c := range commits {
		checksum = 31*checksum + c.Offset
	}
	if !isFirstDescription && checksum != g.offsetsChecksum {
		g.activeAt = u.now
	}
	g.offsetsChecksum = checksum
	pushFront(g.describedAt[:], u.now)
	switch {
	case g.partitions != nil:
	case !g.isIdle(u.now):
		g.partitions = map[*partition]*consumption{}
	case isFirstDescription && u.idleGroups < maxTrackedIdleGroups && u.idlePartitions+len(commits) <= maxTrackedIdlePartitions:
		g.partitions = map[*partition]*consumption{}
		u.idleGroups, u.idlePartitions = u.idleGroups+1, u.idlePartitions+len(commits)
	}
}

// consumptionOf returns the state of a group's consumption of a partition, which it creates if needed. It returns nil if
// the partition is unknown, or if maxTrackedPartitions is reached.
func (u *groupUpdate) consumptionOf(g *group, name observed.TopicPartition) (*consumption, *partition) {
	p := u.partitions[name]
	readState := g.partitions[p]
	switch {
	case p == nil:
		return nil, nil
	case readState == nil && u.trackedPartitions >= maxTrackedPartitions:
		g.partlyTracked = true
		return nil, nil
	case readState == nil:
		readState = &consumption{}
		g.partitions[p] = readState
		u.trackedPartitions++
	}
	readState.observedAt = u.now
	return readState, p
}

// mayReadUntrackedPartitions reports whether a group may be reading partitions that are not tracked. That is possible for a
// partly tracked group, and for an untracked group that has not been watched long enough to be sure that it is idle.
func (g *group) mayReadUntrackedPartitions(now timestamp) bool {
	return g.partlyTracked || g.partitions == nil && g.err == nil &&
		(g.describedAt[1] == 0 || g.unchangedFor(now) < longestCommitInterval)
}
