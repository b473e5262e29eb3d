package loss

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"time"

	"k8s.io/utils/ptr"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
)

// partitionLog is the log of a partition on its leader.
type partitionLog struct {
	observed.TopicPartition
	// offsets are the results of ListOffsets requests, by the timestamp that was searched for.
	offsets map[int64]observed.Value[observed.Offset]
	bytes   observed.Value[int64]
	// grew is set if the log end offset advanced during the observation.
	grew bool
}

// reader is the state of one consumer group in one topic.
type reader struct {
	group   string
	active  bool
	commits map[int32]int64
}

// observation has the offsets, sizes and consumer groups from which a loss is counted.
type observation struct {
	now time.Time
	// logs and readers are by topic.
	logs    map[string][]*partitionLog
	readers map[string][]*reader
	// readersErr explains why the list of readers may be incomplete.
	readersErr error
}

var (
	errCompaction = errors.New("it depends on how often keys repeat")
	errRemote     = errors.New("brokers do not report what is in remote storage")
	errRetention  = errors.New("the new retention is unknown")
)

// retention returns the new retention.ms and retention.bytes by which the change deletes records. A limit that the change does
// not tighten is returned as effective.Unlimited. The error says why the loss cannot be counted.
func (c Change) retention() (ms, bytes int64, err error) {
	ms, bytes, known := effective.Unlimited, effective.Unlimited, true
	switch c.Cause {
	case CompactionEnabled, ShorterHistory, ShorterTombstones:
		return ms, bytes, errCompaction
	case RemoteStorageDeleted:
		return ms, bytes, errRemote
	case ShorterRetention:
		ms, known = c.RetentionMs.Limit(), c.RetentionMs.Known
	case SmallerRetention:
		bytes, known = c.RetentionBytes.Limit(), c.RetentionBytes.Known
	case DeletionEnabled:
		ms, bytes, known = c.RetentionMs.Limit(), c.RetentionBytes.Limit(), c.RetentionMs.Known && c.RetentionBytes.Known
	case TopicDeleted:
	}
	if !known {
		err = errRetention
	}
	return ms, bytes, err
}

// oldestKept is the timestamp of the oldest record that a retention keeps.
func oldestKept(now time.Time, retentionMs int64) int64 { return max(now.UnixMilli()-retentionMs, 0) }

// partitionLoss is the part of a partition's log that a change deletes: the offsets from first up to, but not including, kept.
type partitionLoss struct {
	first, kept      int64
	recordsEstimated bool
	// safe is the first offset that is certain to be kept. It differs from kept only if kept is an estimate, as
	// recordsEstimated says.
	safe  int64
	bytes observed.Value[Amount]
}

// lossOf returns what a change deletes from one partition. It follows UnifiedLog.deleteOldSegments in Kafka, which deletes
// whole segments from the start of the log:
//
//   - By time, it stops at the first segment with a record that is new enough, even if older records follow. So the
//     offset of the first such record gives an upper bound for the number of deleted records.
//   - By size, it never leaves less than the limit. So the log's size minus the limit is an upper bound for the deleted bytes.
//
// The other figure (bytes by time, records by size) is an estimate that assumes records of equal size. Kafka does not report
// the byte position of a record, so a size limit may delete up to any offset: many small records may precede one large record.
func (o *observation) lossOf(c Change, log *partitionLog) (partitionLoss, error) {
	ms, limit, err := c.retention()
	search := func(timestamp int64) int64 {
		found, _ := log.offsets[timestamp].Get()
		err = cmp.Or(err, log.offsets[timestamp].Err())
		return found.Offset
	}
	start := search(observed.StartOfLog)
	end := max(search(observed.EndOfLog), start)
	size, _ := log.bytes.Get()
	lost, bytes := partitionLoss{first: start, kept: start}, Amount{}
	switch {
	case c.Cause == TopicDeleted:
		lost.kept, bytes.Value = end, size
	case ms != effective.Unlimited:
		lost.kept = end
		if found := search(oldestKept(o.now, ms)); found >= 0 {
			lost.kept = min(max(found, start), end)
		}
		bytes = Amount{Value: scale(size, lost.kept-start, end-start), Estimate: true}
	}
	lost.safe = lost.kept
	if limit != effective.Unlimited {
		err = cmp.Or(err, log.bytes.Err())
		if excess := size - limit; excess > 0 {
			lost.kept, lost.recordsEstimated = max(lost.kept, start+scale(end-start, excess, size)), true
			lost.safe, bytes.Value = end, max(bytes.Value, excess)
		}
	}
	lost.bytes = observed.From(bytes, log.bytes.Err())
	return lost, err
}

