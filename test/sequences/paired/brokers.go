package paired

import (
	"context"
	"fmt"
	"testing/synctest"

	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/kafka"
)

// brokers are the Kafka cluster. They run while the Kafka and its pool exist, and their disks keep the topics in between.
type brokers struct {
	*fake.Admin
	areUp bool
	// defaultMinutes is the default retention that the brokers have.
	defaultMinutes string
}

var errUnreachable = fmt.Errorf("%w: no broker answers", kafka.ErrUnreachable)

// observedKafka calls afterWrite after each write that can delete records.
type observedKafka struct {
	*fake.Admin
	afterWrite func()
}

// AlterTopicConfigs implements connection.Admin.
func (k observedKafka) AlterTopicConfigs(ctx context.Context, changes []kafka.TopicConfigChange) (map[string]error, error) {
	defer k.afterWrite()
	return k.Admin.AlterTopicConfigs(ctx, changes)
}

// DeleteTopics implements connection.Admin.
func (k observedKafka) DeleteTopics(ctx context.Context, topics []kafka.TopicDeletion) (map[string]error, error) {
	defer k.afterWrite()
	return k.Admin.DeleteTopics(ctx, topics)
}

// stopBrokers follows the deletion of the Kafka or the pool.
func (w *world) stopBrokers() {
	w.brokers.areUp = false
	w.updateFaults()
	if w.strimzi != nil {
		w.startStrimzi() // it comes back with the brokers, without its memory
	}
	if w.story.DeleteClaim {
		for name := range w.brokers.Topics() {
			w.brokers.RemoveTopic(name)
		}
		w.observe(byLostDisks)
	}
}

func (w *world) defaultIsPending() bool {
	k, exists := w.get(theKafka).(*apiv1.Kafka)
	return exists && configOf(k.Spec.Kafka.Config, defaultRetention) != w.brokers.defaultMinutes
}

// reconcileCluster does the work of the operator that runs the brokers, as far as the circumstances let it.
func (w *world) reconcileCluster() {
	k, hasKafka := w.get(theKafka).(*apiv1.Kafka)
	pool, hasPool := w.get(thePool).(*apiv1.KafkaNodePool)
	if !hasKafka || !hasPool || w.now.Defaults == Unobserved {
		return
	}
	if w.now.Defaults == Rolling {
		if w.story.RunBySluice && w.defaultIsPending() { // Strimzi writes no status until the restarts are over
			w.report(k, pool, apiv1.Condition{Type: apiv1.ConditionReady, Status: "False", Reason: apiv1.ReasonRollingUpdate})
		}
		return
	}
	wereUp := w.brokers.areUp
	if w.defaultIsPending() {
		w.brokers.defaultMinutes = configOf(k.Spec.Kafka.Config, defaultRetention)
		w.brokers.SetBrokerOption(defaultRetention, w.brokers.defaultMinutes)
		w.trace("the brokers get %s=%s", defaultRetention, w.brokers.defaultMinutes)
	}
	w.brokers.areUp = true
	w.updateFaults()
	if wereUp {
		w.observe(byDefault)
	} else {
		w.observe(byNewKafka)
	}
	w.protections.noteDefaultsArrived()
	w.report(k, pool, apiv1.Condition{Type: apiv1.ConditionReady, Status: "True"})
	if !wereUp {
		w.letOperatorsWork(recoveryTime)
	}
}

func (w *world) report(k *apiv1.Kafka, pool *apiv1.KafkaNodePool, ready apiv1.Condition) {
	oldKafka, oldPool := k.DeepCopy(), pool.DeepCopy()
	k.Status = apiv1.KafkaStatus{
		ObservedGeneration: k.Generation, Conditions: []apiv1.Condition{ready},
		Listeners:      []apiv1.ListenerStatus{{Name: "plain", BootstrapServers: kafkaService}},
		KafkaNodePools: []apiv1.UsedNodePool{{Name: pool.Name}},
	}
	pool.Status = apiv1.KafkaNodePoolStatus{ObservedGeneration: pool.Generation, NodeIDs: []int64{0, 1, 2}, Replicas: 3, Roles: pool.Spec.Roles}
	if oldKafka.Status.ObservedGeneration != k.Generation || oldKafka.Status.Conditions[0] != ready {
		w.must(w.sluice.API.Status().Patch(w.Context(), k, client.MergeFrom(oldKafka)))
	}
	if oldPool.Status.ObservedGeneration != pool.Generation {
		w.must(w.sluice.API.Status().Patch(w.Context(), pool, client.MergeFrom(oldPool)))
	}
	synctest.Wait()
}
