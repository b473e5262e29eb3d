package options

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/sluice-kafka/sluice/internal/kafka/security"
)

// TopicOnlyScript is the path by which Strimzi's Deployments start its topic
// operator, as the only argument of the container (in Strimzi's repository:
// install/topic-operator, EntityTopicOperator.createContainer).
const TopicOnlyScript = "/opt/strimzi/bin/topic_operator_run.sh"

// topicOnlyAddress is where Strimzi's topic operator serves its probes and its metrics, over plain HTTP
// (TopicOperator.HEALTH_CHECK_PORT). Strimzi has no environment variable to change it.
const topicOnlyAddress = ":8080"

// TopicOnly has the options for running Sluice in place of Strimzi's topic operator: only the topic
// controller, for the resources of one namespace and one Kafka cluster.
type TopicOnly struct {
	// Operator has the options that topic-only mode shares with the full operator. Its Namespace is the namespace whose
	// KafkaTopics are managed.
	Operator
	// ClusterName stands for the cluster in logs, metrics and conditions.
	ClusterName string
	// BootstrapServers are host:port.
	BootstrapServers []string
	// ClientID is the Kafka client ID. If it is empty, the default is used.
	ClientID string
	// Login has the TLS and SASL settings for the cluster.
	Login TopicOnlyLogin
	// CruiseControl changes replication factors.
	CruiseControl CruiseControl
	// Notes name the variables that are ignored, or that behave differently than in Strimzi. They never include values.
	Notes []Note
}

// Note is a remark about a variable.
type Note struct {
	Variable, Text string
}

// TopicOnlyLogin has the TLS and SASL settings for Kafka. It refers to files and Secrets by name, because their contents can
// change.
type TopicOnlyLogin struct {
	// Data has the security protocol and the SASL settings, under the same keys as in a Secret with credentials.
	Data Settings
	// TLS reports whether connections are encrypted; the fields below count only then.
	TLS bool
	// SystemCA trusts the system's CAs and reads no file.
	SystemCA bool
	// TrustStore and KeyStore are PKCS #12, JKS or PEM files.
	TrustStore, KeyStore Store
	// TrustSecret has CAs under all keys that end in .crt. KeySecret has a client certificate under the key CertificateKey,
	// and its private key under the key KeyKey.
	TrustSecret, KeySecret Secret
	CertificateKey, KeyKey string
	// WithoutCertificate ignores any client certificate in the mounted files. NeedsCertificate makes a missing client
	// certificate an error.
	WithoutCertificate, NeedsCertificate bool
}

// Settings maps the keys that security.Parse reads to their values. All values are hidden when printed, even if they are not
// secret.
type Settings map[string]security.Secret

// Bytes are a copy of the settings in the form of a Secret's data.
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
	all, topics := pflag.NewFlagSet("", pflag.ContinueOnError), pflag.NewFlagSet("", pflag.ContinueOnError)
	t.addTopicFlags(topics)
	t.Operator.AddFlags(all)
	all.VisitAll(func(f *pflag.Flag) {
		ofTopics := topics.Lookup(f.Name) != nil && f.Name != "external-clusters"
		if ofTopics || slices.Contains(topicOnlyFlags, f.Name) {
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
	s := &strimziEnv{env: env, flags: fs, known: map[string]bool{}, given: map[string]string{}, login: &t.Login}
	s.read(t)
	failures = append(append(failures, s.failures...), s.rename(t.Complete())...)
	t.Notes = s.sortedNotes()
	return errors.Join(failures...)
}

// rename rewrites errors about flags so that they name the Strimzi variables that set the flags.
func (s *strimziEnv) rename(err error) []error {
	var list []error
	for _, e := range each(err) {
		r, ok := errors.AsType[*refusal](e)
		name := ""
		if ok {
			name = s.given[r.flag]
		}
		switch {
		case name == "":
			list = append(list, e)
		case s.env[name] == "": // already reported as missing
		case fmt.Sprint(r.value) != s.env[name]:
			list = append(list, fmt.Errorf("%s=%q (%v): %s", name, s.env[name], r.value, r.right))
		default:
			list = append(list, fmt.Errorf("%s=%q: %s", name, s.env[name], r.right))
		}
	}
	return list
}

// each flattens joined errors into a list.
func each(err error) []error {
	var several interface {
		error
		Unwrap() []error
	}
	if !errors.As(err, &several) {
		if err == nil {
			return nil
		}
		return []error{err}
	}
	var list []error
	for _, e := range several.Unwrap() {
		list = append(list, each(e)...)
	}
	return list
}
