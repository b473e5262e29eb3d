package brokerconfig

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Some broker configs are reserved for the operator: it sets them itself, so users cannot set them in spec.kafka.config. This
// file says which configs these are.

// CordonedLogDirs is the broker config that keeps new replicas off a broker (KIP-1066).
const CordonedLogDirs = observed.CordonedLogDirs

// reservedPrefixes are the prefixes of the configs that Strimzi's operator sets itself and drops from spec.kafka.config. They
// are the forbidden prefixes of KafkaClusterSpec in Strimzi's API, and are compared in lower case.
var reservedPrefixes = []string{
	"listeners", "advertised.", "broker.", "listener.", "host.name", "port", "inter.broker.listener.name",
	"sasl.", "ssl.", "security.", "password.", "log.dir",
	"zookeeper.connect", "zookeeper.set.acl", "zookeeper.ssl", "zookeeper.clientcnxnsocket", "zookeeper.metadata.migration.enable",
	"authorizer.", "super.user",
	"cruise.control.metrics.topic", "cruise.control.metrics.reporter.bootstrap.servers",
	"node.id", "process.roles", "controller.", "metadata.log.dir",
	"client.quota.callback.static.kafka.admin.", "client.quota.callback.static.produce", "client.quota.callback.static.fetch",
	"client.quota.callback.static.storage.per.volume.limit.min.available.",
	"client.quota.callback.static.excluded.principal.name.list",
	"prometheus.metrics.reporter.",
}

// reservedExceptions are configs that match one of reservedPrefixes but that the user may set. They are the exceptions to the
// forbidden prefixes in KafkaClusterSpec, and are compared exactly.
var reservedExceptions = map[string]bool{
	"zookeeper.connection.timeout.ms":                     true,
	"sasl.server.max.receive.size":                        true,
	"ssl.cipher.suites":                                   true,
	"ssl.protocol":                                        true,
	"ssl.enabled.protocols":                               true,
	"ssl.secure.random.implementation":                    true,
	"cruise.control.metrics.topic.num.partitions":         true,
	"cruise.control.metrics.topic.replication.factor":     true,
	"cruise.control.metrics.topic.retention.ms":           true,
	"cruise.control.metrics.topic.auto.create.retries":    true,
	"cruise.control.metrics.topic.auto.create.timeout.ms": true,
	"cruise.control.metrics.topic.min.insync.replicas":    true,
	"broker.session.timeout.ms":                           true,
	"broker.heartbeat.interval.ms":                        true,
	"controller.socket.timeout.ms":                        true,
	"controller.quorum.election.backoff.max.ms":           true,
	"controller.quorum.election.timeout.ms":               true,
	"controller.quorum.fetch.timeout.ms":                  true,
}

// perListenerConfigs are the configs that the user may set for a listener in the spec.
var perListenerConfigs = []string{"connections.max.reauth.ms", "max.connections", "max.connection.creation.rate"}

// ReservedConfigs tells which configs are reserved for the operator, and so cannot be set in spec.kafka.config.
type ReservedConfigs struct {
	exceptions map[string]bool
	// userOwnsReporter is true if the user may configure Cruise Control's metrics reporter, which is the case if Sluice runs
	// the cluster. Strimzi reserves these configs because it deploys Cruise Control, and Sluice does not.
	userOwnsReporter bool
}

// ReservedConfigsOf returns the configs that are reserved for the operator that runs the Kafka, which is Sluice or Strimzi. The
// perListenerConfigs of each listener in the spec are not reserved.
func ReservedConfigsOf(kafka *apiv1.Kafka) ReservedConfigs {
	listeners := kafka.Spec.Kafka.Listeners
	exceptions := make(map[string]bool, len(listeners)*len(perListenerConfigs))
	for _, l := range listeners {
		for _, name := range perListenerConfigs {
			exceptions[fmt.Sprintf("listener.name.%s-%d.%s", l.Name, l.Port, name)] = true
		}
	}
	// HandedOver is true if Sluice runs the cluster, and false if Strimzi does.
	return ReservedConfigs{exceptions: exceptions, userOwnsReporter: kafka.HandedOver()}
}

// MatchingPrefix returns the reserved prefix that a key matches, or an empty string if the user may set the key. For
// cordoned.log.dirs it returns the whole name.
func (o ReservedConfigs) MatchingPrefix(key string) string {
	if reservedExceptions[key] || o.exceptions[key] {
		return ""
	}
	name := strings.ToLower(TrimConfigName(key))
	if name == CordonedLogDirs {
		return CordonedLogDirs
	}
	if o.userOwnsReporter && strings.HasPrefix(name, "cruise.control.metrics.") {
		return ""
	}
	i := slices.IndexFunc(reservedPrefixes, func(p string) bool { return strings.HasPrefix(name, p) })
	if i < 0 {
		return ""
	}
	return reservedPrefixes[i]
}

// TrimConfigName returns a key of spec.kafka.config without surrounding whitespace, which is how Kafka reads it from a file
// (java.util.Properties).
func TrimConfigName(key string) string {
	return strings.TrimFunc(key, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) })
}
