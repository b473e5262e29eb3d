// Package nodepool assigns node IDs to the nodes of KafkaNodePools, and parses the lists of node IDs in annotations such as
// strimzi.io/next-node-ids.
package nodepool
