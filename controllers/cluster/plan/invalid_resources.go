package plan

import (
	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/validation"
	kafkarules "github.com/sluice-kafka/sluice/internal/validation/kafka"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// validate checks the Kafka and its pools, and returns a message for each fault. While there are faults, no pod is changed.
//
// It applies the rules of the admission webhook again, because the webhook may have been off when the resources were written.
// Only rules that declare BlocksPodUpdates count, so that a rule added in a new release does not halt the reconciliation of an
// existing cluster. It also runs the checks that need all resources together.
//
// missingRoles has a message for each role (broker or controller) that no pool has. These faults are returned separately
// because they are expected in a new cluster whose pools are applied after the Kafka.
//
// mismatches are the faults between the Kafka and its pools with which the nodes can still run.
func validate(s *State, kafka *apiv1.Kafka) (faults, missingRoles, mismatches []string) {
	// Allow privileged pods here, so that they do not halt the whole cluster. If they are forbidden, rendering the affected
	// pods fails later.
	results := validation.ValidateCluster(kafka, s.Pools, rule.Options{AllowPrivilegedPods: true})
	for i, r := range results {
		var blocking rule.Result
		results[i].Refusals = nil
		for _, f := range r.Refusals {
			switch {
			case f.Rule == kafkarules.RuleRoleMissing:
				missingRoles = append(missingRoles, r.Resource+": "+f.Message)
			case validation.RuleOf(f).BlocksPodUpdates:
				blocking.Refusals = append(blocking.Refusals, f)
			default:
				results[i].Refusals = append(results[i].Refusals, f)
			}
		}
		for _, err := range blocking.Errors() {
			faults = append(faults, r.Resource+": "+err.Error())
		}
	}
	mismatches = validation.Mismatches(results)
	for _, p := range s.Pools {
		if _, err := brokerpod.ExternalServices(kafka, []brokerpod.Input{{Kafka: kafka, Pool: p}}); err != nil && len(faults) == 0 {
			faults = append(faults, err.Error())
		}
	}
	// RacksUnreadable means that the operator may not read Kubernetes nodes. Without this check, a broker would be stopped, and
	// its next pod would wait for its rack forever.
	if s.RacksUnreadable && brokerpod.RackKey(brokerpod.Input{Kafka: kafka}) != "" {
		faults = append(faults, "Kafka "+kafka.Name+": spec.kafka.rack: a namespaced installation of Sluice cannot read the labels of "+
			"Kubernetes nodes: remove the field, or install Sluice without watchNamespaces")
	}
	// The controllers of a cluster cannot change, so a deleted pool of controllers is a fault: that same pool has to come back.
	// missingRoles is dropped in this case, because it would suggest that any pool with the controller role is enough.
	if poolFaults := s.describeDeletedControllerPools(); len(poolFaults) > 0 {
		return append(faults, poolFaults...), nil, mismatches
	}
	return faults, missingRoles, mismatches
}
