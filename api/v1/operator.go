package v1

// Names by which `sluice status` reads the state of an installation.
const (
	// LeaderLease is the Lease of the leader election, in the namespace of the operator.
	LeaderLease = "sluice-leader"
	// AnnotationReportsHealth is set to "true" by the chart on the Deployment of an operator that keeps the health of
	// clusters up to date. After a rollback to a release without it, the stored reports are out of date.
	AnnotationReportsHealth = "sluice.dev/reports-health"
)

// AnnotationPolicies has the chart value "policies" on the operator's pods, which mount it as a file.
const AnnotationPolicies = "sluice.dev/policies"
