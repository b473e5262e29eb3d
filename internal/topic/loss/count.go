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

// This file calculates how many records and bytes a Change would delete, and how many of these records each consumer group has
// not read. A Change is a config change, such as a shorter retention.ms, or the deletion of a topic. The input is an
// observation, which observe.go reads from Kafka.

// partitionLog is the log of a partition on its leader.
type partitionLog struct {
	observed.TopicPartition
	// offsets are the results of ListOffsets requests, by the timestamp that was searched for.
	offsets map[int64]observed.Value[observed.Offset]
	bytes   observed.Value[int64]
	// endOffsetAdvanced is set if the log end offset advanced during the observation.
	endOffsetAdvanced bool
}

// groupPosition is the state of one consumer group in one topic.
type groupPosition struct {
	group string
	// active reports whether a member of the group is assigned a partition of the topic.
	active bool
	// commits has the committed offset of each partition.
	commits map[int32]int64
}

// observation has the offsets, sizes and consumer groups from which a loss is counted.
type observation struct {
	now time.Time
	// logs and groups are keyed by topic name.
	logs   map[string][]*partitionLog
	groups map[string][]*groupPosition
	// groupsErr explains why some groups may be missing.
	groupsErr error
}

// Reasons why a loss cannot be counted.
var (
	errCompaction       = errors.New("how many records compaction deletes depends on how often keys repeat")
	errRemoteStorage    = errors.New("brokers do not report what is in remote storage")
	errRetentionUnknown = errors.New("the new retention is unknown")
)

// tightenedRetention returns the new retention.ms and retention.bytes by which the change deletes records. A limit that the
// change does not tighten is returned as effective.Unlimited. The error says why the loss cannot be counted.
func (c Change) tightenedRetention() (ms, bytes int64, err error) {
	ms, bytes, known := effective.Unlimited, effective.Unlimited, true
	switch c.Cause {
	case CompactionEnabled, ShorterCompactionLag, ShorterTombstoneRetention:
		return ms, bytes, errCompaction
	case RemoteStorageDeleted:
		return ms, bytes, errRemoteStorage
	case ShorterRetention:
		ms, known = c.RetentionMs.Limit(), c.RetentionMs.Known
	case SmallerRetention:
		bytes, known = c.RetentionBytes.Limit(), c.RetentionBytes.Known
	case DeletionEnabled:
		ms, bytes, known = c.RetentionMs.Limit(), c.RetentionBytes.Limit(), c.RetentionMs.Known && c.RetentionBytes.Known
	case TopicDeleted:
	}
	if !known {
		err = errRetentionUnknown
	}
	return ms, bytes, err
}

// oldestKeptTimestamp is the timestamp of the oldest record that a retention keeps.
func oldestKeptTimestamp(now time.Time, retentionMs int64) int64 {
	return max(now.UnixMilli()-retentionMs, 0)
}

// partitionLoss is the part of a partition's log that a change deletes: the offsets from startOffset up to, but not including,
// firstKeptOffset.
type partitionLoss struct {
	startOffset, firstKeptOffset int64
	// recordsEstimated reports that firstKeptOffset is only an estimate, because records are deleted by size.
	recordsEstimated bool
	// worstCaseKeptOffset is what firstKeptOffset could be at most. Normally the two are equal. If recordsEstimated is set, it is
	// the log end offset.
	worstCaseKeptOffset int64
	bytes               observed.Value[Amount]
}

// lossOf returns what a change deletes from one partition. It follows UnifiedLog.deleteOldSegments in Kafka, which deletes
// whole segments from the start of the log:
//
//   - For retention.ms, Kafka stops at the first segment with a record that is new enough, even if older records follow. So the
//     offset of the first such record gives an upper bound for the deleted records. The bytes are estimated.
//   - For retention.bytes, Kafka never leaves less than the limit. So the log's size minus the limit is an upper bound for the
//     deleted bytes. The records are estimated.
//
// The estimates assume records of equal size, because Kafka does not report the byte position of a record. For example, a limit
// of 900 bytes on a log with 100 records in 1,000 bytes deletes an estimated 10 records. It could delete nearly all of them,
// though, if many small records precede one large record.
func (o *observation) lossOf(c Change, log *partitionLog) (partitionLoss, error) {
	retentionMs, retentionBytes, err := c.tightenedRetention()
	offsetAt := func(timestamp int64) int64 {
		found, _ := log.offsets[timestamp].Get()
		err = cmp.Or(err, log.offsets[timestamp].Err())
		return found.Offset
	}
	start := offsetAt(observed.StartOfLog)
	end := max(offsetAt(observed.EndOfLog), start)
	size, _ := log.bytes.Get()
	lost, bytes := partitionLoss{startOffset: start, firstKeptOffset: start}, Amount{}
	switch {
	case c.Cause == TopicDeleted:
		lost.firstKeptOffset, bytes.Value = end, size
	case retentionMs != effective.Unlimited:
		lost.firstKeptOffset = end
		if found := offsetAt(oldestKeptTimestamp(o.now, retentionMs)); found >= 0 {
			lost.firstKeptOffset = min(max(found, start), end)
		}
		bytes = Amount{Value: proportionOf(size, lost.firstKeptOffset-start, end-start), Estimate: true}
	}
	lost.worstCaseKeptOffset = lost.firstKeptOffset
	if retentionBytes != effective.Unlimited {
		err = cmp.Or(err, log.bytes.Err())
		if excess := size - retentionBytes; excess > 0 {
			lost.firstKeptOffset, lost.recordsEstimated = max(lost.firstKeptOffset, start+proportionOf(end-start, excess, size)), true
			lost.worstCaseKeptOffset, bytes.Value = end, max(bytes.Value, excess)
		}
	}
	lost.bytes = observed.From(bytes, log.bytes.Err())
	return lost, err
}

