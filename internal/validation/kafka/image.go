package kafka

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/validation/kafkaoption"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var imageVersionRule = rule.Rule[input]{
	Name: "kafka-image-version",
	Summary: "The image's tag names a different minor version of Kafka than `spec.kafka.version` or its default. The rule refuses an image that is too old " +
		"for the metadata version, because the nodes would not start, and otherwise warns. It also only warns if the image has a digest, or if the tag is " +
		"a plain version and the image is not named `kafka`. Tags with a vendor's own numbering, such as `7.9.0`, are not checked.",
	Clusters:         rule.RunBySluice,
	BlocksPodUpdates: false, // the tag can be misleading, so the nodes may still run with this image
	Check:            checkImageVersion,
}

// checkImageVersion compares the Kafka version in the tag of spec.kafka.image with spec.kafka.version. It applies if Sluice
// runs the cluster instead of Strimzi, which Kafka.HandedOver reports.
func checkImageVersion(in input) []rule.Finding {
	spec := in.kafka.Spec.Kafka
	if !in.kafka.HandedOver() || spec.Image == "" {
		return nil
	}
	version := cmp.Or(spec.Version, configdef.Latest())
	release, _, supported := configdef.ReleaseOf(version)
	imageMinor, certain := kafkaVersionInImage(spec.Image)
	if !supported || imageMinor == "" || imageMinor == kafkaoption.MinorVersionOf(version) {
		return nil
	}
	f := rule.Finding{Severity: rule.Warn, Path: field.NewPath("spec", "kafka", "image"), DedupKey: kafkaoption.MinorVersionOf(version),
		Value: spec.Image}
	verb := "is"
	if spec.Version == "" {
		verb = "defaults to"
	}
	f.Message = fmt.Sprintf("the tag names Kafka %s, but spec.kafka.version %s %s", imageMinor, verb, version)
	metadata := metadataVersionAtStart(in.kafka, release)
	if metadataMinor, _, _ := strings.Cut(metadata, "-"); certain && configdef.CompareMetadataVersions(imageMinor, metadataMinor) < 0 {
		f.Severity = rule.Refuse
		f.Message += ", and the nodes would not start with metadata version " + metadata
	}
	f.Message += ": set the image and the version to the same Kafka release"
	return []rule.Finding{f}
}

// metadataVersionAtStart returns the metadata version that the nodes pass to Kafka's storage tool at every start. Normally this
// is spec.kafka.metadataVersion, which defaults to the latest metadata version of the release. If the cluster has already
// finalized a higher version, that version is used. The tool fails on a version that it does not know, even if the disk is
// already formatted.
func metadataVersionAtStart(kafka *apiv1.Kafka, release configdef.Release) string {
	desired, finalized := kafka.Spec.Kafka.MetadataVersion, kafka.Status.KafkaMetadataVersion
	if !configdef.IsWellFormedMetadataVersion(desired) {
		desired = release.LatestMetadataVersion()
	}
	if configdef.IsWellFormedMetadataVersion(finalized) && configdef.CompareMetadataVersions(desired, finalized) < 0 {
		return finalized
	}
	return desired
}

// versionInTag matches a version in an image tag. Its two groups capture the minor version, such as 4.3, and the optional
// patch, such as .2.
const versionInTag = `v?(\d{1,2}\.\d{1,2})(\.\d+)?(?:$|[-_])`

var (
	// versionAfterKafkaPrefix matches Strimzi's tags, such as 0.48.0-kafka-4.1.0.
	versionAfterKafkaPrefix = regexp.MustCompile(`(?:^|[-_])kafka-` + versionInTag)
	// versionAtTagStart matches tags such as 4.3, 4.3.2 and 4.4.0-rc1.
	versionAtTagStart = regexp.MustCompile(`^` + versionInTag)
)

// kafkaVersionInImage returns the minor version of Kafka in an image's tag, such as 4.3 for apache/kafka:4.3.2, or an empty
// string if the tag has none. certain is false if the number could be the vendor's own version, or if the image has a digest,
// which overrides the tag.
func kafkaVersionInImage(image string) (minor string, certain bool) {
	reference, _, hasDigest := strings.Cut(image, "@")
	parent, nameAndTag := path.Split(reference) // split first, so that a registry's port is not mistaken for the tag
	name, tag, _ := strings.Cut(nameAndTag, ":")
	publisher := path.Base(parent)

	match := versionAfterKafkaPrefix.FindStringSubmatch(tag)
	hasKafkaPrefix := match != nil
	if !hasKafkaPrefix {
		match = versionAtTagStart.FindStringSubmatch(tag)
	}
	if match == nil {
		return "", false
	}
	_, isKnownRelease, supported := configdef.ReleaseOf(match[1] + cmp.Or(match[2], ".0"))
	switch {
	case name == "kafka" && (publisher == "apache" || publisher == "strimzi" && hasKafkaPrefix):
		return match[1], !hasDigest
	case supported:
		return match[1], !hasDigest && (hasKafkaPrefix || name == "kafka" && isKnownRelease)
	}
	return "", false
}
