package v1

// Annotations about traffic and leaders.
const (
	// AnnotationTraffic set to "true" on a Kafka makes Sluice measure the cluster's traffic, export it, and balance it in
	// plans. On a KafkaRebalance, "true" or "false" overrides the Kafka's setting for that rebalance.
	AnnotationTraffic = "sluice.dev/traffic"
	// AnnotationKeepBalanced set to "true" on a Kafka makes Sluice change leaders when traffic stays uneven. It implies
	// AnnotationTraffic.
	AnnotationKeepBalanced = "sluice.dev/keep-balanced"
	// AnnotationDemote on a Kafka lists brokers that hand over all leadership and keep their replicas.
	AnnotationDemote = "sluice.dev/demote"
	// AnnotationLeadersOnly set to "true" on a KafkaRebalance of mode full changes leaders and copies nothing.
	AnnotationLeadersOnly = "sluice.dev/leaders-only"
)

// KeepsBalanced reports whether the Kafka asks for its leaders to be kept balanced; false for nil.
func (k *Kafka) KeepsBalanced() bool {
	return k != nil && k.Annotations[AnnotationKeepBalanced] == "true"
}

// MeasuresTraffic reports whether the Kafka asks for its traffic to be measured; false for nil.
func (k *Kafka) MeasuresTraffic() bool {
	return k.KeepsBalanced() || k != nil && k.Annotations[AnnotationTraffic] == "true"
}
