package brokerconfig

import (
	"maps"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Leftovers returns the sorted names of the dynamic configs to delete when a broker is removed. These configs outlive the
// broker's registration, and would apply to the next node with the same ID. If the broker's configs could not be observed,
// Leftovers returns every config that the broker might have, since deleting a config that is not set is harmless.
//
// Kafka rejects the whole call if one config cannot be set. So min.insync.replicas is included only if eligible leader
// replicas, which forbid changing it per broker, are known to be disabled. And cordoned.log.dirs is left out if the metadata
// version is known to be too low for cordons.
func Leftovers(kafka *apiv1.Kafka, version string, broker int32, live LiveConfig) []string {
	config, known := live.Brokers[broker].Get()
	var names []string
	if known {
		for name, entry := range config {
			if _, overridden := entry.Synonym(name, observed.SourceBroker); overridden {
				names = append(names, name)
			}
		}
	} else {
		names = settableConfigs(kafka, version, live)
	}
	slices.Sort(names)
	features, known := live.Features.Get()
	return slices.DeleteFunc(names, func(name string) bool {
		return name == minInsyncReplicas && !live.minISRSettable() ||
			name == CordonedLogDirs && known && !features.Cordons()
	})
}

// settableConfigs returns the configs that can be set dynamically on a single broker.
func settableConfigs(kafka *apiv1.Kafka, version string, live LiveConfig) []string {
	listeners := []string{listenerPrefix(replicationListener)}
	for _, l := range Listeners(kafka) {
		listeners = append(listeners, listenerPrefix(listenerName(l)))
	}
	for _, other := range live.Brokers { // the other brokers still have the original names of renamed listeners
		config, _ := other.Get()
		for _, name := range ListenerNames(config["listeners"].Value) {
			listeners = append(listeners, listenerPrefix(name))
		}
	}
	names := map[string]bool{}
	for _, name := range configdef.BrokerNames() {
		o, known := configdef.Broker(version, name)
		if !known || o.Update == configdef.ReadOnly {
			continue
		}
		names[name] = true
		if o.Update == configdef.PerBroker && name != CordonedLogDirs || listenerLevel[name] {
			for _, prefix := range listeners {
				names[prefix+name] = true
			}
		}
	}
	return slices.Collect(maps.Keys(names))
}
