package connection

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/sluice-kafka/sluice/internal/kafka"
)

// outage tracks a period during which a Kafka cluster is unreachable.
type outage struct {
	mu          sync.Mutex
	since       time.Time // zero while the cluster answers
	lastFailure time.Time // time of the latest unanswered call
	reported    bool
	// cause is the last error before the outage was reported.
	cause string
}

// maxGapWithinOutage is the longest gap between two failed calls that still count as the same outage. It is longer than the
// longest backoff plus the timeout of a call, so the retries of a waiting topic all count as one outage. After a longer gap,
// Kafka may have been reachable in between, so a new outage begins.
const maxGapWithinOutage = 5 * time.Minute

// recordFailure records a call that Kafka did not answer, and reports whether this call begins a new outage.
func (o *outage) recordFailure(now time.Time) bool {
	first := o.since.IsZero() || now.Sub(o.lastFailure) > maxGapWithinOutage
	if first {
		o.since = now
	}
	o.lastFailure = now
	return first
}

// Answered records that the cluster answered a call.
func (c *Connection) Answered(ctx context.Context) {
	o := &c.outage
	o.mu.Lock()
	defer o.mu.Unlock()
	c.pool.Metrics.Reachable(c.ID, !c.areClientsRefused.Load())
	if o.since.IsZero() {
		return
	}
	ctrl.LoggerFrom(ctx).Info("Kafka answers again", "after", c.pool.Clock.Since(o.since).Round(time.Second).String())
	if o.reported {
		cluster, _ := c.Cluster()
		c.pool.Recorder.Eventf(cluster.Reference(), nil, corev1.EventTypeNormal, "KafkaReachable", "Reconcile",
			"The Kafka cluster %s answers again", c.ID)
	}
	o.since, o.reported = time.Time{}, false
}

// Unanswered records that the cluster did not answer a call, and returns how long the outage has lasted. If a login or a TLS
// handshake failed, or a broker advertised an address outside the Kafka's own pods, it also triggers a check of the connection, which
// reads the Secrets and settings again.
func (c *Connection) Unanswered(ctx context.Context, err error) time.Duration {
	if kafka.IsRefusal(err) || errors.Is(err, kafka.ErrForeignAddress) {
		c.noteFailure(err)
		c.Recheck()
	}
	return c.reportOutage(ctx, err)
}

// reportOutage records a call without an answer, and returns how long the outage has lasted. Once the outage has lasted for
// UnreachableAfter, it is reported with one Event.
func (c *Connection) reportOutage(ctx context.Context, err error) time.Duration {
	// A blocking problem, such as a missing Secret, has already been reported with its own Event.
	_, blocked := c.problemThatPreventsConnecting()
	o := &c.outage
	o.mu.Lock()
	now := c.pool.Clock.Now()
	isNewOutage := o.recordFailure(now)
	duration := now.Sub(o.since)
	isLongOutage := duration >= c.pool.UnreachableAfter
	needsEvent := isLongOutage && !o.reported && !blocked
	if isNewOutage || !o.reported {
		o.cause = causeOf(err)
	}
	o.reported = o.reported || needsEvent
	o.mu.Unlock()

	c.pool.Metrics.Reachable(c.ID, false)
	if blocked {
		return duration
	}
	cluster, _ := c.Cluster()
	log := ctrl.LoggerFrom(ctx)
	if isNewOutage || needsEvent {
		log.Error(err, "Kafka does not answer: trying again until it does",
			"lasting", isLongOutage, "bootstrapServers", c.lastServers())
	} else {
		log.V(1).Info("Kafka does not answer", "error", err.Error())
	}
	if needsEvent {
		message := c.UnreachableMessage()
		c.pool.Recorder.Eventf(cluster.Reference(), nil, corev1.EventTypeWarning, "KafkaUnreachable", "Reconcile", "%s", message)
		c.owner.OutageReported(ctx, message)
	}
	return duration
}

// UnreachableMessage explains why the topics are not being reconciled. The text changes only with the kind of cause.
func (c *Connection) UnreachableMessage() string {
	if blocker, ok := c.problemThatPreventsConnecting(); ok {
		return fmt.Sprintf("the topics of the Kafka cluster %s are not reconciled: %s", c.ID, blocker.Message)
	}
	if message := c.RefusalMessage(); message != "" {
		return message
	}
	c.outage.mu.Lock()
	cause := c.outage.cause
	c.outage.mu.Unlock()
	addresses := ""
	if servers := c.lastServers(); len(servers) > 0 {
		addresses = " (" + strings.Join(servers, ",") + ")"
	}
	return fmt.Sprintf("the Kafka cluster %s%s has not answered for more than %s. Sluice keeps trying: "+
		"check that the brokers run and can be reached from the operator. The error was: %s", c.ID, addresses, c.pool.UnreachableAfter, cause)
}
