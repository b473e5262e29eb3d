package brokerconfig

import (
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
)

// handling is how a change of an option is applied to a broker.
type handling int

const (
	// byRestart: the process reads it when it starts. This includes options that the version
	// does not know, which may belong to a plugin, and the operator's own, which change
	// together with addresses and mounts.
	byRestart handling = iota
	// clusterWide: set for all brokers at once.
	clusterWide
	// perBroker: set on each broker.
	perBroker
	// byOthers: never changed: replication throttles, which belong to the tool that runs a
	// reassignment (KIP-73, KIP-455).
	byOthers
	// byCordon is the handling of CordonedLogDirs.
	byCordon
)

// listenerLevel are the options that Kafka accepts for one listener of all brokers
// (ClusterLevelListenerConfigs in its DynamicBrokerConfig).
var listenerLevel = map[string]bool{"max.connections": true, "max.connection.creation.rate": true, "num.network.threads": true}

// throttles are the prefixes of replication throttles. Brokers report some of them as read-only
// although they are not.
var throttles = []string{"leader.replication.throttled.", "follower.replication.throttled.", "replica.alter.log.dirs."}

// handlingOf returns how a change of an option is applied in a version of Kafka, by the table of
// that version. For the option of one listener it returns that of all listeners; the option has
// no name if the version does not know it.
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

// restartOnly reports whether an option is never changed dynamically, even if Kafka allows it:
// the operator's own options, which include all secrets, and those of config providers, which
// replace the placeholders when a file is read.
func restartOnly(name string) bool {
	return Owned{}.Prefix(name) != "" || strings.HasPrefix(name, "config.providers")
}

// handling of an option of the file. A value with a placeholder is only resolved by the broker
// at its start, so it cannot be compared.
func (f File) handling(name string) (handling, configdef.Option) {
	h, o := handlingOf(f.Version, name)
	if (h == clusterWide || h == perBroker) && configdef.HasPlaceholder(f.Options[name]) {
		return byRestart, o
	}
	return h, o
}
