// Package kafkaoption checks the names and values of topic and broker configs against the Kafka versions that may read them.
package kafkaoption
