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
	// ShorterRetention and SmallerRetention lower retention.ms and retention.bytes.
	ShorterRetention Cause = iota
	SmallerRetention
	// DeletionEnabled and CompactionEnabled add an item to cleanup.policy.
	DeletionEnabled
	CompactionEnabled
	// RemoteStorageDeleted disables tiered storage with remote.log.delete.on.disable (KIP-950).
	RemoteStorageDeleted
	// TopicDeleted deletes the whole topic.
	TopicDeleted
)

const deleteOnDisable = "remote.log.delete.on.disable"

// Configs are the topic configs that Compare reads.
var Configs = []string{effective.CleanupPolicy, effective.RetentionMs, effective.RetentionBytes, effective.RemoteStorage, deleteOnDisable}

// Change is a change of one config that can delete records.
type Change struct {
	Cause Cause
	// Topic is the name in Kafka.
	Topic    string
	Config   string
	From, To effective.Value
	// Likely reports that records are deleted if each unknown default is Kafka's built-in one. Otherwise a loss
	// only cannot be ruled out.
	Likely bool
	// CleanupPolicy, RetentionMs and RetentionBytes are the values after the change.
	CleanupPolicy, RetentionMs, RetentionBytes effective.Value
}

// Compare returns the changes of a topic that can delete records. A config with equal values is unchanged, even if
// these are unknown.
func Compare(topic string, before, after effective.Values) []Change {
	var changes []Change
	for _, c := range causes {
		from, to := before(c.config), after(c.config)
		if from == to || !c.loses(assuming(keepsAll, before), assuming(deletesAll, after)) {
			continue
		}
		guessable := from.Known || from.Source == effective.Inherited
		changes = append(changes, Change{
			Cause: c.cause, Topic: topic, Config: c.config, From: from, To: to,
			Likely:        guessable && c.loses(assuming(effective.BuiltIn, before), assuming(effective.BuiltIn, after)),
			CleanupPolicy: after(effective.CleanupPolicy), RetentionMs: after(effective.RetentionMs), RetentionBytes: after(effective.RetentionBytes),
		})
	}
	// Retention had no effect before deletion was enabled, and that change names the new limits.
	if slices.ContainsFunc(changes, func(c Change) bool { return c.Cause == DeletionEnabled && c.Likely }) {
		return slices.DeleteFunc(changes, func(c Change) bool { return c.Cause == ShorterRetention || c.Cause == SmallerRetention })
	}
	return changes
}

// causes follow UnifiedLog.deleteOldSegments and LogCleanerManager in Kafka. All values that they get are known.
var causes = []struct {
	cause  Cause
	config string
	loses  func(before, after effective.Values) bool
}{
	{ShorterRetention, effective.RetentionMs, lowers(effective.RetentionMs)},
	{SmallerRetention, effective.RetentionBytes, lowers(effective.RetentionBytes)},
	{DeletionEnabled, effective.CleanupPolicy, func(before, after effective.Values) bool {
		limited := min(after(effective.RetentionMs).Limit(), after(effective.RetentionBytes).Limit()) < effective.Unlimited
		return limited && gains(effective.Delete, before, after)
	}},
	{CompactionEnabled, effective.CleanupPolicy, func(before, after effective.Values) bool { return gains(effective.Compact, before, after) }},
	{RemoteStorageDeleted, effective.RemoteStorage, func(before, after effective.Values) bool {
		return before(effective.RemoteStorage).True() && !after(effective.RemoteStorage).True() && after(deleteOnDisable).True()
	}},
}

func lowers(retention string) func(before, after effective.Values) bool {
	return func(before, after effective.Values) bool {
		return after(effective.CleanupPolicy).Has(effective.Delete) && after(retention).Limit() < before(retention).Limit()
	}
}

func gains(policy string, before, after effective.Values) bool {
	return after(effective.CleanupPolicy).Has(policy) && !before(effective.CleanupPolicy).Has(policy)
}

// assuming replaces the unknown values.
func assuming(assumed, values effective.Values) effective.Values {
	return func(config string) effective.Value {
		if v := values(config); v.Known {
			return v
		}
		return assumed(config)
	}
}

// In the worst case, a topic kept all records before a change, and keeps none after it.
var (
	keepsAll   = fixed(map[string]string{effective.RetentionMs: "-1", effective.RetentionBytes: "-1", effective.RemoteStorage: "true"})
	deletesAll = fixed(map[string]string{
		effective.RetentionMs: "0", effective.RetentionBytes: "0", effective.CleanupPolicy: "compact,delete", deleteOnDisable: "true",
	})
)

func fixed(values map[string]string) effective.Values {
	return func(config string) effective.Value { return effective.Value{Text: values[config], Known: true} }
}
