package brokerpod

import (
	corev1 "k8s.io/api/core/v1"
)

// requireNodeLabel extends a pod's affinity, which may be nil, so that the pod runs only on Kubernetes nodes that have the
// given label. This is the label from which a broker gets its rack, such as topology.kubernetes.io/zone. On a node without
// the label, the Kafka container would never start, because it waits for the operator to supply broker.rack from that label.
//
// The requirement is added to every node selector term, because a node needs to match only one of the terms.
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
