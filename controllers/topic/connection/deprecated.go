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
	// ReasonSameKafka means that two configured clusters report the same cluster ID.
	//
	// Deprecated: Use ReasonSameKafkaClusterTwice.
	ReasonSameKafka = ReasonSameKafkaClusterTwice
	// ReasonForeignAddress means that a Kafka advertises an address that does not belong to that Kafka's pods.
	//
	// Deprecated: Use ReasonTopicsAddressForeign.
	ReasonForeignAddress = ReasonTopicsAddressForeign
	// Deprecated: Use ReasonTopicsAwaitKafka.
	ReasonNoListenerStatus = ReasonTopicsAwaitKafka
	// Deprecated: Use ReasonTopicsCredentialsChanged.
	ReasonCredentialsChanged = ReasonTopicsCredentialsChanged
)
