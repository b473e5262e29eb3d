package proposal

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// This file converts the disks in a cluster snapshot to the input of the planner, the package placement. It works out how
// much of each disk is taken by replicas that the planner can move, and how much by other data.

// diskUsage describes the disks of all brokers.
type diskUsage struct {
	// dirs holds the log directories of each broker that has more than one.
	dirs map[int32][]LogDir
	// replicaBytes holds the total size of the replicas on each disk. Replicas that a reassignment is adding or removing do
	// not count.
	replicaBytes map[diskID]int64
	// sharedDirCounts has an entry for each log directory on a disk that several brokers use. The value is the number of log
	// directories on that disk.
	sharedDirCounts map[diskID]int
}

// diskID identifies a whole broker, or one log directory of a broker that has several.
type diskID struct {
	broker int32
	dir    int
}

// wholeBroker is the value of diskID.dir that stands for all log directories of the broker together.
const wholeBroker = -1

func newDiskUsage(s *Snapshot) *diskUsage {
	d := &diskUsage{dirs: map[int32][]LogDir{}, replicaBytes: map[diskID]int64{}}
	for i := range s.Brokers {
		if b := &s.Brokers[i]; len(b.LogDirs) > 1 {
			d.dirs[b.ID] = b.LogDirs
		}
	}
	for i := range s.Partitions {
		p := &s.Partitions[i]
		for j, id := range p.Replicas {
			// A replica that is being added counts as empty, because the progress of its copy is unknown. A replica that is
			// being removed does not count either, because it is deleted soon.
			if !slices.Contains(p.Adding, id) && !slices.Contains(p.Removing, id) {
				d.countReplicaBytes(d.replicaBytes, p, j)
			}
		}
	}
	d.findSharedDisks(s)
	return d
}

// countReplicaBytes adds the size of a replica to the totals of its broker and of its log directory. replica is an index
// into p.Replicas.
func (d *diskUsage) countReplicaBytes(totals map[diskID]int64, p *PartitionSnapshot, replica int) {
	totals[diskID{p.Replicas[replica], wholeBroker}] += max(0, p.Bytes)
	if at := d.dirIndex(p, replica); at >= 0 {
		totals[diskID{p.Replicas[replica], at}] += max(0, p.Bytes)
	}
}

// dirIndex returns the index of a replica's log directory, or -1 if it is unknown.
func (d *diskUsage) dirIndex(p *PartitionSnapshot, replica int) int {
	if replica >= len(p.LogDirs) || int(p.LogDirs[replica]) >= len(d.dirs[p.Replicas[replica]]) {
		return -1 // This includes brokers with a single log directory.
	}
	return int(p.LogDirs[replica])
}

// dirPaths returns the log directory of each replica, or nil if no broker has several log directories.
func (d *diskUsage) dirPaths(p *PartitionSnapshot) []string {
	if len(d.dirs) == 0 {
		return nil
	}
	out := make([]string, len(p.Replicas))
	for i, id := range p.Replicas {
		if at := d.dirIndex(p, i); at >= 0 {
			out[i] = d.dirs[id][at].Path
		}
	}
	return out
}

// plannerBrokers converts the brokers of a snapshot to the planner's input.
//
// A partition is unplannable if the plan cannot change it, for example because it is already being reassigned. Such partitions
// still load a broker: the field Reassigned gets their size in bytes, and the field Unplanned gets their traffic. The field
// Why gets the text that says why the broker takes no new replicas, and Remedy gets the advice for the user.
func plannerBrokers(s *Snapshot, disks *diskUsage, op placement.Operation) []placement.Broker {
	unplannableBytes, unplannableTraffic := loadOfUnplannablePartitions(s, disks, op)
	out := make([]placement.Broker, len(s.Brokers))
	for i := range s.Brokers {
		b := &s.Brokers[i]
		out[i] = placement.Broker{
			ID: b.ID, Rack: b.Rack, Cordoned: b.Cordoned, Excluded: b.Excluded, Fenced: b.Fenced, Why: b.CordonReason, Remedy: b.CordonRemedy,
			Demoted: b.Demoted, Unplanned: unplannableTraffic[b.ID],
		}
		if b.CordonReason == "" && b.DiskReadError != "" {
			// The planner's Why is a phrase that describes the broker in messages, as in "broker 3 is of unknown disk size".
			out[i].Why = "of unknown disk size: " + b.DiskReadError
		}
		// A broker that did not answer gets no replicas, because its capacity is unknown.
		total, used, known := b.Capacity()
		if !known || b.DiskReadError != "" {
			continue
		}
		brokerDisk := diskID{b.ID, wholeBroker}
		out[i].Capacity = total
		out[i].Reassigned = unplannableBytes[brokerDisk]           // bytes of the replicas of unplannable partitions
		out[i].Other = max(0, used-disks.replicaBytes[brokerDisk]) // used bytes that belong to no replica of this broker
		out[i].Sharing = disks.sharedDirCounts[brokerDisk]         // how many log directories share its disk; zero if not shared
		for j, d := range disks.dirs[b.ID] {
			dir := placement.LogDir{Path: d.Path, Cordoned: d.Cordoned, Offline: d.Offline}
			if at := (diskID{b.ID, j}); !d.Offline {
				dir.Capacity = d.Total
				dir.Reassigned = unplannableBytes[at]
				dir.Other = max(0, d.Total-d.Usable-disks.replicaBytes[at])
				dir.Sharing = disks.sharedDirCounts[at]
			}
			out[i].LogDirs = append(out[i].LogDirs, dir)
		}
	}
	return out
}

// loadOfUnplannablePartitions returns the bytes and the traffic of the partitions that cannot be planned, such as those that
// are already being reassigned. It counts them for the brokers that will hold them once the reassignment is done.
func loadOfUnplannablePartitions(s *Snapshot, disks *diskUsage, op placement.Operation) (map[diskID]int64, map[int32]placement.Traffic) {
	bytes := map[diskID]int64{}
	traffic := map[int32]placement.Traffic{}
	for i := range s.Partitions {
		p := &s.Partitions[i]
		if p.unplannableReason(op) == "" {
			continue
		}
		finalReplicas := brokerids.Without(p.Replicas, p.Removing)
		leaderIndex := max(0, slices.Index(finalReplicas, p.Leader))
		for j, id := range finalReplicas {
			disks.countReplicaBytes(bytes, p, slices.Index(p.Replicas, id))
			sum := traffic[id]
			sum.Add(p.replicaTraffic(len(finalReplicas), j == leaderIndex), 1)
			traffic[id] = sum
		}
	}
	return bytes, traffic
}
