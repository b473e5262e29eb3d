package clustercerts

import (
	"crypto/x509"
	"net"
	"slices"
	"strings"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/words"
)

// A client refuses a whole certificate if the name constraints of any CA in its chain forbid one of its names
// (RFC 5280, section 4.2.1.10). cert-manager signs such names anyway, so they are not requested.

const reasonNamesForbidden = "CertificateNamesForbidden"

// applyNameConstraints removes the hosts that name constraints forbid from the desired certificates, and returns warnings
// about forbidden hosts that clients need.
func (c *cluster) applyNameConstraints(nodes *authority) []Warning {
	var ofClusterCA, ofIssuer []*certificate
	var issuerChains []*x509.Certificate
	for _, cert := range c.certificates {
		if cert.ofNode && cert.ofClusterCA {
			ofClusterCA = append(ofClusterCA, cert)
		}
		if cert.ofIssuer() {
			ofIssuer = append(ofIssuer, cert)
			issuerChains = append(issuerChains, slices.DeleteFunc(slices.Clone(cert.chain), func(ca *x509.Certificate) bool {
				return slices.ContainsFunc(issuerChains, ca.Equal)
			})...)
		}
	}
	if !c.hasIssued() {
		c.keepRequestedHosts(ofIssuer)
	}
	return []Warning{c.constrain(ofClusterCA, nodes.chains(), "your own CA"), c.constrain(ofIssuer, issuerChains, "your issuer's CA")}
}

// keepRequestedHosts limits the certificates of running brokers to the hosts that are already requested. It is called while
// no Secret has a certificate from the user's own cert-manager issuer. That issuer's name constraints are only known from
// such Secrets, so any additional host might be forbidden.
func (c *cluster) keepRequestedHosts(group []*certificate) {
	for _, cert := range group {
		if cert.live != nil && c.Mounted[cert.desired.Spec.SecretName] {
			requested := hostsIn(cert.live)
			cert.removeHosts(slices.DeleteFunc(hostsIn(cert.desired), func(host string) bool { return slices.Contains(requested, host) }))
		}
	}
}

// constrain removes the hosts that the name constraints of a chain forbid from a group of certificates that the chain signs.
// The parameter whose is the name of the CA for the warning, such as "your own CA".
func (c *cluster) constrain(group []*certificate, chain []*x509.Certificate, whose string) Warning {
	subject := "the name constraints of " + whose + " forbid "
	if cert := c.servedDespiteConstraints(group); cert != nil {
		return Warning{reasonNamesForbidden, subject + words.List(forbidden(cert.chain, hostsIn(cert.live)), words.Few) +
			", so clients that check them refuse the nodes' certificates. When no client uses these names, have all nodes' certificates issued without them: " +
			words.Kubectl("delete", "certificate", []string{cert.live.Name}, c.Kafka.Namespace)}
	}
	var needed []string
	for _, cert := range group {
		hosts := forbidden(chain, hostsIn(cert.desired))
		if len(hosts) == 0 {
			continue
		}
		internal := forbidden(chain, c.neededInternalHosts(cert))
		cert.violatesConstraints = len(internal) > 0 || cert.found != nil && slices.ContainsFunc(hosts, cert.found.hasHost)
		for _, host := range hosts {
			if slices.Contains(internal, host) || slices.Contains(c.externalHosts(cert.node), host) {
				needed = append(needed, host)
			}
		}
		// The needed internal hosts stay even if they are forbidden. Without them, even clients that ignore name constraints
		// could not connect.
		cert.removeHosts(slices.DeleteFunc(hosts, func(host string) bool { return slices.Contains(internal, host) }))
	}
	if len(needed) == 0 {
		return Warning{}
	}
	slices.Sort(needed)
	c.forbiddenHosts = append(c.forbiddenHosts, needed...)
	return Warning{reasonNamesForbidden, subject + words.List(slices.Compact(needed), words.Few) +
		", so clients cannot verify the nodes at these addresses: use a CA that permits them, or choose other addresses " +
		"with the listener's preferredNodePortAddressType or advertisedHostTemplate"}
}

// Forbids reports whether no certificate will be issued for a host, because the name constraints of its CA forbid it.
func (d Decision) Forbids(host string) bool {
	return slices.Contains(d.ForbiddenHosts, canonicalHost(host))
}

