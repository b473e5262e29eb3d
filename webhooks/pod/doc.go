// Package pod completes the pods of Kafka nodes and of Connect and MirrorMaker 2
// workers at admission: a pod with a mount that names no volume gets the
// templated volumes of its owner, each expanded for that pod.
package pod
