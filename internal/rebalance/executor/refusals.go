package executor

import (
	"errors"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

const (
	// firstRetry and lastRetry are the delays before something is tried again that Kafka refused.
	firstRetry = 5 * time.Second
	lastRetry  = 5 * time.Minute
	// refusalGracePeriod is how long Kafka has to repeat a refusal before it is final: a tool that replaces ACLs
	// leaves a user without any for a moment.
	refusalGracePeriod = 15 * time.Second
	// denialExpiry is how long a denial counts if Kafka does not repeat it.
	denialExpiry = 2 * time.Minute
	// wholeTopic stands for the partition in a refusal that concerns the config of a topic.
	wholeTopic = -1
)

// refusal is Kafka's last answer to a change that it did not make.
type refusal struct {
	err error
	// since is when it first gave an answer that retrying cannot change; retryAt is when to try again.
	since, retryAt time.Time
	backoff        time.Duration
	isFinal        bool
}

// isPermanent reports whether retrying cannot change an answer.
func isPermanent(err error) bool {
	return errors.Is(err, observed.ErrAuthorization) || errors.Is(err, observed.ErrPolicyViolation) || errors.Is(err, observed.ErrInvalidTopic)
}

// repeated returns the refusal after one more answer. Retries have an increasing delay.
func (r refusal) repeated(at time.Time, err error) refusal {
	if !isPermanent(r.err) {
		r.since = at
	}
	r.err = err
	r.backoff = min(max(firstRetry, 2*r.backoff), lastRetry)
	r.retryAt = at.Add(r.backoff)
	r.isFinal = isPermanent(err) && at.Sub(r.since) >= refusalGracePeriod
	return r
}

// recordRefusal records that Kafka refused to change a partition, or the options of a topic.
func (h *history) recordRefusal(tp observed.TopicPartition, at time.Time, err error) {
	h.refusals[tp] = h.refusals[tp].repeated(at, err)
	if tp.Partition != wholeTopic && errors.Is(err, observed.ErrAuthorization) {
		h.recordDenial(at, err) // replicas are moved with permissions on the cluster
	}
}

// recordDenial records an error of the whole run. One that retrying cannot fix ends the run, once it is final.
func (h *history) recordDenial(at time.Time, err error) {
	if !isPermanent(err) || h.denial.isFinal {
		return
	}
	if at.Sub(h.deniedAt) > denialExpiry {
		h.denial = refusal{}
	}
	h.denial = h.denial.repeated(at, err)
	h.deniedAt = at
}

func topicKey(topic string) observed.TopicPartition {
	return observed.TopicPartition{Topic: topic, Partition: wholeTopic}
}

// waitsAfterRefusal reports whether a step has to wait, or is given up, because of a refusal. While it is tried
// again, the step keeps the reason.
func (d *decision) waitsAfterRefusal(s *step, key observed.TopicPartition) bool {
	r, refused := d.history.refusals[key]
	switch {
	case !refused:
		return false
	case r.isFinal:
		s.wait(Refused, "Kafka refused it: %v", r.err)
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
func (d *decision) isBackingOff(key observed.TopicPartition) bool {
	return d.now.at.Before(d.history.refusals[key].retryAt)
}
