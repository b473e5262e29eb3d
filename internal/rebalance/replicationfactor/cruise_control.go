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

// If a cluster uses Cruise Control, the Engine delegates changes of replication factors to it. The Engine keeps a request
// for each topic that should change, and combines several requests into a run, which is one task of Cruise Control. Each
// call of Engine.Turn, a turn, starts or polls that task.

const (
	// maxDelegated is the most topics that one run may have.
	maxDelegated = 1000
)

// delegation is a run that Cruise Control executes. Its exported fields are stored as JSON, so that the run survives a
// restart.
type delegation struct {
	ClusterID string
	At        cruisecontrol.Location
	ID        string
	Factors   map[string]int16
	RackAware bool
	// Adds reports that the topics get replicas; otherwise they only lose some.
	Adds bool

	// reverted reports that the change of one of the run's topics was withdrawn, so that topic must keep its replicas.
	// Engine.mu guards it.
	reverted  bool
	execution *ccexecutor.Execution
	// answeredAt is the time of the last turn without an error.
	answeredAt time.Time
	// sameCluster reports that a dry run has confirmed that Cruise Control serves this Kafka cluster. dryRunTask is the ID
	// of the dry run's task while Cruise Control is still computing it.
	sameCluster bool
	dryRunTask  string
}

func (d *delegation) request() cruisecontrol.Request {
	return cruisecontrol.Request{Endpoint: cruisecontrol.TopicConfiguration, Factors: d.Factors, RackAware: d.RackAware}
}

// useDelegation makes a delegation the current run. begun says whether Cruise Control may already have received it. The
// caller holds e.mu.
func (e *Engine) useDelegation(d *delegation, begun bool) {
	d.execution = &ccexecutor.Execution{CruiseControl: e.opts.CruiseControl(d.At), Kafka: e.kafka, Clock: e.opts.Clock, ID: d.ID, Begun: begun}
	d.answeredAt = e.opts.Clock.Now()
	e.delegation = d
	e.engineName = apiv1.EngineCruiseControl
}

// enqueue records a request for each topic of the change that Cruise Control can take now, and fails the other topics. It
// needs no plan, because Cruise Control chooses the replicas to add and to remove.
func (e *Engine) enqueue(c *change, v planInput) {
	e.mu.Lock()
	defer e.mu.Unlock()
	now := e.opts.Clock.Now()
	for name, factor := range c.factorsToPlan() {
		if why := v.cruiseControlObstacle(c.topics[name], factor); why != "" {
			delete(e.requests, name)
			c.fail(name, fmt.Errorf("%w: %s", ErrLeftOut, why))
			continue
		}
		// Cruise Control does not use the field removal. It is set in case the cluster switches to the builtin engine while
		// the request is open.
		e.requests[name] = &request{session: session{c.topics[name].ID, factor}, addsReplicas: grows(c.topics[name], factor), removal: newRemoval(), requestedAt: now, polledAt: now}
	}
}

func grows(topic observed.Topic, factor int16) bool {
	return slices.ContainsFunc(topic.Partitions, func(p observed.Partition) bool { return len(targetAssignment(&p)) < int(factor) })
}

// cruiseControlObstacle says why Cruise Control must not be asked to change a topic to the given factor now. It returns ""
// if nothing prevents that.
func (v planInput) cruiseControlObstacle(topic observed.Topic, factor int16) string {
	adds := grows(topic, factor)
	running := 0
	for _, b := range v.Brokers {
		if adds && b.Cordoned {
			return fmt.Sprintf("Cruise Control could put new replicas on broker %d, which is %s; %s", b.ID, cmp.Or(b.Why, "cordoned"), cmp.Or(b.Remedy, "remove the cordon"))
		}
		if !b.Fenced {
			running++
		}
	}
	for i := range topic.Partitions {
		if why := v.keepsCordoned(&topic.Partitions[i], int(factor)); why != "" {
			return why
		}
	}
	if int(factor) > running {
		return fmt.Sprintf("%d replicas need as many brokers, but the cluster has %d running", factor, running)
	}
	return ""
}

// keepsCordoned returns a message if Cruise Control would keep a replica on a cordoned broker when it lowers the factor,
// and "" otherwise. Cruise Control keeps the leader and then the first replicas of the assignment
// (ClusterModel.createOrDeleteReplicas). Kafka refuses an assignment with a cordoned broker. Cruise Control mistakes that
// refusal for a dead broker, and stops the whole task (Executor.handleDeadInterBrokerReplicaTasks).
func (v planInput) keepsCordoned(p *observed.Partition, factor int) string {
	if len(targetAssignment(p)) <= factor {
		return ""
	}
	leader := []int32{p.Leader}
	kept := slices.Concat(leader, brokerids.Without(targetAssignment(p), leader))[:factor]
	for _, b := range v.Brokers {
		if v.cordonedInKafka[b.ID] && slices.Contains(kept, b.ID) {
			return fmt.Sprintf("Cruise Control would keep the replica of partition %d on broker %d, which is %s, and Kafka refuses that; %s",
				p.ID, b.ID, cmp.Or(b.Why, "cordoned"), cmp.Or(b.Remedy, "remove the cordon"))
		}
	}
	return ""
}

