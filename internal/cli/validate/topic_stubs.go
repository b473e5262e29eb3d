package validate

import (
	"unique"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utiljson "k8s.io/apimachinery/pkg/util/json"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kube/decode"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
)

// stub is how a topic is restored of which only a stub is kept.
type stub struct {
	// raw is the whole object in JSON; nil if the document is simple, and so converted again quickly.
	raw []byte
	// kept reports that the object of the manifest is a stub, and faulty that it differs from the schema.
	kept, faulty bool
}

// sharedLabels has one map of labels for all stubs of a cluster.
type sharedLabels map[string]map[string]string

// keepStub replaces a topic with what the checks of other objects read of it. Of no other kind are there
// thousands, and text needs a fraction of the memory of maps.
func (m *manifest) keepStub(slim bool, labels sharedLabels) {
	t, ok := m.object.(*apiv1.KafkaTopic)
	if !ok || !slim {
		m.stub.raw = nil
		return
	}
	cluster := t.Labels[apiv1.LabelCluster]
	if labels[cluster] == nil {
		labels[cluster] = map[string]string{apiv1.LabelCluster: cluster}
	}
	m.namespace, m.version = unique.Make(m.namespace).Value(), unique.Make(m.version).Value()
	if t.Name == m.name {
		m.name = t.Name // so that it is held once
	}
	small := &apiv1.KafkaTopic{
		ObjectMeta: metav1.ObjectMeta{
			Name: t.Name, Namespace: m.namespace, Labels: labels[cluster], Generation: t.Generation,
			CreationTimestamp: t.CreationTimestamp, DeletionTimestamp: t.DeletionTimestamp,
		},
		Spec:   apiv1.KafkaTopicSpec{TopicName: t.Spec.TopicName},
		Status: apiv1.KafkaTopicStatus{TopicName: t.Status.TopicName},
	}
	if !effective.MayBeManaged(t) {
		small.Annotations = map[string]string{apiv1.AnnotationManaged: "false"}
	}
	m.object, m.kind = small, apiv1.KindKafkaTopic
	m.stub.kept, m.stub.faulty, m.unknown.object = true, m.unknown.object != nil, nil
}

// whole returns the object with all its fields. Until release, the checks of the schema have them too.
func (m *manifest) whole() metav1.Object {
	if !m.stub.kept {
		return m.object
	}
	if m.stub.faulty {
		m.unknown.object = &unstructured.Unstructured{}
		_ = utiljson.Unmarshal(m.stubJSON(), &m.unknown.object.Object)
	}
	return m.wholeTopic()
}

// wholeTopic returns a topic with all its fields. It changes nothing, so the checks of other objects can call it.
func (m *manifest) wholeTopic() *apiv1.KafkaTopic {
	if !m.stub.kept {
		return m.object.(*apiv1.KafkaTopic)
	}
	t := &apiv1.KafkaTopic{}
	_ = decode.Object(m.stubJSON(), t) // as before the stub was made
	t.Namespace = m.namespace
	if m.old != nil {
		keepObserved(t, m.old)
	}
	return t
}

func (m *manifest) stubJSON() []byte {
	if m.stub.raw != nil {
		return m.stub.raw
	}
	return simpleJSON(m.doc.text)
}

// release drops what whole has restored.
func (m *manifest) release() {
	if m.stub.kept {
		m.unknown.object = nil
	}
}
