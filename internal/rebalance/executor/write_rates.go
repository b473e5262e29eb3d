package executor

import (
	"math"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// leastInterval is the least time over which writes are measured: sizes and offsets are not read at once.
const leastInterval = 5 * time.Second

// meter measures what is written to a log by its end offset. Its size does not tell: retention, compaction
// and tiering keep that level.
type meter struct {
	at                time.Time
	start, end, bytes int64
	// record is the size of one, and rate what is written, in bytes a second.
	record, rate float64
}

// after returns the meter after another reading.
func (m meter) after(now meter) meter {
	if now.end > now.start {
		now.record = float64(now.bytes) / float64(now.end-now.start)
	}
	if m.at.IsZero() {
		return now
	}
	if now.at.Sub(m.at) < leastInterval {
		return m
	}
	records := float64(max(0, now.end-m.end))
	if grown := now.bytes - m.bytes; records > 0 && grown > 0 && now.start == m.start {
		now.record = float64(grown) / records
	} else {
		// Either is too small after a compaction.
		now.record = max(now.record, m.record)
	}
	// It falls slowly, as producers write in bursts.
	measured := records * now.record / now.at.Sub(m.at).Seconds()
	now.rate = max(measured, (3*m.rate+measured)/4)
	return now
}

// observeWrites takes the readings of an observation.
func (h *history) observeWrites(v *observation) {
	meters := make(map[replica]meter, len(v.logs.ends))
	for r, end := range v.logs.ends {
		dirs, _ := v.dirs[r.broker].Get()
		if log, at := observed.FindReplica(dirs, r.of, false); at >= 0 {
			meters[r] = h.meters[r].after(meter{at: v.dirsAt, start: v.logs.starts[r], end: end, bytes: log.Bytes})
		}
	}
	h.meters = meters
}

// written is what producers write to a partition in bytes a second, as a broker's log shows it.
func (d *decision) written(p *observed.Partition, broker int32) float64 {
	return d.history.meters[replica{p.Key(), broker}].rate
}

// addWritten counts what producers write to partitions in flight. Their followers are never
// in sync if the throttle has no room for it: what a leader sends to followers that are in
// sync counts as well, though it is not held back (KafkaApis.sizeOfThrottledPartitions).
func (d *decision) addWritten() {
	for i := range d.steps {
		s := &d.steps[i]
		if s.phase != copying {
			continue
		}
		rate := d.written(s.current, s.current.Leader)
		if leader := d.brokers[s.current.Leader]; leader != nil {
			leader.out.written += rate * float64(len(s.current.Replicas)-1)
		}
		for _, c := range s.copies {
			c.broker.in.written += rate
		}
	}
}

// withWritten adds what is written, in steps of a tenth so that it seldom changes.
func (f *flow) withWritten(rate int64) int64 {
	unit := max(rate/10, leastRate)
	if f.written < float64(unit)/10 {
		return rate
	}
	return rate + unit*int64(math.Ceil(f.written/float64(unit)))
}
