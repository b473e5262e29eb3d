package rebalance

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// betweenMoves is the longest time for which a running rebalance can have no reassignment in flight. Its executor checks for
// finished reassignments at least every ten seconds, and only then starts the next ones.
const betweenMoves = 12 * time.Second

// observeAlone takes a snapshot of the cluster for a plan that is about to be executed, and returns an error if another tool is
// moving replicas. Dry runs and pure leader changes skip that check.
//
// Throttles for reassignments that have already finished are ambiguous: the rebalance that set them may have been killed, or may
// be about to start its next reassignments. If there are such throttles, observeAlone waits for betweenMoves, and looks again.
func (c *Command) observeAlone(ctx context.Context) (*proposal.Snapshot, error) {
	s, err := c.observe(ctx)
	if err != nil || c.Options.DryRun || c.onlyChangesLeaders() {
		return s, err
	}
	if err := c.refuseOtherMoves(ctx, nil); err != nil {
		return nil, err
	}
	before := executor.FindLeftovers(s)
	hasJustEnded := func(p proposal.PartitionSnapshot) bool { return copies(&p) && !c.takesOver(p.Topic, p.Adding) }
	if before.None() && !slices.ContainsFunc(s.Partitions, hasJustEnded) {
		return s, nil
	}
	if !c.pause(ctx, betweenMoves) {
		return nil, errStopped
	}
	if s, err = c.observe(ctx); err != nil {
		return nil, err
	}
	if now := executor.FindLeftovers(s); !now.None() && !reflect.DeepEqual(now.Replicas, before.Replicas) {
		return nil, othersMove("the throttles of another rebalance keep changing")
	}
	return s, c.refuseOtherMoves(ctx, nil)
}

// copies reports whether a partition has a reassignment in flight that can make progress. A partition without a leader cannot
// make progress, and must not keep the command from repairing other partitions.
func copies(p *proposal.PartitionSnapshot) bool { return p.Reassigning() && p.Leader >= 0 }

// refuseOtherMoves returns an error if replicas are being moved, between brokers or between log directories, by anything other
// than the steps in ours. It ignores reassignments of offline partitions, and those that add a replica to a broker that this
// command removes.
func (c *Command) refuseOtherMoves(ctx context.Context, ours []proposal.Step) error {
	if c.onlyChangesLeaders() {
		return nil
	}
	steps := make(map[observed.TopicPartition]*proposal.Step, len(ours))
	for i := range ours {
		steps[observed.TopicPartition{Topic: ours[i].Topic, Partition: ours[i].Partition}] = &ours[i]
	}
	partitions, err := c.Kafka.Partitions(ctx)
	if err != nil {
		return err
	}
	registration, err := c.Kafka.DescribeCluster(ctx)
	if err != nil {
		return err
	}
	var others []*observed.Partition
	for i := range partitions {
		p := &partitions[i]
		if !p.Reassigning() || p.Leader < 0 && !p.Unlisted {
			continue
		}
		s := steps[observed.TopicPartition{Topic: p.Topic, Partition: p.ID}]
		if s == nil && c.takesOver(p.Topic, p.Adding) {
			continue
		}
		if s == nil || slices.ContainsFunc(p.Adding, func(id int32) bool { return !slices.Contains(s.To, id) }) {
			others = append(others, p)
		}
	}
	if len(others) > 0 {
		return c.reassignmentsRefusal(others, registration, len(ours) > 0)
	}
	return c.refuseFutureLogs(ctx, registration, steps)
}

// reassignmentsRefusal returns the error that tells the user what to do about the reassignments of other tools. The usual advice
// is to wait. A reassignment that adds a replica to a broker that is down cannot finish, so the error then suggests removing that
// broker. resumes is true if this command is continuing an interrupted rebalance.
func (c *Command) reassignmentsRefusal(others []*observed.Partition, registration observed.Registration, resumes bool) error {
	var stuck []string
	var down []int32
	for _, p := range others {
		targets := slices.DeleteFunc(slices.Clone(p.Adding), func(id int32) bool {
			b, registered := registration.Broker(id)
			return registered && !b.Fenced
		})
		if len(targets) > 0 {
			stuck = append(stuck, fmt.Sprintf("%s-%d", p.Topic, p.ID))
			down = brokerids.Union(down, targets)
		}
	}
	evidence := fmt.Sprintf("reassignments in flight: %d, such as %s-%d", len(others), others[0].Topic, others[0].ID)
	if len(stuck) == 0 {
		return othersMove(evidence)
	}
	removed := down
	if op := c.operation(); op.Mode == placement.RemoveBrokers {
		// The suggested command also removes the brokers that this command was to remove. Otherwise, reassignments to those
		// brokers would block the suggested command.
		removed = brokerids.Union(down, op.Brokers)
	}
	first := ""
	if len(stuck) < len(others) {
		first = "wait for the other reassignments, and then "
	}
	if resumes {
		first += "end the interrupted rebalance with --stop, and "
	}
	return fmt.Errorf("replicas are already being moved (%s), and the reassignment of %s cannot end without %s: start what is down, or %scancel the reassignment and move all replicas off %s with:\n  %s",
		evidence, words.Named("partition", stuck, words.Few), words.Brokers(down, words.All), first, words.Brokers(removed, words.All),
		words.Command(slices.Concat(c.Options.Invocation, []string{"--remove-brokers", words.Join(removed, ",")})...))
}

// refuseFutureLogs returns an error if a replica is being moved between two log directories of a broker, unless one of the steps
// in ours asks for that move. Kafka calls the new copy a future log.
func (c *Command) refuseFutureLogs(ctx context.Context, registration observed.Registration, ours map[observed.TopicPartition]*proposal.Step) error {
	for _, b := range registration.Brokers {
		if b.Fenced {
			continue
		}
		dirs, _ := c.Kafka.Replicas(ctx, b.ID) // errors are ignored: plans put no replicas on an unresponsive broker
		for i := range dirs {
			for _, log := range dirs[i].Held {
				if s := ours[log.TopicPartition]; log.Future && (s == nil || s.LogDirs[b.ID] != dirs[i].Path) {
					return othersMove(fmt.Sprintf("%s-%d is on its way to log directory %s of broker %d", log.Topic, log.Partition, dirs[i].Path, b.ID))
				}
			}
		}
	}
	return nil
}

func othersMove(evidence string) error {
	return fmt.Errorf("replicas are already being moved (%s): "+
		"wait until that is done; if a `sluice rebalance` was interrupted elsewhere, give the file of its plan with --plan", evidence)
}

// moved reports whether the replica list of any partition differs between two snapshots.
func moved(before, now *proposal.Snapshot) bool {
	type partition struct {
		topicID string
		id      int32
	}
	had := make(map[partition][]int32, len(before.Partitions))
	for i := range before.Partitions {
		had[partition{before.Partitions[i].TopicID, before.Partitions[i].ID}] = before.Partitions[i].Replicas
	}
	return slices.ContainsFunc(now.Partitions, func(p proposal.PartitionSnapshot) bool {
		replicas, existed := had[partition{p.TopicID, p.ID}]
		return existed && !slices.Equal(replicas, p.Replicas)
	})
}

// pause waits for d. It returns false if ctx is canceled first, which means that the user has stopped the command.
func (c *Command) pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-c.Clock.After(d):
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}
