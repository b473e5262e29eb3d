package kafka

import (
	"fmt"
	"strconv"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// The default of the API server's flag --service-node-port-range.
const (
	lowestNodePort  = 30000
	highestNodePort = 32767
)

var listenerNodePortRule = rule.Rule[input]{
	Name: "kafka-listener-node-port",
	Summary: "Two Services have the same `nodePort`, so Kubernetes would refuse one of them. A node port outside 30000 to 32767 causes a warning, " +
		"because Kubernetes refuses it unless the cluster has another range.",
	ChecksPartialManifests: rule.ExceptPatches,
	Check:                  checkNodePorts,
}

func checkNodePorts(in input) []rule.Finding {
	var found []rule.Finding
	firstPathByPort := map[int64]*field.Path{}
	for _, l := range in.listeners {
		if !brokerconfig.IsExternal(l.KafkaListener) {
			continue
		}
		addresses := l.addressEntries()
		if !brokerpod.HasBootstrapService(l.KafkaListener) {
			addresses = addresses[1:] // the first entry is configuration.bootstrap
		}
		for _, a := range addresses {
			port, _ := a.fields["nodePort"].(int64)
			f := rule.Finding{Path: a.path.Child("nodePort"), Value: strconv.FormatInt(port, 10)}
			switch {
			case port == 0: // no node port is set, so Kubernetes chooses a free one
				continue
			case firstPathByPort[port] != nil:
				f.Severity, f.Message = rule.Refuse,
					fmt.Sprintf("%s has this node port too: give each Service its own, or remove the field", firstPathByPort[port])
				found = append(found, f)
				continue
			case port < lowestNodePort || port > highestNodePort:
				// A cluster can have another port range, so this is only a warning.
				f.Message = fmt.Sprintf("by default, Kubernetes refuses node ports outside %d to %d: use one in that range, unless your cluster has another", lowestNodePort, highestNodePort)
				found = append(found, f)
			}
			firstPathByPort[port] = a.path
		}
	}
	return found
}
