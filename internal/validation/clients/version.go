package clients

import (
	"regexp"
	"slices"

	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var versionUnsupported = rule.Rule[input]{
	Name:    "connect-version",
	Summary: "Unless `image` is set, `version` must be a three-part Kafka version. The `v1` API requires 4.0.0 or newer.",
	Kinds:   slices.Concat(connectKind, mirrorMakerKind),
	Check:   checkVersion,
}

var (
	threePartVersion = regexp.MustCompile(`^\d+\.\d+\.\d+`)
	beforeKafka4     = regexp.MustCompile(`^[0-3]\.`)
)

// checkVersion checks only the form and the major version. Strimzi looks the version up in its list of images
// (KafkaVersion.Lookup), and that list differs between Strimzi releases.
func checkVersion(in input) []rule.Finding {
	version := in.spec.Get("version")
	switch {
	case !version.IsScalar() || in.spec.Has("image"):
	case !threePartVersion.MatchString(version.Text()):
		return []rule.Finding{version.Refuse("Strimzi has no image for it: write a release of Kafka such as 4.1.0, or remove it for the newest")}
	case !in.isOldAPI && beforeKafka4.MatchString(version.Text()):
		return []rule.Finding{version.Warn("Strimzi 0.49 and newer, which serve v1, have no image for it: use Kafka 4, or remove it for the newest")}
	}
	return nil
}