// servedDespiteConstraints detects a cluster whose running nodes all already serve certificates with forbidden names. It then
// returns the first of these certificates, and otherwise nil. Such names are kept until the user removes them, because they
// may work for some clients: a client does not check the constraints of CAs above the CA that it trusts.
func (c *cluster) servedDespiteConstraints(group []*certificate) *certificate {
	var first *certificate
	for _, cert := range group {
		if cert.found == nil || !c.Mounted[cert.desired.Spec.SecretName] {
			continue
		}
		if cert.live == nil {
			return nil
		}
		needed := c.neededInternalHosts(cert)
		if !slices.ContainsFunc(forbidden(cert.chain, hostsIn(cert.live)), func(host string) bool { return !slices.Contains(needed, host) }) {
			return nil
		}
		if first == nil {
			first = cert
		}
	}
	return first
}

// forbiddenByNewCA returns internal hosts of a node that the name constraints of the user's cluster CA forbid. It returns
// nil if that CA has already signed a certificate of the cluster.
func (c *cluster) forbiddenByNewCA(a *authority) []string {
	if a.file != brokerconfig.FileClusterCA || c.isInUse(a.users.ca) {
		return nil
	}
	for _, n := range c.Nodes {
		if hosts := forbidden(a.usersChain, c.internalHosts(n)); len(hosts) > 0 {
			return hosts
		}
	}
	return nil
}

// isInUse reports whether a CA has signed one of the cluster's certificates.
func (c *cluster) isInUse(ca *x509.Certificate) bool {
	return slices.ContainsFunc(c.certificates, func(cert *certificate) bool {
		return cert.ofClusterCA && cert.found != nil && cert.found.signer == identityOf(ca)
	})
}

// neededInternalHosts are the addresses within Kubernetes at which a certificate has to be valid.
func (c *cluster) neededInternalHosts(cert *certificate) []string {
	hasInternalTLS := slices.ContainsFunc(brokerconfig.Listeners(c.Kafka), func(l apiv1.KafkaListener) bool { return l.TLS && l.Type == apiv1.ListenerInternal })
	if cert.ofIssuer() && !hasInternalTLS && len(c.externalHosts(cert.node)) > 0 {
		return nil
	}
	return c.internalHosts(cert.node)
}

func (c *cluster) internalHosts(n nodepool.Node) []string {
	hosts := []string{brokerconfig.PodHost(c.Kafka.Name, c.Kafka.Namespace, n.Pod)}
	if n.Broker {
		hosts = append(hosts, brokerpod.BootstrapServiceName(c.Kafka.Name)+"."+c.Kafka.Namespace+".svc")
	}
	return hosts
}

func hostsIn(c *certmanagerv1.Certificate) []string {
	return slices.Concat(c.Spec.DNSNames, c.Spec.IPAddresses)
}

// removeHosts removes hosts from the desired Certificate. It does nothing if no host would be left, because cert-manager
// rejects such a Certificate.
func (cert *certificate) removeHosts(hosts []string) {
	if len(hosts) == len(hostsIn(cert.desired)) {
		return
	}
	isRemoved := func(host string) bool { return slices.Contains(hosts, host) }
	spec := &cert.desired.Spec
	spec.DNSNames = slices.DeleteFunc(spec.DNSNames, isRemoved)
	spec.IPAddresses = slices.DeleteFunc(spec.IPAddresses, isRemoved)
	if cert.ofIssuer() && isRemoved(spec.CommonName) {
		spec.CommonName = commonName(spec.DNSNames)
	}
}

// forbidden returns the hosts that the name constraints of any CA in the chain forbid.
func forbidden(chain []*x509.Certificate, hosts []string) []string {
	return slices.DeleteFunc(slices.Clone(hosts), func(host string) bool {
		return !slices.ContainsFunc(chain, func(ca *x509.Certificate) bool { return !permits(ca, host) })
	})
}

func permits(ca *x509.Certificate, host string) bool {
	if ip := net.ParseIP(host); ip != nil {
		covers := func(r *net.IPNet) bool { return r.Contains(ip) }
		return (len(ca.PermittedIPRanges) == 0 || slices.ContainsFunc(ca.PermittedIPRanges, covers)) && !slices.ContainsFunc(ca.ExcludedIPRanges, covers)
	}
	covers := func(domain string) bool { return isInDomain(host, domain) }
	overlaps := func(domain string) bool {
		_, parent, _ := strings.Cut(domain, ".")
		return covers(domain) || strings.EqualFold(host, "*."+parent)
	}
	return (len(ca.PermittedDNSDomains) == 0 || slices.ContainsFunc(ca.PermittedDNSDomains, covers)) && !slices.ContainsFunc(ca.ExcludedDNSDomains, overlaps)
}

// isInDomain reports whether a constraint covers a name. A constraint with a leading dot covers only subdomains.
func isInDomain(name, domain string) bool {
	domain = strings.ToLower(domain)
	return domain == "" || name == domain || strings.HasSuffix(name, "."+strings.TrimPrefix(domain, "."))
}
