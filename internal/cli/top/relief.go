package top

import (
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

const (
	// worthCopying is the part of the busiest broker's traffic that a rebalance has to take away if it leaves a broker hot.
	worthCopying = 0.1
	// ampleCapacity is the size that each disk is assumed to have. The suggested preview goes by the real disks.
	ampleCapacity = 1 << 50
	// planPause is how many times the duration of its plans the live view waits before it plans again. With 100,000
	// partitions, they take seconds.
	planPause = 10
)

// plannedRelief is the last result of findRelief, and what it was for.
type plannedRelief struct {
	op      placement.Operation
	hot     int32
	demoted []int32
	until   time.Time
}

func (o *observer) relief(a *traffic.Activity, whole *Report, mean float64) placement.Operation {
	var demoted []int32
	for _, b := range a.Registration.Brokers {
		if o.marks.Demotes(b.ID) {
			demoted = append(demoted, b.ID)
		}
	}
	began, hot := o.Clock.Now(), whole.Brokers[0].ID
	if last := o.planned; last.hot != hot || !slices.Equal(last.demoted, demoted) || !began.Before(last.until) {
		op := findRelief(a, whole, demoted, mean)
		o.planned = plannedRelief{op, hot, demoted, began.Add(planPause * o.Clock.Since(began))}
	}
	return o.planned.op
}

// findRelief asks the planner of `sluice rebalance` for the cheapest operation that relieves the busiest broker. The
// result has no mode if none does.
func findRelief(a *traffic.Activity, whole *Report, demoted []int32, mean float64) placement.Operation {
	var brokers []placement.Broker
	for _, b := range a.Registration.Brokers {
		brokers = append(brokers, placement.Broker{ID: b.ID, Rack: b.Rack, Capacity: ampleCapacity, Demoted: slices.Contains(demoted, b.ID)})
	}
	partitions := make([]placement.Partition, len(a.Partitions))
	for i := range a.Partitions {
		p := &a.Partitions[i]
		partitions[i] = placement.Partition{
			Topic: p.Topic, ID: p.Partition, Replicas: p.Replicas, Leader: p.Leader, InSync: p.InSync, Bytes: p.Size, BytesIn: p.Bytes, BytesOut: p.SteadyOut,
		}
	}
	// A demotion ends sooner or later, so no replicas should be copied to make up for it.
	for _, op := range []placement.Operation{{Mode: placement.Leaders}, {Mode: placement.PromoteBrokers, Brokers: demoted}, {Mode: placement.Full}} {
		if op.Mode == placement.PromoteBrokers && len(demoted) == 0 {
			continue
		}
		plan, err := placement.Make(brokers, partitions, op)
		if err != nil {
			continue // `sluice rebalance` could not plan that either
		}
		peak := peakAfter(plan, a, whole)
		if peak < hotRatio*mean || op.Mode == placement.Full && peak < (1-worthCopying)*whole.Brokers[0].both() {
			return op
		}
	}
	return placement.Operation{}
}

// peakAfter returns the traffic of the busiest broker after a plan, when the preferred leaders lead.
func peakAfter(plan placement.Plan, a *traffic.Activity, whole *Report) (peak float64) {
	targets := make(map[observed.TopicPartition][]int32, len(plan.Assignments))
	for _, to := range plan.Assignments {
		targets[observed.TopicPartition{Topic: to.Topic, Partition: to.Partition}] = to.Replicas
	}
	change := map[int32]float64{}
	count := func(p *traffic.PartitionActivity, replicas []int32, leader int32, sign float64) {
		out := p.SteadyOut
		for _, read := range p.Reads {
			if read.Broker != p.Leader { // what is fetched from a follower does not move with the leader
				out = max(0, out-p.Bytes)
			}
		}
		for _, id := range replicas {
			t := placement.ReplicaTraffic(p.Bytes, out, len(replicas), id == leader)
			change[id] += sign * (t.In + t.Out)
		}
	}
	for i := range a.Partitions {
		p := &a.Partitions[i]
		target, planned := targets[p.TopicPartition]
		if !planned && slices.Contains(p.InSync, p.Replicas[0]) {
			target = p.Replicas
		}
		if target != nil {
			count(p, p.Replicas, p.Leader, -1)
			count(p, target, target[0], 1)
		}
	}
	for _, b := range whole.Brokers {
		peak = max(peak, b.both()+change[b.ID])
	}
	return peak
}
