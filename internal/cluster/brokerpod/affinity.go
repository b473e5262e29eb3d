package brokerpod

import (
	corev1 "k8s.io/api/core/v1"
)

// requireNodeLabel adds to an affinity, which may be nil, the requirement that the Kubernetes node has the given rack label.
// On a node without the label, the Kafka container would never start, because it waits until the operator has copied the
// label's value as its broker.rack. The requirement is added to every term, because a node needs to match only one term.
func requireNodeLabel(label string, a *corev1.Affinity) *corev1.Affinity {
	if label == "" {
		return a
	}
	if a == nil {
		a = &corev1.Affinity{}
	}
	if a.NodeAffinity == nil {
		a.NodeAffinity = &corev1.NodeAffinity{}
	}
	required := a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution
	if required == nil {
		required = &corev1.NodeSelector{}
		a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution = required
	}
	if len(required.NodeSelectorTerms) == 0 {
		required.NodeSelectorTerms = []corev1.NodeSelectorTerm{{}}
	}
	for i := range required.NodeSelectorTerms {
		term := &required.NodeSelectorTerms[i]
		term.MatchExpressions = append(term.MatchExpressions, corev1.NodeSelectorRequirement{
			Key: label, Operator: corev1.NodeSelectorOpExists,
		})
	}
	return a
}
