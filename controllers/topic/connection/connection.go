// Package connection keeps a Kafka cluster connected: it reads credentials, checks that no other connection reaches the same
// cluster, and detects outages.
package connection

import (
	"context"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/kube/reach"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
)

// Pool creates the connections to all Kafka clusters, and ensures that no two of them lead to the
// same cluster.
type Pool struct {
	// Dial creates the clients of a cluster; it should not connect.
	Dial func(Cluster) (Clients, error)
	// Live reads Secrets directly from the API server, because Secrets are neither watched nor cached.
	Live client.Reader
	// Finder finds the addresses, CAs and credentials. If it is nil, no CA is remembered.
	Finder   *reach.Finder
	Recorder events.Recorder
	Metrics  *metrics.Topic
	Clock    clock.Clock
	// RunsClusters is set if this operator also deploys Kafka clusters. The operator may then read the client certificates with
	// which it authenticates to the brokers of those clusters.
	RunsClusters bool
	// UnreachableAfter is how long a cluster must be unreachable before the outage is reported.
	UnreachableAfter time.Duration

	clusterIDs clusterIDRegistry
}

// Owner is the component that holds a Connection: the reconcile loop for the cluster's topics. The Owner is notified when the
// state of the connection changes.
type Owner interface {
	// Connected is called after a new connection was made.
	Connected()
	// OutageReported is called after an Event has reported that Kafka is unreachable. message describes the outage.
	OutageReported(ctx context.Context, message string)
}

// Connection is the connection to one Kafka cluster. Its clients are replaced when its settings or
// credentials change.
type Connection struct {
	// ID is the result of Cluster.ID, not the cluster ID that Kafka reports.
	ID string

	pool  *Pool
	owner Owner
	// lender has the current Kafka clients, and keeps replaced clients open until the batches that use them have ended.
	lender  clientLender
	outage  outage
	refusal refusal
	// areClientsRefused is set if Kafka refused the last new connection of the current clients. Check tried one at probedAt.
	areClientsRefused atomic.Bool
	probedAt          time.Time
	// connectedWith has the settings of the current clients. Only Check uses it.
	connectedWith  Cluster
	reportedEvents events.Once[problemKind]
	recheckSignal  chan struct{}

	mu      sync.Mutex
	cluster Cluster
	// blocker is the problem in the cluster's settings that prevents connecting, or nil.
	blocker *BlockedError
	// servers are the addresses that Check connected to last.
	servers []string
}

// problemKind is the key under which Connection.reportedEvents remembers an ongoing problem, so that the problem's Event is
// recorded only once.
type problemKind int

const (
	connectionBlocked problemKind = iota
	brokerConfigWarning
)

// New returns an unconnected Connection, which Check or Maintain connects. blocker is the problem that prevents connecting, or
// nil.
func (p *Pool) New(cluster Cluster, blocker *BlockedError, owner Owner) *Connection {
	return &Connection{
		ID: cluster.ID(), pool: p, owner: owner, cluster: cluster, blocker: blocker, recheckSignal: make(chan struct{}, 1),
	}
}

// Cluster returns the current settings of the cluster, and the problem in them that prevents connecting, or nil.
func (c *Connection) Cluster() (Cluster, *BlockedError) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.cluster, c.blocker
}

// SetCluster replaces the settings of the cluster, and triggers a check of the connection if they have changed. The new
// settings must have the same name, namespaces and Kafka resource as the old settings.
func (c *Connection) SetCluster(cluster Cluster, blocker *BlockedError) {
	c.mu.Lock()
	same := reflect.DeepEqual(c.cluster, cluster) && reflect.DeepEqual(c.blocker, blocker)
	c.cluster, c.blocker = cluster, blocker
	c.mu.Unlock()
	if !same {
		c.Recheck()
	}
}

func (c *Connection) setServers(servers []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.servers = servers
}

// lastServers returns the bootstrap addresses to show in messages.
func (c *Connection) lastServers() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.servers == nil {
		return c.cluster.BootstrapServers
	}
	return c.servers
}

// Recheck makes Maintain check the connection immediately.
func (c *Connection) Recheck() {
	select {
	case c.recheckSignal <- struct{}{}:
	default: // a signal is already pending
	}
}

// RequestTimeout bounds a request to the API server.
const RequestTimeout = 30 * time.Second

// BlockedError describes a problem that prevents the topics of a cluster from being reconciled until it is fixed.
type BlockedError = reach.BlockedError

// Reasons of Events about connections. The prefix "Topics" says that an Event is about the connection for managing topics.
const (
	// ReasonTopicsListenerMissing means that the Kafka has no listener that Sluice can use to manage topics.
	ReasonTopicsListenerMissing = reach.ReasonListenerMissing
	// ReasonTopicsCredentialsMissing means that the Secret with the credentials is not named or does not exist.
	ReasonTopicsCredentialsMissing = reach.ReasonCredentialsMissing
	// ReasonTopicsCredentialsForbidden means that the operator has no permission to read the Secret.
	ReasonTopicsCredentialsForbidden = reach.ReasonCredentialsForbidden
	// ReasonTopicsCredentialsInvalid means that the credentials or the CA cannot be read, or must not be used.
	ReasonTopicsCredentialsInvalid = reach.ReasonCredentialsInvalid
	// ReasonTopicsSettingsInvalid means that no Kafka client can be created from the cluster's settings.
	ReasonTopicsSettingsInvalid = "TopicsSettingsInvalid"
	// ReasonSameKafkaClusterTwice means that two configured clusters report the same cluster ID.
	ReasonSameKafkaClusterTwice = "SameKafkaClusterTwice"
	// ReasonTopicsAddressForeign means that a Kafka advertises an address that does not belong to that Kafka's pods.
	ReasonTopicsAddressForeign = "TopicsAddressForeign"
	// ReasonTopicsAwaitKafka means that the Kafka's status does not have the address or the CA of the listener yet.
	ReasonTopicsAwaitKafka = reach.ReasonAwaitKafka
	// ReasonTopicsCredentialsChanged means that Sluice has reconnected with new settings or credentials.
	ReasonTopicsCredentialsChanged = "TopicsCredentialsChanged"
)
