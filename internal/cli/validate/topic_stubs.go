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

// stub holds what is needed to restore a complete KafkaTopic after keepStub has reduced it to a few fields to save memory.
type stub struct {
	// raw is the complete object in JSON. It is nil if the document's YAML is so plain that simpleJSON can quickly convert it
	// again.
	raw []byte
	// kept is true if the manifest's object is only a stub. faulty is true if the complete object may violate the CRD's schema.
	kept, faulty bool
}

// sharedLabels holds one label map per cluster, which all stubs of that cluster share.
type sharedLabels map[string]map[string]string

// keepStub replaces a manifest's KafkaTopic with a stub, if stubTopics is true. The stub has only the fields that the checks of
// other objects read. The complete topic is decoded again from its text when it is needed, which saves memory, because the text
// is much smaller than the decoded maps. Other kinds are kept whole, since only KafkaTopics come in thousands.
func (m *manifest) keepStub(stubTopics bool, labels sharedLabels) {
	t, ok := m.object.(*apiv1.KafkaTopic)
	if !ok || !stubTopics {
		m.stub.raw = nil
		return
	}
	cluster := t.Labels[apiv1.LabelCluster]
	if labels[cluster] == nil {
		labels[cluster] = map[string]string{apiv1.LabelCluster: cluster}
	}
	m.namespace, m.version = unique.Make(m.namespace).Value(), unique.Make(m.version).Value()
	if t.Name == m.name {
		m.name = t.Name // share the string instead of keeping two copies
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

// whole returns the complete object, and decodes it again if only a stub was kept. If the object may violate the schema, whole
// also restores m.unknown.object, which the schema checks need. That stays in memory until release is called.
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

// wholeTopic returns the complete KafkaTopic. It does not modify the manifest, so the checks of other objects can call it.
func (m *manifest) wholeTopic() *apiv1.KafkaTopic {
	if !m.stub.kept {
		return m.object.(*apiv1.KafkaTopic)
	}
	t := &apiv1.KafkaTopic{}
	_ = decode.Object(m.stubJSON(), t) // the same JSON was decoded successfully before
	t.Namespace = m.namespace
	if m.old != nil {
		copyStatus(t, m.old)
	}
	return t
}

func (m *manifest) stubJSON() []byte {
	if m.stub.raw != nil {
		return m.stub.raw
	}
	return simpleJSON(m.doc.text)
}

// release frees the content that the method whole has restored.
func (m *manifest) release() {
	if m.stub.kept {
		m.unknown.object = nil
	}
}
