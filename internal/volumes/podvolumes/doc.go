// Package podvolumes decides which templated volumes a pod gets. It has no side effects: its input is a pod and the pod's
// owners, and it uses no client.
package podvolumes
