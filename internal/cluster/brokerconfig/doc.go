// Package brokerconfig renders the configuration file of each node of a Kafka cluster, and
// compares it with the running brokers: which options to set or delete at run time, and which
// need a restart.
//
// It works on values alone. What could not be observed never counts as absent: it leads to no
// change, and the result says so.
package brokerconfig
