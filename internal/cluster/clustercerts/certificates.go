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

// clusterCAName and clientsCAName return the names of a cluster's two CAs. The CA's Certificate, the Issuer that signs with
// the CA, and the Secret with its key all have this name, as the Secret does in Strimzi. The names cannot collide with the
// name of a node, which always ends in a number.
func clusterCAName(cluster string) string { return cluster + "-cluster-ca" }
func clientsCAName(cluster string) string { return cluster + "-clients-ca" }

// issuedCA returns the name of the Secret to which cert-manager writes a generated CA.
func issuedCA(ca string) string { return ca + "-issued" }

// publishedCA returns the name of the Secret that has a CA's certificates but not its key, as in Strimzi.
func publishedCA(ca string) string { return ca + "-cert" }

func selfSigned(cluster string) string { return cluster + "-self-signed" }

// certificate is the desired and the observed state of a certificate that cert-manager issues.
type certificate struct {
	desired *certmanagerv1.Certificate
	// live is the observed Certificate; nil if there is none.
	live *certmanagerv1.Certificate
	// found is the certificate that is currently in the Secret, or nil if the Secret has no usable certificate.
	found *issued
	// ofNode is true if a node uses the certificate. ofClusterCA is true if the cluster CA signs it.
	ofNode, ofClusterCA bool
	// node is the node that uses the certificate. It is set only if ofNode is true.
	node nodepool.Node
	// chain lists the user's CAs through which a client verifies the certificate in the Secret.
	chain []*x509.Certificate
	// violatesConstraints is true if the certificate has or needs a host name that the X.509 name constraints of its CAs
	// forbid.
	violatesConstraints bool
}

// ofIssuer reports whether a certificate is signed by the cert-manager issuer that the user has named in the Kafka, instead
// of by the cluster CA.
func (cert *certificate) ofIssuer() bool { return cert.ofNode && !cert.ofClusterCA }

// issuers returns the desired Issuers: a self-signed Issuer that signs the CAs, and one Issuer for each CA. A clients CA
// without a key gets no Issuer.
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

// desiredCertificates returns the certificates of the CAs, the operators and the nodes, each with its observed state.
func (c *cluster) desiredCertificates() []*certificate {
	name := c.Kafka.Name
	ofCluster, ofClients := lifetimeOf(c.Kafka.Spec.ClusterCA), lifetimeOf(c.Kafka.Spec.ClientsCA)
	all := slices.DeleteFunc([]*certificate{
		c.authority(clusterCAName(name), ofCluster.orTenYears()),
		c.authority(clientsCAName(name), ofClients.orTenYears()),
		c.observed(c.client(name+"-cluster-operator", "operator", brokerpod.OperatorCertificate(name), ofCluster), false),
	}, func(cert *certificate) bool { return c.brought[cert.desired.Name] })
	if c.Kafka.Spec.HasUserOperator() {
		// Strimzi's user operator reads its certificate only when it starts, so the certificate is long-lived by default.
		all = append(all, c.observed(c.client(userOperatorCertificate(name), "user-operator", userOperatorSecrets(name)[0], ofCluster.orTenYears()), false))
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
			// Some issuers sign only RSA keys, so cert-manager's default of RSA applies. Users can set another algorithm.
			shown.Spec.PrivateKey.Algorithm, shown.Spec.PrivateKey.Size = "", 0
			all = append(all, c.observedOfNode(shown, n))
		}
		addHosts(shown, c.externalHosts(n))
	}
	return all
}

// request returns a Certificate that the cluster CA signs. Users may set the fields that are left empty here on the live
// Certificate.
func (c *cluster) request(meta metav1.ObjectMeta, secret string, l lifetime) *certmanagerv1.Certificate {
	// The annotation changes with the lifetime. The Certificate is then applied again, which removes fields that are no
	// longer set.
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

// identify sets the subject of a certificate: the common name is the holder's role, such as "node" or "operator", and the
// other fields name the Kafka. The nodes recognize the holder by this subject.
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

// authority returns the certificate of a generated CA. The CA keeps its key when it is renewed, so that clients can keep
// using the CA certificate that they already have.
func (c *cluster) authority(name string, l lifetime) *certificate {
	ca := c.request(brokerpod.ClusterObject(c.Kafka, name), issuedCA(name), l)
	c.identify(ca, strings.TrimPrefix(name, c.Kafka.Name+"-"))
	ca.Spec.IssuerRef.Name, ca.Spec.IsCA = selfSigned(c.Kafka.Name), true
	ca.Spec.Usages = append(ca.Spec.Usages, certmanagerv1.UsageCertSign, certmanagerv1.UsageCRLSign)
	ca.Spec.PrivateKey.RotationPolicy = certmanagerv1.RotationPolicyNever
	return c.observed(ca, false)
}

// observed combines a desired Certificate with the live Certificate and the contents of its Secret. For a node, the combined
// PEM entry is read, because nodes read the key and the certificate from that one file.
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
	cert := c.observed(desired, true)
	cert.node = n
	return cert
}

// commonName picks one of the server names as the common name. Some issuers require a common name, and X.509 limits it to 64
// characters.
func commonName(names []string) string {
	const longest = 64
	i := slices.IndexFunc(names, func(n string) bool { return len(n) <= longest && strings.Contains(n, ".") })
	if i < 0 {
		return ""
	}
	return names[i]
}
