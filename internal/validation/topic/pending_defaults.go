package topic

import (
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/topic/loss"
)

// A change of a KafkaTopic takes effect at once, whereas a new default reaches the brokers only with a rolling restart. So a
// topic that stops setting a config first inherits the default that the brokers still have. This file finds the losses from
// that gap.

// DropsCleanupConfig reports whether an update removes a config that decides which records Kafka deletes.
func DropsCleanupConfig(t, old *apiv1.KafkaTopic) bool {
	return slices.ContainsFunc(loss.CleanupConfigNames, func(config string) bool {
		_, wasSet := old.Spec.Config[config]
		_, isSet := t.Spec.Config[config]
		return wasSet && !isSet
	})
}

// defaultsBeforeRollout returns the defaults that the brokers may have instead of those in the Kafka's spec, or nil. A stored
// Kafka does not show its previous spec, so these defaults are known only if its old manifest is.
func (in input) defaultsBeforeRollout() effective.Values {
	switch {
	case effective.DefaultsMayBePending(in.related.Kafka), effective.DefaultsMayBePending(in.related.OldKafka):
		return effective.DefaultWithoutBrokerConfigs
	case in.related.OldKafka != nil:
		return effective.DefaultsFromKafkaSpec(in.related.OldKafka)
	}
	return nil
}

// lossesByInheriting is like lossesBetween, but returns only the losses from configs that start to inherit one of the given
// defaults.
func (in input) lossesByInheriting(from, to *apiv1.KafkaTopic, operator effective.Operator, defaults effective.Values) []loss.Change {
	return slices.DeleteFunc(in.compare(in.configsBetween(from, to, operator, defaults)),
		func(c loss.Change) bool { return c.To.Source != effective.Inherited })
}

// isCausedByPendingDefault reports whether a loss comes from a default that the Kafka's spec no longer has.
func (in input) isCausedByPendingDefault(c loss.Change) bool {
	return c.To.Source == effective.Inherited && in.defaultsBeforeRollout() != nil &&
		c.To.Text != effective.DefaultsFromKafkaSpec(in.related.Kafka)(c.Config).Text
}

// describePendingDefault returns an addition to the consequence of such a loss, and "" for any other loss.
func (in input) describePendingDefault(c loss.Change) string {
	if !in.isCausedByPendingDefault(c) {
		return ""
	}
	return ", because the brokers get the Kafka's new default only later"
}
