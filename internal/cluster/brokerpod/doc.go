// Package brokerpod renders the Kubernetes objects of a Kafka cluster: the pod, the PVCs and the ConfigMap of each node, and
// the cluster's Services, NetworkPolicy and PodDisruptionBudget. It performs no I/O, and the same input always gives the
// same objects.
package brokerpod
