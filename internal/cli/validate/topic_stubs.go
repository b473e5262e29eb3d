package validate

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utiljson "k8s.io/apimachinery/pkg/util/json"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// sharedLabels has one map of labels for all stubs of a cluster.
type sharedLabels map[string]map[string]string

// keepStub replaces a topic with what the checks of other objects read of it. Of no other kind are there
// thousands, and JSON needs a fraction of the memory of maps.
func (m *manifest) keepStub(slim bool, labels sharedLabels) {
	t, ok := m.object.(*apiv1.KafkaTopic)
	if !ok || !slim {
		m.raw = nil
		return
	}
	cluster := t.Labels[apiv1.LabelCluster]
	if labels[cluster] == nil {
		labels[cluster] = map[string]string{apiv1.LabelCluster: cluster}
	}
	stub := &apiv1.KafkaTopic{
		ObjectMeta: metav1.ObjectMeta{
			Name: t.Name, Namespace: t.Namespace, Labels: labels[cluster], Generation: t.Generation,
			CreationTimestamp: t.CreationTimestamp, DeletionTimestamp: t.DeletionTimestamp,
		},
		Spec:   apiv1.KafkaTopicSpec{TopicName: t.Spec.TopicName},
		Status: apiv1.KafkaTopicStatus{TopicName: t.Status.TopicName},
	}
	if !t.Managed() {
		stub.Annotations = map[string]string{apiv1.AnnotationManaged: "false"}
	}
	m.object, m.kind = stub, apiv1.KindKafkaTopic
}

// whole returns the object with all its fields.
func (m *manifest) whole() metav1.Object {
	if m.raw == nil {
		return m.object
	}
	t := &apiv1.KafkaTopic{}
	_ = utiljson.Unmarshal(m.raw, t) // as before the stub was made
	t.Namespace = m.namespace
	if m.old != nil {
		keepObserved(t, m.old)
	}
	return t
}
