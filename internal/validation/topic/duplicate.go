package topic

import (
	"cmp"
	"fmt"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var duplicateTopic = rule.Rule[input]{
	Name:                  "topic-duplicate",
	Summary:               "Another KafkaTopic already manages the topic.",
	AlwaysEnforcedBecause: "the resource would take over another tenant's topic",
	Check:                 checkDuplicate,
}

// checkDuplicate refuses a second managed KafkaTopic for the same topic, because the two would undo each other's changes. An
// unmanaged duplicate is allowed, because that is how a topic is handed over to another resource. A user who wants
// to replace one KafkaTopic with another must make the obsolete one unmanaged before deleting it, or the topic is deleted too.
//
// ClaimedName is the name of the topic that a KafkaTopic already manages (status.topicName), or else the name that its spec
// asks for.
func checkDuplicate(in input) []rule.Finding {
	if !effective.IsManageableByAnyOperator(in.topic) {
		return nil
	}
	name := in.topic.ClaimedName()
	other := oldestManagingResource(in, in.related.Topics, func(topicName string) bool { return topicName == name })
	if other == nil {
		return nil
	}
	return []rule.Finding{{
		Severity: rule.Refuse, Path: in.namePath(), Value: name,
		Message: fmt.Sprintf("KafkaTopic %s manages this topic already: choose another name, or annotate one of the two resources "+
			"%s: \"false\" before you delete it, so that the topic is kept", qualifiedName(other), apiv1.AnnotationManaged),
	}}
}

// HasDuplicate reports whether topics has another KafkaTopic for the same Kafka topic as t.
func HasDuplicate(t *apiv1.KafkaTopic, topics []apiv1.KafkaTopic) bool {
	return len(duplicatesOf(t, topics)) > 0
}

// duplicatesOf returns the other KafkaTopics for the same Kafka topic as t, oldest first, whether they are managed or not.
func duplicatesOf(t *apiv1.KafkaTopic, topics []apiv1.KafkaTopic) (others []*apiv1.KafkaTopic) {
	for i := range topics {
		o := &topics[i]
		if (o.Namespace != t.Namespace || o.Name != t.Name) && o.Labels[apiv1.LabelCluster] == t.Labels[apiv1.LabelCluster] && o.ClaimedName() == t.ClaimedName() {
			others = append(others, o)
		}
	}
	slices.SortFunc(others, compareOldestFirst)
	return others
}

// oldestManagingResource returns the oldest managed KafkaTopic in others whose topic name satisfies matches, or nil. It skips
// the KafkaTopic that is being validated.
func oldestManagingResource(in input, others []apiv1.KafkaTopic, matches func(topicName string) bool) *apiv1.KafkaTopic {
	var oldest *apiv1.KafkaTopic
	for i := range others {
		o := &others[i]
		switch {
		case o.Namespace == in.topic.Namespace && o.Name == in.topic.Name,
			// Skip the topics of other clusters. They occur when an update changes the cluster label: the old version of the
			// resource is validated too, while others has the topics of the new cluster.
			o.Labels[apiv1.LabelCluster] != in.topic.Labels[apiv1.LabelCluster],
			o.DeletionTimestamp != nil, !effective.IsManageableByAnyOperator(o), !matches(o.ClaimedName()):
			continue
		}
		if oldest == nil || compareOldestFirst(o, oldest) < 0 {
			oldest = o
		}
	}
	return oldest
}

func compareOldestFirst(a, b *apiv1.KafkaTopic) int {
	return cmp.Or(
		a.CreationTimestamp.Compare(b.CreationTimestamp.Time),
		cmp.Compare(a.Namespace, b.Namespace),
		cmp.Compare(a.Name, b.Name),
	)
}

// qualifiedName returns namespace/name, or only the name if the namespace is unknown, as in a manifest that omits it.
func qualifiedName(t *apiv1.KafkaTopic) string {
	if t.Namespace == "" {
		return t.Name
	}
	return t.Namespace + "/" + t.Name
}
