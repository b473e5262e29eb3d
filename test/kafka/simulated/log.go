package simulated

import "time"

// log is the part of a partition that is in one directory. Its start and end count the bytes that
// were ever written to the partition.
type log struct {
	dir        *logDir
	start, end int64
}

func (l *log) size() int64 { return l.end - l.start }

func (l *log) grow(bytes int64) {
	l.end += bytes
	l.dir.used += bytes
}

// truncate removes what is after a position.
func (l *log) truncate(end int64) {
	if end < l.end {
		l.dir.used -= l.end - max(end, l.start)
		l.start, l.end = min(l.start, end), end
	}
}

// expire deletes what is before a position. If that is beyond the end, the log begins again there
// (AbstractFetcherThread.fetchOffsetAndTruncate).
func (l *log) expire(start int64, now time.Time) {
	if start > l.start {
		l.dir.discard(min(start, l.end)-l.start, now)
		l.start, l.end = start, max(l.end, start)
	}
}

// offset is the number of whole records up to a position.
func (t *topic) offset(position int64) int64 { return position / max(1, t.config.RecordBytes) }

// retained returns where a replica's log starts after the next retention check. The replica deletes what exceeds the retention
// and what its leader has deleted, but nothing while it moves between directories
// (LogCleanerManager.pauseCleaningForNonCompactedPartitions).
func (r *replica) retained(leader *replica) int64 {
	limit := r.partition.topic.config.RetentionBytes
	if limit == 0 || r.future != nil || !r.runs() {
		return r.start
	}
	return max(r.start, min(max(r.end-limit, leader.start), r.end, r.partition.acknowledged))
}

// retain applies the retention of active partitions if a check falls into the last tick.
func (c *Cluster) retain(d time.Duration) {
	if every := c.opts.RetentionCheck; every > 0 && c.at.Sub(c.began)%every >= d {
		return
	}
	for _, p := range c.active {
		if leader := p.on(p.leader); leader.runs() {
			leader.expire(leader.retained(leader), c.at)
			for _, r := range p.held {
				r.expire(r.retained(leader), c.at)
			}
		}
	}
}
