package health

import (
	"fmt"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Finding is one kind of problem, with all the partitions, topics, brokers or disks that it affects.
type Finding struct {
	Kind Kind `json:"kind"`
	// Message names only the first few affected items. The other fields list all of them.
	Message    string     `json:"message"`
	Partitions Partitions `json:"partitions,omitempty"`
	Topics     []string   `json:"topics,omitempty"`
	// Brokers lists the affected brokers. For a finding about broken partitions, these are the brokers whose replicas are
	// missing.
	Brokers []int32 `json:"brokers,omitempty"`
	// LastInSync lists the brokers that, according to Kafka, have all records of the offline partitions.
	LastInSync []int32    `json:"lastInSync,omitempty"`
	Disks      []Disk     `json:"disks,omitempty"`
	Throttles  []Throttle `json:"throttles,omitempty"`
}

// maxListedItems is how many items a message names.
const maxListedItems = 3

// findings collects problems. Each add method appends one Finding, or does nothing if no item is affected. Its parameter
// format has one %s, which is replaced with the names of the affected items.
type findings []Finding

func (f *findings) addPartitions(kind Kind, format string, partitions Partitions) {
	if len(partitions) > 0 {
		*f = append(*f, Finding{Kind: kind, Message: fmt.Sprintf(format, partitions), Partitions: partitions})
	}
}

func (f *findings) addBrokenPartitions(kind Kind, format string, broken brokenPartitions) {
	if f.addPartitions(kind, format, broken.partitions); len(broken.partitions) > 0 {
		(*f)[len(*f)-1].Brokers = brokerids.Union(broken.missingBrokers)
	}
}

func (f *findings) addTopics(kind Kind, format string, topics []string, cause error) {
	if len(topics) > 0 {
		message := fmt.Sprintf(format, words.NounWithNames("topic", topics, maxListedItems))
		*f = append(*f, Finding{Kind: kind, Message: withCause(message, cause), Topics: topics})
	}
}

func (f *findings) addBrokers(kind Kind, format string, brokers []int32, cause error) {
	if len(brokers) > 0 {
		message := fmt.Sprintf(format, words.Brokers(brokers, maxListedItems))
		*f = append(*f, Finding{Kind: kind, Message: withCause(message, cause), Brokers: brokers})
	}
}

func (f *findings) addDisks(kind Kind, format string, disks []Disk) {
	var brokers []int32
	for _, d := range disks {
		brokers = append(brokers, d.Broker)
	}
	if len(disks) > 0 {
		*f = append(*f, Finding{Kind: kind, Message: fmt.Sprintf(format, words.List(disks, maxListedItems)),
			Brokers: brokerids.Union(brokers), Disks: disks})
	}
}

func (f *findings) addError(kind Kind, message string, cause error) {
	if cause != nil {
		*f = append(*f, Finding{Kind: kind, Message: withCause(message, cause)})
	}
}

func withCause(message string, cause error) string {
	if cause == nil {
		return message
	}
	return message + ": " + strings.TrimSuffix(observed.Reason(cause), ".")
}

// Disk is a log directory of a broker.
type Disk struct {
	Broker int32  `json:"broker"`
	Path   string `json:"path"`
	// UsedPercent is how full the disk's file system is. It is set only for a disk that is nearly full.
	UsedPercent int `json:"usedPercent,omitempty"`
}

// String names the disk in a message.
func (d Disk) String() string {
	name := fmt.Sprintf("%s on broker %d", d.Path, d.Broker)
	if d.UsedPercent > 0 {
		name += fmt.Sprintf(" (%d%% full)", d.UsedPercent)
	}
	return name
}

// Partitions is a list of partitions, grouped by topic, and sorted by topic and partition ID.
type Partitions []TopicPartitions

// TopicPartitions are partitions of one topic.
type TopicPartitions struct {
	Topic string  `json:"topic"`
	IDs   []int32 `json:"ids"`
}

// add appends a partition. Partitions must be added in sorted order.
func (s *Partitions) add(p *observed.Partition) {
	if len(*s) == 0 || (*s)[len(*s)-1].Topic != p.Topic {
		*s = append(*s, TopicPartitions{Topic: p.Topic})
	}
	last := &(*s)[len(*s)-1]
	last.IDs = append(last.IDs, p.ID)
}

// Count returns the number of partitions.
func (s Partitions) Count() (n int) {
	for _, t := range s {
		n += len(t.IDs)
	}
	return n
}

// Names returns the names of at most limit partitions, such as orders-2.
func (s Partitions) Names(limit int) (names []string) {
	for _, t := range s {
		for _, id := range t.IDs {
			if len(names) == limit {
				return names
			}
			names = append(names, fmt.Sprintf("%s-%d", t.Topic, id))
		}
	}
	return names
}

// String gives the number of partitions, and names the first few.
func (s Partitions) String() string {
	names := s.Names(maxListedItems)
	if s.Count() > maxListedItems {
		names = append(names, "…")
	}
	return words.Count(s.Count(), "partition") + " (" + strings.Join(names, ", ") + ")"
}

func (s Partitions) topics() (names []string) {
	for _, t := range s {
		names = append(names, t.Topic)
	}
	return names
}
