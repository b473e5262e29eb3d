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
	// insists is how long Kafka has to repeat a refusal before it is final: a tool that replaces ACLs
	// leaves a user without any for a moment.
	insists = 15 * time.Second
	// forgotten is after what time a denial no longer counts.
	forgotten = 2 * time.Minute
	// wholeTopic stands for a partition in a refusal that concerns the options of its topic.
	wholeTopic = -1
)

// refusal is Kafka's last answer to a change that it did not make.
type refusal struct {
	err error
	// since is when it first gave an answer that retrying cannot change; until is when to try again.
	since, until time.Time
	wait         time.Duration
	final        bool
}

// hopeless reports whether retrying cannot change an answer.
func hopeless(err error) bool {
	return errors.Is(err, observed.ErrAuthorization) || errors.Is(err, observed.ErrPolicyViolation) || errors.Is(err, observed.ErrInvalidTopic)
}

// repeated returns the refusal after one more answer. Retries have an increasing delay.
func (r refusal) repeated(at time.Time, err error) refusal {
	if !hopeless(r.err) {
		r.since = at
	}
	r.err, r.wait = err, min(max(firstRetry, 2*r.wait), lastRetry)
	r.until, r.final = at.Add(r.wait), hopeless(err) && at.Sub(r.since) >= insists
	return r
}

// refuse records that Kafka refused to change a partition, or the options of a topic.
func (h *history) refuse(of observed.TopicPartition, at time.Time, err error) {
	h.refusals[of] = h.refusals[of].repeated(at, err)
	if of.Partition != wholeTopic && errors.Is(err, observed.ErrAuthorization) {
		h.deny(at, err) // replicas are moved with permissions on the cluster
	}
}

// deny records an error of the whole run. One that retrying cannot fix ends the run, once it is final.
func (h *history) deny(at time.Time, err error) {
	if !hopeless(err) || h.denial.final {
		return
	}
	if at.Sub(h.deniedAt) > forgotten {
		h.denial = refusal{}
	}
	h.denial, h.deniedAt = h.denial.repeated(at, err), at
}

func topicKey(topic string) observed.TopicPartition {
	return observed.TopicPartition{Topic: topic, Partition: wholeTopic}
}

// heldBack reports whether a step has to wait, or is given up, because of a refusal. While it is tried
// again, the step keeps the reason.
func (d *decision) heldBack(s *step, key observed.TopicPartition) bool {
	r, refused := d.history.refusals[key]
	switch {
	case !refused:
		return false
	case r.final:
		s.wait(Refused, "Kafka refused it: %v", r.err)
		s.phase = failed
		return true
	}
	s.say(Refused, "Kafka refused it: %v; trying again", r.err)
	if d.backsOff(key) {
		s.phase = waiting
	}
	return s.phase == waiting
}

// backsOff reports whether it is too early to ask again for what Kafka refused.
func (d *decision) backsOff(key observed.TopicPartition) bool {
	return d.now.at.Before(d.history.refusals[key].until)
}
