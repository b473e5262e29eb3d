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

// These constants keep a message short. They limit how many names it lists, the length of each name, so that the name fits
// on one line, and the length of a quoted error.
const maxNamesInMessage, maxNameLength, maxCauseLength = 3, 70, 300

var blindSpotMessages = []struct{ reason, noun, text string }{
	{UnmeasuredPartitions, "partition", "The traffic of %s is not known: no leader answered for most of the window."},
	{UnmeasuredGroups, "group", "Bytes out may lack %s: the coordinator did not answer."},
	{HiddenTopics, "topic", "The traffic of %s is not measured: grant DESCRIBE on all topics."},
	{HiddenGroups, "group", "Bytes out lack %s: grant DESCRIBE on all groups and their topics."},
	{NewPartitions, "topic", "Partitions of %s are too new to be measured."},
	{LaggingGroups, "group", "Consumers lag in %s: bytes out are what they need to keep up, not what they read now, which sluice top shows."},
	{TooManyGroups, "group", "Bytes out may lack %s: there are too many groups to follow them all. Delete the groups that nobody uses."},
	{StalledGroups, "group", "Members of %s are behind and commit nothing. They count as paused, but may be fetching the same records again and again."},
	{RareCommits, "group", "There are too few commits of %s to tell how much is read. Measure for longer."},
	{GroupsWithoutCommits, "group", "Members of %s have no committed offsets, and are assumed to read what is written."},
	{IdleGroups, "group", "Bytes out and lag leave out %s: there are no members, and no commits have been seen."},
	{NewGroups, "group", "Consumers in %s began during the window. What they read before their first commit is unknown."},
	{BurstyGroups, "group", "Consumers in %s read at an uneven pace or have skipped records, so their mean is rough. Measure for longer."},
	{VaryingRecordSize, "group", "Bytes out of %s are rough: older records differ in size from new ones, or are compacted."},
	{FollowerFetching, "group", "Consumers in %s may fetch from followers. Their bytes out count for the leaders, but would not move with them."},
	{UnknownFetchSource, "group", "Consumers in %s may fetch from other replicas than assumed: their rack, or the brokers' choice of a replica, is unknown."},
	{ReplicaCopies, "topic", "Replicas of %s were catching up. That traffic passes, so it is left out; sluice top shows it."},
	{PartialCopies, "topic", "Replicas of %s may have fetched more: their broker has just returned, or has deleted records meanwhile."},
	{ChangedLeaders, "topic", "Leaders of %s changed during the window. Their traffic counts for the present leaders."},
	{NewTopics, "topic", "Partitions of %s were created during the window, and their traffic is the mean since then."},
	{DeletedTopics, "topic", "The traffic of the deleted %s is missing."},
	{UnknownRecordSize, "topic", "The traffic of %s may be higher: records were removed between all samples. Measure for longer."},
	{CompressedByBrokers, "topic", "compression.type is set for %s: bytes in are those stored, and producers may send more or fewer."},
	{UnknownTopicOptions, "topic", "The configs of %s could not be read, so compaction or compression may hide traffic: grant DESCRIBE_CONFIGS on topics."},
}

// blindSpotNames maps the reason of a blind spot to the affected topics, partitions or groups.
type blindSpotNames map[string]map[string]bool

func (f blindSpotNames) add(reason, name string) {
	if reason == "" {
		return
	}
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
	case !busy || p.name.Topic == "__transaction_state": // This topic has a compression.type, but no producers.
	case !known:
		f.add(UnknownTopicOptions, p.name.Topic)
	case storage.Recompressed:
		f.add(CompressedByBrokers, p.name.Topic)
	}
}

func (f blindSpotNames) addGroup(g *group, now timestamp) {
	switch {
	case errors.Is(g.err, observed.ErrAuthorization):
		f.add(HiddenGroups, g.Name)
	case g.err != nil:
		f.add(UnmeasuredGroups, g.Name)
	case g.unchecked(now):
		f.add(TooManyGroups, g.Name)
	}
}

// blindSpots returns at most one blind spot for each reason, the most serious first. texts overrides the messages of
// blindSpotMessages, by reason.
func (s *Sampler) blindSpots(found blindSpotNames, texts map[string]string) (spots []BlindSpot) {
	for _, g := range s.groups {
		found.addGroup(g, s.timestamp(s.lastSampleAt))
	}
	if s.untrackedGroup != "" {
		found.add(TooManyGroups, s.untrackedGroup)
	}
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
		for i := range min(len(names), maxNamesInMessage) {
			names[i] = words.CutMiddle(words.Quote(names[i]), maxNameLength)
		}
		spots = append(spots, BlindSpot{m.reason, fmt.Sprintf(cmp.Or(texts[m.reason], m.text), words.Named(m.noun, names, maxNamesInMessage))})
	}
	return append(spots, BlindSpot{ConsumersWithoutGroup, "Consumers that neither join a group nor commit are not measured."})
}
