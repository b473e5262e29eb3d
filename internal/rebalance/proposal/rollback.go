package proposal

import (
	"maps"
	"slices"
)

// Rollback returns the target assignments that undo the proposal's reassignments.
//
// One rebalance can consist of several proposals in a row. The argument earlier is the rollback of the previous proposals,
// and is merged into the result. If a partition is in both, its assignment in earlier wins, because that is the assignment
// from before the rebalance.
//
// The original log directories come from s, the snapshot that the proposal was made from. If s is nil, the new entries name
// no directories, and Kafka chooses them.
func (p *Proposal) Rollback(s *Snapshot, earlier []Target) []Target {
	if s == nil {
		s = &Snapshot{}
	}
	disks := newDiskUsage(s)
	earlier = slices.SortedFunc(slices.Values(earlier), compareTargets)
	var newTargets []Target
	for i := range p.Steps {
		step := &p.Steps[i]
		if step.OnlyElects() {
			continue
		}
		undo := Target{Topic: step.Topic, Partition: step.Partition, Replicas: step.From}
		earlierIndex, inEarlier := slices.BinarySearchFunc(earlier, undo, compareTargets)
		if inEarlier {
			undo = earlier[earlierIndex]
			undo.LogDirs = maps.Clone(undo.LogDirs)
		}
		if current := s.Partition(step.Topic, step.Partition); current != nil {
			undo.recordSourceDirs(step, current, disks.dirPaths(current))
		}
		if inEarlier {
			earlier[earlierIndex] = undo
		} else {
			newTargets = append(newTargets, undo)
		}
	}
	return slices.SortedFunc(slices.Values(append(earlier, newTargets...)), compareTargets)
}

// recordSourceDirs records the log directories that a step moves replicas out of, so that a rollback puts the replicas back
// there. paths holds the current directory of each replica of p.
func (t *Target) recordSourceDirs(step *Step, p *PartitionSnapshot, paths []string) {
	for i, path := range paths {
		id := p.Replicas[i]
		leavesDir := step.LogDirs[id] != "" || !slices.Contains(step.To, id)
		if leavesDir && path != "" && t.LogDirs[id] == "" && slices.Contains(t.Replicas, id) {
			t.setLogDir(id, path)
		}
	}
}
