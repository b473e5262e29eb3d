package traffic

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Reasons of blind spots. The first three come from faults; see Incomplete. The last is in every measurement.
const (
	UnmeasuredBrokers     = "UnmeasuredBrokers"
	UnmeasuredPartitions  = "UnmeasuredPartitions"
	UnmeasuredGroups      = "UnmeasuredGroups"
	HiddenTopics          = "HiddenTopics"
	HiddenGroups          = "HiddenGroups"
	NewPartitions         = "NewPartitions"
	LaggingGroups         = "LaggingGroups"
	UnknownRecordSize     = "UnknownRecordSize"
	CompressedByBrokers   = "CompressedByBrokers"
	UnknownTopicOptions   = "UnknownTopicOptions"
	ConsumersWithoutGroup = "ConsumersWithoutGroup"
)

// Incomplete returns the first blind spot that comes from a fault, so that a later measurement may show other traffic
// though none has changed; nil without one. Missing permissions are no fault: they hide the same each time.
func (m *Measurement) Incomplete() *BlindSpot {
	for _, spot := range m.BlindSpots {
		if spot.Reason == UnmeasuredBrokers || spot.Reason == UnmeasuredPartitions || spot.Reason == UnmeasuredGroups {
			return &spot
		}
	}
	return nil
}

// These bound the length of a message. A name fits into a line.
const namedInMessage, longestName, longestCause = 3, 70, 300

var messages = []struct{ reason, noun, text string }{
	{UnmeasuredPartitions, "partition", "The traffic of %s is not known: no leader answered for most of the window."},
	{UnmeasuredGroups, "group", "Bytes out may lack %s: the coordinator did not answer."},
	{HiddenTopics, "topic", "The traffic of %s is not measured: grant DESCRIBE on all topics."},
	{HiddenGroups, "group", "Bytes out lack %s: grant DESCRIBE on all groups and their topics."},
	{NewPartitions, "topic", "Partitions of %s are too new to be measured."},
	{LaggingGroups, "group", "Consumers lag in %s: bytes out are what they need to keep up, not what they read."},
	{UnknownRecordSize, "topic", "The traffic of %s may be higher: records were removed between all samples. Measure for longer."},
	{CompressedByBrokers, "topic", "compression.type is set for %s: bytes in are those stored, and producers may send more or fewer."},
	{UnknownTopicOptions, "topic", "The options of %s could not be read, so compaction or compression may hide traffic: grant DESCRIBE_CONFIGS on topics."},
}

// findings are the names that each reason applies to.
type findings map[string]map[string]bool

func (f findings) add(reason, name string) {
	if f[reason] == nil {
		f[reason] = map[string]bool{}
	}
	f[reason][name] = true
}

func (f findings) addPartition(p *partition, busy, rough bool) {
	switch storage, known := p.topic.storage.Get(); {
	case rough:
		f.add(UnknownRecordSize, p.name.Topic)
	case !busy || p.name.Topic == "__transaction_state": // Kafka sets its compression.type, and writes it itself
	case !known:
		f.add(UnknownTopicOptions, p.name.Topic)
	case storage.Recompressed:
		f.add(CompressedByBrokers, p.name.Topic)
	}
}

func (f findings) addGroup(name string, err error) {
	if errors.Is(err, observed.ErrAuthorization) {
		f.add(HiddenGroups, name)
	} else if err != nil {
		f.add(UnmeasuredGroups, name)
	}
}

// blindSpots has each reason at most once, the gravest first.
func (s *Sampler) blindSpots(found findings) (spots []BlindSpot) {
	silent := maps.Clone(s.failed)
	denied := false
	for broker, err := range s.withoutGroups {
		if errors.Is(err, observed.ErrAuthorization) {
			denied = true
		} else {
			silent[broker] = err
		}
	}
	// Apache Kafka never refuses the list, but a service may.
	if denied {
		found.add(HiddenGroups, "*")
	}
	if brokers := slices.Sorted(maps.Keys(silent)); len(brokers) > 0 {
		spots = append(spots, BlindSpot{UnmeasuredBrokers, fmt.Sprintf("Partitions or groups of %s may be missing: %s.",
			words.Brokers(brokers, namedInMessage), words.Printable(words.CutMiddle(silent[brokers[0]].Error(), longestCause)))})
	}
	for _, name := range s.hidden {
		found.add(HiddenTopics, name)
	}
	for _, m := range messages {
		names := slices.Sorted(maps.Keys(found[m.reason]))
		if len(names) == 0 {
			continue
		}
		for i := range names {
			names[i] = words.CutMiddle(words.Quote(names[i]), longestName)
		}
		spots = append(spots, BlindSpot{m.reason, fmt.Sprintf(m.text, words.Named(m.noun, names, namedInMessage))})
	}
	return append(spots, BlindSpot{ConsumersWithoutGroup, "Consumers that neither join a group nor commit are not measured."})
}
