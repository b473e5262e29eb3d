package connection

import (
	"fmt"
	"sync"
)

// identities detects two connections that lead to the same Kafka cluster. Each connection has its
// own index of which resource manages which topic. Two resources could therefore manage the same
// topic, and deleting one of them would delete the topic of the other. Only one of the connections
// is used.
//
// At least one of the two must be an external cluster, which is a cluster without a Kafka resource. Two Kafka resources always
// have different pods, and one of them must not be able to block the other's topics by reporting the same cluster ID.
type identities struct {
	mu sync.Mutex
	// of maps each connection to the cluster ID that its brokers reported.
	of map[*Connection]string
}

// use installs the clients in a connection, unless another connection with the same cluster ID takes precedence. If this
// connection takes precedence, the other connection is disconnected, and use returns a temporary error until the other
// connection's last batch of topics has ended.
func (x *identities) use(c *Connection, id string, clients Clients) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.of == nil {
		x.of = map[*Connection]string{}
	}
	if x.of[c] != id {
		x.recheck(x.of[c], c)
	}
	x.of[c] = id
	var busy *Connection
	for other, theirs := range x.of {
		if theirs != id || !c.excludes(other) {
			continue
		}
		if other.precedes(c) {
			c.Disconnect(sameClusterError(c, other, id))
			return sameClusterError(c, other, id)
		}
		if other.Connected() {
			other.Disconnect(sameClusterError(other, c, id))
			other.Recheck()
		}
		if other.busy() {
			busy = other
		}
	}
	if busy != nil {
		return &BlockedError{Reason: ReasonSameKafkaClusterTwice, Temporary: true, Message: fmt.Sprintf(
			"%s used the same Kafka cluster (its ID is %s) until now: waiting for its last batch to end", busy.ID, id)}
	}
	c.Use(clients)
	return nil
}

func (c *Connection) external() bool {
	cluster, _ := c.Cluster()
	return cluster.Kafka == nil
}

// excludes reports whether two connections must not lead to the same cluster.
func (c *Connection) excludes(other *Connection) bool {
	return other.ID != c.ID && (other.external() || c.external()) && !c.distinct() && !other.distinct()
}

// distinct reports whether the user has declared this cluster to be separate from all others, even if it has the same cluster
// ID. That is needed because, for example, the image apache/kafka gives all clusters the same ID unless CLUSTER_ID is set
// (configureDefaults in Kafka's docker/resources/common-scripts).
func (c *Connection) distinct() bool {
	cluster, _ := c.Cluster()
	return cluster.Distinct
}

// precedes reports whether c is used instead of other if both lead to the same cluster. External clusters precede Kafka
// resources. Otherwise, the connection whose name (Connection.ID) sorts first wins.
func (c *Connection) precedes(other *Connection) bool {
	if c.external() != other.external() {
		return c.external()
	}
	return c.ID < other.ID
}

// known returns the ID of the cluster that a connection last led to; empty if there is none.
func (x *identities) known(c *Connection) string {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.of[c]
}

// forget removes a connection, and triggers a check of the connections with the same cluster ID, which it may have blocked.
func (x *identities) forget(c *Connection) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.recheck(x.of[c], c)
	delete(x.of, c)
}

func (x *identities) recheck(id string, except *Connection) {
	for other, theirs := range x.of {
		if theirs == id && other != except {
			other.Recheck()
		}
	}
}

func sameClusterError(c, first *Connection, id string) *BlockedError {
	entry := c
	if !c.external() {
		entry = first
	}
	return &BlockedError{Reason: ReasonSameKafkaClusterTwice, Message: fmt.Sprintf(
		"%s and %s have the same cluster ID (%s), so resources of both could manage, and delete, the same topic: only the topics of %s are reconciled. "+
			"If they are one cluster, give it one name, with all of its namespaces in one entry of externalClusters, or have only one of the two served. "+
			"If they are two clusters that were formatted with the same ID, as the image apache/kafka does without CLUSTER_ID, "+
			"set distinctCluster: true in the entry %s of externalClusters",
		first.ID, c.ID, id, first.ID, entry.ID)}
}
