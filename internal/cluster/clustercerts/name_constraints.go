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

// A CA can have X.509 name constraints, which limit the host names that it may sign. A client rejects a whole certificate if
// the constraints of any CA in its chain forbid one of its names (RFC 5280, section 4.2.1.10). cert-manager signs such names
// anyway, so the operator leaves them out of its Certificates.
//
// Constraints can come from a cluster CA that the user provides, or from the CA of the custom issuer: a cert-manager issuer
// that the user has named in the Kafka for the certificates that brokers present to clients.
//
// cert.desired and cert.live are the desired and the existing Certificate resource. cert.issuedCert is the X.509 certificate
// that cert-manager has issued for that resource.

const reasonNamesForbidden = "CertificateNamesForbidden"

// applyNameConstraints removes the hosts that name constraints forbid from the desired certificates, and returns warnings
// about forbidden hosts that clients need.
func (c *cluster) applyNameConstraints(clusterCA *authority) []Warning {
	var fromClusterCA, fromIssuer []*certificate
	var issuerChains []*x509.Certificate
	for _, cert := range c.certificates {
		if cert.isForNode && cert.isFromClusterCA {
			fromClusterCA = append(fromClusterCA, cert)
		}
		if cert.isFromCustomIssuer() {
			fromIssuer = append(fromIssuer, cert)
			issuerChains = append(issuerChains, slices.DeleteFunc(slices.Clone(cert.chain), func(ca *x509.Certificate) bool {
				return slices.ContainsFunc(issuerChains, ca.Equal)
			})...)
		}
	}
	if !c.hasCustomIssuerSigned() {
		c.omitNewHosts(fromIssuer)
	}
	return []Warning{c.removeForbiddenHosts(fromClusterCA, clusterCA.signerChains(), "your own CA"),
		c.removeForbiddenHosts(fromIssuer, issuerChains, "your issuer's CA")}
}

// omitNewHosts removes from the desired Certificates of running brokers all hosts that the existing Certificates do not
// have yet. It is called while no Secret has a certificate from the custom issuer. The issuer's name constraints are known
// only from such Secrets, so any new host might be forbidden.
func (c *cluster) omitNewHosts(group []*certificate) {
	for _, cert := range group {
		if cert.live != nil && c.Mounted[cert.desired.Spec.SecretName] {
			existing := hostsIn(cert.live)
			cert.removeHosts(slices.DeleteFunc(hostsIn(cert.desired), func(host string) bool { return slices.Contains(existing, host) }))
		}
	}
}

// removeForbiddenHosts removes the hosts that the name constraints of a chain forbid from a group of certificates that the
// chain signs. It returns a warning if clients need any of these hosts. caDescription names the CA in the warning, as in
// "your own CA".
func (c *cluster) removeForbiddenHosts(group []*certificate, chain []*x509.Certificate, caDescription string) Warning {
	subject := "the name constraints of " + caDescription + " forbid "
	if cert := c.firstCertIfAllHaveForbiddenHosts(group); cert != nil {
		return Warning{reasonNamesForbidden, subject + words.List(hostsForbiddenBy(cert.chain, hostsIn(cert.live)), words.DefaultListLimit) +
			", so clients that check the constraints reject the nodes' certificates. When no client uses these names, " +
			"delete one Certificate, and Sluice then removes the names from the certificates of all nodes: " +
			words.Kubectl("delete", "certificate", []string{cert.live.Name}, c.Kafka.Namespace)}
	}
	var neededByClients []string
	for _, cert := range group {
		forbiddenHosts := hostsForbiddenBy(chain, hostsIn(cert.desired))
		if len(forbiddenHosts) == 0 {
			continue
		}
		forbiddenInternal := hostsForbiddenBy(chain, c.neededInternalHosts(cert))
		cert.violatesConstraints = len(forbiddenInternal) > 0 ||
			cert.issuedCert != nil && slices.ContainsFunc(forbiddenHosts, cert.issuedCert.hasHost)
		for _, host := range forbiddenHosts {
			if slices.Contains(forbiddenInternal, host) || slices.Contains(c.externalHosts(cert.node), host) {
				neededByClients = append(neededByClients, host)
			}
		}
		// The needed internal hosts stay in the certificate even if they are forbidden. Without them, even clients that
		// ignore name constraints could not connect.
		cert.removeHosts(slices.DeleteFunc(forbiddenHosts, func(host string) bool { return slices.Contains(forbiddenInternal, host) }))
	}
	if len(neededByClients) == 0 {
		return Warning{}
	}
	slices.Sort(neededByClients)
	c.forbiddenHosts = append(c.forbiddenHosts, neededByClients...)
	return Warning{reasonNamesForbidden, subject + words.List(slices.Compact(neededByClients), words.DefaultListLimit) +
		", so clients cannot verify the nodes at these addresses: use a CA that permits them, or choose other addresses " +
		"with the listener's preferredNodePortAddressType or advertisedHostTemplate"}
}

