package proposal

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/words"
)

// This file collects the warnings of a proposal, and has the checks for rack awareness. A step of a proposal is the
// reassignment of one partition.

// Warnings returns what a user should know before approving the proposal, in complete sentences and with the most
// serious warning first. They are derived from the steps and the brokers, so a stored proposal has them too.
func (p *Proposal) Warnings() []string {
	var out []string
	for _, warning := range []string{
		p.lostReplicasWarning(), p.fewerRacksWarning(), p.rackOfStoppedBrokerWarning(), p.rackNotConfiguredWarning(),
		p.demotedLeadersWarning(), p.hotPartitionsWarning(), p.unevenTrafficWarning(), p.unevenDisksWarning(),
	} {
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

// distinctRacks returns the racks that the replicas are in. A broker without a rack could be in any of these racks, so it
// does not count as a further rack.
func (r brokerRacks) distinctRacks(replicas []int32) []string {
	var out []string
	for _, id := range replicas {
		if rack := r[id]; rack != "" && !slices.Contains(out, rack) {
			out = append(out, rack)
		}
	}
	return out
}

// racksGained returns how many more racks a partition is in after a step. The result is negative if the partition ends up
// in fewer racks. A lower replication factor is no loss if each remaining replica has its own rack: going from three
// replicas in three racks to two replicas in two racks returns 0.
func (r brokerRacks) racksGained(s *Step) int {
	return max(1, len(r.distinctRacks(s.To))) - max(1, min(len(r.distinctRacks(s.From)), len(s.To)))
}

// fewerRacksWarning warns if the plan leaves partitions in fewer racks than before. It returns "" otherwise.
func (p *Proposal) fewerRacksWarning() string {
	racks := p.racks()
	lostRacks := map[string]bool{}
	var firstStep *Step
	count := 0
	for i := range p.Steps {
		s := &p.Steps[i]
		if racks.racksGained(s) >= 0 {
			continue
		}
		count++
		if firstStep == nil {
			firstStep = s
		}
		kept := racks.distinctRacks(s.To)
		for _, rack := range racks.distinctRacks(s.From) {
			if !slices.Contains(kept, rack) {
				lostRacks[rack] = true
			}
		}
	}
	if firstStep == nil {
		return ""
	}
	rackList := "rack "
	if len(lostRacks) > 1 {
		rackList = "racks "
	}
	rackList += strings.Join(slices.Sorted(maps.Keys(lostRacks)), ", ")
	remedy := "first add"
	if slices.ContainsFunc(p.Brokers, func(b Broker) bool { return b.WhyNoNewReplicas == becauseOutOfScope && lostRacks[b.Rack] }) {
		remedy = "allow moves to"
	}
	return fmt.Sprintf("This plan leaves %s in fewer racks: %s-%d goes from %d to %d. The failure of one rack then takes more of their replicas offline. To prevent that, %s a broker in %s.",
		words.Count(count, "partition"), firstStep.Topic, firstStep.Partition, len(racks.distinctRacks(firstStep.From)),
		len(racks.distinctRacks(firstStep.To)), remedy, rackList)
}

// rackNotConfiguredWarning names the brokers that can get replicas but have no broker.rack. It returns "" if there are none,
// or if no broker has a rack at all.
func (p *Proposal) rackNotConfiguredWarning() string {
	var withoutRack []int32
	for i := range p.Brokers {
		if b := &p.Brokers[i]; b.Rack == "" && b.WhyNoNewReplicas == "" && !p.removes(b.ID) {
			withoutRack = append(withoutRack, b.ID)
		}
	}
	if len(withoutRack) == 0 || len(p.racks()) == 0 {
		return ""
	}
	return fmt.Sprintf("Other brokers have a rack, but not %s. Replicas on a broker without a rack do not count toward rack awareness. Set broker.rack on all brokers.",
		words.Brokers(withoutRack, words.All))
}

// countRackRepairs counts the partitions that have several replicas in one rack, and that the plan spreads over more racks.
func (p *Proposal) countRackRepairs() int {
	racks := p.racks()
	count := 0
	for i := range p.Steps {
		if s := &p.Steps[i]; len(s.To) == len(s.From) && racks.racksGained(s) > 0 &&
			len(racks.distinctRacks(s.From)) < racks.countKnown(s.From) {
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
