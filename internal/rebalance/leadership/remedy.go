package leadership

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
	"github.com/sluice-kafka/sluice/internal/words"
)

const (
	// minGain is the share of the mean that a plan must take off a broker.
	minGain = 0.1
	// severe is how many times the mean is too much even at the peak of a daily wave.
	severe = 1.5
)

// Remedy is what helps against an Imbalance.
type Remedy struct {
	// Status has no figures, so it stays the same for the same imbalance. Why has them, and is empty if nobody has to act.
	Status
	Why string
	// Proposal is only set in the state ChangingLeaders.
	Proposal *proposal.Proposal
}

// Remedy plans with the mean traffic of the imbalance, which it writes into the snapshot. hours is the traffic that
// a proposal to copy replicas would be made from; nil if that is the same.
func (i *Imbalance) Remedy(s *proposal.Snapshot, hours *traffic.Measurement, diskLimit float64) (Remedy, error) {
	if why := cmp.Or(disturbance(s), lagging(s)); why != "" {
		return Remedy{Status: Status{Waiting, why}}, nil
	}
	mean := i.mean()
	before := loadsOf(s, mean, nil)
	overloads := i.confirmed(before, loadsOf(s, i.daily.level(mean), nil))
	if len(overloads) == 0 {
		return Remedy{Status: Status{Watching, "a broker is busier than the others, but only between their bursts or at this time of day"}}, nil
	}
	describe := func(o overload) string {
		return fmt.Sprintf("broker %d had %.2f times the mean of %s from %s to %s", o.broker, before.times(o), kindNames[o.kind], stamp(i.window.From), stamp(i.window.To))
	}
	leaders, err := i.planLeaders(s, mean, overloads)
	if err != nil {
		return Remedy{}, err
	}
	after := loadsOf(s, mean, leaders.Steps)
	if o, helps := relieved(overloads, before, after); helps {
		why := fmt.Sprintf("%s; changing %s brings it to %.2f", describe(o), words.Count(len(leaders.Steps), "leader"), after.times(o))
		return Remedy{Status{ChangingLeaders, why}, why, leaders}, nil
	}
	full, err := proposal.Make(s, placement.Operation{Mode: placement.Full, DiskLimit: diskLimit})
	if err != nil {
		return Remedy{}, err
	}
	status := withoutRemedy(s, leaders, overloads[0].broker)
	if o, helps := relieved(overloads, before, loadsOf(s, mean, full.Steps)); helps && status.State != PartitionTooHot {
		if loadsOf(s, cmp.Or(hours, mean), nil).times(o) <= trigger-minGain {
			return Remedy{Status: Status{Uneven, "only copying replicas would even out the traffic; that is proposed when the mean of the last hours is uneven, too"}}, nil
		}
		return Remedy{Status: Status{NeedsCopying, "other leaders would not even out the traffic, but copying replicas would"}, Why: describe(o)}, nil
	}
	return Remedy{Status: status, Why: describe(overloads[0])}, nil
}

// confirmed returns the overloads that also show in the mean, the worst first: plans even out the mean, which leaves
// brokers without bursts busier in between. What the daily waves of topics explain has to be severe.
func (i *Imbalance) confirmed(mean, levelled loads) []overload {
	overloads := slices.DeleteFunc(i.overloads(), func(o overload) bool {
		return mean.times(o) <= trigger || mean.times(o) <= severe && levelled.times(o) <= trigger
	})
	slices.SortFunc(overloads, func(a, b overload) int {
		return cmp.Or(cmp.Compare(float32(mean.times(b)), float32(mean.times(a))), cmp.Compare(a.kind, b.kind), cmp.Compare(a.broker, b.broker))
	})
	return overloads
}

// planLeaders prefers a plan for the whole day, if that also ends the present imbalance.
func (i *Imbalance) planLeaders(s *proposal.Snapshot, mean *traffic.Measurement, overloads []overload) (*proposal.Proposal, error) {
	op := placement.Operation{Mode: placement.Leaders}
	s.SetTraffic(i.daily.level(mean))
	p, err := Reorder(s, op)
	if err != nil {
		return nil, err
	}
	s.SetTraffic(mean)
	after := loadsOf(s, mean, p.Steps)
	if _, helps := relieved(overloads, loadsOf(s, mean, nil), after); helps && max(after.busiest(leaderIn), after.busiest(out)) <= trigger-minGain/2 {
		return p, nil
	}
	return Reorder(s, op)
}

// relieved returns the first overload that a plan lessens, other than by passing it on to another broker.
func relieved(overloads []overload, before, after loads) (overload, bool) {
	for _, o := range overloads {
		if before.times(o)-after.times(o) >= minGain && before.excess(o.kind)-after.excess(o.kind) >= minGain {
			return o, true
		}
	}
	return overload{}, false
}

// withoutRemedy names the partition that alone keeps a broker above the trigger, if there is one.
func withoutRemedy(s *proposal.Snapshot, p *proposal.Proposal, broker int32) Status {
	var hot []placement.Hot
	if p.Traffic != nil {
		hot = p.Traffic.Hot
	}
	for _, h := range hot {
		if h.Times > trigger-minGain && slices.ContainsFunc(s.Partitions, func(p proposal.PartitionSnapshot) bool {
			return p.Leader == broker && p.ID == h.Partition && p.Topic == h.Topic
		}) {
			return Status{PartitionTooHot, fmt.Sprintf("partition %s-%d is too busy for any broker: add partitions to its topic, or spread its keys", words.Printable(h.Topic), h.Partition)}
		}
	}
	return Status{NoRemedy, "neither other leaders nor copying would even out the traffic: check for cordons, full disks, unequal racks, and busy topics with few partitions"}
}

// Reorder plans an operation that runs without an approval. It fails if a step would do more than change the order
// of replicas.
func Reorder(s *proposal.Snapshot, op placement.Operation) (*proposal.Proposal, error) {
	p, err := proposal.Make(s, op)
	if err != nil {
		return nil, err
	}
	for i := range p.Steps {
		if step := &p.Steps[i]; len(step.LogDirs) > 0 || !slices.Equal(brokerids.Union(step.From), brokerids.Union(step.To)) {
			return nil, fmt.Errorf("the plan of mode %s would move a replica of %s-%d, and is not used; report this as a bug", op.Mode, step.Topic, step.Partition)
		}
	}
	return p, nil
}
