// Package goal checks whether a rebalance has achieved its purpose, such as emptying a broker. Only this check may declare a
// rebalance successful. An empty plan or a finished execution says that nothing is left to do, not that the goal is met.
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
	// Steps are the partition changes of the approved plan. In the modes Full (balance the cluster) and RelieveDisks (free up full
	// disks), carrying them out is the goal. A step without a TopicID applies to any topic with its name.
	Steps []proposal.Step
	// FullDisks are the disks that stay above the usage limit even after the plan. In the mode RelieveDisks, they make the goal fail.
	FullDisks []placement.UnmetGoal
	// Cordons are brokers that must get no replicas, in addition to the brokers that Kafka reports as cordoned.
	Cordons map[int32]bool
	// DemotedAtPlanning are the brokers that were demoted when the plan was made. They must not take over the leadership of partitions.
	DemotedAtPlanning []int32
	// DemotedNow are the brokers that the annotation sluice.dev/demote lists at the time of the check. They may have been
	// demoted after the plan was made.
	DemotedNow map[int32]bool
	// BrokersWithFairTraffic are the promoted brokers to which the plan gives a fair share of the leader traffic. They need not
	// also lead a fair share of the partitions, because a few busy partitions can make up that traffic.
	BrokersWithFairTraffic []int32
	// PossiblyCordoned are brokers that may have been cordoned when the plan was made. A plan cannot reorder the replicas of
	// a partition on such a broker. Check cannot find all these brokers itself: it reads cordons from the log directories,
	// which do not always show a cordon that is set in the broker's config file.
	PossiblyCordoned []int32
	// AllowsOfflineDirs lets a removed broker count as empty although one of its log directories is offline. Such a broker is
	// treated like a broker that is down: the metadata has to prove that no replica is assigned to the broker.
	AllowsOfflineDirs bool
}

// Of returns the goal of a proposal.
func Of(p *proposal.Proposal) Goal {
	return Goal{
		Operation: p.Operation, Steps: p.Steps, FullDisks: p.UnmetGoals,
		DemotedAtPlanning: p.Demoted(), BrokersWithFairTraffic: p.BrokersWithFairTraffic(), PossiblyCordoned: p.PossiblyCordoned(),
	}
}

// Check reads the current state of Kafka, and says whether a goal is met. If something that it needs cannot be read, the
// answer is Unknown. A topic is called hidden if Sluice's Kafka user may not describe it. The rules are:
//
//   - Brokers or log directories are empty if the brokers report no log in them, and no partition is assigned to a removed
//     broker. A broker that is down cannot be asked: it is empty if no partition is assigned to it, provided that Sluice
//     is sure that no topic is hidden.
//   - Added brokers are filled if they run, accept replicas, and hold at least half as much as in a balanced cluster.
//   - Topics have their replication factor if each partition has that many replicas, its newest replica is in sync, and it is
//     not being reassigned.
//   - Topics are moved if the approved steps have been carried out, and all their replicas are on the chosen brokers.
//   - Brokers are demoted if they are neither leader nor preferred leader of any partition, and hold no replica of a hidden
//     topic. The metadata leaves hidden topics out, so a broker might still lead such a partition. Only DescribeLogDirs
//     reveals these replicas.
//   - Leaders are balanced if the approved steps have been carried out, and the planned leaders lead. Promoted brokers also
//     have to be in sync, and to lead their share of the partitions (see proposal.LeaderShare) or of the traffic.
//   - Other goals are met if the approved steps have been carried out. Imbalance and hidden topics are only warnings.
func Check(ctx context.Context, kafka Kafka, g Goal) Verdict {
	c, err := observe(ctx, kafka, g)
	var f findings
	if err != nil {
		// The first argument of addNotMet and addUnknown says whether the finding may go away by itself within seconds, so
		// that the check is worth repeating, and whether a person has to fix its cause.
		f.addUnknown(mayResolveSoon, "Kafka could not be asked: %v", err)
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
		c.warnAboutHiddenTopics(&f)
	case placement.MoveTopics:
		c.checkSteps(&f, g)
		c.checkTopicsMoved(&f, g.Operation.Scope)
	case placement.ChangeReplicationFactor:
		c.checkFactors(&f, g.Operation.Factors)
	case placement.RelieveDisks:
		c.checkSteps(&f, g)
		reportFullDisks(&f, g.FullDisks)
		c.warnAboutHiddenTopics(&f)
	case placement.BalanceLeaders, placement.DemoteBrokers, placement.PromoteBrokers:
		c.checkLeaders(&f, g)
	case placement.UserAssignment: // the user has supplied the target assignments in a file
		c.checkSteps(&f, g)
	case placement.Full:
		c.checkSteps(&f, g)
		c.warnAboutImbalance(&f, g)
		c.warnAboutHiddenTopics(&f)
	default:
		f.addUnknown(willNotResolveSoon, "mode %q has no goal that can be checked", g.Operation.Mode)
	}
	return f.verdict()
}

func reportFullDisks(f *findings, unmet []placement.UnmetGoal) {
	for _, u := range unmet {
		f.addNotMet(willNotResolveSoon, "broker %d: %s", u.Broker, u.Why)
	}
}

// countWithExample counts partitions or topics, and keeps the first as an example.
type countWithExample struct {
	count   int
	example string
}

func (s *countWithExample) add(topic string, partition int32) {
	s.count++
	if s.count == 1 {
		s.example = fmt.Sprintf("%s-%d", topic, partition)
	}
}

// describe returns the count with its noun and the example.
func (s *countWithExample) describe(noun string) string {
	if s.count == 1 {
		return fmt.Sprintf("1 %s (%s)", noun, s.example)
	}
	return fmt.Sprintf("%s (such as %s)", words.Count(s.count, noun), s.example)
}
