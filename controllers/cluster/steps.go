package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"k8s.io/client-go/util/workqueue"

	"github.com/sluice-kafka/sluice/controllers/cluster/connection"
	"github.com/sluice-kafka/sluice/controllers/cluster/objects"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/cluster/rolling"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/kube/events"
)

// reconciliation is the state that the steps share while they reconcile one cluster.
type reconciliation struct {
	opts     Options
	recorder events.Recorder
	// live reads from the API server.
	live     objects.Reader
	state    *plan.State
	key      key
	admin    connection.Admin
	history  *history
	observed observed.Cluster
	plan     *plan.Plan
	// outcome records the parts of the plan that the steps could not carry out.
	outcome plan.Outcome
	// changes are the changes to Kubernetes objects that the plan needs.
	changes plan.Changes
	// objects writes the cluster's Kubernetes objects.
	objects *objects.Writer
	// brokerChanges are the changes that the configurations of brokers need.
	brokerChanges []plan.BrokerChange
	// warnings become conditions, in addition to the plan's own warnings.
	warnings []plan.Warning
	// poolErrors has the error of each pool that could not be written, by pool name.
	poolErrors map[string]error
	// evictions says which pods can safely be evicted. budgetClosed reports that the cluster's PodDisruptionBudget (PDB)
	// refuses all other evictions.
	evictions    rolling.Evictions
	budgetClosed bool
	// guard checks in the background that the evictions that the PDB allows stay safe.
	guard *budgetGuard
	// podsDeleted reports that pods were deleted in this reconciliation.
	podsDeleted bool
	// requeueSoon asks for another reconciliation after watchInterval. Steps set it while they wait for a change in Kafka,
	// which triggers no reconciliation.
	requeueSoon bool
	// cordonUnanswered reports that a request to cordon or uncordon a broker got no answer, so that replica moves have to wait.
	// It is not set again if the repeated request gets no answer either, so that a dead broker does not block the moves.
	cordonUnanswered bool
}

// achieved returns the plan, adjusted for the parts that the steps could not carry out.
func (r *reconciliation) achieved() *plan.Plan { return r.plan.After(r.state, r.outcome) }

// step is one step of a reconciliation.
type step struct {
	name string
	do   func(*reconciliation, context.Context) error
	// required reports that the later steps must not run if this step fails.
	required bool
	// evenIfInvalid reports that the step also runs while the Kafka or one of its node pools is invalid.
	evenIfInvalid bool
}

// steps in the order in which they run:
//
//  1. The cluster's ID is recorded before the first step (see recordClusterID), because a disk is unusable if it was formatted
//     with an ID that is then forgotten. The pools' finalizers are added before anything is created, because a pool that is
//     deleted without its finalizer loses its replicas.
//  2. The node IDs are recorded in the pools' statuses before the nodes are created, so that a node never gets another ID; and
//     before nodes are removed, so that a removal continues after a crash. Which brokers are new is recorded even earlier, in
//     the Kafka's status. Once their IDs are recorded, nothing distinguishes them from the old brokers, and they would never
//     get their share of the replicas.
//  3. The services, the network policy, the certificates, the PVCs and the ConfigMaps are created before the pods
//     that need them. Pods of controllers wait for permission to format their disks.
//  4. Brokers are cordoned before other configs change, in requests of their own: one config that
//     Kafka refuses fails the whole request, and a broker that is being drained must not take new
//     replicas.
//  5. Replicas are moved after every request to cordon was answered, even by a refusal. Otherwise some replicas would be moved
//     to brokers that are cordoned next.
//  6. Disks that outlive their nodes are marked before the nodes are removed. Removals come before
//     restarts, so that no node is restarted just before its removal. Brokers are unregistered
//     after their pods are gone.
//  7. The PDB is made to refuse all evictions before a missing pod is created, because that pod may be ready before its
//     replicas are in sync. The PDB allows evictions again, and gets the new number of pods, only after pods were created and
//     removed. The restart is the last step that changes pods, because it counts which of them are down.
//  8. The metadata version rises after the restarts, when all nodes run the new version.
//  9. Finally, the observed state of Kafka is published in a ConfigMap (the "facts"), and the statuses are written.
var steps = []step{
	{name: "add finalizers", do: (*reconciliation).addFinalizers, required: true},
	{name: "record new brokers", do: (*reconciliation).recordNewBrokers, required: true},
	{name: "record nodes", do: (*reconciliation).recordNodes, required: true},
	{name: "create services", do: (*reconciliation).createServices},
	{name: "request certificates", do: (*reconciliation).requestCertificates, evenIfInvalid: true},
	{name: "close disruption budget", do: (*reconciliation).closeDisruptionBudget, evenIfInvalid: true},
	{name: "create nodes", do: (*reconciliation).createNodes, evenIfInvalid: true},
	{name: "permit formatting", do: (*reconciliation).permitFormatting, evenIfInvalid: true},
	{name: "adopt pods", do: (*reconciliation).adoptPods},
	{name: "cordon", do: (*reconciliation).cordon, evenIfInvalid: true},
	{name: "configure", do: (*reconciliation).configure},
	{name: "rebalance", do: (*reconciliation).rebalance, evenIfInvalid: true},
	{name: "keep claims", do: (*reconciliation).keepClaims},
	{name: "remove nodes", do: (*reconciliation).removeNodes},
	{name: "unregister", do: (*reconciliation).unregister},
	{name: "remove finalizers", do: (*reconciliation).removeFinalizers},
	{name: "apply disruption budget", do: (*reconciliation).applyDisruptionBudget, evenIfInvalid: true},
	{name: "restart", do: (*reconciliation).restart},
	{name: "raise metadata version", do: (*reconciliation).raiseMetadataVersion},
	{name: "publish facts", do: (*reconciliation).publishFacts, evenIfInvalid: true},
}

