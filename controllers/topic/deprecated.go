package topic

import (
	"context"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

// These names have moved to the package connection. They remain here so that code written for earlier releases still compiles.

// Admin is the set of Kafka calls that the topic controller makes.
//
// Deprecated: use [connection.Admin].
type Admin = connection.Admin

// Cluster is a Kafka cluster whose topics are managed.
//
// Deprecated: use [connection.Cluster].
type Cluster = connection.Cluster

// Connection has the clients of a cluster.
//
// Deprecated: use [connection.Clients].
type Connection = connection.Clients

// Engine changes replication factors.
//
// Deprecated: use [connection.Engine].
type Engine = connection.Engine

// SecretKey names a key of a Secret.
//
// Deprecated: use [connection.SecretKey].
type SecretKey = connection.SecretKey

// NoEngineExternal says why Sluice does not change replication factors in an external cluster.
//
// Deprecated: use [connection.NoEngineExternal].
const NoEngineExternal = connection.NoEngineExternal

// NoEngineTopicOnly says why the standalone topic operator does not change replication factors.
//
// Deprecated: use [connection.NoEngineTopicOnly].
const NoEngineTopicOnly = connection.NoEngineTopicOnly

// Cordons returns a function that reads which brokers of a Kafka must get no new replicas. The result maps the ID of each such
// broker to a moves.Closure, the enum of reasons why a broker is closed to new replicas, such as a cordon. Like the function
// from [connection.MoveLimits], the returned function fails if no replicas can be moved in that Kafka.
//
// Deprecated: use [connection.MoveLimits].
func Cordons(live client.Reader, kafka types.NamespacedName) func(context.Context) (map[int32]moves.Closure, error) {
	return func(ctx context.Context) (map[int32]moves.Closure, error) {
		limits, err := connection.MoveLimits(live, kafka)(ctx)
		return limits.Cordons, err
	}
}
