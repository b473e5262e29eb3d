package replicationfactor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// All topics that need more replicas are combined into one plan, which a single executor carries out. That execution is
// called a run. A request is the desired change of one topic, and a session identifies it by topic ID and replication
// factor.

// maxRecordBytes is the size limit for a stored plan. The operator stores the plan in a ConfigMap, which can hold 1 MiB.
const maxRecordBytes = 900 << 10

// plan plans a run for all requests, and stores it. The steps of the current run are kept, because Kafka may have begun
// them although the brokers' metadata does not list that yet, and a new plan might copy the replicas elsewhere.
func (e *Engine) plan(ctx context.Context) error {
	v, err := e.observe(ctx, e.kafka)
	if err != nil || e.selectEngine(v.ClusterID, v.limits) {
		return err
	}
	snapshot := v.Snapshot
	limits := v.limits
	next := &proposal.Proposal{
		MadeAt: snapshot.At, ClusterID: snapshot.ClusterID, Throttles: snapshot.Throttles,
		Operation: placement.Operation{Mode: placement.ChangeReplicas, Factors: map[string]int16{}, DiskLimit: limits.DiskLimit},
	}
	unplanned, planned := e.desiredFactors(snapshot)
	for topic, s := range planned {
		next.Operation.Factors[topic] = s.factor
	}
	if e.current != nil {
		next.Throttles = e.current.originalThrottles()
		next.Steps = e.current.remainingSteps(snapshot, planned)
	}
	result := planFactors(ctx, snapshot, unplanned, limits.DiskLimit)
	if err := e.confirmCopies(ctx, snapshot, &result); err != nil {
		return err
	}
	maps.Copy(next.Operation.Factors, unplanned)
	data, err := encode(next, result.steps)
	if err != nil {
		return err
	}
	if len(next.Steps) > 0 || e.current != nil {
		if err := e.opts.Store.Save(ctx, data); err != nil {
			return fmt.Errorf("store the plan: %w", err)
		}
		e.current = e.newRunningPlan(next)
	}
	e.recordPlan(next, result)
	return nil
}

// confirmCopies reduces a plan to the steps that add replicas, and reads Kafka again to confirm the assignment that each
// step starts from. Steps that are not confirmed are left out. A step that was planned from a stale assignment would delete
// the replicas that were added since.
func (e *Engine) confirmCopies(ctx context.Context, snapshot *proposal.Snapshot, result *factorsPlan) error {
	result.steps = slices.DeleteFunc(result.steps, onlyRemoves)
	if len(result.steps) == 0 {
		return ctx.Err()
	}
	check, err := e.recheck(ctx, snapshot)
	if err != nil {
		return err
	}
	result.steps = slices.DeleteFunc(result.steps, func(s proposal.Step) bool {
		why := check.whyStale(&s)
		if why != "" {
			result.leftOut = append(result.leftOut, placement.LeftOut{Topic: s.Topic, Partition: s.Partition, Why: why})
		}
		return why != ""
	})
	return nil
}

