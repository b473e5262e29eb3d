package replicationfactor

import (
	"context"
	"fmt"
	"maps"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// ChangeReplicas requests new replication factors for topics. It observes the cluster once for all topics, and records the
// changes that are possible. It does not change any replicas itself; later calls of Engine.Turn do that.
//
// A topic that already has its factor, or is already being changed to it, needs no planning, so the brokers' disks are not
// read for it. The result has an entry for every topic. The error is set only if the call failed for all topics.
func (e *Engine) ChangeReplicas(ctx context.Context, factors map[string]int16) (map[string]Started, error) {
	topics, err := e.kafka.TopicPartitions(ctx, slices.Sorted(maps.Keys(factors)))
	if err != nil {
		return nil, fmt.Errorf("change replication factors: %w", err)
	}
	if err := e.resume(ctx); err != nil {
		return nil, fmt.Errorf("change replication factors: %w", err)
	}
	c := change{factors: factors, topics: map[string]observed.Topic{}, inProgress: map[string]int{}, started: map[string]Started{}}
	for name := range factors {
		if observation, exists := topics[name]; exists {
			e.addTopic(&c, name, observation)
		} else {
			c.fail(name, ErrNoTopic)
		}
	}
	if len(c.partitions) > 0 {
		if err := e.acceptRequests(ctx, &c); err != nil {
			return nil, fmt.Errorf("change replication factors: %w", err)
		}
	}
	for name := range c.topics {
		if _, failed := c.started[name]; !failed {
			c.started[name] = c.outcome(name, e.engineOr(apiv1.EngineBuiltin))
		}
	}
	return c.started, nil
}

// addTopic adds a topic to the change. Its partitions are marked for planning, unless the topic could not be read, or the
// same change is already in progress or has just failed.
func (e *Engine) addTopic(c *change, name string, observation observed.Value[observed.Topic]) {
	topic, known := observation.Get()
	if !known {
		c.fail(name, observation.Err())
		return
	}
	c.topics[name] = topic
	if underway, why := e.isInProgress(name, session{topic.ID, c.factors[name]}); why != "" {
		c.fail(name, fmt.Errorf("%w: %s", ErrLeftOut, why))
	} else if !underway {
		c.addPartitions(name, topic)
	}
}

// acceptRequests plans the change to find out what is possible, and records a request for each topic that has something to
// do. The plan itself is discarded; Engine.Turn plans again when it executes the requests.
func (e *Engine) acceptRequests(ctx context.Context, c *change) error {
	observed.SortPartitions(c.partitions)
	v, err := e.observe(ctx, topicSubset{e.kafka, c.partitions})
	if err != nil {
		return err
	}
	if e.selectEngine(v.ClusterID, v.limits) {
		e.enqueue(c, v)
		return nil
	}
	result := planFactors(ctx, v.Snapshot, c.factorsToPlan(), v.limits.DiskLimit)
	for _, l := range result.leftOut {
		c.leaveOut(l.Topic, l.Partition, l.Why)
	}
	for name, err := range result.failed {
		c.fail(name, err)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	now := e.opts.Clock.Now()
	requested := requests{}
	for _, s := range result.steps {
		r := requested[s.Topic]
		if r == nil {
			r = &request{session: session{c.topics[s.Topic].ID, c.factors[s.Topic]}, requestedAt: now, polledAt: now}
			requested[s.Topic] = r
		}
		c.inProgress[s.Topic]++
		if !onlyRemoves(s) {
			r.addsReplicas = true
		} else if r.removal == nil {
			r.removal = newRemoval()
		}
	}
	maps.Copy(e.requests, requested)
	return nil
}

// topicSubset is a Kafka client that reports only the given partitions, so that a plan covers only their topics. It also
// reports no replication throttles, which saves requests: throttles matter only for a plan that is executed and copies
// replicas.
type topicSubset struct {
	Kafka
	partitions []observed.Partition
}

func (s topicSubset) Partitions(context.Context) ([]observed.Partition, error) {
	return s.partitions, nil
}

func (topicSubset) ThrottleRates(context.Context, int32) (observed.ThrottleRates, error) {
	return observed.ThrottleRates{}, nil
}

func (topicSubset) ThrottledReplicas(context.Context, []string) (map[string]observed.Value[observed.ThrottledReplicas], error) {
	return nil, nil
}

var _ proposal.Kafka = topicSubset{}

// change is the state of one call of ChangeReplicas.
type change struct {
	factors map[string]int16
	// topics holds the requested topics that could be read from Kafka.
	topics map[string]observed.Topic
	// partitions are all partitions of the topics that need a plan.
	partitions []observed.Partition
	// inProgress counts the partitions, by topic, that are being changed.
	inProgress map[string]int
	// leftOut has the reasons why partitions are not changed, by topic.
	leftOut map[string][]reason

	// started is the result of the call, by topic.
	started map[string]Started
}

// addPartitions adds the partitions of a topic to the plan if one of them must change.
func (c *change) addPartitions(name string, topic observed.Topic) {
	differs := false
	for i := range topic.Partitions {
		p := &topic.Partitions[i]
		if len(targetAssignment(p)) != int(c.factors[name]) {
			differs = true
		} else if p.Reassigning() {
			c.inProgress[name]++
		}
	}
	if !differs {
		return
	}
	for _, p := range topic.Partitions {
		p.TopicID = topic.ID
		c.partitions = append(c.partitions, p)
	}
}

// factorsToPlan returns the factors of the topics in the plan.
func (c *change) factorsToPlan() map[string]int16 {
	out := map[string]int16{}
	for i := range c.partitions {
		out[c.partitions[i].Topic] = c.factors[c.partitions[i].Topic]
	}
	return out
}
