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
	// offlineWait is how long the command waits when all remaining partitions are offline. It is long enough for a leader
	// election. A longer outage needs an administrator to repair it, so the command ends instead of keeping that person waiting.
	offlineWait = 30 * time.Second
	// maxOfflineNamed is the maximum number of offline partitions that a message names.
	maxOfflineNamed = 5
)

// errOnlyOffline means that a plan was ended because only offline partitions were left.
var errOnlyOffline = errors.New("only offline partitions are left")

// hasWaitedForOffline reports whether all remaining steps of the plan have been waiting for their partitions to get a leader for
// at least offlineWait. It records the start of that wait in r.onlyOfflineSince.
func (r *execution) hasWaitedForOffline(p executor.Progress) bool {
	left := p.Partitions - p.Finished - p.Skipped
	if !slices.ContainsFunc(p.Waits, func(w executor.Wait) bool { return w.Reason == executor.NoLeader && w.Partitions >= left }) {
		r.onlyOfflineSince = time.Time{}
		return false
	}
	if r.onlyOfflineSince.IsZero() {
		r.onlyOfflineSince = r.Clock.Now()
	}
	return r.Clock.Since(r.onlyOfflineSince) >= offlineWait
}

// nameOfflineSteps warns, before anything moves, of the steps that add a replica to an offline partition, which has no leader to
// copy from. It returns ErrIncomplete if there are such steps.
func (c *Command) nameOfflineSteps(s *proposal.Snapshot, p *proposal.Proposal) error {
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
	c.warn([]string{words.Named("offline partition", names, maxOfflineNamed) + " cannot be moved without a leader to copy from"})
	return ErrIncomplete
}

// sayIncomplete prints why the goal of the rebalance is not met, and returns ErrIncomplete. If partitions could not be moved
// because they are offline, it names them, and suggests `sluice check`.
func (c *Command) sayIncomplete(ctx context.Context, p *proposal.Proposal, why string) error {
	offline := c.offlinePartitions(ctx, p)
	if len(offline) == 0 {
		c.sayResult("Not complete: %s.", why)
		return ErrIncomplete
	}
	c.sayResult("Not complete: %s. Offline, and so not moved: %s. Run `sluice check` to see how to get a leader back, and then run this command again.",
		why, words.List(offline, maxOfflineNamed))
	if i := slices.Index(c.Options.Invocation, "rebalance"); i >= 0 {
		// Print the suggested command without line wrapping, so that the user can copy it.
		fmt.Fprintf(c.Console.Err, "  %s\n", words.Command(slices.Replace(slices.Clone(c.Options.Invocation), i, i+1, "check")...))
	}
	return ErrIncomplete
}

// offlinePartitions returns the partitions that are offline now, and that the proposal should have moved but has not. Each entry
// names the partition and the brokers that hold its replicas, as in "orders-3 (on broker 2)".
func (c *Command) offlinePartitions(ctx context.Context, p *proposal.Proposal) (out []string) {
	targets := map[observed.TopicPartition][]int32{}
	for _, l := range p.LeftOut {
		targets[observed.TopicPartition{Topic: l.Topic, Partition: l.Partition}] = nil
	}
	for i := range p.Steps {
		targets[observed.TopicPartition{Topic: p.Steps[i].Topic, Partition: p.Steps[i].Partition}] = p.Steps[i].To
	}
	partitions, _ := c.Kafka.Partitions(ctx) // after an error, the message just names no partitions
	for i := range partitions {
		now := &partitions[i]
		if to, required := targets[now.Key()]; required && now.Leader < 0 && !now.Unlisted && (now.Reassigning() || !slices.Equal(now.Replicas, to)) {
			out = append(out, fmt.Sprintf("%s-%d (on %s)", now.Topic, now.ID, words.Brokers(brokerids.Without(now.Replicas, now.Adding), words.All)))
		}
	}
	return out
}
