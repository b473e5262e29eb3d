// Package podvolumes decides which templated volumes a pod gets. It is pure: it knows a pod
// and the list that applies to it, and uses no client.
package podvolumes
