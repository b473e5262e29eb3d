package connection

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// refusalGrace is how long new connections may be refused before that is reported. In a rotation, the Secret and Kafka do not
// change at the same moment.
const refusalGrace = time.Minute

// refusal tracks a period in which no new connection is possible because of credentials or a certificate. The open connections
// may work throughout, until the operator or a broker restarts.
type refusal struct {
	mu sync.Mutex
	// since is zero if nothing is refused, and message is empty until refusalGrace has passed.
	since   time.Time
	message string
}

// RefusalMessage says why Sluice has been unable to open new connections for some time, or is empty.
func (c *Connection) RefusalMessage() string {
	c.refusal.mu.Lock()
	defer c.refusal.mu.Unlock()
	return c.refusal.message
}

// probe returns an error if the current clients could not connect again.
func (c *Connection) probe(ctx context.Context) error {
	borrowed := c.Lease()
	borrowed.Release()
	prober, canProbe := borrowed.Admin.(interface{ TryNewConnection(context.Context) error })
	if !canProbe || (c.pool.Clock.Since(c.probedAt) < observed.ProbeInterval && !c.areClientsRefused.Load()) {
		return nil
	}
	c.probedAt = c.pool.Clock.Now()
	err := prober.TryNewConnection(ctx)
	switch {
	case kafka.IsRefusal(err):
		c.areClientsRefused.Store(true)
		c.pool.Metrics.Reachable(c.ID, false)
		c.noteFailure(err)
	case !c.areClientsRefused.Load():
		return nil // other outages are detected when topics are reconciled
	case err == nil:
		c.areClientsRefused.Store(false)
		c.Answered(ctx)
	}
	return err
}

func (c *Connection) noteFailure(err error) {
	if cluster, _ := c.Cluster(); cluster.Kafka != nil && c.pool.Finder != nil {
		c.pool.Finder.NoteFailure(*cluster.Kafka, err)
	}
}

// trackRefusal takes the result of a check. An error with another cause neither begins nor ends a refusal.
func (c *Connection) trackRefusal(err error) {
	blocker, isBlocked := errors.AsType[*BlockedError](err)
	lacksCredentials := isBlocked && slices.Contains([]string{
		ReasonTopicsCredentialsMissing, ReasonTopicsCredentialsForbidden, ReasonTopicsCredentialsInvalid, ReasonTopicsSettingsInvalid,
	}, blocker.Reason)
	r := &c.refusal
	r.mu.Lock()
	before := r.message
	switch {
	case err == nil:
		r.since, r.message = time.Time{}, ""
	case !kafka.IsRefusal(err) && !lacksCredentials:
	case r.since.IsZero():
		r.since = c.pool.Clock.Now()
	case c.pool.Clock.Since(r.since) >= refusalGrace:
		r.message = keepIfAlike(r.message, "Sluice's new connections fail: "+causeOf(err))
	}
	message := r.message
	r.mu.Unlock()
	if message == before {
		return
	}
	if cluster, _ := c.Cluster(); message != "" && !isBlocked { // a BlockedError has its own Event
		c.pool.Recorder.Eventf(cluster.Reference(), nil, corev1.EventTypeWarning, apiv1.ReasonNewConnectionsFail, "Reconcile", "%s", message)
	}
	if owner, wantsToKnow := c.owner.(interface{ RefusalChanged() }); wantsToKnow {
		owner.RefusalChanged()
	}
}

func causeOf(err error) string { return words.CutBytes(observed.Reason(err), 750) }

var wordsWithDigits = regexp.MustCompile(`\S*\d\S*`)

// keepIfAlike returns next, unless it differs from current only in addresses, times or request IDs. Those can change with every
// attempt, and each new text is written to the status of every KafkaTopic.
func keepIfAlike(current, next string) string {
	if wordsWithDigits.ReplaceAllString(current, "") == wordsWithDigits.ReplaceAllString(next, "") {
		return current
	}
	return next
}
