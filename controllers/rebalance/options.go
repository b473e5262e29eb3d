// Package rebalance is the rebalance controller. It runs five reconcilers, each in its own package below internal:
//
//   - rebalances executes KafkaRebalances on the clusters that Sluice runs.
//   - strimzi empties and fills brokers, and executes requested rebalances, on the clusters that Strimzi runs.
//   - leaders moves partition leadership off demoted brokers, and keeps leaders balanced.
//   - sampler measures the traffic that the other reconcilers plan with.
//   - monitor reports the health of the clusters.
package rebalance

import (
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
	"github.com/sluice-kafka/sluice/internal/rebalance/ccexecutor"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

// key names a KafkaRebalance or a Kafka.
type key = types.NamespacedName

// Options of the rebalance controller.
type Options struct {
	// CruiseControl returns the client of a Kafka's Cruise Control.
	CruiseControl func(kafka types.NamespacedName, at cruisecontrol.Location) ccexecutor.CruiseControl
	// Locks are the per-cluster locks that everything in this process takes before it moves replicas. If Locks is nil, the
	// controller creates locks of its own.
	Locks *moves.Locks
	// Metrics receives the metrics of the controller. If it is nil, none are exported.
	Metrics *metrics.Rebalance
	// ImbalanceFor is a minimum duration, like "for" in a Prometheus alert: partition leaders are changed only after the
	// brokers' traffic has been uneven for this long. Zero means half an hour.
	ImbalanceFor time.Duration
	// Clock is the source of time; the real clock if nil.
	Clock clock.Clock
	// OnlyHealth makes the controller move no replicas and only report the health of the clusters that Sluice runs.
	OnlyHealth bool
}

// Kafka has the calls that the controller makes to a Kafka cluster. Every call has its own timeout.
type Kafka = driver.Kafka

// Dial returns a client for the cluster of a Kafka; it should not connect yet. Its arguments brokers and controllers are
// the host:port addresses of the nodes' internal listeners. Both are empty for a cluster that Strimzi runs. Dial is called for
// each check and for each iteration of a plan, so it should reuse the clients that were closed.
type Dial = driver.Dial

// SettingsError is an error of Dial that lasts until a user corrects the connection settings. Its text says what to correct.
type SettingsError = driver.SettingsError

func (o Options) withDefaults() Options {
	if o.Locks == nil {
		o.Locks = &moves.Locks{}
	}
	if o.Metrics == nil {
		o.Metrics = metrics.NewRebalance(nil)
	}
	if o.Clock == nil {
		o.Clock = clock.RealClock{}
	}
	return o
}
