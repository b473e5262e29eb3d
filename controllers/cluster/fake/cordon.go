package fake

import (
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
)

// cordonLevel is the feature level of 4.3-IV0, the first metadata version at which brokers accept and report cordoned log
// directories (KIP-1066).
const cordonLevel = 30

// cordoned is the broker config that KIP-1066 introduced.
const cordoned = "cordoned.log.dirs"

// level returns the feature level of the finalized metadata version. The fake distinguishes only the versions that support
// cordons from those that do not.
func (k *Kafka) level() int16 {
	if configdef.CompareMetadataVersions(k.metadata, "4.3-IV0") >= 0 {
		return cordonLevel
	}
	return cordonLevel - 1
}

// cordonedDirs are the log directories that accept no new replicas.
func (k *Kafka) cordonedDirs(id int32) map[string]bool {
	dirs, b := map[string]bool{}, k.brokers[id]
	if k.level() < cordonLevel || configdef.CompareMetadataVersions(minor(b.version), "4.3") < 0 {
		return dirs
	}
	value, ok := k.applied[id][cordoned]
	if !ok {
		value = b.static[cordoned]
	}
	for _, d := range b.logDirs {
		dirs[d] = value == "*" || slices.Contains(strings.Split(value, ","), d)
	}
	return dirs
}

func minor(version string) string {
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
	for _, yes := range dirs {
		if !yes {
			return false
		}
	}
	return len(dirs) > 0
}
