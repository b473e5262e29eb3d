package effective

import (
	"cmp"
	"encoding/json"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// This file determines which operator applies the KafkaTopics of a cluster: Strimzi's Topic Operator or Sluice. The two treat
// topic configs differently. With an annotation on the Kafka, a user can hand over to Sluice either only the topics, or the
// whole cluster including its topics.

// Operator identifies the operator that applies KafkaTopics to a cluster.
type Operator int

// Operators of topics.
const (
	// NoKnownOperator means that no operator is known to manage the topics. A standalone topic operator, Strimzi's or Sluice's, still
	// might.
	NoKnownOperator Operator = iota
	// Sluice means that Sluice's topic controller manages the topics. Before it changes a config, it checks against the values
	// in Kafka whether that would delete records.
	Sluice
	// Strimzi means that Strimzi's Topic Operator manages the topics. It ignores Sluice's annotations, and resets every config
	// that spec.config lacks.
	Strimzi
)

// OperatorOf returns the operator that manages the topics of a Kafka, which may be nil. Strimzi deploys its Topic Operator only
// for a cluster that Strimzi runs. If that Topic Operator is deployed, Sluice leaves the topics alone, even if they have been
// handed over to Sluice.
func OperatorOf(kafka *apiv1.Kafka, runByStrimzi bool) Operator {
	switch {
	case kafka == nil:
		return NoKnownOperator
	case runByStrimzi && kafka.Spec.EntityOperator != nil && kafka.Spec.EntityOperator.TopicOperator != nil:
		return Strimzi
	case kafka.TopicsHandedOver():
		return Sluice
	}
	return NoKnownOperator
}

// AssumedOperator is OperatorOf for callers that see only the Kafka resource, and not its pods. It assumes that Strimzi runs
// the cluster until the Kafka has been handed over to Sluice and its status reports none of Strimzi's pods.
func AssumedOperator(kafka *apiv1.Kafka) Operator {
	return OperatorOf(kafka, !kafka.HandedOver() || statusReportsStrimziPods(kafka))
}

// SluiceIsOnlyTopicOperator reports whether Sluice is the only operator that writes to the topics of a Kafka, which may be nil.
//
// Removing Strimzi's Topic Operator from the spec is not enough, because the Topic Operator keeps running until Strimzi has
// reconciled the new spec. So if Strimzi runs the cluster, SluiceIsOnlyTopicOperator is false while the reconciliation is paused, and while
// status.observedGeneration is behind the Kafka's generation.
func SluiceIsOnlyTopicOperator(kafka *apiv1.Kafka) bool {
	if AssumedOperator(kafka) != Sluice {
		return false
	}
	if kafka.HandedOver() {
		return !statusReportsStrimziPods(kafka)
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
		// Decoding can fail only if watchedNamespace is not a string, which Strimzi's CRD does not allow.
		_ = json.Unmarshal(e.TopicOperator.Raw, &spec)
	}
	return cmp.Or(spec.WatchedNamespace, kafka.Namespace)
}

// IsTopicOf reports whether a KafkaTopic is beside a Kafka: its label strimzi.io/cluster names the Kafka, and it is in the
// Kafka's namespace or in the namespace that Strimzi's Topic Operator watches. Guards use ExternalClusters.IsTopicOf, which also
// knows the KafkaTopics that reach the Kafka from elsewhere.
func IsTopicOf(t *apiv1.KafkaTopic, kafka *apiv1.Kafka) bool {
	return t.Labels[apiv1.LabelCluster] == kafka.Name && (t.Namespace == kafka.Namespace || t.Namespace == WatchedNamespace(kafka))
}

// statusReportsStrimziPods reports whether Sluice has found Strimzi's pods in a cluster that has been handed over to Sluice.
func statusReportsStrimziPods(kafka *apiv1.Kafka) bool {
	return slices.ContainsFunc(kafka.Status.Conditions, func(c apiv1.Condition) bool {
		return c.Reason == apiv1.ReasonStrimziPodSetExists || c.Reason == apiv1.ReasonStrimziPodsRemain || c.Reason == apiv1.ReasonStrimziEntityOperatorRuns
	})
}

// IsManageableByAnyOperator reports whether Sluice or Strimzi may apply a KafkaTopic. It is false for nil, and if the annotation
// strimzi.io/managed is exactly "false". Sluice also honors other spellings, such as "False", but Strimzi does not
// (TopicOperatorUtil.isManaged), and would still apply the resource.
func IsManageableByAnyOperator(t *apiv1.KafkaTopic) bool {
	return t != nil && t.Annotations[apiv1.AnnotationManaged] != "false"
}
