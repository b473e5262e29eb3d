package simulated

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

const (
	// dedicatedController is the only voter of a cluster without Options.Voters.
	dedicatedController = 1000
	// idleInterval is metadata.max.idle.interval.ms: the controller appends to the metadata log at this interval.
	idleInterval = 500 * time.Millisecond
	// observerTimeout is how long the active controller remembers a broker that does not fetch (LeaderState).
	observerTimeout = 5 * time.Minute
)

var errNotOffered = kafkaError(kerr.UnsupportedVersion, "the broker does not offer this request")

// Quorum shows a node as caught up until it dies or is cut off. A cluster with ZooKeeper has no quorum. Unlike a real cluster,
// this one elects a leader at once, and keeps fencing brokers without a majority.
func (c *Cluster) Quorum(ctx context.Context) (observed.Quorum, error) {
	return answer(ctx, c, "Quorum", func() (observed.Quorum, error) {
		if c.opts.Release == ZooKeeper3 {
			return observed.Quorum{}, fmt.Errorf("%w: %w", observed.ErrQuorumHidden, errNotOffered)
		}
		state := func(id int32, at time.Time) observed.Voter {
			return observed.Voter{ID: id, LogEndOffset: 1 + int64(at.Sub(c.began)/idleInterval), LastCaughtUp: at, LastFetch: at}
		}
		q := observed.Quorum{Leader: dedicatedController, Observers: []observed.Voter{}}
		if len(c.opts.Voters) == 0 {
			q.Voters = append(q.Voters, state(dedicatedController, c.at))
		}
		for _, b := range c.brokers {
			at := c.at
			if b.isSilent() {
				at = b.diedAt
			}
			switch {
			case slices.Contains(c.opts.Voters, b.id):
				if q.Voters = append(q.Voters, state(b.id, at)); !b.isSilent() {
					q.Leader = min(q.Leader, b.id)
				}
			case c.at.Sub(at) < observerTimeout:
				q.Observers = append(q.Observers, state(b.id, at))
			}
		}
		return q, c.forward()
	})
}

// forward fails if a request to the active controller would time out.
func (c *Cluster) forward() error {
	left := slices.DeleteFunc(slices.Clone(c.opts.Voters), func(id int32) bool { return c.broker(id).isSilent() })
	if len(c.opts.Voters) > 0 && 2*len(left) <= len(c.opts.Voters) {
		return fmt.Errorf("no controller answers: %w", kafkaclient.ErrTimeout)
	}
	return nil
}

// CutOff separates a broker from the controllers until it is started again. It is fenced when its session ends, and
// keeps answering with the metadata that it had.
func (c *Cluster) CutOff(id int32) {
	c.Stick(id, true)
	c.lock()
	defer c.mu.Unlock()
	b := c.broker(id)
	b.cutOff, b.diedAt = true, c.at
}

// isSilent reports whether the controllers hear nothing from a broker.
func (b *broker) isSilent() bool { return !b.up || b.cutOff }
