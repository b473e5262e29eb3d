package replicationfactor

import (
	"context"
	"errors"
	"time"

	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// Limits are the limits that the Kubernetes resources of a cluster set.
type Limits struct {
	// Namespace and Name of the Kafka resource; empty without one.
	Namespace, Name string
	// Cordons are the brokers that take no new replicas.
	Cordons moves.Closed
	// Demoted brokers become no preferred leaders.
	Demoted map[int32]bool
	// DiskLimit is the share of a disk that may be used; the planner's default if zero.
	DiskLimit float64
	// CruiseControl, if set, executes the next run. With RackAware a factor needs as many racks.
	CruiseControl cruisecontrol.Location
	RackAware     bool
	// Paused says why no replica may be copied or removed now; empty if they may.
	Paused string
}

// LimitsOf returns what a policy means for changes of replication factors.
func LimitsOf(policy moves.Policy) (limits Limits, err error) {
	k := policy.Kafka
	limits = Limits{Namespace: k.Namespace, Name: k.Name, RackAware: k.Spec.Kafka.Rack != nil}
	blocker := policy.Blocker(moves.ReplicationFactor)
	if blocker.Cause == moves.OtherEngine { // the connection has not been replaced yet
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

// refreshLimits reads the limits for a turn. After an error the last ones stay in effect, but a pause still begins: an
// invalid annotation must not keep a user from stopping the copies.
func (e *Engine) refreshLimits(ctx context.Context) {
	if !e.isIdle() && e.opts.Clock.Since(e.limitsReadAt) < limitsInterval {
		return
	}
	e.limitsReadAt = e.opts.Clock.Now()
	switch limits, err := e.opts.Limits(ctx); {
	case err == nil:
		e.limits = limits
	case limits.Name != "": // the Kafka itself was read
		e.limits.Paused = limits.Paused
	}
}

// addCordons adds these cordons to a snapshot as if Kafka had reported them, so that topics behave the same
// on every version.
func addCordons(s *proposal.Snapshot, cordons moves.Closed) {
	for i := range s.Brokers {
		b := &s.Brokers[i]
		if c := cordons[b.ID]; c != moves.Open {
			b.Cordoned = true
			b.Why, b.Remedy = c.Describe()
		}
	}
}
