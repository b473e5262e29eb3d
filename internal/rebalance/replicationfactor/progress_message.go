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

// PollReplicas returns the progress of changes of replication factors. sessions maps each topic to its session, which is
// the ID of the change that ChangeReplicas returned. All topics are read from Kafka together. The result has an entry for
// every topic. The error is set only if the call failed for all topics.
func (e *Engine) PollReplicas(ctx context.Context, sessions map[string]string) (map[string]Progress, error) {
	topics, err := e.kafka.TopicPartitions(ctx, slices.Sorted(maps.Keys(sessions)))
	if err != nil {
		return nil, fmt.Errorf("follow changes of replication factors: %w", err)
	}
	out := make(map[string]Progress, len(sessions))
	for name, text := range sessions {
		s, engine, ours := parseSession(text)
		observation, exists := topics[name]
		switch {
		case !ours || engine != e.engineOr(engine):
			out[name] = Progress{State: Unknown, Message: fmt.Sprintf("the session %q is not one of the %s engine", text, e.engineOr(apiv1.EngineBuiltin))}
		case !exists:
			out[name] = Progress{State: Unknown, Message: ErrNoTopic.Error()}
		case !observation.Known():
			// A change that cannot be observed must not count as ended.
			out[name] = Progress{State: Running, Message: fmt.Sprintf("its progress could not be read: %v", observation.Err())}
		default:
			topic, _ := observation.Get()
			out[name] = e.progress(name, s, topic)
		}
	}
	return out, nil
}

// progress returns the progress of a session, by the observed state of its topic.
func (e *Engine) progress(name string, s session, topic observed.Topic) Progress {
	if topic.ID != s.topicID {
		return Progress{State: Unknown, Message: "the topic was deleted and created again"}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	request := e.requests.lookUp(name, s, e.opts.Clock.Now())
	t := s.countPartitions(topic)
	message := fmt.Sprintf("%d of %d partitions have %d replicas (%d %%)", t.done, t.total, s.factor, 100*t.done/max(t.total, 1))
	switch {
	case s.goalIsMet(name, topic):
		if request != nil {
			request.end("", e.opts.Clock.Now())
		}
		return Progress{State: Done, Message: message}
	case t.moving > 0:
		message += fmt.Sprintf(", %d in flight", t.moving)
		if ids := slices.Sorted(maps.Keys(t.outOfISR)); len(ids) > 0 {
			message += " until the replicas on " + words.Brokers(ids, maxListed) + " are in sync"
		}
		if why := e.waitsFor(name, request); why != "" {
			message += "; " + why
		}
		return Progress{State: Running, Message: message}
	case t.done == t.total:
		return Progress{State: Waiting, Message: message + ", but " + goal.Factor(topic.Partitions, name, s.factor).Why}
	case request == nil:
		return Progress{State: Unknown, Message: message + ", and no reassignment is in flight"}
	case request.endReason != "":
		return Progress{State: Unknown, Message: message + "; " + request.endReason}
	case !request.endedAt.IsZero():
		return Progress{State: Running, Message: message + "; brokers may not show the rest yet"}
	}
	return Progress{State: Waiting, Message: message + "; " + cmp.Or(e.waitsFor(name, request), "the others wait for their turn")}
}

// goalIsMet reports whether a topic, as just read from Kafka, has the requested replication factor. This is the only way in
// which a change counts as successful.
func (s session) goalIsMet(name string, topic observed.Topic) bool {
	return goal.Factor(topic.Partitions, name, s.factor).Answer == goal.Met
}

// waitsFor says why the change of a topic is waiting, or returns "" if no reason is known. The caller holds e.mu.
func (e *Engine) waitsFor(name string, r *request) string {
	var removal, failure string
	if r != nil && r.removal != nil {
		removal = r.removal.waitMessage
	}
	if r != nil && e.opts.Clock.Now().Before(r.retryAt) {
		failure = r.failure
	}
	return cmp.Or(failure, e.waitMessage, e.topicWaits[name].Message, removal)
}

// partitionCounts counts the partitions of a topic by their progress.
type partitionCounts struct {
	total, moving, done int
	// outOfISR are the brokers whose replicas a reassignment waits for.
	outOfISR map[int32]bool
}

func (s session) countPartitions(topic observed.Topic) partitionCounts {
	t := partitionCounts{total: len(topic.Partitions), outOfISR: map[int32]bool{}}
	for i := range topic.Partitions {
		p := &topic.Partitions[i]
		switch {
		case p.Reassigning():
			t.moving++
			for _, id := range brokersAwaitedInISR(p) {
				t.outOfISR[id] = true
			}
		case len(p.Replicas) == int(s.factor):
			t.done++
		}
	}
	return t
}

// brokersAwaitedInISR returns the brokers whose replicas a reassignment in flight waits for. Every version of Kafka waits
// for all replicas that are added. Up to 4.2, Kafka also waits for the replicas that stay. From 4.3 on, it waits for those
// only if there will be fewer replicas than before (maybeCompleteReassignment in Kafka's PartitionReassignmentReplicas).
// The version need not be known: if all added replicas are in sync and the reassignment is not complete, Kafka must be
// waiting for the replicas that stay.
func brokersAwaitedInISR(p *observed.Partition) []int32 {
	if added := brokerids.Without(p.Adding, p.InSync); len(added) > 0 && len(p.Adding) >= len(p.Removing) {
		return added
	}
	return brokerids.Without(targetAssignment(p), p.InSync)
}
