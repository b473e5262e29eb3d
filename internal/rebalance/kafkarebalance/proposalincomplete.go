package kafkarebalance

import (
	"fmt"

	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// reasonIncomplete warns that the proposal does not reach everything that was requested.
const reasonIncomplete = "ProposalIncomplete"

// leftOut says which partitions a proposal cannot change, with an example.
func leftOut(p *proposal.Proposal) []string {
	if len(p.LeftOut) == 0 {
		return nil
	}
	l := p.LeftOut[0]
	return []string{fmt.Sprintf("%s cannot be changed as requested, such as %s-%d: %s", proposal.Counted(len(p.LeftOut), "partition"), l.Topic, l.Partition, l.Why)}
}

// unmet says for which brokers a proposal does not reach its goal, with an example.
func unmet(p *proposal.Proposal) (texts []string) {
	if n := len(p.Unmet); n > 0 {
		texts = append(texts, fmt.Sprintf("broker %d: %s", p.Unmet[0].Broker, p.Unmet[0].Why))
		if n > 1 {
			texts = append(texts, fmt.Sprintf("%d more brokers are listed in status.optimizationResult.proposal", n-1))
		}
	}
	return texts
}
