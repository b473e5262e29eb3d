package kafka

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/kafka/transport"
)

// Errors of this package, for errors.Is. The names of Kafka's codes are those of the
// protocol's error table (org.apache.kafka.common.protocol.Errors).
var (
	// ErrUnknownTopic is UNKNOWN_TOPIC_OR_PARTITION: the topic does not exist.
	ErrUnknownTopic = errors.New("the topic does not exist")
	// ErrUnknownTopicID is UNKNOWN_TOPIC_ID: no topic has this ID; a topic of the same name may exist.
	ErrUnknownTopicID = errors.New("no topic has this ID")
	// ErrTopicExists is TOPIC_ALREADY_EXISTS.
	ErrTopicExists = errors.New("the topic already exists")
	// ErrTopicDeletionDisabled is TOPIC_DELETION_DISABLED: the brokers run
	// with delete.topic.enable=false.
	ErrTopicDeletionDisabled = errors.New("the brokers do not delete topics")
	// ErrAuthorization is TOPIC_AUTHORIZATION_FAILED, GROUP_AUTHORIZATION_FAILED or
	// CLUSTER_AUTHORIZATION_FAILED.
	ErrAuthorization = observed.ErrAuthorization
	// ErrAuthentication means that authentication failed: SASL_AUTHENTICATION_FAILED, UNSUPPORTED_SASL_MECHANISM or
	// ILLEGAL_SASL_STATE, credentials that a mechanism cannot use, or a token endpoint that gives no token.
	ErrAuthentication = transport.ErrAuthentication
	// ErrTLS means that the TLS handshake failed: one side did not accept the other's
	// certificate, or only one side uses TLS.
	ErrTLS = transport.ErrTLS
	// ErrInvalidPartitions is INVALID_PARTITIONS: the requested partition count is below 1, or is not above the topic's
	// current count.
	ErrInvalidPartitions = errors.New("invalid number of partitions")
	// ErrInvalidReplicationFactor is INVALID_REPLICATION_FACTOR: the factor is below 1, or above the number of brokers that
	// accept replicas.
	ErrInvalidReplicationFactor = errors.New("invalid replication factor")
	// ErrInvalidReplicaAssignment is INVALID_REPLICA_ASSIGNMENT: a list of replicas is empty, names a broker twice, or names
	// an unregistered broker. From Kafka 4.3.2 on, adding a cordoned broker is refused too. With ZooKeeper, so is adding a
	// broker that is down.
	ErrInvalidReplicaAssignment = errors.New("invalid list of replicas")
	// ErrInvalidTopic is INVALID_TOPIC_EXCEPTION: the name is invalid, or differs from another topic's name only in '.' and
	// '_', so that the metric names of the two topics would collide.
	ErrInvalidTopic = observed.ErrInvalidTopic
	// ErrInvalidConfig is INVALID_CONFIG: an unknown config or a bad value.
	ErrInvalidConfig = errors.New("invalid configuration")
	// ErrInvalidRequest is INVALID_REQUEST, for instance if a request names a topic
	// twice.
	ErrInvalidRequest = errors.New("invalid request")
	// ErrPolicyViolation is POLICY_VIOLATION: a policy of the cluster (KIP-108, KIP-133) or one of Kafka's own limits forbids
	// the change.
	ErrPolicyViolation = observed.ErrPolicyViolation
	// ErrThrottled is THROTTLING_QUOTA_EXCEEDED (KIP-599); see RetryDelay for how long.
	ErrThrottled = errors.New("throttled by a quota")
	// ErrNotController is NOT_CONTROLLER: the request reached a node that is not the active controller, usually during a
	// controller failover.
	ErrNotController = errors.New("a controller failover is in progress")

	// ErrThrottledReplicasFull means that a topic's list of throttled replicas has no room
	// for more entries.
	ErrThrottledReplicasFull = errors.New("the list of throttled replicas is full")

	// ErrBrokerNotRegistered is BROKER_ID_NOT_REGISTERED: the controllers know of
	// no broker with this ID.
	ErrBrokerNotRegistered = errors.New("the broker is not registered")
	// ErrInvalidUpdateVersion is INVALID_UPDATE_VERSION: a feature level that is not known, that a node of the cluster does
	// not support, or that is below the finalized level.
	ErrInvalidUpdateVersion = errors.New("invalid feature level")
	// ErrFeatureUpdateFailed is FEATURE_UPDATE_FAILED, without further details.
	ErrFeatureUpdateFailed = errors.New("the feature update failed")
	// ErrUnsupportedVersion is UNSUPPORTED_VERSION, or a request that the broker does not offer.
	ErrUnsupportedVersion = observed.ErrUnsupportedVersion

	// ErrTimeout means that a call, or its processing by Kafka (REQUEST_TIMED_OUT), took
	// too long. Whether a write took effect is unknown.
	ErrTimeout = errors.New("timed out")
	// ErrForeignAddress means that the client refused to connect to a host, because Config.Hosts says that the host does not
	// belong to the cluster. The error is a *transport.AddressError.
	ErrForeignAddress = transport.ErrForeignAddress
	// ErrUnreachable means that no broker could be reached.
	ErrUnreachable = transport.ErrUnreachable
	// ErrUnusableResponse means that Kafka's response is incomplete or implausible, so the requested information is unknown.
	ErrUnusableResponse = transport.ErrUnusableResponse
	// ErrClosed means that the client was closed.
	ErrClosed = transport.ErrClosed
)

