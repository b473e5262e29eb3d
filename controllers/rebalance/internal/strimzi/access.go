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
	// accessInterval is how often the access to a cluster is checked while nothing has to be moved.
	accessInterval = 5 * time.Minute
	// accessGracePeriod is how long Kafka may be unreachable before a warning is recorded, because Strimzi restarts brokers.
	accessGracePeriod = 30 * time.Second
)

// access is the result of the last attempt to connect to, and read from, a cluster that Strimzi runs.
type access struct {
	// err is nil if the attempt has succeeded.
	err          error
	failingSince time.Time
	// checkedAt and settings say when and how the attempt was made.
	checkedAt time.Time
	settings  driver.ConnectionSettings
}

// accessCheckIsDue reports whether to check the access although no broker has to be emptied or filled. Users should
// learn what is missing before they scale the cluster.
func (s *reconciliation) accessCheckIsDue() bool {
	a := s.attempts.access
	return a.err != nil || a.settings != driver.ConnectionSettingsOf(s.kafka) || s.env.Clock.Since(a.checkedAt) >= accessInterval || s.Request.State == apiv1.RebalancePendingProposal
}

func (s *reconciliation) recordAccess(err error) {
	a := &s.attempts.access
	now := s.env.Clock.Now()
	if a.err == nil {
		a.failingSince = now
	}
	a.err = err
	a.checkedAt = now
	a.settings = driver.ConnectionSettingsOf(s.kafka)
	if err == nil {
		s.attempts.reported.End(driver.ReasonCannotConnect)
	}
}

// checkAuthorization returns the error with which Kafka denies reading throttles, if it does. It reads the config of one
// running broker, because listing the brokers needs no permission, and so proves nothing.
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

// noAccessMessage says why the last attempt has failed, and what to do.
func (s *reconciliation) noAccessMessage() string {
	err := s.attempts.access.err
	return fmt.Sprintf("Sluice cannot move replicas: %s. %s", driver.Cause(err), s.remedy(err))
}

// explain returns the text of an error. If Kafka has denied a permission, it adds how to grant it.
func (s *reconciliation) explain(err error) string {
	if errors.Is(err, kafka.ErrAuthorization) {
		return driver.Cause(err) + ". " + s.remedy(err)
	}
	return err.Error()
}

func (s *reconciliation) remedy(err error) string {
	const credentials, listener = apiv1.AnnotationTopicsCredentials, apiv1.AnnotationTopicsListener
	denied := errors.Is(err, kafka.ErrAuthorization)
	secret := s.kafka.Annotations[credentials]
	switch {
	case errors.As(err, &driver.SettingsError{}):
		return fmt.Sprintf("The annotations %s and %s of the Kafka say how Sluice connects", credentials, listener)
	case secret == "" && denied:
		return fmt.Sprintf("Create a KafkaUser with the permissions to move replicas, name its Secret in the annotation %s of the Kafka, and its listener in %s", credentials, listener)
	case secret == "":
		return fmt.Sprintf("Check that the brokers run. If the listener needs authentication, create a KafkaUser and name its Secret in the annotation %s of the Kafka; "+
			"%s names another listener", credentials, listener)
	case denied:
		return fmt.Sprintf("Grant the user of the Secret %s (annotation %s) Describe, DescribeConfigs and AlterConfigs on all topics, and these and Alter on the cluster",
			words.Quote(secret), credentials)
	}
	return fmt.Sprintf("Check that the brokers run, and that the Secret %s (annotation %s) has valid credentials for the listener; %s names another listener",
		words.Quote(secret), credentials, listener)
}

// reportNoAccess records a Warning that Sluice cannot access the cluster, and returns when to try again. The Warning is
// repeated only when the connection settings or the advice change, because the text of the error can vary with each attempt.
func (s *reconciliation) reportNoAccess() time.Duration {
	a := s.attempts.access
	refused := errors.Is(a.err, kafka.ErrAuthorization) || errors.Is(a.err, kafka.ErrAuthentication) || errors.Is(a.err, kafka.ErrTLS) ||
		errors.As(a.err, &driver.SettingsError{})
	if !refused && s.env.Clock.Since(a.failingSince) < accessGracePeriod {
		return driver.BusyRetry
	}
	if s.attempts.reported.IsNew(driver.ReasonCannotConnect, fmt.Sprint(a.settings, s.remedy(a.err))) {
		s.event(driver.ReasonCannotConnect, s.noAccessMessage())
	}
	return interval
}
