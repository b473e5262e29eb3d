package paired

import (
	"encoding/json"
	"slices"
	"strconv"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/sequences"
)

const (
	kafkaNamespace = "kafka"
	teamNamespace  = "team"
	kafkaService   = sequences.Cluster + "-kafka-bootstrap." + kafkaNamespace + ".svc:9092"

	helmRelease = "meta.helm.sh/release-name"

	topicRetention   = "retention.ms"
	defaultRetention = "log.retention.minutes"
	messageSize      = "max.message.bytes"
)

func (s Story) namespaceOf(file File) string {
	if file == TeamFile && s.Entry != nil {
		return teamNamespace
	}
	return kafkaNamespace
}

// usesEntry reports whether Sluice reaches the topics of a file through the entry.
func (s Story) usesEntry(file File) bool {
	return s.Entry != nil && slices.Contains(s.Entry.Namespaces, s.namespaceOf(file))
}

// operatorOf returns who applies the topics of a file. Nobody does beside a Kafka whose connection the entry has displaced.
func (s Story) operatorOf(file File) sequences.Operator {
	switch {
	case s.usesEntry(file):
		return sequences.Sluice
	case s.Entry != nil && s.Operator == sequences.Sluice:
		return ""
	}
	return s.Operator
}

// newObject returns a resource with the fields that never change.
func (s Story) newObject(r Resource) client.Object {
	meta := metav1.ObjectMeta{
		Namespace: s.namespaceOf(r.File), Name: r.name(),
		Labels: map[string]string{apiv1.LabelCluster: sequences.Cluster}, Annotations: map[string]string{},
	}
	if s.Helm[r.File] {
		meta.Annotations[helmRelease] = string(r.File)
	}
	switch r {
	case theKafka:
		return s.newKafka(meta)
	case thePool:
		return &apiv1.KafkaNodePool{ObjectMeta: meta, Spec: apiv1.KafkaNodePoolSpec{
			Replicas: new(int64(3)), Roles: []string{"broker", "controller"},
			Storage: &apiv1.Storage{SingleVolume: apiv1.SingleVolume{Type: "persistent-claim", Size: "1Gi", DeleteClaim: s.DeleteClaim}},
		}}
	}
	if s.usesEntry(r.File) {
		meta.Labels[apiv1.LabelCluster] = s.Entry.Name
	}
	return &apiv1.KafkaTopic{ObjectMeta: meta, Spec: apiv1.KafkaTopicSpec{TopicName: &r.Topic}}
}

func (s Story) newKafka(meta metav1.ObjectMeta) *apiv1.Kafka {
	k := &apiv1.Kafka{ObjectMeta: meta}
	k.Labels = nil
	k.Spec.Kafka.Listeners = []apiv1.KafkaListener{{Name: "plain", Port: 9092, Type: apiv1.ListenerInternal}}
	switch {
	case s.Operator == sequences.Strimzi:
		k.Spec.EntityOperator = &apiv1.EntityOperatorSpec{TopicOperator: &apiextensionsv1.JSON{Raw: []byte("{}")}}
	case s.RunBySluice:
		k.Annotations[apiv1.AnnotationSluiceManaged] = "true"
	case !s.usesEntry(ClusterFile):
		k.Annotations[apiv1.AnnotationSluiceTopics] = "true"
	}
	return k
}

// writeTo sets the fields of a manifest in an object, and leaves the fields that others have set.
func (m Manifest) writeTo(o client.Object) {
	switch o := o.(type) {
	case *apiv1.Kafka:
		setConfig(&o.Spec.Kafka.Config, defaultRetention, m.Retention.minutes())
	case *apiv1.KafkaTopic:
		setConfig(&o.Spec.Config, topicRetention, m.Retention.milliseconds())
	}
	annotations := o.GetAnnotations()
	if annotations == nil {
		annotations = map[string]string{}
	}
	if annotations[apiv1.AnnotationDeletionPolicy] = m.Policy; m.Policy == "" {
		delete(annotations, apiv1.AnnotationDeletionPolicy)
	}
	o.SetAnnotations(annotations)
}

// setConfig removes the config if the value is empty.
func setConfig(config *apiv1.Config, name, value string) {
	if *config == nil {
		*config = apiv1.Config{}
	}
	if (*config)[name] = (apiextensionsv1.JSON{Raw: []byte(strconv.Quote(value))}); value == "" {
		delete(*config, name)
	}
}

// configOf reads a value that setConfig has written.
func configOf(config apiv1.Config, name string) (value string) {
	_ = json.Unmarshal(config[name].Raw, &value) // a missing config is empty
	return value
}

func policyOf(o client.Object) string { return o.GetAnnotations()[apiv1.AnnotationDeletionPolicy] }

func isProtected(t *apiv1.KafkaTopic) bool { return policyOf(t) == apiv1.DeletionPolicyProtect }

func isReady(t *apiv1.KafkaTopic) bool {
	return t.Status.ObservedGeneration == t.Generation &&
		slices.ContainsFunc(t.Status.Conditions, func(c apiv1.Condition) bool { return c.Type == apiv1.ConditionReady && c.Status == "True" })
}
