// Package podvolumes decides which templated volumes a pod gets. It has no side effects: its input is a pod and the resources
// that list its templated volumes, such as its Kafka and KafkaNodePool, and it uses no client.
package podvolumes
