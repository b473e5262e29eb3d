package driver

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/sluice-kafka/sluice/internal/kube/reach"
	"github.com/sluice-kafka/sluice/internal/rebalance/ccexecutor"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

// Executions keeps the cluster locks, Kafka clients and engines of the plans that one reconciler is executing. An engine is
// what moves the replicas: Sluice's builtin executor, or Cruise Control. Everything is stored under the name of the holder,
// which is the KafkaRebalance or automatic operation that holds the lock on the cluster.
type Executions struct {
	env *Env

	mu       sync.Mutex
	byHolder map[string]*Execution
	// lockedClusterIDs has the ID of the cluster that each holder has locked.
	lockedClusterIDs map[string]string
}

// Execution is a plan that is being executed. It is used by one goroutine at a time.
type Execution struct {
	// Client stays the same, so engines may keep it. Open replaces the client behind it.
	Client *borrowedClient
	Plan   *proposal.Proposal
	// CruiseControl tracks the task in Cruise Control. It is nil with the builtin engine.
	CruiseControl *ccexecutor.Execution

	cluster  Cluster
	executor *executor.Executor
	// reconnectErr says why Open could not replace the client.
	reconnectErr error
}

// borrowedClient forwards calls to the client that was borrowed last.
type borrowedClient struct{ Kafka }

// Job says which plan to execute in which cluster.
type Job struct {
	Cluster Cluster
	Holder  moves.Holder
	// Load returns the stored plan. Open calls it only as long as there is no Execution for the job.
	Load func(context.Context) (*proposal.Proposal, error)
}

// NewExecutions returns the Executions of a reconciler.
func NewExecutions(env *Env) *Executions {
	return &Executions{env: env, byHolder: map[string]*Execution{}, lockedClusterIDs: map[string]string{}}
}

