package replicationfactor

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/ccexecutor"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// If a cluster uses Cruise Control, the Engine delegates the changes of replication factors to Cruise Control. The Engine keeps
// a request for each topic that should change, which is open until it has ended or expired. It combines several requests into a
// batch, which becomes one task of Cruise Control. Each iteration of the Engine (a call of Engine.Turn) starts or polls that
// task.

const (
	// maxTopicsPerBatch is the largest number of topics in one task of Cruise Control.
	maxTopicsPerBatch = 1000
)

// cruiseControlBatch is a set of topics that Cruise Control changes in one task. Its exported fields are stored as JSON, so
// that the batch survives a restart.
type cruiseControlBatch struct {
	ClusterID string
	// At is the address of Cruise Control, not a time. The name is part of the stored JSON.
	At        cruisecontrol.Location
	ID        string
	Factors   map[string]int16
	RackAware bool
	// Adds is true if the batch adds replicas, and false if it only removes replicas.
	Adds bool

	// isWithdrawn reports that the user has taken back the change of a topic in the batch, so that topic must keep its
	// replicas. Engine.mu guards it.
	isWithdrawn bool
	execution   *ccexecutor.Execution
	// lastAnswerAt is when Cruise Control was last polled without an error.
	lastAnswerAt time.Time
	// isClusterVerified reports that a dry run has confirmed that Cruise Control serves this Kafka cluster. dryRunTask is the ID
	// of the dry run's task while Cruise Control is still computing it.
	isClusterVerified bool
	dryRunTask        string
}

func (batch *cruiseControlBatch) request() cruisecontrol.Request {
	return cruisecontrol.Request{Endpoint: cruisecontrol.TopicConfiguration, Factors: batch.Factors, RackAware: batch.RackAware}
}

// Values for the parameter begun of setCurrentBatch.
const (
	mayHaveBeenSent = true
	notSentYet      = false
)

// setCurrentBatch makes batch the one that Engine.Turn works on. begun says whether Cruise Control may already have received
// the batch. The caller holds e.mu.
func (e *Engine) setCurrentBatch(batch *cruiseControlBatch, begun bool) {
	batch.execution = &ccexecutor.Execution{CruiseControl: e.opts.CruiseControl(batch.At),
		Kafka: e.kafka, Clock: e.opts.Clock, ID: batch.ID, MayHaveStartedTask: begun}
	batch.lastAnswerAt = e.opts.Clock.Now()
	e.cruiseControlBatch = batch
	e.backend = apiv1.EngineCruiseControl
}

// enqueueForCruiseControl handles a call of ChangeReplicas. It records a request for each topic that Cruise Control can change
// now, and fails the other topics. It needs no plan, because Cruise Control chooses the replicas to add and to remove.
func (e *Engine) enqueueForCruiseControl(c *changeReplicasCall, input planInput) {
	e.mu.Lock()
	defer e.mu.Unlock()
	now := e.opts.Clock.Now()
	for name, factor := range c.factorsToPlan() {
		if why := input.cruiseControlObstacle(c.topics[name], factor); why != "" {
			delete(e.requests, name)
			c.failTopic(name, fmt.Errorf("%w: %s", ErrCannotChangeNow, why))
			continue
		}
		// replicaRemoval tracks the replicas that Sluice removes itself. It is set in case the cluster stops using Cruise
		// Control while the request is open.
		e.requests[name] = &request{changeID: changeID{c.topics[name].ID, factor},
			addsReplicas: needsMoreReplicas(c.topics[name], factor), replicaRemoval: newReplicaRemoval(), requestedAt: now, polledAt: now}
	}
}

func needsMoreReplicas(topic observed.Topic, factor int16) bool {
	return slices.ContainsFunc(topic.Partitions, func(p observed.Partition) bool { return len(targetAssignment(&p)) < int(factor) })
}

// cruiseControlObstacle says why Cruise Control must not be asked to change a topic to the given factor now. It returns ""
// if nothing prevents that.
func (input planInput) cruiseControlObstacle(topic observed.Topic, factor int16) string {
	addsReplicas := needsMoreReplicas(topic, factor)
	runningBrokers := 0
	for _, b := range input.Brokers {
		if addsReplicas && b.Cordoned {
			return fmt.Sprintf("Cruise Control could put new replicas on broker %d, which is %s; %s", b.ID, cmp.Or(b.CordonReason, "cordoned"), cmp.Or(b.CordonRemedy, "remove the cordon"))
		}
		if !b.Fenced {
			runningBrokers++
		}
	}
	for i := range topic.Partitions {
		if why := input.describeKeptCordonedReplica(&topic.Partitions[i], int(factor)); why != "" {
			return why
		}
	}
	if int(factor) > runningBrokers {
		return fmt.Sprintf("%d replicas need as many brokers, but the cluster has %d running", factor, runningBrokers)
	}
	return ""
}

