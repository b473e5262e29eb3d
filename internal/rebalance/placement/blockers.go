package placement

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// blocker is why a partition has a replica where none should be; empty if it has not.
func (p *planner) blocker(part *partition) string {
	if p.op.Mode == ChangeReplicas {
		return p.blocked[part]
	}
	if p.op.Mode == DemoteBrokers {
		return p.demotionBlocker(part)
	}
	if _, spread := p.spreadOver(part); spread && len(part.dirs()) == 0 {
		return "" // most partitions end here
	}
	for i, b := range part.now {
		if why := p.dirBlocker(part, i); why != "" {
			return why
		}
		from := &p.brokers[b]
		switch {
		case from.leaving:
			return fmt.Sprintf("its replica on broker %d cannot move: %s", from.ID, p.blockers(part, i))
		case p.op.Mode == Full && !part.excluded && p.misplaced(part, i):
			return fmt.Sprintf("its replica on broker %d shares rack %q with another and cannot move: %s", from.ID, from.Rack, p.blockers(part, i))
		}
	}
	return ""
}

// blockers are what keeps a replica off the brokers where it should go.
func (p *planner) blockers(part *partition, replica int) string {
	if p.topics[part.topic].pinned {
		return outOfScope
	}
	for _, i := range part.now {
		if b := &p.brokers[i]; b.freezes() {
			return fmt.Sprintf("Kafka refuses any change while the partition has a replica on broker %d, which is %s; fix that or remove this broker too", b.ID, b.closed())
		}
	}
	fewest := p.fewest(part, replica)
	reasons := map[string]int{}
	for i := range p.brokers {
		b := &p.brokers[i]
		if b.leaving || b.unknown || slices.Contains(part.now, int32(i)) || p.others(part, replica, b.rack) > fewest {
			continue
		}
		reasons[p.refusal(part, b)]++
	}
	if len(reasons) == 0 {
		return "all brokers that stay hold a replica already; add a broker"
	}
	return "brokers in suitable racks: " + counted(reasons)
}

// refusal is why a broker in a suitable rack takes no replica of a partition.
func (p *planner) refusal(part *partition, b *broker) string {
	if b.Demoted && !p.ledByOthers(part) {
		return cmp.Or(b.closed(), "demoted, and would have to lead it")
	}
	return cmp.Or(b.closed(), "too full")
}

// dirBlocker is why a replica is in a log directory that must become empty; empty if it is
// not.
func (p *planner) dirBlocker(part *partition, replica int) string {
	dirs := part.dirs()
	if len(dirs) == 0 || dirs[replica] == noDir {
		return ""
	}
	b := &p.brokers[part.now[replica]]
	own := &b.dirs[dirs[replica]]
	if !own.leaving {
		return ""
	}
	why := "the broker is " + b.closed()
	if p.topics[part.topic].pinned {
		why = outOfScope
	} else if b.closed() == "" {
		reasons := map[string]int{}
		for i := range b.dirs {
			if d := &b.dirs[i]; d != own {
				reasons[cmp.Or(d.closed(), "too full")]++
			}
		}
		why = "other log directories: " + counted(reasons)
	}
	return fmt.Sprintf("its replica on broker %d cannot leave log directory %s: %s", b.ID, own.Path, why)
}

// unmet are the brokers for which the plan does not do what it should.
func (p *planner) unmet() []Unmet {
	switch p.op.Mode {
	case RemoveBrokers, MoveTopics, ChangeReplicas, Leaders, DemoteBrokers, PromoteBrokers:
		return nil // what cannot be moved is reported by partition
	case RemoveDisks:
		return p.unmetDisks()
	}
	var out []Unmet
	above := p.aboveLimit()
	for _, full := range above {
		b := &p.brokers[full.broker]
		what := "it"
		if full.dir != noDir {
			what = "its log directory " + b.dirs[full.dir].Path
		} else if slices.ContainsFunc(above, func(other fullDisk) bool { return other.broker == full.broker && other.dir != noDir }) {
			continue // that says more
		}
		out = append(out, Unmet{Broker: b.ID, Why: fmt.Sprintf(
			"%s stays %.0f %% full, above the limit of %.0f %%: none of its replicas that may move fits on another broker in a suitable rack; %s",
			what, 100*full.used, 100*p.op.DiskLimit, p.moreRoom())})
	}
	for _, id := range p.op.Brokers {
		i := slices.IndexFunc(p.brokers, func(b broker) bool { return b.ID == id })
		if i < 0 {
			out = append(out, Unmet{Broker: id, Why: "it gets no replicas, as it is not registered"})
		} else if why := p.brokers[i].closed(); why != "" {
			out = append(out, Unmet{Broker: id, Why: "it gets no replicas, as it is " + why})
		} else if why := p.unfilled(&p.brokers[i]); why != "" {
			out = append(out, Unmet{Broker: id, Why: why})
		}
	}
	slices.SortStableFunc(out, func(a, b Unmet) int { return cmp.Compare(a.Broker, b.Broker) })
	return slices.Compact(out)
}