// codeMeaning classifies one of Kafka's error codes: the sentinel error that the code matches, and whether a retry may
// succeed.
type codeMeaning struct {
	sentinel  error
	retriable bool
}

var codeMeanings = map[int16]codeMeaning{
	kerr.UnknownTopicOrPartition.Code:    {sentinel: ErrUnknownTopic},
	kerr.UnknownTopicID.Code:             {sentinel: ErrUnknownTopicID},
	kerr.TopicAlreadyExists.Code:         {sentinel: ErrTopicExists},
	kerr.TopicDeletionDisabled.Code:      {sentinel: ErrTopicDeletionDisabled},
	kerr.TopicAuthorizationFailed.Code:   {sentinel: ErrAuthorization},
	kerr.GroupAuthorizationFailed.Code:   {sentinel: ErrAuthorization},
	kerr.ClusterAuthorizationFailed.Code: {sentinel: ErrAuthorization},
	kerr.SaslAuthenticationFailed.Code:   {sentinel: ErrAuthentication, retriable: true},
	kerr.UnsupportedSaslMechanism.Code:   {sentinel: ErrAuthentication, retriable: true},
	kerr.IllegalSaslState.Code:           {sentinel: ErrAuthentication, retriable: true},
	kerr.InvalidPartitions.Code:          {sentinel: ErrInvalidPartitions},
	kerr.InvalidReplicationFactor.Code:   {sentinel: ErrInvalidReplicationFactor},
	kerr.InvalidReplicaAssignment.Code:   {sentinel: ErrInvalidReplicaAssignment},
	kerr.InvalidTopicException.Code:      {sentinel: ErrInvalidTopic},
	kerr.InvalidConfig.Code:              {sentinel: ErrInvalidConfig},
	kerr.InvalidRequest.Code:             {sentinel: ErrInvalidRequest},
	kerr.PolicyViolation.Code:            {sentinel: ErrPolicyViolation},
	kerr.BrokerIDNotRegistered.Code:      {sentinel: ErrBrokerNotRegistered},
	kerr.InvalidUpdateVersion.Code:       {sentinel: ErrInvalidUpdateVersion},
	kerr.FeatureUpdateFailed.Code:        {sentinel: ErrFeatureUpdateFailed},
	kerr.UnsupportedVersion.Code:         {sentinel: ErrUnsupportedVersion},
	kerr.ThrottlingQuotaExceeded.Code:    {sentinel: ErrThrottled, retriable: true},
	kerr.NotController.Code:              {sentinel: ErrNotController, retriable: true},
	kerr.RequestTimedOut.Code:            {sentinel: ErrTimeout, retriable: true},
}