// scale returns n × part / whole, rounded up.
func scale(n, part, whole int64) int64 {
	if whole <= 0 {
		return 0
	}
	return min(n, int64(math.Ceil(float64(n)*float64(part)/float64(whole))))
}

// count adds up the losses of changes. If a figure is unknown for one partition, its total is unknown too.
func (o *observation) count(changes []Change) *Figures {
	f, groups := &Figures{Records: &Amount{}, Bytes: &Amount{}}, map[string]*groupLoss{}
	var bytesErr, writesErr error
	for _, c := range changes {
		for _, log := range o.logs[c.Topic] {
			lost, err := o.lossOf(c, log)
			if err != nil {
				return NotCounted(observed.Reason(err))
			}
			bytes, _ := lost.bytes.Get()
			f.Records.add(Amount{lost.kept - lost.first, lost.recordsEstimated})
			f.Bytes.add(bytes)
			bytesErr = cmp.Or(bytesErr, lost.bytes.Err())
			if c.Cause == TopicDeleted {
				writesErr = cmp.Or(writesErr, f.addWrites(log))
			}
			for _, r := range o.readers[c.Topic] {
				r.addTo(groups, log.Partition, lost, c.Cause == TopicDeleted)
			}
		}
	}
	if bytesErr != nil {
		f.Bytes = nil
	}
	for _, g := range groups {
		if g.hasCommits {
			g.Unread = &g.unread
		}
		f.Groups = append(f.Groups, g.Group)
	}
	slices.SortFunc(f.Groups, func(a, b Group) int {
		return cmp.Or(cmp.Compare(ptr.Deref(b.Unread, 0), ptr.Deref(a.Unread, 0)), cmp.Compare(a.Name, b.Name))
	})
	f.addUnknown(ByteFigure, bytesErr)
	f.addUnknown(WriteFigure, writesErr)
	f.addUnknown(GroupFigure, o.readersErr)
	return f
}

func (a *Amount) add(other Amount) {
	a.Value, a.Estimate = a.Value+other.Value, a.Estimate || other.Estimate
}

func (f *Figures) addUnknown(figure Figure, err error) {
	if err != nil {
		f.Unknown = append(f.Unknown, Unknown{figure, observed.Reason(err)})
	}
}

func (f *Figures) addWrites(log *partitionLog) error {
	f.BeingWritten = f.BeingWritten || log.grew
	newest, known := log.offsets[observed.NewestRecord].Get()
	if at := time.UnixMilli(min(newest.Timestamp, lastTimestamp)).UTC(); known && newest.Timestamp >= 0 && at.After(f.NewestRecord) {
		f.NewestRecord = at
	}
	return log.offsets[observed.NewestRecord].Err()
}

// lastTimestamp is the end of the year 9999, in milliseconds. Later timestamps are capped at it, because Go cannot encode them
// as JSON. They occur when a producer sends microseconds instead of milliseconds.
const lastTimestamp = 253_402_300_799_000

// groupLoss adds up the unread records that a consumer group loses in all affected topics, including the topics for which it
// has no committed offsets.
type groupLoss struct {
	Group
	unread     int64
	hasCommits bool
}

// addTo adds to the group's total the most unread records that it can lose in one partition. A group without a committed offset
// is assumed to have read nothing of the partition.
func (r *reader) addTo(groups map[string]*groupLoss, partition int32, lost partitionLoss, topicDeleted bool) {
	unread := max(lost.safe-max(r.commits[partition], lost.first), 0)
	if affected := unread > 0 || topicDeleted && r.active; !affected {
		return
	}
	g := cmp.Or(groups[r.group], &groupLoss{Group: Group{Name: r.group}})
	groups[r.group], g.Active, g.Uncertain = g, g.Active || r.active, g.Uncertain || lost.recordsEstimated
	g.unread, g.hasCommits = g.unread+unread, g.hasCommits || len(r.commits) > 0
}
