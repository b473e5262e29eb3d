package driver

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kube/brokerhosts"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// Kafka is the client through which the controller calls a Kafka cluster. Every call has its own timeout.
type Kafka interface {
	proposal.Kafka
	executor.Kafka
	goal.Kafka
	// SetServers replaces the addresses of the nodes.
	SetServers(brokers, controllers []string) error
	// Close ends the use of the client.
	Close()
}

// Dial lends a client for the cluster of a Kafka resource, given the addresses of its brokers and controllers.
type Dial func(ctx context.Context, kafka Key, brokers, controllers []string) (Kafka, error)

// SettingsError is an error of Dial that lasts until a user corrects the connection settings. Its text says what to correct.
type SettingsError struct{ Err error }

// Error implements error.
func (e SettingsError) Error() string { return e.Err.Error() }

// ErrNoBrokerRunning means that there is no broker to ask.
var ErrNoBrokerRunning = errors.New("no broker of the cluster runs")

// Cluster identifies the brokers of a Kafka resource.
type Cluster struct {
	Name Key
	// ID is Kafka's own ID of the cluster.
	ID string
	// RunByStrimzi is true if Strimzi, not Sluice, runs the brokers. Connect then uses DialStrimzi instead of Dial.
	RunByStrimzi bool
}

// ClusterOf returns the current cluster of a Kafka.
func ClusterOf(kafka *apiv1.Kafka) Cluster {
	// RebalanceOwner tells three setups apart: Sluice runs the brokers (SluiceRunsCluster), Strimzi runs them while Sluice moves
	// their replicas, or Strimzi does both.
	return Cluster{Name: client.ObjectKeyFromObject(kafka), ID: kafka.Status.ClusterID,
		RunByStrimzi: moves.PolicyOf(kafka).RebalanceOwner() != moves.SluiceRunsCluster}
}

// CheckID returns an error if id, the cluster ID that the brokers report, differs from the ID in the Kafka's status.
func (c Cluster) CheckID(id string) error {
	if id != c.ID {
		return fmt.Errorf("the brokers report the cluster ID %s, but status.clusterId of Kafka %s is %s: "+
			"check that Sluice connects to the right brokers", id, c.Name, c.ID)
	}
	return nil
}

// LocksOf returns the locks as the operations of a Kafka see them. Their methods take the cluster's ID.
func (e *Env) LocksOf(c Cluster) *moves.Locks { return e.Locks.For(c.Name.String()) }

// IsMoving reports whether an operation of this process has locked a cluster.
func (e *Env) IsMoving(c Cluster) bool { return e.LocksOf(c).IsLocked(c.ID) }

// ConnectionSettings are the parts of a Kafka resource that a connection depends on. Callers compare two values to find out
// whether they have to check their access again.
type ConnectionSettings struct {
	generation            int64
	listener, credentials string
}

// ConnectionSettingsOf returns the current settings of a Kafka.
func ConnectionSettingsOf(k *apiv1.Kafka) ConnectionSettings {
	return ConnectionSettings{k.Generation, k.Annotations[apiv1.AnnotationTopicsListener], k.Annotations[apiv1.AnnotationTopicsCredentials]}
}

// Connect borrows a client, which the caller closes after one round of calls. A caller that kept it would miss a new address, CA
// or password.
func (e *Env) Connect(ctx context.Context, c Cluster) (Kafka, error) {
	if c.RunByStrimzi {
		return e.DialStrimzi(ctx, c.Name, nil, nil)
	}
	brokers, controllers, err := e.nodeAddresses(ctx, c.Name)
	if err != nil {
		return nil, err
	}
	return e.Dial(ctx, c.Name, brokers, controllers)
}

// nodeAddresses returns the addresses of the nodes of a cluster that Sluice runs.
func (e *Env) nodeAddresses(ctx context.Context, kafka Key) (brokers, controllers []string, err error) {
	var pods corev1.PodList
	// e.Live is a client that reads from the API server, without a cache.
	err = e.Live.List(ctx, &pods, client.InNamespace(kafka.Namespace),
		client.MatchingLabels{apiv1.LabelCluster: kafka.Name, apiv1.LabelComponentType: apiv1.ComponentKafka})
	if err != nil {
		return nil, nil, fmt.Errorf("listing the pods of Kafka %s: %w", kafka, err)
	}
	brokers, controllers = brokerhosts.Servers(kafka, func(yield func(*corev1.Pod) bool) {
		for i := range pods.Items {
			if !yield(&pods.Items[i]) {
				return
			}
		}
	})
	if len(brokers) == 0 {
		return nil, nil, fmt.Errorf("%w: Kafka %s", ErrNoBrokerRunning, kafka)
	}
	return brokers, controllers, nil
}

// Observe connects to a cluster and takes the snapshot that a plan in the given mode needs. policy has the Kafka and its
// related Kubernetes resources. They say which brokers the snapshot marks as closed (must get no new replicas) or demoted
// (must lead no partitions).
func (e *Env) Observe(ctx context.Context, policy moves.Policy, mode placement.Mode) (*proposal.Snapshot, error) {
	closed, err := policy.BrokersClosedToReplicas()
	if err != nil {
		return nil, err
	}
	demoted, err := policy.Demoted()
	if err != nil && !policy.UsesCruiseControl() { // Cruise Control ignores demotions
		return nil, err
	}
	cluster := ClusterOf(policy.Kafka)
	kafka, err := e.Connect(ctx, cluster)
	if err != nil {
		return nil, err
	}
	defer kafka.Close()
	snapshot, err := proposal.Observe(ctx, kafka, proposal.ObserveOptions{
		Clock: e.Clock, Excluded: moves.BrokerIDSet(closed), Demoted: demoted, WithoutThrottles: mode.OnlyReorders(),
	})
	if err != nil {
		return nil, err
	}
	return snapshot, cluster.CheckID(snapshot.ClusterID)
}

// Checker returns a function that asks Kafka whether the goal of a rebalance, such as an empty broker, is met. The check takes
// into account which brokers must get no new replicas, or are demoted, at the time of the check. It only reads, so it needs no
// lock on the cluster.
func (e *Env) Checker(policy moves.Policy) moves.Checker {
	unknownVerdict := func(err error) goal.Verdict {
		// Settling makes the caller repeat the check for a while, because Kafka may soon answer again.
		return goal.Verdict{Answer: goal.Unknown, Why: "Kafka could not be asked: " + err.Error(), Settling: true}
	}
	return func(ctx context.Context, g goal.Goal) goal.Verdict {
		// Nothing is executed here. The settings only serve to get the brokers that are cordoned or demoted.
		settings, err := policy.WithCordonsAndDemotions(executor.Settings{})
		if err != nil {
			return unknownVerdict(err)
		}
		g.Cordons = settings.Cordons
		g.DemotedNow = settings.Demoted
		cluster := ClusterOf(policy.Kafka)
		kafka, err := e.Connect(ctx, cluster)
		if err != nil {
			return unknownVerdict(err)
		}
		defer kafka.Close()
		registration, err := kafka.DescribeCluster(ctx)
		if err == nil {
			err = cluster.CheckID(registration.ClusterID)
		}
		if err != nil {
			return unknownVerdict(err)
		}
		return goal.Check(ctx, kafka, g)
	}
}
