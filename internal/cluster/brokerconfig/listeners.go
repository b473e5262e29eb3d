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
		if WhyUnsupported(l) == "" {
			open = append(open, l)
		}
	}
	return open
}

// WhyUnsupported explains why the brokers do not open a listener, and what to do. It is empty if they open the listener. A
// listener with an unsupported authentication stays closed, because it would otherwise admit clients that it should keep
// out.
func WhyUnsupported(l apiv1.KafkaListener) string {
	switch {
	case l.Type != apiv1.ListenerInternal && !IsExternal(l):
		return "Sluice does not support its type: use internal, nodeport or loadbalancer"
	case !isAuthenticationSupported(l):
		return "Sluice does not support its authentication: use the type scram-sha-512, or use the type tls on a listener that has tls: true"
	}
	return ""
}

// IsExternal reports whether a listener has Services for clients outside Kubernetes.
func IsExternal(l apiv1.KafkaListener) bool {
	return l.Type == apiv1.ListenerNodePort || l.Type == apiv1.ListenerLoadBalancer
}

// defaultListenerName returns the default Kafka name for a listener in the spec, such as PLAIN-9092.
func defaultListenerName(l apiv1.KafkaListener) string {
	return strings.ToUpper(l.Name) + "-" + strconv.FormatInt(l.Port, 10)
}

// listenerName returns the name in Kafka of a listener in the spec. That is normally its defaultListenerName. But if the user
// renames a listener, it keeps the name that the running brokers use for its port.
//
// The reason is that a broker tells its clients only about brokers that have a listener of the same name (KRaftMetadataCache
// in Kafka). If the name changed, clients would not find part of the cluster during the rolling update.
func (in Input) listenerName(l apiv1.KafkaListener) string {
	return cmp.Or(in.ListenerNames[l.Port], defaultListenerName(l))
}

// withKafkaListenerName rewrites the name of a per-listener config (listener.name.<listener>.<config>) to use the name that the
// listener has in Kafka, which differs from the spec after a rename. Other configs are returned unchanged.
func (in Input) withKafkaListenerName(configName string) string {
	for _, l := range in.Kafka.Spec.Kafka.Listeners {
		if rest, ok := strings.CutPrefix(configName, listenerPrefix(defaultListenerName(l))); ok {
			return listenerPrefix(in.listenerName(l)) + rest
		}
	}
	return configName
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

// listenerConfigs returns the configs of a node's listeners.
//
// listener.security.protocol.map has the control plane and replication listeners on every node, even if the node does not
// open them. The user's listeners appear only in the configs of brokers, so that changing them does not restart
// controller-only nodes.
func listenerConfigs(in Input) map[string]string {
	controlPlane, replication := in.Encryption.controlPlaneListeners(), in.Encryption.replicationListeners()
	mappedListeners := slices.Concat(controlPlane, replication)
	configs := map[string]string{}
	var openListeners []listener
	controllerListeners := controlPlane[:1] // Kafka connects to the first of controller.listener.names
	if in.Node.Controller {
		controllerListeners = controlPlane
		openListeners = append(openListeners, controlPlane...)
	}
	if in.Node.Broker {
		openListeners = append(openListeners, replication...)
		configs["inter.broker.listener.name"] = replication[0].name
	}
	for _, l := range slices.Concat(controllerListeners, openListeners) {
		maps.Copy(configs, in.internalTLSConfigs(l))
	}
	if in.Node.Broker {
		for _, declared := range Listeners(in.Kafka) {
			l, securityConfigs := in.renderUserListener(declared)
			openListeners, mappedListeners = append(openListeners, l), append(mappedListeners, l)
			maps.Copy(configs, securityConfigs)
		}
	}
	maps.Copy(configs, map[string]string{
		"listeners": joinListeners(openListeners, func(l listener) string { return fmt.Sprintf("%s://0.0.0.0:%d", l.name, l.port) }),
		AdvertisedListeners: joinListeners(openListeners, func(l listener) string {
			return l.name + "://" + HostPort(cmp.Or(in.Advertised[l.port],
				apiv1.ListenerAddress{Host: in.podHost(in.Node), Port: l.port}))
		}),
		"listener.security.protocol.map": joinListeners(mappedListeners, func(l listener) string { return l.name + ":" + l.protocol }),
		"controller.listener.names":      joinListeners(controllerListeners, func(l listener) string { return l.name }),
	})
	return configs
}

// joinListeners formats each listener, and joins the results with commas.
func joinListeners(listeners []listener, format func(listener) string) string {
	items := make([]string, len(listeners))
	for i, l := range listeners {
		items[i] = format(l)
	}
	return strings.Join(items, ",")
}
