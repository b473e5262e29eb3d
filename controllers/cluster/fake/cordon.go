package fake

import (
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
)

// cordonLevel is the feature level of 4.3-IV0, the first metadata version at which brokers accept and report cordoned log
// directories (KIP-1066).
const cordonLevel = 30

// cordonedLogDirsConfig is the broker config that lists the log directories that accept no new replicas, or "*" for all.
const cordonedLogDirsConfig = "cordoned.log.dirs"

// metadataLevel returns the feature level of the finalized metadata version. The fake distinguishes only the versions that
// support cordons from those that do not.
func (k *Kafka) metadataLevel() int16 {
	if configdef.CompareMetadataVersions(k.metadataVersion, "4.3-IV0") >= 0 {
		return cordonLevel
	}
	return cordonLevel - 1
}

// cordonedDirs returns, by path, whether each of a broker's log directories is cordoned. The map is empty if the broker's
// version or the metadata version does not support cordons.
func (k *Kafka) cordonedDirs(id int32) map[string]bool {
	dirs, b := map[string]bool{}, k.brokers[id]
	if k.metadataLevel() < cordonLevel || configdef.CompareMetadataVersions(majorMinor(b.version), "4.3") < 0 {
		return dirs
	}
	// A dynamic config takes precedence over the broker's properties file.
	value, ok := k.configsInEffect[id][cordonedLogDirsConfig]
	if !ok {
		value = b.staticConfigs[cordonedLogDirsConfig]
	}
	for _, d := range b.logDirs {
		dirs[d] = value == "*" || slices.Contains(strings.Split(value, ","), d)
	}
	return dirs
}

// majorMinor shortens a version such as "4.3.1" to "4.3".
func majorMinor(version string) string {
	parts := strings.SplitN(version, ".", 3)
	return strings.Join(parts[:min(len(parts), 2)], ".")
}

// Cordoned reports whether a running broker accepts no new replicas.
func (k *Kafka) Cordoned(id int32) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.isCordoned(id)
}

func (k *Kafka) isCordoned(id int32) bool {
	dirs := k.cordonedDirs(id)
	for _, dirCordoned := range dirs {
		if !dirCordoned {
			return false
		}
	}
	return len(dirs) > 0
}
