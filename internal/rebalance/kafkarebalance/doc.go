// Package kafkarebalance is the state machine of a KafkaRebalance, which is the same as Strimzi's: it decides what
// to do next and what to write to the status.
package kafkarebalance
