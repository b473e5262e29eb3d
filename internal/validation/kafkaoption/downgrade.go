package kafkaoption

import (
	"fmt"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
)

// CheckDowngrade returns an error if a version of Kafka does not support the metadata
// version that a cluster has finalized: its nodes could not read the metadata log, and
// would not start. Unknown versions are not checked.
func CheckDowngrade(version, metadataVersion string) error {
	release, _, ok := configdef.ReleaseOf(version)
	if !ok || metadataVersion == "" || release.SupportsMetadataVersion(metadataVersion) {
		return nil
	}
	// "The previous version" is the Kafka version that the cluster had before this update.
	return fmt.Errorf("the cluster cannot be downgraded to Kafka %s, which does not support its metadata version %s: "+
		"set the previous version, or a later one", version, metadataVersion)
}
