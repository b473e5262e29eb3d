// Package transport connects to the brokers of a Kafka cluster: it dials, encrypts and authenticates, and classifies connection
// errors.
package transport
