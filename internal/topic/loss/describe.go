package loss

import (
	"fmt"
	"strings"

	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file builds the parts of a message about a Change, which is a config change or a topic deletion that can delete records.

// Transition says how the value changes: "drops from 7 days to 7 seconds".
func (c Change) Transition() string {
	verb := "changes"
	if c.From.Known && c.To.Known && c.Config != effective.CleanupPolicy && c.Config != effective.RemoteStorage {
		verb = "drops"
	}
	return fmt.Sprintf("%s from %s to %s", verb, c.describeValue(c.From), c.describeValue(c.To))
}

func (c Change) describeValue(v effective.Value) string {
	switch {
	case !v.Known && v.Source == effective.Inherited:
		return fmt.Sprintf("the cluster's default (unknown here, normally %s)", effective.Describe(c.Config, effective.BuiltIn(c.Config).Text))
	case !v.Known:
		return "an unknown value"
	case v.Source == effective.Inherited && c.From.Source != c.To.Source:
		return effective.Describe(c.Config, v.Text) + " (the cluster's default)"
	}
	return effective.Describe(c.Config, v.Text)
}

// Consequence says what Kafka does after the change: "Kafka will delete older records". It says "may" instead of "will" if the
// loss depends on values that are unknown. That includes a cleanup.policy that the operator leaves as it is in Kafka
// (effective.Unmanaged).
func (c Change) Consequence() string {
	text := "Kafka will "
	if !c.From.Known || !c.To.Known || !c.Likely || c.CleanupPolicy.Source == effective.Unmanaged {
		text = "Kafka may "
	}
	switch c.Cause {
	case ShorterRetention:
		return text + "delete older records"
	case SmallerRetention:
		return text + "delete the oldest records of each larger partition" // larger than the new retention.bytes
	case DeletionEnabled:
		return text + "delete records " + c.describeRetentionLimits()
	case CompactionEnabled:
		return text + "delete all but the latest record of each key"
	case ShorterCompactionLag:
		return text + "delete older records that have a newer one with the same key"
	case ShorterTombstoneRetention:
		return text + "delete older tombstones"
	case RemoteStorageDeleted:
		return text + "delete the records in remote storage"
	default:
		return text + "delete all records"
	}
}

func (c Change) describeRetentionLimits() string {
	var limits []string
	if ms := c.RetentionMs.Limit(); ms < effective.Unlimited {
		limits = append(limits, "older than "+words.Milliseconds(ms))
	}
	if bytes := c.RetentionBytes.Limit(); bytes < effective.Unlimited {
		limits = append(limits, "beyond "+words.ExactSize(bytes)+" per partition")
	}
	if len(limits) == 0 || !c.RetentionMs.Known {
		limits = append(limits, "past their retention")
	}
	return strings.Join(limits, " or ")
}
