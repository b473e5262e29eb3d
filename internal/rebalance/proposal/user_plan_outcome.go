package proposal

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file checks whether a reviewed plan still achieves its operation, such as emptying a broker. A reviewed plan is one
// that Sluice printed as JSON, and that the user passes back for execution, possibly after editing it. A step of a plan is
// the reassignment of one partition.

// leftOutPartitions returns the partitions that the operation needs to change, but that the reviewed plan does not change
// as needed.
//
// If the operation removes brokers or disks, moves topics or demotes brokers, the final assignment of every partition is
// checked, because the file may have been edited and the cluster may have new partitions. For other operations, the result
// is the list LeftOut from the file.
func (c *planCheck) leftOutPartitions(steps []Step, includesTopic func(topic string) bool) (out []placement.LeftOut) {
	op := c.Operation()
	if !slices.Contains([]placement.Mode{placement.RemoveBrokers, placement.RemoveDisks, placement.MoveTopics, placement.DemoteBrokers}, op.Mode) {
		return c.Reviewed.LeftOut
	}
	inPlan := map[observed.TopicPartition]bool{}
	for _, t := range c.TargetAssignments {
		inPlan[observed.TopicPartition{Topic: t.Topic, Partition: t.Partition}] = true
	}
	reviewedReasons := map[observed.TopicPartition]string{}
	for _, l := range c.Reviewed.LeftOut {
		reviewedReasons[observed.TopicPartition{Topic: l.Topic, Partition: l.Partition}] = l.Why
	}
	for i := range c.cluster.Partitions {
		p := &c.cluster.Partitions[i]
		var step *Step
		// Both slices are sorted by topic and partition.
		if len(steps) > 0 && steps[0].Topic == p.Topic && steps[0].Partition == p.ID {
			step = &steps[0]
			steps = steps[1:]
		}
		leftover := c.describeLeftover(p, step, includesTopic)
		if leftover == "" {
			continue
		}
		key := observed.TopicPartition{Topic: p.Topic, Partition: p.ID}
		why := "it is not in the reviewed plan; create another plan afterwards"
		if inPlan[key] {
			why = "the plan leaves " + leftover + "; correct its step, or create the plan again"
		}
		out = append(out, placement.LeftOut{Topic: p.Topic, Partition: p.ID, Why: cmp.Or(reviewedReasons[key], why)})
	}
	return out
}

// describeLeftover describes a replica or a leadership that the operation should move, but that is still in place after the
// step: for example "a replica on broker 3". It returns "" if there is none. step is nil if the partition does not change.
func (c *planCheck) describeLeftover(p *PartitionSnapshot, step *Step, includesTopic func(string) bool) string {
	op := c.Operation()
	replicas := p.Replicas
	leader := p.Leader
	if step != nil {
		replicas = step.To
		leader = step.To[0]
	}
	for i, id := range replicas {
		switch inOperation := slices.Contains(op.Brokers, id); {
		case op.Mode == placement.RemoveBrokers && inOperation,
			op.Mode == placement.MoveTopics && includesTopic(p.Topic) && op.Scope.ExcludesBroker(id):
			return fmt.Sprintf("a replica on broker %d", id)
		case op.Mode == placement.DemoteBrokers && inOperation && (i == 0 || id == leader):
			return fmt.Sprintf("broker %d as its leader or preferred leader", id)
		case op.Mode == placement.RemoveDisks && c.mayEndUpInLogDirs(op.Disks[id], p, step, id):
			return fmt.Sprintf("a replica on broker %d that may end up in a log directory that has to be emptied", id)
		}
	}
	return ""
}

// mayEndUpInLogDirs reports whether the replica on a broker may be in one of the given log directories after the step.
func (c *planCheck) mayEndUpInLogDirs(paths []string, p *PartitionSnapshot, step *Step, broker int32) bool {
	if step != nil && step.LogDirs[broker] != "" {
		return slices.Contains(paths, step.LogDirs[broker])
	}
	i := slices.Index(p.Replicas, broker)
	if i < 0 {
		return len(paths) > 0 // The step names no directory for this new replica, so the broker may choose any.
	}
	at := c.disks.dirIndex(p, i)
	return at >= 0 && slices.Contains(paths, c.disks.dirs[broker][at].Path)
}

// brokersWithTooFewReplicasOrLeaders returns the brokers that end up with less than half of what the reviewed plan shows for
// them. It compares replicas if the operation adds brokers, and leaders if the operation promotes brokers (gives leadership
// back to them).
func (c *planCheck) brokersWithTooFewReplicasOrLeaders(loads brokerLoads) (out []placement.UnmetGoal) {
	op := c.Operation()
	for _, planned := range c.Reviewed.Brokers {
		current := loads[planned.ID]
		if current == nil || !slices.Contains(op.Brokers, planned.ID) {
			continue
		}
		const reasonFormat = "it ends with %d of the %d %s that the plan shows for it; create the plan again"
		switch {
		case op.Mode == placement.AddBrokers && 2*current.After.Replicas < planned.After.Replicas:
			out = append(out, placement.UnmetGoal{Broker: planned.ID,
				Why: fmt.Sprintf(reasonFormat, current.After.Replicas, planned.After.Replicas, "replicas")})
		case op.Mode == placement.PromoteBrokers && 2*current.After.Leaders < planned.After.Leaders:
			out = append(out, placement.UnmetGoal{Broker: planned.ID,
				Why: fmt.Sprintf(reasonFormat, current.After.Leaders, planned.After.Leaders, "leaders")})
		}
	}
	return out
}

// lostReplicasWarning warns of steps that lower the replication factor although the operation does not ask for that. The
// planner creates no such steps, so the file was edited or has lost a line. A file in Kafka's format gets no warning, because
// it states no operation, only the assignments that the user wants.
func (p *Proposal) lostReplicasWarning() string {
	if p.Operation.Mode == placement.UserAssignment || p.Operation.Mode == placement.ChangeReplicationFactor {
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
	return fmt.Sprintf("This plan lowers the replication factor of %s. If that is not intended, create the plan again.",
		words.NounWithNames("partition", names, maxListedPartitions))
}
