package rule

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// A Kafka and its node pools can be applied in any order, so a fault in their combination may disappear with the next object.
// Such faults only cause warnings until the operator has reconciled the Kafka.

// DowngradeCrossObjectRefusals turns the refusals that depend on another object (Finding.DependsOnOtherObject) into warnings, in
// place, unless allObjectsApplied is true. Callers usually get that argument from IsKafkaReconciled.
func DowngradeCrossObjectRefusals(found []Finding, allObjectsApplied bool) []Finding {
	if allObjectsApplied {
		return found
	}
	for i := range found {
		if found[i].DependsOnOtherObject {
			found[i].Severity = Warn
		}
	}
	return found
}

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
