// Package kafkaoption checks the names and values of Kafka's options for the versions of
// Kafka that may read them.
package kafkaoption
