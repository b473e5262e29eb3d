package kafka

import (
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/validation/kafkaoption"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var versionUnknown = rule.Rule[input]{
	Name:    "kafka-version-unknown",
	Summary: "Sluice does not support this version of Kafka. In clusters that another operator runs, this is only a warning that options are not checked.",
	Check:   checkVersionUnknown,
}

func checkVersionUnknown(in input) []rule.Finding {
	version := in.kafka.Spec.Kafka.Version
	if version == "" {
		return nil
	}
	if _, _, ok := configdef.ReleaseOf(version); ok {
		return nil
	}
	f := rule.Finding{Path: field.NewPath("spec", "kafka", "version"), Value: version}
	known := configdef.Versions()
	if in.kafka.HandedOver() {
		f.Severity = rule.Refuse
		f.Message = "Sluice does not support this version of Kafka: use one of " + strings.Join(known, ", ") + " or another patch of these"
	} else {
		f.Message = fmt.Sprintf("its options are not checked: Sluice knows those of Kafka %s to %s", minorOf(known[0]), minorOf(known[len(known)-1]))
	}
	return []rule.Finding{f}
}

var versionDowngrade = rule.Rule[input]{
	Name:     "kafka-version-downgrade",
	Summary:  "This version of Kafka does not support the cluster's metadata version.",
	Clusters: rule.OfSluice,
	Needs:    rule.NeedsState,
	Check:    checkVersionDowngrade,
}

// checkVersionDowngrade: the operator refuses it, too, but only after the change was accepted.
func checkVersionDowngrade(in input) []rule.Finding {
	version := in.kafka.Spec.Kafka.Version
	if !in.kafka.HandedOver() || version == "" {
		return nil
	}
	err := kafkaoption.CheckDowngrade(version, in.kafka.Status.KafkaMetadataVersion)
	if err == nil {
		return nil
	}
	return []rule.Finding{{Severity: rule.Refuse, Path: field.NewPath("spec", "kafka", "version"), Value: version, Message: err.Error()}}
}
