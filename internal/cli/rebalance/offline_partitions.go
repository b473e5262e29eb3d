package rebalance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

const (
	// offlineTimeout is how long the command waits if all partitions that are left to move are offline. That is long enough for a
	// leader election. A longer outage needs a manual repair, so the command ends instead of keeping the user waiting.
	offlineTimeout = 30 * time.Second
	// maxListedOfflinePartitions is the maximum number of offline partitions that a message names.
	maxListedOfflinePartitions = 5
)

// errOnlyOfflineLeft means that a plan was ended because only offline partitions were left.
var errOnlyOfflineLeft = errors.New("only offline partitions are left")

// hasOfflineWaitTimedOut reports whether all partitions that are left to move have had no leader for at least offlineTimeout. It
// records the start of that wait in r.allRemainingOfflineSince.
func (r *execution) hasOfflineWaitTimedOut(p executor.Progress) bool {
	remaining := p.Partitions - p.Finished - p.Skipped
	if !slices.ContainsFunc(p.Waits, func(w executor.Wait) bool { return w.Reason == executor.NoLeader && w.Partitions >= remaining }) {
		r.allRemainingOfflineSince = time.Time{}
		return false
	}
	if r.allRemainingOfflineSince.IsZero() {
		r.allRemainingOfflineSince = r.Clock.Now()
	}
	return r.Clock.Since(r.allRemainingOfflineSince) >= offlineTimeout
}

// warnAboutOfflineMoves warns, before anything moves, if plan p adds a replica to an offline partition, which has no leader to
// copy from. It returns ErrIncomplete in that case.
func (c *Command) warnAboutOfflineMoves(s *proposal.Snapshot, p *proposal.Proposal) error {
	var names []string
	for i := range p.Steps {
		step := &p.Steps[i]
		if len(brokerids.Without(step.To, step.From)) > 0 && s.Partition(step.Topic, step.Partition).Leader < 0 {
			names = append(names, fmt.Sprintf("%s-%d", step.Topic, step.Partition))
		}
	}
	if len(names) == 0 {
		return nil
	}
	c.warn([]string{words.NounWithNames("offline partition", names, maxListedOfflinePartitions) +
		" cannot be moved without a leader to copy from"})
	return ErrIncomplete
}

// sayIncomplete prints why the rebalance is not complete, and returns ErrIncomplete. If partitions could not be moved because
// they are offline, it names them, and suggests `sluice check`.
func (c *Command) sayIncomplete(ctx context.Context, p *proposal.Proposal, why string) error {
	offline := c.describeUnmovedOfflinePartitions(ctx, p)
	if len(offline) == 0 {
		c.sayResult("Not complete: %s.", why)
		return ErrIncomplete
	}
	c.sayResult("Not complete: %s. Offline, and so not moved: %s. Run `sluice check` to see how to get a leader back, and then run this command again.",
		why, words.List(offline, maxListedOfflinePartitions))
	// Print the suggested command without line wrapping, so that the user can copy it.
	fmt.Fprintf(c.Console.Err, "  %s\n", c.Options.Connection.Sluice("check"))
	return ErrIncomplete
}

// describeUnmovedOfflinePartitions lists the offline partitions that plan p should have moved but has not. Each entry names the
// partition and the brokers that hold its replicas, as in "orders-3 (on broker 2)".
func (c *Command) describeUnmovedOfflinePartitions(ctx context.Context, p *proposal.Proposal) (out []string) {
	targets := map[observed.TopicPartition][]int32{}
	// LeftOut lists the partitions that should move, but for which the planner found no target assignment.
	for _, l := range p.LeftOut {
		targets[observed.TopicPartition{Topic: l.Topic, Partition: l.Partition}] = nil
	}
	for i := range p.Steps {
		targets[observed.TopicPartition{Topic: p.Steps[i].Topic, Partition: p.Steps[i].Partition}] = p.Steps[i].To
	}
	partitions, _ := c.Kafka.Partitions(ctx) // after an error, the message just names no partitions
	for i := range partitions {
		current := &partitions[i]
		// For a partition that is missing from the metadata, it is unknown whether it has a leader.
		if target, shouldMove := targets[current.Key()]; shouldMove && current.Leader < 0 && !current.MissingFromMetadata &&
			(current.Reassigning() || !slices.Equal(current.Replicas, target)) {
			out = append(out, fmt.Sprintf("%s-%d (on %s)", current.Topic, current.ID,
				words.Brokers(brokerids.Without(current.Replicas, current.Adding), words.All)))
		}
	}
	return out
}
