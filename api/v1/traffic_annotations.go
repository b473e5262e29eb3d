package v1

// Annotations about traffic and leaders.
const (
	// AnnotationTraffic set to "true" on a Kafka has its traffic measured, exported, and balanced by its plans.
	// On a KafkaRebalance, "true" or "false" says whether that one balances traffic, whatever its Kafka says.
	AnnotationTraffic = "sluice.dev/traffic"
	// AnnotationKeepBalanced set to "true" on a Kafka has leaders changed when traffic stays uneven. It implies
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