// describeKeptCordonedReplica returns a message if Cruise Control would keep a replica on a cordoned broker when it lowers the
// factor, and "" otherwise. Cruise Control keeps the leader and then the first replicas of the assignment
// (ClusterModel.createOrDeleteReplicas).
//
// Kafka refuses an assignment with a cordoned broker. Cruise Control mistakes that refusal for a dead broker, and stops the
// whole task (Executor.handleDeadInterBrokerReplicaTasks).
func (input planInput) describeKeptCordonedReplica(p *observed.Partition, factor int) string {
	if len(targetAssignment(p)) <= factor {
		return ""
	}
	leader := []int32{p.Leader}
	keptReplicas := slices.Concat(leader, brokerids.Without(targetAssignment(p), leader))[:factor]
	for _, b := range input.Brokers {
		if input.cordonedInKafka[b.ID] && slices.Contains(keptReplicas, b.ID) {
			return fmt.Sprintf("Cruise Control would keep the replica of partition %d on broker %d, which is %s, and Kafka refuses that; %s",
				p.ID, b.ID, cmp.Or(b.CordonReason, "cordoned"), cmp.Or(b.CordonRemedy, "remove the cordon"))
		}
	}
	return ""
}

// whyUnsafeForCruiseControl says why Cruise Control must not lower a topic's factor now, or returns "". Cruise Control chooses
// which replicas stay, so every replica must be in the ISR.
// It judges by r, which is the state of the cluster as read again just before the change.
func (r *secondReading) whyUnsafeForCruiseControl(name string, topic observed.Topic, factor int16) string {
	var reasons []partitionsReason
	for i := range topic.Partitions {
		if p := &topic.Partitions[i]; len(targetAssignment(p)) > int(factor) {
			if why := r.whyUnsafeToRemove(
				&proposal.Step{Topic: name, TopicID: topic.ID, Partition: p.ID, From: p.Replicas, To: p.Replicas}); why != "" {
				reasons = addReason(reasons, p.ID, why)
			}
		}
	}
	if len(reasons) == 0 {
		return ""
	}
	return "all replicas have to be in sync, because Cruise Control could keep any of them and delete the others; " + describeReasons(reasons)
}

// buildNextBatch returns a batch of the oldest requests that Cruise Control can execute now. It ends the requests that Cruise
// Control cannot execute, because one such topic would make Cruise Control refuse the whole batch.
func (e *Engine) buildNextBatch(ctx context.Context) (*cruiseControlBatch, error) {
	input, err := e.readPlanInput(ctx, topicSubset{Kafka: e.kafka})
	if err != nil {
		return nil, err
	}
	batch := &cruiseControlBatch{ClusterID: input.ClusterID, At: input.settings.CruiseControl,
		RackAware: input.settings.RackAware, Factors: map[string]int16{}}
	names := e.topicsForNextBatch()
	if batch.At.URL == "" || len(names) == 0 {
		return batch, nil
	}
	topics, err := e.kafka.TopicPartitions(ctx, names)
	if err != nil {
		return nil, err
	}
	rereadCluster, err := e.readClusterAgain(ctx, input.Snapshot)
	if err == nil {
		e.addTopicsToBatch(batch, names, topics, input, rereadCluster)
	}
	return batch, err
}

func (e *Engine) addTopicsToBatch(batch *cruiseControlBatch, names []string,
	topics map[string]observed.Value[observed.Topic], input planInput, rereadCluster *secondReading) {
	e.mu.Lock()
	defer e.mu.Unlock()
	now := e.opts.Clock.Now()
	for _, name := range names {
		r := e.requests[name]
		topic, known := topics[name].Get()
		switch {
		case r == nil || !r.isOpen(now):
		case !known || topic.ID != r.topicID:
			delete(e.requests, name) // The topic is unreadable or was recreated. The caller requests the change again if needed.
		case r.isFactorReached(name, topic):
			r.end("", now)
		default:
			if why := cmp.Or(input.cruiseControlObstacle(topic, r.factor),
				rereadCluster.whyUnsafeForCruiseControl(name, topic, r.factor)); why != "" {
				r.end(why, now)
				continue
			}
			batch.Factors[name] = r.factor
			batch.Adds = batch.Adds || needsMoreReplicas(topic, r.factor)
		}
	}
}

