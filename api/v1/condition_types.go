package v1

// Condition is a status condition in Strimzi's format.
type Condition struct {
	// Type of the condition, such as Ready or Warning.
	// +optional
	Type string `json:"type,omitempty"`
	// Status is True, False or Unknown.
	// +optional
	Status string `json:"status,omitempty"`
	// LastTransitionTime is when the status last changed, as
	// yyyy-MM-ddTHH:mm:ssZ in UTC.
	// +optional
	LastTransitionTime string `json:"lastTransitionTime,omitempty"`
	// Reason names the cause, as one word in CamelCase.
	// +optional
	Reason string `json:"reason,omitempty"`
	// Message explains the condition to users.
	// +optional
	Message string `json:"message,omitempty"`
}
