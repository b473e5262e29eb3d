// Package options defines the options of `sluice operator`. Each option is both a flag and an environment variable, and is
// documented by --help. The error for an invalid option names the flag, its value and the valid values.
package options

import (
	"time"

	"github.com/sluice-kafka/sluice/internal/topic/policy"
)

// Controllers that --controllers may name.
const (
	// ControllerTopic manages Kafka's topics with KafkaTopic resources.
	ControllerTopic = "topic"
	// ControllerCluster runs Kafka clusters from Kafka and KafkaNodePool resources.
	ControllerCluster = "cluster"
	// ControllerRebalance moves replicas for KafkaRebalance resources.
	ControllerRebalance = "rebalance"
	// ControllerVolumes restarts pods so that they mount their templatedVolumes, the volumes that differ for each pod.
	ControllerVolumes = "volumes"
)

// knownControllers are the values that --controllers accepts, in the order in which messages list them.
var knownControllers = []string{ControllerTopic, ControllerCluster, ControllerRebalance, ControllerVolumes}

// Values of --cert-mode.
const (
	// CertModeSelfSigned lets the operator create and renew the certificate.
	CertModeSelfSigned = "self-signed"
	// CertModeCertManager serves the certificate that cert-manager puts into the Secret.
	CertModeCertManager = "cert-manager"
)

// Values of --log-format.
const (
	LogFormatJSON    = "json"
	LogFormatConsole = "console"
)

// Disabled is the value of a bind address that turns the server off.
const Disabled = "0"

// Operator has the options of `sluice operator`.
type Operator struct {
	// Kubeconfig is the path of a kubeconfig file; empty for $KUBECONFIG, else
	// the pod's service account.
	Kubeconfig string
	// Namespace is the namespace in which the operator runs. It holds the Lease for leader election and the Secret with the
	// webhook certificate.
	Namespace string
	// WatchNamespaces are the only namespaces that the controllers work in; empty for all. If they are set, the operator makes
	// no request that needs a ClusterRole.
	WatchNamespaces []string
	// ClusterNamespaces are the only namespaces in which Sluice runs Kafka clusters; empty for all watched namespaces.
	ClusterNamespaces []string
	// InstallCRDs creates missing CRDs at startup, and updates the CRDs that Sluice created.
	InstallCRDs bool
	// Controllers has the names of the controllers to run, without duplicates.
	Controllers []string
	// LeaderElect makes the controllers run on one replica at a time.
	LeaderElect bool
	// KubeAPIQPS and KubeAPIBurst limit the rate of requests to the API server. With a QPS of 0, only API Priority and
	// Fairness limits the rate.
	KubeAPIQPS   float32
	KubeAPIBurst int

	Webhooks     Webhooks
	Certificates Certificates
	Topics       Topics
	Clusters     Clusters
	Serving      Serving
	Log          Log
	// Policies are the administrator's own admission rules for KafkaTopics. The method Operator.Complete reads them from
	// Webhooks.PoliciesFile.
	Policies policy.Set
}

// Webhooks has the options of the admission webhooks.
type Webhooks struct {
	// Enabled serves admission webhooks.
	Enabled bool
	// BindAddress and Port are where the webhook server listens. An empty address means all addresses.
	BindAddress string
	Port        int
	// ShutdownDelay is how long the webhook server must go without a request after SIGTERM before it stops.
	ShutdownDelay time.Duration
	// ValidatingConfiguration and MutatingConfiguration name the webhook
	// configurations whose caBundle is kept up to date; empty for none.
	ValidatingConfiguration, MutatingConfiguration string
	// StrictConfig turns warnings about Kafka configs into refusals.
	StrictConfig bool
	// WarnOnly turns refusals into warnings, except those that protect data or other tenants.
	WarnOnly bool
	// PoliciesFile is the path of a YAML file with the administrator's own admission rules for KafkaTopics.
	PoliciesFile string
}

// Certificates has the options of the serving certificate for the webhooks and the metrics.
type Certificates struct {
	// Mode is CertModeSelfSigned or CertModeCertManager.
	Mode string
	// Secret names the Secret with the certificate, in Operator.Namespace.
	Secret string
	// Service is the name of the Service in front of the webhooks.
	Service string
	// ExtraHosts are DNS names and IP addresses that the certificate covers in addition to the name of the Service.
	ExtraHosts []string
	// Validity is the lifetime of a self-signed certificate.
	Validity time.Duration
	// PropagationDelay and RetireAfter are the delays in a rotation of the CA. PropagationDelay is the time between adding a
	// new CA to the webhook configurations and serving a certificate from that CA. RetireAfter is how long the old CA stays
	// in the webhook configurations afterward.
	PropagationDelay, RetireAfter time.Duration
}

