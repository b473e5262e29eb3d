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

// restoreInfo holds what is needed to restore a complete KafkaTopic after reduceToStub has cut it down to a stub, which has only
// a few fields, to save memory.
type restoreInfo struct {
	// raw is the complete object in JSON. It is nil if the document's YAML is so plain that simpleYAMLToJSON can quickly convert
	// it again.
	raw []byte
	// isReduced is true if the manifest's object is only a stub. mayViolateSchema is true if the complete object may violate the
	// CRD's schema.
	isReduced, mayViolateSchema bool
}

// sharedLabels holds one label map per cluster, which all stubs of that cluster share.
type sharedLabels map[string]map[string]string

// reduceToStub replaces a manifest's KafkaTopic with a stub. If shouldReduceTopics is false, the topic is kept whole. The stub
// has only the fields that the checks of other objects read. The complete topic is decoded again from its text when it is needed,
// which saves memory, because the text is much smaller than the decoded maps. Other kinds are kept whole, since only KafkaTopics
// come in thousands.
func (m *manifest) reduceToStub(shouldReduceTopics bool, labels sharedLabels) {
	t, ok := m.object.(*apiv1.KafkaTopic)
	if !ok || !shouldReduceTopics {
		m.restoreInfo.raw = nil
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
	reducedTopic := &apiv1.KafkaTopic{
		ObjectMeta: metav1.ObjectMeta{
			Name: t.Name, Namespace: m.namespace, Labels: labels[cluster], Generation: t.Generation,
			CreationTimestamp: t.CreationTimestamp, DeletionTimestamp: t.DeletionTimestamp,
		},
		Spec:   apiv1.KafkaTopicSpec{TopicName: t.Spec.TopicName},
		Status: apiv1.KafkaTopicStatus{TopicName: t.Status.TopicName},
	}
	if !effective.IsManageableByAnyOperator(t) {
		reducedTopic.Annotations = map[string]string{apiv1.AnnotationManaged: "false"}
	}
	m.object, m.kind = reducedTopic, apiv1.KindKafkaTopic
	m.restoreInfo.isReduced, m.restoreInfo.mayViolateSchema, m.schemaCheck.object = true, m.schemaCheck.object != nil, nil
}

// restoreObject returns the complete object, and decodes it again if only a stub was kept. If the object may violate the schema,
// restoreObject also sets m.schemaCheck.object, which stays in memory until releaseRestoredObject is called.
func (m *manifest) restoreObject() metav1.Object {
	if !m.restoreInfo.isReduced {
		return m.object
	}
	if m.restoreInfo.mayViolateSchema {
		m.schemaCheck.object = &unstructured.Unstructured{}
		_ = utiljson.Unmarshal(m.fullTopicJSON(), &m.schemaCheck.object.Object)
	}
	return m.decodeFullTopic()
}

// decodeFullTopic returns the complete KafkaTopic. It does not modify the manifest, so the checks of other objects can call it.
func (m *manifest) decodeFullTopic() *apiv1.KafkaTopic {
	if !m.restoreInfo.isReduced {
		return m.object.(*apiv1.KafkaTopic)
	}
	t := &apiv1.KafkaTopic{}
	_ = decode.Object(m.fullTopicJSON(), t) // the same JSON was decoded successfully before
	t.Namespace = m.namespace
	if m.old != nil {
		copyStatus(t, m.old)
	}
	return t
}

func (m *manifest) fullTopicJSON() []byte {
	if m.restoreInfo.raw != nil {
		return m.restoreInfo.raw
	}
	return simpleYAMLToJSON(m.doc.text)
}

// releaseRestoredObject frees the memory that restoreObject has allocated for the schema check.
func (m *manifest) releaseRestoredObject() {
	if m.restoreInfo.isReduced {
		m.schemaCheck.object = nil
	}
}
