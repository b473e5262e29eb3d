package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/topic/loss"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// Some config changes make Kafka delete records, such as a shorter retention.ms. This file holds such changes back if the topic
// is protected, which a KafkaTopic requests with the annotation sluice.dev/deletion-policy: protect. For any other topic, the
// changes are applied and reported in an Event. Several KafkaTopics can name the same topic, and any of them can protect it. A
// workItem holds the state of one KafkaTopic in the current batch, and its field protectedBy is the KafkaTopic that protects its
// topic, or nil.

// Reasons of the Events that are recorded whenever Sluice deletes records.
const (
	reasonRecordsDeleted = "ConfigDeletesRecords"
	reasonTopicDeleted   = "TopicDeleted"
)

// checkedWrite is a request to change the configs of one topic that has passed checkWriteForRecordLoss. alterConfigs accepts only
// such requests.
type checkedWrite struct {
	item *workItem
	ops  []topicplan.ConfigOp
	// losses are the changes among ops that can delete records. There are none if the topic is protected.
	losses []loss.Change
}

// checkWriteForRecordLoss finds the config changes in ops that can delete records, by comparing them with the topic's current
// values. Normally these changes stay in write, and are listed in write.losses. If the topic is protected, they are left out of
// write and returned in heldBack.
func (r *reconciliation) checkWriteForRecordLoss(ctx context.Context, w *workItem,
	ops []topicplan.ConfigOp) (write checkedWrite, heldBack []loss.Change) {
	write = checkedWrite{item: w, ops: ops}
	ops = slices.DeleteFunc(slices.Clone(ops), func(op topicplan.ConfigOp) bool { return !slices.Contains(loss.CleanupConfigNames, op.Name) })
	if len(ops) == 0 {
		return write, nil
	}
	// DefaultsByBrokerGroup is a slice of functions that look up the default of a config, one function for each set of brokers
	// with identical defaults. Start with a single function, which knows only the defaults that no broker config can change.
	currentValues, defaults := w.cleanupConfigs(), effective.DefaultsByBrokerGroup{effective.DefaultWithoutBrokerConfigs}
	// The brokers' defaults have to be read in two cases. If a config is removed, the topic's description does not show the
	// default that will replace it. If a protected topic inherits a config, the description shows only the default of the
	// broker that answered, and other brokers may differ.
	if slices.ContainsFunc(ops, func(op topicplan.ConfigOp) bool {
		return op.Delete || w.protectedBy != nil && !currentValues[op.Name].Own
	}) {
		defaults = r.brokerDefaults(ctx)
	}
	if w.protectedBy == nil {
		write.losses = loss.ChangesCausedBy(w.name, currentValues, ops, defaults)
		return write, nil
	}
	if slices.ContainsFunc(ops, func(op topicplan.ConfigOp) bool { return op.Delete }) && r.whyDefaultsMayChange(ctx) != "" {
		// The topic would follow the brokers to their next defaults, which count as one more group of brokers, with unknown values.
		defaults = append(slices.Clone(defaults), effective.DefaultWithoutBrokerConfigs)
		w.requeue.delay = pendingDefaultsInterval
	}
	write.ops, heldBack = loss.HoldBack(w.name, currentValues, write.ops, defaults)
	return write, heldBack
}

// pendingDefaultsInterval is how often a change that waits for the Kafka to become ready is tried again.
const pendingDefaultsInterval = 10 * time.Second

// cleanupConfigs returns the topic's current values of the configs that decide which records Kafka deletes, including the changes
// that this batch has already made. Own marks a value that is set on the topic instead of being inherited.
func (w *workItem) cleanupConfigs() observed.TopicConfigs {
	configs := make(observed.TopicConfigs, len(loss.CleanupConfigNames))
	for _, name := range loss.CleanupConfigNames {
		if e, shown := w.configEntries[name]; shown && !e.Sensitive {
			configs[name] = observed.TopicConfig{Value: e.Value, Own: e.Dynamic}
		}
	}
	for _, op := range w.appliedOps {
		if configs[op.Name] = (observed.TopicConfig{Value: op.Value, Own: true}); op.Delete {
			delete(configs, op.Name)
		}
	}
	return configs
}

