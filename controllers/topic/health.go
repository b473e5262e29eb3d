package topic

import (
	"errors"
	"fmt"
	"time"
)

// stuckAfter is how long the reconcile loop of a Kafka cluster may work without progress before the operator counts as
// unhealthy.
const stuckAfter = 2 * time.Minute

// Healthy returns an error if a loop has made no progress for two minutes although it has work, or if KafkaTopics are no longer
// watched. Waiting for work, for an unreachable Kafka or for leadership is healthy.
func (c *Controller) Healthy() error {
	var errs []error
	c.mu.Lock()
	if c.watch != nil && c.watch.IsStopped() {
		errs = append(errs, errors.New("KafkaTopics are no longer watched"))
	}
	c.mu.Unlock()
	for _, l := range c.all() {
		if err := l.healthy(); err != nil {
			errs = append(errs, fmt.Errorf("topics of the Kafka cluster %q: %w", l.id(), err))
		}
	}
	return errors.Join(errs...)
}

// Running returns an error unless the KafkaTopics have been listed and the loops are running.
func (c *Controller) Running() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.running == nil || c.running.ctx.Err() != nil {
		return errors.New("the topic controller is not running: it is still reading the KafkaTopics, or the process is stopping")
	}
	return nil
}

// stopper is the part of an informer that reports whether it has ended.
type stopper interface{ IsStopped() bool }

func (l *loop) healthy() error {
	var errs []error
	for _, heart := range l.hearts {
		errs = append(errs, heart.Check(stuckAfter))
	}
	return errors.Join(errs...)
}
