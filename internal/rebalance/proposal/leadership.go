package proposal

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file has the rules about leaders in a proposal. A demoted broker keeps its replicas but should lead no partitions,
// and promoting the broker ends that. A step of a proposal is the change of one partition.

// endsUpDemoted reports whether a broker is demoted once an operation is done.
func (b *BrokerSnapshot) endsUpDemoted(op placement.Operation) bool {
	if op.Mode.OnlyReorders() && slices.Contains(op.Brokers, b.ID) {
		return op.Mode == placement.DemoteBrokers
	}
	return b.Demoted
}

// eligibleLeaders says for each registered broker whether an operation may make it a leader.
func eligibleLeaders(s *Snapshot, op placement.Operation) map[int32]bool {
	mayLead := make(map[int32]bool, len(s.Brokers))
	for i := range s.Brokers {
		b := &s.Brokers[i]
		mayLead[b.ID] = !b.Fenced && !op.Scope.ExcludesBroker(b.ID) && !b.endsUpDemoted(op)
	}
	return mayLead
}

// Demoted returns the brokers that are demoted once the proposal is done.
func (p *Proposal) Demoted() (ids []int32) {
	for i := range p.Brokers {
		if p.Brokers[i].Demoted {
			ids = append(ids, p.Brokers[i].ID)
		}
	}
	return ids
}

// needsElection reports whether the partition needs a step that only elects its preferred leader, because another replica
// leads it now. Such steps are needed because the planner balances only the preferred leaders. Without
// auto.leader.rebalance.enable, Kafka may never elect them by itself.
func (p *PartitionSnapshot) needsElection(op placement.Operation, includesTopic func(string) bool, mayLead map[int32]bool) bool {
	return slices.Index(p.Replicas, p.Leader) > 0 && p.isElectionRequestedBy(op) && mayLead[p.Replicas[0]] &&
		!slices.Contains(p.OutOfSync, p.Replicas[0]) && p.isAffectedBy(op, includesTopic) && p.unplannableReason(op) == ""
}

// isElectionRequestedBy reports whether electing the partition's preferred leader is within the purpose of the operation.
func (p *PartitionSnapshot) isElectionRequestedBy(op placement.Operation) bool {
	switch op.Mode {
	case placement.DemoteBrokers:
		return slices.Contains(op.Brokers, p.Leader)
	case placement.PromoteBrokers:
		return slices.Contains(op.Brokers, p.Replicas[0])
	default:
		return op.Mode == placement.Full || op.Mode == placement.BalanceLeaders
	}
}

// Elects reports whether a step is meant to give the partition another leader.
func (s *Step) Elects() bool { return s.From[0] != s.To[0] || s.OnlyElects() }

// OnlyChangesLeaders reports whether the operation only changes leaders, and no step moves a replica either. The steps have
// to be checked too, because a user may have edited the plan file.
func (p *Proposal) OnlyChangesLeaders() bool {
	return p.Operation.Mode.OnlyReorders() && !slices.ContainsFunc(p.Steps, func(s Step) bool {
		return len(s.LogDirs) > 0 || len(s.From) != len(s.To) || len(brokerids.Without(s.To, s.From)) > 0
	})
}

// demotedLeadersWarning warns of steps that make a demoted broker a leader, as the rollback of a demotion does.
func (p *Proposal) demotedLeadersWarning() string {
	demotedLeaders := slices.DeleteFunc(p.Demoted(), func(id int32) bool {
		return !slices.ContainsFunc(p.Steps, func(s Step) bool { return s.To[0] == id && s.Elects() })
	})
	if len(demotedLeaders) == 0 {
		return ""
	}
	return fmt.Sprintf("This plan gives leadership to demoted %s. That does not end the demotion.",
		words.Brokers(demotedLeaders, words.All))
}

func (p *Proposal) writeDemoted(out *strings.Builder) {
	if ids := p.Demoted(); len(ids) > 0 {
		writeParagraph(out, "", fmt.Sprintf("Demoted after this plan: %s. To undo that, use --promote-brokers=%s.",
			words.Brokers(ids, words.All), words.Join(ids, ",")))
	}
}
