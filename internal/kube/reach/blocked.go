package reach

// BlockedError describes a problem that prevents Sluice from connecting to a cluster until it is fixed.
type BlockedError struct {
	// Reason is the reason of the Event that reports the problem.
	Reason string
	// Message says what is wrong and how to fix it.
	Message string
	// Temporary reports that the problem is expected to resolve itself.
	Temporary bool
}

// Error implements error.
func (b *BlockedError) Error() string { return b.Message }

// Reasons of a BlockedError. The topic controller records them as Events, and explains them in its package connection.
const (
	ReasonListenerMissing      = "TopicsListenerMissing"
	ReasonCredentialsMissing   = "TopicsCredentialsMissing"
	ReasonCredentialsForbidden = "TopicsCredentialsForbidden"
	ReasonCredentialsInvalid   = "TopicsCredentialsInvalid"
	ReasonAwaitKafka           = "TopicsAwaitKafka"
)
