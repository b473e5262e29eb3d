package strimzi

import (
	"context"
	"errors"
	"fmt"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

const (
	// accessCheckInterval is how often the access to a cluster is checked while nothing has to be moved.
	accessCheckInterval = 5 * time.Minute
	// accessGracePeriod is how long Kafka may be unreachable before a warning is recorded, because Strimzi restarts brokers.
	accessGracePeriod = 30 * time.Second
)

// accessResult is the result of the last attempt to connect to, and read from, a cluster that Strimzi runs.
type accessResult struct {
	// err is nil if the attempt has succeeded.
	err          error
	failingSince time.Time
	// checkedAt is when the attempt was made, and settings are the connection settings that it used.
	checkedAt time.Time
	settings  driver.ConnectionSettings
}

// isAccessCheckDue reports whether to check the access although no broker has to be emptied or filled. Users should
// learn what is missing before they scale the cluster. A check is due a little early, because perobject.Run shortens pauses.
func (s *reconciliation) isAccessCheckDue() bool {
	access := s.inMemory.lastAccess
	return access.err != nil || access.settings != driver.ConnectionSettingsOf(s.kafka) ||
		s.env.Clock.Since(access.checkedAt) >= accessCheckInterval-pollInterval || s.Request.State == apiv1.RebalancePendingProposal
}

func (s *reconciliation) recordAccess(err error) {
	access := &s.inMemory.lastAccess
	now := s.env.Clock.Now()
	if access.err == nil {
		access.failingSince = now
	}
	access.err = err
	access.checkedAt = now
	access.settings = driver.ConnectionSettingsOf(s.kafka)
	if err == nil {
		s.inMemory.reportedEvents.Forget(driver.ReasonCannotConnect)
	}
}

// checkAuthorization returns an error if Kafka denies Sluice the permission to read broker configs, which hold the throttles.
// It tries this on one running broker, because listing the brokers needs no permission, and so proves nothing.
func checkAuthorization(ctx context.Context, cluster driver.Kafka, registration observed.Registration) error {
	for _, b := range registration.Brokers {
		if b.Fenced {
			continue
		}
		if _, err := cluster.BrokerConfig(ctx, b.ID); errors.Is(err, kafka.ErrAuthorization) {
			return err
		}
		break
	}
	return nil
}

// describeAccessFailure says why the last attempt has failed, and what to do.
func (s *reconciliation) describeAccessFailure() string {
	err := s.inMemory.lastAccess.err
	return fmt.Sprintf("Sluice cannot move replicas: %s. %s", driver.ShortErrorText(err), s.describeAccessRemedy(err))
}

// explainError returns the text of an error. If Kafka has denied a permission, the text also says how to grant the permission.
func (s *reconciliation) explainError(err error) string {
	if errors.Is(err, kafka.ErrAuthorization) {
		return driver.ShortErrorText(err) + ". " + s.describeAccessRemedy(err)
	}
	return err.Error()
}

func (s *reconciliation) describeAccessRemedy(err error) string {
	const credentials, listener = apiv1.AnnotationTopicsCredentials, apiv1.AnnotationTopicsListener
	isDenied := errors.Is(err, kafka.ErrAuthorization)
	secret := s.kafka.Annotations[credentials]
	switch {
	case errors.As(err, &driver.SettingsError{}):
		return fmt.Sprintf("The annotations %s and %s of the Kafka say how Sluice connects", credentials, listener)
	case secret == "" && isDenied:
		return fmt.Sprintf("Create a KafkaUser with the permissions to move replicas, name its Secret in the annotation %s of the Kafka, and its listener in %s", credentials, listener)
	case secret == "":
		return fmt.Sprintf("Check that the brokers run. If the listener needs authentication, create a KafkaUser and name its Secret in the annotation %s of the Kafka; "+
			"to use another listener, set %s", credentials, listener)
	case isDenied:
		return fmt.Sprintf("Grant the user of the Secret %s (annotation %s) Describe, DescribeConfigs and AlterConfigs on all topics, "+
			"and Describe, DescribeConfigs, AlterConfigs and Alter on the cluster",
			words.Quote(secret), credentials)
	}
	return fmt.Sprintf("Check that the brokers run, and that the Secret %s (annotation %s) has valid credentials for the listener; to use another listener, set %s",
		words.Quote(secret), credentials, listener)
}

// reportNoAccess records a Warning that Sluice cannot access the cluster, and returns when to try again. The Warning is
// repeated only when the connection settings or the advice change, because the text of the error can vary with each attempt.
func (s *reconciliation) reportNoAccess() time.Duration {
	access := s.inMemory.lastAccess
	needsUserAction := errors.Is(access.err, kafka.ErrAuthorization) || errors.Is(access.err, kafka.ErrAuthentication) ||
		errors.Is(access.err, kafka.ErrTLS) || errors.As(access.err, &driver.SettingsError{})
	if !needsUserAction && s.env.Clock.Since(access.failingSince) < accessGracePeriod {
		return driver.WaitPollInterval
	}
	if s.inMemory.reportedEvents.IsNew(driver.ReasonCannotConnect, fmt.Sprint(access.settings, s.describeAccessRemedy(access.err))) {
		s.event(driver.ReasonCannotConnect, s.describeAccessFailure())
	}
	return pollInterval
}
