package topicplan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/conditions"
)

// StatusInput is what is known about a topic when the status of its KafkaTopic ("resource") is written. Fields that were not
// observed this time are kept from the old status.
type StatusInput struct {
	// Name and ID identify the topic that the resource manages. They are empty if it is not known to manage a topic.
	Name, ID string
	// Known reports whether the topic was observed. Partitions, Replicas and Change are valid only if Known is set.
	Known      bool
	Partitions int64
	Replicas   int64
	// Change is the current replication factor change.
	Change *apiv1.ReplicasChange
	// PersistentWarnings are the warnings that are carried over from status to status, such as the warning that the topic was recreated.
	PersistentWarnings []Problem
	// Waiting reports that the problems may end by themselves, for example when Kafka has started.
	Waiting bool
}

// ReconciledStatus returns the status of a resource that was reconciled, whether or not it is ready. Ready is True if there are no
// problems. Otherwise it is False, with the reason of the first problem.
func ReconciledStatus(t *apiv1.KafkaTopic, in StatusInput, problems, warnings []Problem, now time.Time) apiv1.KafkaTopicStatus {
	return statusOf(t, in, readyCondition(problems), warnings, now)
}

// TakeoverStatus returns the status of a resource that has just adopted an existing topic, and has yet to change it.
// observedGeneration is not updated until the changes have been attempted.
func TakeoverStatus(t *apiv1.KafkaTopic, in StatusInput, warnings []Problem, now time.Time) apiv1.KafkaTopicStatus {
	next := statusOf(t, in, apiv1.Condition{
		Type: apiv1.ConditionReady, Status: "Unknown", Reason: apiv1.ReasonTakingOver,
		Message: "this resource has taken over the existing topic, and its changes are being applied",
	}, warnings, now)
	next.ObservedGeneration = t.Status.ObservedGeneration
	return next
}

func statusOf(t *apiv1.KafkaTopic, in StatusInput, mainCondition apiv1.Condition, warnings []Problem, now time.Time) apiv1.KafkaTopicStatus {
	next := statusWithoutConditions(t)
	if in.Name != "" {
		next.TopicName, next.TopicID = in.Name, in.ID
	}
	if in.Known {
		next.Partitions, next.Replicas, next.ReplicasChange = in.Partitions, in.Replicas, in.Change
	}
	// Sort the warnings, so that a different order does not cause a status write.
	warnings = slices.Clone(warnings)
	slices.SortFunc(warnings, func(a, b Problem) int { return strings.Compare(a.Message, b.Message) })
	next.Conditions = conditionsOf(t, mainCondition, in.Waiting, append(warnings, in.PersistentWarnings...), now)
	return next
}

// StatusWithReplicasChange returns the current status with only status.replicasChange replaced. It is used when a reconciliation will be
// retried, and the conditions are to stay as they are.
func StatusWithReplicasChange(t *apiv1.KafkaTopic, change *apiv1.ReplicasChange) apiv1.KafkaTopicStatus {
	next := *t.Status.DeepCopy()
	next.ReplicasChange = change
	return next
}

// RefusedStatus is the status of a resource that was refused before its topic was checked. If another resource manages the
// topic, status.topicName is cleared, so that spec.topicName can be changed.
func RefusedStatus(t *apiv1.KafkaTopic, p Problem, now time.Time) apiv1.KafkaTopicStatus {
	next := statusWithoutConditions(t)
	notices := PersistentWarnings(t, now)
	if p.Reason == apiv1.ReasonResourceConflict {
		clearTopicFields(&next)
		notices = nil
	}
	next.Conditions = conditionsOf(t, readyCondition([]Problem{p}), false, notices, now)
	return next
}

// WaitingStatus is the status of a resource whose Kafka is missing or unreachable. The resource is not ready, but is not marked
// as failed, because the Kafka may simply be created after its topics.
func WaitingStatus(t *apiv1.KafkaTopic, p Problem, now time.Time) apiv1.KafkaTopicStatus {
	return ReconciledStatus(t, StatusInput{PersistentWarnings: PersistentWarnings(t, now), Waiting: true}, []Problem{p}, nil, now)
}

