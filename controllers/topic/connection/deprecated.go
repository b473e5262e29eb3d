package connection

// These are the names that the reasons had in earlier releases.
const (
	// Deprecated: Use ReasonTopicsListenerMissing.
	ReasonNoListener = ReasonTopicsListenerMissing
	// Deprecated: Use ReasonTopicsCredentialsMissing.
	ReasonNoSecret = ReasonTopicsCredentialsMissing
	// Deprecated: Use ReasonTopicsCredentialsForbidden.
	ReasonSecretForbidden = ReasonTopicsCredentialsForbidden
	// Deprecated: Use ReasonTopicsCredentialsInvalid.
	ReasonBadCredentials = ReasonTopicsCredentialsInvalid
	// Deprecated: Use ReasonTopicsSettingsInvalid.
	ReasonBadSettings = ReasonTopicsSettingsInvalid
	// Deprecated: Use ReasonSameKafkaClusterTwice.
	ReasonSameKafka = ReasonSameKafkaClusterTwice
	// Deprecated: Use ReasonTopicsAddressForeign.
	ReasonForeignAddress = ReasonTopicsAddressForeign
	// Deprecated: Use ReasonTopicsAwaitKafka.
	ReasonNoListenerStatus = ReasonTopicsAwaitKafka
	// Deprecated: Use ReasonTopicsCredentialsChanged.
	ReasonCredentialsChanged = ReasonTopicsCredentialsChanged
)
