package proposal

import (
	"maps"
	"slices"
)

// Rollback returns the target assignments that undo the steps of the proposal.
//
// One rebalance can take several proposals. The argument earlier is the rollback of the previous proposals, and is merged
// into the result. If a partition is in both, the earlier assignment wins, because that is the one from before the
// rebalance.
//
// The original log directories come from s, the snapshot that the proposal was made from. If s is nil, the new entries name
// no directories, and Kafka chooses them.
func (p *Proposal) Rollback(s *Snapshot, earlier []Target) []Target {
	if s == nil {
		s = &Snapshot{}
	}
	disks := newDiskUsage(s)
	earlier = slices.SortedFunc(slices.Values(earlier), compareTargets)
	var added []Target
	for i := range p.Steps {
		step := &p.Steps[i]
		if step.OnlyElects() {
			continue
		}
		undo := Target{Topic: step.Topic, Partition: step.Partition, Replicas: step.From}
		at, known := slices.BinarySearchFunc(earlier, undo, compareTargets)
		if known {
			undo = earlier[at]
			undo.LogDirs = maps.Clone(undo.LogDirs)
		}
		if current := s.Partition(step.Topic, step.Partition); current != nil {
			undo.recordSourceDirs(step, current, disks.dirPaths(current))
		}
		if known {
			earlier[at] = undo
		} else {
			added = append(added, undo)
		}
	}
	return slices.SortedFunc(slices.Values(append(earlier, added...)), compareTargets)
}

// recordSourceDirs records the log directories that a step moves replicas out of, so that a rollback puts the replicas back
// there. paths holds the current directory of each replica of p.
func (t *Target) recordSourceDirs(step *Step, p *PartitionSnapshot, paths []string) {
	for i, path := range paths {
		id := p.Replicas[i]
		leaves := step.LogDirs[id] != "" || !slices.Contains(step.To, id)
		if leaves && path != "" && t.LogDirs[id] == "" && slices.Contains(t.Replicas, id) {
			t.setDir(id, path)
		}
	}
}