// topicsForNextBatch returns the topics for the next batch, the oldest requests first. After a batch has failed, its topics
// are tried in halves until the topic that causes the failure is found.
//
// Topics that lose replicas never share a batch with topics that gain replicas. If the user takes back a removal, its whole
// batch is stopped, which would also cancel the reassignments that are adding replicas to other topics.
func (e *Engine) topicsForNextBatch() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	now := e.opts.Clock.Now()
	names := slices.DeleteFunc(slices.Collect(maps.Keys(e.requests)), func(name string) bool { return !e.requests[name].isOpen(now) })
	if len(names) == 0 {
		return nil
	}
	slices.SortFunc(names, func(x, y string) int {
		return cmp.Or(e.requests[x].requestedAt.Compare(e.requests[y].requestedAt), strings.Compare(x, y))
	})
	oldest := e.requests[names[0]]
	names = slices.DeleteFunc(names, func(name string) bool { return e.requests[name].addsReplicas != oldest.addsReplicas })
	return names[:min(len(names), cmp.Or(oldest.batchSize, maxTopicsPerBatch))]
}

// storeNextBatch builds the next batch from the open requests, stores it, and makes it current. If the current batch has not
// begun and the requested factors have changed, the new batch replaces it.
func (e *Engine) storeNextBatch(ctx context.Context) error {
	batch, err := e.buildNextBatch(ctx)
	if err != nil {
		return err
	}
	if len(batch.Factors) == 0 {
		defer e.selectBackend(batch.ClusterID, Limits{CruiseControl: batch.At})
		return e.endBatch(ctx, executor.Progress{State: executor.Stopped})
	}
	if previous := e.cruiseControlBatch; previous != nil && previous.At == batch.At {
		if maps.Equal(previous.Factors, batch.Factors) {
			return nil
		}
		batch.isClusterVerified = previous.isClusterVerified
	}
	batch.ID = fmt.Sprint(e.lockHolder().Name, e.opts.Clock.Now().UnixNano())
	data, err := json.Marshal(batch)
	if err == nil {
		err = e.opts.Store.Save(ctx, data)
	}
	if err != nil {
		return fmt.Errorf("store the request for Cruise Control: %w", err)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for name, factor := range batch.Factors { // Catch calls of Withdraw that came while the batch was being stored.
		if r := e.requests[name]; r == nil || r.factor != factor {
			batch.isWithdrawn = true
		}
	}
	e.setCurrentBatch(batch, notSentYet)
	return nil
}

// prepareBatch builds the next batch, and confirms with a dry run that Cruise Control serves this cluster. The dry run may
// take long, so the batch is built again afterward, which checks the replicas once more.
func (e *Engine) prepareBatch(ctx context.Context) error {
	for {
		if err := e.storeNextBatch(ctx); err != nil {
			return err
		}
		batch := e.cruiseControlBatch
		if batch == nil || batch.isClusterVerified || batch.execution.MayHaveStartedTask {
			return nil
		}
		err := e.verifyClusterByDryRun(ctx, batch)
		if errors.Is(err, errOtherCluster) {
			e.failAllRequests(batch, err.Error())
		}
		if errors.Is(err, errOtherCluster) || errors.Is(err, cruisecontrol.ErrRefused) {
			return e.endBatch(ctx, executor.Progress{State: executor.Failed, Note: err.Error()})
		}
		if err != nil {
			return err
		}
	}
}

// failAllRequests ends all requests of a batch with the same reason. It is for failures that no single topic causes, where a
// retry with smaller batches would not help.
func (e *Engine) failAllRequests(batch *cruiseControlBatch, why string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for name, factor := range batch.Factors {
		if r := e.requests[name]; r != nil && r.factor == factor {
			r.end(why, e.opts.Clock.Now())
		}
	}
}

// advanceCruiseControl starts the next batch, or polls or stops the current one. If Cruise Control has forgotten a task, for
// example after a restart, the same batch is not sent again, because users may have changed their topics since. A new batch is
// built instead.
func (e *Engine) advanceCruiseControl(ctx context.Context, stop bool) (time.Duration, error) {
	if !stop && (e.cruiseControlBatch == nil || !e.cruiseControlBatch.execution.MayHaveStartedTask) {
		if err := e.prepareBatch(ctx); err != nil {
			return e.handleBatchError(ctx, err)
		}
	}
	batch := e.cruiseControlBatch
	if batch == nil {
		return ccexecutor.PollInterval, nil
	}
	turn := func(ctx context.Context, settings executor.Settings) (executor.Progress, error) {
		// If Cruise Control may already have received the batch, NoNewTask forbids sending the batch again.
		p, err := batch.execution.Turn(ctx,
			ccexecutor.RebalanceSpec{Request: batch.request(), Stop: settings.Stop, NoNewTask: batch.execution.MayHaveStartedTask})
		if err != nil {
			return p, err
		}
		batch.lastAnswerAt = e.opts.Clock.Now()
		if p.State != executor.Running {
			err = e.endBatch(ctx, p)
		}
		return p, err
	}
	result := e.callBackend(ctx, stop || e.mustStopBatch(ctx, batch), moves.Engine{RunIteration: turn, IsCruiseControl: true})
	switch {
	case result.Err != nil:
		return e.handleBatchError(ctx, result.Err)
	case e.isIdle():
		return ccexecutor.PollInterval, nil
	}
	e.stalledCopies = result.Progress.Stalled
	e.setWaitMessage(describeWait(result.Progress))
	return result.NextCallDelay, nil
}

// mustStopBatch reports whether a running batch has become unsafe. A batch that adds replicas must stop once a broker is
// cordoned, because Cruise Control could put replicas there. A batch that removes replicas must stop once the user takes back
// the change of one of its topics.
func (e *Engine) mustStopBatch(ctx context.Context, batch *cruiseControlBatch) bool {
	if batch.Adds {
		settings, _ := e.opts.ClusterSettings(ctx) // an error is no reason to cancel copies
		return len(settings.Cordons) > 0
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return batch.isWithdrawn
}

func describeWait(p executor.Progress) string {
	if len(p.Waits) > 0 {
		return p.Waits[0].Message
	}
	return p.Note
}

// handleBatchError decides how to continue after err. If err comes from Cruise Control, the batch is kept and tried again. If
// err has another source, or if there is no batch, err is returned unchanged. The batch is given up only if both of these are
// true: Cruise Control has not answered for moves.UnansweredStopTimeout, and the cluster no longer uses that Cruise Control.
func (e *Engine) handleBatchError(ctx context.Context, err error) (time.Duration, error) {
	if _, isFromCruiseControl := errors.AsType[cruisecontrol.Error](err); !isFromCruiseControl || e.cruiseControlBatch == nil {
		return 0, err
	}
	e.setWaitMessage(err.Error())
	if e.opts.Clock.Since(e.cruiseControlBatch.lastAnswerAt) <= moves.UnansweredStopTimeout {
		return ccexecutor.PollInterval, nil
	}
	settings, err := e.opts.ClusterSettings(ctx)
	if err == nil && settings.CruiseControl != e.cruiseControlBatch.At {
		err = e.endBatch(ctx, executor.Progress{State: executor.Stopped})
	}
	return ccexecutor.PollInterval, err
}

// endBatch records the end of the current batch, if there is one. If the batch was stopped, its requests stay open. If a batch
// of several topics has failed, they are tried again in batches of half the size.
func (e *Engine) endBatch(ctx context.Context, p executor.Progress) error {
	batch := e.cruiseControlBatch
	if batch == nil {
		return nil
	}
	if err := e.opts.Store.Save(ctx, nil); err != nil {
		return fmt.Errorf("delete the finished request for Cruise Control: %w", err)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.cruiseControlBatch = nil
	e.waitMessage = ""
	for name, factor := range batch.Factors {
		switch r := e.requests[name]; {
		case r == nil || r.factor != factor || !r.endedAt.IsZero() || p.State == executor.Stopped:
		case p.State == executor.Done:
			r.end("", e.opts.Clock.Now())
		case len(batch.Factors) == 1:
			r.end(p.Note, e.opts.Clock.Now())
		default:
			r.batchSize = (len(batch.Factors) + 1) / 2
		}
	}
	return nil
}