// Lock locks a cluster until End is called. An error may be moves.ErrBusy.
func (x *Executions) Lock(c Cluster, holder moves.Holder) error {
	if c.ID == "" {
		return fmt.Errorf("the status of Kafka %s has no clusterId yet", c.Name)
	}
	if blocker, ok := x.env.LocksOf(c).Lock(c.ID, holder); !ok {
		return blocker.Busy()
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if previous, isLocked := x.lockedClusterIDs[holder.Name]; isLocked && previous != c.ID {
		x.env.Locks.Release(previous, holder.Name)
	}
	x.lockedClusterIDs[holder.Name] = c.ID
	return nil
}

// PlanRequest is the input for making a plan with the builtin engine.
type PlanRequest struct {
	// Policy has the Kafka and the other resources that say where replicas may be moved.
	Policy moves.Policy
	Holder moves.Holder
	Mode   placement.Mode
	// Operation returns what to plan, given a snapshot of the cluster. If the result has no DiskLimit, the policy's limit
	// applies.
	Operation func(*proposal.Snapshot) (placement.Operation, error)
	// Traffic is the measured traffic to balance. If it is nil, the plan goes by the sizes and counts of replicas only.
	Traffic *traffic.Measurement
}

// Plan observes the cluster, and makes the next plan of a rebalance. run tracks that rebalance across its plans.
//
// Plan locks the cluster meanwhile. Otherwise the plan could mistake the replication throttles of another running rebalance
// for the user's own, and restore them when it ends.
func (x *Executions) Plan(ctx context.Context, run *moves.Run, request PlanRequest) (*proposal.Proposal, error) {
	// When several operations want the lock, their kinds decide which goes first. InMode returns a copy of the holder with the
	// kind that fits the mode: a rebalance that only changes leaders is a kind of its own, because it copies no data.
	if err := x.Lock(ClusterOf(request.Policy.Kafka), request.Holder.InMode(request.Mode)); err != nil {
		return nil, err
	}
	defer x.End(request.Holder.Name)
	snapshot, err := x.env.Observe(ctx, request.Policy, request.Mode)
	if err != nil {
		return nil, err
	}
	snapshot.SetTraffic(request.Traffic)
	op, err := request.Operation(snapshot)
	if err == nil && op.DiskLimit == 0 {
		op.DiskLimit, err = request.Policy.DiskLimit()
	}
	if err != nil {
		return nil, moves.Invalid(err)
	}
	return run.Plan(snapshot, op)
}

// BuiltinEngine returns the builtin engine for a job. Each call of the engine's RunIteration observes the cluster once and advances the
// plan. The cluster stays locked from the first such call until End is called.
func (x *Executions) BuiltinEngine(job Job, policy moves.Policy) moves.Engine {
	return moves.Engine{RunIteration: func(ctx context.Context, settings executor.Settings) (none executor.Progress, err error) {
		e, err := x.Open(ctx, job)
		if err != nil {
			return none, err
		}
		if settings, err = policy.WithCordonsAndDemotions(settings); err != nil {
			return none, err
		}
		if e.executor == nil {
			e.executor = executor.New(e.Client, e.Plan, x.env.Clock)
		}
		// Some operations, such as a demotion and a rebalance, may hold the cluster's lock together. BeginTurn takes a second,
		// exclusive lock for this one iteration, so that neither operation overwrites a reassignment that the other has just
		// started.
		endTurn, err := x.env.LocksOf(job.Cluster).BeginTurn(ctx, job.Cluster.ID)
		if err != nil {
			return none, err
		}
		defer endTurn()
		// executor.Turn locks nothing. It runs one iteration: it observes the cluster and advances the plan.
		progress, err := e.executor.Turn(ctx, settings)
		if err != nil && e.reconnectErr != nil {
			err = e.reconnectErr // it says what to correct
		}
		return progress, err
	}}
}

// Open returns the execution of a job. The first call loads the plan and locks the cluster. Every call borrows the Kafka
// client anew.
func (x *Executions) Open(ctx context.Context, job Job) (*Execution, error) {
	previous := x.Of(job.Holder.Name)
	if previous != nil && previous.cluster == job.Cluster {
		x.reconnect(ctx, previous)
		return previous, nil
	}
	// The holder's priority for the lock depends on the rebalance mode, such as full or remove-brokers. The mode is taken from
	// the stored plan, because the request may have been edited since. The cluster is locked even if the plan cannot be loaded,
	// because the plan's reassignments may be in flight.
	plan, loadErr := job.Load(ctx)
	if loadErr == nil {
		job.Holder = job.Holder.InMode(plan.Operation.Mode)
	}
	if err := cmp.Or(x.Lock(job.Cluster, job.Holder), loadErr); err != nil {
		return nil, err
	}
	if plan.ClusterID != job.Cluster.ID {
		return nil, moves.ErrOtherCluster
	}
	kafka, err := x.env.Connect(ctx, job.Cluster)
	if err != nil {
		return nil, err
	}
	if previous != nil {
		previous.Client.Close()
	}
	e := &Execution{cluster: job.Cluster, Client: &borrowedClient{kafka}, Plan: plan}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.byHolder[job.Holder.Name] = e
	return e, nil
}

// Of returns the execution of a holder, or nil if this process has not begun to execute the holder's plan.
func (x *Executions) Of(holder string) *Execution {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.byHolder[holder]
}

// reconnect gives an execution a client with the current address, CA and credentials. If there is none that works, for example
// because the Secret was deleted, the execution keeps its client, which may still be able to finish or stop the plan.
func (x *Executions) reconnect(ctx context.Context, e *Execution) {
	var kafka Kafka
	if kafka, e.reconnectErr = x.env.Connect(ctx, e.cluster); e.reconnectErr != nil {
		return
	}
	current, _ := e.Client.Kafka.(*reach.Client)
	if next, _ := kafka.(*reach.Client); current != nil && next != nil {
		var keeps bool
		if keeps, e.reconnectErr = current.IsBetterThan(ctx, next); keeps {
			next.Close()
			return
		}
	}
	e.Client.Close()
	e.Client.Kafka = kafka
}

// End closes the client of a holder, and unlocks its cluster.
func (x *Executions) End(holder string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if e := x.byHolder[holder]; e != nil {
		e.Client.Close()
		delete(x.byHolder, holder)
	}
	if cluster, isLocked := x.lockedClusterIDs[holder]; isLocked {
		x.env.Locks.Release(cluster, holder)
		delete(x.lockedClusterIDs, holder)
	}
}

// EndAll calls End for every holder when the process stops. The operator pod that leads next continues the stored plans.
func (x *Executions) EndAll() {
	x.mu.Lock()
	holders := slices.Collect(maps.Keys(x.lockedClusterIDs))
	x.mu.Unlock()
	for _, holder := range holders {
		x.End(holder)
	}
}
