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

// clusterCAName and clientsCAName return the names of a cluster's two CAs. Three objects have this name: the CA's
// Certificate, the Issuer that signs with the CA, and, as in Strimzi, the Secret with the CA's key. The names cannot collide
// with the name of a node, which always ends in a number.
func clusterCAName(cluster string) string { return cluster + "-cluster-ca" }
func clientsCAName(cluster string) string { return cluster + "-clients-ca" }

// issuedSecretName returns the name of the Secret to which cert-manager writes a generated CA.
func issuedSecretName(ca string) string { return ca + "-issued" }

// caCertSecretName returns the name of the Secret that has a CA's certificates but not its key, as in Strimzi.
func caCertSecretName(ca string) string { return ca + "-cert" }

func selfSignedIssuerName(cluster string) string { return cluster + "-self-signed" }

// certificate is the desired and the observed state of a certificate that cert-manager issues.
type certificate struct {
	desired *certmanagerv1.Certificate
	// live is the observed Certificate; nil if there is none.
	live *certmanagerv1.Certificate
	// issuedCert is the certificate that is currently in the Secret, or nil if the Secret has no usable certificate.
	issuedCert *certSummary
	// isForNode is true if a Kafka node uses the certificate. isFromClusterCA is true if the cluster CA signs it.
	isForNode, isFromClusterCA bool
	// node is the node that uses the certificate. It is set only if isForNode is true.
	node nodepool.Node
	// chain lists the CAs through which a client verifies the certificate in the Secret. It is empty if Sluice generated the
	// CA.
	chain []*x509.Certificate
	// violatesConstraints is true if the certificate has or needs a host name that the X.509 name constraints of its CAs
	// forbid.
	violatesConstraints bool
}

// isFromCustomIssuer reports whether a certificate is signed by the custom issuer instead of by the cluster CA. The custom
// issuer is a cert-manager issuer that the user has named in the Kafka.
func (cert *certificate) isFromCustomIssuer() bool { return cert.isForNode && !cert.isFromClusterCA }

// desiredIssuers returns the desired Issuers: a self-signed Issuer that signs the CAs, and one Issuer for each CA. A clients CA
// without a key gets no Issuer.
func (c *cluster) desiredIssuers(clientsCA *authority) []*certmanagerv1.Issuer {
	selfSigned := &certmanagerv1.Issuer{ObjectMeta: brokerpod.ObjectMetaForKafka(c.Kafka, selfSignedIssuerName(c.Kafka.Name))}
	selfSigned.Spec.SelfSigned = &certmanagerv1.SelfSignedIssuer{}
	issuers := []*certmanagerv1.Issuer{selfSigned}
	for _, name := range []string{clusterCAName(c.Kafka.Name), clientsCAName(c.Kafka.Name)} {
		if name == clientsCA.name && clientsCA.cannotSign() {
			continue
		}
		i := &certmanagerv1.Issuer{ObjectMeta: brokerpod.ObjectMetaForKafka(c.Kafka, name)}
		i.Spec.CA = &certmanagerv1.CAIssuer{SecretName: c.signingSecretName(name)}
		issuers = append(issuers, i)
	}
	return issuers
}

// desiredCertificates returns the certificates of the two CAs, of Sluice's operator, of Strimzi's user operator and of the
// nodes, each with its observed state.
func (c *cluster) desiredCertificates() []*certificate {
	name := c.Kafka.Name
	clusterLifetime, clientsLifetime := lifetimeOf(c.Kafka.Spec.ClusterCA), lifetimeOf(c.Kafka.Spec.ClientsCA)
	all := slices.DeleteFunc([]*certificate{
		c.caCertificate(clusterCAName(name), clusterLifetime.tenYearsIfUnset()),
		c.caCertificate(clientsCAName(name), clientsLifetime.tenYearsIfUnset()),
		c.withObservedState(c.newClientCertificate(name+"-cluster-operator", "operator",
			brokerpod.OperatorCertificate(name), clusterLifetime), false),
	}, func(cert *certificate) bool { return c.isUserProvided[cert.desired.Name] })
	if c.Kafka.Spec.HasUserOperator() {
		// Strimzi's user operator reads its certificate only when it starts, so the certificate is long-lived by default.
		all = append(all, c.withObservedState(c.newClientCertificate(userOperatorCertificateName(name), "user-operator",
			userOperatorSecretNames(name)[0], clusterLifetime.tenYearsIfUnset()), false))
	}
	for _, n := range c.Nodes {
		names, qualifiedNames := c.serverNames(n)
		nodeCert := c.newCertificate(brokerpod.ObjectMetaForKafkaNode(c.Kafka, n, n.Pod), brokerpod.NodeCertSecretName(n.Pod), clusterLifetime)
		c.setSubject(nodeCert, "node")
		nodeCert.Spec.DNSNames = slices.Concat(names, []string{"localhost"})
		nodeCert.Spec.Usages = append(nodeCert.Spec.Usages, certmanagerv1.UsageClientAuth, certmanagerv1.UsageServerAuth)
		all = append(all, c.withObservedNodeState(nodeCert, n))
		// Clients normally see the node's own certificate. With a custom issuer, a broker gets a second certificate for
		// them.
		clientFacing := nodeCert
		if c.usesCustomIssuer(n) {
			clientFacing = c.newCertificate(brokerpod.ObjectMetaForKafkaNode(c.Kafka, n, n.Pod+"-listeners"),
				brokerpod.ListenerCertSecretName(n.Pod), lifetime{})
			clientFacing.Spec.IssuerRef = cmmeta.IssuerReference{Name: c.customIssuer.Name, Kind: c.customIssuer.Kind, Group: c.customIssuer.Group}
			clientFacing.Spec.DNSNames = qualifiedNames
			clientFacing.Spec.CommonName = pickCommonName(clientFacing.Spec.DNSNames)
			clientFacing.Spec.Usages = append(clientFacing.Spec.Usages, certmanagerv1.UsageKeyEncipherment, certmanagerv1.UsageServerAuth)
			// Some issuers sign only RSA keys, so cert-manager's default of RSA applies. Users can set another algorithm.
			clientFacing.Spec.PrivateKey.Algorithm, clientFacing.Spec.PrivateKey.Size = "", 0
			all = append(all, c.withObservedNodeState(clientFacing, n))
		}
		addHosts(clientFacing, c.externalHosts(n))
	}
	return all
}

