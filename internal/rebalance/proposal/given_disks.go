package proposal

import (
	"fmt"
	"slices"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/words"
)

// countBytes adds a step to addedBytes. A new replica without a log directory counts only for its broker, and the
// executor watches the disk that Kafka chooses.
func (f *planCheck) countBytes(step *Step, p *PartitionSnapshot) {
	for i, id := range p.Replicas {
		leaves := !slices.Contains(step.To, id)
		if leaves {
			f.addedBytes[diskID{id, wholeBroker}] -= step.Bytes
		}
		if at := f.disks.dirIndex(p, i); at >= 0 && (leaves || step.LogDirs[id] != "") {
			f.addedBytes[diskID{id, at}] -= step.Bytes
		}
	}
	for _, id := range step.To {
		if !slices.Contains(step.From, id) {
			f.addedBytes[diskID{id, wholeBroker}] += step.Bytes
		}
		if path := step.LogDirs[id]; path != "" {
			f.addedBytes[diskID{id, f.brokers[id].dirIndex(path)}] += step.Bytes
		}
	}
}

// fullDisk is a broker or log directory that is above the limit after the steps.
type fullDisk struct {
	broker       int32
	name         string
	after, limit float64
	addedBytes   int64
}

func (d fullDisk) String() string {
	return fmt.Sprintf("%s would be %.1f%% full, and the limit is %.3g%%", d.name, 100*d.after, 100*d.limit)
}

// checkDisks rejects a disk above the limit only if the steps add data to it.
func (f *planCheck) checkDisks(found *problems) {
	for _, over := range f.overLimit() {
		if over.addedBytes > 0 {
			found.add("%s; move less than %s there, or raise --disk-limit", over, words.Size(over.addedBytes))
		}
	}
}

func (f *planCheck) overLimit() (out []fullDisk) {
	check := func(at diskID, name string, total, used int64) {
		// As in the planner, log directories on one disk get equal parts of its free space.
		gain := f.addedBytes[at]
		if after := float64(used+gain*int64(max(1, f.disks.sharing[at]))) / float64(total); after > f.limits.Disk {
			out = append(out, fullDisk{broker: at.broker, name: name, after: after, limit: f.limits.Disk, addedBytes: gain})
		}
	}
	for i := range f.cluster.Brokers {
		b := &f.cluster.Brokers[i]
		total, used, known := b.Capacity()
		if !known {
			continue
		}
		check(diskID{b.ID, wholeBroker}, fmt.Sprintf("broker %d", b.ID), total, used)
		for j, d := range f.disks.dirs[b.ID] {
			if !d.Offline {
				check(diskID{b.ID, j}, fmt.Sprintf("log directory %s of broker %d", d.Path, b.ID), d.Total, d.Total-d.Usable)
			}
		}
	}
	return out
}

// unmet returns the unmet goals of the reviewed plan. A plan that relieves disks is also checked against the
// current sizes, unless all its steps are done: deleted replicas occupy the disks for another minute
// (file.delete.delay.ms).
func (f *planCheck) unmet(stepsLeft int) []placement.Unmet {
	out := slices.Clone(f.Reviewed.Unmet)
	if f.Operation().Mode != placement.Relieve || stepsLeft == 0 && len(f.Targets) > 0 {
		return out
	}
	for _, over := range f.overLimit() {
		if !slices.ContainsFunc(out, func(u placement.Unmet) bool { return u.Broker == over.broker }) {
			out = append(out, placement.Unmet{Broker: over.broker, Why: fmt.Sprintf("after the reviewed plan, %s; create another plan afterwards", over)})
		}
	}
	return out
}
