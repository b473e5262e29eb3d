package rebalance

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/rebalance/ccexecutor"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

var (
	// errInvalid means that the request cannot be planned.
	errInvalid = errors.New("it cannot be planned")
	// errOtherCluster means that a proposal was made for another cluster than the Kafka's current
	// one.
	errOtherCluster = errors.New("the proposal was made for a cluster that this Kafka had before")
	// errUnanswered means that running brokers have not reported their disks.
	errUnanswered = errors.New("waiting for the sizes of the replicas on")
	// errNotRunning means that there is no broker to ask.
	errNotRunning = errors.New("no broker of the cluster runs")
)

// maxUnanswered bounds the brokers that errUnanswered names.
const maxUnanswered = 5

func invalid(err error) error { return fmt.Errorf("%w: %w", errInvalid, err) }

// target is the cluster of a run.
type target struct {
	name key
	// id is Kafka's own ID of the cluster.
	id string
}

// is returns an error if brokers that report an ID belong to another cluster.
func (t target) is(id string) error {
	if id != t.id {
		return fmt.Errorf("the brokers belong to cluster %s, and Kafka %s has %s", id, t.name, t.id)
	}
	return nil
}

// runner plans and executes moves of replicas, one run at a time for each cluster. A run is identified by its
// holder, which is its name in the messages of others that wait for it.
type runner struct {
	dial    Dial
	servers servers
	locks   *moves.Locks
	clock   clock.Clock

	mu   sync.Mutex
	runs map[string]*run
	// locked are the clusters that are locked, by holder.
	locked map[string]string
}

// run is a proposal that is being executed. It is used by one worker at a time.
type run struct {
	target
	client   Kafka
	proposal *proposal.Proposal
	// The engine of the run sets one of these with its first turn.
	executor  *executor.Executor
	execution *ccexecutor.Execution
	// failed reports that the last turn failed: the nodes may have other addresses now.
	failed bool
	// outOfDate reports that so much has changed that it has to be planned again.
	outOfDate bool
}

func newRunner(dial Dial, at servers, locks *moves.Locks, c clock.Clock) *runner {
	return &runner{dial: dial, servers: at, locks: locks, clock: c, runs: map[string]*run{}, locked: map[string]string{}}
}

func (r *runner) connect(ctx context.Context, t target) (Kafka, error) {
	if r.servers == nil {
		return r.dial(ctx, t.name, nil, nil)
	}
	brokers, controllers, err := r.servers(ctx, t.name)
	if err != nil {
		return nil, err
	}
	if len(brokers) == 0 {
		return nil, fmt.Errorf("%w: Kafka %s", errNotRunning, t.name)
	}
	return r.dial(ctx, t.name, brokers, controllers)
}

