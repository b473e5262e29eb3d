package v1

// Annotations with which users control the rebalances of a Kafka that Strimzi runs and that has AnnotationSluiceRebalance.
// Sluice only reads these annotations. It reports rebalance proposals and progress in the ConfigMap <kafka>-sluice-rebalance.
const (
	// AnnotationRebalanceRequest asks for a rebalance proposal. "full" balances the whole cluster, "leaders" changes only
	// leaders, and "relieve" or "relieve:70%" moves just enough replicas to bring the fullest disks below a limit. Each new
	// value is a new request. To repeat a request, append "@" and any text, as in "full@2".
	AnnotationRebalanceRequest = "sluice.dev/rebalance-request"
	// AnnotationRebalanceApprove approves a proposal, which starts the rebalance. Its value is the ID of the proposal.
	AnnotationRebalanceApprove = "sluice.dev/rebalance-approve"
	// AnnotationReplicationThrottle is how many bytes each broker may copy in a second, such as "50MB".
	AnnotationReplicationThrottle = "sluice.dev/replication-throttle"
	// AnnotationPauseRebalance set to "true" keeps Sluice from moving replicas. Unlike
	// AnnotationPauseReconciliation, it does not affect Strimzi.
	AnnotationPauseRebalance = "sluice.dev/pause-rebalance"
)