// whyUnsafeToDelegate says why Cruise Control must not lower a topic's factor now, or returns "". Cruise Control chooses
// which replicas stay, so every replica must be in the ISR.
func (l *recheck) whyUnsafeToDelegate(name string, topic observed.Topic, factor int16) string {
	var reasons []reason
	for i := range topic.Partitions {
		if p := &topic.Partitions[i]; len(targetAssignment(p)) > int(factor) {
			if why := l.whyUnsafeToRemove(&proposal.Step{Topic: name, TopicID: topic.ID, Partition: p.ID, From: p.Replicas, To: p.Replicas}); why != "" {
				reasons = addReason(reasons, p.ID, why)
			}
		}
	}
	if len(reasons) == 0 {
		return ""
	}
	return "Cruise Control could keep any of the replicas; " + describeReasons(reasons)
}

// nextDelegation returns a run of the oldest requests that Cruise Control can execute now. It ends the requests that Cruise
// Control cannot execute, because one such topic would make Cruise Control refuse the whole run.
func (e *Engine) nextDelegation(ctx context.Context) (*delegation, error) {
	v, err := e.observe(ctx, topicSubset{Kafka: e.kafka})
	if err != nil {
		return nil, err
	}
	d := &delegation{ClusterID: v.ClusterID, At: v.limits.CruiseControl, RackAware: v.limits.RackAware, Factors: map[string]int16{}}
	names := e.nextTopics()
	if d.At.URL == "" || len(names) == 0 {
		return d, nil
	}
	topics, err := e.kafka.TopicPartitions(ctx, names)
	if err != nil {
		return nil, err
	}
	check, err := e.recheck(ctx, v.Snapshot)
	if err == nil {
		e.addTopics(d, names, topics, v, check)
	}
	return d, err
}

func (e *Engine) addTopics(d *delegation, names []string, topics map[string]observed.Value[observed.Topic], v planInput, check *recheck) {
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
		case r.goalIsMet(name, topic):
			r.end("", now)
		default:
			if why := cmp.Or(v.cruiseControlObstacle(topic, r.factor), check.whyUnsafeToDelegate(name, topic, r.factor)); why != "" {
				r.end(why, now)
				continue
			}
			d.Factors[name] = r.factor
			d.Adds = d.Adds || grows(topic, r.factor)
		}
	}
}

// nextTopics returns the topics for the next run, the oldest requests first. After a run has failed, its topics are tried
// in halves until the topic that causes the failure is found. Topics that lose replicas never share a run with topics that
// gain replicas. Withdrawing a removal stops its whole run, which would cancel the copies of the other topics.
func (e *Engine) nextTopics() []string {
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
	first := e.requests[names[0]]
	names = slices.DeleteFunc(names, func(name string) bool { return e.requests[name].addsReplicas != first.addsReplicas })
	return names[:min(len(names), cmp.Or(first.batchSize, maxDelegated))]
}

