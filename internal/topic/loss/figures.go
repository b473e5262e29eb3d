package loss

import (
	"slices"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/internal/words"
)

// Impact says how many records and bytes a config change or a topic deletion would delete, and which consumer groups are
// affected. It is part of the JSON output of `sluice validate`.
type Impact struct {
	// Records and Bytes count one replica of each partition. They are nil if they are unknown.
	Records *Amount `json:"records,omitempty"`
	Bytes   *Amount `json:"bytes,omitempty"`
	// Groups are the consumer groups that may not have read some of these records, or that are reading a topic which is to be
	// deleted. The group with the most unread records is first.
	Groups []Group `json:"groups,omitempty"`
	// NewestRecord and BeingWritten are set only if the change deletes a whole topic.
	NewestRecord time.Time `json:"newestRecord,omitzero"`
	BeingWritten bool      `json:"beingWritten,omitempty"`
	// Unknown lists the figures that could not be determined.
	Unknown []Unknown `json:"unknown,omitempty"`
}

// Amount is a number of records or bytes. Value is an upper bound, unless Estimate is set.
type Amount struct {
	Value    int64 `json:"value"`
	Estimate bool  `json:"estimate"`
}

// Group is a consumer, share or Streams group of the topic.
type Group struct {
	Name string `json:"name"`
	// Unread is an upper bound for the deleted records that the group has not read, judging by its committed offsets. It is nil
	// if the group has no committed offsets.
	Unread *int64 `json:"unread,omitempty"`
	// Active reports that a member is assigned a partition of the topic.
	Active bool `json:"active"`
	// Uncertain reports that records are deleted by retention.bytes, so it is unknown up to which offset they are deleted.
	// Unread then counts the group's whole lag in those partitions.
	Uncertain bool `json:"uncertain,omitempty"`
}

// Unknown is a figure that could not be determined.
type Unknown struct {
	Figure ImpactPart `json:"figure"`
	Reason string     `json:"reason"`
}

// ImpactPart names a part of an Impact that can be unknown.
type ImpactPart string

// Values of ImpactPart. PartLastWrite stands for NewestRecord and BeingWritten. PartTopics means that some topics could not be
// checked.
const (
	PartAll       ImpactPart = "all"
	PartBytes     ImpactPart = "bytes"
	PartGroups    ImpactPart = "groups"
	PartLastWrite ImpactPart = "writes"
	PartTopics    ImpactPart = "topics"
)

var unknownTexts = map[ImpactPart]string{
	PartAll: "the loss is unknown", PartBytes: "the size is unknown",
	PartGroups: "consumer groups may be missing", PartLastWrite: "the last write is unknown",
	PartTopics: "the figures are incomplete, and the loss may be larger",
}

// NotCounted returns figures that are all unknown.
func NotCounted(reason string) *Impact { return &Impact{Unknown: []Unknown{{PartAll, reason}}} }

// WithUncheckedTopics returns a copy of the figures for a change that may also affect topics that could not be checked. reason says why
// those topics could not be checked. The amounts become estimates, because the real loss may be larger. If no affected records
// were found, all figures become unknown, because the unchecked topics may still lose records.
func (f *Impact) WithUncheckedTopics(reason string) *Impact {
	if f.Records == nil || f.Records.Value == 0 {
		return NotCounted(reason)
	}
	partial := *f
	partial.Records = &Amount{Value: f.Records.Value, Estimate: true}
	if f.Bytes != nil {
		partial.Bytes = &Amount{Value: f.Bytes.Value, Estimate: true}
	}
	partial.Unknown = append([]Unknown{{PartTopics, reason}}, f.Unknown...)
	return &partial
}

// maxGroupsInMessage is the most consumer groups that Describe names.
const maxGroupsInMessage = words.DefaultListLimit

// Describe returns the figures as clauses for a message, separated by semicolons.
func (f *Impact) Describe(now time.Time) string {
	var clauses []string
	var scopeSuffix string
	if slices.ContainsFunc(f.Unknown, func(u Unknown) bool { return u.Figure == PartTopics }) {
		scopeSuffix = " in the topics that could be checked"
	}
	if f.Records != nil && f.Records.Value == 0 {
		clauses = append(clauses, "right now no records are affected")
	} else if amounts := f.describeAmounts(); amounts != "" {
		clauses = append(clauses, "right now that is "+amounts+scopeSuffix)
	}
	switch {
	case f.BeingWritten:
		clauses = append(clauses, "the topic is being written to")
	case f.NewestRecord.After(now):
		clauses = append(clauses, "its newest record has a timestamp in the future")
	case !f.NewestRecord.IsZero():
		clauses = append(clauses, "its newest record is "+words.Age(now.Sub(f.NewestRecord))+" old")
	}
	for i, g := range f.Groups {
		if i == maxGroupsInMessage {
			clauses = append(clauses, "-o json lists "+words.Count(len(f.Groups)-i, "more group"))
			break
		}
		clauses = append(clauses, g.describe(scopeSuffix))
	}
	for _, u := range f.Unknown {
		clauses = append(clauses, unknownTexts[u.Figure]+" ("+u.Reason+")")
	}
	return strings.Join(clauses, "; ")
}

func (f *Impact) describeAmounts() string {
	var parts []string
	switch r := f.Records; {
	case r == nil:
	case r.Estimate:
		parts = append(parts, "an estimated "+words.LargeCount(r.Value, "record"))
	default:
		parts = append(parts, "up to "+words.LargeCount(r.Value, "record"))
	}
	switch b := f.Bytes; {
	case b == nil:
	case b.Estimate:
		parts = append(parts, "an estimated "+words.Size(b.Value))
	default:
		parts = append(parts, "up to "+words.SizeRoundedUp(b.Value))
	}
	return strings.Join(parts, " and ")
}

// describe returns the clause about one group, in which "them" refers to the deleted records. scopeSuffix is empty, or says
// that only some topics were checked.
func (g Group) describe(scopeSuffix string) string {
	name := "group " + words.Quote(g.Name)
	switch {
	case g.Unread == nil && !g.Active:
		return name + " may not have read them, because its position is unknown"
	case g.Unread == nil:
		return name + " is reading the topic, and its position is unknown"
	case *g.Unread == 0:
		return name + " is reading the topic"
	case g.Active:
		name = "the active " + name
	}
	if g.Uncertain {
		return name + " may lose up to " + words.LargeCount(*g.Unread, "unread record") + scopeSuffix
	}
	return name + " has not read " + words.Number(*g.Unread) + " of them"
}
