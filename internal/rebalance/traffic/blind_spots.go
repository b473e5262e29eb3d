package traffic

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// A blind spot is traffic that a measurement misses or may have wrong. These are the values of BlindSpot.Reason, and
// blindSpotMessages explains most of them. The reasons that begin with Unmeasured are caused by failed requests (see
// Incomplete). Every measurement has the blind spot ConsumersWithoutGroup.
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
	TooManyGroups         = "TooManyGroups"
	StalledGroups         = "StalledGroups"
	RareCommits           = "RareCommits"

	// These reasons appear only in a Measurement, the steady traffic that plans use.
	FollowerFetching = "FollowerFetching"
	ReplicaCopies    = "ReplicaCopies"

	// These reasons appear only in an Activity, the actual traffic that sluice top shows.
	GroupsWithoutCommits = "GroupsWithoutCommits"
	BurstyGroups         = "BurstyGroups"
	IdleGroups           = "IdleGroups"
	NewGroups            = "NewGroups"
	VaryingRecordSize    = "VaryingRecordSize"
	UnknownFetchSource   = "UnknownFetchSource"
	PartialCopies        = "PartialCopies"
	ChangedLeaders       = "ChangedLeaders"
	NewTopics            = "NewTopics"
	DeletedTopics        = "DeletedTopics"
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

// These constants keep the message of a blind spot short. They limit the number of names in the message, the length of each
// name, and the length of a quoted error. A name should fit on one line.
const maxNamesInMessage, maxNameLength, maxCauseLength = 3, 70, 300

// blindSpotMessages has the message for each reason, the most serious first. The %s in a text is replaced with the noun and
// the affected names.
var blindSpotMessages = []struct{ reason, noun, text string }{
	{UnmeasuredPartitions, "partition", "The traffic of %s is not known: no leader answered for most of the window."},
	{UnmeasuredGroups, "group", "The reads of %s may be missing: the coordinator did not answer."},
	{HiddenTopics, "topic", "The traffic of %s is not measured: grant DESCRIBE on all topics."},
	{HiddenGroups, "group", "The reads of %s are not measured: grant DESCRIBE on all groups and their topics."},
	{NewPartitions, "topic", "Partitions of %s are too new to be measured."},
	{LaggingGroups, "group", "Consumers lag in %s: bytes out are what they need to keep up, not what they read now, which sluice top shows."},
	{TooManyGroups, "group", "The reads of %s may be missing: there are too many groups to follow them all. Delete the groups that nobody uses."},
	{StalledGroups, "group", "Members of %s are behind and commit nothing. They count as paused, but may be fetching the same records again and again."},
	{RareCommits, "group", "There are too few commits of %s to tell how much is read. Measure for longer."},
	{GroupsWithoutCommits, "group", "Members of %s have no committed offsets, and are assumed to read what is written."},
	{IdleGroups, "group", "Bytes out and lag leave out %s: there are no members, and no commits have been seen."},
	{NewGroups, "group", "Consumers in %s began during the window. What they read before their first commit is unknown."},
	{BurstyGroups, "group", "Consumers in %s read at an uneven pace or have skipped records, so their mean is rough. Measure for longer."},
	{VaryingRecordSize, "group", "Bytes out of %s are rough: older records differ in size from new ones, or are compacted."},
	{FollowerFetching, "group", "Consumers in %s may fetch from followers. Their reads are counted for the leaders, but a leader change would not move them."},
	{UnknownFetchSource, "group", "Consumers in %s may fetch from other replicas than assumed: their rack, or the brokers' choice of a replica, is unknown."},
	{ReplicaCopies, "topic", "Replicas of %s were catching up. That traffic is temporary, so it is left out; sluice top shows it."},
	{PartialCopies, "topic", "Replicas of %s may have fetched more: their broker has just returned, or has deleted records meanwhile."},
	{ChangedLeaders, "topic", "Leaders of %s changed during the window. Their traffic counts for the present leaders."},
	{NewTopics, "topic", "Partitions of %s were created during the window, and their traffic is the mean since then."},
	{DeletedTopics, "topic", "The traffic of the deleted %s is missing."},
	{UnknownRecordSize, "topic", "The traffic of %s may be higher: retention or compaction kept removing records, which hid their size. Measure for longer."},
	{CompressedByBrokers, "topic", "compression.type is set for %s: bytes in are those stored, and producers may send more or fewer."},
	{UnknownTopicOptions, "topic", "The configs of %s could not be read, so compaction or compression may hide traffic: grant DESCRIBE_CONFIGS on topics."},
}

