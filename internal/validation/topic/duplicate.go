package topic

import (
	"cmp"
	"fmt"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

var duplicate = rule.Rule[input]{
	Name:           "topic-duplicate",
	Summary:        "Another KafkaTopic already manages the topic.",
	AlwaysEnforced: "the resource would take over another tenant's topic",
	Check:          checkDuplicate,
}

// checkDuplicate lets a second claimant be neither created nor become managed:
// two resources for one topic would undo each other's changes. One that is not
// managed is how a topic is handed over.
func checkDuplicate(in input) []rule.Finding {
	if !effective.MayBeManaged(in.topic) {
		return nil
	}
	name := in.topic.ClaimedName()
	other := firstClaimant(in, in.related.Topics, func(claim string) bool { return claim == name })
	if other == nil {
		return nil
	}
	return []rule.Finding{{
		Severity: rule.Refuse, Path: in.namePath(), Value: name,
		Message: fmt.Sprintf("KafkaTopic %s manages this topic already: choose another name, or annotate one of the two resources "+
			"%s: \"false\" before you delete it, so that the topic is kept", qualifiedName(other), apiv1.AnnotationManaged),
	}}
}

// HasDuplicate reports whether another resource names the topic of t.
func HasDuplicate(t *apiv1.KafkaTopic, topics []apiv1.KafkaTopic) bool {
	return len(duplicatesOf(t, topics)) > 0
}

// duplicatesOf returns the other resources that name the topic of t, whether they are managed or not.
func duplicatesOf(t *apiv1.KafkaTopic, topics []apiv1.KafkaTopic) (others []*apiv1.KafkaTopic) {
	for i := range topics {
		o := &topics[i]
		if (o.Namespace != t.Namespace || o.Name != t.Name) && o.Labels[apiv1.LabelCluster] == t.Labels[apiv1.LabelCluster] && o.ClaimedName() == t.ClaimedName() {
			others = append(others, o)
		}
	}
	slices.SortFunc(others, olderTopic)
	return others
}

// firstClaimant returns the oldest managed topic of others, except the validated
// one, whose claimed name matches.
func firstClaimant(in input, others []apiv1.KafkaTopic, matches func(claim string) bool) *apiv1.KafkaTopic {
	var first *apiv1.KafkaTopic
	for i := range others {
		o := &others[i]
		switch {
		case o.Namespace == in.topic.Namespace && o.Name == in.topic.Name,
			// The old object may have belonged to another Kafka than the related objects do.
			o.Labels[apiv1.LabelCluster] != in.topic.Labels[apiv1.LabelCluster],
			o.DeletionTimestamp != nil, !effective.MayBeManaged(o), !matches(o.ClaimedName()):
			continue
		}
		if first == nil || olderTopic(o, first) < 0 {
			first = o
		}
	}
	return first
}

func olderTopic(a, b *apiv1.KafkaTopic) int {
	return cmp.Or(
		a.CreationTimestamp.Compare(b.CreationTimestamp.Time),
		cmp.Compare(a.Namespace, b.Namespace),
		cmp.Compare(a.Name, b.Name),
	)
}

// qualifiedName leaves out a namespace that is unknown, as that of an object in a file.
func qualifiedName(t *apiv1.KafkaTopic) string {
	if t.Namespace == "" {
		return t.Name
	}
	return t.Namespace + "/" + t.Name
}