// newCertificate returns a Certificate that the cluster CA signs. The operator does not manage the fields that are left
// empty here, so users may set them on the Certificate in Kubernetes.
func (c *cluster) newCertificate(meta metav1.ObjectMeta, secret string, l lifetime) *certmanagerv1.Certificate {
	// The annotation changes whenever the lifetime does. That change makes the operator apply the Certificate again, which
	// also removes a duration or renewBefore that the new lifetime leaves unset.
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

// setSubject sets the subject of a certificate: the common name is the holder's role, such as "node" or "operator", and the
// other fields name the Kafka. The nodes recognize the holder by this subject.
func (c *cluster) setSubject(cert *certmanagerv1.Certificate, role string) {
	cert.Spec.CommonName = role
	cert.Spec.Subject = &certmanagerv1.X509Subject{OrganizationalUnits: []string{c.Kafka.Name}, Organizations: []string{c.Kafka.Namespace}}
}

func (c *cluster) newClientCertificate(name, role, secret string, l lifetime) *certmanagerv1.Certificate {
	client := c.newCertificate(brokerpod.ObjectMetaForKafka(c.Kafka, name), secret, l)
	c.setSubject(client, role)
	client.Spec.Usages = append(client.Spec.Usages, certmanagerv1.UsageClientAuth)
	return client
}

// caCertificate returns the certificate of a generated CA. The CA keeps its key when it is renewed, so that clients can keep
// using the CA certificate that they already have.
func (c *cluster) caCertificate(name string, l lifetime) *certificate {
	ca := c.newCertificate(brokerpod.ObjectMetaForKafka(c.Kafka, name), issuedSecretName(name), l)
	c.setSubject(ca, strings.TrimPrefix(name, c.Kafka.Name+"-"))
	ca.Spec.IssuerRef.Name, ca.Spec.IsCA = selfSignedIssuerName(c.Kafka.Name), true
	ca.Spec.Usages = append(ca.Spec.Usages, certmanagerv1.UsageCertSign, certmanagerv1.UsageCRLSign)
	ca.Spec.PrivateKey.RotationPolicy = certmanagerv1.RotationPolicyNever
	return c.withObservedState(ca, false)
}

// withObservedState combines a desired Certificate with the live Certificate and the contents of its Secret. For a node, it
// reads the combined PEM entry of the Secret, because nodes load both the key and the certificate from that file.
func (c *cluster) withObservedState(desired *certmanagerv1.Certificate, isForNode bool) *certificate {
	cert := &certificate{
		desired: desired, live: c.Certificates[desired.Name], isForNode: isForNode,
		isFromClusterCA: desired.Spec.IssuerRef.Name == clusterCAName(c.Kafka.Name) && desired.Spec.IssuerRef.Kind == certmanagerv1.IssuerKind,
	}
	certEntry, keyEntry := corev1.TLSCertKey, corev1.TLSPrivateKeyKey
	if isForNode {
		certEntry, keyEntry = certmanagerv1.CertificateOutputFormatCombinedPEMKey, certmanagerv1.CertificateOutputFormatCombinedPEMKey
	}
	cert.issuedCert = readCertSummary(c.secretData(desired.Spec.SecretName, certEntry), c.secretData(desired.Spec.SecretName, keyEntry))
	return cert
}

func (c *cluster) withObservedNodeState(desired *certmanagerv1.Certificate, n nodepool.Node) *certificate {
	cert := c.withObservedState(desired, true)
	cert.node = n
	return cert
}

// pickCommonName picks one of the server names as the common name. Some issuers require a common name, and X.509 limits it
// to 64 characters.
func pickCommonName(names []string) string {
	const maxLength = 64
	i := slices.IndexFunc(names, func(n string) bool { return len(n) <= maxLength && strings.Contains(n, ".") })
	if i < 0 {
		return ""
	}
	return names[i]
}
