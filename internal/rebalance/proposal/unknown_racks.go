package proposal

import (
	"fmt"
	"slices"

	"github.com/sluice-kafka/sluice/internal/words"
)

// rackOfStoppedBrokerWarning warns if the plan changes partitions that have a replica on a stopped broker whose rack is
// unknown. Kafka before 4.0 reports racks only for running brokers, so the planner cannot keep such partitions rack-aware. It
// returns "" if no broker has a rack at all.
func (p *Proposal) rackOfStoppedBrokerWarning() string {
	var unknown []int32
	for i := range p.Brokers {
		b := &p.Brokers[i]
		if b.Rack == "" && b.WhyNoNewReplicas == becauseBrokerIsDown &&
			slices.ContainsFunc(p.Steps, func(s Step) bool { return slices.Contains(s.From, b.ID) }) {
			unknown = append(unknown, b.ID)
		}
	}
	if len(unknown) == 0 || len(p.racks()) == 0 {
		return ""
	}
	return fmt.Sprintf("No rack is known for %s: before 4.0, Kafka does not report that of a broker that is down. This plan may leave partitions in fewer racks. To prevent that, first start each of these brokers, or another one in its rack.",
		words.Brokers(unknown, words.All))
}
