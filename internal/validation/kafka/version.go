package kafka

import (
	"regexp"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/validation/kafkaoption"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/untyped"
)

var versionUnknownRule = rule.Rule[input]{
	Name: "kafka-version-unknown",
	Summary: "Sluice does not support this Kafka version. In a Strimzi cluster, the rule never refuses a version. It warns if no Strimzi release with the `v1` API " +
		"supports the version.",
	BlocksPodUpdates: true,
	Check:            checkVersionUnknown,
}

// kafka4OrNewer matches a three-part version of Kafka 4 or newer. It allows any suffix, because vendors append their name.
var kafka4OrNewer = regexp.MustCompile(`^([4-9]|[1-9][0-9]+)\.[0-9]+\.[0-9]+`)

func checkVersionUnknown(in input) []rule.Finding {
	version := in.kafka.Spec.Kafka.Version
	if version == "" {
		return nil
	}
	if _, _, ok := configdef.ReleaseOf(version); ok {
		return nil
	}
	f := rule.Finding{Path: field.NewPath("spec", "kafka", "version"), Value: version}
	switch {
	case in.kafka.HandedOver(): // Sluice runs the cluster
		f.Severity = rule.Refuse
		// Other patch releases of the listed minor versions are supported, too.
		f.Message = "Sluice does not support this version of Kafka: use one of " + strings.Join(configdef.Versions(), ", ") + " or another patch of these"
	case untyped.HasAPIVersionBeforeV1(in.kafka.TypeMeta) || kafka4OrNewer.MatchString(version):
		return nil // the API version is before v1, or Kafka is 4 or newer, so the installed Strimzi may support it
	default:
		// The version needs all three parts, such as 4.1.0, and the installed Strimzi release has to support it.
		f.Message = "Strimzi with the API v1 runs only Kafka 4 and newer: write a whole version that your release supports, or remove this field"
	}
	return []rule.Finding{f}
}

var versionDowngradeRule = rule.Rule[input]{
	Name:    "kafka-version-downgrade",
	Summary: "This Kafka version does not support the cluster's metadata version. In a Strimzi cluster, the rule only warns.",
	Needs:   rule.NeedsLiveClusterState,
	Check:   checkVersionDowngrade,
}

// checkVersionDowngrade refuses a Kafka version that cannot read the metadata version that the cluster already uses. The
// cluster controller would reject this downgrade too, but only after the change was stored.
func checkVersionDowngrade(in input) []rule.Finding {
	version := in.kafka.Spec.Kafka.Version
	err := kafkaoption.CheckDowngrade(version, in.kafka.Status.KafkaMetadataVersion)
	if err == nil {
		return nil
	}
	f := rule.Finding{Path: field.NewPath("spec", "kafka", "version"), Value: version, Message: err.Error()}
	if in.kafka.HandedOver() { // Strimzi decides for its own clusters (KRaftVersionChangeCreator)
		f.Severity = rule.Refuse
	}
	return []rule.Finding{f}
}
