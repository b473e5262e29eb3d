package brokerconfig

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// replicationListener is the name in Kafka of the listener at ReplicationPort.
const replicationListener = "REPLICATION-9091"

// Listeners returns the listeners in the Kafka's spec that the brokers open, in the order of the spec.
func Listeners(k *apiv1.Kafka) []apiv1.KafkaListener {
	var open []apiv1.KafkaListener
	for _, l := range k.Spec.Kafka.Listeners {
		if WhyClosed(l) == "" {
			open = append(open, l)
		}
	}
	return open
}

// WhyClosed explains why the brokers do not open a listener, and what to do. It is empty if they open the listener. A
// listener with an unsupported authentication stays closed, because it would otherwise admit clients that it should keep
// out.
func WhyClosed(l apiv1.KafkaListener) string {
	switch {
	case l.Type != apiv1.ListenerInternal && !IsExternal(l):
		return "Sluice does not support its type: use internal, nodeport or loadbalancer"
	case !canAuthenticate(l):
		return "Sluice does not support its authentication: use scram-sha-512, or tls together with tls: true"
	}
	return ""
}

// IsExternal reports whether a listener has Services for clients outside Kubernetes.
func IsExternal(l apiv1.KafkaListener) bool {
	return l.Type == apiv1.ListenerNodePort || l.Type == apiv1.ListenerLoadBalancer
}

// listenerName returns the default Kafka name for a listener in the spec, such as PLAIN-9092.
func listenerName(l apiv1.KafkaListener) string {
	return strings.ToUpper(l.Name) + "-" + strconv.FormatInt(l.Port, 10)
}

// listenerName returns the Kafka name for a listener in the spec. If the user renames the listener, the name that the running
// brokers use for its port is kept. The reason is that a broker tells its clients only about brokers that have a listener of
// the same name (KRaftMetadataCache in Kafka). During the rolling update, clients would otherwise not find part of the
// cluster.
func (in Input) listenerName(l apiv1.KafkaListener) string {
	return cmp.Or(in.ListenerNames[l.Port], listenerName(l))
}

// nameInKafka rewrites the name of a per-listener config (listener.name.<listener>.<config>) to use the name that the
// listener has in Kafka, which differs from the spec after a rename. Other configs are returned unchanged.
func (in Input) nameInKafka(option string) string {
	for _, l := range in.Kafka.Spec.Kafka.Listeners {
		if rest, ok := strings.CutPrefix(option, listenerPrefix(listenerName(l))); ok {
			return listenerPrefix(in.listenerName(l)) + rest
		}
	}
	return option
}

// ListenerNames parses the value of the broker config "listeners", and returns the listener names by port.
func ListenerNames(listeners string) map[int64]string {
	names := map[int64]string{}
	for l := range strings.SplitSeq(listeners, ",") {
		name, address, _ := strings.Cut(l, "://")
		port, err := strconv.ParseInt(address[strings.LastIndex(address, ":")+1:], 10, 32)
		if err == nil {
			names[port] = strings.TrimSpace(name)
		}
	}
	return names
}

// listenerPrefix returns the prefix of the configs for one listener (ListenerName.configPrefix in Kafka).
func listenerPrefix(name string) string { return "listener.name." + strings.ToLower(name) + "." }

// HeadlessService is the name of the service that gives each pod its DNS name.
func HeadlessService(cluster string) string { return cluster + "-kafka-brokers" }

// PodHost is the DNS name of a pod of a cluster.
func PodHost(cluster, namespace, pod string) string {
	return pod + "." + HeadlessService(cluster) + "." + namespace + ".svc"
}

// listeners returns the configs of a node's listeners. listener.security.protocol.map always has the listeners between
// nodes. On a controller-only node it leaves out the user's listeners, so that changing them does not restart that node.
func listeners(in Input) map[string]string {
	controlPlane, replication := in.Encryption.controlPlane(), in.Encryption.replication()
	known := slices.Concat(controlPlane, replication)
	options := map[string]string{}
	var own []listener
	controllers := controlPlane[:1] // Kafka connects to the first of controller.listener.names
	if in.Node.Controller {
		controllers = controlPlane
		own = append(own, controlPlane...)
	}
	if in.Node.Broker {
		own = append(own, replication...)
		options["inter.broker.listener.name"] = replication[0].name
	}
	for _, l := range slices.Concat(controllers, own) {
		maps.Copy(options, in.internalTLS(l))
	}
	if in.Node.Broker {
		for _, declared := range Listeners(in.Kafka) {
			l, more := in.userListener(declared)
			own, known = append(own, l), append(known, l)
			maps.Copy(options, more)
		}
	}
	maps.Copy(options, map[string]string{
		"listeners": joined(own, func(l listener) string { return fmt.Sprintf("%s://0.0.0.0:%d", l.name, l.port) }),
		AdvertisedListeners: joined(own, func(l listener) string {
			return l.name + "://" + HostPort(cmp.Or(in.Advertised[l.port], apiv1.ListenerAddress{Host: in.host(in.Node), Port: l.port}))
		}),
		"listener.security.protocol.map": joined(known, func(l listener) string { return l.name + ":" + l.protocol }),
		"controller.listener.names":      joined(controllers, func(l listener) string { return l.name }),
	})
	return options
}

func joined(listeners []listener, form func(listener) string) string {
	items := make([]string, len(listeners))
	for i, l := range listeners {
		items[i] = form(l)
	}
	return strings.Join(items, ",")
}
