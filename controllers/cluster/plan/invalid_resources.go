package plan

import (
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/validation"
	kafkarules "github.com/sluice-kafka/sluice/internal/validation/kafka"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// validate checks the Kafka and its pools, and returns a message for each fault. It applies the admission rules again, because
// admission may have been off when the resources were written, and runs the checks that need all resources together. While
// there are faults, no pod is changed. Only rules that declare StopsCluster count, so that a new rule does not halt the
// reconciliation of an existing cluster.
//
// The resources are validated as if they were new. The Kafka's status is left out: the rules that use it are
// about changes, which are checked elsewhere in this package.
//
// missing are the roles that no pool has. They are faults, too, but expected in a new cluster whose pools are
// applied after their Kafka.
func validate(s *State, kafka *apiv1.Kafka) (faults, missing []string) {
	kafka = kafka.DeepCopy()
	kafka.Status = apiv1.KafkaStatus{}
	pools := make([]apiv1.KafkaNodePool, 0, len(s.Pools))
	for _, p := range s.Pools {
		pools = append(pools, *p)
	}
	add := func(of string, r rule.Result) {
		r.Refusals = slices.DeleteFunc(r.Refusals, func(f rule.Finding) bool {
			if f.Rule == kafkarules.RuleRoleMissing {
				missing = append(missing, of+": "+f.Message)
			}
			return !validation.RuleOf(f).StopsCluster || f.Rule == kafkarules.RuleRoleMissing
		})
		for _, err := range r.Errors() {
			faults = append(faults, of+": "+err.Error())
		}
	}
	// Allow privileged pods here, so that they do not halt the whole cluster. If they are forbidden, rendering the affected
	// pods fails later.
	opts := rule.Options{AllowPrivilegedPods: true}
	related := rule.Related{Kafka: kafka, Pools: pools, AllPools: true, SameSource: true}
	add("Kafka "+s.Kafka.Name, validation.Validate(kafka, nil, related, opts))
	for _, p := range s.Pools {
		add("KafkaNodePool "+p.Name, validation.Validate(p, nil, related, opts))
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
	if gone := s.controllersWithoutPool(); len(gone) > 0 {
		return append(faults, gone...), nil
	}
	return faults, missing
}
