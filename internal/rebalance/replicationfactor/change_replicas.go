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
// changes that are possible. It does not change any replicas itself; Engine.Turn does that, one iteration per call.
//
// A topic that already has its factor, or is already being changed to it, needs no planning, so the brokers' disks are not
// read for it. The result has an entry (Started) for every topic, with either the ID of its change or the error that prevented
// the change. The error is set only if the call failed for all topics.
func (e *Engine) ChangeReplicas(ctx context.Context, factors map[string]int16) (map[string]Started, error) {
	topics, err := e.kafka.TopicPartitions(ctx, slices.Sorted(maps.Keys(factors)))
	if err != nil {
		return nil, fmt.Errorf("change replication factors: %w", err)
	}
	if err := e.resumeStoredBatch(ctx); err != nil {
		return nil, fmt.Errorf("change replication factors: %w", err)
	}
	c := changeReplicasCall{factors: factors, topics: map[string]observed.Topic{},
		changingPartitions: map[string]int{}, results: map[string]Started{}}
	for name := range factors {
		if observation, exists := topics[name]; exists {
			e.addTopic(&c, name, observation)
		} else {
			c.failTopic(name, ErrNoTopic)
		}
	}
	if len(c.partitionsToPlan) > 0 {
		if err := e.acceptRequests(ctx, &c); err != nil {
			return nil, fmt.Errorf("change replication factors: %w", err)
		}
	}
	for name := range c.topics {
		if _, failed := c.results[name]; !failed {
			// The ID of a change names the backend that executes it: Cruise Control, or by default Sluice itself
			// (EngineBuiltin).
			c.results[name] = c.topicResult(name, e.selectedBackendOr(apiv1.EngineBuiltin))
		}
	}
	return c.results, nil
}

// addTopic adds a topic to a call of ChangeReplicas, and marks its partitions for planning. If the topic could not be read, or
// if the same change is already in progress or has just failed, the partitions are not marked.
func (e *Engine) addTopic(c *changeReplicasCall, name string, observation observed.Value[observed.Topic]) {
	topic, known := observation.Get()
	if !known {
		c.failTopic(name, observation.Err())
		return
	}
	c.topics[name] = topic
	if underway, failure := e.isInProgress(name, changeID{topic.ID, c.factors[name]}); failure != "" {
		c.failTopic(name, fmt.Errorf("%w: %s", ErrCannotChangeNow, failure))
	} else if !underway {
		c.addPartitions(name, topic)
	}
}

// acceptRequests records a request in e.requests for each topic that can be changed. Unless the cluster uses Cruise Control,
// it makes a trial plan to find those topics. That plan is discarded; Engine.Turn plans again when it executes the requests.
func (e *Engine) acceptRequests(ctx context.Context, c *changeReplicasCall) error {
	observed.SortPartitions(c.partitionsToPlan)
	input, err := e.readPlanInput(ctx, topicSubset{e.kafka, c.partitionsToPlan})
	if err != nil {
		return err
	}
	if e.selectBackend(input.ClusterID, input.settings) { // true if the backend is Cruise Control
		e.enqueueForCruiseControl(c, input)
		return nil
	}
	result := planFactors(ctx, input.Snapshot, c.factorsToPlan(), input.settings.DiskLimit)
	for _, l := range result.leftOut {
		c.leaveOutPartition(l.Topic, l.Partition, l.Why)
	}
	for name, err := range result.topicErrors {
		c.failTopic(name, err)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	now := e.opts.Clock.Now()
	newRequests := requests{}
	for _, s := range result.steps {
		r := newRequests[s.Topic]
		if r == nil {
			r = &request{changeID: changeID{c.topics[s.Topic].ID, c.factors[s.Topic]}, requestedAt: now, polledAt: now}
			newRequests[s.Topic] = r
		}
		c.changingPartitions[s.Topic]++
		// A request that has to remove replicas gets an empty replicaRemoval, in which Engine.Turn tracks that work.
		if !onlyRemovesReplicas(s) {
			r.addsReplicas = true
		} else if r.replicaRemoval == nil {
			r.replicaRemoval = newReplicaRemoval()
		}
	}
	maps.Copy(e.requests, newRequests)
	return nil
}

// topicSubset is a Kafka client that reports only the given partitions, so that a plan covers only their topics. It also
// reports no replication throttles, which saves calls to Kafka. Throttles matter only when replicas are copied, and plans made
// with this client are never used to copy.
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

// changeReplicasCall is the state of one call of ChangeReplicas.
type changeReplicasCall struct {
	factors map[string]int16
	// topics holds the requested topics that could be read from Kafka.
	topics map[string]observed.Topic
	// partitionsToPlan are all partitions of the topics in which at least one partition has the wrong number of replicas.
	partitionsToPlan []observed.Partition
	// changingPartitions counts the partitions, by topic, that are being changed.
	changingPartitions map[string]int
	// leftOutReasons says, by topic, why some partitions cannot be changed.
	leftOutReasons map[string][]partitionsReason

	// results is what ChangeReplicas returns, by topic.
	results map[string]Started
}

// addPartitions adds all partitions of a topic to partitionsToPlan if at least one of them must change.
func (c *changeReplicasCall) addPartitions(name string, topic observed.Topic) {
	needsChange := false
	for i := range topic.Partitions {
		p := &topic.Partitions[i]
		if len(targetAssignment(p)) != int(c.factors[name]) {
			needsChange = true
		} else if p.Reassigning() {
			c.changingPartitions[name]++
		}
	}
	if !needsChange {
		return
	}
	for _, p := range topic.Partitions {
		p.TopicID = topic.ID
		c.partitionsToPlan = append(c.partitionsToPlan, p)
	}
}

// factorsToPlan returns the requested replication factors of the topics in partitionsToPlan.
func (c *changeReplicasCall) factorsToPlan() map[string]int16 {
	out := map[string]int16{}
	for i := range c.partitionsToPlan {
		out[c.partitionsToPlan[i].Topic] = c.factors[c.partitionsToPlan[i].Topic]
	}
	return out
}
