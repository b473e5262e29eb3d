package options

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// ExternalCluster is an entry in the file that --external-clusters names. It describes a Kafka cluster whose topics Sluice
// manages, although Sluice does not run the cluster.
type ExternalCluster struct {
	// Name identifies the cluster. KafkaTopics refer to it with the label strimzi.io/cluster.
	Name string `json:"name"`
	// Namespaces are the namespaces whose KafkaTopics may refer to the cluster.
	Namespaces []string `json:"namespaces"`
	// BootstrapServers are the addresses of brokers, as host:port.
	BootstrapServers []string `json:"bootstrapServers"`
	// TLS configures the encryption of the connections.
	TLS ExternalTLS `json:"tls,omitzero"`
	// Credentials authenticate the operator to the cluster.
	Credentials ExternalCredentials `json:"credentials,omitzero"`
	// ReplicasEngine is apiv1.EngineBuiltin to let Sluice change the replication factor of existing topics. If it is empty,
	// replication factors are not changed.
	ReplicasEngine string `json:"replicasEngine,omitempty"`
	// AlterableConfig, if not empty, overrides Topics.AlterableConfig for this cluster.
	AlterableConfig string `json:"alterableConfig,omitempty"`
	// SkipClusterConfigReview skips, for this cluster, the check that warns about auto.create.topics.enable=true.
	SkipClusterConfigReview bool `json:"skipClusterConfigReview,omitempty"`
	// DistinctCluster declares that this is a separate cluster, even if it reports the same Kafka cluster ID as another entry
	// or a Kafka resource. By default, Sluice treats clusters with the same ID as one cluster.
	DistinctCluster bool `json:"distinctCluster,omitempty"`
}

// Alterable returns the topic configs that Sluice may change in this cluster. It returns nil if the entry has no
// AlterableConfig, in which case --alterable-topic-config applies.
func (c ExternalCluster) Alterable() (*topicplan.Alterable, error) {
	if strings.TrimSpace(c.AlterableConfig) == "" {
		return nil, nil
	}
	alterable, err := topicplan.ParseAlterable(c.AlterableConfig)
	if err != nil {
		return nil, fmt.Errorf("alterableConfig: %q of %q: %w", c.AlterableConfig, c.Name, err)
	}
	// OfEntry returns a copy of the list that is tagged with this cluster's name, so that messages can say where the list
	// comes from.
	return new(alterable.OfEntry(c.Name)), nil
}

// ExternalTLS is how connections to an external cluster are encrypted.
type ExternalTLS struct {
	// Enabled turns TLS on.
	Enabled bool `json:"enabled"`
	// CA verifies the brokers' certificates. The default is the system's CAs.
	CA ExternalCA `json:"ca,omitzero"`
}

// ExternalCA names certificates in a Secret.
type ExternalCA struct {
	// Secret is the name of a Secret in the operator's namespace.
	Secret string `json:"secret"`
	// Key is the key in the Secret's data. The default is ca.crt.
	Key string `json:"key,omitempty"`
}

// ExternalCredentials names a Secret with the Kafka client's credentials. security.Parse defines the keys of the Secret.
type ExternalCredentials struct {
	// Secret is the name of a Secret in the operator's namespace.
	Secret string `json:"secret"`
}

const defaultCAKey = "ca.crt"

// loadExternalClusters reads and validates the file of external clusters, a YAML list. All errors are
// reported together, each with the path of its field, such as [0].name.
func loadExternalClusters(path string) ([]ExternalCluster, error) {
	raw, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("reading the table of external clusters: %w", err)
	}
	var clusters []ExternalCluster
	if err := yaml.UnmarshalStrict(raw, &clusters); err != nil {
		return nil, fmt.Errorf("%s must be a YAML list of entries with name, namespaces, bootstrapServers and, optionally, tls, credentials, replicasEngine, "+
			"alterableConfig, skipClusterConfigReview and distinctCluster: %w", path, err)
	}
	for i := range clusters {
		if ca := &clusters[i].TLS.CA; ca.Secret != "" && ca.Key == "" {
			ca.Key = defaultCAKey
		}
	}
	if err := checkExternalClusters(clusters); err != nil {
		return nil, err
	}
	return clusters, nil
}

func checkExternalClusters(clusters []ExternalCluster) error {
	var failures []error
	indexByName := map[string]int{}
	for i, c := range clusters {
		failures = append(failures, checkExternalCluster(fmt.Sprintf("[%d]", i), c)...)
		if _, err := c.Alterable(); err != nil {
			failures = append(failures, fmt.Errorf("[%d].%w", i, err))
		}
		failures = append(failures, checkDistinctCluster(clusters, i))
		if other, taken := indexByName[c.Name]; taken {
			failures = append(failures, fmt.Errorf(
				"[%d].name: %q is already the name of entry [%d]; list a cluster once, with all of its namespaces", i, c.Name, other))
			continue
		}
		indexByName[c.Name] = i
	}
	return errors.Join(failures...)
}

