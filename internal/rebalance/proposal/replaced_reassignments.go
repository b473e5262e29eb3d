package proposal

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/words"
)

// When brokers are removed, a reassignment in flight may be adding a replica to one of these brokers. The removal replaces
// such a reassignment: it cancels the reassignment, and plans from the assignment that the partition had before.
//
// Sending a new assignment without canceling does not work. Unless the new assignment adds a replica too, Kafka keeps the
// old list of added replicas, and then waits for the removed broker forever
// (ReplicationControlManager.changePartitionReassignment).

// AddsToRemovedBroker reports whether a reassignment adds a replica to a broker that the operation removes. adding lists
// the brokers that the reassignment adds. Topics outside the operation's scope do not count.
func AddsToRemovedBroker(op placement.Operation, topic string, adding []int32) bool {
	if op.Mode != placement.RemoveBrokers || len(brokerids.Intersection(adding, op.Brokers)) == 0 {
		return false
	}
	includes, err := op.Scope.TopicFilter()
	return err == nil && includes(topic)
}

// Replaceable returns the reassignments in flight that an operation cancels and replaces. Each is returned as a Step: From
// is the assignment that canceling restores, and To is the target of the reassignment. minInSync has min.insync.replicas by
// topic.
func (s *Snapshot) Replaceable(op placement.Operation, minInSync map[string]int) (out []Step) {
	lostBrokers := s.Down(op.Brokers)
	for i := range s.Partitions {
		p := &s.Partitions[i]
		if AddsToRemovedBroker(op, p.Topic, p.Adding) &&
			(p.explainUnsafeCancel() == "" || p.staysWritableAfterCancel(lostBrokers, minInSync[p.Topic])) {
			out = append(out, Step{
				Topic: p.Topic, TopicID: p.TopicID, Partition: p.ID, Bytes: max(0, p.Bytes),
				From: brokerids.Without(p.Replicas, p.Adding), To: brokerids.Without(p.Replicas, p.Removing),
			})
		}
	}
	return out
}

// Down returns those of the given brokers that are fenced or not registered.
func (s *Snapshot) Down(brokers []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(brokers), func(id int32) bool {
		return slices.ContainsFunc(s.Brokers, func(b BrokerSnapshot) bool { return b.ID == id && !b.Fenced })
	})
}

// staysWritableAfterCancel reports whether a partition stays writable without the replicas that are being added, and
// without its replicas on lostBrokers, which are down and being removed. If so, the reassignment can be canceled even if
// explainUnsafeCancel returns a reason, because waiting for the lost brokers to catch up would never end.
func (p *PartitionSnapshot) staysWritableAfterCancel(lostBrokers []int32, minInSync int) bool {
	staying := brokerids.Without(p.Replicas, slices.Concat(p.Adding, lostBrokers))
	return p.Leader >= 0 && len(staying) >= max(1, minInSync) && len(brokerids.Intersection(staying, p.OutOfSync)) == 0
}

// explainUnsafeCancel explains why the reassignment of a partition must not be canceled. It returns "" if it can be.
// A cancellation deletes all added replicas, including those that are in sync already. That is unsafe if:
//
//   - The partition is offline. An added replica may be the only one with all records.
//   - All replicas are being added. That occurs only in an edited snapshot.
//   - An added replica is in sync, and one of the original replicas is not.
func (p *PartitionSnapshot) explainUnsafeCancel() string {
	originalOutOfSync := brokerids.Without(p.OutOfSync, p.Adding)
	addedInSync := brokerids.Without(p.Adding, p.OutOfSync)
	switch {
	case p.Leader < 0:
		return "it is offline, so its reassignment cannot be canceled safely; start a broker that has a replica in sync"
	case len(brokerids.Without(p.Replicas, p.Adding)) == 0:
		return "all of its replicas are being added, so its reassignment cannot be canceled"
	case len(addedInSync) > 0 && len(originalOutOfSync) > 0:
		return fmt.Sprintf("canceling its reassignment would delete the in-sync replica on broker %d while the replica on broker %d is not in sync; "+
			"let broker %[2]d catch up; if that broker is lost, add it to the brokers to remove, "+
			"and make sure that enough replicas from before the reassignment remain to meet min.insync.replicas",
			addedInSync[0], originalOutOfSync[0])
	}
	return ""
}

// AfterCanceling returns the cluster as it will be once the given reassignments, which come from Replaceable, are canceled.
func (s *Snapshot) AfterCanceling(reassignments []Step) *Snapshot {
	if len(reassignments) == 0 {
		return s
	}
	out := *s
	out.Partitions = slices.Clone(s.Partitions)
	for i := range reassignments {
		p := out.Partition(reassignments[i].Topic, reassignments[i].Partition)
		var dirs []int32
		for j, dir := range p.LogDirs {
			if !slices.Contains(p.Adding, p.Replicas[j]) {
				dirs = append(dirs, dir)
			}
		}
		p.LogDirs = dirs
		p.Replicas = reassignments[i].From
		p.OutOfSync = brokerids.Without(p.OutOfSync, p.Adding)
		if isr := p.isr(); slices.Contains(p.Adding, p.Leader) && len(isr) > 0 {
			p.Leader = isr[0]
		}
		p.Adding, p.Removing = nil, nil
	}
	return &out
}

// ShowsCancellationOf reports whether the user has already seen that a reassignment will be canceled. That is the case if g, the plan
// that the user supplied in a file, was printed by Sluice and has the reassignment under "replaces".
func (g *UserPlan) ShowsCancellationOf(reassignment Step) bool {
	return g.Reviewed != nil && slices.ContainsFunc(g.Reviewed.ReassignmentsToCancel, func(s Step) bool {
		return s.TopicID == reassignment.TopicID && s.Partition == reassignment.Partition && slices.Equal(s.To, reassignment.To)
	})
}

// maxReplacedLines bounds the replaced reassignments that a printed plan describes one by one.
const maxReplacedLines = 10

func (p *Proposal) writeCanceledReassignments(out *strings.Builder) {
	if len(p.ReassignmentsToCancel) == 0 {
		return
	}
	writeParagraph(out, "", fmt.Sprintf("This plan first cancels %s to %s:",
		words.Count(len(p.ReassignmentsToCancel), "reassignment"), words.Brokers(p.Operation.Brokers, words.All)))
	for _, replaced := range p.ReassignmentsToCancel[:min(len(p.ReassignmentsToCancel), maxReplacedLines)] {
		outcome := fmt.Sprintf("stays on %v", replaced.From)
		if i := slices.IndexFunc(p.Steps, func(s Step) bool {
			return s.Topic == replaced.Topic && s.Partition == replaced.Partition
		}); i >= 0 {
			outcome = fmt.Sprintf("moves from %v to %v", replaced.From, p.Steps[i].To)
		}
		writeParagraph(out, "  ", fmt.Sprintf("%s %s instead of moving to %v",
			partitionName(replaced.Topic, replaced.Partition), outcome, replaced.To))
	}
	if more := len(p.ReassignmentsToCancel) - maxReplacedLines; more > 0 {
		writeParagraph(out, "  ", fmt.Sprintf("and %d more, which -o json lists", more))
	}
	out.WriteString("\n")
}
