package cluster

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
)

// handleEvictionError handles the error from evicting a Kafka node's pod. If a PodDisruptionBudget (PDB) forbids the eviction,
// it adds a warning and returns nil. It wraps and returns any other error.
func (r *reconciliation) handleEvictionError(node *plan.Node, err error) error {
	if refusal := describeEvictionRefusal(err); refusal != "" {
		r.warn(plan.ReasonRestartWaits, "node %d waits for its restart because its pod cannot be evicted: %s. "+
			"To restart it anyway, annotate pod %s with %s=true, then delete it",
			node.ID, refusal, node.Pod, apiv1.AnnotationManualRollingUpdate)
		return nil
	}
	return fmt.Errorf("restarting node %d: stopping pod %s/%s: %w", node.ID, r.key.Namespace, node.Pod, err)
}

// drainCleanerDenial begins the API server's message when Strimzi's Drain Cleaner denies a request. The error has to be
// recognized by its text, because no other field of it names the webhook (ToStatusErr in pkg/admission/plugin/webhook/errors of
// k8s.io/apiserver).
const drainCleanerDenial = `admission webhook "strimzi-drain-cleaner.strimzi.io" denied the request`

// isDeniedByDrainCleaner reports whether Drain Cleaner denied an eviction. Drain Cleaner denies all evictions of Kafka pods,
// including the operator's own, and expects the operator to delete the pod when that is safe.
func isDeniedByDrainCleaner(err error) bool {
	refusal, ok := errors.AsType[*apierrors.StatusError](err)
	return ok && strings.HasPrefix(refusal.ErrStatus.Message, drainCleanerDenial)
}

// isRefusedByOwnPDB reports whether an eviction was refused by the PDB that Sluice maintains for the cluster, while Sluice has
// set that PDB to block evictions. A PDB cannot tell pods apart: Sluice blocks the eviction of all pods as soon as any one
// Kafka node must keep running. The given node has passed its own safety check, so the caller may delete its pod instead.
//
// The result is false if Sluice set the PDB to allow this pod's eviction. A refusal then means that another pod has just gone
// down, and the restart has to wait.
func (r *reconciliation) isRefusedByOwnPDB(node *plan.Node, err error) bool {
	return r.pdbBlocksEvictions && r.evictions.Exempt != node.Pod && apierrors.HasStatusCause(err, policyv1.DisruptionBudgetCause)
}

// describeEvictionRefusal says why a pod cannot be evicted for now, and is empty for other errors. The API server answers 429
// if a PDB does not allow it, and 500 if several PDBs select the pod
// (https://kubernetes.io/docs/concepts/scheduling-eviction/api-eviction/).
func describeEvictionRefusal(err error) string {
	refusal, ok := errors.AsType[*apierrors.StatusError](err)
	if !ok || refusal.ErrStatus.Code != http.StatusTooManyRequests && refusal.ErrStatus.Code != http.StatusInternalServerError {
		return ""
	}
	if details := refusal.ErrStatus.Details; details != nil {
		for _, cause := range details.Causes {
			if cause.Type == policyv1.DisruptionBudgetCause {
				return cause.Message // the message names the PDB
			}
		}
	}
	return strings.TrimSuffix(refusal.ErrStatus.Message, ".")
}
