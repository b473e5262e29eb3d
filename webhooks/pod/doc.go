// Package pod is the mutating webhook that adds templated volumes to the pods of Kafka nodes and of Connect and MirrorMaker 2
// workers. A templated volume has placeholders such as {nodeId}, so that each pod gets its own Secret, ConfigMap or PVC. If a
// volumeMount of a new pod has no entry in spec.volumes, the webhook adds the templated volumes of the resource that the pod
// belongs to, such as its KafkaNodePool, with the placeholders replaced for that pod.
package pod
