package proposal

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// disks are what is known of the disks of all brokers.
type disks struct {
	// dirs are the log directories by broker, of those that have several.
	dirs map[int32][]LogDir
	// held are the bytes of replicas that are there, and stay.
	held map[place]int64
	// sharing is how many log directories are on the same disk, where these are of several
	// brokers.
	sharing map[place]int
}

// place is a broker, or one of its log directories where it has several.
type place struct {
	broker int32
	dir    int
}

const wholeBroker = -1

func newDisks(s *Snapshot) *disks {
	d := &disks{dirs: map[int32][]LogDir{}, held: map[place]int64{}}
	for i := range s.Brokers {
		if b := &s.Brokers[i]; len(b.LogDirs) > 1 {
			d.dirs[b.ID] = b.LogDirs
		}
	}
	for i := range s.Partitions {
		p := &s.Partitions[i]
		for j, id := range p.Replicas {
			// How much of a reassignment in flight has arrived is not known: none of it is
			// assumed to be there. What it removes is not the broker's for long.
			if !slices.Contains(p.Adding, id) && !slices.Contains(p.Removing, id) {
				d.add(d.held, p, j)
			}
		}
	}
	d.findShared(s)
	return d
}

// add counts the bytes of a replica for its broker and its log directory.
func (d *disks) add(to map[place]int64, p *PartitionSnapshot, replica int) {
	to[place{p.Replicas[replica], wholeBroker}] += max(0, p.Bytes)
	if at := d.at(p, replica); at >= 0 {
		to[place{p.Replicas[replica], at}] += max(0, p.Bytes)
	}
}

// at is the index of the log directory of a replica; -1 where it is not known.
func (d *disks) at(p *PartitionSnapshot, replica int) int {
	if replica >= len(p.LogDirs) || int(p.LogDirs[replica]) >= len(d.dirs[p.Replicas[replica]]) {
		return -1 // also for a broker with only one
	}
	return int(p.LogDirs[replica])
}

// of are the paths for the planner; nil where no broker has several log directories.
func (d *disks) of(p *PartitionSnapshot) []string {
	if len(d.dirs) == 0 {
		return nil
	}
	out := make([]string, len(p.Replicas))
	for i, id := range p.Replicas {
		if at := d.at(p, i); at >= 0 {
			out[i] = d.dirs[id][at].Path
		}
	}
	return out
}

// planBrokers are the brokers as the planner takes them.
func planBrokers(s *Snapshot, disks *disks, op placement.Operation) []placement.Broker {
	reassigned, traffic := unplanned(s, disks, op)
	out := make([]placement.Broker, len(s.Brokers))
	for i := range s.Brokers {
		b := &s.Brokers[i]
		out[i] = placement.Broker{
			ID: b.ID, Rack: b.Rack, Cordoned: b.Cordoned, Excluded: b.Excluded, Fenced: b.Fenced, Why: b.Why, Remedy: b.Remedy,
			Demoted: b.Demoted, Unplanned: traffic[b.ID],
		}
		if b.Why == "" && b.Unread != "" {
			out[i].Why = "of unknown disk size: " + b.Unread
		}
		// One that could not be asked gets nothing, as its capacity is not known.
		total, used, known := b.Capacity()
		if !known || b.Unread != "" {
			continue
		}
		all := place{b.ID, wholeBroker}
		out[i].Capacity = total
		out[i].Reassigned = reassigned[all]
		out[i].Other = max(0, used-disks.held[all])
		out[i].Sharing = disks.sharing[all]
		for j, d := range disks.dirs[b.ID] {
			dir := placement.LogDir{Path: d.Path, Cordoned: d.Cordoned, Offline: d.Offline}
			if at := (place{b.ID, j}); !d.Offline {
				dir.Capacity = d.Total
				dir.Reassigned = reassigned[at]
				dir.Other = max(0, d.Total-d.Usable-disks.held[at])
				dir.Sharing = disks.sharing[at]
			}
			out[i].LogDirs = append(out[i].LogDirs, dir)
		}
	}
	return out
}

// unplanned are the bytes and the traffic of the partitions that cannot be planned, where they will be when
// their reassignments have ended.
func unplanned(s *Snapshot, disks *disks, op placement.Operation) (map[place]int64, map[int32]placement.Traffic) {
	bytes := map[place]int64{}
	traffic := map[int32]placement.Traffic{}
	for i := range s.Partitions {
		p := &s.Partitions[i]
		if p.fixed(op) == "" {
			continue
		}
		staying := brokerids.Without(p.Replicas, p.Removing)
		leader := max(0, slices.Index(staying, p.Leader))
		for j, id := range staying {
			disks.add(bytes, p, slices.Index(p.Replicas, id))
			sum := traffic[id]
			sum.Add(p.traffic(len(staying), j == leader), 1)
			traffic[id] = sum
		}
	}
	return bytes, traffic
}