// delegate builds the next run from the open requests, stores it, and makes it current. It replaces a run that has not
// begun if the requested factors have changed since.
func (e *Engine) delegate(ctx context.Context) error {
	d, err := e.nextDelegation(ctx)
	if err != nil {
		return err
	}
	if len(d.Factors) == 0 {
		defer e.selectEngine(d.ClusterID, Limits{CruiseControl: d.At})
		return e.endDelegation(ctx, executor.Progress{State: executor.Stopped})
	}
	if last := e.delegation; last != nil && last.At == d.At {
		if maps.Equal(last.Factors, d.Factors) {
			return nil
		}
		d.sameCluster = last.sameCluster
	}
	d.ID = fmt.Sprint(e.holder().Name, e.opts.Clock.Now().UnixNano())
	data, err := json.Marshal(d)
	if err == nil {
		err = e.opts.Store.Save(ctx, data)
	}
	if err != nil {
		return fmt.Errorf("store the request for Cruise Control: %w", err)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for name, factor := range d.Factors { // Catch calls of Withdraw that came while the run was being stored.
		if r := e.requests[name]; r == nil || r.factor != factor {
			d.reverted = true
		}
	}
	e.useDelegation(d, false)
	return nil
}

// prepareDelegation builds the next run, and confirms with a dry run that Cruise Control serves this cluster. The dry run
// may take long, so the loop then builds the run again, which checks the replicas once more.
func (e *Engine) prepareDelegation(ctx context.Context) error {
	for {
		if err := e.delegate(ctx); err != nil {
			return err
		}
		d := e.delegation
		if d == nil || d.sameCluster || d.execution.Begun {
			return nil
		}
		err := e.dryRun(ctx, d)
		if errors.Is(err, errOtherCluster) {
			e.refuseAll(d, err.Error())
		}
		if errors.Is(err, errOtherCluster) || errors.Is(err, cruisecontrol.ErrRefused) {
			return e.endDelegation(ctx, executor.Progress{State: executor.Failed, Note: err.Error()})
		}
		if err != nil {
			return err
		}
	}
}

// refuseAll ends all requests of a run with the same reason. It is for failures that no single topic causes, so that trying
// the topics in halves would not help.
func (e *Engine) refuseAll(d *delegation, why string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for name, factor := range d.Factors {
		if r := e.requests[name]; r != nil && r.factor == factor {
			r.end(why, e.opts.Clock.Now())
		}
	}
}

// advanceDelegation does one turn with Cruise Control: it starts the next run, or polls or stops the current one. If Cruise
// Control has forgotten a task, for example after a restart, the same run is not sent again, because users may have changed
// their topics since. A new run is built instead.
func (e *Engine) advanceDelegation(ctx context.Context, stop bool) (time.Duration, error) {
	if !stop && (e.delegation == nil || !e.delegation.execution.Begun) {
		if err := e.prepareDelegation(ctx); err != nil {
			return e.delegationFailed(ctx, err)
		}
	}
	d := e.delegation
	if d == nil {
		return ccexecutor.Interval, nil
	}
	turn := func(ctx context.Context, settings executor.Settings) (executor.Progress, error) {
		p, err := d.execution.Turn(ctx, ccexecutor.Order{Request: d.request(), Stop: settings.Stop, Withdrawn: d.execution.Begun})
		if err != nil {
			return p, err
		}
		d.answeredAt = e.opts.Clock.Now()
		if p.State != executor.Running {
			err = e.endDelegation(ctx, p)
		}
		return p, err
	}
	result := e.move(ctx, stop || e.mustStopDelegation(ctx, d), moves.Engine{Turn: turn, IsCruiseControl: true})
	switch {
	case result.Err != nil:
		return e.delegationFailed(ctx, result.Err)
	case e.isIdle():
		return ccexecutor.Interval, nil
	}
	e.stalledCopies = result.Progress.Stalled
	e.setWaitMessage(noteOf(result.Progress))
	return result.Again, nil
}

// mustStopDelegation reports whether a run would remove replicas that are desired again, or could add some to a broker
// that was cordoned since it began.
func (e *Engine) mustStopDelegation(ctx context.Context, d *delegation) bool {
	if d.Adds {
		limits, _ := e.opts.Limits(ctx) // an error is no reason to cancel copies
		return len(limits.Cordons) > 0
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return d.reverted
}

func noteOf(p executor.Progress) string {
	if len(p.Waits) > 0 {
		return p.Waits[0].Message
	}
	return p.Note
}

// delegationFailed handles an error of a turn. If the error comes from Cruise Control, the run is kept and tried again. The
// run is given up only if Cruise Control has not answered for moves.UnansweredStopLimit, and the cluster no longer uses
// that Cruise Control. Other errors are returned.
func (e *Engine) delegationFailed(ctx context.Context, err error) (time.Duration, error) {
	if _, remote := errors.AsType[cruisecontrol.Error](err); !remote || e.delegation == nil {
		return 0, err
	}
	e.setWaitMessage(err.Error())
	if e.opts.Clock.Since(e.delegation.answeredAt) <= moves.UnansweredStopLimit {
		return ccexecutor.Interval, nil
	}
	limits, err := e.opts.Limits(ctx)
	if err == nil && limits.CruiseControl != e.delegation.At {
		err = e.endDelegation(ctx, executor.Progress{State: executor.Stopped})
	}
	return ccexecutor.Interval, err
}

// endDelegation records the end of a run, if there is one. Requests that were stopped stay open.
func (e *Engine) endDelegation(ctx context.Context, p executor.Progress) error {
	d := e.delegation
	if d == nil {
		return nil
	}
	if err := e.opts.Store.Save(ctx, nil); err != nil {
		return fmt.Errorf("delete the finished request for Cruise Control: %w", err)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.delegation = nil
	e.waitMessage = ""
	for name, factor := range d.Factors {
		switch r := e.requests[name]; {
		case r == nil || r.factor != factor || !r.endedAt.IsZero() || p.State == executor.Stopped:
		case p.State == executor.Done:
			r.end("", e.opts.Clock.Now())
		case len(d.Factors) == 1:
			r.end(p.Note, e.opts.Clock.Now())
		default:
			r.batchSize = (len(d.Factors) + 1) / 2
		}
	}
	return nil
}
