// Package clustercerts decides on the certificates of a Kafka cluster that Sluice runs: which certificates cert-manager
// issues, which CAs the nodes trust, and how a CA is replaced without downtime.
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
	// Nodes lists the nodes of the cluster, including those that are being removed.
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
	// UnlabeledOrForeignSecrets lists the Secrets from CASecretNames that exist but were not read, because they lack the cluster's labels
	// or have another owner.
	UnlabeledOrForeignSecrets []string
	// IssuerCA is the Secret in which the user provides the CA of the custom issuer, or nil if there is none. A custom
	// issuer is a cert-manager issuer that the user names in the Kafka to sign the certificates that brokers present to
	// clients.
	IssuerCA *corev1.Secret
	// TrustedCAsConfigMap is the ConfigMap with the trusted CAs; nil if there is none.
	TrustedCAsConfigMap *corev1.ConfigMap
	// NoCertManager is true if cert-manager is not installed.
	NoCertManager bool
	// ListenerCertificates lists the listeners for which the user provides a certificate.
	ListenerCertificates []ListenerCertificate
	// ClusterCanStartWithoutTLS is true if the cluster could start without TLS: it has never run, and nothing in its Kafka resource
	// needs certificates.
	ClusterCanStartWithoutTLS bool
	// NodesReady is true if all pods are ready, which implies that the kubelets keep the pods' volumes up to date.
	NodesReady bool
	// Mounted is the set of the Secrets that pods mount, by name.
	Mounted map[string]bool
	Now     time.Time
}

// Object is any Kubernetes object.
type Object interface {
	metav1.Object
	runtime.Object
}

// Decision lists the changes that a cluster's certificates need, and describes their state.
type Decision struct {
	// Objects are the objects to create or update, in the order in which they are needed: issuers, certificates, Secrets and
	// the ConfigMap with the trusted CAs. The Kafka resource is their owner.
	Objects []Object
	// Owned lists Secrets that cert-manager wrote, updated to have the Kafka as their owner. Without an owner they would be
	// left behind, because cert-manager never deletes them.
	Owned []*corev1.Secret
	// Released lists Secrets of user-provided CAs, updated so that the Kafka no longer owns them.
	Released []*corev1.Secret
	// Reissue lists the Certificates that must be issued again because their CA is expiring or being replaced. See
	// WithReissueRequest.
	Reissue []*certmanagerv1.Certificate
	// Unused are certificates, issuers and Secrets that no node needs any more.
	Unused []Object
	// ClientsTrust is the PEM bundle of the CAs with which clients verify the brokers. It is not about the clients CA, which
	// signs the certificates of Kafka users.
	ClientsTrust string
	// Unverified lists Secrets by name. Each holds a certificate from the custom issuer, and a client that trusts ClientsTrust
	// would reject that certificate.
	Unverified []string
	// CoversExternalHosts reports, by node ID, whether the certificate in the node's Secret includes all of the node's
	// ExternalHosts. The map is nil if Secrets cannot be read.
	CoversExternalHosts map[int32]bool
	// ForbiddenHosts lists hosts that clients need but that a CA's X.509 name constraints forbid.
	ForbiddenHosts []string
	// ListenerChains has, by listener name, the chains of user-provided listener certificates. For these listeners, clients
	// use the chain instead of ClientsTrust.
	ListenerChains map[string]string
	// Warnings describe what is wrong, and how long the cluster will keep working.
	Warnings []Warning
	// FirstExpiry is when the first of the certificates or of their CAs expires; zero if none was issued.
	FirstExpiry time.Time
	// RequeueAfter is the time after which the decision may change without any event, or zero if it will not change.
	RequeueAfter time.Duration
}

// Warning describes a problem with a certificate or a CA.
type Warning struct {
	// Reason of the condition.
	Reason string
	// Message says what is wrong and what to do.
	Message string
}

