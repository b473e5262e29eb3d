// Package kafka is the product's only importer of a Kafka client library. It has its own
// types, makes calls in batches, and classifies every error.
//
// It builds its requests with kmsg, not with kadm: kadm gives all topics of a call one specification, and
// those of a batch differ. It also retries by itself, not through the library, so that every request is
// counted and a dead cluster is known within seconds.
package kafka