// Topics has the options of the topic controller.
type Topics struct {
	// ExternalClustersFile is the path of a YAML file that lists Kafka clusters whose topics Sluice manages without running
	// them.
	ExternalClustersFile string
	// ExternalClusters are the entries of that file. The method Operator.Complete reads them.
	ExternalClusters []ExternalCluster
	// Selector is the label selector of the KafkaTopics that are managed; empty for all.
	Selector string
	// MaxBatchSize is the maximum number of topics that are reconciled together in one batch.
	MaxBatchSize int
	// MaxBatchLinger is how long a batch waits for more topics after its first topic has arrived.
	MaxBatchLinger time.Duration
	// ResyncInterval is how often every topic is checked for drift in Kafka.
	ResyncInterval time.Duration
	// UnreachableAfter is how long Kafka may be unreachable before KafkaTopics report the outage in their status.
	UnreachableAfter time.Duration
	// Workers is the number of batches of one cluster that run at once.
	Workers int
	// AlterableConfig names the topic configs that Sluice may change on existing topics: ALL, NONE, or a comma-separated
	// list.
	AlterableConfig string
	// UseFinalizers keeps a deleted KafkaTopic until its topic has been deleted from Kafka.
	UseFinalizers bool
	// OnUnreachable is apiv1.OnUnreachableWait or apiv1.OnUnreachableOrphan. It decides what happens to a deleted KafkaTopic
	// once Kafka has been unreachable for OrphanAfter.
	OnUnreachable string
	OrphanAfter   time.Duration
	// SkipClusterConfigReview skips the check of the broker configs that warns about auto.create.topics.enable=true.
	SkipClusterConfigReview bool
}

// Clusters has the options of the cluster controller.
type Clusters struct {
	// ResyncInterval is how often a cluster is reconciled without any event.
	ResyncInterval time.Duration
	// EmptyFor is how long a cordoned broker, which gets no new replicas, must stay empty before a scale-down removes it.
	// EmptyForUncordoned applies instead to a broker that cannot be cordoned, because it is down or Kafka is older than 4.3.
	EmptyFor, EmptyForUncordoned time.Duration
	// ImbalanceFor is how long traffic must be uneven before Sluice moves partition leaders to balance it. It also applies to
	// clusters that Strimzi runs.
	ImbalanceFor time.Duration
	// SettleTime is how long a pod must have had its IP address before the next pod is restarted or evicted, so that clients
	// have time to find it.
	SettleTime time.Duration
	// Workers is the number of clusters whose Kubernetes objects are read at the same time.
	Workers int
	// Certificates enables TLS for the network traffic of the Kafka clusters that Sluice runs, with certificates from
	// cert-manager. The operator then needs to read and write Secrets.
	Certificates bool
	// AllowPrivilegedPods lets clusters have pods that do not meet the restricted Pod
	// Security Standard.
	AllowPrivilegedPods bool
	// Domain is the DNS domain of the Kubernetes cluster; see Operator.ClusterDomain.
	Domain string
	// ExporterImage is Sluice's own image, from which Kafka's pods copy the metrics exporter.
	ExporterImage string
	// NetworkPolicy creates a NetworkPolicy for each cluster.
	NetworkPolicy bool
}

// Serving has the options of the metrics, health and debug endpoints.
type Serving struct {
	// MetricsBindAddress is the host:port of the metrics endpoint, or Disabled.
	MetricsBindAddress string
	// MetricsSecure serves metrics over TLS, and only to clients whose token the API server
	// authenticates and authorizes.
	MetricsSecure bool
	// HealthProbeBindAddress is the host:port of /healthz and /readyz, or Disabled.
	HealthProbeBindAddress string
	// EnableDebug serves /debug/pprof and /debug/resync beside the metrics.
	EnableDebug bool
}

// Log has the logging options.
type Log struct {
	// Level is debug, info, error, or a number for logr's V.
	Level string
	// Format is LogFormatJSON or LogFormatConsole.
	Format string
}

// CertificateHosts returns the host names of the serving certificate: ExtraHosts, and the name by which the API server calls
// the webhook Service
// (https://kubernetes.io/docs/reference/access-authn-authz/extensible-admission-controllers/#service-reference).
func (o *Operator) CertificateHosts() []string {
	hosts := []string{o.Certificates.Service + "." + o.Namespace + ".svc"}
	return append(hosts, o.Certificates.ExtraHosts...)
}