// proportionOf returns n × part / whole, rounded up.
func proportionOf(n, part, whole int64) int64 {
	if whole <= 0 {
		return 0
	}
	return min(n, int64(math.Ceil(float64(n)*float64(part)/float64(whole))))
}

// count adds up the losses of changes. If a figure is unknown for one partition, its total is unknown too.
func (o *observation) count(changes []Change) *Impact {
	f, lossByGroup := &Impact{Records: &Amount{}, Bytes: &Amount{}}, map[string]*groupLoss{}
	var bytesErr, writesErr error
	for _, c := range changes {
		for _, log := range o.logs[c.Topic] {
			lost, err := o.lossOf(c, log)
			if err != nil {
				return NotCounted(observed.Reason(err))
			}
			bytes, _ := lost.bytes.Get()
			f.Records.add(Amount{lost.firstKeptOffset - lost.startOffset, lost.recordsEstimated})
			f.Bytes.add(bytes)
			bytesErr = cmp.Or(bytesErr, lost.bytes.Err())
			if c.Cause == TopicDeleted {
				writesErr = cmp.Or(writesErr, f.updateLastWrite(log))
			}
			for _, position := range o.groups[c.Topic] {
				position.addUnreadRecordsTo(lossByGroup, log.Partition, lost, c.Cause == TopicDeleted)
			}
		}
	}
	if bytesErr != nil {
		f.Bytes = nil
	}
	for _, g := range lossByGroup {
		if g.hasCommits {
			g.Unread = &g.unread
		}
		f.Groups = append(f.Groups, g.Group)
	}
	slices.SortFunc(f.Groups, func(a, b Group) int {
		return cmp.Or(cmp.Compare(ptr.Deref(b.Unread, 0), ptr.Deref(a.Unread, 0)), cmp.Compare(a.Name, b.Name))
	})
	f.addUnknown(PartBytes, bytesErr)
	f.addUnknown(PartLastWrite, writesErr)
	f.addUnknown(PartGroups, o.groupsErr)
	return f
}

func (a *Amount) add(other Amount) {
	a.Value, a.Estimate = a.Value+other.Value, a.Estimate || other.Estimate
}

func (f *Impact) addUnknown(figure ImpactPart, err error) {
	if err != nil {
		f.Unknown = append(f.Unknown, Unknown{figure, observed.Reason(err)})
	}
}

// updateLastWrite updates f.BeingWritten and f.NewestRecord from one partition. The error says why its newest record is unknown.
func (f *Impact) updateLastWrite(log *partitionLog) error {
	f.BeingWritten = f.BeingWritten || log.endOffsetAdvanced
	newest, known := log.offsets[observed.NewestRecord].Get()
	if at := time.UnixMilli(min(newest.Timestamp, maxTimestamp)).UTC(); known && newest.Timestamp >= 0 && at.After(f.NewestRecord) {
		f.NewestRecord = at
	}
	return log.offsets[observed.NewestRecord].Err()
}

// maxTimestamp is the end of the year 9999, in milliseconds. Later timestamps are capped at it, because Go cannot encode them
// as JSON. They occur when a producer sends microseconds instead of milliseconds.
const maxTimestamp = 253_402_300_799_000

// groupLoss adds up the unread records that a consumer group loses in all affected topics, including the topics for which the
// group has no committed offsets. The total is reported only if the group has a committed offset in one of them (hasCommits).
type groupLoss struct {
	Group
	unread     int64
	hasCommits bool
}

// addUnreadRecordsTo adds to the group's entry in lossByGroup an upper bound for the unread records that the group loses in one
// partition. A group without a committed offset is assumed to have read nothing of the partition.
func (p *groupPosition) addUnreadRecordsTo(
	lossByGroup map[string]*groupLoss, partition int32, lost partitionLoss, topicDeleted bool,
) {
	unread := max(lost.worstCaseKeptOffset-max(p.commits[partition], lost.startOffset), 0)
	if affected := unread > 0 || topicDeleted && p.active; !affected {
		return
	}
	g := cmp.Or(lossByGroup[p.group], &groupLoss{Group: Group{Name: p.group}})
	lossByGroup[p.group], g.Active, g.Uncertain = g, g.Active || p.active, g.Uncertain || lost.recordsEstimated
	g.unread, g.hasCommits = g.unread+unread, g.hasCommits || len(p.commits) > 0
}
