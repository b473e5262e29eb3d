package options

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

// TopicOnlyScript is the start script of Strimzi's topic operator. Strimzi's Deployments pass this path as the only argument
// of the container (in Strimzi's repository: install/topic-operator, EntityTopicOperator.createContainer).
const TopicOnlyScript = "/opt/strimzi/bin/topic_operator_run.sh"

// topicOnlyAddress is where Strimzi's topic operator serves its probes and its metrics, over plain HTTP
// (TopicOperator.HEALTH_CHECK_PORT). Strimzi has no environment variable to change it.
const topicOnlyAddress = ":8080"

// TopicOnly has the options of topic-only mode, in which Sluice replaces Strimzi's topic operator. Only the topic controller
// runs then, for the KafkaTopics of one namespace and one Kafka cluster.
type TopicOnly struct {
	// Operator has the options that topic-only mode shares with the full operator. Its Namespace is the namespace whose
	// KafkaTopics are managed.
	Operator
	// ClusterName is the name of the cluster in logs, metrics and conditions.
	ClusterName string
	// BootstrapServers are the addresses of brokers, as host:port.
	BootstrapServers []string
	// ClientID is the Kafka client ID. If it is empty, the default is used.
	ClientID string
	// Login has the TLS and SASL settings for the cluster.
	Login TopicOnlyLogin
	// CruiseControl is the server that changes replication factors, if one is enabled.
	CruiseControl CruiseControl
	// Notes are remarks for the user about environment variables. They never include the value of a variable.
	Notes []Note
}

// Note tells the user that an environment variable is ignored, or behaves differently than in Strimzi.
type Note struct {
	Variable, Text string
}

// TopicOnlyLogin has the TLS and SASL settings for Kafka. It refers to files and Secrets by name, because their contents can
// change.
type TopicOnlyLogin struct {
	// Data has the security protocol and the SASL settings, under the same keys as in a Secret with credentials.
	Data Settings
	// TLS is true if connections are encrypted. The fields below apply only in that case.
	TLS bool
	// SystemCA trusts the system's CAs and reads no file.
	SystemCA bool
	// TrustStore and KeyStore are PKCS #12, JKS or PEM files.
	TrustStore, KeyStore Store
	// TrustSecret has CAs under all keys that end in .crt. KeySecret has the client certificate and its private key.
	TrustSecret, KeySecret Secret
	// CertificateKey and KeyKey name the entries of KeySecret that hold the certificate and the private key, such as
	// "user.crt" and "user.key".
	CertificateKey, KeyKey string
	// Without a KeySecret or a KeyStore, the client certificate comes from the files that Strimzi mounts, if they exist.
	// WithoutCertificate ignores these files. NeedsCertificate makes it an error if they are missing.
	WithoutCertificate, NeedsCertificate bool
}

// Settings maps the keys that security.Parse reads to their values. All values are hidden when printed, even if they are not
// secret.
type Settings map[string]security.Secret

// Bytes returns a copy of the settings in the form of a Secret's data.
func (s Settings) Bytes() map[string][]byte {
	data := make(map[string][]byte, len(s))
	for key, value := range s {
		data[key] = []byte(value)
	}
	return data
}

// Store is a password-protected file of certificates and keys.
type Store struct {
	Path     string
	Password security.Secret
}

// Secret identifies a Kubernetes Secret.
type Secret struct {
	Namespace, Name string
}

// DefaultTopicOnly returns the default options.
func DefaultTopicOnly() TopicOnly {
	t := TopicOnly{Operator: Default()}
	t.Namespace = ""
	t.Controllers = []string{ControllerTopic}
	// Leader election is neither possible nor needed: Strimzi's Role has no permissions for Leases, and its Deployment has
	// one replica, which stops before its replacement starts.
	t.LeaderElect = false
	t.Webhooks.Enabled = false
	t.Serving = Serving{MetricsBindAddress: topicOnlyAddress, HealthProbeBindAddress: Disabled}
	return t
}

// topicOnlyFlags are the flags that topic-only mode accepts in addition to the topic flags.
var topicOnlyFlags = []string{"kubeconfig", "kube-api-qps", "kube-api-burst", "metrics-bind-address", "log-level", "log-format"}

// AddFlags adds the flags that apply in topic-only mode to fs.
func (t *TopicOnly) AddFlags(fs *pflag.FlagSet) {
	allFlags, topicFlags := pflag.NewFlagSet("", pflag.ContinueOnError), pflag.NewFlagSet("", pflag.ContinueOnError)
	t.addTopicFlags(topicFlags)
	t.Operator.AddFlags(allFlags)
	allFlags.VisitAll(func(f *pflag.Flag) {
		isTopicFlag := topicFlags.Lookup(f.Name) != nil && f.Name != "external-clusters"
		if isTopicFlag || slices.Contains(topicOnlyFlags, f.Name) {
			fs.AddFlag(f)
		}
	})
	addDeprecatedTopicOnlyFlags(fs)
}

// Read reads the options from environ, whose entries have the form NAME=VALUE. A flag on the command line takes precedence
// over its SLUICE_ variable, which takes precedence over the STRIMZI_ variable. Read reports all invalid options together, by
// the names under which they were set.
func (t *TopicOnly) Read(fs *pflag.FlagSet, environ []string) error {
	env := map[string]string{}
	for _, e := range environ {
		name, value, _ := strings.Cut(e, "=")
		env[name] = value
	}
	lookup := func(name string) (string, bool) { v, ok := env[name]; return v, ok }
	failures := []error{BindEnv(fs, lookup)}
	s := &strimziEnv{env: env, flags: fs, handledVariables: map[string]bool{}, variableByFlag: map[string]string{}, tlsAndSASL: &t.Login}
	s.read(t)
	failures = append(append(failures, s.failures...), s.nameVariablesInErrors(t.Complete())...)
	t.Notes = s.sortedNotes()
	return errors.Join(failures...)
}

// nameVariablesInErrors rewrites errors about flags so that they name the Strimzi variables that set the flags.
func (s *strimziEnv) nameVariablesInErrors(err error) []error {
	var list []error
	for _, e := range flattenErrors(err) {
		r, ok := errors.AsType[*invalidOptionError](e)
		name := ""
		if ok {
			name = s.variableByFlag[r.flag]
		}
		switch {
		case name == "":
			list = append(list, e)
		case s.env[name] == "": // already reported as missing
		case fmt.Sprint(r.value) != s.env[name]:
			list = append(list, fmt.Errorf("%s=%q (%v): %s", name, s.env[name], r.value, r.requirement))
		default:
			list = append(list, fmt.Errorf("%s=%q: %s", name, s.env[name], r.requirement))
		}
	}
	return list
}

// flattenErrors flattens joined errors into a list.
func flattenErrors(err error) []error {
	var joined interface {
		error
		Unwrap() []error
	}
	if !errors.As(err, &joined) {
		if err == nil {
			return nil
		}
		return []error{err}
	}
	var list []error
	for _, e := range joined.Unwrap() {
		list = append(list, flattenErrors(e)...)
	}
	return list
}
