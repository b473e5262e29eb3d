package top

import (
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

const (
	// minPeakReduction is the fraction by which a full rebalance must lower the traffic of the busiest broker to be worth
	// suggesting, even if a broker would remain hot, that is, well above the mean.
	minPeakReduction = 0.1
	// ampleCapacity is the disk size that findRelief assumes for each broker, so that disk space never limits its trial plans.
	// The `sluice rebalance --dry-run` that is suggested to the user then plans with the real sizes.
	ampleCapacity = 1 << 50
	// planPause limits how often the live view calls findRelief: a result is reused for this many times as long as it took to
	// compute. With 100,000 partitions, that computation takes seconds.
	planPause = 10
)

// plannedRelief caches the last result of findRelief, together with its inputs and its expiry time.
type plannedRelief struct {
	op      placement.Operation
	hot     int32
	demoted []int32
	until   time.Time
}

// relief returns the result of findRelief. It reuses the cached result unless that has expired, or the busiest broker or the
// demoted brokers have changed.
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

// findRelief runs the planner of `sluice rebalance` on trial, to find the cheapest operation that lowers the traffic of the
// busiest broker enough. whole is the unfiltered report, and mean is the mean traffic per broker. If no operation helps,
// findRelief returns the zero Operation.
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
	// Try the cheapest operation first. Promoting demoted brokers, so that they lead partitions again, comes before a full
	// rebalance: a demotion is temporary, and no replicas should be copied to make up for it.
	for _, op := range []placement.Operation{{Mode: placement.Leaders}, {Mode: placement.PromoteBrokers, Brokers: demoted}, {Mode: placement.Full}} {
		if op.Mode == placement.PromoteBrokers && len(demoted) == 0 {
			continue
		}
		plan, err := placement.Make(brokers, partitions, op)
		if err != nil {
			continue // `sluice rebalance` would fail to plan this operation too
		}
		peak := peakAfter(plan, a, whole)
		if peak < hotRatio*mean || op.Mode == placement.Full && peak < (1-minPeakReduction)*whole.Brokers[0].totalBytes() {
			return op
		}
	}
	return placement.Operation{}
}

// peakAfter estimates the traffic of the busiest broker after a plan has run and the preferred leaders have been elected.
func peakAfter(plan placement.Plan, a *traffic.Activity, whole *Report) (peak float64) {
	targets := make(map[observed.TopicPartition][]int32, len(plan.Assignments))
	for _, to := range plan.Assignments {
		targets[observed.TopicPartition{Topic: to.Topic, Partition: to.Partition}] = to.Replicas
	}
	change := map[int32]float64{}
	count := func(p *traffic.PartitionActivity, replicas []int32, leader int32, sign float64) {
		out := p.SteadyOut
		for _, read := range p.Reads {
			if read.Broker != p.Leader { // fetches from a follower do not move with the leadership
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
		peak = max(peak, b.totalBytes()+change[b.ID])
	}
	return peak
}
