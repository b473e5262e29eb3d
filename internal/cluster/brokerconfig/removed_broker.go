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
// Kafka rejects the whole request if one config cannot be changed, so two configs may be left out:
//
//   - min.insync.replicas cannot be changed per broker while the feature "eligible leader replicas" is enabled. It is left
//     out unless that feature is known to be disabled.
//   - cordoned.log.dirs is left out if the cluster's metadata version is known to be too low for this config.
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
		return name == minInsyncReplicas && !live.canSetMinISRPerBroker() ||
			name == CordonedLogDirs && known && !features.Cordons()
	})
}

// settableConfigs returns the configs that can be set dynamically on a single broker.
func settableConfigs(kafka *apiv1.Kafka, version string, live LiveConfig) []string {
	listenerPrefixes := []string{listenerPrefix(replicationListener)}
	for _, l := range Listeners(kafka) {
		listenerPrefixes = append(listenerPrefixes, listenerPrefix(defaultListenerName(l)))
	}
	// A listener that was renamed in the spec keeps its original name in Kafka. The remaining brokers report that name.
	for _, other := range live.Brokers {
		config, _ := other.Get()
		for _, name := range ListenerNames(config["listeners"].Value) {
			listenerPrefixes = append(listenerPrefixes, listenerPrefix(name))
		}
	}
	names := map[string]bool{}
	for _, name := range configdef.BrokerConfigNames() {
		o, known := configdef.Broker(version, name)
		if !known || o.Update == configdef.ReadOnly {
			continue
		}
		names[name] = true
		if o.Update == configdef.PerBroker && name != CordonedLogDirs || clusterWideListenerConfigs[name] {
			for _, prefix := range listenerPrefixes {
				names[prefix+name] = true
			}
		}
	}
	return slices.Collect(maps.Keys(names))
}
