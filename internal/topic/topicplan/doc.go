// Package topicplan decides what to do with a topic. Its functions are pure: from a KafkaTopic resource and the topic's
// observed state in Kafka, they make a plan, with the reason for it.
package topicplan