// checkDistinctCluster refuses distinctCluster on entry i if it shares a bootstrap server with another entry. The two entries
// are then the same cluster, and distinctCluster would turn off the check that keeps two KafkaTopics from managing one topic.
func checkDistinctCluster(clusters []ExternalCluster, i int) error {
	for j, other := range clusters {
		for _, server := range other.BootstrapServers {
			if i != j && clusters[i].DistinctCluster && slices.Contains(clusters[i].BootstrapServers, server) {
				return fmt.Errorf("[%d].distinctCluster: entry [%d] has the server %q too, so both are one cluster; list it once, with all of its namespaces", i, j, server)
			}
		}
	}
	return nil
}

func checkExternalCluster(path string, c ExternalCluster) []error {
	var failures []error
	if problems := validation.IsValidLabelValue(c.Name); c.Name == "" || len(problems) > 0 {
		failures = append(failures, fmt.Errorf("%s.name: %q is not a valid value for the label strimzi.io/cluster, by which KafkaTopics name their cluster: %s",
			path, c.Name, cmp.Or(strings.Join(problems, "; "), "the name must not be empty")))
	}
	if len(c.Namespaces) == 0 {
		failures = append(failures, fmt.Errorf("%s.namespaces: name at least one namespace whose KafkaTopics belong to %q", path, c.Name))
	}
	for i, ns := range c.Namespaces {
		if problems := validation.IsDNS1123Label(ns); len(problems) > 0 {
			failures = append(failures, fmt.Errorf("%s.namespaces[%d]: %q is not a namespace: %s", path, i, ns, strings.Join(problems, "; ")))
		}
	}
	if len(c.BootstrapServers) == 0 {
		failures = append(failures, fmt.Errorf("%s.bootstrapServers: name at least one broker of %q as host:port", path, c.Name))
	}
	for i, s := range c.BootstrapServers {
		if !isHostPort(s) {
			failures = append(failures, fmt.Errorf("%s.bootstrapServers[%d]: %q must be host:port, each server an entry of its own", path, i, s))
		}
	}
	return append(failures, checkConnection(path, c)...)
}

// checkConnection validates the TLS settings, the credentials and the replicasEngine of an external cluster.
func checkConnection(path string, c ExternalCluster) []error {
	var failures []error
	if c.TLS.CA != (ExternalCA{}) && !c.TLS.Enabled {
		failures = append(failures, fmt.Errorf("%s.tls.enabled: must be true if tls.ca is given: without encryption the brokers are not verified", path))
	}
	for _, secret := range []struct{ path, name, key string }{
		{"tls.ca", c.TLS.CA.Secret, c.TLS.CA.Key},
		{"credentials", c.Credentials.Secret, ""},
	} {
		if problems := validation.IsDNS1123Subdomain(secret.name); secret.name != "" && len(problems) > 0 {
			failures = append(failures, fmt.Errorf("%s.%s.secret: %q is not the name of a Secret: %s", path, secret.path, secret.name, strings.Join(problems, "; ")))
		}
		if secret.name == "" && secret.key != "" {
			failures = append(failures, fmt.Errorf("%s.%s.secret: name the Secret, in the operator's namespace, that has the key %q", path, secret.path, secret.key))
		}
	}
	if c.ReplicasEngine != "" && c.ReplicasEngine != apiv1.EngineBuiltin {
		failures = append(failures, fmt.Errorf("%s.replicasEngine: %q is not an engine: use %s to let Sluice change replication factors, or leave it out",
			path, c.ReplicasEngine, apiv1.EngineBuiltin))
	}
	return failures
}

// isHostPort reports whether s is host:port.
func isHostPort(s string) bool {
	host, port, err := net.SplitHostPort(s)
	n, numErr := strconv.ParseUint(port, 10, 16)
	return err == nil && host != "" && numErr == nil && n > 0
}

// KafkasBehind returns the Kafka resources in the watched namespaces that an entry leads to, if they exist. It is never nil.
func (o Operator) KafkasBehind(c ExternalCluster) []types.NamespacedName {
	return slices.DeleteFunc(effective.KafkasBehind(c.Name, c.Namespaces, c.BootstrapServers, o.Namespace), func(k types.NamespacedName) bool {
		return o.Namespaced() && !slices.Contains(o.WatchNamespaces, k.Namespace)
	})
}
