package topic

import (
	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/validation/kafkaoption"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// warnIfValidAfterUpgrade makes admission accept a config that needs a newer Kafka, because the same release may upgrade the
// cluster. Until then, Kafka rejects the config, and the operator retries.
func (in input) warnIfValidAfterUpgrade(found []rule.Finding, topic *apiv1.KafkaTopic) {
	for i, f := range found {
		if in.related.OutsideOfAdmission || in.related.Kafka == nil || f.Rule != unknownConfig.Name && f.Rule != invalidConfigValue.Name {
			continue
		}
		option, exists := configdef.Topic(configdef.Latest(), f.DedupKey)
		if value, err := kafkaoption.Render(topic.Spec.Config[f.DedupKey]); exists && err == nil && option.Check(value) == nil {
			found[i].Severity = rule.Warn
		}
	}
}
