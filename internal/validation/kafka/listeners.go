package kafka

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/component"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// This file has the basic rules for spec.kafka.listeners, which check names, ports and types. It also has the type listener,
// which the other listener rules share.

// The listener types that Strimzi supports and Sluice does not.
const (
	listenerClusterIP = "cluster-ip"
	listenerIngress   = "ingress"
	listenerRoute     = "route"
	listenerTLSRoute  = "tlsroute"
)

// Names and ports of listeners as Strimzi's operator accepts them
// (GenericKafkaListener and ListenersValidator).
var (
	listenerNamePattern = regexp.MustCompile(`^[a-z0-9]{1,11}$`)
	// reservedPorts are reserved in every Kafka pod. In order, they are the ports for the control plane, replication, metrics,
	// JMX and health checks.
	reservedPorts = []int64{9090, 9091, 9404, 9999, 8080}
	listenerTypes = []string{apiv1.ListenerInternal, listenerClusterIP, apiv1.ListenerNodePort, apiv1.ListenerLoadBalancer, listenerIngress, listenerRoute, listenerTLSRoute}
)

const lowestListenerPort = 9092

func listenersPath() *field.Path { return field.NewPath("spec", "kafka", "listeners") }

// listener is a Kafka listener that has a valid name and type, with its configuration decoded.
type listener struct {
	apiv1.KafkaListener
	path          *field.Path
	configuration map[string]any
}

func listenersOf(k *apiv1.Kafka) []listener {
	var all []listener
	for i, l := range k.Spec.Kafka.Listeners {
		// Listeners with invalid names are skipped, because every finding would repeat a name that may be very long.
		if slices.Contains(listenerTypes, l.Type) && listenerNamePattern.MatchString(l.Name) {
			all = append(all, listener{l, listenersPath().Index(i), component.Decode[map[string]any](l.Configuration)})
		}
	}
	return all
}

// eachListener turns a check of one listener into a check of all listeners of a Kafka.
func eachListener(check func(listener) []rule.Finding) func(input) []rule.Finding {
	return func(in input) []rule.Finding {
		var found []rule.Finding
		for _, l := range in.listeners {
			found = append(found, check(l)...)
		}
		return found
	}
}

// brokerEntries returns the items of configuration.brokers.
func (l listener) brokerEntries() []map[string]any {
	items, _ := l.configuration["brokers"].([]any)
	all := make([]map[string]any, len(items))
	for i, item := range items {
		all[i], _ = item.(map[string]any)
	}
	return all
}

var listenerNameRule = rule.Rule[input]{
	Name:                   "kafka-listener-name",
	Summary:                "A listener's name must be 1 to 11 lowercase letters and digits.",
	ChecksPartialManifests: rule.IncludingPatches,
	BlocksPodUpdates:       true,
	Check:                  checkListenerName,
}

func checkListenerName(in input) []rule.Finding {
	var found []rule.Finding
	for i, l := range in.kafka.Spec.Kafka.Listeners {
		if !listenerNamePattern.MatchString(l.Name) {
			found = append(found, rule.Finding{
				Severity: rule.Refuse, Path: listenersPath().Index(i).Child("name"), DedupKey: l.Name, Value: l.Name,
				// The listener's name becomes part of Kafka's listener name, and of the names of Services and ports in
				// Kubernetes.
				Message: "must be 1 to 11 lowercase letters and digits, because names in Kafka and Kubernetes contain it",
			})
		}
	}
	return found
}

var listenerDuplicateRule = rule.Rule[input]{
	Name:                   "kafka-listener-duplicate",
	Summary:                "Two listeners have the same name or port.",
	ChecksPartialManifests: rule.IncludingPatches,
	BlocksPodUpdates:       true,
	Check:                  checkListenerDuplicate,
}

func checkListenerDuplicate(in input) []rule.Finding {
	var found []rule.Finding
	indexByName, indexByPort := map[string]int{}, map[int64]int{}
	for i, l := range in.kafka.Spec.Kafka.Listeners {
		path := listenersPath().Index(i)
		if first, dup := indexByName[l.Name]; dup && l.Name != "" {
			found = append(found, rule.Finding{
				Severity: rule.Refuse, Path: path.Child("name"), DedupKey: l.Name, Value: l.Name,
				Message: fmt.Sprintf("%s has this name too: rename one of them", listenersPath().Index(first)),
			})
		} else if !dup {
			indexByName[l.Name] = i
		}
		if first, dup := indexByPort[l.Port]; dup && l.Port != 0 {
			found = append(found, rule.Finding{
				Severity: rule.Refuse, Path: path.Child("port"), Value: strconv.FormatInt(l.Port, 10),
				Message: fmt.Sprintf("%s has this port too: give each listener its own", listenersPath().Index(first)),
			})
		} else if !dup {
			indexByPort[l.Port] = i
		}
	}
	return found
}

var listenerPortRule = rule.Rule[input]{
	Name:                   "kafka-listener-port",
	Summary:                "A listener port must be 9092 or higher, and must not be reserved by the operator.",
	ChecksPartialManifests: rule.IncludingPatches,
	BlocksPodUpdates:       true,
	Check:                  checkListenerPort,
}

func checkListenerPort(in input) []rule.Finding {
	var found []rule.Finding
	for i, l := range in.kafka.Spec.Kafka.Listeners {
		f := rule.Finding{Severity: rule.Refuse, Path: listenersPath().Index(i).Child("port"), DedupKey: l.Name, Value: strconv.FormatInt(l.Port, 10)}
		switch {
		case slices.Contains(reservedPorts, l.Port):
			f.Message = fmt.Sprintf("the operator uses this port itself: use one from %d on, except for 9404 and 9999", lowestListenerPort)
		case l.Port < lowestListenerPort || l.Port > 65535:
			f.Message = fmt.Sprintf("must be %d to 65535", lowestListenerPort)
		default:
			continue
		}
		found = append(found, f)
	}
	return found
}

var listenerTypeUnknownRule = rule.Rule[input]{
	Name:                   "kafka-listener-type-unknown",
	Summary:                "The listener type is unknown.",
	ChecksPartialManifests: rule.IncludingPatches,
	BlocksPodUpdates:       true,
	Check:                  checkListenerTypeUnknown,
}

func checkListenerTypeUnknown(in input) []rule.Finding {
	var found []rule.Finding
	for i, l := range in.kafka.Spec.Kafka.Listeners {
		found = append(found, rule.CheckSupported(listenersPath().Index(i).Child("type"), l.Name, l.Type, listenerTypes...)...)
	}
	return found
}
