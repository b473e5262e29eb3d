package brokerconfig

import (
	"cmp"
	"net"
	"path"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// AdvertisedListeners is the option with the addresses that a broker tells its clients.
const AdvertisedListeners = "advertised.listeners"

// NodeAddressTypes are in the order of preference, as in Strimzi (NodeUtils).
var NodeAddressTypes = []corev1.NodeAddressType{corev1.NodeExternalDNS, corev1.NodeExternalIP, corev1.NodeInternalDNS, corev1.NodeInternalIP, corev1.NodeHostName}

// placeholderSuffix makes a valid host name, because Kafka checks the file before the real address overrides it.
const placeholderSuffix = ".kubernetes-node.invalid"

// NodePlaceholder stands in a broker's file for the address of its Kubernetes node, which is only known once its pod is scheduled.
func NodePlaceholder(preferred corev1.NodeAddressType) string {
	return string(cmp.Or(preferred, NodeAddressTypes[0])) + placeholderSuffix
}

// HasNodePlaceholder reports whether a host, or a list of listeners, depends on the Kubernetes node.
func HasNodePlaceholder(text string) bool { return strings.Contains(text, placeholderSuffix) }

// ResolveHost replaces a NodePlaceholder by one of the addresses of a Kubernetes node; empty if there is none.
func ResolveHost(host string, addresses []corev1.NodeAddress) string {
	preferred, isPlaceholder := strings.CutSuffix(host, placeholderSuffix)
	if !isPlaceholder {
		return host
	}
	for _, kind := range slices.Concat([]corev1.NodeAddressType{corev1.NodeAddressType(preferred)}, NodeAddressTypes) {
		for _, a := range addresses {
			if a.Type == kind && IsHost(a.Address) {
				return a.Address
			}
		}
	}
	return ""
}

// HostPort writes an address as clients take it.
func HostPort(a apiv1.ListenerAddress) string {
	return net.JoinHostPort(a.Host, strconv.FormatInt(a.Port, 10))
}

// Endpoint is one of the advertised listeners of a node.
type Endpoint struct {
	Name, Host, Port string
	// Certificate is the name of its file in TLSDir; empty without TLS.
	Certificate string
}

// String is its form in AdvertisedListeners.
func (e Endpoint) String() string { return e.Name + "://" + net.JoinHostPort(e.Host, e.Port) }

// Endpoints reads the advertised listeners from the options of a node.
func Endpoints(options map[string]string) []Endpoint {
	var all []Endpoint
	for l := range strings.SplitSeq(options[AdvertisedListeners], ",") {
		name, address, _ := strings.Cut(l, "://")
		if host, port, err := net.SplitHostPort(address); err == nil {
			_, file := path.Split(options[listenerPrefix(name)+"ssl.keystore.location"])
			all = append(all, Endpoint{name, host, port, file})
		}
	}
	return all
}
