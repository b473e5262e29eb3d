package kafkaoption

import (
	"fmt"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
)

// CheckDowngrade returns an error if a version of Kafka does not support the metadata
// version that a cluster has finalized: its nodes could not read the metadata log, and
// would not start. A version that Sluice does not know is judged by its number.
func CheckDowngrade(version, metadataVersion string) error {
	release, _, known := configdef.ReleaseOf(version)
	minor := MinorVersionOf(version)
	if metadataVersion == "" || release.SupportsMetadataVersion(metadataVersion) ||
		!known && (!configdef.IsWellFormedMetadataVersion(minor) || configdef.CompareMetadataVersions(metadataVersion, minor) <= 0) {
		return nil
	}
	return fmt.Errorf("the cluster cannot be downgraded to Kafka %s, which does not support its metadata version %s: "+
		"roll forward to the version that the cluster runs, or a later one", version, metadataVersion)
}

// MinorVersionOf returns the minor version, such as 3.9 for 3.9.1. It returns an empty string for a version of another form.
func MinorVersionOf(version string) string {
	if parts := strings.SplitN(version, ".", 3); len(parts) == 3 {
		return parts[0] + "." + parts[1]
	}
	return ""
}
