package replicationfactor

import (
	"context"
	"errors"
	"time"

	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// Limits holds all settings of a cluster that matter for changing replication factors, not only numeric limits: which Kafka
// resource the cluster has, who executes the changes, and which brokers they may use. The settings are read from the cluster's
// Kubernetes resources.
type Limits struct {
	// Namespace and Name identify the Kafka resource. They are empty if the cluster has no such resource.
	Namespace, Name string
	// Cordons maps each broker that takes no new replicas to the reason, such as a cordon or a scale-down.
	Cordons moves.ClosedBrokers
	// Demoted are the brokers that must not become preferred leaders.
	Demoted map[int32]bool
	// DiskLimit is the fraction of a disk that may be used. Zero means the planner's default.
	DiskLimit float64
	// CruiseControl is the address of the Cruise Control that executes new changes. If it is not set, Sluice executes them
	// itself. RackAware makes Cruise Control refuse a replication factor that exceeds the number of racks.
	CruiseControl cruisecontrol.Location
	RackAware     bool
	// Paused is the message that says why copying and removing replicas is paused. It is empty if both are allowed.
	Paused string
}

// ClusterSettingsOf reads a cluster's settings from policy, which holds a Kafka resource and its related resources.
func ClusterSettingsOf(policy moves.Policy) (settings Limits, err error) {
	k := policy.Kafka
	settings = Limits{Namespace: k.Namespace, Name: k.Name, RackAware: k.Spec.Kafka.Rack != nil}
	blocker := policy.Blocker(moves.ReplicationFactor)
	// The user has switched the Kafka resource to a Cruise Control whose URL is unknown. This Engine was created before that,
	// and must not move replicas itself, because Cruise Control would undo the moves.
	if blocker.Cause == moves.OtherEngine {
		return settings, errors.New(blocker.MessageWithEffect("no replica is moved"))
	}
	settings.Paused = blocker.MessageWithEffect("no replica is moved")
	if settings.DiskLimit, err = policy.DiskLimit(); err != nil {
		return settings, err
	}
	if settings.CruiseControl, err = policy.CruiseControl(); err != nil {
		return settings, err
	}
	if settings.Demoted, err = policy.Demoted(); err != nil {
		return settings, err
	}
	settings.Cordons, err = policy.BrokersClosedToReplicas()
	return settings, err
}

// settingsInterval is how often the settings are read while replicas are being copied.
const settingsInterval = 10 * time.Second

// refreshSettings updates e.settings for one iteration of the Engine. If reading the settings fails, the previous settings
// stay in effect. The pause message (Paused) is updated even then, because an invalid annotation on the Kafka resource must
// not keep a user from pausing the copies.
func (e *Engine) refreshSettings(ctx context.Context) {
	if !e.isIdle() && e.opts.Clock.Since(e.settingsReadAt) < settingsInterval {
		return
	}
	e.settingsReadAt = e.opts.Clock.Now()
	switch settings, err := e.opts.ClusterSettings(ctx); {
	case err == nil:
		e.settings = settings
	case settings.Name != "": // The Kafka resource was read, so the pause message is up to date.
		e.settings.Paused = settings.Paused
	}
}

// addCordons marks the given brokers as cordoned in a snapshot, as if Kafka had reported that. Changes of replication
// factors then avoid these brokers even on Kafka versions that have no cordons.
func addCordons(s *proposal.Snapshot, cordons moves.ClosedBrokers) {
	for i := range s.Brokers {
		b := &s.Brokers[i]
		if c := cordons[b.ID]; c != moves.NotClosed { // the zero value, NotClosed, means that the broker may get replicas
			b.Cordoned = true
			b.CordonReason, b.CordonRemedy = c.Describe()
		}
	}
}
