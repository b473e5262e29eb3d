package brokerconfig_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
)

func TestAdvertisedNodeAddressIsChosenByIPFamilyAndPreferredAddressType(t *testing.T) {
	t.Parallel()
	const dualStack = "InternalIP=192.0.2.1 InternalIP=2001:db8::1"
	for name, c := range map[string]struct{ node, preferred, families, current, want string }{
		"no families":                       {node: dualStack, want: "192.0.2.1"},
		"only IPv6":                         {node: dualStack, families: "IPv6", want: "2001:db8::1"},
		"only IPv4, which is listed last":   {node: "InternalIP=2001:db8::1 InternalIP=192.0.2.1", families: "IPv4", want: "192.0.2.1"},
		"both, with IPv6 first":             {node: dualStack, families: "IPv6 IPv4", want: "2001:db8::1"},
		"both, and one is in use":           {node: dualStack, families: "IPv6 IPv4", current: "192.0.2.1", want: "192.0.2.1"},
		"the one in use is not served":      {node: dualStack, families: "IPv6", current: "192.0.2.1", want: "2001:db8::1"},
		"the preferred type is not served":  {node: dualStack + " ExternalIP=198.51.100.1", preferred: "ExternalIP", families: "IPv6", want: "2001:db8::1"},
		"a better type than the one in use": {node: dualStack + " ExternalIP=198.51.100.1", current: "192.0.2.1", want: "198.51.100.1"},
		"a DNS name has no family":          {node: dualStack + " Hostname=a", preferred: "Hostname", families: "IPv6", want: "a"},
		"no address is served":              {node: "InternalIP=192.0.2.1", families: "IPv6", want: "192.0.2.1"},
		"no address is usable":              {node: "InternalIP=0.0.0.0 Other=192.0.2.1 Hostname="},
	} {
		var addresses []corev1.NodeAddress
		for text := range strings.FieldsSeq(c.node) {
			kind, address, _ := strings.Cut(text, "=")
			addresses = append(addresses, corev1.NodeAddress{Type: corev1.NodeAddressType(kind), Address: address})
		}
		var families []corev1.IPFamily
		for family := range strings.FieldsSeq(c.families) {
			families = append(families, corev1.IPFamily(family))
		}
		placeholder := brokerconfig.NodePlaceholder(corev1.NodeAddressType(c.preferred))
		if got := brokerconfig.ResolveHost(placeholder, addresses, families, c.current).Address; got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
