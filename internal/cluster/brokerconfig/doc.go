// Package brokerconfig renders the config file of each node of a Kafka cluster. It also compares the files with the running
// brokers, to decide which configs to set or delete dynamically and which need a restart. Messages call a single Kafka config
// an "option".
//
// The package performs no I/O. A value that could not be observed never counts as absent: it causes no change, and the
// result says what was not observed.
package brokerconfig
