// Package kubernetes tests the built image and the chart on a real Kubernetes.
package kubernetes
