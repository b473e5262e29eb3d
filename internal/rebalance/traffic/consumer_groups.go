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

// Kafka keeps the commits of an abandoned group for a week, so there can be very many idle groups: those without members
// whose commits stand still. These limits bound the memory and the requests that the Sampler spends on groups.
//
// A group is tracked if the Sampler keeps its committed offset for each partition. For an untracked group, it keeps only a
// checksum of the offsets, which is enough to notice when the group commits again.
const (
	// maxTracked is the most pairs of a group and a partition that are tracked. maxGroups is the most groups that are kept
	// at all. Groups with members are still added beyond that, up to twice maxGroups.
	maxTracked = 500_000
	maxGroups  = 100_000
	// maxIdleGroups and maxIdleTracked limit how many idle groups are tracked, and how many partitions these have in total.
	// Idle groups are tracked at all because a group may only look idle, and commit seldom.
	maxIdleGroups  = 250
	maxIdleTracked = 20_000
	// idleChecksPerSecond is how many untracked idle groups each broker is asked about per second. idleRecheck is the
	// longest time between two checks of a tracked idle group.
	idleChecksPerSecond = 250
	idleRecheck         = time.Minute
)

// group is the known state of a consumer group.
type group struct {
	observed.ListedGroup
	coordinator int32
	// partitions is nil if only the checksum of the commits is kept.
	partitions map[*partition]*consumption
	checksum   int64
	// describedAt has the last two times at which the group was described, newest first. Only successful requests count.
	describedAt [2]timestamp
	// firstListedAt and listedAt are when a broker first and last listed the group. askedAt is the time of the last attempt
	// to describe it, even if that failed. activeAt is when the group last had members or new commits.
	firstListedAt, listedAt, askedAt, activeAt timestamp
	// behind reports that the group may not be keeping up with the producers. Its read rate then has to be computed from
	// the times of its commits, so it is described in every sample.
	behind bool
	// truncated reports that some of its partitions did not fit into maxTracked.
	truncated bool
	err       error
}

func (g *group) idle(now timestamp) bool {
	return g.activeAt == 0 || now.since(g.activeAt) > longestCommitInterval
}

func (g *group) unchangedFor(now timestamp) time.Duration {
	return now.since(max(g.activeAt, g.firstListedAt))
}

// due reports whether an idle group should be described again. The longer the group has been idle, the longer the wait.
func (g *group) due(now timestamp, window time.Duration) bool {
	wait := min(g.unchangedFor(now)/periods, idleRecheck)
	if g.partitions == nil {
		wait = max(g.unchangedFor(now)/2, min(window/4, idleRecheck))
	}
	failed := g.err != nil && !errors.Is(g.err, observed.ErrAuthorization)
	return g.askedAt == 0 || failed || now.since(g.askedAt) >= min(wait, longestCommitInterval)
}

// groupUpdate collects the answers of all group coordinators during one sample. They answer concurrently, and mu guards the
// state.
type groupUpdate struct {
	*Sampler
	now timestamp

	mu                               sync.Mutex
	tracked, idleGroups, idleTracked int
}

func (s *Sampler) newGroupUpdate() *groupUpdate {
	u := &groupUpdate{Sampler: s, now: s.timestamp(s.lastSampleAt)}
	for _, g := range s.groups {
		if u.tracked += len(g.partitions); g.partitions != nil && g.idle(u.now) {
			u.idleGroups, u.idleTracked = u.idleGroups+1, u.idleTracked+len(g.partitions)
		}
	}
	return u
}

// refreshGroups asks each broker for the groups that it coordinates.
func (s *Sampler) refreshGroups(ctx context.Context) {
	u := s.newGroupUpdate()
	s.untrackedGroup = ""
	s.groupErrors = observed.AskEach(slices.Sorted(maps.Keys(s.byLeader)), func(broker int32) error {
		if err := s.logErrors[broker]; err != nil {
			return err
		}
		listed, err := s.kafka.ListGroups(ctx, broker)
		u.describe(ctx, broker, u.choose(broker, listed))
		return err
	})
	maps.DeleteFunc(s.groupErrors, func(_ int32, err error) bool { return err == nil })
	// A group may be missing from one listing while it moves to another coordinator. It is therefore forgotten only if it
	// was missing from the previous listing too.
	before := s.timestamp(s.metadataReadAt)
	for name, g := range s.groups {
		tooMany := u.idleGroups > maxIdleGroups || u.idleTracked > maxIdleTracked
		if tooMany && g.partitions != nil && g.unchangedFor(u.now) > max(s.window, longestCommitInterval) {
			u.idleGroups, u.idleTracked = u.idleGroups-1, u.idleTracked-len(g.partitions)
			g.partitions, g.behind, g.truncated = nil, false, false
		}
		maps.DeleteFunc(g.partitions, func(_ *partition, r *consumption) bool { return g.askedAt.since(r.observedAt) > s.window })
		if g.listedAt < before && (len(s.groupErrors) == 0 || u.now.since(g.listedAt) > s.window) {
			delete(s.groups, name)
		}
	}
}

