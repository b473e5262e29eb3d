package proposal

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/words"
)

// snapshotHeader is the first line of a snapshot file.
type snapshotHeader struct {
	Snapshot
	// PartitionCount is the number of partitions in the file, which lets ReadSnapshot notice lost lines. Sluice 0.2.0 and
	// older did not write it.
	PartitionCount *int `json:"partitionCount"`
}

// Write writes the snapshot as lines of JSON. The first line has everything except the partitions, and each partition
// follows on its own line, so that two snapshots can be compared with diff.
func (s *Snapshot) Write(w io.Writer) error {
	header := snapshotHeader{Snapshot: *s, PartitionCount: new(len(s.Partitions))}
	header.Partitions = nil
	if err := words.WriteJSON(w, &header, ""); err != nil {
		return err
	}
	for i := range s.Partitions {
		if err := words.WriteJSON(w, &s.Partitions[i], ""); err != nil {
			return err
		}
	}
	return nil
}

// Bounds of a snapshot file.
const (
	// maxSnapshotBytes is enough for a million partitions, even if Windows has saved the file as UTF-16, which doubles its size.
	maxSnapshotBytes      = 512 << 20
	maxSnapshotPartitions = 2_000_000
	maxSnapshotBrokers    = 10_000
	// maxPartitionBytes is a petabyte, which is more than any real partition holds.
	maxPartitionBytes = 1e15
)

var (
	partitionKeys = []string{"topic", "id", "replicas", "leader", "bytes"}

	partitionRules = &jsonRules{required: map[string][]string{"": partitionKeys}, maxEntries: 2 * maxReplicas}
	headerRules    = &jsonRules{
		required:   map[string][]string{".brokers[]": {"id"}, ".brokers[].logdirs[]": {"path", "total", "usable"}, ".partitions[]": partitionKeys},
		nullable:   []string{".throttles"},
		maxEntries: maxSnapshotPartitions,
	}
)

// ReadSnapshot reads what Write wrote, even if Windows or an editor has changed the encoding. Users may edit the file, so
// ReadSnapshot refuses every state that is impossible in a real cluster. Callers need not validate the snapshot again.
func ReadSnapshot(r io.Reader) (*Snapshot, error) {
	text, err := readText(r, maxSnapshotBytes)
	if err != nil {
		return nil, err
	}
	f := &snapshotReader{jsonFile: newJSONFile(text)}
	if err := f.readHeader(); err != nil {
		return nil, err
	}
	if err := f.readPartitions(); err != nil {
		return nil, err
	}
	f.checkBrokers()
	f.checkPartitions()
	if err := f.problems.err(); err != nil {
		return nil, err
	}
	s := &f.header.Snapshot
	// Without a partition count, lost lines may have gone unnoticed. Callers can warn of that.
	s.HasPartitionCount = f.header.PartitionCount != nil
	slices.SortFunc(s.Brokers, func(a, b BrokerSnapshot) int { return cmp.Compare(a.ID, b.ID) })
	slices.SortFunc(s.Partitions, func(a, b PartitionSnapshot) int { return comparePartitions(&a, &b) })
	return s, nil
}

func comparePartitions(a, b *PartitionSnapshot) int {
	return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.ID, b.ID))
}

// snapshotReader reads and validates a snapshot. It keeps the order of the file, so that errors can name lines.
type snapshotReader struct {
	*jsonFile
	header                      snapshotHeader
	brokerLines, partitionLines []int
	brokers                     map[int32]*BrokerSnapshot
	problems                    problemList
}

