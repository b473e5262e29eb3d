package kafka

import (
	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/untyped"
)

// SeverityOfStrimziOnlyFault returns the severity of a fault that only Strimzi's operator rejects. This is normally Refuse. It is Warn if
// the resource may still work:
//   - The Kafka is unknown (nil).
//   - Sluice runs the cluster (HandedOver).
//   - The Kafka has an API version before v1, so it may be meant for an older Strimzi release that has fewer checks.
func SeverityOfStrimziOnlyFault(k *apiv1.Kafka) rule.Severity {
	if k == nil || k.HandedOver() || untyped.HasAPIVersionBeforeV1(k.TypeMeta) {
		return rule.Warn
	}
	return rule.Refuse
}

// onlyInStrimziClusters wraps a check so that it is skipped in clusters that Sluice runs, where the rule
// kafka-field-without-effect warns about ignored fields instead. The check's refusals become warnings if SeverityOfStrimziOnlyFault returns
// Warn.
func onlyInStrimziClusters(check func(input) []rule.Finding) func(input) []rule.Finding {
	return func(in input) []rule.Finding {
		if in.kafka.HandedOver() {
			return nil
		}
		found := check(in)
		if SeverityOfStrimziOnlyFault(in.kafka) == rule.Warn {
			rule.OnlyWarn(found)
		}
		return found
	}
}
