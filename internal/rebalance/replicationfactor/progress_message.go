package replicationfactor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// PollReplicas returns the progress of changes of replication factors. changeIDs maps each topic to the ID that ChangeReplicas
// returned in Started.Session. All topics are read from Kafka together. The result has an entry for every topic. The error is
// set only if the call failed for all topics.
func (e *Engine) PollReplicas(ctx context.Context, changeIDs map[string]string) (map[string]Progress, error) {
	topics, err := e.kafka.TopicPartitions(ctx, slices.Sorted(maps.Keys(changeIDs)))
	if err != nil {
		return nil, fmt.Errorf("follow changes of replication factors: %w", err)
	}
	out := make(map[string]Progress, len(changeIDs))
	for name, encodedID := range changeIDs {
		id, backend, isValid := parseChangeID(encodedID)
		observation, exists := topics[name]
		switch {
		// The ID names the backend that started the change: Sluice itself or Cruise Control. The ID is rejected if the Engine
		// has selected the other backend. If the Engine has not selected a backend yet, the call returns its argument, so
		// every valid ID is accepted.
		case !isValid || backend != e.selectedBackendOr(backend):
			out[name] = Progress{State: Unknown,
				Message: fmt.Sprintf("the change with the ID %q was not started by the %s engine", encodedID, e.selectedBackendOr(apiv1.EngineBuiltin))}
		case !exists:
			out[name] = Progress{State: Unknown, Message: ErrNoTopic.Error()}
		case !observation.Known():
			// A change that cannot be observed must not count as ended.
			out[name] = Progress{State: Running, Message: fmt.Sprintf("its progress could not be read: %v", observation.Err())}
		default:
			topic, _ := observation.Get()
			out[name] = e.topicProgress(name, id, topic)
		}
	}
	return out, nil
}

// topicProgress returns the progress of one change. It is based on what Kafka reports for the topic, and on the request that
// ChangeReplicas has recorded in memory, if that still exists.
func (e *Engine) topicProgress(name string, id changeID, topic observed.Topic) Progress {
	if topic.ID != id.topicID {
		return Progress{State: Unknown, Message: "the topic was deleted and created again"}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	request := e.requests.lookUp(name, id, e.opts.Clock.Now())
	counts := id.countPartitions(topic)
	message := fmt.Sprintf("%d of %d partitions have %d replicas (%d %%)",
		counts.done, counts.total, id.factor, 100*counts.done/max(counts.total, 1))
	switch {
	case id.isFactorReached(name, topic):
		if request != nil {
			request.end("", e.opts.Clock.Now())
		}
		return Progress{State: Done, Message: message}
	case counts.reassigning > 0:
		message += fmt.Sprintf(", %d in flight", counts.reassigning)
		if ids := slices.Sorted(maps.Keys(counts.outOfISR)); len(ids) > 0 {
			message += " until the replicas on " + words.Brokers(ids, maxListedIDs) + " are in sync"
		}
		if why := e.whyWaiting(name, request); why != "" {
			message += "; " + why
		}
		return Progress{State: Running, Message: message}
	case counts.done == counts.total:
		return Progress{State: Waiting, Message: message + ", but " + goal.CheckReplicationFactor(topic.Partitions, name, id.factor).Why}
	case request == nil:
		return Progress{State: Unknown, Message: message + ", and no reassignment is in flight"}
	case request.endReason != "":
		return Progress{State: Unknown, Message: message + "; " + request.endReason}
	case !request.endedAt.IsZero():
		return Progress{State: Running, Message: message + "; the other partitions may be changed already, but the brokers' metadata does not show that yet"}
	}
	return Progress{State: Waiting, Message: message + "; " + cmp.Or(e.whyWaiting(name, request), "the others wait for their turn")}
}

// isFactorReached reports whether a topic, as just read from Kafka, has the requested replication factor. This is the only way in
// which a change counts as successful.
func (id changeID) isFactorReached(name string, topic observed.Topic) bool {
	return goal.CheckReplicationFactor(topic.Partitions, name, id.factor).Answer == goal.Met
}

// whyWaiting says why the change of a topic is waiting, or returns "" if no reason is known. The caller holds e.mu.
func (e *Engine) whyWaiting(name string, r *request) string {
	var removalWait, failure string
	if r != nil && r.replicaRemoval != nil {
		removalWait = r.replicaRemoval.waitMessage
	}
	if r != nil && e.opts.Clock.Now().Before(r.retryAt) {
		failure = r.failure
	}
	return cmp.Or(failure, e.waitMessage, e.topicWaits[name].Message, removalWait)
}

// partitionCounts counts the partitions of a topic by their progress.
type partitionCounts struct {
	total, reassigning, done int
	// outOfISR are the brokers whose replicas a reassignment waits for.
	outOfISR map[int32]bool
}

func (id changeID) countPartitions(topic observed.Topic) partitionCounts {
	counts := partitionCounts{total: len(topic.Partitions), outOfISR: map[int32]bool{}}
	for i := range topic.Partitions {
		p := &topic.Partitions[i]
		switch {
		case p.Reassigning():
			counts.reassigning++
			for _, broker := range brokersAwaitedInISR(p) {
				counts.outOfISR[broker] = true
			}
		case len(p.Replicas) == int(id.factor):
			counts.done++
		}
	}
	return counts
}

// brokersAwaitedInISR returns the brokers whose replicas have to join the ISR before a reassignment can complete. The rules
// are in maybeCompleteReassignment in Kafka's PartitionReassignmentReplicas:
//   - Every version of Kafka waits for the replicas that are added.
//   - Up to 4.2, Kafka also waits for the replicas that stay.
//   - From 4.3 on, Kafka waits for the replicas that stay only if the number of replicas goes down.
//
// The version need not be known. If all added replicas are in sync and the reassignment is not complete, Kafka must be waiting
// for the replicas that stay.
func brokersAwaitedInISR(p *observed.Partition) []int32 {
	if added := brokerids.Without(p.Adding, p.InSync); len(added) > 0 && len(p.Adding) >= len(p.Removing) {
		return added
	}
	return brokerids.Without(targetAssignment(p), p.InSync)
}
