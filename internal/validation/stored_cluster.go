package validation

import (
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// ResourceResult has the findings for one resource of a cluster.
type ResourceResult struct {
	rule.Result
	// Resource is the kind and the name, as in "KafkaNodePool brokers".
	Resource string
}

// ValidateCluster checks a stored Kafka and all its pools as if they were being created together. The Kafka's result comes
// first. Its status is left out, because the rules that read it are about updates.
func ValidateCluster(kafka *apiv1.Kafka, pools []*apiv1.KafkaNodePool, opts rule.Options) []ResourceResult {
	kafka = kafka.DeepCopy()
	kafka.Status = apiv1.KafkaStatus{}
	related := rule.Related{Kafka: kafka, HasAllPools: true, FromSameManifests: true}
	for _, p := range pools {
		related.Pools = append(related.Pools, *p)
	}
	results := []ResourceResult{{Validate(kafka, nil, related, opts), "Kafka " + kafka.Name}}
	for _, p := range pools {
		results = append(results, ResourceResult{Validate(p, nil, related, opts), "KafkaNodePool " + p.Name})
	}
	return results
}

// Mismatches describes the faults in the results of ValidateCluster that admission lets pass because another object may
// still follow. Most rules find such a fault from both sides, and it is then described only for the Kafka.
func Mismatches(results []ResourceResult) (messages []string) {
	reportedForKafka := map[string]bool{}
	for i, r := range results {
		for _, f := range slices.Concat(r.Refusals, r.Warnings) {
			if !f.DependsOnOtherObject || (i > 0 && reportedForKafka[f.Rule]) {
				continue
			}
			reportedForKafka[f.Rule] = i == 0
			f.Severity = rule.Warn
			messages = append(messages, r.Resource+": "+f.Path.String()+": "+f.Text())
		}
	}
	return messages
}