func (f *snapshotReader) readHeader() error {
	if !f.hasMore() {
		return errors.New("it is empty; write a snapshot with --snapshot")
	}
	if kind := KindOf(f.text); kind != SnapshotFile && kind != UnknownFile {
		return errors.New(kind.Advice())
	}
	o, err := f.nextObject(headerRules)
	if err != nil {
		return err
	}
	if err := o.requireKeys("clusterID", "brokers"); err != nil {
		return fmt.Errorf("%w; a snapshot begins with a line about the cluster", err)
	}
	if n := len(o.entryOffsets[".brokers"]); n > maxSnapshotBrokers {
		return fmt.Errorf("line %d has %d brokers, and the limit is %d", f.lineAt(o.start), n, maxSnapshotBrokers)
	}
	if err := o.decode(&f.header); err != nil {
		return err
	}
	f.brokerLines = o.entryLines(".brokers")
	f.partitionLines = o.entryLines(".partitions")
	if why := f.header.describeProblem(); why != "" {
		return fmt.Errorf("line %d: %s", f.lineAt(o.start), why)
	}
	return nil
}

func (h *snapshotHeader) describeProblem() string {
	switch {
	case h.ClusterID == "":
		return `"clusterID" is empty; write the ID of the cluster`
	case len(h.Brokers) == 0:
		return `"brokers" is empty; a cluster has at least one`
	case h.Traffic != nil && h.Traffic.Window.Length() < 0:
		return `the "window" of the traffic ends before it begins`
	}
	return ""
}

func (f *snapshotReader) readPartitions() error {
	// Each partition is an object with one opening brace. Counting the braces refuses a file with too many partitions
	// before they take any memory.
	braceCount := bytes.Count(f.text[f.nextOffset(jsonSpace):], []byte("{"))
	if len(f.header.Partitions)+braceCount > maxSnapshotPartitions {
		return fmt.Errorf("it has more than %d partitions, which is the limit", maxSnapshotPartitions)
	}
	f.header.Partitions = slices.Grow(f.header.Partitions, braceCount)
	line := 1
	previousOffset := 0
	for f.hasMore() {
		o, err := f.nextObject(partitionRules)
		if err != nil {
			return err
		}
		line += bytes.Count(f.text[previousOffset:o.start], []byte("\n"))
		previousOffset = o.start
		var p PartitionSnapshot
		if err := o.decode(&p); err != nil {
			return err
		}
		f.header.Partitions = append(f.header.Partitions, p)
		f.partitionLines = append(f.partitionLines, line)
	}
	if want, got := f.header.PartitionCount, len(f.header.Partitions); want != nil && got != *want {
		cause := "it was cut short, or lines were lost"
		if got > *want {
			cause = "lines were added"
		}
		f.problems.add(`it ends at line %d with %s, and "partitionCount" in its first line is %d: %s; write the snapshot again, or correct the count if that was intended`,
			f.lineAt(len(bytes.TrimRight(f.text, jsonSpace))), words.Count(got, "partition"), *want, cause)
	}
	return nil
}

func (f *snapshotReader) checkBrokers() {
	f.brokers = map[int32]*BrokerSnapshot{}
	for i := range f.header.Brokers {
		b := &f.header.Brokers[i]
		why := b.describeProblem()
		if f.brokers[b.ID] != nil {
			why = "it is there twice; remove one of them"
		}
		if why != "" {
			f.problems.add("line %d: broker %d: %s", f.brokerLines[i], b.ID, why)
		}
		f.brokers[b.ID] = b
	}
}

func (b *BrokerSnapshot) describeProblem() string {
	if b.ID < 0 {
		return `"id" is negative`
	}
	for i, d := range b.LogDirs {
		switch {
		case d.Path == "":
			return `a log directory has an empty "path"`
		case b.dirIndex(d.Path) != i:
			return fmt.Sprintf("log directory %s is there twice; remove one of them", words.Quote(d.Path))
		case d.Total < -1 || d.Usable < -1:
			return fmt.Sprintf("log directory %s has a negative size; give the size in bytes, or -1 if it is not known", words.Quote(d.Path))
		case d.Total >= 0 && d.Usable > d.Total:
			return fmt.Sprintf(`log directory %s has more "usable" bytes (%d) than its "total" (%d)`, words.Quote(d.Path), d.Usable, d.Total)
		}
	}
	return ""
}

