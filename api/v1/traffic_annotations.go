package v1

// Annotations that control how Sluice balances client traffic and partition leaders across brokers.
const (
	// AnnotationTraffic set to "true" on a Kafka makes Sluice measure the cluster's traffic, export it as metrics, and take it
	// into account in rebalance plans. On a KafkaRebalance, "true" or "false" overrides the Kafka's setting for that rebalance.
	AnnotationTraffic = "sluice.dev/traffic"
	// AnnotationKeepBalanced set to "true" on a Kafka makes Sluice change partition leaders when traffic stays skewed across
	// brokers. It implies AnnotationTraffic.
	AnnotationKeepBalanced = "sluice.dev/keep-balanced"
	// AnnotationDemote on a Kafka lists the IDs of brokers that should lead no partition. The brokers keep their replicas.
	AnnotationDemote = "sluice.dev/demote"
	// AnnotationLeadersOnly set to "true" on a KafkaRebalance of mode full makes the rebalance change only leaders, without
	// copying data.
	AnnotationLeadersOnly = "sluice.dev/leaders-only"
)

// KeepsBalanced reports whether AnnotationKeepBalanced is "true". It returns false for a nil Kafka.
func (k *Kafka) KeepsBalanced() bool {
	return k != nil && k.Annotations[AnnotationKeepBalanced] == "true"
}

// MeasuresTraffic reports whether an annotation asks Sluice to measure the cluster's traffic. It returns false for a nil Kafka.
func (k *Kafka) MeasuresTraffic() bool {
	return k.KeepsBalanced() || k != nil && k.Annotations[AnnotationTraffic] == "true"
}
