package options

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// envPrefix begins the name of each option's environment variable.
const envPrefix = "SLUICE_"

// envName returns the environment variable of a flag: SLUICE_LOG_LEVEL for log-level.
func envName(flag string) string {
	return envPrefix + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// AddFlags adds the options to fs, with their current values as defaults. The usage of each flag
// names its environment variable.
func (o *Operator) AddFlags(fs *pflag.FlagSet) {
	fs.StringVar(&o.Kubeconfig, "kubeconfig", o.Kubeconfig, "kubeconfig `FILE`; the default is $KUBECONFIG, or else the ServiceAccount of the pod")
	fs.StringVar(&o.Namespace, "namespace", o.Namespace, "namespace that contains the operator, its Lease and its Secret")
	fs.StringSliceVar(&o.ClusterNamespaces, "cluster-namespaces", o.ClusterNamespaces, "run Kafka clusters only in these namespaces, so that the operator does not need permission to run clusters elsewhere; empty for all watched namespaces")
	fs.StringSliceVar(&o.WatchNamespaces, "watch-namespaces", o.WatchNamespaces, "work only in these namespaces, without cluster-wide permissions; empty for all namespaces")
	fs.BoolVar(&o.InstallCRDs, "install-crds", o.InstallCRDs, "create missing CRDs at startup, and update those that Sluice created")
	fs.StringSliceVar(&o.Controllers, "controllers", o.Controllers, "controllers to run, chosen from "+strings.Join(knownControllers, ", ")+"; empty for none")
	fs.BoolVar(&o.LeaderElect, "leader-elect", o.LeaderElect, "run the controllers only on the leader; all replicas serve webhooks")
	fs.Float32Var(&o.KubeAPIQPS, "kube-api-qps", o.KubeAPIQPS, "requests per second to the API server; 0 for no limit")
	fs.IntVar(&o.KubeAPIBurst, "kube-api-burst", o.KubeAPIBurst, "requests to the API server that may exceed kube-api-qps for a short time")
	o.addWebhookFlags(fs)
	o.addCertificateFlags(fs)
	o.addTopicFlags(fs)
	o.addClusterFlags(fs)
	o.addServingFlags(fs)
	addDeprecatedFlags(fs)
	fs.VisitAll(func(f *pflag.Flag) { f.Usage += " [" + envName(f.Name) + "]" })
}

func (o *Operator) addWebhookFlags(fs *pflag.FlagSet) {
	w := &o.Webhooks
	fs.BoolVar(&w.Enabled, "webhooks", w.Enabled, "serve the admission webhooks")
	fs.StringVar(&w.BindAddress, "webhook-bind-address", w.BindAddress, "address that the webhook server listens on; empty for all addresses")
	fs.IntVar(&w.Port, "webhook-port", w.Port, "port that the webhook server listens on")
	fs.DurationVar(&w.ShutdownDelay, "webhook-shutdown-delay", w.ShutdownDelay, "how long requests are still answered after SIGTERM, while API servers move to other replicas; each request restarts this delay, for at most 15s more")
	fs.StringVar(&w.ValidatingConfiguration, "validating-webhook-configuration", w.ValidatingConfiguration,
		"ValidatingWebhookConfiguration whose caBundle the operator sets; empty for none")
	fs.StringVar(&w.MutatingConfiguration, "mutating-webhook-configuration", w.MutatingConfiguration,
		"MutatingWebhookConfiguration whose caBundle the operator sets; empty for none")
	fs.StringVar(&w.PoliciesFile, "policies", w.PoliciesFile, "YAML `FILE` with your own policies for topics, under the key \"policies\" as in the chart's values")
	fs.BoolVar(&w.WarnOnly, "warn-only", w.WarnOnly, "warn instead of refusing, except where a rule protects data or other tenants")
	fs.BoolVar(&w.StrictConfig, "strict-config", w.StrictConfig, "refuse configs that would be ignored or would make writes fail, instead of warning about them")
}

func (o *Operator) addCertificateFlags(fs *pflag.FlagSet) {
	c := &o.Certificates
	fs.StringVar(&c.Mode, "cert-mode", c.Mode, "how the webhook certificate is issued: "+CertModeSelfSigned+" or "+CertModeCertManager)
	fs.StringVar(&c.Secret, "cert-secret", c.Secret, "Secret with the webhook certificate, in the operator's namespace")
	fs.StringVar(&c.Service, "webhook-service", c.Service, "name of the webhook Service that the certificate is issued for")
	fs.StringSliceVar(&c.ExtraHosts, "webhook-cert-hosts", c.ExtraHosts, "additional DNS names and IP addresses of a self-signed certificate")
	fs.DurationVar(&c.Validity, "cert-validity", c.Validity, "lifetime of a self-signed certificate, which is renewed after two thirds of this time")
	fs.DurationVar(&c.PropagationDelay, "cert-propagation-delay", c.PropagationDelay,
		"how long to wait between adding a new CA to the webhook configurations and serving a certificate from that CA; API servers have to receive the CA within this time")
	fs.DurationVar(&c.RetireAfter, "cert-retire-after", c.RetireAfter, "how long an old CA stays in the webhook configurations after a rotation")
}

func (o *Operator) addTopicFlags(fs *pflag.FlagSet) {
	t := &o.Topics
	fs.StringVar(&t.ExternalClustersFile, "external-clusters", t.ExternalClustersFile,
		"YAML `FILE` with a list of Kafka clusters whose topics Sluice manages, each with name, namespaces, bootstrapServers and optionally tls, credentials, replicasEngine (docs/guides/external-kafka.md); for a cluster that has a Kafka resource, annotate that resource instead")
	fs.StringVar(&t.Selector, "topic-selector", t.Selector,
		"label selector for the KafkaTopics that Sluice manages; empty for all. If a KafkaTopic no longer matches, its topic stays in Kafka")
	fs.IntVar(&t.MaxBatchSize, "max-batch-size", t.MaxBatchSize, "maximum number of topics that are reconciled together")
	fs.DurationVar(&t.MaxBatchLinger, "max-batch-linger", t.MaxBatchLinger, "how long to wait for more topics before a batch starts")
	fs.DurationVar(&t.ResyncInterval, "resync-interval", t.ResyncInterval, "how often every topic is checked for drift in Kafka")
	// A KafkaTopic that is Ready at its current generation has no pending change, so it keeps its status during an outage.
	fs.DurationVar(&t.UnreachableAfter, "unreachable-after", t.UnreachableAfter, "how long Kafka must be unreachable before topics that are not Ready report the outage in their status")
	fs.IntVar(&t.Workers, "topic-workers", t.Workers, "number of batches that run at the same time in each Kafka cluster")
	fs.StringVar(&t.AlterableConfig, "alterable-topic-config", t.AlterableConfig,
		"topic configs that Sluice changes on existing topics: ALL, NONE, or a comma-separated list")
	fs.BoolVar(&t.UseFinalizers, "use-finalizers", t.UseFinalizers, "keep a deleted KafkaTopic until its topic is deleted from Kafka; "+
		"without finalizers, a KafkaTopic that is deleted while no operator is active leaves its topic in Kafka")
	// The flag has two values. "wait" keeps a deleted KafkaTopic until Kafka is reachable again. "orphan" lets the deletion
	// finish after --orphan-after, and leaves the topic in Kafka.
	fs.StringVar(&t.OnUnreachable, "on-unreachable", t.OnUnreachable, "what happens to KafkaTopics that are deleted while Kafka is unreachable: "+
		apiv1.OnUnreachableWait+" until it is reachable, or "+apiv1.OnUnreachableOrphan+" their topics after orphan-after; the annotation "+
		apiv1.AnnotationOnUnreachable+" on a namespace overrides this")
	fs.DurationVar(&t.OrphanAfter, "orphan-after", t.OrphanAfter, "how long Kafka has to be unreachable, without interruption, before topics are orphaned")
	fs.BoolVar(&t.SkipClusterConfigReview, "skip-cluster-config-review", t.SkipClusterConfigReview,
		"skip the broker config check that warns about auto.create.topics.enable=true; the check needs the DESCRIBE_CONFIGS permission on the cluster")
}

func (o *Operator) addClusterFlags(fs *pflag.FlagSet) {
	c := &o.Clusters
	fs.DurationVar(&c.ResyncInterval, "cluster-resync-interval", c.ResyncInterval, "how often a Kafka cluster is reconciled when nothing changes in Kubernetes")
	// A scale-down removes a broker only after it has held no replicas (been "empty") for the time in one of the next two
	// flags. The first applies if the broker is cordoned, which means that Kafka assigns it no new replicas.
	fs.DurationVar(&c.EmptyFor, "empty-for", c.EmptyFor, "how long a cordoned broker must stay empty before it is removed")
	fs.DurationVar(&c.EmptyForUncordoned, "empty-for-uncordoned", c.EmptyForUncordoned,
		"how long a broker that cannot be cordoned (it is down, or Kafka is older than 4.3) must stay empty before it is removed")
	// The imbalance is uneven traffic between brokers. Once it has lasted this long, Sluice moves partition leaders.
	fs.DurationVar(&c.ImbalanceFor, "imbalance-for", c.ImbalanceFor,
		"how long traffic must be skewed before Sluice moves leaders in a Kafka with "+apiv1.AnnotationKeepBalanced+", and how long it pauses afterward")
	fs.DurationVar(&c.SettleTime, "settle-time", c.SettleTime,
		"how long a Kafka pod must have had its address before the next pod is restarted or evicted, so that clients can find it")
	fs.IntVar(&c.Workers, "cluster-workers", c.Workers, "number of Kafka clusters whose Kubernetes objects are read at the same time")
	fs.BoolVar(&c.Certificates, "cluster-certificates", c.Certificates,
		"if cert-manager is installed, encrypt the clusters that Sluice runs; this needs permission to read and write Secrets in their namespaces")
	fs.StringVar(&c.Domain, "cluster-domain", c.Domain,
		"DNS domain of the Kubernetes cluster, used in node certificates; if empty, it is taken from the DNS search list of the operator's pod")
	fs.StringVar(&c.ExporterImage, "cluster-exporter-image", c.ExporterImage,
		"image of Sluice from which Kafka pods copy the metrics exporter; if empty, clusters export no metrics")
	fs.BoolVar(&c.NetworkPolicy, "cluster-network-policy", c.NetworkPolicy,
		"give each cluster that Sluice runs a NetworkPolicy; without one, every pod can reach the ports that the Kafka nodes use to talk to each other, and networkPolicyPeers have no effect")
	fs.BoolVar(&c.AllowPrivilegedPods, "allow-privileged-pods", c.AllowPrivilegedPods,
		"allow pods that do not meet the restricted Pod Security Standard in clusters that Sluice runs; anyone who can create or edit a Kafka resource can then run privileged containers")
}

func (o *Operator) addServingFlags(fs *pflag.FlagSet) {
	s, l := &o.Serving, &o.Log
	fs.StringVar(&s.MetricsBindAddress, "metrics-bind-address", s.MetricsBindAddress, "host:port of the metrics endpoint; "+Disabled+" for none")
	fs.BoolVar(&s.MetricsSecure, "metrics-secure", s.MetricsSecure,
		"serve metrics over TLS, and only to clients with permission to get /metrics")
	fs.StringVar(&s.HealthProbeBindAddress, "health-probe-bind-address", s.HealthProbeBindAddress, "address of /healthz and /readyz, host:port; "+Disabled+" for none")
	fs.BoolVar(&s.EnableDebug, "enable-debug", s.EnableDebug, "serve /debug/pprof and /debug/resync on the metrics endpoint; needs --metrics-secure")
	fs.StringVar(&l.Level, "log-level", l.Level, "debug, info, error, or a number; higher numbers log more")
	fs.StringVar(&l.Format, "log-format", l.Format, LogFormatJSON+" or "+LogFormatConsole)
}

// BindEnv sets flags that are not on the command line from their environment variables. Empty
// variables are ignored, and all invalid values are reported together.
func BindEnv(fs *pflag.FlagSet, lookup func(string) (string, bool)) error {
	var failures []error
	fs.VisitAll(func(f *pflag.Flag) {
		value, ok := lookup(envName(f.Name))
		if !ok || value == "" || shouldIgnoreEnvVar(fs, f, lookup) {
			return
		}
		if invalid, ok := errors.AsType[*pflag.InvalidValueError](fs.Set(f.Name, value)); ok {
			failures = append(failures, fmt.Errorf("environment variable %s=%q: %s", envName(f.Name), value, ExpectedValue(invalid)))
		}
	})
	return errors.Join(failures...)
}

// ExpectedValue describes the values that a flag accepts, as a replacement for the error from Go's parser.
func ExpectedValue(invalid *pflag.InvalidValueError) string {
	switch invalid.GetFlag().Value.Type() {
	case "bool":
		return "write true or false"
	case "int":
		return "write a whole number"
	case "float32":
		return "write a number"
	case "duration":
		return "write a time with the unit ms, s, m or h, such as 30s or 5m"
	case "stringSlice":
		return "write values that are separated by commas, without quotes in them"
	}
	return invalid.Unwrap().Error()
}
