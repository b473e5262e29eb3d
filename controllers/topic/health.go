package topic

import (
	"errors"
	"fmt"
	"time"
)

// stuckAfter is how long the reconcile loop of a Kafka cluster may work without progress before the operator counts as
// unhealthy.
const stuckAfter = 2 * time.Minute

// Healthy returns an error if the reconcile loop of a Kafka cluster has work but has made no progress for two minutes, or if
// the KafkaTopic informer has stopped. Waiting for work, for an unreachable Kafka or for leadership is healthy.
func (c *Controller) Healthy() error {
	var errs []error
	c.mu.Lock()
	if c.topicInformer != nil && c.topicInformer.IsStopped() {
		errs = append(errs, errors.New("KafkaTopics are no longer watched"))
	}
	c.mu.Unlock()
	for _, l := range c.allLoops() {
		if err := l.checkHeartbeats(); err != nil {
			errs = append(errs, fmt.Errorf("topics of the Kafka cluster %q: %w", l.id(), err))
		}
	}
	return errors.Join(errs...)
}

// Running returns an error unless the KafkaTopics have been listed and the loops are running.
func (c *Controller) Running() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.loopGroup == nil || c.loopGroup.ctx.Err() != nil {
		return errors.New("the topic controller is not running: it is still reading the KafkaTopics, or the process is stopping")
	}
	return nil
}

// stoppableInformer is the part of an informer that reports whether it has ended.
type stoppableInformer interface{ IsStopped() bool }

// checkHeartbeats returns an error for each worker of the loop that is stuck.
func (l *loop) checkHeartbeats() error {
	var errs []error
	for _, heart := range l.heartbeats {
		errs = append(errs, heart.Check(stuckAfter))
	}
	return errors.Join(errs...)
}