// runSteps runs the steps in order. If a step fails, the later steps still run, unless the failed step is required. The
// statuses are written in any case.
func (r *reconciliation) runSteps(ctx context.Context) error {
	r.brokerChanges = r.plan.BrokerChanges(r.observed)
	var failures []error
	for _, s := range steps {
		if r.outcome.NotStarted != nil {
			break
		}
		if len(r.plan.Problems) > 0 && !s.evenIfInvalid {
			continue
		}
		err := s.do(r, ctx)
		if err == nil {
			continue
		}
		failures = append(failures, fmt.Errorf("%s: %w", s.name, err))
		if s.required || ctx.Err() != nil {
			break
		}
	}
	for _, pool := range slices.Sorted(maps.Keys(r.poolErrors)) {
		failures = append(failures, r.poolErrors[pool])
	}
	r.warnOfHealth(ctx)
	r.report()
	if err := r.writeStatuses(ctx, errors.Join(failures...)); err != nil {
		failures = append(failures, fmt.Errorf("write statuses: %w", err))
	}
	return errors.Join(failures...)
}

// watchInterval is how often a cluster is reconciled while it waits for Kafka, which sends no events.
const watchInterval = 5 * time.Second

// unansweredInterval is how often a cluster is reconciled while its brokers do not answer, so that its PDB opens soon after
// they answer again. Each attempt blocks a worker until the requests time out.
const unansweredInterval = 30 * time.Second

// requeueAfter is when to reconcile the cluster again without any event.
func (r *reconciliation) requeueAfter() time.Duration {
	after := r.opts.ResyncInterval
	if r.admin != nil && !r.observed.Registration.Known() {
		after = min(after, unansweredInterval)
	}
	if r.requeueSoon || r.plan.AwaitsKafka() {
		after = watchInterval
	}
	if d := r.plan.Certificates.RequeueAfter; d > 0 {
		after = min(after, d)
	}
	if d := r.plan.ScaleDown.RequeueAfter; d > 0 {
		after = min(after, d)
	}
	if d := r.plan.Rebalance.RequeueAfter; d > 0 {
		after = min(after, d)
	}
	return after
}

// concurrentCalls is how many objects of a cluster are written, or brokers called, at a time.
const concurrentCalls = 16

// inParallel calls do for 0 to n-1, and returns the errors in order.
func inParallel(ctx context.Context, n int, do func(int) error) error {
	failures := make([]error, n)
	workqueue.ParallelizeUntil(ctx, concurrentCalls, n, func(i int) { failures[i] = do(i) })
	return errors.Join(append(failures, ctx.Err())...)
}
