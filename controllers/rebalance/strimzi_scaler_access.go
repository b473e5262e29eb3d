package rebalance

import (
	"context"
	"errors"
	"fmt"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

const (
	// accessInterval is how often the access to a cluster is checked while nothing has to be moved.
	accessInterval = 5 * time.Minute
	// accessPatience is how long Kafka may not answer without a warning: Strimzi restarts brokers.
	accessPatience = 30 * time.Second
	// maxCause leaves room for the remedy in an Event.
	maxCause = 750
)

// access is the result of the last attempt to ask a cluster that Strimzi runs.
type access struct {
	// err is nil if it has succeeded. All attempts have failed since a time.
	err   error
	since time.Time
	// at is when it was made, and settings are those that it was made with.
	at       time.Time
	settings accessSettings
}

// accessSettings change with everything in a Kafka that the connection depends on.
type accessSettings struct {
	generation            int64
	listener, credentials string
}

func accessSettingsOf(k *apiv1.Kafka) accessSettings {
	return accessSettings{k.Generation, k.Annotations[apiv1.AnnotationTopicsListener], k.Annotations[apiv1.AnnotationTopicsCredentials]}
}

// accessIsDue reports whether to check the access although no broker has to be emptied or filled. Users should
// learn what is missing before they scale the cluster.
func (s *scaling) accessIsDue() bool {
	a := s.attempts.access
	return a.err != nil || a.settings != accessSettingsOf(s.kafka) || s.opts.Clock.Since(a.at) >= accessInterval || s.request.State == apiv1.RebalancePendingProposal
}

func (s *scaling) noteAccess(err error) {
	a, now := &s.attempts.access, s.opts.Clock.Now()
	if a.err == nil {
		a.since = now
	}
	a.err, a.at, a.settings = err, now, accessSettingsOf(s.kafka)
	if err == nil {
		s.attempts.reported.End(reasonCannotConnect)
	}
}

// denial returns the error with which Kafka denies reading throttles, if it does. Listing the brokers needs no
// permission, so it also succeeds for a user without any.
func denial(ctx context.Context, cluster Kafka, registration observed.Registration) error {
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

// noAccess says why the last attempt has failed, and what to do.
func (s *scaling) noAccess() string {
	err := s.attempts.access.err
	return fmt.Sprintf("Sluice cannot move replicas: %s. %s", words.CutBytes(err.Error(), maxCause), s.remedy(err))
}

// explain adds the remedy to an error that is about a permission.
func (s *scaling) explain(err error) string {
	if errors.Is(err, kafka.ErrAuthorization) {
		return words.CutBytes(err.Error(), maxCause) + ". " + s.remedy(err)
	}
	return err.Error()
}

func (s *scaling) remedy(err error) string {
	const credentials, listener = apiv1.AnnotationTopicsCredentials, apiv1.AnnotationTopicsListener
	denied, secret := errors.Is(err, kafka.ErrAuthorization), s.kafka.Annotations[credentials]
	switch {
	case errors.As(err, &SettingsError{}):
		return fmt.Sprintf("The annotations %s and %s of the Kafka say how Sluice connects", credentials, listener)
	case secret == "" && denied:
		return fmt.Sprintf("Create a KafkaUser with the permissions to move replicas, name its Secret in the annotation %s of the Kafka, and its listener in %s", credentials, listener)
	case secret == "":
		return fmt.Sprintf("Check that the brokers run. If the listener needs a login, create a KafkaUser and name its Secret in the annotation %s of the Kafka; "+
			"%s names another listener", credentials, listener)
	case denied:
		return fmt.Sprintf("Grant the user of the Secret %s (annotation %s) Describe, DescribeConfigs and AlterConfigs on all topics, and these and Alter on the cluster",
			words.Quote(secret), credentials)
	}
	return fmt.Sprintf("Check that the brokers run, and that the Secret %s (annotation %s) has a valid login for the listener; %s names another listener",
		words.Quote(secret), credentials, listener)
}

// reportNoAccess warns once for each remedy, as the texts of errors vary. It returns when to try again.
func (s *scaling) reportNoAccess() time.Duration {
	a := s.attempts.access
	refused := errors.Is(a.err, kafka.ErrAuthorization) || errors.Is(a.err, kafka.ErrAuthentication) || errors.Is(a.err, kafka.ErrTLS) ||
		errors.As(a.err, &SettingsError{})
	if !refused && s.opts.Clock.Since(a.since) < accessPatience {
		return busyRetry
	}
	if s.attempts.reported.IsNew(reasonCannotConnect, fmt.Sprint(a.settings, s.remedy(a.err))) {
		s.event(reasonCannotConnect, s.noAccess())
	}
	return scalingInterval
}