// followGroupsBehind describes only the groups that have group.behind set. It runs in the samples that do not list all
// groups.
func (s *Sampler) followGroupsBehind(ctx context.Context) {
	u, behind := s.newGroupUpdate(), map[int32][]observed.ListedGroup{}
	for _, g := range s.groups {
		if _, running := s.byLeader[g.coordinator]; g.behind && running && !g.idle(u.now) && s.logErrors[g.coordinator] == nil {
			behind[g.coordinator] = append(behind[g.coordinator], g.ListedGroup)
		}
	}
	observed.AskEach(slices.Collect(maps.Keys(behind)), func(broker int32) struct{} {
		u.describe(ctx, broker, behind[broker])
		return struct{}{}
	})
}

// choose records the groups that a broker has listed, and returns those that should be described in this sample.
func (u *groupUpdate) choose(broker int32, listed []observed.ListedGroup) []observed.ListedGroup {
	u.mu.Lock()
	defer u.mu.Unlock()
	var chosen, idle []observed.ListedGroup
	for _, l := range listed {
		g := u.groups[l.Name]
		if g == nil && len(u.groups) >= maxGroups && (!l.HasMembers || len(u.groups) >= 2*maxGroups) {
			u.untrackedGroup = l.Name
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
		case !g.idle(u.now), g.partitions != nil && g.due(u.now, u.window):
			chosen = append(chosen, l)
		case g.due(u.now, u.window):
			idle = append(idle, l)
		}
	}
	slices.SortStableFunc(idle, func(a, b observed.ListedGroup) int {
		return cmp.Compare(u.groups[a.Name].askedAt, u.groups[b.Name].askedAt)
	})
	elapsed := u.lastSampleAt.Sub(cmp.Or(u.metadataReadAt, u.lastSampleAt))
	return append(chosen, idle[:min(len(idle), int(idleChecksPerSecond*max(1, elapsed.Seconds())))]...)
}

func (u *groupUpdate) describe(ctx context.Context, broker int32, listed []observed.ListedGroup) {
	for described := range observed.EachGroup(ctx, u.kafka, broker, listed) {
		u.mu.Lock()
		u.add(u.groups[described.Name], described)
		u.mu.Unlock()
	}
}

// add records the members and committed offsets that the group coordinator returned.
func (u *groupUpdate) add(g *group, described observed.Group) {
	if g.askedAt, g.err = u.now, described.Err; g.err == nil {
		u.compareCommits(g, described.Commits)
	}
	if g.partitions == nil {
		return
	}
	g.behind, g.truncated = false, false
	for _, name := range described.Assigned {
		if r, _ := u.consumptionOf(g, name); r != nil {
			r.recordAssignment(u.now, g.describedAt[1])
		}
	}
	for _, c := range described.Commits {
		if r, p := u.consumptionOf(g, c.TopicPartition); r != nil && !p.last.at.IsZero() {
			if !g.HasMembers && r.assignedAt != 0 && r.assignedAt < g.describedAt[1] && c.Offset != r.committedOffset {
				*r = consumption{observedAt: u.now} // the offsets were reset after the members had left
			}
			r.recordCommit(u.now, c.Offset, p.last)
			g.behind = g.behind || r.needsTiming(u.now, u.window)
		}
	}
	for _, m := range described.Members {
		member := &observed.Member{ClientID: words.CutEnd(m.ClientID, maxCauseLength), Host: m.Host, Rack: m.Rack, RackUnknown: m.RackUnknown}
		for _, name := range m.Assigned {
			if r := g.partitions[u.partitions[name]]; r != nil {
				r.member = member
			}
		}
	}
}

// compareCommits finds out whether a group is idle, and decides whether its partitions are tracked.
func (u *groupUpdate) compareCommits(g *group, commits []observed.Commit) {
	checksum, first := int64(0), g.describedAt[0] == 0
	for _, c := range commits {
		checksum = 31*checksum + c.Offset
	}
	if !first && checksum != g.checksum {
		g.activeAt = u.now
	}
	g.checksum = checksum
	pushFront(g.describedAt[:], u.now)
	switch {
	case g.partitions != nil:
	case !g.idle(u.now):
		g.partitions = map[*partition]*consumption{}
	case first && u.idleGroups < maxIdleGroups && u.idleTracked+len(commits) <= maxIdleTracked:
		g.partitions = map[*partition]*consumption{}
		u.idleGroups, u.idleTracked = u.idleGroups+1, u.idleTracked+len(commits)
	}
}

// consumptionOf returns the state of a group's consumption of a partition, which it creates if needed. It returns nil if
// the partition is unknown, or if maxTracked is reached.
func (u *groupUpdate) consumptionOf(g *group, name observed.TopicPartition) (*consumption, *partition) {
	p := u.partitions[name]
	r := g.partitions[p]
	switch {
	case p == nil:
		return nil, nil
	case r == nil && u.tracked >= maxTracked:
		g.truncated = true
		return nil, nil
	case r == nil:
		r = &consumption{}
		g.partitions[p] = r
		u.tracked++
	}
	r.observedAt = u.now
	return r, p
}

// unchecked reports whether a group may be reading although it is not tracked.
func (g *group) unchecked(now timestamp) bool {
	return g.truncated || g.partitions == nil && g.err == nil && (g.describedAt[1] == 0 || g.unchangedFor(now) < longestCommitInterval)
}
