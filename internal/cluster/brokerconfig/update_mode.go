package brokerconfig

import (
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
)

// updateMode is the way in which a config change is applied to a broker.
type updateMode int

const (
	// byRestart is for configs that a broker reads from its file at startup. These include configs that the Kafka version
	// does not know, which may belong to a plugin. They also include the configs that the operator sets itself, which change
	// together with the pod's addresses and mounts.
	byRestart updateMode = iota
	// clusterWide is for configs that are set dynamically, as a default for all brokers.
	clusterWide
	// perBroker is for configs that are set dynamically on each broker.
	perBroker
	// byReassignmentTool is for the replication throttles. This package never changes them, because they belong to the tool
	// that runs a reassignment (KIP-73, KIP-455).
	byReassignmentTool
	// bySeparateRequest is only for cordoned.log.dirs, which is set dynamically in an Admin API request of its own (see
	// diffCordon).
	bySeparateRequest
)

// clusterWideListenerConfigs is the set of the per-listener configs that Kafka accepts as cluster-wide defaults
// (ClusterLevelListenerConfigs in its DynamicBrokerConfig).
var clusterWideListenerConfigs = map[string]bool{"max.connections": true,
	"max.connection.creation.rate": true, "num.network.threads": true}

// throttlePrefixes are the name prefixes of the replication throttle configs. They are recognized by name, because brokers
// report some of them as read-only although they are not.
var throttlePrefixes = []string{"leader.replication.throttled.", "follower.replication.throttled.", "replica.alter.log.dirs."}

// updateModeInVersion returns how a config change is applied in a version of Kafka, and the config's definition in that
// version. For a per-listener config, it returns the definition of the config without the listener prefix. The definition has
// an empty name if the version does not know the config.
func updateModeInVersion(version, name string) (updateMode, configdef.Option) {
	_, base, isPerListener := configdef.SplitListenerConfigName(name)
	if !isPerListener {
		base = name
	}
	definition, _ := configdef.Broker(version, base)
	switch {
	case name == CordonedLogDirs:
		return bySeparateRequest, definition
	case definition.Update == configdef.DynamicOnly || hasAnyPrefix(name, throttlePrefixes):
		// The replication throttles are the only configs that Kafka defines as dynamic-only.
		return byReassignmentTool, definition
	case isPerListener && clusterWideListenerConfigs[base]:
		// The switch below handles these like any other dynamic config.
	case isPerListener || isRestartOnly(name):
		return byRestart, definition
	}
	switch definition.Update {
	case configdef.ClusterWide:
		return clusterWide, definition
	case configdef.PerBroker:
		return perBroker, definition
	default:
		return byRestart, definition
	}
}

func hasAnyPrefix(name string, prefixes []string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(name, p) })
}

// isRestartOnly reports whether a config is never changed dynamically, even if Kafka would allow it. This applies to two
// kinds of configs:
//
//   - The configs that are reserved for the operator, which include all secrets.
//   - The configs of config providers, because providers resolve placeholders when the broker reads its file.
func isRestartOnly(name string) bool {
	// MatchingPrefix returns "" unless the config is reserved. A particular Kafka resource can exempt some reserved configs,
	// such as the connection limits of its own listeners. The zero ReservedConfigs belongs to no Kafka, so it treats those
	// configs as reserved too.
	return ReservedConfigs{}.MatchingPrefix(name) != "" || strings.HasPrefix(name, "config.providers")
}

// updateModeOf returns how a change to one of the file's configs is applied. A value with a config provider's placeholder
// needs a restart, because the broker resolves it only at startup and it cannot be compared with the live value.
func (f File) updateModeOf(name string) (updateMode, configdef.Option) {
	mode, definition := updateModeInVersion(f.Version, name)
	if (mode == clusterWide || mode == perBroker) && configdef.HasPlaceholder(f.Configs[name]) {
		return byRestart, definition
	}
	return mode, definition
}
