// Package transport connects to the brokers of a Kafka cluster: it dials, encrypts and
// logs in, and classifies what goes wrong on the way.
package transport
