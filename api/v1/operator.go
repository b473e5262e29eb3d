package v1

// Names that `sluice status` uses to read the state of a Sluice installation.
const (
	// LeaderLease is the Lease of the leader election, in the namespace of the operator.
	LeaderLease = "sluice-leader"
	// AnnotationReportsHealth on the operator's Deployment says that the operator regularly stores health reports for its Kafka
	// clusters. The Helm chart sets it to "true". If the annotation is missing, as after a rollback to an older release, any
	// stored reports are out of date.
	AnnotationReportsHealth = "sluice.dev/reports-health"
)

// AnnotationPolicies on the operator's pods holds the Helm value "policies": an administrator's own rules for KafkaTopics. A
// downward API volume provides the annotation's value to the operator as a file.
const AnnotationPolicies = "sluice.dev/policies"
