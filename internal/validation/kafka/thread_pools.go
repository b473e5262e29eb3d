package kafka

import (
	"fmt"
	"strconv"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/validation/kafkaoption"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var threadPoolRule = rule.Rule[input]{
	Name: "kafka-thread-pool",
	Summary: "An update more than doubles or halves a thread pool, such as `num.replica.fetchers`, or does so by removing the config. Running nodes " +
		"refuse such a change, and Strimzi may then [restart the brokers endlessly](../../guides/troubleshooting.md#strimzi-keeps-restarting-the-brokers). " +
		"Change the size in steps.",
	Clusters: rule.RunByStrimzi,
	Needs:    rule.NeedsOldObject,
	Check:    onlyInStrimziClusters(checkThreadPools),
}

// controllerThreadPools are the configs of the thread pools that exist on dedicated controllers as well as on brokers. Strimzi
// first tries to apply a new size to such a controller as a dynamic config. The controller stores any value, but keeps its old
// number of threads if the change is too large.
var controllerThreadPools = map[string]bool{"num.io.threads": true, "num.network.threads": true}

// checkThreadPools warns if an update grows a thread pool to more than twice its size, or shrinks it to less than half.
// Removing the config counts as a change to the default size. A running node refuses such a dynamic config update, and Strimzi
// then restarts the broker (KafkaRoller). If the old size was itself set dynamically, it overrides the new config file after
// the restart, so the broker refuses again and is restarted in every reconciliation. The rule only warns, because the
// manifests do not show whether the old size was set dynamically.
func checkThreadPools(in input) []rule.Finding {
	if in.old == nil {
		return nil
	}
	var found []rule.Finding
	for _, name := range brokerconfig.ThreadPools() {
		from, to := threadPoolSize(in.old, name), threadPoolSize(in.kafka, name)
		low, high := brokerconfig.ThreadPoolResizeRange(from) // a running node accepts from half to twice the current size
		if from < 1 || to < 1 || low <= to && to <= high {
			continue
		}
		_, wasSet := in.old.Spec.Kafka.Config[name]
		if !wasSet && !controllerThreadPools[name] {
			continue // the old size was the default and not a dynamic config, so one rolling restart applies the change
		}
		target := strconv.FormatInt(to, 10)
		if _, isSet := in.kafka.Spec.Kafka.Config[name]; !isSet {
			target = "its default " + target
		}
		effect := "Strimzi may restart the brokers endlessly"
		switch {
		case !wasSet:
			effect = fmt.Sprintf("dedicated controllers would stay at %d", from)
		case controllerThreadPools[name]:
			effect += fmt.Sprintf(", or controllers stay at %d", from)
		}
		// The advice has an exception: an update that reverts an earlier, refused resize needs no intermediate size.
		found = append(found, rule.Finding{
			Path: ConfigPath(name), DedupKey: name, Value: target,
			Message: fmt.Sprintf("Kafka cannot resize a thread pool from %d to %s at once, so %s: unless this undoes such a change, "+
				"first set %d and let Strimzi apply it", from, target, effect, min(max(to, low), high)),
		})
	}
	return found
}

// threadPoolSize returns the configured size of a thread pool or its default, or 0 if the size is unknown or invalid.
func threadPoolSize(kafka *apiv1.Kafka, name string) int64 {
	version := kafkaoption.RunningVersion(kafka)
	if _, _, known := configdef.ReleaseOf(version); !known {
		version = configdef.Latest()
	}
	option, found := configdef.Broker(version, name)
	if !found || option.Default == nil {
		return 0
	}
	text := *option.Default
	if value, isSet := kafka.Spec.Kafka.Config[name]; isSet {
		text = kafkaoption.Text(value)
	}
	size, err := strconv.ParseInt(strings.TrimSpace(text), 10, 32)
	if err != nil {
		return 0
	}
	return size
}
