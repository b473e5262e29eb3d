package fields

import (
	"slices"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// A violation of Strimzi's CRDs is normally only a warning for a resource that uses Sluice's more permissive CRDs. This file
// has the exceptions: violations that are still refused, and values that need no warning. In all functions, pathWithoutIndexes is the
// path of a field without list indexes.

// neededBySluice are the fields that Strimzi's CRD requires and that Sluice also needs, because it cannot create a pod without
// them.
var neededBySluice = []string{"spec.storage", "spec.storage.type", "spec.storage.volumes.type"}

// breaksSluiceCluster reports whether a violation of Strimzi's CRD also breaks a cluster that Sluice runs. For all other
// violations, Sluice has a default, ignores the field, or has a separate rule.
func breaksSluiceCluster(pathWithoutIndexes string, f rule.Finding) bool {
	return f.Rule == ruleRequired && slices.Contains(neededBySluice, pathWithoutIndexes)
}

// isSluiceOnlyValue reports whether Sluice supports a value that Strimzi does not.
func isSluiceOnlyValue(pathWithoutIndexes string, f rule.Finding) bool {
	switch {
	case f.Rule != ruleInvalidValue:
		return false
	case pathWithoutIndexes == "spec.cruiseControl.autoRebalance.mode":
		return f.Value == apiv1.ModeImbalance
	}
	return strings.HasSuffix(pathWithoutIndexes, ".emptyDir.medium") && (f.Value == FormatValue("") || strings.HasPrefix(f.Value, "HugePages"))
}

// hasEnvSourceThatStrimziLacks reports whether an environment variable uses a source that Kubernetes supports and Strimzi does not.
func hasEnvSourceThatStrimziLacks(pathWithoutIndexes string, given map[string]any) bool {
	return strings.HasSuffix(pathWithoutIndexes, ".env.valueFrom") &&
		(given["fieldRef"] != nil || given["resourceFieldRef"] != nil || given["fileKeyRef"] != nil)
}
