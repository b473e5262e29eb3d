// Package pod is the webhook that adds templated volumes to the pods of Kafka nodes and of Connect and MirrorMaker 2 workers. A
// pod that has a mount without a volume gets the templated volumes of its owner, with the placeholders replaced for that pod.
package pod
