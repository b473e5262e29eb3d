package proposal

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file checks whether a reviewed plan still reaches the goal of its operation. A reviewed plan is one that Sluice
// printed as JSON, and that the user passes back for execution, possibly after editing it.

// leftOut returns the partitions for which a reviewed plan misses its goal. It checks the final assignments, because the
// file may have been edited and the cluster may have new partitions. That applies to the modes that remove brokers or
// disks, move topics or demote brokers. For the other modes, it returns the list LeftOut from the file unchanged.
func (f *planCheck) leftOut(steps []Step, includes func(topic string) bool) (out []placement.LeftOut) {
	op := f.Operation()
	if !slices.Contains([]placement.Mode{placement.RemoveBrokers, placement.RemoveDisks, placement.MoveTopics, placement.DemoteBrokers}, op.Mode) {
		return f.Reviewed.LeftOut
	}
	planned := map[observed.TopicPartition]bool{}
	for _, t := range f.Targets {
		planned[observed.TopicPartition{Topic: t.Topic, Partition: t.Partition}] = true
	}
	reviewed := map[observed.TopicPartition]string{}
	for _, l := range f.Reviewed.LeftOut {
		reviewed[observed.TopicPartition{Topic: l.Topic, Partition: l.Partition}] = l.Why
	}
	for i := range f.cluster.Partitions {
		p := &f.cluster.Partitions[i]
		var step *Step
		// Both slices are sorted by topic and partition.
		if len(steps) > 0 && steps[0].Topic == p.Topic && steps[0].Partition == p.ID {
			step = &steps[0]
			steps = steps[1:]
		}
		remains := f.remainsAfter(p, step, includes)
		if remains == "" {
			continue
		}
		key := observed.TopicPartition{Topic: p.Topic, Partition: p.ID}
		why := "it is not in the reviewed plan; create another plan afterwards"
		if planned[key] {
			why = "the plan leaves " + remains + "; correct its step, or create the plan again"
		}
		out = append(out, placement.LeftOut{Topic: p.Topic, Partition: p.ID, Why: cmp.Or(reviewed[key], why)})
	}
	return out
}

// remainsAfter describes the replica or the leadership that stays where the operation forbids it, or returns "".
// The step is nil if the partition does not change.
func (f *planCheck) remainsAfter(p *PartitionSnapshot, step *Step, includes func(string) bool) string {
	op := f.Operation()
	replicas := p.Replicas
	leader := p.Leader
	if step != nil {
		replicas = step.To
		leader = step.To[0]
	}
	for i, id := range replicas {
		switch named := slices.Contains(op.Brokers, id); {
		case op.Mode == placement.RemoveBrokers && named, op.Mode == placement.MoveTopics && includes(p.Topic) && op.Scope.ExcludesBroker(id):
			return fmt.Sprintf("a replica on broker %d", id)
		case op.Mode == placement.DemoteBrokers && named && (i == 0 || id == leader):
			return fmt.Sprintf("broker %d as its leader or preferred leader", id)
		case op.Mode == placement.RemoveDisks && f.mayEndIn(op.Disks[id], p, step, id):
			return fmt.Sprintf("its replica on broker %d without another log directory", id)
		}
	}
	return ""
}

// mayEndIn reports whether the replica on a broker may be in one of the given log directories after the step.
func (f *planCheck) mayEndIn(paths []string, p *PartitionSnapshot, step *Step, broker int32) bool {
	if step != nil && step.LogDirs[broker] != "" {
		return slices.Contains(paths, step.LogDirs[broker])
	}
	i := slices.Index(p.Replicas, broker)
	if i < 0 {
		return len(paths) > 0 // The step names no directory for this new replica, so the broker may choose any.
	}
	at := f.disks.dirIndex(p, i)
	return at >= 0 && slices.Contains(paths, f.disks.dirs[broker][at].Path)
}

// shortOfShare returns the added brokers that end up with less than half of the replicas that the reviewed plan shows for
// them, and likewise the promoted brokers with less than half of the leaders. Such a plan would not meet its goal.
func (f *planCheck) shortOfShare(after brokerLoads) (out []placement.Unmet) {
	op := f.Operation()
	for _, planned := range f.Reviewed.Brokers {
		current := after[planned.ID]
		if current == nil || !slices.Contains(op.Brokers, planned.ID) {
			continue
		}
		const why = "it ends with %d of the %d %s that the plan shows for it; create the plan again"
		switch {
		case op.Mode == placement.AddBrokers && 2*current.After.Replicas < planned.After.Replicas:
			out = append(out, placement.Unmet{Broker: planned.ID, Why: fmt.Sprintf(why, current.After.Replicas, planned.After.Replicas, "replicas")})
		case op.Mode == placement.PromoteBrokers && 2*current.After.Leaders < planned.After.Leaders:
			out = append(out, placement.Unmet{Broker: planned.ID, Why: fmt.Sprintf(why, current.After.Leaders, planned.After.Leaders, "leaders")})
		}
	}
	return out
}

// lostReplicasWarning warns of steps that lower the replication factor although the operation does not ask for that. The
// planner creates no such steps, so the file was edited or has lost a line.
func (p *Proposal) lostReplicasWarning() string {
	if p.Operation.Mode == placement.Assigned || p.Operation.Mode == placement.ChangeReplicas {
		return ""
	}
	var names []string
	for i := range p.Steps {
		if s := &p.Steps[i]; len(s.To) < len(s.From) {
			names = append(names, partitionName(s.Topic, s.Partition))
		}
	}
	if len(names) == 0 {
		return ""
	}
	return fmt.Sprintf("This plan lowers the replication factor of %s. If that is not intended, create the plan again.", words.Named("partition", names, maxExamples))
}
