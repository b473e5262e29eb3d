package rule

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// DowngradeCrossObjectRefusals turns the refusals that depend on another object into warnings, in place, because tools apply
// the objects of a release in any order. stored is the Kafka before the request. A refusal stays in these cases:
//   - The Kafka and its pools come from the same manifests, so nothing follows.
//   - The cluster is running, and `sluice validate` sees the whole release.
//   - The cluster is running, and would be harmed before the other object follows.
func DowngradeCrossObjectRefusals(found []Finding, related *Related, stored *apiv1.Kafka) []Finding {
	for i, f := range found {
		stays := related.FromSameManifests || IsKafkaReconciled(stored) && (related.OutsideOfAdmission || f.HarmsAtOnce)
		if f.DependsOnOtherObject && !stays {
			found[i].Severity = Warn
		}
	}
	return found
}

// RollForward ends the refusal of a change that tries to undo what cannot be undone. A rollback has no way to follow other advice.
const RollForward = "; if this is a rollback, roll forward instead"

// ReadyAtGeneration reports whether the condition Ready is true for the current
// generation of an object.
func ReadyAtGeneration(conditions []apiv1.Condition, observedGeneration, generation int64) bool {
	if observedGeneration != generation {
		return false
	}
	for _, c := range conditions {
		if c.Type == apiv1.ConditionReady {
			return c.Status == string(metav1.ConditionTrue)
		}
	}
	return false
}

// IsKafkaReconciled reports whether the operator has reconciled the current generation of a Kafka, or is restarting the nodes for that
// generation. By then the Kafka's node pools have been applied, too.
func IsKafkaReconciled(k *apiv1.Kafka) bool {
	return k != nil && (ReadyAtGeneration(k.Status.Conditions, k.Status.ObservedGeneration, k.Generation) || isRolling(k))
}

// isRolling reports whether the status says that the nodes are being restarted for the current generation of the Kafka.
func isRolling(k *apiv1.Kafka) bool {
	return k.Status.ObservedGeneration == k.Generation && slices.ContainsFunc(k.Status.Conditions, func(c apiv1.Condition) bool {
		// Earlier releases of Sluice wrote the condition NotReady=True instead of Ready=False.
		unready := c.Type == apiv1.ConditionReady && c.Status == string(metav1.ConditionFalse) ||
			c.Type == apiv1.ConditionNotReady && c.Status == string(metav1.ConditionTrue)
		return unready && c.Reason == apiv1.ReasonRollingUpdate
	})
}
