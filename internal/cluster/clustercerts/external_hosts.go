package clustercerts

import (
	"cmp"
	"net"
	"slices"
	"strings"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

// externalHosts returns the DNS names and IP addresses by which clients outside Kubernetes reach a node. They are sorted and
// in canonical spelling, because cert-manager issues a Certificate again after any change to its spec.
func (c *cluster) externalHosts(n nodepool.Node) []string {
	var hosts []string
	for _, host := range c.ExternalHosts[n.ID] {
		if host != "" {
			hosts = append(hosts, canonicalHost(host))
		}
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

func canonicalHost(host string) string {
	if ip := net.ParseIP(strings.Trim(host, "[]")); ip != nil {
		return ip.String()
	}
	return strings.ToLower(strings.TrimSuffix(host, "."))
}

// Covers reports whether a node's Secret, which may be nil, has a certificate that was issued for a host.
func Covers(s *corev1.Secret, host string) bool {
	combined := cmp.Or(s, &corev1.Secret{}).Data[certmanagerv1.CertificateOutputFormatCombinedPEMKey]
	// The combined PEM file holds both the certificate and its private key.
	summary := readCertSummary(combined, combined)
	return summary != nil && summary.hasHost(canonicalHost(host))
}

// addHosts adds DNS names and IP addresses to a Certificate.
func addHosts(cert *certmanagerv1.Certificate, hosts []string) {
	for _, host := range hosts {
		switch {
		case net.ParseIP(host) != nil:
			cert.Spec.IPAddresses = append(cert.Spec.IPAddresses, host)
		case !slices.Contains(cert.Spec.DNSNames, host):
			cert.Spec.DNSNames = append(cert.Spec.DNSNames, host)
		}
	}
}

// usesCustomIssuer reports whether a node serves clients with a certificate from a cert-manager issuer that the user has
// named in the Kafka, instead of from the cluster CA.
func (c *cluster) usesCustomIssuer(n nodepool.Node) bool { return c.customIssuer != nil && n.Broker }

// externalHostCoverage reports, by node ID, whether the certificate that the node presents to clients includes all of the
// node's external hosts.
func (c *cluster) externalHostCoverage() map[int32]bool {
	bySecret := map[string]*certSummary{}
	for _, cert := range c.certificates {
		bySecret[cert.desired.Spec.SecretName] = cert.issuedCert
	}
	covers := map[int32]bool{}
	for _, n := range c.Nodes {
		summary := bySecret[brokerpod.NodeCertSecretName(n.Pod)]
		if c.usesCustomIssuer(n) {
			summary = bySecret[brokerpod.ListenerCertSecretName(n.Pod)]
		}
		covers[n.ID] = !slices.ContainsFunc(c.externalHosts(n), func(host string) bool { return summary == nil || !summary.hasHost(host) })
	}
	return covers
}
