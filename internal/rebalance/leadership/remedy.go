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
	// minGain is how much traffic a plan must take off a broker, as a fraction of the mean.
	minGain = 0.1
	// severeRatio is the multiple of the mean traffic that is too much even during a daily peak.
	severeRatio = 1.5
)

// Remedy is what helps against an Imbalance.
type Remedy struct {
	// Status is the state to report. Its message has no measured figures, except while leaders change, so that it stays the
	// same for the same imbalance. Why describes the overload with figures, and is empty if nobody has to act.
	Status
	Why string
	// Proposal is only set in the state ChangingLeaders.
	Proposal *proposal.Proposal
}

// Remedy finds out what would end the imbalance. It tries a change of leaders first, and then a plan that copies replicas. It
// plans with the mean traffic during the imbalance, which it writes into the snapshot s.
//
// Copying is suggested only if the broker is also overloaded in longTerm, the measurement that a proposal to copy replicas
// would use. longTerm is nil if such a proposal would use the traffic during the imbalance.
func (i *Imbalance) Remedy(s *proposal.Snapshot, longTerm *traffic.Measurement, diskLimit float64) (Remedy, error) {
	if why := cmp.Or(unstableReason(s), underReplicatedReason(s)); why != "" {
		return Remedy{Status: Status{Waiting, why}}, nil
	}
	mean := i.mean()
	before := loadsOf(s, mean, nil)
	overloads := i.confirmedOverloads(before, loadsOf(s, i.daily.smooth(mean), nil))
	if len(overloads) == 0 {
		return Remedy{Status: Status{Watching, "a broker is busier than the others, but only between their bursts or at this time of day"}}, nil
	}
	describe := func(o overload) string {
		return fmt.Sprintf("broker %d had %.2f times the mean of %s from %s to %s", o.broker, before.ratioToMean(o), kindNames[o.kind], formatTime(i.window.From), formatTime(i.window.To))
	}
	leaders, err := i.planLeaders(s, mean, overloads)
	if err != nil {
		return Remedy{}, err
	}
	after := loadsOf(s, mean, leaders.Steps)
	if o, helps := firstRelieved(overloads, before, after); helps {
		why := fmt.Sprintf("%s; changing %s brings it to %.2f", describe(o), words.Count(len(leaders.Steps), "leader"), after.ratioToMean(o))
		return Remedy{Status{ChangingLeaders, why}, why, leaders}, nil
	}
	full, err := proposal.Make(s, placement.Operation{Mode: placement.Full, DiskLimit: diskLimit})
	if err != nil {
		return Remedy{}, err
	}
	status := statusWithoutRemedy(s, leaders, overloads[0].broker)
	if o, helps := firstRelieved(overloads, before, loadsOf(s, mean, full.Steps)); helps && status.State != PartitionTooHot {
		if loadsOf(s, cmp.Or(longTerm, mean), nil).ratioToMean(o) <= triggerRatio-minGain {
			return Remedy{Status: Status{Uneven, "only copying replicas would even out the traffic; that is proposed when the mean of the last hours is uneven, too"}}, nil
		}
		return Remedy{Status: Status{NeedsCopying, "other leaders would not even out the traffic, but copying replicas would"}, Why: describe(o)}, nil
	}
	return Remedy{Status: status, Why: describe(overloads[0])}, nil
}

// confirmedOverloads returns the overloads that are worth acting on, the worst first. mean is the mean traffic during the
// imbalance, and smoothed is that traffic scaled toward each topic's daily mean. Two kinds of overload are dropped:
//
//   - One that does not show in mean. Plans balance the mean, so a broker with steady traffic is expected to be the busiest
//     between the bursts of other brokers.
//   - One that does not show in smoothed, and so is only a daily peak, unless it is above severeRatio.
func (i *Imbalance) confirmedOverloads(mean, smoothed brokerLoads) []overload {
	overloads := slices.DeleteFunc(i.overloads(), func(o overload) bool {
		return mean.ratioToMean(o) <= triggerRatio || mean.ratioToMean(o) <= severeRatio && smoothed.ratioToMean(o) <= triggerRatio
	})
	slices.SortFunc(overloads, func(a, b overload) int {
		return cmp.Or(cmp.Compare(float32(mean.ratioToMean(b)), float32(mean.ratioToMean(a))), cmp.Compare(a.kind, b.kind), cmp.Compare(a.broker, b.broker))
	})
	return overloads
}

// planLeaders plans a change of leaders. It first plans for the daily mean traffic, because that plan suits the whole day. If
// that plan does not end the present imbalance, it plans for the traffic during the imbalance instead.
func (i *Imbalance) planLeaders(s *proposal.Snapshot, mean *traffic.Measurement, overloads []overload) (*proposal.Proposal, error) {
	op := placement.Operation{Mode: placement.Leaders}
	s.SetTraffic(i.daily.smooth(mean))
	p, err := Reorder(s, op)
	if err != nil {
		return nil, err
	}
	s.SetTraffic(mean)
	after := loadsOf(s, mean, p.Steps)
	if _, helps := firstRelieved(overloads, loadsOf(s, mean, nil), after); helps && max(after.peakToMean(leaderBytesIn), after.peakToMean(bytesOut)) <= triggerRatio-minGain/2 {
		return p, nil
	}
	return Reorder(s, op)
}

// firstRelieved returns the first overload that a plan reduces without passing it on to another broker.
func firstRelieved(overloads []overload, before, after brokerLoads) (overload, bool) {
	for _, o := range overloads {
		if before.ratioToMean(o)-after.ratioToMean(o) >= minGain && before.excess(o.kind)-after.excess(o.kind) >= minGain {
			return o, true
		}
	}
	return overload{}, false
}

// statusWithoutRemedy explains an overload that no plan fixes. It names the partition that alone overloads the
// broker, if there is one.
func statusWithoutRemedy(s *proposal.Snapshot, p *proposal.Proposal, broker int32) Status {
	var hot []placement.Hot
	if p.Traffic != nil {
		hot = p.Traffic.Hot
	}
	for _, h := range hot {
		if h.Times > triggerRatio-minGain && slices.ContainsFunc(s.Partitions, func(p proposal.PartitionSnapshot) bool {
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
