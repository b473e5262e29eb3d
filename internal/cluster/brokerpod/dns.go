package brokerpod

import (
	"strconv"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
)

// LeastNdots is the lowest value of the DNS resolver option ndots with which Kafka nodes can resolve each other's names.
//
// These names (<pod>.<service>.<namespace>.svc) have three dots, and resolve only after the DNS search list has added the
// cluster domain. Kafka's own image is based on Alpine Linux, which uses the C library musl. musl skips the search list if
// the number of dots in a name is ndots or more (name_from_dns_search in its src/network/lookup_name.c). So with ndots 3, the
// names would not resolve.
const LeastNdots = 4

// TooFewNdots returns the ndots option of a pod's DNS config, which may be nil, and reports whether it is below LeastNdots.
func TooFewNdots(c *corev1.PodDNSConfig) (value string, tooFew bool) {
	for _, o := range ptr.Deref(c, corev1.PodDNSConfig{}).Options {
		if o.Name == "ndots" { // if the option is repeated, the kubelet uses the last value
			value = ptr.Deref(o.Value, "")
		}
	}
	n, err := strconv.Atoi(value)
	return value, err == nil && n < LeastNdots
}
