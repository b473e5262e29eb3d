package executor

import (
	"errors"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// This file remembers the changes that Kafka has refused, and decides when to retry them and when to give up. A step is the
// planned change of one partition. Most errors hold up only one partition or topic. A fatal error, such as a missing permission
// on the cluster, fails the whole rebalance.

const (
	// minRetryDelay and maxRetryDelay bound the delay before a change that Kafka refused is tried again.
	minRetryDelay = 5 * time.Second
	maxRetryDelay = 5 * time.Minute
	// refusalGracePeriod is how long a permanent error must persist before the executor gives up. The executor does not give
	// up at once, because a tool that replaces ACLs leaves a user without any permissions for a moment.
	refusalGracePeriod = 15 * time.Second
	// fatalErrorExpiry is how long a fatal error (see recordIfFatal) is remembered if Kafka does not repeat it.
	fatalErrorExpiry = 2 * time.Minute
	// wholeTopic is the partition number under which a refused change of a topic config is stored.
	wholeTopic = -1
)

// refusal is Kafka's last answer to a change that it did not make.
type refusal struct {
	err error
	// permanentSince is when Kafka first returned a permanent error. retryAt is when to try again.
	permanentSince, retryAt time.Time
	backoff                 time.Duration
	// isGracePeriodOver reports that Kafka has returned a permanent error for refusalGracePeriod, so the change is given up.
	isGracePeriodOver bool
}

// isPermanent reports whether an error is one that retrying cannot fix.
func isPermanent(err error) bool {
	return errors.Is(err, observed.ErrAuthorization) ||
		errors.Is(err, observed.ErrPolicyViolation) || errors.Is(err, observed.ErrInvalidTopic)
}

// withError returns the refusal updated with one more error from Kafka. It doubles the delay before the next retry.
func (r refusal) withError(at time.Time, err error) refusal {
	if !isPermanent(r.err) {
		r.permanentSince = at
	}
	r.err = err
	r.backoff = min(max(minRetryDelay, 2*r.backoff), maxRetryDelay)
	r.retryAt = at.Add(r.backoff)
	r.isGracePeriodOver = isPermanent(err) && at.Sub(r.permanentSince) >= refusalGracePeriod
	return r
}

// recordRefusal records that Kafka refused to change a partition, or the config of a topic.
func (h *history) recordRefusal(tp observed.TopicPartition, at time.Time, err error) {
	h.refusals[tp] = h.refusals[tp].withError(at, err)
	if tp.Partition != wholeTopic && errors.Is(err, observed.ErrAuthorization) {
		h.recordIfFatal(at, err) // reassignments need a permission on the cluster, so all partitions are affected
	}
}

// recordIfFatal records the error of a call that all steps need. The error is fatal if it is permanent, such as a missing
// permission, and is ignored otherwise. Once Kafka has repeated a fatal error for refusalGracePeriod, the execution fails.
func (h *history) recordIfFatal(at time.Time, err error) {
	if !isPermanent(err) || h.fatalError.isGracePeriodOver {
		return
	}
	if at.Sub(h.fatalErrorAt) > fatalErrorExpiry {
		h.fatalError = refusal{}
	}
	h.fatalError = h.fatalError.withError(at, err)
	h.fatalErrorAt = at
}

// wholeTopicKey returns the key in history.refusals for a refused change of a topic config.
func wholeTopicKey(topic string) observed.TopicPartition {
	return observed.TopicPartition{Topic: topic, Partition: wholeTopic}
}

// blockStepIfKafkaRefused reports whether a step must not go on because Kafka has refused a change for key, which is its partition
// or its topic. The step fails if the grace period is over, and waits if the retry is not due yet. If the retry is due, the
// result is false, but the step still shows the refusal as its reason.
func (d *decisionState) blockStepIfKafkaRefused(s *step, key observed.TopicPartition) bool {
	r, refused := d.history.refusals[key]
	switch {
	case !refused:
		return false
	case r.isGracePeriodOver:
		s.setReason(Refused, "Kafka refused it: %v", r.err)
		s.phase = failed
		return true
	}
	s.setReason(Refused, "Kafka refused it: %v; trying again", r.err)
	if d.isBackingOff(key) {
		s.phase = waiting
	}
	return s.phase == waiting
}

// isBackingOff reports whether it is too early to ask again for what Kafka refused.
func (d *decisionState) isBackingOff(key observed.TopicPartition) bool {
	return d.observation.at.Before(d.history.refusals[key].retryAt)
}
