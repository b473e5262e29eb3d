package validate

import (
	"context"
	"errors"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/validation/fields"
	"github.com/sluice-kafka/sluice/internal/validation/kafka"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// ErrDataUnavailable means that the Kubernetes cluster cannot answer a request, because the kind is not installed or the user may not
// read it. Validation continues without that data. Any other error from the cluster aborts the validation.
var ErrDataUnavailable = errors.New("not available from the cluster")

// Cluster is the live Kubernetes cluster.
type Cluster interface {
	// Objects returns all objects of a kind that Sluice validates, such as KafkaTopic, in a namespace.
	Objects(ctx context.Context, kind, namespace string) ([]metav1.Object, error)
	// Facts returns the "facts" in a namespace, by cluster name. These are the observed state of a Kafka cluster, such as its
	// brokers, which the operator publishes in a ConfigMap. Facts that cannot be decoded are omitted.
	Facts(ctx context.Context, namespace string) (map[string]facts.Cluster, error)
	// Object returns one stored object of a kind that Sluice validates, including the fields that Sluice's Go types lack.
	Object(ctx context.Context, kind, namespace, name string) (*unstructured.Unstructured, error)
	// Schema returns the schema that the API server has for a kind.
	Schema(ctx context.Context, kind string) (fields.Schema, error)
	// Exists reports whether a Secret, ConfigMap or PersistentVolumeClaim exists.
	Exists(ctx context.Context, kind, namespace, name string) (bool, error)
	// HasCertManager reports whether cert-manager is installed.
	HasCertManager() (bool, error)
}

// requiredKinds are the kinds that are always read from the cluster, because rules look at them or manifests may update them.
var requiredKinds = []string{
	apiv1.KindKafka, apiv1.KindKafkaNodePool, apiv1.KindKafkaTopic,
	apiv1.KindKafkaRebalance, apiv1.KindKafkaConnect, apiv1.KindKafkaMirrorMaker2,
}

// optionalKinds are the kinds for which Sluice installs no CRD, and which the checks of other kinds do not need. A cluster may
// lack them, and a user may not be allowed to list them.
var optionalKinds = []string{apiv1.KindKafkaUser, apiv1.KindKafkaConnector, apiv1.KindKafkaBridge}

// liveContent holds the objects and the facts that were read from the live Kubernetes cluster.
type liveContent struct {
	manifests  []*manifest
	facts      map[objectKey]facts.Cluster
	messages   []Message
	isComplete bool // all required kinds and facts could be read
}

// readCluster reads the live objects and facts in the namespaces that the manifests use.
func readCluster(ctx context.Context, cluster Cluster, manifests []*manifest) (liveContent, error) {
	live := liveContent{facts: map[objectKey]facts.Cluster{}}
	if cluster == nil {
		return live, nil
	}
	live.isComplete = true
	kinds := slices.Clone(requiredKinds)
	for _, kind := range optionalKinds {
		if slices.ContainsFunc(manifests, func(m *manifest) bool { return m.kind == kind }) {
			kinds = append(kinds, kind)
		}
	}
	for _, namespace := range namespacesOf(manifests) {
		for _, kind := range kinds {
			objects, err := cluster.Objects(ctx, kind, namespace)
			if err := live.noteIfUnavailable(err, kind, "the objects of kind "+kind, namespace); err != nil {
				return live, err
			}
			for _, o := range objects {
				live.manifests = append(live.manifests, &manifest{objectKey: objectKey{kind, namespace, o.GetName()}, object: o})
			}
		}
		factsByCluster, err := cluster.Facts(ctx, namespace)
		if err := live.noteIfUnavailable(err, KindConfigMap, "the facts of Kafka clusters", namespace); err != nil {
			return live, err
		}
		for name, f := range factsByCluster {
			live.facts[objectKey{apiv1.KindKafka, namespace, name}] = f
		}
	}
	return live, nil
}

// noteIfUnavailable turns ErrDataUnavailable into a note and returns nil. It returns any other error unchanged.
func (l *liveContent) noteIfUnavailable(err error, kind, description, namespace string) error {
	if errors.Is(err, ErrDataUnavailable) {
		l.isComplete = l.isComplete && slices.Contains(optionalKinds, kind)
		l.messages = append(l.messages, Message{
			Severity: Note, Namespace: namespace,
			Text: fmt.Sprintf("%s in namespace %s could not be read, and rules that need them were skipped: %v", description,
				namespace, err),
		})
		return nil
	}
	return err
}

func namespacesOf(manifests []*manifest) []string {
	var names []string
	for _, m := range manifests {
		if !slices.Contains(names, m.namespace) {
			names = append(names, m.namespace)
		}
	}
	slices.Sort(names)
	return names
}

// detectMissingCertManager sets opts.NoCertificatesReasonAndFix if cert-manager is not installed. It asks the cluster only if a Kafka
// manifest needs certificates.
func detectMissingCertManager(opts *rule.Options, cluster Cluster, manifests []*manifest) error {
	needsCertificates := func(m *manifest) bool {
		k, ok := m.object.(*apiv1.Kafka)
		return ok && kafka.NeedsCertificates(k)
	}
	if cluster == nil || !slices.ContainsFunc(manifests, needsCertificates) {
		return nil
	}
	installed, err := cluster.HasCertManager()
	switch {
	case errors.Is(err, ErrDataUnavailable):
		return nil
	case err == nil && !installed:
		opts.NoCertificatesReasonAndFix = rule.NoCertManager
	}
	return err
}
