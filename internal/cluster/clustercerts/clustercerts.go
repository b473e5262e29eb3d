// Package clustercerts decides on the certificates of a Kafka cluster that Sluice runs: which
// certificates cert-manager issues, which CAs the nodes trust, and how a CA is replaced while the
// cluster serves.
package clustercerts

import (
	"slices"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

// Input is the observed state. Its objects are shared with caches and must not be changed.
type Input struct {
	Kafka *apiv1.Kafka
	// Nodes of the cluster, those that are being removed included.
	Nodes []nodepool.Node
	// Domain is the DNS domain of the Kubernetes cluster; empty for the default.
	Domain string
	// ExternalHosts are further DNS names, wildcards and IP addresses by which clients connect, by node ID. They are
	// added to the certificate that the node serves on the clients' listeners.
	ExternalHosts map[int32][]string
	// Certificates, Issuers and Secrets of the cluster, by name. Secrets is nil if Secrets cannot be read.
	Certificates map[string]*certmanagerv1.Certificate
	Issuers      map[string]*certmanagerv1.Issuer
	Secrets      map[string]*corev1.Secret
	// UnreadSecrets are those of NamesOfCAs that exist, but lack the cluster's labels or belong to something else.
	UnreadSecrets []string
	// IssuerCA is the user's Secret with the CA of the user's own issuer; nil if there is none.
	IssuerCA *corev1.Secret
	// Trust is the ConfigMap with the trusted CAs; nil if there is none.
	Trust *corev1.ConfigMap
	// NoCertManager reports that cert-manager is not installed.
	NoCertManager bool
	// ListenerCertificates are those that the user provides.
	ListenerCertificates []ListenerCertificate
	// CanStartPlain reports that the cluster has never run, and that its Kafka asks for nothing that needs certificates.
	CanStartPlain bool
	// NodesReady reports that all pods are ready, so that their kubelets update their volumes.
	NodesReady bool
	// Mounted are the names of the Secrets that pods use.
	Mounted map[string]bool
	Now     time.Time
}

// Object is any object of Kubernetes.
type Object interface {
	metav1.Object
	runtime.Object
}

// Decision is what the certificates of a cluster need.
type Decision struct {
	// Objects in their desired state, in the order in which they are needed: issuers,
	// certificates, Secrets and the ConfigMap with the trusted CAs. The Kafka owns them.
	Objects []Object
	// Owned are the Secrets that cert-manager wrote, with the Kafka as their owner: cert-manager
	// itself never deletes them.
	Owned []*corev1.Secret
	// Released are the Secrets of the user's own CAs that had the Kafka as their owner, without it.
	Released []*corev1.Secret
	// Reissue are the certificates that were issued by a CA that expires or is being replaced. See WithReissueRequest.
	Reissue []*certmanagerv1.Certificate
	// Unused are certificates, issuers and Secrets that no node needs any more.
	Unused []Object
	// ClientsTrust are the CA certificates, in PEM form, by which clients verify the brokers.
	ClientsTrust string
	// Unverified are the names of the Secrets whose certificates clients would refuse with these CAs.
	Unverified []string
	// CoversExternalHosts says by node ID whether the certificate in the node's Secret has all its ExternalHosts, if it
	// has any. It is nil if Secrets cannot be read.
	CoversExternalHosts map[int32]bool
	// ForbiddenHosts are needed, but left out of the certificates because of a CA's name constraints.
	ForbiddenHosts []string
	// ListenerChains replace ClientsTrust for the listeners, by name, whose certificates the user provides.
	ListenerChains map[string]string
	// Warnings say what is wrong, and until when the cluster can go on.
	Warnings []Warning
	// FirstExpiry is when the first of the certificates or of their CAs expires; zero if none was issued.
	FirstExpiry time.Time
	// RequeueAfter is when the decision may change without any event; zero if it does not.
	RequeueAfter time.Duration
}

// Warning is about a certificate.
type Warning struct {
	// Reason of the condition.
	Reason string
	// Message says what is wrong and what to do.
	Message string
}

// Decide returns what the certificates of a cluster need.
func Decide(in Input) Decision {
	if in.Secrets == nil {
		return Decision{Warnings: []Warning{secretsUnreadable}}
	}
	c := &cluster{Input: in}
	c.issuer, c.invalidIssuer = brokerconfig.IssuerOf(in.Kafka)
	c.brought = map[string]bool{}
	for name, file := range map[string]string{clusterCAName(in.Kafka.Name): brokerconfig.FileClusterCA, clientsCAName(in.Kafka.Name): brokerconfig.FileClientsCA} {
		c.brought[name] = c.isBrought(name, file)
	}
	c.certificates = c.desiredCertificates()
	nodes, clients := c.clusterCA(), c.clientsCA()
	c.replace(nodes)
	c.replace(clients)
	c.observeChains(nodes)
	forbiddenNames := c.applyNameConstraints(nodes)
	trusted := c.clientsTrust(nodes)
	expiring, issuerExpiry := c.issuerRenewal(trusted)

	d := Decision{FirstExpiry: c.firstExpiry(nodes, clients), Released: c.released(nodes, clients), ForbiddenHosts: c.forbiddenHosts}
	if !in.NoCertManager {
		for _, i := range c.issuers(clients) {
			d.Objects = append(d.Objects, i)
		}
		for _, one := range c.certificates {
			d.Objects = append(d.Objects, one.desired)
		}
		d.Reissue = slices.Concat(c.reissued(nodes), expiring)
	}
	published := c.publishedClusterCA(nodes, trusted)
	for _, s := range []*corev1.Secret{c.signingSecret(nodes), c.signingSecret(clients), published, c.publishedClientsCA(clients), c.userOperatorSecret()} {
		if s != nil {
			d.Objects = append(d.Objects, s)
		}
	}
	if trust := c.trust(nodes, clients); trust != nil {
		d.Objects = append(d.Objects, trust)
	}
	d.ClientsTrust = string(c.data(publishedCA(nodes.name), keyCA))
	if len(trusted) > 0 {
		d.ClientsTrust = string(writeCertificates(trusted...))
	}
	d.Owned, d.Unused, d.Unverified = c.ownedSecrets(), c.unused(clients), c.refused(trusted)
	d.CoversExternalHosts = c.coversExternalHosts()
	d.Warnings = slices.Concat(c.warnings(c.unverified(trusted), nodes, clients), forbiddenNames, []Warning{issuerExpiry})
	d.Warnings = slices.DeleteFunc(d.Warnings, func(w Warning) bool { return w.Message == "" })
	c.copyListenerCertificates(&d)
	if !c.next.IsZero() {
		d.RequeueAfter = max(c.next.Sub(in.Now), time.Second)
	}
	return d
}

// NamesOfCAs are the names of the Secrets that a CA has in Strimzi, too.
func NamesOfCAs(cluster string) []string {
	nodes, clients := clusterCAName(cluster), clientsCAName(cluster)
	return []string{nodes, publishedCA(nodes), clients, publishedCA(clients)}
}

// cluster is the observed state, and what follows from it.
type cluster struct {
	Input
	// issuer is the user's own; nil if there is none, or if the reference to it is invalid.
	issuer        *brokerconfig.Issuer
	invalidIssuer error
	certificates  []*certificate
	// brought says by the name of a CA whether it is the user's own.
	brought map[string]bool
	// forbiddenHosts are those of the Decision.
	forbiddenHosts []string
	// next is when the decision may change without any event.
	next time.Time
}

// recheckAt has the cluster decided on again at a time.
func (c *cluster) recheckAt(t time.Time) {
	if t.After(c.Now) && (c.next.IsZero() || t.Before(c.next)) {
		c.next = t
	}
}
