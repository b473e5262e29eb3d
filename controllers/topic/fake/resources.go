package fake

import (
	"slices"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Start is the time at which the clocks of tests start, and the default creation time of a KafkaTopic.
var Start = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// KafkaTopic returns a KafkaTopic in the namespace "ns" that is labeled for the Kafka cluster "east", with the edits applied.
func KafkaTopic(name string, edits ...func(*apiv1.KafkaTopic)) *apiv1.KafkaTopic {
	kt := &apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{
		Name: name, Namespace: "ns", UID: types.UID("uid-" + name), Generation: 1,
		Labels:            map[string]string{apiv1.LabelCluster: "east"},
		CreationTimestamp: metav1.NewTime(Start),
	}}
	for _, edit := range edits {
		edit(kt)
	}
	return kt
}

// Partitions sets the number of partitions.
func Partitions(n int64) func(*apiv1.KafkaTopic) {
	return func(kt *apiv1.KafkaTopic) { kt.Spec.Partitions = &n }
}

// Replicas sets the replication factor.
func Replicas(n int64) func(*apiv1.KafkaTopic) {
	return func(kt *apiv1.KafkaTopic) { kt.Spec.Replicas = &n }
}

// TopicName sets the name of the topic.
func TopicName(name string) func(*apiv1.KafkaTopic) {
	return func(kt *apiv1.KafkaTopic) { kt.Spec.TopicName = &name }
}

// CreatedAfter sets when the resource was created, counted from Start.
func CreatedAfter(d time.Duration) func(*apiv1.KafkaTopic) {
	return func(kt *apiv1.KafkaTopic) { kt.CreationTimestamp = metav1.NewTime(Start.Add(d)) }
}

// Annotation returns an edit that sets an annotation on a KafkaTopic.
func Annotation(name, value string) func(*apiv1.KafkaTopic) {
	return func(kt *apiv1.KafkaTopic) {
		if kt.Annotations == nil {
			kt.Annotations = map[string]string{}
		}
		kt.Annotations[name] = value
	}
}

// Config sets an entry of spec.config. json is the value, encoded as JSON.
func Config(name, json string) func(*apiv1.KafkaTopic) {
	return func(kt *apiv1.KafkaTopic) {
		if kt.Spec.Config == nil {
			kt.Spec.Config = apiv1.Config{}
		}
		kt.Spec.Config[name] = apiextensionsv1.JSON{Raw: []byte(json)}
	}
}

// InCluster labels the resource with another Kafka cluster.
func InCluster(name string) func(*apiv1.KafkaTopic) {
	return func(kt *apiv1.KafkaTopic) { kt.Labels = map[string]string{apiv1.LabelCluster: name} }
}

// Finalized (read: "with finalizer") adds Sluice's finalizer to a new KafkaTopic.
func Finalized(kt *apiv1.KafkaTopic) { kt.Finalizers = []string{apiv1.FinalizerTopic} }

// FinalizedByStrimzi adds the same finalizer, and records in managedFields that Strimzi's topic operator has added it.
func FinalizedByStrimzi(kt *apiv1.KafkaTopic) {
	Finalized(kt)
	kt.ManagedFields = []metav1.ManagedFieldsEntry{{
		Manager: "strimzi-topic-operator", Operation: metav1.ManagedFieldsOperationUpdate, APIVersion: apiv1.GroupVersion.String(), FieldsType: "FieldsV1",
		FieldsV1: metav1.NewFieldsV1(`{"f:metadata":{"f:finalizers":{".":{},"v:\"strimzi.io/topic-operator\"":{}}}}`),
	}}
}

// HasFinalizer reports whether a KafkaTopic has Sluice's finalizer.
func HasFinalizer(kt *apiv1.KafkaTopic) bool {
	return slices.Contains(kt.Finalizers, apiv1.FinalizerTopic)
}

// Kafka returns a Kafka in the namespace "ns" that is annotated for Sluice to manage its topics. It has one listener, whose
// address is in the status.
func Kafka(name string, edits ...func(*apiv1.Kafka)) *apiv1.Kafka {
	k := &apiv1.Kafka{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "ns", Name: name, UID: types.UID("uid-" + name), Annotations: map[string]string{apiv1.AnnotationSluiceTopics: "true"},
		},
		Spec: apiv1.KafkaSpec{Kafka: apiv1.KafkaClusterSpec{
			Listeners: []apiv1.KafkaListener{{Name: "plain", Port: 9092, Type: apiv1.ListenerInternal}},
		}},
		Status: apiv1.KafkaStatus{Listeners: []apiv1.ListenerStatus{{Name: "plain", BootstrapServers: name + "-kafka-bootstrap.ns.svc:9092"}}},
	}
	for _, edit := range edits {
		edit(k)
	}
	return k
}

// Annotated returns an edit that sets an annotation on a Kafka.
func Annotated(name, value string) func(*apiv1.Kafka) {
	return func(k *apiv1.Kafka) { k.Annotations[name] = value }
}