// Decide returns the changes that a cluster's certificates need. It only computes them, and writes nothing.
func Decide(in Input) Decision {
	if in.Secrets == nil {
		return Decision{Warnings: []Warning{secretsUnreadableWarning}}
	}
	c := &cluster{Input: in}
	c.customIssuer, c.customIssuerErr = brokerconfig.IssuerOf(in.Kafka)
	c.isUserProvided = map[string]bool{}
	for name, trustFile := range map[string]string{clusterCAName(in.Kafka.Name): brokerconfig.ClusterCAFile,
		clientsCAName(in.Kafka.Name): brokerconfig.ClientsCAFile} {
		c.isUserProvided[name] = c.detectUserProvidedCA(name, trustFile)
	}
	c.certificates = c.desiredCertificates()
	clusterCA, clientsCA := c.observeClusterCA(), c.observeClientsCA()
	c.decideSignerAndTrust(clusterCA)
	c.decideSignerAndTrust(clientsCA)
	c.observeChains(clusterCA)
	constraintWarnings := c.applyNameConstraints(clusterCA)
	trustedByClients := c.casTrustedByClients(clusterCA)
	customIssuerCertsToReissue, issuerWarning := c.checkIssuerCAExpiry(trustedByClients)

	d := Decision{FirstExpiry: c.firstExpiry(clusterCA, clientsCA), Released: c.secretsToDisown(clusterCA, clientsCA),
		ForbiddenHosts: c.forbiddenHosts}
	if !in.NoCertManager {
		for _, i := range c.desiredIssuers(clientsCA) {
			d.Objects = append(d.Objects, i)
		}
		for _, cert := range c.certificates {
			d.Objects = append(d.Objects, cert.desired)
		}
		d.Reissue = slices.Concat(c.certificatesToReissue(clusterCA), customIssuerCertsToReissue)
	}
	published := c.publishedClusterCASecret(clusterCA, trustedByClients)
	for _, s := range []*corev1.Secret{c.signingSecret(clusterCA), c.signingSecret(clientsCA),
		published, c.publishedClientsCASecret(clientsCA), c.userOperatorSecret()} {
		if s != nil {
			d.Objects = append(d.Objects, s)
		}
	}
	if trust := c.trustConfigMap(clusterCA, clientsCA); trust != nil {
		d.Objects = append(d.Objects, trust)
	}
	d.ClientsTrust = string(c.secretData(caCertSecretName(clusterCA.name), entryCACert))
	if len(trustedByClients) > 0 {
		d.ClientsTrust = string(encodeCertificates(trustedByClients...))
	}
	d.Owned, d.Unused, d.Unverified = c.secretsToAdopt(), c.unusedObjects(clientsCA), c.secretsRejectedByClients(trustedByClients)
	d.CoversExternalHosts = c.externalHostCoverage()
	d.Warnings = slices.Concat(c.warnings(c.secretsWithUntrustedIssuer(trustedByClients), clusterCA, clientsCA),
		constraintWarnings, []Warning{issuerWarning})
	d.Warnings = slices.DeleteFunc(d.Warnings, func(w Warning) bool { return w.Message == "" })
	c.copyListenerCertificates(&d)
	if !c.nextRecheck.IsZero() {
		d.RequeueAfter = max(c.nextRecheck.Sub(in.Now), time.Second)
	}
	return d
}

// CASecretNames returns the names of the Secrets with the keys and certificates of a cluster's CAs. Strimzi uses the same
// names.
func CASecretNames(cluster string) []string {
	clusterCA, clientsCA := clusterCAName(cluster), clientsCAName(cluster)
	return []string{clusterCA, caCertSecretName(clusterCA), clientsCA, caCertSecretName(clientsCA)}
}

// cluster holds the Input and the values that Decide derives from it.
type cluster struct {
	Input
	// customIssuer is the cert-manager issuer that the Kafka names. It is nil if the Kafka names no issuer, or if the
	// reference is invalid. customIssuerErr says why the reference is invalid.
	customIssuer    *brokerconfig.Issuer
	customIssuerErr error
	certificates    []*certificate
	// isUserProvided reports, by the name of a CA, whether the user provides that CA.
	isUserProvided map[string]bool
	// forbiddenHosts becomes Decision.ForbiddenHosts.
	forbiddenHosts []string
	// nextRecheck is the earliest time at which the decision may change without any event. It sets Decision.RequeueAfter.
	nextRecheck time.Time
}

// recheckAt asks for another decision no later than t. Times in the past are ignored.
func (c *cluster) recheckAt(t time.Time) {
	if t.After(c.Now) && (c.nextRecheck.IsZero() || t.Before(c.nextRecheck)) {
		c.nextRecheck = t
	}
}
