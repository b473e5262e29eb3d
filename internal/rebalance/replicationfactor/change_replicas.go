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

// ChangeReplicas starts to change topics to the given replication factors. It observes the cluster once
// for all of them. It writes nothing: Turn removes and copies replicas. Topics that have their factor,
// or are being changed to it, are skipped without asking the brokers. The result has an entry for every
// topic; the error is only set if all failed.
func (e *Engine) ChangeReplicas(ctx context.Context, factors map[string]int16) (map[string]Started, error) {
	topics, err := e.kafka.TopicPartitions(ctx, slices.Sorted(maps.Keys(factors)))
	if err != nil {
		return nil, fmt.Errorf("change replication factors: %w", err)
	}
	if err := e.resume(ctx); err != nil {
		return nil, fmt.Errorf("change replication factors: %w", err)
	}
	c := change{factors: factors, topics: map[string]observed.Topic{}, begun: map[string]int{}, started: map[string]Started{}}
	for name := range factors {
		if observation, exists := topics[name]; exists {
			e.take(&c, name, observation)
		} else {
			c.fail(name, ErrNoTopic)
		}
	}
	if len(c.partitions) > 0 {
		if err := e.begin(ctx, &c); err != nil {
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

// take finds out whether something has to be planned for a topic.
func (e *Engine) take(c *change, name string, observation observed.Value[observed.Topic]) {
	topic, known := observation.Get()
	if !known {
		c.fail(name, observation.Err())
		return
	}
	c.topics[name] = topic
	if underway, why := e.underway(name, session{topic.ID, c.factors[name]}); why != "" {
		c.fail(name, fmt.Errorf("%w: %s", ErrLeftOut, why))
	} else if !underway {
		c.take(name, topic)
	}
}

// begin remembers the changes that are possible.
func (e *Engine) begin(ctx context.Context, c *change) error {
	observed.SortPartitions(c.partitions)
	v, err := e.observe(ctx, someTopics{e.kafka, c.partitions})
	if err != nil {
		return err
	}
	if e.choose(v.ClusterID, v.limits) {
		e.enqueue(c, v)
		return nil
	}
	made := planFactors(ctx, v.Snapshot, c.differing(), v.limits.DiskLimit)
	for _, l := range made.left {
		c.leave(l.Topic, l.Partition, l.Why)
	}
	for name, err := range made.failed {
		c.fail(name, err)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	now, requested := e.opts.Clock.Now(), requests{}
	for _, s := range made.steps {
		r := requested[s.Topic]
		if r == nil {
			r = &request{session: session{c.topics[s.Topic].ID, c.factors[s.Topic]}, since: now, asked: now}
			requested[s.Topic] = r
		}
		c.begun[s.Topic]++
		if !onlyRemoves(s) {
			r.adds = true
		} else if r.removal == nil {
			r.removal = newRemoval()
		}
	}
	maps.Copy(e.requests, requested)
	return nil
}

// someTopics shows only some topics to a planner, which leaves everything else in place. Throttles only
// matter once replicas are copied.
type someTopics struct {
	Kafka
	partitions []observed.Partition
}

func (s someTopics) Partitions(context.Context) ([]observed.Partition, error) {
	return s.partitions, nil
}

func (someTopics) ThrottleRates(context.Context, int32) (observed.ThrottleRates, error) {
	return observed.ThrottleRates{}, nil
}

func (someTopics) ThrottledReplicas(context.Context, []string) (map[string]observed.Value[observed.ThrottledReplicas], error) {
	return nil, nil
}

var _ proposal.Kafka = someTopics{}

// change is the state of one call of ChangeReplicas.
type change struct {
	factors map[string]int16
	// topics are the observed ones.
	topics map[string]observed.Topic
	// partitions of the topics that need a plan.
	partitions []observed.Partition
	// begun counts the partitions, by topic, that are being changed.
	begun map[string]int
	// left has the reasons why partitions are not changed, by topic.
	left map[string][]reason

	started map[string]Started
}

// take adds the partitions of a topic to the plan if one of them must change.
func (c *change) take(name string, topic observed.Topic) {
	differs := false
	for i := range topic.Partitions {
		p := &topic.Partitions[i]
		if len(target(p)) != int(c.factors[name]) {
			differs = true
		} else if p.Reassigning() {
			c.begun[name]++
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

// differing returns the factors of the topics in the plan.
func (c *change) differing() map[string]int16 {
	out := map[string]int16{}
	for i := range c.partitions {
		out[c.partitions[i].Topic] = c.factors[c.partitions[i].Topic]
	}
	return out
}
