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

// betweenMoves is how long a run that is alive can have nothing in flight: it checks at least every ten
// seconds for copies that have ended.
const betweenMoves = 12 * time.Second

// observeAlone observes the cluster for a plan that is executed next, and refuses if somebody else is moving
// replicas. Throttles of copies that have ended are of a mover that has died, or is between two moves.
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

// copies reports whether a reassignment is in flight that can get on. One without a leader cannot, and must
// not keep the other partitions from being repaired.
func copies(p *proposal.PartitionSnapshot) bool { return p.Reassigning() && p.Leader >= 0 }

// refuseOtherMoves returns an error if anything but these steps is in flight, between brokers or within one.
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

// reassignmentsRefusal says what to do about the reassignments of others. Waiting does not help with those that add
// a replica to a broker that is down.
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
		// Reassignments to its brokers would be in the way of a command without them.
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

func (c *Command) refuseFutureLogs(ctx context.Context, registration observed.Registration, ours map[observed.TopicPartition]*proposal.Step) error {
	for _, b := range registration.Brokers {
		if b.Fenced {
			continue
		}
		dirs, _ := c.Kafka.Replicas(ctx, b.ID) // one that does not answer gets no replicas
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

// moved reports whether a partition has other replicas than before.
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

// pause reports whether the time has passed before the user stopped the command.
func (c *Command) pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-c.Clock.After(d):
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}
