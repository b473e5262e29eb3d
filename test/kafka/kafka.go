// Package kafka starts Kafka on this machine for tests, benchmarks and the demo: real brokers from the jars on Maven Central if
// Java and Maven are installed, or an embedded fake that needs nothing but Go.
package kafka

import "context"

// Kafka is a running cluster, real or embedded.
type Kafka interface {
	// Bootstrap are host:port pairs of its brokers.
	Bootstrap() []string
	// Stop shuts the cluster down and removes its files. The context bounds the graceful shutdown, after which the remaining
	// nodes are killed.
	Stop(ctx context.Context) error
	// String describes the cluster for people.
	String() string
}

var (
	_ Kafka = (*Cluster)(nil)
	_ Kafka = (*Embedded)(nil)
)