// acquire locks a cluster until end is called. An error may be errBusy.
func (r *runner) acquire(t target, holder string) error {
	if t.id == "" {
		return fmt.Errorf("the status of Kafka %s has no clusterId yet", t.name)
	}
	if current, ok := r.locks.Acquire(t.id, holder); !ok {
		return fmt.Errorf("%w %s", errBusy, current)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if before, there := r.locked[holder]; there && before != t.id {
		r.locks.Release(before, holder)
	}
	r.locked[holder] = t.id
	return nil
}

// open locks a cluster for planning, and connects to it. Nobody moves replicas meanwhile: the throttles
// that are found would be theirs.
func (r *runner) open(ctx context.Context, t target, holder string) (kafka Kafka, release func(), err error) {
	if err := r.acquire(t, holder); err != nil {
		return nil, nil, err
	}
	if kafka, err = r.connect(ctx, t); err != nil {
		r.end(holder)
		return nil, nil, err
	}
	return kafka, func() { kafka.Close(); r.end(holder) }, nil
}

func (r *runner) observe(ctx context.Context, kafka Kafka, t target, on basis) (*proposal.Snapshot, error) {
	snapshot, err := proposal.Observe(ctx, kafka, proposal.ObserveOptions{Clock: r.clock, Cordons: on.cordons, Demoted: on.demoted})
	if err == nil {
		err = t.is(snapshot.ClusterID)
	}
	if err == nil {
		snapshot.SetTraffic(on.traffic)
	}
	return snapshot, err
}

// propose observes a cluster and plans the requested operation. An error may be errUnanswered, for as long as
// patience allows: a plan would take a broker that is only slow for one that is down.
func (r *runner) propose(ctx context.Context, t target, holder string, on basis, patience *goal.Watch,
	request func(*proposal.Snapshot) (placement.Operation, error),
) (*proposal.Proposal, error) {
	kafka, release, err := r.open(ctx, t, holder)
	if err != nil {
		return nil, err
	}
	defer release()
	snapshot, err := r.observe(ctx, kafka, t, on)
	if err != nil {
		return nil, err
	}
	silent := snapshot.Unanswered()
	if !patience.Final(goal.Verdict{Settling: len(silent) > 0}, r.clock.Now()) {
		return nil, fmt.Errorf("%w %s", errUnanswered, words.Brokers(silent, maxUnanswered))
	}
	op, err := request(snapshot)
	if err != nil {
		return nil, invalid(err)
	}
	p, err := proposal.Make(snapshot, op)
	if err != nil {
		return nil, invalid(err)
	}
	return p, nil
}

// check asks a cluster whether a goal is met. It only reads, and needs no lock.
func (r *runner) check(ctx context.Context, t target, g goal.Goal) goal.Verdict {
	unasked := func(err error) goal.Verdict {
		return goal.Verdict{Answer: goal.Unknown, Why: "Kafka could not be asked: " + err.Error(), Settling: true}
	}
	kafka, err := r.connect(ctx, t)
	if err != nil {
		return unasked(err)
	}
	defer kafka.Close()
	registration, err := kafka.DescribeCluster(ctx)
	if err == nil {
		err = t.is(registration.ClusterID)
	}
	if err != nil {
		return unasked(err)
	}
	return goal.Check(ctx, kafka, g)
}

// turn continues the execution of a proposal. The cluster stays locked until end is called. load returns the
// proposal if this process has not started with it.
func (r *runner) turn(ctx context.Context, t target, holder string, load func() (*proposal.Proposal, error), s executor.Settings) (executor.Progress, error) {
	run, err := r.run(ctx, t, holder, load)
	if err != nil {
		return executor.Progress{}, err
	}
	if run.executor == nil {
		run.executor = executor.New(run.client, run.proposal, r.clock)
	}
	s.Stop = s.Stop || run.outOfDate
	p, err := run.executor.Turn(ctx, s)
	run.failed = err != nil
	if err == nil {
		run.outOfDate = run.outOfDate || p.OutOfDate
		p.OutOfDate = run.outOfDate
	}
	return p, err
}

// run locks the cluster, and returns the run of a holder.
func (r *runner) run(ctx context.Context, t target, holder string, load func() (*proposal.Proposal, error)) (*run, error) {
	if err := r.acquire(t, holder); err != nil {
		return nil, err
	}
	r.mu.Lock()
	known := r.runs[holder]
	r.mu.Unlock()
	if known != nil && known.target == t {
		return known, r.refresh(ctx, known)
	}
	p, err := load()
	if err != nil {
		return nil, err
	}
	if p.ClusterID != t.id {
		return nil, errOtherCluster
	}
	kafka, err := r.connect(ctx, t)
	if err != nil {
		return nil, err
	}
	fresh := &run{target: t, client: kafka, proposal: p}
	r.mu.Lock()
	defer r.mu.Unlock()
	if known != nil {
		known.client.Close()
	}
	r.runs[holder] = fresh
	return fresh, nil
}

// has reports whether this process has begun a run of a holder.
func (r *runner) has(holder string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.runs[holder] != nil
}

// refresh updates the addresses of the nodes after a failed turn.
func (r *runner) refresh(ctx context.Context, known *run) error {
	if !known.failed || r.servers == nil {
		return nil
	}
	brokers, controllers, err := r.servers(ctx, known.name)
	if err != nil {
		return err
	}
	if len(brokers) == 0 {
		return fmt.Errorf("%w: Kafka %s", errNotRunning, known.name)
	}
	return known.client.SetServers(brokers, controllers)
}

// end ends a run and unlocks its cluster.
func (r *runner) end(holder string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if known := r.runs[holder]; known != nil {
		known.client.Close()
		delete(r.runs, holder)
	}
	if cluster, there := r.locked[holder]; there {
		r.locks.Release(cluster, holder)
		delete(r.locked, holder)
	}
}

// endAll ends all runs of this process; another one continues them.
func (r *runner) endAll() {
	r.mu.Lock()
	holders := slices.Collect(maps.Keys(r.locked))
	r.mu.Unlock()
	for _, holder := range holders {
		r.end(holder)
	}
}
