package connection

import (
	"fmt"
	"sync"
)

// clusterIDRegistry detects two connections that lead to the same Kafka cluster, by the cluster ID that the brokers report, and
// lets only one of them be used. The topic controller tracks which KafkaTopic manages a topic separately for each connection.
// With two connections, two KafkaTopics could manage the same topic, and deleting one of them would delete the topic of the
// other.
//
// The rule applies only if at least one of the two connections is to an external cluster, which is a cluster without a Kafka
// resource. Two Kafka resources always have different pods, and one of them must not be able to block the other's topics by
// reporting the same cluster ID.
type clusterIDRegistry struct {
	mu sync.Mutex
	// byConnection maps each connection to the cluster ID that its brokers reported.
	byConnection map[*Connection]string
}

// register records the cluster ID that the brokers of the connection c reported, and installs clients in c. If another
// connection has the same cluster ID, only the connection with precedence is used:
//   - If the other connection has precedence, c is disconnected, and register returns an error.
//   - If c has precedence, the other connection is disconnected. register returns a temporary error until the other
//     connection's last batch of topics has ended.
func (x *clusterIDRegistry) register(c *Connection, id string, clients Clients) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.byConnection == nil {
		x.byConnection = map[*Connection]string{}
	}
	if x.byConnection[c] != id {
		x.recheckOthersWithID(x.byConnection[c], c)
	}
	x.byConnection[c] = id
	var stillInUse *Connection
	for other, otherID := range x.byConnection {
		if otherID != id || !c.mustDifferFrom(other) {
			continue
		}
		if other.hasPrecedenceOver(c) {
			c.Disconnect(sameClusterError(c, other, id))
			return sameClusterError(c, other, id)
		}
		if other.Connected() {
			other.Disconnect(sameClusterError(other, c, id))
			other.Recheck()
		}
		if other.hasBatchInProgress() {
			stillInUse = other
		}
	}
	if stillInUse != nil {
		return &BlockedError{Reason: ReasonSameKafkaClusterTwice, Temporary: true, Message: fmt.Sprintf(
			"%s used the same Kafka cluster (its ID is %s) until now: waiting for its last batch to end", stillInUse.ID, id)}
	}
	c.Use(clients)
	return nil
}

// ClusterID returns the cluster ID that the brokers reported last, or "" if they have reported none.
func (c *Connection) ClusterID() string { return c.pool.clusterIDs.lastClusterID(c) }

func (c *Connection) isExternal() bool {
	cluster, _ := c.Cluster()
	return cluster.Kafka == nil
}

// mustDifferFrom reports whether c and other are forbidden to lead to the same Kafka cluster.
func (c *Connection) mustDifferFrom(other *Connection) bool {
	return other.ID != c.ID && (other.isExternal() || c.isExternal()) && !c.isDeclaredDistinct() && !other.isDeclaredDistinct()
}

// isDeclaredDistinct reports whether the user has declared this cluster to be separate from all others, even if it has the same
// cluster ID. That is needed because, for example, the image apache/kafka gives all clusters the same ID unless CLUSTER_ID is
// set (configureDefaults in Kafka's docker/resources/common-scripts).
func (c *Connection) isDeclaredDistinct() bool {
	cluster, _ := c.Cluster()
	return cluster.Distinct
}

// hasPrecedenceOver reports whether c is used instead of other if both lead to the same cluster. External clusters precede Kafka
// resources. Otherwise, the connection whose name (Connection.ID) sorts first wins.
func (c *Connection) hasPrecedenceOver(other *Connection) bool {
	if c.isExternal() != other.isExternal() {
		return c.isExternal()
	}
	return c.ID < other.ID
}

// lastClusterID returns the cluster ID that the brokers of a connection reported last, or "" if they have reported none.
func (x *clusterIDRegistry) lastClusterID(c *Connection) string {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.byConnection[c]
}

// forget removes a connection, and triggers a check of the connections with the same cluster ID, which it may have blocked.
func (x *clusterIDRegistry) forget(c *Connection) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.recheckOthersWithID(x.byConnection[c], c)
	delete(x.byConnection, c)
}

func (x *clusterIDRegistry) recheckOthersWithID(id string, except *Connection) {
	for other, otherID := range x.byConnection {
		if otherID == id && other != except {
			other.Recheck()
		}
	}
}

// sameClusterError returns the error for the connection loser, which is not used because winner has the same cluster ID.
func sameClusterError(loser, winner *Connection, id string) *BlockedError {
	external := loser
	if !loser.isExternal() {
		external = winner
	}
	return &BlockedError{Reason: ReasonSameKafkaClusterTwice, Message: fmt.Sprintf(
		"%s and %s have the same cluster ID (%s), so resources of both could manage, and delete, the same topic: only the topics of %s are reconciled. "+
			"If they are one cluster, give it one name, with all of its namespaces in one entry of externalClusters, "+
			"or stop Sluice from managing the topics of one of the two, by removing its entry or its Kafka's annotation. "+
			"If they are two clusters that were formatted with the same ID, as the image apache/kafka does without CLUSTER_ID, "+
			"set distinctCluster: true in the entry %s of externalClusters",
		winner.ID, loser.ID, id, winner.ID, external.ID)}
}
