package executor

import (
	"math"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// This file estimates how fast producers write to the partitions that are being copied. The throttle is raised by that rate,
// because a new replica has to fetch the new records as well as the old ones.

// minMeterInterval is the shortest time over which a produce rate is measured. The size and the offsets of a log come from
// separate requests, so a shorter time would be too inexact.
const minMeterInterval = 5 * time.Second

// produceMeter measures the produce rate of a log: the growth of its end offset, multiplied by the mean record size. The
// growth of the log's size would be misleading, because retention, compaction and tiered storage can keep the size constant.
type produceMeter struct {
	at time.Time
	// start, end and bytes are the start offset, the end offset and the size of the log at that time.
	start, end, bytes int64
	// recordSize is the mean size of a record, and rate is in bytes per second.
	recordSize, rate float64
}

// withReading returns the meter updated with a new reading, in which only at, start, end and bytes have to be set.
func (m produceMeter) withReading(reading produceMeter) produceMeter {
	if reading.end > reading.start {
		reading.recordSize = float64(reading.bytes) / float64(reading.end-reading.start)
	}
	if m.at.IsZero() {
		return reading
	}
	if reading.at.Sub(m.at) < minMeterInterval {
		return m
	}
	records := float64(max(0, reading.end-m.end))
	if addedBytes := reading.bytes - m.bytes; records > 0 && addedBytes > 0 && reading.start == m.start {
		reading.recordSize = float64(addedBytes) / records
	} else {
		// The growth of the log does not show the record size. The mean over the whole log and the previous estimate can both
		// be too small after a compaction, so the larger one is used.
		reading.recordSize = max(reading.recordSize, m.recordSize)
	}
	// The rate rises at once but falls slowly, because producers write in bursts.
	measured := records * reading.recordSize / reading.at.Sub(m.at).Seconds()
	reading.rate = max(measured, (3*m.rate+measured)/4)
	return reading
}

// updateProduceMeters updates the meter of each replica whose offsets and size are in the observation.
func (h *history) updateProduceMeters(v *observation) {
	meters := make(map[replica]produceMeter, len(v.logs.ends))
	for r, end := range v.logs.ends {
		dirs, _ := v.dirs[r.broker].Get()
		if log, dirIndex := observed.FindReplica(dirs, r.partition, currentLog); dirIndex >= 0 {
			meters[r] = h.produceMeters[r].withReading(produceMeter{at: v.polledAt,
				start: v.logs.starts[r], end: end, bytes: log.Bytes})
		}
	}
	h.produceMeters = meters
}

// produceRate returns the bytes per second that producers write to a partition, measured on its replica on the given broker.
func (d *decisionState) produceRate(p *observed.Partition, broker int32) float64 {
	return d.history.produceMeters[replica{p.Key(), broker}].rate
}

// addProduceRates goes through the partitions that are being copied. It adds each partition's produce rate to the traffic of
// the leader, and of the brokers that get the new replicas. A new replica never joins the ISR if the throttle leaves no room
// for the new records. The leader needs that room once for each follower: what it sends to followers in the ISR is not
// throttled, but still counts against its rate (KafkaApis.sizeOfThrottledPartitions).
func (d *decisionState) addProduceRates() {
	for i := range d.steps {
		s := &d.steps[i]
		if s.phase != copying {
			continue
		}
		rate := d.produceRate(s.current, s.current.Leader)
		if leader := d.brokers[s.current.Leader]; leader != nil {
			leader.outbound.produceRate += rate * float64(len(s.current.Replicas)-1)
		}
		for _, c := range s.copies {
			c.broker.inbound.produceRate += rate
		}
	}
}

// plusProduceRate returns a throttle rate plus the produce rate. The produce rate is rounded up, so that the broker config
// seldom has to be rewritten. The unit of rounding is a tenth of the throttle rate, but at least minRate. With a throttle of
// 50 MB/s, for example, a produce rate of 7 MB/s counts as 10 MB/s. A tiny produce rate is ignored.
func (f *copyTraffic) plusProduceRate(rate int64) int64 {
	unit := max(rate/10, minRate)
	if f.produceRate < float64(unit)/10 {
		return rate
	}
	return rate + unit*int64(math.Ceil(f.produceRate/float64(unit)))
}