// Forbids reports whether no certificate will be issued for a host, because the name constraints of its CA forbid it.
func (d Decision) Forbids(host string) bool {
	return slices.Contains(d.ForbiddenHosts, canonicalHost(host))
}

// firstCertIfAllHaveForbiddenHosts checks whether every running node already serves a certificate with a forbidden host, not
// counting the needed internal hosts. If so, it returns the first of these certificates, and otherwise nil.
//
// Such hosts are kept until the user removes them, because some clients may be using them: a client does not check the
// constraints of CAs above the CA that it trusts.
func (c *cluster) firstCertIfAllHaveForbiddenHosts(group []*certificate) *certificate {
	var first *certificate
	for _, cert := range group {
		if cert.issuedCert == nil || !c.Mounted[cert.desired.Spec.SecretName] {
			continue
		}
		if cert.live == nil {
			return nil
		}
		needed := c.neededInternalHosts(cert)
		if !slices.ContainsFunc(hostsForbiddenBy(cert.chain, hostsIn(cert.live)),
			func(host string) bool { return !slices.Contains(needed, host) }) {
			return nil
		}
		if first == nil {
			first = cert
		}
	}
	return first
}

// hostsForbiddenByNewCA checks whether a cluster CA that the user has just provided forbids a node's internal hosts. It
// returns the forbidden hosts of the first such node. It returns nil for a CA that has already signed a certificate of the
// cluster.
func (c *cluster) hostsForbiddenByNewCA(a *authority) []string {
	if !a.isClusterCA() || c.isInUse(a.providedKeyPair.ca) {
		return nil
	}
	for _, n := range c.Nodes {
		if hosts := hostsForbiddenBy(a.providedCAChain, c.internalHosts(n)); len(hosts) > 0 {
			return hosts
		}
	}
	return nil
}

// isInUse reports whether a CA has signed one of the cluster's certificates.
func (c *cluster) isInUse(ca *x509.Certificate) bool {
	return slices.ContainsFunc(c.certificates, func(cert *certificate) bool {
		return cert.isFromClusterCA && cert.issuedCert != nil && cert.issuedCert.signerID == identityOf(ca)
	})
}

// neededInternalHosts returns the addresses within Kubernetes for which a certificate has to be valid. A certificate of the
// custom issuer needs none if only external clients see it.
func (c *cluster) neededInternalHosts(cert *certificate) []string {
	hasInternalTLS := slices.ContainsFunc(brokerconfig.Listeners(c.Kafka), func(l apiv1.KafkaListener) bool { return l.TLS && l.Type == apiv1.ListenerInternal })
	if cert.isFromCustomIssuer() && !hasInternalTLS && len(c.externalHosts(cert.node)) > 0 {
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
	if cert.isFromCustomIssuer() && isRemoved(spec.CommonName) {
		spec.CommonName = pickCommonName(spec.DNSNames)
	}
}

// hostsForbiddenBy returns the hosts that the name constraints of any CA in the chain forbid.
func hostsForbiddenBy(chain []*x509.Certificate, hosts []string) []string {
	return slices.DeleteFunc(slices.Clone(hosts), func(host string) bool {
		return !slices.ContainsFunc(chain, func(ca *x509.Certificate) bool { return !permitsHost(ca, host) })
	})
}

func permitsHost(ca *x509.Certificate, host string) bool {
	if ip := net.ParseIP(host); ip != nil {
		covers := func(r *net.IPNet) bool { return r.Contains(ip) }
		return (len(ca.PermittedIPRanges) == 0 || slices.ContainsFunc(ca.PermittedIPRanges, covers)) && !slices.ContainsFunc(ca.ExcludedIPRanges, covers)
	}
	covers := func(domain string) bool { return isInDomain(host, domain) }
	// An excluded domain also forbids a wildcard that would match it: excluding a.example.com forbids *.example.com.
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
