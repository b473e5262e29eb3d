// Package goal checks whether a rebalance has reached what it was for. It is the only source of success: an
// empty plan or a finished run says that nothing is left to do, not that the goal is met.
package goal

import (
	"context"
	"fmt"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Goal describes the state that a rebalance should reach.
type Goal struct {
	Operation placement.Operation
	// Steps are the approved steps. They are the goal of the modes Full and Relieve. A step without a TopicID applies
	// to any topic with its name.
	Steps []proposal.Step
	// Unmet are the disks that the plan leaves above the limit. They make the mode Relieve fail.
	Unmet []placement.Unmet
	// Cordons are brokers that get no replicas, besides those that report a cordon.
	Cordons map[int32]bool
	// Demoted brokers cannot take over from others.
	Demoted []int32
	// DemotedNow are the brokers that the annotation demotes at the time of the check, which the plan may not know of.
	DemotedNow map[int32]bool
	// WithTrafficShare are the brokers that the steps give their share of the traffic. A promotion does not ask them
	// for a number of leaders as well.
	WithTrafficShare []int32
	// PossiblyCordoned are brokers whose partitions the plan may have been unable to reorder. Their log directories
	// do not always show a cordon that is set in the broker's config file.
	PossiblyCordoned []int32
	// AllowsOfflineDirs lets a removed broker count as empty although a log directory of it is offline. As for a broker
	// that is down, the metadata then has to prove it.
	AllowsOfflineDirs bool
}

// Of returns the goal of a proposal.
func Of(p *proposal.Proposal) Goal {
	return Goal{
		Operation: p.Operation, Steps: p.Steps, Unmet: p.Unmet,
		Demoted: p.Demoted(), WithTrafficShare: p.WithTrafficShare(), PossiblyCordoned: p.PossiblyCordoned(),
	}
}

// Check asks Kafka afresh whether a goal is met. What cannot be read makes the answer Unknown.
//
//   - Brokers or log directories are empty if they themselves show no log, and no partition names the
//     brokers. One that is down cannot be asked: it is empty if no partition names it, and no topic can be
//     hidden from the user.
//   - Brokers are filled if they run, take replicas, and hold at least half of their share.
//   - Topics have their replication factor if each partition has that many replicas, the newest in sync, and
//     none is moving.
//   - Topics are moved if the approved steps show, and none of their partitions names another broker.
//   - Brokers are demoted if they lead nothing, are preferred for nothing, and hold no hidden topic.
//   - Leaders are balanced if the approved steps show, with their leaders. Promoted brokers also have to be
//     in sync, and to lead their share of the partitions (see proposal.LeaderShare) or of the traffic.
//   - Other goals are met if the approved steps show. Imbalance and hidden topics are warnings.
func Check(ctx context.Context, kafka Kafka, g Goal) Verdict {
	c, err := observe(ctx, kafka, g)
	var f findings
	if err != nil {
		f.unknown(transient, "Kafka could not be asked: %v", err)
		return f.verdict()
	}
	switch g.Operation.Mode {
	case placement.RemoveBrokers:
		if g.AllowsOfflineDirs {
			c.ignoreOfflineDirs(ctx, kafka, &f, g.Operation.Brokers)
		}
		c.checkBrokersEmpty(&f, g.Operation.Brokers)
	case placement.RemoveDisks:
		c.checkDisksEmpty(&f, g.Operation.Disks)
	case placement.AddBrokers:
		c.checkBrokersFilled(&f, g)
		c.warnOfHidden(&f)
	case placement.MoveTopics:
		c.checkSteps(&f, g)
		c.checkTopicsMoved(&f, g.Operation.Scope)
	case placement.ChangeReplicas:
		c.checkFactors(&f, g.Operation.Factors)
	case placement.Relieve:
		c.checkSteps(&f, g)
		reportFullDisks(&f, g.Unmet)
		c.warnOfHidden(&f)
	case placement.Leaders, placement.DemoteBrokers, placement.PromoteBrokers:
		c.checkLeaders(&f, g)
	case placement.Assigned:
		c.checkSteps(&f, g)
	case placement.Full:
		c.checkSteps(&f, g)
		c.warnOfImbalance(&f, g)
		c.warnOfHidden(&f)
	default:
		f.unknown(needsMoves, "mode %q has no goal that can be checked", g.Operation.Mode)
	}
	return f.verdict()
}

func reportFullDisks(f *findings, unmet []placement.Unmet) {
	for _, u := range unmet {
		f.notMet(needsMoves, "broker %d: %s", u.Broker, u.Why)
	}
}

// tally counts partitions or topics, and keeps the first as an example.
type tally struct {
	count   int
	example string
}

func (s *tally) add(topic string, partition int32) {
	s.count++
	if s.count == 1 {
		s.example = fmt.Sprintf("%s-%d", topic, partition)
	}
}

// describe returns the count with its noun and the example.
func (s *tally) describe(noun string) string {
	if s.count == 1 {
		return fmt.Sprintf("1 %s (%s)", noun, s.example)
	}
	return fmt.Sprintf("%s (such as %s)", words.Count(s.count, noun), s.example)
}
