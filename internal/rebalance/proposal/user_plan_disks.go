package proposal

import (
	"fmt"
	"slices"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file checks that a user-supplied plan overfills no disk, before Sluice executes the plan. A step of a plan is the
// reassignment of one partition.

// countAddedBytes records in addedBytes how many bytes a step adds to or removes from each broker and log directory. If the
// step names no log directory for a new replica, the replica counts only for its broker. Kafka then chooses the directory,
// and Sluice watches that disk during the copy.
func (c *planCheck) countAddedBytes(step *Step, p *PartitionSnapshot) {
	for i, id := range p.Replicas {
		leaves := !slices.Contains(step.To, id)
		if leaves {
			c.addedBytes[diskID{id, wholeBroker}] -= step.Bytes
		}
		if at := c.disks.dirIndex(p, i); at >= 0 && (leaves || step.LogDirs[id] != "") {
			c.addedBytes[diskID{id, at}] -= step.Bytes
		}
	}
	for _, id := range step.To {
		if !slices.Contains(step.From, id) {
			c.addedBytes[diskID{id, wholeBroker}] += step.Bytes
		}
		if path := step.LogDirs[id]; path != "" {
			c.addedBytes[diskID{id, c.brokers[id].dirIndex(path)}] += step.Bytes
		}
	}
}

// fullDisk is a broker or log directory that is above the disk limit after the steps.
type fullDisk struct {
	broker int32
	name   string
	// usageAfter is the fraction of the disk that is used after the steps, and limit is the fraction that may be used.
	usageAfter, limit float64
	addedBytes        int64
}

func (d fullDisk) String() string {
	return fmt.Sprintf("%s would be %.1f%% full, and the limit is %.3g%%", d.name, 100*d.usageAfter, 100*d.limit)
}

// checkDisks adds a reason to refuse the plan for each disk that gets more data and ends up above the limit. A disk that is
// above the limit but gets no data is no reason to refuse the plan.
func (c *planCheck) checkDisks(refusals *problemList) {
	for _, disk := range c.disksOverLimit() {
		if disk.addedBytes > 0 {
			refusals.add("%s; move less than %s there, or raise --disk-limit", disk, words.Size(disk.addedBytes))
		}
	}
}

func (c *planCheck) disksOverLimit() (out []fullDisk) {
	check := func(id diskID, name string, total, used int64) {
		// Log directories that share a disk may each use only an equal part of its free space, as in the planner.
		// Multiplying the added bytes by the number of directories has that effect.
		addedBytes := c.addedBytes[id]
		if usageAfter := float64(used+addedBytes*int64(max(1, c.disks.sharedDirCounts[id]))) /
			float64(total); usageAfter > c.limits.Disk {
			out = append(out, fullDisk{broker: id.broker, name: name, usageAfter: usageAfter, limit: c.limits.Disk,
				addedBytes: addedBytes})
		}
	}
	for i := range c.cluster.Brokers {
		b := &c.cluster.Brokers[i]
		total, used, known := b.Capacity()
		if !known {
			continue
		}
		check(diskID{b.ID, wholeBroker}, fmt.Sprintf("broker %d", b.ID), total, used)
		for j, d := range c.disks.dirs[b.ID] {
			if !d.Offline {
				check(diskID{b.ID, j}, fmt.Sprintf("log directory %s of broker %d", d.Path, b.ID), d.Total, d.Total-d.Usable)
			}
		}
	}
	return out
}

// unmetGoals returns the brokers for which a reviewed plan, one that Sluice printed earlier, misses its goal, each with the
// reason. Normally these are just the entries under "unmet" in the plan file.
//
// A plan in the mode RelieveDisks should bring all disks below the limit, so the brokers whose disks would stay above it are
// added. That check is skipped if the plan has steps and all of them are done, because deleted replicas occupy the disks for
// another minute (file.delete.delay.ms).
func (c *planCheck) unmetGoals(stepsLeft int) []placement.UnmetGoal {
	out := slices.Clone(c.Reviewed.UnmetGoals)
	allStepsAreDone := stepsLeft == 0 && len(c.TargetAssignments) > 0
	if c.Operation().Mode != placement.RelieveDisks || allStepsAreDone {
		return out
	}
	for _, disk := range c.disksOverLimit() {
		if !slices.ContainsFunc(out, func(u placement.UnmetGoal) bool { return u.Broker == disk.broker }) {
			out = append(out, placement.UnmetGoal{Broker: disk.broker,
				Why: fmt.Sprintf("after the reviewed plan, %s; create another plan afterwards", disk)})
		}
	}
	return out
}