// desiredFactors divides the requests that need copies into two groups. unplanned has the factors of the topics that need
// new steps. planned has the sessions of the topics that keep their steps from the current run. Requests for topics that
// were deleted or recreated are dropped.
func (e *Engine) desiredFactors(snapshot *proposal.Snapshot) (unplanned map[string]int16, planned map[string]session) {
	ids := map[string]string{}
	for i := range snapshot.Partitions {
		ids[snapshot.Partitions[i].Topic] = snapshot.Partitions[i].TopicID
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	unplanned = map[string]int16{}
	planned = map[string]session{}
	for topic, r := range e.requests {
		switch {
		case ids[topic] != r.topicID:
			delete(e.requests, topic)
		case !r.needsCopies(e.opts.Clock.Now()):
			r.isPlanned = false
		case r.isPlanned && !e.current.isStuck:
			planned[topic] = r.session
		default:
			unplanned[topic] = r.factor
		}
	}
	return unplanned, planned
}

// recordPlan marks the requests that are part of the run, and records why others are not.
func (e *Engine) recordPlan(p *proposal.Proposal, result factorsPlan) {
	has := map[string]bool{}
	for i := range p.Steps {
		has[p.Steps[i].Topic] = true
	}
	left := map[string][]reason{}
	for _, l := range result.leftOut {
		left[l.Topic] = addReason(left[l.Topic], l.Partition, l.Why)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for topic, factor := range result.factors {
		r := e.requests[topic]
		switch {
		case r == nil || r.factor != factor:
		case has[topic]:
			r.isPlanned = true
			r.leftOutReason = describeReasons(left[topic])
		case result.failed[topic] != nil:
			r.end(result.failed[topic].Error(), e.opts.Clock.Now())
		default:
			r.endCopies(describeReasons(left[topic]), e.opts.Clock.Now())
		}
	}
}

// originalThrottles returns the replication throttles from before the run, for the plan that replaces it. The result has an
// entry, if only an empty one, for every topic and broker that the run may have throttled. The new plan may have no steps
// for them, and would otherwise not remove their throttles.
func (r *runningPlan) originalThrottles() proposal.Throttles {
	before := r.proposal.Throttles
	out := proposal.Throttles{Rates: map[int32]observed.ThrottleRates{}, Replicas: map[string]observed.ThrottledReplicas{}}
	for i := range r.proposal.Steps {
		s := &r.proposal.Steps[i]
		out.Replicas[s.Topic] = observed.ThrottledReplicas{}
		for _, ids := range [][]int32{s.From, s.To} {
			for _, id := range ids {
				out.Rates[id] = observed.ThrottleRates{}
			}
		}
	}
	maps.Copy(out.Rates, before.Rates)
	maps.Copy(out.Replicas, before.Replicas)
	return out
}

// remainingSteps returns the steps of the run that the next plan has to keep:
//   - all steps of the topics in planned;
//   - for other topics, the reassignments that the run has started and that are still in flight.
//
// It also adds the new replicas of these steps to the snapshot, so that the planner accounts for them.
func (r *runningPlan) remainingSteps(snapshot *proposal.Snapshot, planned map[string]session) []proposal.Step {
	var out []proposal.Step
	for i := range r.proposal.Steps {
		s := r.proposal.Steps[i]
		at, found := slices.BinarySearchFunc(snapshot.Partitions, s, func(p proposal.PartitionSnapshot, s proposal.Step) int {
			return cmp.Or(strings.Compare(p.Topic, s.Topic), cmp.Compare(p.ID, s.Partition))
		})
		if !found || snapshot.Partitions[at].TopicID != s.TopicID {
			continue
		}
		p := &snapshot.Partitions[at]
		existing := brokerids.Without(p.Replicas, p.Adding)
		if _, continues := planned[s.Topic]; !continues {
			ours := len(brokerids.Without(p.Adding, s.To)) == 0 && len(brokerids.Without(p.Removing, s.To)) == len(p.Removing)
			if !p.Reassigning() || !ours {
				continue
			}
			s.From = existing
			s.To = brokerids.Without(p.Replicas, p.Removing)
		}
		out = append(out, s)
		p.Adding = brokerids.Without(s.To, existing)
		p.Replicas = append(slices.Clone(existing), p.Adding...)
		p.LogDirs = nil
	}
	return out
}

// encode adds steps to a proposal and returns its encoding. If the encoding is too large to be stored, it adds fewer steps.
// A later plan picks up the rest.
func encode(p *proposal.Proposal, steps []proposal.Step) ([]byte, error) {
	kept := p.Steps
	for {
		p.Steps = slices.Concat(kept, steps)
		slices.SortFunc(p.Steps, func(a, b proposal.Step) int {
			return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
		})
		data, err := proposal.Encode(p)
		if err != nil || len(data) <= maxRecordBytes {
			return data, err
		}
		if len(steps) == 0 {
			return nil, errors.New("the steps in progress are too large to be stored")
		}
		steps = steps[:len(steps)/2]
	}
}

// factorsPlan is a plan for changing replication factors.
type factorsPlan struct {
	factors map[string]int16
	// steps are sorted by topic and partition.
	steps   []proposal.Step
	leftOut []placement.LeftOut
	// failed holds the error of each topic that cannot be planned at all.
	failed map[string]error
}

// planFactors plans topics together. If that fails, it plans each half separately, so that a topic which
// cannot be planned does not block the others.
func planFactors(ctx context.Context, snapshot *proposal.Snapshot, factors map[string]int16, diskLimit float64) factorsPlan {
	out := factorsPlan{factors: factors, failed: map[string]error{}}
	names := make([]string, 0, len(factors))
	for name := range factors {
		names = append(names, name)
	}
	slices.Sort(names)
	out.add(ctx, snapshot, names, diskLimit)
	return out
}

func (f *factorsPlan) add(ctx context.Context, snapshot *proposal.Snapshot, names []string, diskLimit float64) {
	if len(names) == 0 {
		return
	}
	op := placement.Operation{Mode: placement.ChangeReplicas, Factors: make(map[string]int16, len(names)), DiskLimit: diskLimit}
	for _, name := range names {
		op.Factors[name] = f.factors[name]
	}
	result, err := proposal.Make(snapshot, op)
	switch {
	case err == nil:
		f.steps = append(f.steps, result.Steps...)
		f.leftOut = append(f.leftOut, result.LeftOut...)
	case len(names) == 1 || ctx.Err() != nil:
		for _, name := range names {
			f.failed[name] = err
		}
	default:
		for _, half := range [][]string{names[:len(names)/2], names[len(names)/2:]} {
			f.add(ctx, onlyTopics(snapshot, half), half, diskLimit)
		}
	}
}

// onlyTopics returns the snapshot with only some topics, whose names are sorted.
func onlyTopics(snapshot *proposal.Snapshot, names []string) *proposal.Snapshot {
	out := *snapshot
	out.Partitions = nil
	for i := range snapshot.Partitions {
		if _, found := slices.BinarySearch(names, snapshot.Partitions[i].Topic); found {
			out.Partitions = append(out.Partitions, snapshot.Partitions[i])
		}
	}
	return &out
}

// targetAssignment returns the replicas that a partition has after its reassignment.
func targetAssignment(p *observed.Partition) []int32 {
	return brokerids.Without(p.Replicas, p.Removing)
}
