package nodepool

import (
	"strconv"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var replicasNegative = rule.Rule[input]{
	Name:                   "pool-replicas-negative",
	Summary:                "The number of nodes cannot be negative.",
	ChecksPartialManifests: rule.IncludingPatches,
	BlocksPodUpdates:       true,
	AlwaysEnforcedBecause:  "all brokers in the pool could be drained",
	Check:                  checkReplicasNegative,
}

func checkReplicasNegative(in input) []rule.Finding {
	r := in.pool.Spec.Replicas
	if r == nil || *r >= 0 {
		return nil
	}
	return []rule.Finding{{
		Severity: rule.Refuse, Path: field.NewPath("spec", "replicas"), Value: strconv.FormatInt(*r, 10),
		Message: "must be 0 or more",
	}}
}
