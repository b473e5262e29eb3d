package kafka

import (
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// Package brokerpod finds the faults in the pods and other objects that Sluice would create for a Kafka. The rules in this file
// turn these faults into refusals. They apply only to clusters that Sluice runs (Kafka.HandedOver).

// invalidFieldRule refuses a field that cannot be decoded, or whose value Kubernetes would reject.
var invalidFieldRule = rule.Rule[input]{
	Name:             "kafka-field-unreadable",
	Summary:          "Kubernetes would reject what Sluice creates from this field.",
	Clusters:         rule.RunBySluice,
	BlocksPodUpdates: true,
	Check:            checkInvalidFields,
}

func checkInvalidFields(in input) []rule.Finding {
	if !in.kafka.HandedOver() {
		return nil
	}
	return InvalidFields(brokerpod.CheckKafka(in.kafka))
}

// InvalidFields returns a refusal for each field that Kubernetes would reject.
func InvalidFields(faults []brokerpod.Fault) []rule.Finding {
	var found []rule.Finding
	for _, f := range faults {
		found = append(found, rule.Finding{
			Severity: rule.Refuse, Path: f.Path, DedupKey: f.Path.String(), Value: fieldIsSet, ShowAsForbiddenField: true, Message: f.Message,
		})
	}
	return found
}

var podSecurityRule = rule.Rule[input]{
	Name:                  "kafka-pod-security",
	Summary:               "The pods would violate the restricted Pod Security Standard. The Helm value `clusters.allowPrivilegedPods` allows them.",
	Clusters:              rule.RunBySluice,
	BlocksPodUpdates:      true,
	AlwaysEnforcedBecause: "a privileged pod can take over its node",
	Check:                 checkPodSecurity,
}

func checkPodSecurity(in input) []rule.Finding {
	if !in.kafka.HandedOver() || in.opts.AllowPrivilegedPods {
		return nil
	}
	return InsecureFields(brokerpod.CheckSecurityOfKafka(in.kafka))
}

// InsecureFields returns a refusal for each violation of the restricted Pod Security Standard. Sluice creates the pods with its
// own permissions, so a user who may only edit a Kafka could otherwise get a privileged pod.
func InsecureFields(faults []brokerpod.Fault) []rule.Finding {
	var found []rule.Finding
	for _, f := range faults {
		found = append(found, rule.Finding{
			Severity: rule.Refuse, Path: f.Path, DedupKey: f.Path.String() + " " + f.Message, Value: fieldIsSet, ShowAsForbiddenField: true, Message: f.Message,
		})
	}
	return found
}
