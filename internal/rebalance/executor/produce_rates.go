package executor

import (
	"math"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// minMeterInterval is the shortest time over which a produce rate is measured. The size and the offsets of a log come from
// separate requests, so a shorter time would be too inexact.
const minMeterInterval = 5 * time.Second

// meter measures the produce rate of a log by its end offset. The size would not do, because retention, compaction and
// tiered storage keep it constant.
type meter struct {
	at time.Time
	// start, end and bytes are the start offset, the end offset and the size of the log at that time.
	start, end, bytes int64
	// recordSize is the mean size of a record, and rate is in bytes per second.
	recordSize, rate float64
}

// after returns the meter updated with a new reading, which has only the time, the offsets and the size.
func (m meter) after(now meter) meter {
	if now.end > now.start {
		now.recordSize = float64(now.bytes) / float64(now.end-now.start)
	}
	if m.at.IsZero() {
		return now
	}
	if now.at.Sub(m.at) < minMeterInterval {
		return m
	}
	records := float64(max(0, now.end-m.end))
	if grown := now.bytes - m.bytes; records > 0 && grown > 0 && now.start == m.start {
		now.recordSize = float64(grown) / records
	} else {
		// The growth of the log does not show the record size. The mean over the whole log and the previous estimate can both
		// be too small after a compaction, so the larger one is used.
		now.recordSize = max(now.recordSize, m.recordSize)
	}
	// The rate rises at once but falls slowly, because producers write in bursts.
	measured := records * now.recordSize / now.at.Sub(m.at).Seconds()
	now.rate = max(measured, (3*m.rate+measured)/4)
	return now
}

// observeWrites updates the meter of each replica whose offsets and size are in the observation.
func (h *history) observeWrites(v *observation) {
	meters := make(map[replica]meter, len(v.logs.ends))
	for r, end := range v.logs.ends {
		dirs, _ := v.dirs[r.broker].Get()
		if log, at := observed.FindReplica(dirs, r.partition, false); at >= 0 {
			meters[r] = h.meters[r].after(meter{at: v.dirsAt, start: v.logs.starts[r], end: end, bytes: log.Bytes})
		}
	}
	h.meters = meters
}

// produceRate is what producers write to a partition in bytes a second, as a broker's log shows it.
func (d *decision) produceRate(p *observed.Partition, broker int32) float64 {
	return d.history.meters[replica{p.Key(), broker}].rate
}

// addProduceRates adds the produce rate of each partition that is being copied to its leader and to the brokers of its new
// replicas. A new replica never joins the ISR if the throttle leaves no room for the new records. The leader needs that room
// once for each follower: what it sends to followers in the ISR is not throttled, but still counts against its rate
// (KafkaApis.sizeOfThrottledPartitions).
func (d *decision) addProduceRates() {
	for i := range d.steps {
		s := &d.steps[i]
		if s.phase != copying {
			continue
		}
		rate := d.produceRate(s.current, s.current.Leader)
		if leader := d.brokers[s.current.Leader]; leader != nil {
			leader.out.produceRate += rate * float64(len(s.current.Replicas)-1)
		}
		for _, c := range s.copies {
			c.broker.in.produceRate += rate
		}
	}
}

// withProduceRate returns a throttle rate plus the flow's produce rate. The addition is rounded up to tenths of the throttle
// rate, so that the broker config seldom has to be rewritten.
func (f *flow) withProduceRate(rate int64) int64 {
	unit := max(rate/10, minRate)
	if f.produceRate < float64(unit)/10 {
		return rate
	}
	return rate + unit*int64(math.Ceil(f.produceRate/float64(unit)))
}
