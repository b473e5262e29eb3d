package brokerconfig

import (
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
)

// handling is the way in which a config change is applied to a broker.
type handling int

const (
	// byRestart configs are read from the file at startup. They include configs that the Kafka version does not know, which
	// may belong to a plugin, and the operator's own configs, which change together with addresses and mounts.
	byRestart handling = iota
	// clusterWide configs are set dynamically, as a default for all brokers.
	clusterWide
	// perBroker configs are set dynamically on each broker.
	perBroker
	// byOthers configs are never changed here. These are the replication throttles, which belong to the tool that runs a
	// reassignment (KIP-73, KIP-455).
	byOthers
	// byCordon is only for cordoned.log.dirs, which is set dynamically by logic of its own (see cordonChange).
	byCordon
)

// listenerLevel is the set of the per-listener configs that Kafka accepts as cluster-wide defaults
// (ClusterLevelListenerConfigs in its DynamicBrokerConfig).
var listenerLevel = map[string]bool{"max.connections": true, "max.connection.creation.rate": true, "num.network.threads": true}

// throttles are the name prefixes of the replication throttle configs. They are recognized by name, because brokers report
// some of them as read-only although they are not.
var throttles = []string{"leader.replication.throttled.", "follower.replication.throttled.", "replica.alter.log.dirs."}

// handlingOf returns how a config change is applied in a version of Kafka, and the config's definition in that version. For
// a per-listener config, it returns the definition of the config without the listener prefix. The definition has an empty
// name if the version does not know the config.
func handlingOf(version, name string) (handling, configdef.Option) {
	_, base, ofListener := configdef.OfListener(name)
	if !ofListener {
		base = name
	}
	o, _ := configdef.Broker(version, base)
	switch {
	case name == CordonedLogDirs:
		return byCordon, o
	case o.Update == configdef.DynamicOnly || hasPrefix(name, throttles):
		return byOthers, o
	case ofListener && listenerLevel[base]:
	case ofListener || restartOnly(name):
		return byRestart, o
	}
	switch o.Update {
	case configdef.ClusterWide:
		return clusterWide, o
	case configdef.PerBroker:
		return perBroker, o
	default:
		return byRestart, o
	}
}

func hasPrefix(name string, prefixes []string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(name, p) })
}

// restartOnly reports whether a config is never changed dynamically, even if Kafka would allow it. This applies to the
// operator's own configs, which include all secrets, and to the configs of config providers, which resolve placeholders when
// the file is read.
func restartOnly(name string) bool {
	return Owned{}.Prefix(name) != "" || strings.HasPrefix(name, "config.providers")
}

// handling returns how a change to one of the file's configs is applied. A value with a config provider's placeholder needs
// a restart, because the broker resolves it only at startup and it cannot be compared with the live value.
func (f File) handling(name string) (handling, configdef.Option) {
	h, o := handlingOf(f.Version, name)
	if (h == clusterWide || h == perBroker) && configdef.HasPlaceholder(f.Options[name]) {
		return byRestart, o
	}
	return h, o
}
