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

// This file decides what to do about an Imbalance, a period during which a broker had far more traffic than the mean. An
// overload is one such broker together with the kind of traffic, such as bytes out, of which it had too much.

const (
	// minGain is how much traffic a plan must take off a broker, as a fraction of the mean.
	minGain = 0.1
	// severeRatio is the multiple of the mean traffic above which Sluice acts even if the overload is only a daily peak.
	severeRatio = 1.5
)

// Remedy is what helps against an Imbalance.
type Remedy struct {
	// Status is the state to report. Its message has no measured figures, so that it stays the same while the imbalance
	// lasts. The exception is the message for ChangingLeaders.
	Status
	// OverloadDetails describes the overload with figures. It is empty if nobody has to act.
	OverloadDetails string
	// Proposal is only set in the state ChangingLeaders.
	Proposal *proposal.Proposal
}

// Remedy finds out what would end the imbalance. It tries a change of leaders first, and then a plan that copies replicas. It
// plans with the mean traffic during the imbalance, which it writes into the snapshot s.
//
// longTerm is the traffic over the last hours, from which a rebalance that copies replicas would be planned. Copying is
// suggested only if the broker was overloaded during those hours too. If longTerm is nil, the traffic during the imbalance
// is used.
func (i *Imbalance) Remedy(s *proposal.Snapshot, longTerm *traffic.Measurement, diskLimit float64) (Remedy, error) {
	if why := cmp.Or(unstableReason(s), underReplicatedReason(s)); why != "" {
		return Remedy{Status: Status{Waiting, why}}, nil
	}
	measured := i.meanTraffic()
	before := loadsOf(s, measured, nil)
	overloads := i.confirmedOverloads(before, loadsOf(s, i.daily.smooth(measured), nil))
	if len(overloads) == 0 {
		return Remedy{Status: Status{Watching, "no action is needed: a broker is the busiest only during a daily peak, or only while the other brokers are briefly quiet"}}, nil
	}
	describe := func(o overload) string {
		return fmt.Sprintf("broker %d had %.2f times the mean of %s from %s to %s",
			o.broker, before.ratioToMean(o), kindNames[o.kind], formatTime(i.window.From), formatTime(i.window.To))
	}
	leaderPlan, err := i.planLeaders(s, measured, overloads)
	if err != nil {
		return Remedy{}, err
	}
	after := loadsOf(s, measured, leaderPlan.Steps)
	if o, helps := firstRelievedOverload(overloads, before, after); helps {
		why := fmt.Sprintf("%s; changing %s brings it to %.2f",
			describe(o), words.Count(len(leaderPlan.Steps), "leader"), after.ratioToMean(o))
		return Remedy{Status{ChangingLeaders, why}, why, leaderPlan}, nil
	}
	fullPlan, err := proposal.Make(s, placement.Operation{Mode: placement.Full, DiskLimit: diskLimit})
	if err != nil {
		return Remedy{}, err
	}
	status := statusWithoutRemedy(s, leaderPlan, overloads[0].broker)
	if o, helps := firstRelievedOverload(overloads, before, loadsOf(s, measured, fullPlan.Steps)); helps && status.State != PartitionTooHot {
		if loadsOf(s, cmp.Or(longTerm, measured), nil).ratioToMean(o) <= overloadRatio-minGain {
			return Remedy{Status: Status{Uneven, "only copying replicas would even out the traffic; Sluice proposes that once the broker's average traffic over the last hours is too high as well"}}, nil
		}
		// Changing leaders does not end the overload, but copying replicas does.
		return Remedy{Status: Status{NeedsCopying, "other leaders would not even out the traffic, but copying replicas would"},
			OverloadDetails: describe(o)}, nil
	}
	return Remedy{Status: status, OverloadDetails: describe(overloads[0])}, nil
}

