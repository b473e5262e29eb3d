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
	if op.Mode != placement.RemoveBrokers || len(brokerids.Both(adding, op.Brokers)) == 0 {
		return false
	}
	includes, err := op.Scope.TopicFilter()
	return err == nil && includes(topic)
}

// Replaceable returns the reassignments in flight that an operation replaces, as steps from the assignment that a
// cancellation restores to the assignment that they were going to reach.
// minInSync has min.insync.replicas by topic.
func (s *Snapshot) Replaceable(op placement.Operation, minInSync map[string]int) (out []Step) {
	lost := s.Down(op.Brokers)
	for i := range s.Partitions {
		p := &s.Partitions[i]
		if AddsToRemovedBroker(op, p.Topic, p.Adding) && (p.cancelBlocker() == "" || p.canSpare(lost, minInSync[p.Topic])) {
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

// canSpare reports whether a partition stays writable without the replicas that are being added, and without those on the
// lost brokers, which are down and being removed. Its reassignment can then be canceled even if cancelBlocker objects.
// Waiting for the lost brokers to catch up would never end.
func (p *PartitionSnapshot) canSpare(lost []int32, minInSync int) bool {
	staying := brokerids.Without(p.Replicas, slices.Concat(p.Adding, lost))
	return p.Leader >= 0 && len(staying) >= max(1, minInSync) && len(brokerids.Both(staying, p.OutOfSync)) == 0
}

// cancelBlocker explains why the reassignment of a partition must not be canceled. It returns "" if it can be.
// A cancellation deletes all added replicas, including those that are in sync already. That is unsafe if:
//
//   - The partition is offline. An added replica may be the only one with all records.
//   - No other replica exists, which only an edited snapshot can show.
//   - An added replica is in sync, and a replica from before is not.
func (p *PartitionSnapshot) cancelBlocker() string {
	lagging := brokerids.Without(p.OutOfSync, p.Adding)
	arrived := brokerids.Without(p.Adding, p.OutOfSync)
	switch {
	case p.Leader < 0:
		return "it is offline, so its reassignment cannot be canceled safely; start a broker that has a replica in sync"
	case len(brokerids.Without(p.Replicas, p.Adding)) == 0:
		return "all of its replicas are being added, so its reassignment cannot be canceled"
	case len(arrived) > 0 && len(lagging) > 0:
		return fmt.Sprintf("canceling its reassignment would delete the in-sync replica on broker %d while the replica on broker %d is not in sync; "+
			"let broker %[2]d catch up, or, if it is lost, remove it too, with min.insync.replicas no higher than the number of previous replicas that are left", arrived[0], lagging[0])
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

// Lists reports whether a plan file that Sluice printed for review has the reassignment in its list Replaces. If so, the
// user has seen that the reassignment will be canceled.
func (g *Given) Lists(reassignment Step) bool {
	return g.Reviewed != nil && slices.ContainsFunc(g.Reviewed.Replaces, func(s Step) bool {
		return s.TopicID == reassignment.TopicID && s.Partition == reassignment.Partition && slices.Equal(s.To, reassignment.To)
	})
}

// maxReplacedLines bounds the replaced reassignments that a printed plan describes one by one.
const maxReplacedLines = 10

func (p *Proposal) writeReplaced(out *strings.Builder) {
	if len(p.Replaces) == 0 {
		return
	}
	paragraph(out, "", fmt.Sprintf("This plan first cancels %s to %s:", words.Count(len(p.Replaces), "reassignment"), words.Brokers(p.Operation.Brokers, words.All)))
	for _, old := range p.Replaces[:min(len(p.Replaces), maxReplacedLines)] {
		instead := fmt.Sprintf("stays on %v", old.From)
		if i := slices.IndexFunc(p.Steps, func(s Step) bool { return s.Topic == old.Topic && s.Partition == old.Partition }); i >= 0 {
			instead = fmt.Sprintf("moves from %v to %v", old.From, p.Steps[i].To)
		}
		paragraph(out, "  ", fmt.Sprintf("%s %s instead of moving to %v", partitionName(old.Topic, old.Partition), instead, old.To))
	}
	if more := len(p.Replaces) - maxReplacedLines; more > 0 {
		paragraph(out, "  ", fmt.Sprintf("and %d more, which -o json lists", more))
	}
	out.WriteString("\n")
}