func (f *snapshotReader) checkPartitions() {
	partitions := f.header.Partitions
	sortedIndexes := make([]int, len(partitions))
	for i := range sortedIndexes {
		sortedIndexes[i] = i
	}
	slices.SortFunc(sortedIndexes, func(a, b int) int { return cmp.Or(comparePartitions(&partitions[a], &partitions[b]), a-b) })
	previous := -1
	for _, i := range sortedIndexes {
		p := &partitions[i]
		if previous >= 0 && partitions[previous].Topic != p.Topic {
			previous = -1
		}
		if why := cmp.Or(p.describeProblem(), f.describeLogDirsProblem(p), f.describeSequenceProblem(p, previous)); why != "" {
			f.problems.add("line %d: partition %s: %s", f.partitionLines[i], partitionName(p.Topic, p.ID), why)
		}
		previous = i
	}
}

func (p *PartitionSnapshot) describeProblem() string {
	switch {
	case p.Topic == "":
		return `"topic" is empty; write its name`
	case p.ID < 0:
		return `"id" is negative`
	case p.Bytes < -1 || p.Bytes > maxPartitionBytes:
		return fmt.Sprintf(`"bytes" is %d; write a size from 0 to %g, or -1 if it is not known`, p.Bytes, maxPartitionBytes)
	// During a reassignment, the leader need not be among the replicas. The leader and the reassignment come from two
	// requests, and the leader may have been removed between them.
	case p.Leader < -1 || p.Leader >= 0 && !slices.Contains(p.Replicas, p.Leader) && !p.Reassigning():
		return fmt.Sprintf(`"leader" is %d, which is not among its replicas; write one of them, or -1 if it has no leader`, p.Leader)
	}
	for _, list := range []struct {
		key string
		ids []int32
	}{{"adding", p.Adding}, {"removing", p.Removing}, {"outOfSync", p.OutOfSync}} {
		if others := brokerids.Without(list.ids, p.Replicas); len(others) > 0 {
			return fmt.Sprintf("%q has broker %d, which is not among its replicas", list.key, others[0])
		}
	}
	return cmp.Or(describeInvalidReplicas("replicas", p.Replicas), p.describeRatesProblem())
}

func (f *snapshotReader) describeLogDirsProblem(p *PartitionSnapshot) string {
	if len(p.LogDirs) > 0 && len(p.LogDirs) != len(p.Replicas) {
		return fmt.Sprintf(`"replicas" has %d items and "logDirs" has %d; give each replica an index, or -1`, len(p.Replicas), len(p.LogDirs))
	}
	for i, index := range p.LogDirs {
		// Any index is accepted for a broker whose disks could not be read (DiskReadError). Such a broker may have listed its
		// replicas and then failed another request, which leaves it without log directories in the snapshot.
		b := f.brokers[p.Replicas[i]]
		if index < -1 || index >= 0 && (b == nil || b.DiskReadError == "" && int(index) >= len(b.LogDirs)) {
			return fmt.Sprintf(`"logDirs" has the index %d, and broker %d has no such log directory; count from 0, or write -1 if it is not known`, index, p.Replicas[i])
		}
	}
	return ""
}

// describeSequenceProblem checks a partition against the previous partition of its topic, to find duplicates, gaps and differing
// topic IDs. previous is the index of that partition, or -1 if p is the topic's first.
func (f *snapshotReader) describeSequenceProblem(p *PartitionSnapshot, previous int) string {
	before := &PartitionSnapshot{ID: -1}
	if previous >= 0 {
		before = &f.header.Partitions[previous]
	}
	switch {
	case p.ID == before.ID && previous >= 0:
		return fmt.Sprintf("line %d has the same partition; remove one of them", f.partitionLines[previous])
	// A gap is allowed before a partition that is being reassigned. If the Kafka user may not describe a topic, Kafka still
	// lists the topic's reassignments, so the snapshot has only those partitions of the topic.
	case p.ID > before.ID+1 && !p.Reassigning():
		return fmt.Sprintf("partition %d of its topic is missing, so a line was lost; write the snapshot again", p.ID-1)
	case p.TopicID != "" && before.TopicID != "" && p.TopicID != before.TopicID:
		return fmt.Sprintf(`line %d has another "topicID" for the same topic`, f.partitionLines[previous])
	}
	return ""
}