// Error is an error in an answer from Kafka.
type Error struct {
	// Code is the error code in Kafka's protocol, and Name is its name there, such as UNKNOWN_TOPIC_ID.
	Code int16
	Name string
	// Message is Kafka's message, or else the protocol's description of the code. A final period is removed, because the
	// message becomes part of longer sentences.
	Message string
	// Wait is how long Kafka asks the client to wait; zero if it does not.
	Wait time.Duration
}

// Error gives the name, the code and the message.
func (e *Error) Error() string {
	return fmt.Sprintf("%s (%d): %s", e.Name, e.Code, e.Message)
}

// Is reports whether the target is the sentinel of this code.
func (e *Error) Is(target error) bool {
	meaning, known := codeMeanings[e.Code]
	return known && meaning.sentinel == target
}

// isRetriable reports whether a retry may succeed. For a code that is not in codeMeanings, Kafka's own classification
// applies.
func (e *Error) isRetriable() bool {
	if meaning, known := codeMeanings[e.Code]; known {
		return meaning.retriable
	}
	return kerr.IsRetriable(kerr.ErrorForCode(e.Code))
}

// IsRetriable reports whether the same request may succeed later. Then the cause is Kafka, the
// network, or the client's own credentials and certificates, and not the topic.
func IsRetriable(err error) bool {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.isRetriable()
	}
	for _, retriable := range []error{
		ErrTimeout, ErrUnreachable, ErrAuthentication, ErrTLS, ErrNotController, ErrUnusableResponse, ErrClosed, context.Canceled, context.DeadlineExceeded,
	} {
		if errors.Is(err, retriable) {
			return true
		}
	}
	return false
}

// IsConnectionFailure reports whether no connection could be made: ErrUnreachable, ErrAuthentication
// or ErrTLS.
func IsConnectionFailure(err error) bool { return transport.IsConnectionFailure(err) }

// IsRefusal reports whether a connection failed over credentials or a certificate: ErrAuthentication or ErrTLS.
func IsRefusal(err error) bool { return errors.Is(err, ErrAuthentication) || errors.Is(err, ErrTLS) }

// RetryDelay returns how long Kafka asks the client to wait after this error; zero if it does
// not.
func RetryDelay(err error) time.Duration {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Wait
	}
	return 0
}

// status is the error code and message that Kafka returned for a request, or for one item in it, such as a topic. Code 0
// means success.
type status struct {
	code           int16
	message        *string
	throttleMillis int32
}

// itemError returns the error for one item of a batch, or nil if Kafka reported none.
func (o operation) itemError(topic string, s status) error {
	if s.code == 0 { // do not format the names of thousands of topics
		return nil
	}
	return o.errorOf(o.describeItem(topic), s)
}

// errorOf converts Kafka's error code to an error that names the operation and its subject. It returns nil for code 0.
func (o operation) errorOf(subject string, s status) error {
	if s.code == 0 {
		return nil
	}
	err := kafkaError(s)
	if errors.Is(err, ErrAuthorization) {
		return fmt.Errorf("%s %s: %w (the principal needs %s)", o.verb, subject, err, o.requiredACL)
	}
	return fmt.Errorf("%s %s: %w", o.verb, subject, err)
}

// kafkaError converts a status with a nonzero code to an *Error.
func kafkaError(s status) *Error {
	e := &Error{Code: s.code}
	// ErrorForCode returns UNKNOWN_SERVER_ERROR for codes of newer versions of Kafka; the
	// number is kept.
	if known, ok := errors.AsType[*kerr.Error](kerr.ErrorForCode(s.code)); ok {
		e.Name, e.Message = known.Message, known.Description
	}
	if s.message != nil && *s.message != "" {
		e.Message = *s.message
	}
	e.Message = strings.TrimSuffix(e.Message, ".")
	if errors.Is(e, ErrThrottled) {
		e.Wait = time.Duration(s.throttleMillis) * time.Millisecond
	}
	return e
}
