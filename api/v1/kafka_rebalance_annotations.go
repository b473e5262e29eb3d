package v1

// Annotations with which users control the rebalances of a Kafka that has AnnotationSluiceRebalance. Sluice never writes them.
// It reports proposals and progress in the ConfigMap <kafka>-sluice-rebalance.
const (
	// AnnotationRebalanceRequest asks for a proposal: "full", "leaders", "relieve", or "relieve:70%". Any text
	// may follow after an "@", and each new value is a new request.
	AnnotationRebalanceRequest = "sluice.dev/rebalance-request"
	// AnnotationRebalanceApprove is the ID of the proposal that may start.
	AnnotationRebalanceApprove = "sluice.dev/rebalance-approve"
	// AnnotationReplicationThrottle is how many bytes each broker may copy in a second, such as "50MB".
	AnnotationReplicationThrottle = "sluice.dev/replication-throttle"
	// AnnotationPauseRebalance set to "true" keeps Sluice from moving replicas. Unlike
	// AnnotationPauseReconciliation, it does not affect Strimzi.
	AnnotationPauseRebalance = "sluice.dev/pause-rebalance"
)
