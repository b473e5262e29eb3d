// Package gitops judges the health of resources as Flux and Argo CD do.
package gitops

import (
	"testing"

	"github.com/fluxcd/cli-utils/pkg/kstatus/status"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Health is how Flux and Argo CD assess a resource.
type Health struct {
	Flux   status.Status
	ArgoCD string
}

// The verdicts that Sluice wants.
var (
	// Healthy lets a sync go on.
	Healthy = Health{status.CurrentStatus, "Healthy"}
	// Progressing has a sync wait.
	Progressing = Health{status.InProgressStatus, "Progressing"}
	// Failed ends a sync.
	Failed = Health{status.FailedStatus, "Degraded"}
	// LeftAlone is a resource without the condition Ready, such as a paused one: only Argo CD waits for it.
	LeftAlone = Health{status.CurrentStatus, "Progressing"}
)

// Want fails the test unless a resource has this health. Argo CD has no rule for pools and rebalances.
func Want(t testing.TB, state string, resource runtime.Object, want Health) {
	t.Helper()
	got := Health{Flux: flux(t, resource), ArgoCD: want.ArgoCD}
	var all []apiv1.Condition
	switch r := resource.(type) {
	case *apiv1.Kafka:
		all, got.ArgoCD = r.Status.Conditions, argoCD(r.Status.Conditions, true)
	case *apiv1.KafkaTopic:
		all, got.ArgoCD = r.Status.Conditions, argoCD(r.Status.Conditions, false)
	case *apiv1.KafkaRebalance:
		all = r.Status.Conditions
	}
	if got != want {
		t.Errorf("%s: the %T is %+v, want %+v: %+v", state, resource, got, want, all)
	}
}

// flux asks the library that Flux uses.
func flux(t testing.TB, resource runtime.Object) status.Status {
	t.Helper()
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(resource)
	if err != nil {
		t.Fatal(err)
	}
	result, err := status.Compute(&unstructured.Unstructured{Object: fields})
	if err != nil {
		t.Fatal(err)
	}
	return result.Status
}

// argoCD follows the scripts in Argo CD's resource_customizations/kafka.strimzi.io: the first of NotReady and Ready
// that is true decides. Only the script for a Kafka excuses the reason Creating.
func argoCD(all []apiv1.Condition, excusesCreating bool) string {
	for _, c := range all {
		switch {
		case c.Status != "True":
		case c.Type == "Ready":
			return Healthy.ArgoCD
		case c.Type == "NotReady" && (!excusesCreating || c.Reason != "Creating"):
			return Failed.ArgoCD
		}
	}
	return Progressing.ArgoCD
}