// moreRoom is what to do about a disk that stays too full.
func (p *planner) moreRoom() string {
	if p.op.Scope.IsZero() {
		return "add disk space or brokers"
	}
	return "include more topics or brokers, or add disk space"
}

// unfilled is what keeps an added broker from its share; empty if nothing does that could be changed.
func (p *planner) unfilled(added *broker) string {
	if added.rack == p.noRack && added.replicas == 0 && p.replicas > 0 {
		return "it gets no replicas, as it has no rack, and partitions would lose one; set its broker.rack"
	}
	replicas := p.lackedReplicas(added)
	bytes := p.lackedBytes(added)
	if replicas+bytes == 0 {
		return ""
	}
	// Frozen partitions are the cause if its share of them is at least half of what it lacks.
	f := p.frozen()
	ofReplicas := replicas > 0 && f.replicas/float64(p.replicas)*added.least*p.meanReplicas >= replicas/2
	ofBytes := bytes > 0 && f.bytes/p.bytes*p.level/added.share >= bytes/2
	if f.by == nil || !ofReplicas && !ofBytes {
		return ""
	}
	return fmt.Sprintf("it does not get its share: Kafka refuses any change of %d of the partitions, such as those with a replica on broker %d, which is %s; %s",
		f.partitions, f.by.ID, f.by.closed(), f.by.thaw())
}

// frozen is what would be free to move, if Kafka took changes of it.
type frozen struct {
	partitions      int
	replicas, bytes float64
	// by is the broker with the lowest ID that freezes some of it.
	by *broker
}

func (p *planner) frozen() (f frozen) {
	for i := range p.parts {
		part := &p.parts[i]
		if !part.frozen || part.excluded {
			continue
		}
		f.partitions++
		f.replicas += float64(len(part.now))
		f.bytes += float64(len(part.now)) * float64(part.bytes)
		for _, id := range part.now {
			if b := &p.brokers[id]; b.freezes() && (f.by == nil || b.ID < f.by.ID) {
				f.by = b
			}
		}
	}
	return f
}

// thaw is what to do about a broker that freezes its partitions.
func (b *broker) thaw() string {
	if b.unknown {
		return "start that broker, or remove it first"
	}
	return cmp.Or(b.Remedy, "end the cordon, or remove that broker first")
}

// unmetDisks are log directories that nothing can be moved off, whatever is in them.
func (p *planner) unmetDisks() []Unmet {
	var out []Unmet
	for _, id := range slices.Sorted(maps.Keys(p.op.Disks)) {
		i := slices.IndexFunc(p.brokers, func(b broker) bool { return b.ID == id && !b.unknown })
		for _, path := range slices.Compact(slices.Sorted(slices.Values(p.op.Disks[id]))) {
			switch {
			case i < 0:
				out = append(out, Unmet{Broker: id, Why: fmt.Sprintf("its log directory %s stays as it is, as the broker is not registered", path)})
			case p.brokers[i].dirs == nil:
				out = append(out, Unmet{Broker: id, Why: fmt.Sprintf("its log directory %s stays as it is, as there is no other; to empty the broker, remove it", path)})
			case !slices.ContainsFunc(p.brokers[i].dirs, func(d logDir) bool { return d.Path == path }):
				var paths []string
				for _, d := range p.brokers[i].dirs {
					paths = append(paths, d.Path)
				}
				out = append(out, Unmet{Broker: id, Why: fmt.Sprintf("it has no log directory %s, but %s", path, strings.Join(paths, ", "))})
			}
		}
	}
	return out
}

// counted lists reasons with how often each applies.
func counted(reasons map[string]int) string {
	var list []string
	for _, why := range slices.Sorted(maps.Keys(reasons)) {
		list = append(list, fmt.Sprintf("%d %s", reasons[why], why))
	}
	return strings.Join(list, ", ")
}
