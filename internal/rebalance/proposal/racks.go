package proposal

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/words"
)

// Warnings returns what a user should know before approving the proposal, in complete sentences and with the most
// serious warning first. They are derived from the steps and the brokers, so a stored proposal has them too.
func (p *Proposal) Warnings() []string {
	var out []string
	for _, warning := range []string{p.lostReplicasWarning(), p.lostRacksWarning(), p.unknownRacksWarning(), p.missingRacksWarning(), p.demotedLeadersWarning(), p.hotPartitionsWarning(), p.unevenTrafficWarning(), p.unevenDisksWarning()} {
		if warning != "" {
			out = append(out, warning)
		}
	}
	return out
}

// brokerRacks maps broker IDs to racks. Brokers without a rack are absent.
type brokerRacks map[int32]string

func (p *Proposal) racks() brokerRacks {
	out := brokerRacks{}
	for i := range p.Brokers {
		if b := &p.Brokers[i]; b.Rack != "" {
			out[b.ID] = b.Rack
		}
	}
	return out
}

// of returns the distinct racks of the replicas. A broker without a rack could be in any of them, so it does not count as a
// further rack.
func (r brokerRacks) of(replicas []int32) []string {
	var out []string
	for _, id := range replicas {
		if rack := r[id]; rack != "" && !slices.Contains(out, rack) {
			out = append(out, rack)
		}
	}
	return out
}

// gained returns by how many racks a step widens the spread of a partition. The result is negative if the partition ends up
// in fewer racks. A lower replication factor does not count as a loss if each remaining replica has its own rack.
func (r brokerRacks) gained(s *Step) int {
	return max(1, len(r.of(s.To))) - max(1, min(len(r.of(s.From)), len(s.To)))
}

func (p *Proposal) lostRacksWarning() string {
	racks := p.racks()
	lost := map[string]bool{}
	var first *Step
	count := 0
	for i := range p.Steps {
		s := &p.Steps[i]
		if racks.gained(s) >= 0 {
			continue
		}
		count++
		if first == nil {
			first = s
		}
		kept := racks.of(s.To)
		for _, rack := range racks.of(s.From) {
			if !slices.Contains(kept, rack) {
				lost[rack] = true
			}
		}
	}
	if first == nil {
		return ""
	}
	where := "rack "
	if len(lost) > 1 {
		where = "racks "
	}
	where += strings.Join(slices.Sorted(maps.Keys(lost)), ", ")
	remedy := "first add"
	if slices.ContainsFunc(p.Brokers, func(b Broker) bool { return b.Closed == closedOutOfScope && lost[b.Rack] }) {
		remedy = "include"
	}
	return fmt.Sprintf("This plan leaves %s in fewer racks: %s-%d goes from %d to %d. The failure of one rack then takes more of their replicas. To prevent that, %s a broker in %s.",
		words.Count(count, "partition"), first.Topic, first.Partition, len(racks.of(first.From)), len(racks.of(first.To)), remedy, where)
}

// missingRacksWarning names the brokers that can get replicas but have no rack. It returns "" if there are none, or if no
// broker has a rack at all.
func (p *Proposal) missingRacksWarning() string {
	var without []int32
	for i := range p.Brokers {
		if b := &p.Brokers[i]; b.Rack == "" && b.Closed == "" && !p.removes(b.ID) {
			without = append(without, b.ID)
		}
	}
	if len(without) == 0 || len(p.racks()) == 0 {
		return ""
	}
	return fmt.Sprintf("Other brokers have a rack, but not %s. A replica there does not count as one in another rack. Set broker.rack on all brokers.", words.Brokers(without, words.All))
}

// countRackRepairs counts the partitions that have several replicas in one rack, and that the plan spreads over more racks.
func (p *Proposal) countRackRepairs() int {
	racks := p.racks()
	count := 0
	for i := range p.Steps {
		if s := &p.Steps[i]; len(s.To) == len(s.From) && racks.gained(s) > 0 && len(racks.of(s.From)) < racks.countKnown(s.From) {
			count++
		}
	}
	return count
}

// countKnown counts the replicas whose rack is known.
func (r brokerRacks) countKnown(replicas []int32) int {
	count := 0
	for _, id := range replicas {
		if r[id] != "" {
			count++
		}
	}
	return count
}
