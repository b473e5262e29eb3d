// Package rebalance executes KafkaRebalances on the clusters that Sluice runs. It gathers the state of the
// resource and its cluster, internal/rebalance/kafkarebalance decides what to do next, and a runner, which knows
// nothing about KafkaRebalances, plans and executes the moves of replicas. For clusters that Strimzi runs, a
// second reconciler uses such a runner for scalings and for requests in annotations of the Kafka.
package rebalance

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
	"github.com/sluice-kafka/sluice/internal/rebalance/ccexecutor"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// key names a KafkaRebalance or a Kafka.
type key = types.NamespacedName

// Options of the rebalance controller.
type Options struct {
	// CruiseControl returns the client of a Kafka's Cruise Control.
	CruiseControl func(kafka types.NamespacedName, at cruisecontrol.Location) ccexecutor.CruiseControl
	// Locks are shared with everything else in this process that moves replicas; its own if nil.
	Locks *moves.Locks
	// Metrics to record in; none if nil.
	Metrics *metrics.Rebalance
	// ImbalanceFor is how long traffic must be uneven before leaders change; half an hour if zero.
	ImbalanceFor time.Duration
	// Clock; the real one if nil.
	Clock clock.Clock

	// measurements are shared by the reconcilers.
	measurements *measurements
}

// Kafka has the calls that the controller makes to a Kafka cluster. Every call has its own timeout.
type Kafka interface {
	proposal.Kafka
	executor.Kafka
	goal.Kafka
	// SetServers replaces the addresses of the nodes.
	SetServers(brokers, controllers []string) error
	// Close ends all calls.
	Close()
}

// Dial makes the client of a Kafka's cluster; it should not connect. The addresses are
// host:port pairs of the listeners between nodes; there are none for a cluster that Strimzi
// runs.
type Dial func(ctx context.Context, kafka types.NamespacedName, brokers, controllers []string) (Kafka, error)

// SettingsError is an error of Dial that lasts until a user changes something. It says what.
type SettingsError struct{ Err error }

// Error implements error.
func (e SettingsError) Error() string { return e.Err.Error() }

// servers returns the addresses of a Kafka's nodes.
type servers func(ctx context.Context, kafka key) (brokers, controllers []string, err error)

func (o Options) complete() Options {
	if o.Locks == nil {
		o.Locks = &moves.Locks{}
	}
	if o.Metrics == nil {
		o.Metrics = metrics.NewRebalance(nil)
	}
	if o.Clock == nil {
		o.Clock = clock.RealClock{}
	}
	if o.measurements == nil {
		o.measurements = newMeasurements(o.Clock)
	}
	return o
}
