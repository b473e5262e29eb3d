package proposal

import (
	"fmt"
	"slices"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file checks what a plan from a file does to the disks, before the plan is executed.

// countBytes records in addedBytes how many bytes a step adds to or removes from each broker and log directory. If the step
// names no log directory for a new replica, the replica counts only for its broker. Kafka then chooses the directory, and
// the executor watches that disk during the copy.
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

// fullDisk is a broker or log directory that is above the disk limit after the steps.
type fullDisk struct {
	broker int32
	name   string
	// after is the fraction of the disk that is used after the steps, and limit is the fraction that may be used.
	after, limit float64
	addedBytes   int64
}

func (d fullDisk) String() string {
	return fmt.Sprintf("%s would be %.1f%% full, and the limit is %.3g%%", d.name, 100*d.after, 100*d.limit)
}

// checkDisks adds a problem to found for each disk that ends up above the limit because the steps add data to it. A disk
// that is above the limit but gets no data is no reason to refuse the plan.
func (f *planCheck) checkDisks(found *problems) {
	for _, over := range f.overLimit() {
		if over.addedBytes > 0 {
			found.add("%s; move less than %s there, or raise --disk-limit", over, words.Size(over.addedBytes))
		}
	}
}

func (f *planCheck) overLimit() (out []fullDisk) {
	check := func(at diskID, name string, total, used int64) {
		// Log directories that share a disk may each use only an equal part of its free space, as in the planner.
		// Multiplying the added bytes by the number of directories has that effect.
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

// unmet returns the brokers for which a reviewed plan, one that Sluice printed earlier, misses its goal. It starts from the
// list in the plan. For a plan that relieves full disks, it adds the disks that would stay above the limit at their current
// sizes. It skips that check if all steps are done, because deleted replicas occupy the disks for another minute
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
