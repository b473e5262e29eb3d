package topic

import (
	"fmt"
	"strings"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
)

// strimziInterval is how often a Kafka with Strimzi's topic operator is checked for pod sets.
// Strimzi deploys that operator only once the brokers of its pod sets are ready, which takes
// longer.
const strimziInterval = 30 * time.Second

// Reasons of Events about who manages the topics of a Kafka.
const (
	reasonTopicsLeftToStrimzi      = "TopicsLeftToStrimzi"
	reasonTopicsInExternalClusters = "TopicsInExternalClusters"
	reasonTopicsReleased           = "TopicsReleased"
)

// wantsStrimzi reports whether Strimzi's Topic Operator manages the topics of a Kafka once Strimzi runs it.
func wantsStrimzi(k *apiv1.Kafka) bool { return effective.OperatorOf(k, true) == effective.Strimzi }

// action is what to do with the topics of a Kafka.
type action int

const (
	// forgetTopics of a Kafka that was deleted or is being deleted.
	forgetTopics action = iota
	// releaseTopics of a Kafka without the annotation.
	releaseTopics
	// returnTopics of a Kafka without the annotation to Strimzi's topic operator. Its finalizer has the same
	// name as Sluice's, which therefore stays: a resource that is deleted before that operator has started
	// would otherwise leave its topic in Kafka.
	returnTopics
	// leaveTopics to somebody else.
	leaveTopics
	// serveTopics of a Kafka.
	serveTopics
)

// decideAction decides what to do with the topics of a Kafka, nil if it does not exist, and says
// why somebody else manages them. external reports that an external cluster has its name and
// namespace, podSets are those from which Strimzi runs it.
func decideAction(k *apiv1.Kafka, external bool, podSets []string) (action, *connection.BlockedError) {
	switch operator := effective.OperatorOf(k, len(podSets) > 0); {
	case k == nil || k.DeletionTimestamp != nil:
		return forgetTopics, nil
	case operator == effective.Strimzi && !k.TopicsHandedOver():
		return returnTopics, nil
	case operator == effective.Nobody:
		return releaseTopics, nil
	case external:
		// It is not known which of the two the user means, and the external cluster was there first:
		// nothing changes for the topics of its other namespaces.
		return leaveTopics, &connection.BlockedError{Reason: reasonTopicsInExternalClusters, Message: fmt.Sprintf(
			"the chart's externalClusters has an entry named %s with the namespace %s, which is used for the topics of this Kafka. "+
				"Remove the namespace from the entry, or the annotation %s from this Kafka", k.Name, k.Namespace, apiv1.AnnotationSluiceTopics)}
	case operator == effective.Strimzi:
		return leaveTopics, &connection.BlockedError{Reason: reasonTopicsLeftToStrimzi, Message: fmt.Sprintf(
			"Strimzi runs this cluster from the StrimziPodSets %s, and its topic operator manages the topics, because spec.entityOperator.topicOperator is set: "+
				"remove it to have Sluice manage them", strings.Join(podSets, ", "))}
	}
	return serveTopics, nil
}
