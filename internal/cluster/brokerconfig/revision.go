package brokerconfig

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
)

// Hash returns a hash of all configs whose change needs a restart of the node. Which configs these are depends on its roles:
//
//   - On a broker, they are the configs that cannot be set dynamically, that its Kafka version does not know, that contain a
//     config provider's placeholder, or that the operator owns. cordoned.log.dirs and replication throttles never count.
//   - On a controller-only node, they are all configs except the cluster-wide dynamic ones, which the node picks up from the
//     metadata log (ControllerServer installs a DynamicConfigPublisher too).
//   - A node with both roles is treated as a broker, because its controller follows dynamic changes, too. It reads configs
//     such as min.insync.replicas and unclean.leader.election.enable from the metadata log, where dynamic values take
//     precedence over the file (ConfigurationControlManager). It also adjusts its threads and connections as a broker does
//     (addReconfigurables in DynamicBrokerConfig). Only num.network.threads and max.connection.creation.rate of the
//     controller's own listener do not follow. They take effect at the next restart, but do not cause one.
func (f File) Hash() string {
	counted := make(map[string]string, len(f.Options))
	for name, value := range f.Options {
		if h, _ := f.handling(name); h == byRestart || !f.Node.Broker && h != clusterWide {
			counted[name] = value
		}
	}
	// Marshaling a map of strings cannot fail, and sorts the keys.
	text, _ := json.Marshal(counted)
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:8])
}

// Change describes the first config, in alphabetical order, that differs from the earlier file before and needs a restart.
// It returns an empty string if there is no such config. Like Kafka, it hides the values of passwords and of unknown
// configs, which may be secret.
func (f File) Change(before string) string {
	was, is := ParseContent(before), f.Options
	for _, name := range union(maps.Keys(was), maps.Keys(is)) {
		handling, option := f.handling(name)
		old, had := was[name]
		now, has := is[name]
		switch {
		case had == has && old == now, handling != byRestart && f.Node.Broker:
		case option.Name == "" || option.Type == configdef.Password:
			return fmt.Sprintf("option %s changed", name)
		case !had:
			return fmt.Sprintf("option %s was set to %s", name, now)
		case !has:
			return fmt.Sprintf("option %s was unset; it was %s", name, old)
		default:
			return fmt.Sprintf("option %s changed from %s to %s", name, old, now)
		}
	}
	return ""
}
