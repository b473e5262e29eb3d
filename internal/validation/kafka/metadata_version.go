package kafka

import (
	"fmt"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/validation/kafkaoption"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var metadataVersionRule = rule.Rule[input]{
	Name:             "kafka-metadata-version",
	Summary:          "This Kafka version does not support the metadata version.",
	BlocksPodUpdates: true,
	Check:            checkMetadataVersion,
}

// checkMetadataVersion refuses a spec.kafka.metadataVersion that is malformed, or that the cluster's Kafka version does not
// support. The metadata version is the format of the cluster's metadata records (KIP-584), and brokers cannot read a format
// that is newer than they are.
func checkMetadataVersion(in input) []rule.Finding {
	desired := in.kafka.Spec.Kafka.MetadataVersion
	if desired == "" {
		return nil
	}
	message := explainInvalidMetadataVersion(desired, in.versions.SpecifiedVersion)
	if message == "" {
		return nil
	}
	return []rule.Finding{{
		Severity: rule.Refuse, Path: field.NewPath("spec", "kafka", "metadataVersion"), Value: desired, Message: message,
	}}
}

func explainInvalidMetadataVersion(desired, kafkaVersion string) string {
	if !configdef.IsWellFormedMetadataVersion(desired) {
		release, _, ok := configdef.ReleaseOf(kafkaVersion)
		if !ok {
			release, _, _ = configdef.ReleaseOf(configdef.Latest())
		}
		return fmt.Sprintf("must be a minor version of Kafka, optionally followed by -IV and a number, as in %s; leave it out for the latest one",
			release.LatestMetadataVersion())
	}
	release, _, ok := configdef.ReleaseOf(kafkaVersion)
	switch {
	case ok && release.SupportsMetadataVersion(desired):
		return ""
	case ok && configdef.CompareMetadataVersions(desired, release.LatestMetadataVersion()) > 0:
		return fmt.Sprintf("Kafka %s supports metadata version %s at most: use that or an older one, or upgrade spec.kafka.version first",
			kafkaVersion, release.LatestMetadataVersion())
	case ok:
		return fmt.Sprintf("Kafka %s supports metadata versions from %s to %s, and not this one: use %s",
			kafkaVersion, release.MetadataVersions[0], release.LatestMetadataVersion(), release.LatestMetadataVersion())
	}
	minor := kafkaoption.MinorVersionOf(kafkaVersion)
	if !configdef.IsWellFormedMetadataVersion(minor) || configdef.CompareMetadataVersions(desired, minor) <= 0 {
		return "" // Sluice does not know this Kafka version
	}
	return fmt.Sprintf("newer than Kafka %s, which could not read its own metadata: use %s or an older one", kafkaVersion, minor)
}
