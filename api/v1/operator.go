package v1

// Names by which `sluice status` reads the state of an installation.
const (
	// LeaderLease is the Lease of the leader election, in the namespace of the operator.
	LeaderLease = "sluice-leader"
	// AnnotationReportsHealth is set to "true" by the chart on the Deployment of an operator that regularly stores reports on
	// the health of its clusters. If the annotation is missing, as after a rollback to an older release, any stored reports
	// are out of date.
	AnnotationReportsHealth = "sluice.dev/reports-health"
)

// AnnotationPolicies on the operator's pods holds the Helm value "policies". The pods mount the annotation as a file.
const AnnotationPolicies = "sluice.dev/policies"
