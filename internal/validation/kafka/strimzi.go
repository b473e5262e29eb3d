package kafka

import (
	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/untyped"
)

// StrimziRejects returns the severity of a fault that only Strimzi's operator rejects. The severity is Warn whenever the
// resource may still work: if the Kafka is unknown, if Sluice runs it, or if it uses an API version before v1, and so may be
// meant for an older Strimzi release that has fewer checks.
func StrimziRejects(k *apiv1.Kafka) rule.Severity {
	if k == nil || k.HandedOver() || untyped.IsOld(k.TypeMeta) {
		return rule.Warn
	}
	return rule.Refuse
}

// ofStrimzi limits a check to the clusters that Strimzi runs. In clusters that Sluice runs, the rule fieldWithoutEffect warns
// about the fields that Sluice ignores. The check's refusals become warnings if StrimziRejects returns Warn.
func ofStrimzi(check func(input) []rule.Finding) func(input) []rule.Finding {
	return func(in input) []rule.Finding {
		if in.kafka.HandedOver() {
			return nil
		}
		found := check(in)
		if StrimziRejects(in.kafka) == rule.Warn {
			rule.OnlyWarn(found)
		}
		return found
	}
}
