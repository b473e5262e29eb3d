// Package kafka is the Kafka admin client of Sluice. Other product code does not import a Kafka client library. The package
// has its own types, makes calls in batches, and classifies every error.
//
// It builds its requests with franz-go's low-level package kmsg. The admin package kadm would apply one specification to all
// topics of a call, whereas the topics of a batch differ. This package also does its own retries instead of franz-go's, so
// that every request is counted in the metrics and an unreachable cluster is detected within seconds.
package kafka
