package strimzi

import (
	"context"
	"fmt"
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// failureError is a fault of the cluster that ends a reconciliation, and that Strimzi reports in the status. Other errors are the
// simulator's own, and are only logged.
type failureError struct {
	// exception is the name of the Java class, which Strimzi uses as the reason of the condition.
	exception string
	message   string
}

func (e *failureError) Error() string { return e.exception + ": " + e.message }

// supportedVersions are the minor versions of Kafka that Strimzi 1.2 runs.
var supportedVersions = []string{"4.2.", "4.3."}

// checkVersion fails before anything has changed, so the pools keep their status, and no broker is cordoned, added or removed.
func (r *reconciliation) checkVersion(context.Context) error {
	version := r.kafka.Spec.Kafka.Version
	if version == "" || slices.ContainsFunc(supportedVersions, func(minor string) bool { return strings.HasPrefix(version, minor) }) {
		return nil
	}
	return &failureError{"UnsupportedKafkaVersionException", "Kafka " + version + " is not supported"}
}

// awaitBrokers fails at once for a broker that is down. Strimzi first waits for its operation timeout (KafkaRoller).
func (r *reconciliation) awaitBrokers(context.Context) error {
	for _, id := range r.brokerIDs() {
		if r.down[id] {
			return &failureError{"FatalProblem", fmt.Sprintf("the pod of broker %d does not become ready", id)}
		}
	}
	return nil
}

// failedStatus has no listeners, because Strimzi builds each status from nothing, and adds the listeners after all brokers are
// ready. It copies only the cluster ID and the versions from the previous status (KafkaAssemblyOperator.createOrUpdate).
func (r *reconciliation) failedStatus(failure *failureError) apiv1.KafkaStatus {
	return apiv1.KafkaStatus{
		ObservedGeneration: r.kafka.Generation, ClusterID: r.kafka.Status.ClusterID, KafkaVersion: r.kafka.Status.KafkaVersion,
		KafkaNodePools: r.reportedPools,
		Conditions:     []apiv1.Condition{{Type: "NotReady", Status: "True", Reason: failure.exception, Message: failure.message}},
	}
}

// pausedStatus loses even the versions, and keeps the generation from before the pause (KafkaAssemblyOperator.createStatus).
func (r *reconciliation) pausedStatus() apiv1.KafkaStatus {
	return apiv1.KafkaStatus{
		ObservedGeneration: r.kafka.Status.ObservedGeneration, ClusterID: r.kafka.Status.ClusterID,
		Conditions: []apiv1.Condition{{Type: apiv1.ConditionReconciliationPaused, Status: "True"}},
	}
}

// StopBroker stops a broker, as if its pod could not start. Every reconciliation fails until StartBroker is called.
func (s *Imitation) StopBroker(ctx context.Context, id int32) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.down[id] = true
	return s.brokers.StopNode(ctx, id)
}

// StartBroker starts a broker that StopBroker has stopped, and returns when the broker is ready.
func (s *Imitation) StartBroker(ctx context.Context, id int32) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.down, id)
	return s.brokers.StartNode(ctx, id)
}