// confirmedOverloads returns the overloads that are worth acting on, the worst first. measured is each broker's traffic,
// averaged over the time of the imbalance. smoothed is that traffic scaled toward each topic's daily average. An overload is
// dropped in two cases:
//
//   - The broker's measured average is no overload. The broker has steady traffic, and is the busiest only between the
//     bursts of other brokers. That is expected, because plans balance average traffic.
//   - The broker's smoothed traffic is no overload, so this is only a daily peak. A peak above severeRatio is kept anyway.
func (i *Imbalance) confirmedOverloads(measured, smoothed brokerLoads) []overload {
	overloads := slices.DeleteFunc(i.overloads(), func(o overload) bool {
		return measured.ratioToMean(o) <= overloadRatio ||
			measured.ratioToMean(o) <= severeRatio && smoothed.ratioToMean(o) <= overloadRatio
	})
	slices.SortFunc(overloads, func(a, b overload) int {
		return cmp.Or(cmp.Compare(float32(measured.ratioToMean(b)), float32(measured.ratioToMean(a))),
			cmp.Compare(a.kind, b.kind), cmp.Compare(a.broker, b.broker))
	})
	return overloads
}

// planLeaders plans a change of leaders. It first plans for the daily mean traffic, because that plan suits the whole day. If
// that plan does not end the present imbalance, it plans for the traffic during the imbalance instead.
func (i *Imbalance) planLeaders(s *proposal.Snapshot, measured *traffic.Measurement, overloads []overload) (*proposal.Proposal, error) {
	op := placement.Operation{Mode: placement.BalanceLeaders}
	s.SetTraffic(i.daily.smooth(measured))
	p, err := Reorder(s, op)
	if err != nil {
		return nil, err
	}
	s.SetTraffic(measured)
	after := loadsOf(s, measured, p.Steps)
	if _, helps := firstRelievedOverload(overloads, loadsOf(s, measured, nil), after); helps &&
		max(after.peakToMean(leaderBytesIn), after.peakToMean(bytesOut)) <= overloadRatio-minGain/2 {
		return p, nil
	}
	return Reorder(s, op)
}

// firstRelievedOverload returns the first overload that a plan reduces without passing it on to another broker.
func firstRelievedOverload(overloads []overload, before, after brokerLoads) (overload, bool) {
	for _, o := range overloads {
		if before.ratioToMean(o)-after.ratioToMean(o) >= minGain &&
			before.excessOverLimit(o.kind)-after.excessOverLimit(o.kind) >= minGain {
			return o, true
		}
	}
	return overload{}, false
}

// statusWithoutRemedy explains an overload that no plan fixes. It names the partition that alone overloads the
// broker, if there is one.
func statusWithoutRemedy(s *proposal.Snapshot, p *proposal.Proposal, broker int32) Status {
	var hot []placement.HotPartition
	if p.Traffic != nil {
		hot = p.Traffic.HotPartitions
	}
	for _, h := range hot {
		if h.RatioToMean > overloadRatio-minGain && slices.ContainsFunc(s.Partitions, func(p proposal.PartitionSnapshot) bool {
			return p.Leader == broker && p.ID == h.Partition && p.Topic == h.Topic
		}) {
			return Status{PartitionTooHot, fmt.Sprintf("partition %s-%d is too busy for any broker: add partitions to its topic, or spread its keys",
				words.Printable(h.Topic), h.Partition)}
		}
	}
	return Status{NoRemedy, "neither changing leaders nor copying replicas can balance the traffic: check for cordons, full disks, unequal racks, and busy topics with few partitions"}
}

// Reorder plans an operation that only changes preferred leaders. Such a plan runs without the user's approval, so Reorder
// fails if the plan would do more to any partition than change the order of its replicas.
func Reorder(s *proposal.Snapshot, op placement.Operation) (*proposal.Proposal, error) {
	p, err := proposal.Make(s, op)
	if err != nil {
		return nil, err
	}
	for i := range p.Steps {
		// Union of a single list returns it sorted, so the comparison ignores the order of the replicas.
		if step := &p.Steps[i]; len(step.LogDirs) > 0 || !slices.Equal(brokerids.Union(step.From), brokerids.Union(step.To)) {
			return nil, fmt.Errorf("the plan of mode %s would move a replica of %s-%d, and is not used; report this as a bug",
				op.Mode, step.Topic, step.Partition)
		}
	}
	return p, nil
}
