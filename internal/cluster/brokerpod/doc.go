// Package brokerpod renders the Kubernetes objects of a Kafka cluster: the pod, the claims and the
// ConfigMap of each node, and the cluster's services, NetworkPolicy and PodDisruptionBudget. It is
// pure: the same input gives the same objects.
package brokerpod
