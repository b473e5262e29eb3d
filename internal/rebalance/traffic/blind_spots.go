package traffic

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// These are the reasons of blind spots. Those that begin with Unmeasured are caused by failures (see Incomplete). Every
// measurement has ConsumersWithoutGroup.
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

// Incomplete returns the first blind spot that was caused by a failure, or nil if there is none. After a failure, a
// later measurement may differ although the traffic has not changed. A missing ACL does not count, because it hides the
// same traffic each time.
func (m *Measurement) Incomplete() *BlindSpot {
	for _, spot := range m.BlindSpots {
		if spot.Reason == UnmeasuredBrokers || spot.Reason == UnmeasuredPartitions || spot.Reason == UnmeasuredGroups {
			return &spot
		}
	}
	return nil
}

// These limit the length of a message, and make each name fit on one line.
const maxNamesInMessage, maxNameLength, maxCauseLength = 3, 70, 300

var blindSpotMessages = []struct{ reason, noun, text string }{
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

// blindSpotNames maps the reason of a blind spot to the affected topics, partitions or groups.
type blindSpotNames map[string]map[string]bool

func (f blindSpotNames) add(reason, name string) {
	if f[reason] == nil {
		f[reason] = map[string]bool{}
	}
	f[reason][name] = true
}

func (f blindSpotNames) addPartition(p *partition, busy, sizeUnknown bool) {
	storage, known := p.topic.storage.Get()
	switch {
	case sizeUnknown:
		f.add(UnknownRecordSize, p.name.Topic)
	case !busy || p.name.Topic == "__transaction_state": // Kafka sets its compression.type, and writes it itself
	case !known:
		f.add(UnknownTopicOptions, p.name.Topic)
	case storage.Recompressed:
		f.add(CompressedByBrokers, p.name.Topic)
	}
}

func (f blindSpotNames) addGroup(name string, err error) {
	if errors.Is(err, observed.ErrAuthorization) {
		f.add(HiddenGroups, name)
	} else if err != nil {
		f.add(UnmeasuredGroups, name)
	}
}

// blindSpots returns at most one blind spot for each reason, the most serious first.
func (s *Sampler) blindSpots(found blindSpotNames) (spots []BlindSpot) {
	brokerErrors := maps.Clone(s.logErrors)
	denied := false
	for broker, err := range s.groupErrors {
		if errors.Is(err, observed.ErrAuthorization) {
			denied = true
		} else {
			brokerErrors[broker] = err
		}
	}
	// Apache Kafka never refuses ListGroups, but a hosted service may.
	if denied {
		found.add(HiddenGroups, "*")
	}
	if brokers := slices.Sorted(maps.Keys(brokerErrors)); len(brokers) > 0 {
		spots = append(spots, BlindSpot{UnmeasuredBrokers, fmt.Sprintf("Partitions or groups of %s may be missing: %s.",
			words.Brokers(brokers, maxNamesInMessage), words.Printable(words.CutMiddle(brokerErrors[brokers[0]].Error(), maxCauseLength)))})
	}
	for _, name := range s.hiddenTopics {
		found.add(HiddenTopics, name)
	}
	for _, m := range blindSpotMessages {
		names := slices.Sorted(maps.Keys(found[m.reason]))
		if len(names) == 0 {
			continue
		}
		for i := range names {
			names[i] = words.CutMiddle(words.Quote(names[i]), maxNameLength)
		}
		spots = append(spots, BlindSpot{m.reason, fmt.Sprintf(m.text, words.Named(m.noun, names, maxNamesInMessage))})
	}
	return append(spots, BlindSpot{ConsumersWithoutGroup, "Consumers that neither join a group nor commit are not measured."})
}
