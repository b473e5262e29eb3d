package clustercerts

import (
	"crypto/x509"
	"slices"
	"strings"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	cmmeta "github.com/cert-manager/cert-manager/pkg/apis/meta/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

// Names of the two CAs of a cluster. Each is the name of the CA's Certificate, of the Issuer that signs
// with it, and of the Secret with its key, which has this name in Strimzi, too. No
// node has such a name: those end in a number.
func clusterCAName(cluster string) string { return cluster + "-cluster-ca" }
func clientsCAName(cluster string) string { return cluster + "-clients-ca" }

// issuedCA is the Secret to which cert-manager writes a CA.
func issuedCA(ca string) string { return ca + "-issued" }

// publishedCA is the Secret with the certificates of a CA, without its key, as in Strimzi.
func publishedCA(ca string) string { return ca + "-cert" }

func selfSigned(cluster string) string { return cluster + "-self-signed" }

// certificate is one that cert-manager issues.
type certificate struct {
	desired *certmanagerv1.Certificate
	// live is the observed Certificate; nil if there is none.
	live *certmanagerv1.Certificate
	// found is what its Secret contains; nil if that cannot be used.
	found *issued
	// ofNode is set if a node uses it, and ofClusterCA if the cluster's own CA signs it.
	ofNode, ofClusterCA bool
	// node uses it, if ofNode is set.
	node nodepool.Node
	// chain has the user's CAs with which a client verifies what was found.
	chain []*x509.Certificate
	// violatesConstraints is set if it has or needs a host that its CAs may not sign.
	violatesConstraints bool
}

// ofIssuer reports whether the user's own issuer signs a certificate.
func (one *certificate) ofIssuer() bool { return one.ofNode && !one.ofClusterCA }

// issuers are the one that signs the CAs, and one for each CA. A clients CA without a key has none.
func (c *cluster) issuers(clients *authority) []*certmanagerv1.Issuer {
	own := &certmanagerv1.Issuer{ObjectMeta: brokerpod.ClusterObject(c.Kafka, selfSigned(c.Kafka.Name))}
	own.Spec.SelfSigned = &certmanagerv1.SelfSignedIssuer{}
	issuers := []*certmanagerv1.Issuer{own}
	for _, name := range []string{clusterCAName(c.Kafka.Name), clientsCAName(c.Kafka.Name)} {
		if name == clients.name && clients.cannotSign() {
			continue
		}
		i := &certmanagerv1.Issuer{ObjectMeta: brokerpod.ClusterObject(c.Kafka, name)}
		i.Spec.CA = &certmanagerv1.CAIssuer{SecretName: c.signingName(name)}
		issuers = append(issuers, i)
	}
	return issuers
}

// desiredCertificates are those of the CAs, the operators and the nodes, with what is observed of them.
func (c *cluster) desiredCertificates() []*certificate {
	name := c.Kafka.Name
	ofCluster, ofClients := lifetimeOf(c.Kafka.Spec.ClusterCA), lifetimeOf(c.Kafka.Spec.ClientsCA)
	all := slices.DeleteFunc([]*certificate{
		c.authority(clusterCAName(name), ofCluster.orYears()),
		c.authority(clientsCAName(name), ofClients.orYears()),
		c.observed(c.client(name+"-cluster-operator", "operator", brokerpod.OperatorCertificate(name), ofCluster), false),
	}, func(one *certificate) bool { return c.brought[one.desired.Name] })
	if c.Kafka.Spec.HasUserOperator() {
		// The user operator reads its certificate only when it starts.
		all = append(all, c.observed(c.client(userOperatorCertificate(name), "user-operator", userOperatorSecrets(name)[0], ofCluster.orYears()), false))
	}
	for _, n := range c.Nodes {
		names, public := c.serverNames(n)
		node := c.request(brokerpod.NodeObject(c.Kafka, n, n.Pod), brokerpod.NodeCertificate(n.Pod), ofCluster)
		c.identify(node, "node")
		node.Spec.DNSNames = slices.Concat(names, []string{"localhost"})
		node.Spec.Usages = append(node.Spec.Usages, certmanagerv1.UsageClientAuth, certmanagerv1.UsageServerAuth)
		all = append(all, c.observedOfNode(node, n))
		shown := node
		if c.usesIssuer(n) {
			shown = c.request(brokerpod.NodeObject(c.Kafka, n, n.Pod+"-listeners"), brokerpod.ListenerCertificate(n.Pod), lifetime{})
			shown.Spec.IssuerRef = cmmeta.IssuerReference{Name: c.issuer.Name, Kind: c.issuer.Kind, Group: c.issuer.Group}
			shown.Spec.DNSNames = public
			shown.Spec.CommonName = commonName(shown.Spec.DNSNames)
			shown.Spec.Usages = append(shown.Spec.Usages, certmanagerv1.UsageKeyEncipherment, certmanagerv1.UsageServerAuth)
			// Some issuers sign only RSA keys, the default of cert-manager. Users can set others.
			shown.Spec.PrivateKey.Algorithm, shown.Spec.PrivateKey.Size = "", 0
			all = append(all, c.observedOfNode(shown, n))
		}
		addHosts(shown, c.externalHosts(n))
	}
	return all
}

// request is a Certificate that the cluster's own CA signs. Fields that it leaves out can be set by users.
func (c *cluster) request(meta metav1.ObjectMeta, secret string, l lifetime) *certmanagerv1.Certificate {
	// A change of it has fields that are no longer set removed.
	meta.Annotations = map[string]string{annotationPrefix + "lifetime": l.String()}
	return &certmanagerv1.Certificate{ObjectMeta: meta, Spec: certmanagerv1.CertificateSpec{
		SecretName:     secret,
		SecretTemplate: &certmanagerv1.CertificateSecretTemplate{Labels: meta.Labels},
		IssuerRef:      cmmeta.IssuerReference{Name: clusterCAName(c.Kafka.Name), Kind: certmanagerv1.IssuerKind, Group: certmanagerv1.SchemeGroupVersion.Group},
		Duration:       l.duration, RenewBefore: l.renewBefore,
		Usages: []certmanagerv1.KeyUsage{certmanagerv1.UsageDigitalSignature},
		PrivateKey: &certmanagerv1.CertificatePrivateKey{
			Algorithm: certmanagerv1.ECDSAKeyAlgorithm, Size: 256, Encoding: certmanagerv1.PKCS8, RotationPolicy: certmanagerv1.RotationPolicyAlways,
		},
		AdditionalOutputFormats: []certmanagerv1.CertificateAdditionalOutputFormat{{Type: certmanagerv1.CertificateOutputFormatCombinedPEM}},
		// Older versions of cert-manager keep every CertificateRequest.
		RevisionHistoryLimit: ptr.To[int32](1),
	}}
}

// identify gives a certificate the subject by which the nodes recognise who connects.
func (c *cluster) identify(to *certmanagerv1.Certificate, as string) {
	to.Spec.CommonName = as
	to.Spec.Subject = &certmanagerv1.X509Subject{OrganizationalUnits: []string{c.Kafka.Name}, Organizations: []string{c.Kafka.Namespace}}
}

func (c *cluster) client(name, as, secret string, l lifetime) *certmanagerv1.Certificate {
	client := c.request(brokerpod.ClusterObject(c.Kafka, name), secret, l)
	c.identify(client, as)
	client.Spec.Usages = append(client.Spec.Usages, certmanagerv1.UsageClientAuth)
	return client
}

// authority is the certificate of a CA. A renewed one keeps its key, so that clients can go on with the
// certificate that they have.
func (c *cluster) authority(name string, l lifetime) *certificate {
	ca := c.request(brokerpod.ClusterObject(c.Kafka, name), issuedCA(name), l)
	c.identify(ca, strings.TrimPrefix(name, c.Kafka.Name+"-"))
	ca.Spec.IssuerRef.Name, ca.Spec.IsCA = selfSigned(c.Kafka.Name), true
	ca.Spec.Usages = append(ca.Spec.Usages, certmanagerv1.UsageCertSign, certmanagerv1.UsageCRLSign)
	ca.Spec.PrivateKey.RotationPolicy = certmanagerv1.RotationPolicyNever
	return c.observed(ca, false)
}

// observed adds what is observed of a certificate. Nodes read key and certificate from one file.
func (c *cluster) observed(desired *certmanagerv1.Certificate, ofNode bool) *certificate {
	found := &certificate{
		desired: desired, live: c.Certificates[desired.Name], ofNode: ofNode,
		ofClusterCA: desired.Spec.IssuerRef.Name == clusterCAName(c.Kafka.Name) && desired.Spec.IssuerRef.Kind == certmanagerv1.IssuerKind,
	}
	certificate, key := corev1.TLSCertKey, corev1.TLSPrivateKeyKey
	if ofNode {
		certificate, key = certmanagerv1.CertificateOutputFormatCombinedPEMKey, certmanagerv1.CertificateOutputFormatCombinedPEMKey
	}
	found.found = readIssued(c.data(desired.Spec.SecretName, certificate), c.data(desired.Spec.SecretName, key))
	return found
}

func (c *cluster) observedOfNode(desired *certmanagerv1.Certificate, n nodepool.Node) *certificate {
	one := c.observed(desired, true)
	one.node = n
	return one
}

// commonName is one of the server names: some issuers require one, and X.509 limits it to 64 characters.
func commonName(names []string) string {
	const longest = 64
	i := slices.IndexFunc(names, func(n string) bool { return len(n) <= longest && strings.Contains(n, ".") })
	if i < 0 {
		return ""
	}
	return names[i]
}
