// Package podvolumes decides which templated volumes a pod gets. A templated volume has placeholders, such as {nodeId}, that
// are replaced for each node. The package has no side effects: its input is a pod and the resources that list its templated
// volumes, such as its Kafka and KafkaNodePool, and it uses no client.
package podvolumes