// WithRefusal returns the next conditions of a resource, with the warning NewConnectionsFail if message is set, and otherwise
// without it. Paused and unmanaged resources need no connection, and get no warning.
func WithRefusal(t *apiv1.KafkaTopic, next []apiv1.Condition, message string, now time.Time) []apiv1.Condition {
	if slices.ContainsFunc(next, IsRefusal) {
		next = slices.DeleteFunc(slices.Clone(next), IsRefusal)
	}
	if message == "" || len(next) == 0 || next[0].Type != apiv1.ConditionReady {
		return next
	}
	warning := []apiv1.Condition{conditions.True(apiv1.ConditionWarning, apiv1.ReasonNewConnectionsFail, message)}
	return slices.Concat(next, conditions.SetTransitionTimes(t.Status.Conditions, warning, conditions.ByReason, now))
}

// IsRefusal reports whether a condition is the warning of WithRefusal.
func IsRefusal(c apiv1.Condition) bool { return c.Reason == apiv1.ReasonNewConnectionsFail }

// UnmanagedStatus returns the status of an unmanaged resource. It keeps the topic's name and ID, so that the topic can be
// deleted if the resource is managed again. Both are cleared if the resource now names another topic.
func UnmanagedStatus(t *apiv1.KafkaTopic, now time.Time) apiv1.KafkaTopicStatus {
	next := statusWithoutConditions(t)
	clearTopicFields(&next)
	if t.Status.TopicName == t.EffectiveName() {
		next.TopicName, next.TopicID = t.Status.TopicName, t.Status.TopicID
	}
	next.Conditions = conditionsOf(t, leftAloneCondition(apiv1.ConditionUnmanaged, apiv1.AnnotationManaged, "false"), false, PersistentWarnings(t, now), now)
	return next
}

// PausedStatus returns the status of a paused resource. It keeps the topic name, so that no other resource takes over the
// topic, and the topic ID, which is needed for deletion. Both are cleared if the resource came from another Kafka cluster.
func PausedStatus(t *apiv1.KafkaTopic, fromOtherCluster bool, now time.Time) apiv1.KafkaTopicStatus {
	next := statusWithoutConditions(t)
	if fromOtherCluster {
		clearTopicFields(&next)
	}
	next.Conditions = conditionsOf(t, leftAloneCondition(apiv1.ConditionReconciliationPaused, apiv1.AnnotationPauseReconciliation, "true"), false, PersistentWarnings(t, now), now)
	return next
}

// leftAloneCondition is Strimzi's condition for a topic that is not changed because of an annotation. Unlike Strimzi, Sluice sets a
// reason, so that kubectl get has something to show without a Ready condition.
func leftAloneCondition(condition, annotation, value string) apiv1.Condition {
	return conditions.True(condition, condition, fmt.Sprintf(
		"changes are not applied to the topic while the annotation %s is %q", annotation, value))
}

// KeptFields says which of Sluice's additional status fields the API server keeps. It prunes the fields that the installed CRD
// lacks, so a field that is not known to be kept is neither written nor compared.
type KeptFields struct {
	Partitions bool
	Replicas   bool
}

// SameStatus reports whether two statuses are equal, ignoring transition times and the fields that the API server prunes.
func SameStatus(a, b apiv1.KafkaTopicStatus, kept KeptFields) bool {
	if a.ObservedGeneration != b.ObservedGeneration || a.TopicName != b.TopicName || a.TopicID != b.TopicID ||
		kept.Partitions && a.Partitions != b.Partitions || kept.Replicas && a.Replicas != b.Replicas ||
		!sameChange(a.ReplicasChange, b.ReplicasChange) || len(a.Conditions) != len(b.Conditions) {
		return false
	}
	for i := range a.Conditions {
		x, y := a.Conditions[i], b.Conditions[i]
		x.LastTransitionTime, y.LastTransitionTime = "", ""
		if x != y {
			return false
		}
	}
	return true
}

func sameChange(a, b *apiv1.ReplicasChange) bool {
	if a == nil || b == nil {
		return a == b
	}
	return *a == *b
}

