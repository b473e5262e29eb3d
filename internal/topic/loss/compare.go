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
	// ShorterCompactionLag and ShorterTombstoneRetention lower min.compaction.lag.ms and delete.retention.ms of a compacted topic.
	ShorterCompactionLag
	ShorterTombstoneRetention
	// RemoteStorageDeleted disables tiered storage with remote.log.delete.on.disable (KIP-950).
	RemoteStorageDeleted
	// TopicDeleted deletes the whole topic.
	TopicDeleted
)

const deleteOnDisable = "remote.log.delete.on.disable"

// CleanupConfigNames are the topic configs that Compare reads.
var CleanupConfigNames = []string{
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
	// Likely reports that records are deleted if each unknown default is Kafka's built-in default, as it normally is. If Likely
	// is false, a loss is merely possible, depending on the config values that are unknown.
	Likely bool
	// CleanupPolicy, RetentionMs and RetentionBytes are the values after the change.
	CleanupPolicy, RetentionMs, RetentionBytes effective.Value
}

// IsLikelyWithKnownValues reports whether the loss is Likely, and the config's old and new values are both known as well.
func (c Change) IsLikelyWithKnownValues() bool { return c.Likely && c.From.Known && c.To.Known }

// Compare compares a topic's config values before and after an update, and returns the changes that can delete records. A
// config whose Value is the same before and after counts as unchanged, even if that Value is unknown.
func Compare(topic string, before, after effective.Values) []Change {
	var changes []Change
	for _, c := range lossChecks {
		from, to := before(c.config), after(c.config)
		// A cleanup policy that Sluice does not know may delete any record, whatever the retention is.
		getsUnknownPolicy := c.cause == DeletionEnabled && to.UnknownList != "" && to.UnknownList != from.UnknownList
		if from == to || !getsUnknownPolicy && !mayLoseRecords(c.loses, before, after) {
			continue
		}
		// A loss can be Likely only if the previous value is known, or is an inherited default, which is probably Kafka's
		// built-in default.
		canAssumeDefaults := from.Known || from.Source == effective.Inherited
		if c.cause == RemoteStorageDeleted && !after(deleteOnDisable).True() {
			canAssumeDefaults = false // Kafka refuses this change as long as remote.log.delete.on.disable is not true
		}
		changes = append(changes, Change{
			Cause: c.cause, Topic: topic, Config: c.config, From: from, To: to,
			Likely: canAssumeDefaults &&
				c.loses(replaceUnknown(effective.BuiltIn, before), replaceUnknown(effective.BuiltIn, after)),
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

// Merge combines the results of several comparisons of one topic. Of two changes with the same cause, it keeps the worse: a
// likely loss is worse than a possible loss, and otherwise the lower new limit is worse.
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

// lossChecks lists the config changes that delete records, following UnifiedLog.deleteOldSegments and LogCleanerManager in
// Kafka. Each loses function reports whether going from before to after deletes records, and is only called with known values.
var lossChecks = []struct {
	cause  Cause
	config string
	loses  func(before, after effective.Values) bool
}{
	{ShorterRetention, effective.RetentionMs, lowersLimit(effective.RetentionMs, effective.Values.RetentionApplies)},
	{SmallerRetention, effective.RetentionBytes, lowersLimit(effective.RetentionBytes, effective.Values.RetentionApplies)},
	{DeletionEnabled, effective.CleanupPolicy, enablesDeletion},
	{DeletionEnabled, effective.RemoteStorage, func(before, after effective.Values) bool {
		return !after(effective.CleanupPolicy).Has(effective.Delete) && enablesDeletion(before, after)
	}},
	{CompactionEnabled, effective.CleanupPolicy, func(before, after effective.Values) bool {
		return isCompacted(after) && !isCompacted(before)
	}},
	{ShorterCompactionLag, effective.CompactionLag, lowersLimit(effective.CompactionLag, isCompacted)},
	{ShorterTombstoneRetention, effective.TombstoneRetention, lowersLimit(effective.TombstoneRetention, isCompacted)},
	{RemoteStorageDeleted, effective.RemoteStorage, func(before, after effective.Values) bool {
		return before(effective.RemoteStorage).True() && !after(effective.RemoteStorage).True()
	}},
}

// lowersLimit returns a function for lossChecks. That function reports whether limitConfig is lowered on a topic for which it
// has an effect. For example, retention.ms has no effect on a topic that is only compacted.
func lowersLimit(limitConfig string, hasEffect func(effective.Values) bool) func(before, after effective.Values) bool {
	return func(before, after effective.Values) bool {
		return after(limitConfig).Limit() < before(limitConfig).Limit() && hasEffect(after)
	}
}

func enablesDeletion(before, after effective.Values) bool {
	limited := min(after(effective.RetentionMs).Limit(), after(effective.RetentionBytes).Limit()) < effective.Unlimited
	return limited && after.RetentionApplies() && !before.RetentionApplies()
}

func isCompacted(values effective.Values) bool {
	return values(effective.CleanupPolicy).Has(effective.Compact)
}

// mayLoseRecords reports whether records are lost if the unknown values turn out as badly as possible. The unknown values are
// assumed to keep all records before the change, and to delete all records after it. Tiered storage is tried both on and off,
// because either can be worse.
func mayLoseRecords(losesRecords func(before, after effective.Values) bool, before, after effective.Values) bool {
	for _, assumedBefore := range valuesThatKeepAll {
		for _, assumedAfter := range valuesThatDeleteAll {
			if losesRecords(replaceUnknown(assumedBefore, before), replaceUnknown(assumedAfter, after)) {
				return true
			}
		}
	}
	return false
}

// replaceUnknown returns values, with each unknown value taken from assumed instead.
func replaceUnknown(assumed, values effective.Values) effective.Values {
	return func(config string) effective.Value {
		if v := values(config); v.Known {
			return v
		}
		return assumed(config)
	}
}

// The worst-case values that mayLoseRecords assumes before and after a change.
var (
	valuesThatKeepAll = withTieredStorageOnAndOff(map[string]string{
		effective.RetentionMs: "-1", effective.RetentionBytes: "-1", effective.CompactionLag: "-1", effective.TombstoneRetention: "-1",
	})
	valuesThatDeleteAll = withTieredStorageOnAndOff(map[string]string{
		effective.RetentionMs: "0", effective.RetentionBytes: "0", effective.CompactionLag: "0", effective.TombstoneRetention: "0",
		effective.CleanupPolicy: "compact,delete",
	})
)

func withTieredStorageOnAndOff(values map[string]string) (both []effective.Values) {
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
