package fields

import (
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// neededBySluice are the fields that Strimzi's CRD requires and that Sluice also needs, because it cannot create a pod without
// them.
var neededBySluice = []string{"spec.storage", "spec.storage.type", "spec.storage.volumes.type"}

// doesNotWork reports whether a violation of Strimzi's CRD also breaks a cluster that Sluice runs. place is the path of the
// field, without list indexes. For all other violations, Sluice has a default, ignores the field, or has a separate rule.
func doesNotWork(place string, f rule.Finding) bool {
	return f.Rule == ruleRequired && slices.Contains(neededBySluice, place)
}

// isOwnValue reports whether Sluice supports a value that Strimzi does not.
func isOwnValue(place string, f rule.Finding) bool {
	switch {
	case f.Rule != ruleValue:
		return false
	case place == "spec.cruiseControl.autoRebalance.mode":
		return f.Value == apiv1.ModeImbalance
	}
	return strings.HasSuffix(place, ".emptyDir.medium") && (f.Value == Written("") || strings.HasPrefix(f.Value, "HugePages"))
}

// isKubernetesSource reports whether an environment variable uses a source that Kubernetes supports and Strimzi does not.
func isKubernetesSource(place string, given map[string]any) bool {
	return strings.HasSuffix(place, ".env.valueFrom") && (given["fieldRef"] != nil || given["resourceFieldRef"] != nil || given["fileKeyRef"] != nil)
}
