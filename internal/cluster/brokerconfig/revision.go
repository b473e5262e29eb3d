package brokerconfig

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
)

// Hash covers all options that need a restart: on a broker those that cannot be set
// dynamically, those that its version does not know, those with placeholders, and the
// operator's own. It never depends on cordoned.log.dirs or on replication throttles.
//
// A node that is only a controller takes over cluster-wide options from the metadata log
// (ControllerServer installs a DynamicConfigPublisher, too), and nothing else. A node with both
// roles counts as a broker: its controller takes the options that it uses, such as
// min.insync.replicas and unclean.leader.election.enable, from the metadata log, where dynamic
// options take precedence over the file (ConfigurationControlManager), and changes its own
// threads and connections like a broker (addReconfigurables in DynamicBrokerConfig). The
// exceptions are num.network.threads and max.connection.creation.rate of its own listener: they
// wait for its next restart, and do not cause one.
func (f File) Hash() string {
	counted := make(map[string]string, len(f.Options))
	for name, value := range f.Options {
		if h, _ := f.handling(name); h == byRestart || !f.Node.Broker && h != clusterWide {
			counted[name] = value
		}
	}
	// A map of strings always has a JSON form, sorted by key.
	text, _ := json.Marshal(counted)
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:8])
}

// Change names the first option, by name, that differs from an earlier file and needs a
// restart; empty if none does. It shows no value that may be secret: Kafka hides those of
// unknown options, too.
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
