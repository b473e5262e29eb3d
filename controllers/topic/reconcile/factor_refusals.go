package reconcile

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// Kafka answers INVALID_REPLICATION_FACTOR if too few brokers can take the replicas of a new topic or partition. This file
// decides whether that is temporary, as during a rolling restart, or has to be reported in the KafkaTopic's status.

// factorGracePeriod is how long Sluice retries a refused replication factor before reporting it. A broker that is stopping or
// starting accepts no replicas, so a rolling restart makes Kafka refuse every new topic that needs all brokers. See
// StripedReplicaPlacer in Kafka's sources: it omits brokers in controlled shutdown, and places nothing if all are fenced.
const factorGracePeriod = time.Minute

// factorRefusals records since when Kafka has refused replication factors although enough brokers
// are registered.
type factorRefusals struct {
	mu             sync.Mutex
	firstRefusedAt map[refusedFactor]time.Time
}

// refusedFactor identifies a refusal by topic name and resource generation.
type refusedFactor struct {
	name       string
	generation int64
}

// recordAndCheckGraceOver records a refusal, and reports whether it was first seen at least factorGracePeriod ago.
func (r *factorRefusals) recordAndCheckGraceOver(f refusedFactor, now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.firstRefusedAt, func(_ refusedFactor, since time.Time) bool { return now.Sub(since) >= 2*factorGracePeriod })
	since, known := r.firstRefusedAt[f]
	if !known {
		if r.firstRefusedAt == nil {
			r.firstRefusedAt = map[refusedFactor]time.Time{}
		}
		since = now
		r.firstRefusedAt[f] = now
	}
	return now.Sub(since) >= factorGracePeriod
}

// explainRefusal returns the problem to report if Kafka refused to create a topic or partitions. If Kafka refused the replication
// factor while some brokers are cordoned or being drained, the message names these brokers. A refused factor is always retried
// with a backoff, and is no fault: the same release may be adding the brokers, and Helm 4 fails a release with a stalled resource.
func (r *reconciliation) explainRefusal(ctx context.Context, w *workItem, err error) *topicplan.Problem {
	problem := kafkaProblem(err)
	if !errors.Is(err, kafka.ErrInvalidReplicationFactor) {
		return problem
	}
	if shortage := r.describeBrokerShortage(ctx); shortage != "" {
		problem.Message += ". " + shortage
	}
	w.requeue.retryAndUpdateConditions = true
	return problem
}

// isTemporaryReplicationFactorError reports whether err is a refused replication factor that should be retried before it is
// reported. That is the case if enough brokers are registered, or if the number of brokers is unknown.
func (r *reconciliation) isTemporaryReplicationFactorError(ctx context.Context, w *workItem, err error) bool {
	if !errors.Is(err, kafka.ErrInvalidReplicationFactor) || r.describeBrokerShortage(ctx) != "" || isReportedNotReady(w.topic) {
		return false // another error, a known shortage of brokers, or already reported
	}
	factor := w.desired.Replicas
	if w.observed != nil {
		for _, n := range w.observed.Replicas {
			factor = max(factor, n)
		}
	}
	if brokers, known := r.countRegisteredBrokers(ctx); known && int(factor) > brokers {
		return false
	}
	return !r.factorRefusals.recordAndCheckGraceOver(refusedFactor{w.name, w.topic.Generation}, r.now)
}

// countRegisteredBrokers counts the registered brokers, whether they run or not. It asks Kafka at most once per batch. known is
// false if the call fails, or if this Kafka lists only the running brokers.
func (r *reconciliation) countRegisteredBrokers(ctx context.Context) (n int, known bool) {
	if r.registration == nil {
		registration, err := r.kafka.DescribeCluster(ctx)
		if err != nil {
			ctrl.LoggerFrom(ctx).V(1).Info("Failed to count the brokers after a replication factor was refused", "error", err.Error())
		}
		r.registration = &observed.Registration{}
		if err == nil && !registration.OnlyRunning {
			r.registration = &registration
		}
	}
	return len(r.registration.Brokers), len(r.registration.Brokers) > 0
}

// describeBrokerShortage returns a message that lists the brokers that accept no new replicas, or "". The result is cached for the
// batch.
func (r *reconciliation) describeBrokerShortage(ctx context.Context) string {
	if r.brokerShortage == nil {
		message := ""
		if brokerStates, ok := r.readBrokerStates(ctx); ok {
			message = describeCordonedOrDrainingBrokers(brokerStates)
		}
		r.brokerShortage = &message
	}
	return *r.brokerShortage
}

// readBrokerStates returns the observed state of the brokers, which the cluster controller publishes in a ConfigMap (the "facts"
// of the cluster). It returns false if there is no such ConfigMap, as for an external cluster, or if it cannot be read.
func (r *reconciliation) readBrokerStates(ctx context.Context) (facts.Cluster, bool) {
	if r.cluster.Kafka == nil {
		return facts.Cluster{}, false
	}
	ctx, cancel := context.WithTimeout(ctx, connection.RequestTimeout)
	defer cancel()
	brokerStates, found, err := connection.PublishedFacts(ctx, r.config.Client, *r.cluster.Kafka)
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Failed to read which brokers accept no new replicas after a replication factor was refused", "kafka", r.cluster.Kafka.String())
	}
	return brokerStates, found
}

// describeCordonedOrDrainingBrokers returns a message that names the cordoned or draining brokers, or "" if there are none.
func describeCordonedOrDrainingBrokers(brokerStates facts.Cluster) string {
	var ids []int32
	for _, b := range brokerStates.Brokers {
		if b.Draining || b.Cordoned != nil && *b.Cordoned {
			ids = append(ids, b.ID)
		}
	}
	if len(ids) == 0 {
		return ""
	}
	slices.Sort(ids)
	return fmt.Sprintf("Some of the %d brokers accept no new replicas, because a scale-down is in progress or somebody cordoned them: %s. "+
		"Sluice tries again until enough brokers are available for the replication factor", len(brokerStates.Brokers), strings.Trim(fmt.Sprint(ids), "[]"))
}
