// Package loss finds the changes of a topic that make Kafka delete records, and counts these records.
package loss

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/topic/effective"
)

// Cause is why records are deleted.
type Cause int

// Causes of a loss.
const (
	// ShorterRetention lowers retention.ms, and SmallerRetention lowers retention.bytes.
	ShorterRetention Cause = iota
	SmallerRetention
	// DeletionEnabled makes the retention limits take effect, for example by adding delete to cleanup.policy. CompactionEnabled
	// adds compact to cleanup.policy.
	DeletionEnabled
	CompactionEnabled
	// ShorterHistory and ShorterTombstones lower min.compaction.lag.ms and delete.retention.ms of a compacted topic.
	ShorterHistory
	ShorterTombstones
	// RemoteStorageDeleted disables tiered storage with remote.log.delete.on.disable (KIP-950).
	RemoteStorageDeleted
	// TopicDeleted deletes the whole topic.
	TopicDeleted
)

const deleteOnDisable = "remote.log.delete.on.disable"

// Configs are the topic configs that Compare reads.
var Configs = []string{
	effective.CleanupPolicy, effective.RetentionMs, effective.RetentionBytes, effective.CompactionLag, effective.TombstoneRetention,
	effective.RemoteStorage, deleteOnDisable,
}

// Change is a change of one config that can delete records.
type Change struct {
	Cause Cause
	// Topic is the name in Kafka.
	Topic    string
	Config   string
	From, To effective.Value
	// Likely reports that records are deleted if each unknown default is Kafka's built-in one. If Likely is false, a loss is
	// merely possible.
	Likely bool
	// CleanupPolicy, RetentionMs and RetentionBytes are the values after the change.
	CleanupPolicy, RetentionMs, RetentionBytes effective.Value
}

// Evident reports whether both values of the config are known, and records are likely to be deleted.
func (c Change) Evident() bool { return c.Likely && c.From.Known && c.To.Known }

// Compare returns the changes of a topic that can delete records. A config whose Value is the same before and after counts as
// unchanged, even if that Value is unknown.
func Compare(topic string, before, after effective.Values) []Change {
	var changes []Change
	for _, c := range causes {
		from, to := before(c.config), after(c.config)
		if from == to || !mayLose(c.loses, before, after) {
			continue
		}
		guessable := from.Known || from.Source == effective.Inherited
		if c.cause == RemoteStorageDeleted && !after(deleteOnDisable).True() {
			guessable = false // Kafka refuses this change as long as remote.log.delete.on.disable is not true
		}
		changes = append(changes, Change{
			Cause: c.cause, Topic: topic, Config: c.config, From: from, To: to,
			Likely:        guessable && c.loses(assuming(effective.BuiltIn, before), assuming(effective.BuiltIn, after)),
			CleanupPolicy: after(effective.CleanupPolicy), RetentionMs: after(effective.RetentionMs), RetentionBytes: after(effective.RetentionBytes),
		})
	}
	// If deletion is being enabled, lower retention limits are not reported separately: the old limits had no effect, and the
	// DeletionEnabled change already names the new limits.
	if slices.ContainsFunc(changes, func(c Change) bool { return c.Cause == DeletionEnabled && c.Likely }) {
		return slices.DeleteFunc(changes, func(c Change) bool { return c.Cause == ShorterRetention || c.Cause == SmallerRetention })
	}
	return changes
}

// Merge combines the results of several comparisons of one topic. Of the changes with the same cause, it keeps the worst.
func Merge(changes, more []Change) []Change {
	for _, c := range more {
		switch i := slices.IndexFunc(changes, func(other Change) bool { return other.Cause == c.Cause }); {
		case i < 0:
			changes = append(changes, c)
		case c.Likely && !changes[i].Likely, c.Likely == changes[i].Likely && c.To.Limit() < changes[i].To.Limit():
			changes[i] = c
		}
	}
	return changes
}

// causes lists the config changes that delete records, following UnifiedLog.deleteOldSegments and LogCleanerManager in Kafka.
// The loses functions are only called with known values.
var causes = []struct {
	cause  Cause
	config string
	loses  func(before, after effective.Values) bool
}{
	{ShorterRetention, effective.RetentionMs, lowers(effective.RetentionMs, effective.Values.RetentionApplies)},
	{SmallerRetention, effective.RetentionBytes, lowers(effective.RetentionBytes, effective.Values.RetentionApplies)},
	{DeletionEnabled, effective.CleanupPolicy, enablesDeletion},
	{DeletionEnabled, effective.RemoteStorage, func(before, after effective.Values) bool {
		return !after(effective.CleanupPolicy).Has(effective.Delete) && enablesDeletion(before, after)
	}},
	{CompactionEnabled, effective.CleanupPolicy, func(before, after effective.Values) bool { return compacts(after) && !compacts(before) }},
	{ShorterHistory, effective.CompactionLag, lowers(effective.CompactionLag, compacts)},
	{ShorterTombstones, effective.TombstoneRetention, lowers(effective.TombstoneRetention, compacts)},
	{RemoteStorageDeleted, effective.RemoteStorage, func(before, after effective.Values) bool {
		return before(effective.RemoteStorage).True() && !after(effective.RemoteStorage).True()
	}},
}

func lowers(limit string, applies func(effective.Values) bool) func(before, after effective.Values) bool {
	return func(before, after effective.Values) bool {
		return after(limit).Limit() < before(limit).Limit() && applies(after)
	}
}

func enablesDeletion(before, after effective.Values) bool {
	limited := min(after(effective.RetentionMs).Limit(), after(effective.RetentionBytes).Limit()) < effective.Unlimited
	return limited && after.RetentionApplies() && !before.RetentionApplies()
}

func compacts(values effective.Values) bool {
	return values(effective.CleanupPolicy).Has(effective.Compact)
}

// mayLose reports whether records are lost in the worst case for the unknown values, in which the topic kept all records before
// the change and keeps none after it. Tiered storage is tried both on and off, because either can be worse.
func mayLose(loses func(before, after effective.Values) bool, before, after effective.Values) bool {
	for _, was := range keepsAll {
		for _, is := range deletesAll {
			if loses(assuming(was, before), assuming(is, after)) {
				return true
			}
		}
	}
	return false
}

// assuming returns values in which each unknown value is replaced by the assumed value.
func assuming(assumed, values effective.Values) effective.Values {
	return func(config string) effective.Value {
		if v := values(config); v.Known {
			return v
		}
		return assumed(config)
	}
}

var (
	keepsAll = withAndWithoutTiers(map[string]string{
		effective.RetentionMs: "-1", effective.RetentionBytes: "-1", effective.CompactionLag: "-1", effective.TombstoneRetention: "-1",
	})
	deletesAll = withAndWithoutTiers(map[string]string{
		effective.RetentionMs: "0", effective.RetentionBytes: "0", effective.CompactionLag: "0", effective.TombstoneRetention: "0",
		effective.CleanupPolicy: "compact,delete",
	})
)

func withAndWithoutTiers(values map[string]string) (both []effective.Values) {
	for _, tiered := range []string{"true", "false"} {
		both = append(both, func(config string) effective.Value {
			if config == effective.RemoteStorage {
				return effective.Value{Text: tiered, Known: true}
			}
			return effective.Value{Text: values[config], Known: true}
		})
	}
	return both
}