// affectedNamesByReason maps the reason of a blind spot to the affected topics, partitions or groups.
type affectedNamesByReason map[string]map[string]bool

func (n affectedNamesByReason) add(reason, name string) {
	if reason == "" {
		return
	}
	if n[reason] == nil {
		n[reason] = map[string]bool{}
	}
	n[reason][name] = true
}

// addIfWriteRateIsUncertain records the partition's topic if there is a reason to doubt its bytes in. sizeUnknown means that the
// size of its records could not be determined.
func (n affectedNamesByReason) addIfWriteRateIsUncertain(p *partition, hasWrites, sizeUnknown bool) {
	storage, known := p.topic.storage.Get()
	switch {
	case sizeUnknown:
		n.add(UnknownRecordSize, p.name.Topic)
	case !hasWrites || p.name.Topic == "__transaction_state": // This topic has a compression.type, but no producers.
	case !known:
		n.add(UnknownTopicOptions, p.name.Topic)
	case storage.Recompressed:
		n.add(CompressedByBrokers, p.name.Topic)
	}
}

// addGroup records a consumer group that could not be described, or that the Sampler does not follow completely.
func (n affectedNamesByReason) addGroup(g *group, now timestamp) {
	switch {
	case errors.Is(g.err, observed.ErrAuthorization):
		n.add(HiddenGroups, g.Name)
	case g.err != nil:
		n.add(UnmeasuredGroups, g.Name)
	// The Sampler limits how many groups and partitions it tracks.
	case g.mayReadUntrackedPartitions(now):
		n.add(TooManyGroups, g.Name)
	}
}

// describeBlindSpots returns at most one blind spot for each reason, the most serious first. It first adds the Sampler's
// own problems to affected, such as failed requests. messageOverrides replaces texts of blindSpotMessages, by reason.
func (s *Sampler) describeBlindSpots(affected affectedNamesByReason, messageOverrides map[string]string) (spots []BlindSpot) {
	for _, g := range s.groups {
		affected.addGroup(g, s.timestamp(s.lastSampleAt))
	}
	if s.ignoredGroup != "" {
		affected.add(TooManyGroups, s.ignoredGroup)
	}
	brokerErrors := maps.Clone(s.sampleErrByBroker)
	listGroupsDenied := false
	for broker, err := range s.groupErrors {
		if errors.Is(err, observed.ErrAuthorization) {
			listGroupsDenied = true
		} else {
			brokerErrors[broker] = err
		}
	}
	// Apache Kafka never refuses ListGroups, but a hosted service may.
	if listGroupsDenied {
		affected.add(HiddenGroups, "*")
	}
	if brokers := slices.Sorted(maps.Keys(brokerErrors)); len(brokers) > 0 {
		spots = append(spots, BlindSpot{UnmeasuredBrokers, fmt.Sprintf("Partitions or groups of %s may be missing: %s.",
			words.Brokers(brokers, maxNamesInMessage), words.Printable(words.CutMiddle(observed.Reason(brokerErrors[brokers[0]]), maxCauseLength)))})
	}
	for _, name := range s.hiddenTopics {
		affected.add(HiddenTopics, name)
	}
	for _, m := range blindSpotMessages {
		names := slices.Sorted(maps.Keys(affected[m.reason]))
		if len(names) == 0 {
			continue
		}
		for i := range min(len(names), maxNamesInMessage) {
			names[i] = words.CutMiddle(words.Quote(names[i]), maxNameLength)
		}
		spots = append(spots, BlindSpot{m.reason,
			fmt.Sprintf(cmp.Or(messageOverrides[m.reason], m.text), words.NounWithNames(m.noun, names, maxNamesInMessage))})
	}
	return append(spots, BlindSpot{ConsumersWithoutGroup, "Consumers that neither join a group nor commit are not measured."})
}
