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

// ResolveHost chooses the address of a Kubernetes node that replaces a NodePlaceholder; empty if the node has none.
// families are those of the broker's Service, and current is the host that the broker advertises now, if any.
//
// An address at which the node port is not served is the last resort, because a broker cannot start without one. Among
// addresses of one type, the current one stays, so that their order does not matter.
func ResolveHost(placeholder string, addresses []corev1.NodeAddress, families []corev1.IPFamily, current string) corev1.NodeAddress {
	types := slices.Concat([]corev1.NodeAddressType{corev1.NodeAddressType(strings.TrimSuffix(placeholder, placeholderSuffix))}, NodeAddressTypes)
	usable := slices.DeleteFunc(slices.Clone(addresses), func(a corev1.NodeAddress) bool { return !slices.Contains(types, a.Type) || !IsHost(a.Address) })
	if len(usable) == 0 {
		return corev1.NodeAddress{}
	}
	return slices.MinFunc(usable, func(a, b corev1.NodeAddress) int {
		return cmp.Or(
			trueFirst(IsServed(a.Address, families), IsServed(b.Address, families)),
			cmp.Compare(slices.Index(types, a.Type), slices.Index(types, b.Type)),
			trueFirst(a.Address == current, b.Address == current),
			cmp.Compare(slices.Index(families, FamilyOf(a.Address)), slices.Index(families, FamilyOf(b.Address))),
		)
	})
}

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// FamilyOf returns the family of an IP address; empty for a DNS name.
func FamilyOf(host string) corev1.IPFamily {
	switch ip := net.ParseIP(host); {
	case ip == nil:
		return ""
	case ip.To4() == nil:
		return corev1.IPv6Protocol
	}
	return corev1.IPv4Protocol
}

// IsServed reports whether a Service with these families may answer at a host. A DNS name can resolve to any family.
func IsServed(host string, families []corev1.IPFamily) bool {
	family := FamilyOf(host)
	return family == "" || len(families) == 0 || slices.Contains(families, family)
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

// ListenerPort is the port that the broker listens on, with which the name of every listener ends.
func (e Endpoint) ListenerPort() int64 {
	port, _ := strconv.ParseInt(e.Name[strings.LastIndex(e.Name, "-")+1:], 10, 32)
	return port
}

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