// statusWithoutConditions returns a copy of the status for the current generation, without conditions. It keeps the other
// fields, because another part of the operator may own them.
func statusWithoutConditions(t *apiv1.KafkaTopic) apiv1.KafkaTopicStatus {
	next := t.Status
	next.ObservedGeneration, next.Conditions, next.ReplicasChange = t.Generation, nil, t.Status.ReplicasChange.DeepCopy()
	return next
}

func clearTopicFields(s *apiv1.KafkaTopicStatus) {
	s.TopicName, s.TopicID, s.Partitions, s.Replicas, s.ReplicasChange = "", "", 0, 0, nil
}

func readyCondition(problems []Problem) apiv1.Condition {
	if len(problems) == 0 {
		return conditions.True(apiv1.ConditionReady, "", "")
	}
	messages := make([]string, len(problems))
	for i, p := range problems {
		messages[i] = p.Message
	}
	return conditions.ReadyFalse(problems[0].Reason, strings.Join(messages, "; "))
}

// isFault reports whether mainCondition (Ready, Unmanaged or ReconciliationPaused) shows a fault, which is a problem that will
// not resolve itself. A problem that may be temporary (waiting) is normally no fault. But if the old status reported the same
// message as a fault, it stays one, so that the status does not flap during retries.
func isFault(t *apiv1.KafkaTopic, mainCondition apiv1.Condition, waiting bool) bool {
	old := t.Status.Conditions
	return mainCondition.Status == "False" && (!waiting || conditions.HasFault(old) && old[0].Message == mainCondition.Message)
}

// conditionsOf returns the main condition of a resource, its warnings and, for a fault, the conditions NotReady and Stalled, by
// which Argo CD and Flux recognize a failure.
func conditionsOf(t *apiv1.KafkaTopic, mainCondition apiv1.Condition, waiting bool, warnings []Problem, now time.Time) []apiv1.Condition {
	fault := isFault(t, mainCondition, waiting)
	if old := t.Status.Conditions; !fault && len(old) == 1 && len(warnings) == 0 && old[0].LastTransitionTime != "" {
		if mainCondition.LastTransitionTime = old[0].LastTransitionTime; mainCondition == old[0] {
			return slices.Clip(old) // the common case, which needs no allocation
		}
	}
	list := []apiv1.Condition{mainCondition}
	for _, w := range warnings {
		list = append(list, conditions.True(apiv1.ConditionWarning, w.Reason, w.Message))
	}
	if fault {
		list = conditions.WithNotReadyAndStalled(list)
	}
	return conditions.SetTransitionTimes(t.Status.Conditions, list, conditions.ByMessage, now)
}

// ReadyAtCurrentGeneration reports whether the status says Ready for the present generation.
func ReadyAtCurrentGeneration(t *apiv1.KafkaTopic) bool {
	return t.Status.ObservedGeneration == t.Generation && conditions.Ready(t.Status.Conditions)
}

// HasTopicStatus reports whether an operator has written a status that describes the resource's topic. The status KafkaNotFound on a
// new resource does not count, because it says nothing about the topic. If the Kafka is created later but no operator manages its
// topics, nobody replaces that status.
func HasTopicStatus(t *apiv1.KafkaTopic) bool {
	return len(t.Status.Conditions) > 0 && (t.Status.TopicName != "" || t.Status.Conditions[0].Reason != apiv1.ReasonKafkaNotFound)
}

// AllConfigsApplied reports whether the status says that Kafka has every config of the present generation.
func AllConfigsApplied(t *apiv1.KafkaTopic) bool {
	return ReadyAtCurrentGeneration(t) && !isRestoredStatus(t) && !hasWarningWithReason(t, apiv1.ReasonInvalidConfig)
}

// isRestoredStatus reports whether the status was restored from a backup, which shows in a first condition that is older than
// the resource. A restored resource begins at generation 1 again, so its status may be about another spec.
func isRestoredStatus(t *apiv1.KafkaTopic) bool {
	if len(t.Status.Conditions) == 0 {
		return false
	}
	since, err := time.Parse(time.RFC3339, t.Status.Conditions[0].LastTransitionTime)
	return err == nil && since.Before(t.CreationTimestamp.Time)
}
