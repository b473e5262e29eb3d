package rebalance

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/rebalance/strimziscaling"
)

// This file makes a rebalance respect the Kafka resource that the user has named. The command gives way to the operator, and
// takes no lock, which a sleeping computer would keep.

const (
	// While replicas move, the resources are read every rereadInterval. A read must not hold up the executor for longer.
	rereadInterval = 5 * time.Second
	// longPlan is the estimated duration from which a user may leave the computer alone.
	longPlan = 2 * time.Minute
)

// Resources are the Kubernetes objects of a cluster that limit a rebalance.
type Resources struct {
	moves.Policy
	Rebalances []apiv1.KafkaRebalance
	// Record is empty unless Sluice moves replicas beside Strimzi.
	Record strimziscaling.Record
}

// operatorsWork says which moves of an operator are running or due, and how to take over. It is empty if there are none.
func (r Resources) operatorsWork() (work, takeOver string) {
	scaling, auto := r.StrimziScaling(r.Record.KnownBrokers), r.Kafka.Status.AutoRebalance
	isGrowing := scaling.AwaitsNodeIDs && !scaling.IsModeOff(apiv1.ModeAddBrokers)
	running := slices.IndexFunc(r.Rebalances, func(k apiv1.KafkaRebalance) bool {
		return !apiv1.Paused(&k) && (k.State() == apiv1.RebalanceRebalancing || (k.State() == apiv1.RebalanceProposalReady && kafkarebalance.IsApproved(&k)))
	})
	switch isAutomatic := auto != nil && cmp.Or(auto.State, apiv1.AutoRebalanceIdle) != apiv1.AutoRebalanceIdle; {
	case !r.Blocker(moves.Scaling).Blocks() && (r.Record.Running() || !scaling.Done() || isGrowing):
		return "the operator is scaling or rebalancing this cluster", "annotate the Kafka with " + apiv1.AnnotationPauseRebalance + "=true"
	case isAutomatic && r.StrimziRunsCruiseControl():
		return "Strimzi is scaling this cluster", "undo the scaling"
	case isAutomatic && r.Kafka.HandedOver() && !apiv1.Paused(r.Kafka):
		return "the operator is scaling or rebalancing this cluster", "annotate the Kafka with " + apiv1.AnnotationAutoRebalance + "=none"
	case running >= 0:
		return "the KafkaRebalance " + r.Rebalances[running].Name + " is under way", "annotate it with " + apiv1.AnnotationRebalance + "=stop"
	}
	return "", ""
}

// limits is what the resources said when they were last read.
type limits struct {
	closed, demoted map[int32]bool
	diskLimit       float64
	throttle        int64
	// conflict is set if the command would copy replicas at the same time as an operator.
	conflict error
	triedAt  time.Time
	isStale  bool
}

func (c *Command) readLimits(ctx context.Context) error {
	defer func() { c.limits.triedAt = c.Clock.Now() }()
	r, err := c.ReadResources(ctx)
	if err != nil {
		return err
	}
	closed, closedErr := r.BrokersClosedToReplicas()
	demoted, demotedErr := r.Demoted()
	diskLimit, diskErr := r.DiskLimit()
	throttle, throttleErr := r.Throttle()
	if err := cmp.Or(closedErr, demotedErr, diskErr, throttleErr); err != nil {
		return err
	}
	c.limits = limits{closed: moves.BrokerIDSet(closed), demoted: demoted, diskLimit: diskLimit, throttle: throttle}
	if work, takeOver := r.operatorsWork(); work != "" && !c.onlyChangesLeaders() {
		c.limits.conflict = fmt.Errorf("%s: wait until that is done, or %s", work, takeOver)
	}
	return nil
}

// respectResources reads the limits before a plan is made or continued, and refuses what they forbid.
func (c *Command) respectResources(ctx context.Context) error {
	if c.ReadResources == nil {
		return nil
	}
	if err := c.readLimits(ctx); err != nil {
		return err
	}
	c.Options.Throttle = cmp.Or(c.Options.Throttle, c.limits.throttle)
	if op := c.operation(); op.Mode == placement.PromoteBrokers && slices.ContainsFunc(op.Brokers, func(id int32) bool { return c.limits.demoted[id] }) {
		return fmt.Errorf("--promote-brokers: the annotation %s of the Kafka demotes one of these brokers: remove the broker there", apiv1.AnnotationDemote)
	}
	if c.limits.conflict != nil && c.Options.DryRun {
		c.warn([]string{"the plan cannot run now, because " + c.limits.conflict.Error()})
		return nil
	}
	return c.limits.conflict
}

// followResources passes new limits to the executor, and stops when an operator begins to move replicas. If the resources cannot
// be read, the last limits stay, because the executor must go on guarding the disks.
func (r *execution) followResources() {
	if r.ReadResources != nil && !r.settings.Stop && r.Clock.Since(r.limits.triedAt) >= rereadInterval {
		ctx, cancel := context.WithTimeout(r.ExitNowCtx, rereadInterval)
		defer cancel()
		switch err := r.readLimits(ctx); {
		case err != nil && !r.limits.isStale:
			r.limits.isStale = true
			r.view.say("For now, changes to the Kafka go unnoticed: %v", err)
		case r.limits.conflict != nil:
			r.settings.Stop, r.stoppedForConflict = true, true
			r.view.say("Stopping, because %v.", r.limits.conflict)
		}
	}
	r.settings.Cordons, r.settings.Demoted = r.limits.closed, r.limits.demoted
}

func (c *Command) warnAboutSleep(p *proposal.Proposal) {
	if c.ReadResources != nil && p.Duration(expectedCopyRate(c.Options)) >= longPlan {
		c.say("Keep this computer awake. While it sleeps or is offline, Kafka finishes the running copies, but the throttles stay, " +
			"and nothing cancels a copy that fills a disk. The command continues afterward. The operator can move replicas unattended: see docs/guides/scaling.md.")
	}
}
