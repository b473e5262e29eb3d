package replicationfactor

import (
	"context"
	"errors"
	"time"

	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// Limits are the settings, read from a cluster's Kubernetes resources, that say whether and how replication factors may be
// changed.
type Limits struct {
	// Namespace and Name identify the Kafka resource. They are empty if the cluster has no such resource.
	Namespace, Name string
	// Cordons are the brokers that take no new replicas.
	Cordons moves.Closed
	// Demoted are the brokers that must not become preferred leaders.
	Demoted map[int32]bool
	// DiskLimit is the fraction of a disk that may be used. Zero means the planner's default.
	DiskLimit float64
	// CruiseControl is the address of the Cruise Control that executes new changes. If it is not set, Sluice executes them
	// itself. RackAware makes Cruise Control refuse a replication factor that exceeds the number of racks.
	CruiseControl cruisecontrol.Location
	RackAware     bool
	// Paused says why no replica may be copied or removed now; empty if they may.
	Paused string
}

// LimitsOf reads the Limits from policy, which holds a Kafka resource and its related resources.
func LimitsOf(policy moves.Policy) (limits Limits, err error) {
	k := policy.Kafka
	limits = Limits{Namespace: k.Namespace, Name: k.Name, RackAware: k.Spec.Kafka.Rack != nil}
	blocker := policy.Blocker(moves.ReplicationFactor)
	// The Kafka was changed to use a Cruise Control whose URL is unknown, and this Engine has not been replaced yet.
	if blocker.Cause == moves.OtherEngine {
		return limits, errors.New(blocker.Explain("no replica is moved"))
	}
	limits.Paused = blocker.Explain("no replica is moved")
	if limits.DiskLimit, err = policy.DiskLimit(); err != nil {
		return limits, err
	}
	if limits.CruiseControl, err = policy.CruiseControl(); err != nil {
		return limits, err
	}
	if limits.Demoted, err = policy.Demoted(); err != nil {
		return limits, err
	}
	limits.Cordons, err = policy.Closed()
	return limits, err
}

// limitsInterval is how often the limits are read while replicas are being copied.
const limitsInterval = 10 * time.Second

// refreshLimits updates e.limits for a call of Engine.Turn. If reading the limits fails, the previous limits stay in effect.
// Paused is updated even then, because an invalid annotation on the Kafka resource must not keep a user from pausing the
// copies.
func (e *Engine) refreshLimits(ctx context.Context) {
	if !e.isIdle() && e.opts.Clock.Since(e.limitsReadAt) < limitsInterval {
		return
	}
	e.limitsReadAt = e.opts.Clock.Now()
	switch limits, err := e.opts.Limits(ctx); {
	case err == nil:
		e.limits = limits
	case limits.Name != "": // The Kafka resource was read, so Paused is valid.
		e.limits.Paused = limits.Paused
	}
}

// addCordons marks the given brokers as cordoned in a snapshot, as if Kafka had reported that. Changes of replication
// factors then avoid these brokers even on Kafka versions that have no cordons.
func addCordons(s *proposal.Snapshot, cordons moves.Closed) {
	for i := range s.Brokers {
		b := &s.Brokers[i]
		if c := cordons[b.ID]; c != moves.Open {
			b.Cordoned = true
			b.Why, b.Remedy = c.Describe()
		}
	}
}