// brokerDefaults returns the config values that topics inherit from the brokers. It reads them at most once per batch. A
// default that the brokers do not show stays unknown.
func (r *reconciliation) brokerDefaults(ctx context.Context) effective.DefaultsByBrokerGroup {
	if r.inheritedDefaults != nil {
		return r.inheritedDefaults
	}
	r.inheritedDefaults = effective.DefaultsByBrokerGroup{effective.DefaultWithoutBrokerConfigs}
	if reader, ok := r.kafka.(loss.DefaultsReader); ok {
		r.inheritedDefaults, r.defaultsErr = loss.ReadDefaults(ctx, reader, effective.DefaultWithoutBrokerConfigs)
		r.heartbeat.Beat()
	}
	return r.inheritedDefaults
}

// alterConfigs is the only place that changes the configs of a topic.
func (r *reconciliation) alterConfigs(ctx context.Context, writes []checkedWrite) (map[string]error, error) {
	changes := make([]kafka.TopicConfigChange, len(writes))
	for i, write := range writes {
		changes[i] = configChange(write.item, write.ops)
	}
	answers, err := r.kafka.AlterTopicConfigs(ctx, changes)
	for _, write := range writes {
		w, answer := write.item, cmp.Or(err, answers[write.item.name])
		if answer == nil {
			w.appliedOps = append(w.appliedOps, write.ops...)
		}
		for _, c := range write.losses {
			r.reportDataLossUnlessRefused(w, reasonRecordsDeleted, answer, fmt.Sprintf("%s of the topic %s %s: %s", c.Config, w.name, c.Transition(), c.Consequence()))
		}
	}
	return answers, err
}

// reportDataLossUnlessRefused records an Event that a request has deleted records. answer is the request's error, or nil. If
// Kafka refused the request, nothing is recorded. After any other error, such as a timeout, the Event is recorded: the request
// may have been applied, and a later batch would then find nothing to report.
func (r *reconciliation) reportDataLossUnlessRefused(w *workItem, reason string, answer error, message string) {
	_, answered := errors.AsType[*kafka.Error](answer)
	switch {
	case answer == nil:
	case answered && !kafka.IsRetriable(answer), errors.Is(answer, kafka.ErrUnknownTopic), errors.Is(answer, kafka.ErrUnknownTopicID),
		errors.Is(answer, kafka.ErrUnsupportedVersion):
		return
	default:
		message += ". Kafka has not confirmed this yet"
	}
	r.config.Recorder.Eventf(w.topic, nil, corev1.EventTypeWarning, reason, "Reconcile", "%s", message)
}

// reportHeldBack says in the status which changes are not applied, and how the user can proceed. A message reads, for example,
// "... the value in Kafka drops from 7 days to 1 day, and Kafka will delete older records. To keep the records, ...".
func (r *reconciliation) reportHeldBack(w *workItem, reason string, heldBack []loss.Change) {
	protector := ""
	if protectedBy := w.protectedBy; protectedBy != nil && protectedBy.UID != w.topic.UID {
		protector = fmt.Sprintf(" from KafkaTopic %s/%s", protectedBy.Namespace, protectedBy.Name)
	}
	policyAdvice := ""
	if r.config.HasPolicies {
		policyAdvice = `. If a topic policy forbids your choice, first have the topic added to the policy's "except" list`
	}
	changes := map[string]loss.Change{}
	for _, c := range slices.Backward(heldBack) {
		changes[c.Config] = c
	}
	for _, config := range slices.Sorted(maps.Keys(changes)) {
		c, howToKeep, defaultsError := changes[config], "use the value that the topic has in Kafka", ""
		if c.From.Known {
			howToKeep = fmt.Sprintf("set %s: %q", config, c.From.Text)
		}
		if !c.To.Known && c.To.Source == effective.Inherited && r.defaultsErr != nil {
			defaultsError = fmt.Sprintf(" The default could not be read (%s).", observed.Reason(r.defaultsErr))
		}
		if c.To.Source == effective.Inherited && r.pendingKafka != nil && *r.pendingKafka != "" {
			defaultsError += fmt.Sprintf(" The default may still change, because %s, so Sluice checks again.", *r.pendingKafka)
		}
		w.faults.config = append(w.faults.config, topicplan.Problem{Reason: reason, Message: fmt.Sprintf(
			"spec.config[%s]: the topic is protected, so this change is held back: the value in Kafka %s, and %s.%s To keep the records, %s. "+
				"To delete them, remove the annotation %s%s, or change the config in Kafka%s",
			config, c.Transition(), c.Consequence(), defaultsError, howToKeep, apiv1.AnnotationDeletionPolicy, protector, policyAdvice)})
	}
}
