package effective

import (
	"cmp"
	"encoding/json"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Operator identifies the operator that applies KafkaTopics to a cluster.
type Operator int

// Operators of topics.
const (
	// Nobody means that no operator is known to manage the topics. A standalone topic operator, Strimzi's or Sluice's, still
	// might.
	Nobody Operator = iota
	// Sluice means that Sluice's topic controller manages the topics. Before it changes a config, it checks against the values
	// in Kafka whether that would delete records.
	Sluice
	// Strimzi means that Strimzi's Topic Operator manages the topics. It ignores Sluice's annotations, and resets every config
	// that spec.config lacks.
	Strimzi
)

// OperatorOf returns who manages the topics of a Kafka, which may be nil. Strimzi deploys its Topic Operator only for a cluster
// that it runs, and Sluice then leaves the topics to that operator, even if the Kafka is annotated for Sluice to manage them.
func OperatorOf(kafka *apiv1.Kafka, runByStrimzi bool) Operator {
	switch {
	case kafka == nil:
		return Nobody
	case runByStrimzi && kafka.Spec.EntityOperator != nil && kafka.Spec.EntityOperator.TopicOperator != nil:
		return Strimzi
	case kafka.TopicsHandedOver():
		return Sluice
	}
	return Nobody
}

// AssumedOperator is OperatorOf for callers that see only the Kafka, and not its pods. It assumes that Strimzi runs the
// cluster, unless the Kafka is annotated for Sluice to run it and its status reports none of Strimzi's pods.
func AssumedOperator(kafka *apiv1.Kafka) Operator {
	return OperatorOf(kafka, !kafka.HandedOver() || reportsStrimzi(kafka))
}

// Guarded reports whether Sluice alone writes to the topics of a Kafka, which may be nil. It is not enough that the spec no
// longer asks for Strimzi's Topic Operator. That operator keeps running until Strimzi has reconciled the new spec, so a Kafka
// that Strimzi runs must be neither paused nor behind its current generation.
func Guarded(kafka *apiv1.Kafka) bool {
	if AssumedOperator(kafka) != Sluice {
		return false
	}
	if kafka.HandedOver() {
		return !reportsStrimzi(kafka)
	}
	observed := kafka.Status.ObservedGeneration
	return !apiv1.Paused(kafka) && (observed == 0 || observed >= kafka.Generation)
}

// WatchedNamespace returns the namespace in which Strimzi's Topic Operator looks for the topics of a Kafka.
func WatchedNamespace(kafka *apiv1.Kafka) string {
	var spec struct {
		WatchedNamespace string `json:"watchedNamespace"`
	}
	if e := kafka.Spec.EntityOperator; e != nil && e.TopicOperator != nil {
		_ = json.Unmarshal(e.TopicOperator.Raw, &spec) // Strimzi's schema rejects another type
	}
	return cmp.Or(spec.WatchedNamespace, kafka.Namespace)
}

// IsTopicOf reports whether a KafkaTopic belongs to a Kafka: its label strimzi.io/cluster names the Kafka, and it is in the
// Kafka's namespace or in the namespace that Strimzi's Topic Operator watches.
func IsTopicOf(t *apiv1.KafkaTopic, kafka *apiv1.Kafka) bool {
	return t.Labels[apiv1.LabelCluster] == kafka.Name && (t.Namespace == kafka.Namespace || t.Namespace == WatchedNamespace(kafka))
}

// reportsStrimzi reports whether the cluster controller has found Strimzi's pods in a cluster that is annotated for Sluice.
func reportsStrimzi(kafka *apiv1.Kafka) bool {
	return slices.ContainsFunc(kafka.Status.Conditions, func(c apiv1.Condition) bool {
		return c.Reason == apiv1.ReasonStrimziPodSetExists || c.Reason == apiv1.ReasonStrimziPodsRemain || c.Reason == apiv1.ReasonStrimziEntityOperatorRuns
	})
}

// MayBeManaged reports whether any operator may apply a resource; false for nil. Sluice also ignores a KafkaTopic whose
// annotation strimzi.io/managed is a variant such as "False", but Strimzi requires exactly "false"
// (TopicOperatorUtil.isManaged). So only that exact text rules out both operators.
func MayBeManaged(t *apiv1.KafkaTopic) bool {
	return t != nil && t.Annotations[apiv1.AnnotationManaged] != "false"
}
