package rebalance

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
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

// This file keeps a rebalance from running while another tool, or another `sluice rebalance`, is moving replicas.

// maxGapBetweenMoves is the longest time for which a running rebalance can have no reassignment in flight. A rebalance checks for
// finished reassignments at least every ten seconds, and only then starts the next ones.
const maxGapBetweenMoves = 12 * time.Second

// observeUnlessOthersMoveReplicas takes a snapshot of the cluster, and returns an error if another tool is moving replicas. Dry
// runs and commands that only change leaders skip that check.
//
// A cluster can look idle while another rebalance is between two reassignments. The signs are throttles without a reassignment,
// or a reassignment that has ended since the snapshot. The other rebalance may also have finished or been killed, so to find out,
// observeUnlessOthersMoveReplicas waits for maxGapBetweenMoves and looks again.
func (c *Command) observeUnlessOthersMoveReplicas(ctx context.Context) (*proposal.Snapshot, error) {
	if err := c.respectResources(ctx); err != nil {
		return nil, err
	}
	s, err := c.observe(ctx)
	if err != nil || c.Options.DryRun || c.onlyChangesLeaders() {
		return s, err
	}
	if err := c.refuseOtherMoves(ctx, nil); err != nil {
		return nil, err
	}
	throttlesBefore := executor.FindLeftoverThrottles(s)
	// refuseOtherMoves has just found no reassignment of another tool, so any that the snapshot still shows has ended since.
	hasJustEnded := func(p proposal.PartitionSnapshot) bool {
		return isCopying(&p) && !c.targetsRemovedBroker(p.Topic, p.Adding)
	}
	if throttlesBefore.None() && !slices.ContainsFunc(s.Partitions, hasJustEnded) {
		return s, nil
	}
	if !c.pause(ctx, maxGapBetweenMoves) {
		return nil, errStopped
	}
	if s, err = c.observe(ctx); err != nil {
		return nil, err
	}
	if throttlesNow := executor.FindLeftoverThrottles(s); !throttlesNow.None() &&
		!reflect.DeepEqual(throttlesNow.Replicas, throttlesBefore.Replicas) {
		return nil, alreadyMovingError("the throttles of another rebalance keep changing")
	}
	return s, c.refuseOtherMoves(ctx, nil)
}

// isCopying reports whether a partition has a reassignment in flight and a leader to copy from. A reassignment without a leader
// makes no progress, and must not keep the command from repairing other partitions.
func isCopying(p *proposal.PartitionSnapshot) bool { return p.Reassigning() && p.Leader >= 0 }

// refuseOtherMoves returns an error if another tool is moving replicas, between brokers or between log directories. It ignores:
//
//   - the moves in ownSteps, which belong to the interrupted rebalance that this command continues;
//   - reassignments of offline partitions, which make no progress;
//   - reassignments that add a replica to a broker that this command removes, because the command cancels them if that is safe.
func (c *Command) refuseOtherMoves(ctx context.Context, ownSteps []proposal.Step) error {
	if c.onlyChangesLeaders() {
		return nil
	}
	steps := make(map[observed.TopicPartition]*proposal.Step, len(ownSteps))
	for i := range ownSteps {
		steps[observed.TopicPartition{Topic: ownSteps[i].Topic, Partition: ownSteps[i].Partition}] = &ownSteps[i]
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
		// Skip offline partitions. A partition that is missing from the metadata, for example because ACLs hide its
		// topic, is not skipped, because its leader is unknown.
		if !p.Reassigning() || p.Leader < 0 && !p.MissingFromMetadata {
			continue
		}
		s := steps[observed.TopicPartition{Topic: p.Topic, Partition: p.ID}]
		if s == nil && c.targetsRemovedBroker(p.Topic, p.Adding) {
			continue
		}
		if s == nil || slices.ContainsFunc(p.Adding, func(id int32) bool { return !slices.Contains(s.To, id) }) {
			others = append(others, p)
		}
	}
	if len(others) > 0 {
		return c.explainOtherReassignments(others, registration, len(ownSteps) > 0)
	}
	return c.refuseOtherLogDirMoves(ctx, registration, steps)
}

// explainOtherReassignments returns the error that tells the user what to do about the reassignments of other tools. The usual
// advice is to wait. A reassignment that adds a replica to a broker that is down cannot finish, so the error then suggests
// removing that broker. isResuming is true if this command is continuing an interrupted rebalance.
func (c *Command) explainOtherReassignments(others []*observed.Partition, registration observed.Registration, isResuming bool) error {
	var stuck []string
	var downBrokers []int32
	for _, p := range others {
		downTargets := slices.DeleteFunc(slices.Clone(p.Adding), func(id int32) bool {
			b, registered := registration.Broker(id)
			return registered && !b.Fenced
		})
		if len(downTargets) > 0 {
			stuck = append(stuck, fmt.Sprintf("%s-%d", p.Topic, p.ID))
			downBrokers = brokerids.Union(downBrokers, downTargets)
		}
	}
	evidence := fmt.Sprintf("reassignments in flight: %d, such as %s-%d", len(others), others[0].Topic, others[0].ID)
	if len(stuck) == 0 {
		return &otherMovesError{error: alreadyMovingError(evidence), partitions: others}
	}
	brokersToRemove := downBrokers
	if op := c.operation(); op.Mode == placement.RemoveBrokers {
		// The suggested command also removes the brokers that this command was to remove. Otherwise, reassignments to those
		// brokers would block the suggested command.
		brokersToRemove = brokerids.Union(downBrokers, op.Brokers)
	}
	firstSteps := ""
	if len(stuck) < len(others) {
		firstSteps = "wait for the other reassignments, and then "
	}
	if isResuming {
		firstSteps += "end the interrupted rebalance with --stop, and "
	}
	err := fmt.Errorf("replicas are already being moved (%s), and the reassignment of %s cannot end without %s: start the brokers that are down, or %scancel the reassignment and move all replicas off %s with:\n  %s",
		evidence, words.NounWithNames("partition", stuck, words.DefaultListLimit), words.Brokers(downBrokers, words.All),
		firstSteps, words.Brokers(brokersToRemove, words.All),
		c.Options.Connection.Sluice("rebalance", "--remove-brokers", words.Join(brokersToRemove, ",")))
	return &otherMovesError{error: err, partitions: others, hasCommand: true}
}

// refuseOtherLogDirMoves returns an error if a replica is being moved between two log directories of a broker, unless that move
// is in ownSteps. Such a move shows as a future log, which is Kafka's name for the new copy.
func (c *Command) refuseOtherLogDirMoves(ctx context.Context, registration observed.Registration,
	ownSteps map[observed.TopicPartition]*proposal.Step) error {
	for _, b := range registration.Brokers {
		if b.Fenced {
			continue
		}
		dirs, _ := c.Kafka.Replicas(ctx, b.ID) // errors are ignored: plans put no replicas on an unresponsive broker
		for i := range dirs {
			for _, log := range dirs[i].Held {
				if s := ownSteps[log.TopicPartition]; log.Future && (s == nil || s.LogDirs[b.ID] != dirs[i].Path) {
					return alreadyMovingError(fmt.Sprintf("%s-%d is on its way to log directory %s of broker %d",
						log.Topic, log.Partition, dirs[i].Path, b.ID))
				}
			}
		}
	}
	return nil
}

// otherMovesError is a refusal that knows the partitions which another tool is reassigning.
type otherMovesError struct {
	error
	partitions []*observed.Partition
	// hasCommand reports that the message already suggests a command.
	hasCommand bool
}

// addCommandsForOtherMoves extends an otherMovesError with the commands that change the rate of the moves or cancel them, and
// writes the file that those commands need. It returns other errors unchanged.
func (c *Command) addCommandsForOtherMoves(refusal error) error {
	others, ok := errors.AsType[*otherMovesError](refusal)
	if !ok || others.hasCommand {
		return refusal
	}
	var targets []proposal.Target
	for _, p := range others.partitions {
		// Canceling deletes the added replicas, which is unsafe if one of them is in sync and an original replica is not.
		if len(brokerids.Intersection(p.Adding, p.InSync)) == 0 || len(brokerids.Without(p.Replicas, brokerids.Union(p.Adding, p.InSync))) == 0 {
			targets = append(targets, proposal.Target{Topic: p.Topic, Partition: p.ID, Replicas: brokerids.Without(p.Replicas, p.Removing)})
		}
	}
	data, err := proposal.KafkaJSON(targets)
	if err != nil || len(targets) == 0 {
		return refusal
	}
	path := filepath.Join(c.rollback.folder, "sluice-moves-"+fileNamePart(c.rollback.clusterID)+".json")
	if err := replaceFile(path, data); err != nil {
		return fmt.Errorf("%w\nFor commands that cancel the moves or change their rate, %s: %w", refusal, writableFolderAdvice, err)
	}
	var tool words.ShellLine
	if pod := c.Options.Connection.Pod; pod != nil {
		inPod := "/tmp/" + filepath.Base(path)
		tool, path = append(pod.Exec(true, "tee", inPod), "<", words.Command(path), ">/dev/null", "&&"), inPod
	}
	tool = append(tool, c.Options.Connection.KafkaTool("kafka-reassign-partitions.sh", "--reassignment-json-file", path)...)
	return fmt.Errorf("%w\nIf the process that began the moves is gone, you can change their rate, in bytes per second:\n    %s --execute --additional --throttle %d\n"+
		"Or you can cancel them:\n    %s --cancel --preserve-throttles\nWhen they have ended, remove their throttles:\n    %s",
		refusal, tool, expectedCopyRate(c.Options), tool, c.Options.Connection.Sluice("rebalance", "--stop"))
}

// keepRatesOfOtherMoves makes --stop leave the rates of the brokers on which another tool runs throttled moves. That tool has
// replaced the rates of the saved plan, and its copies would otherwise go on at full speed.
func (c *Command) keepRatesOfOtherMoves(ctx context.Context, saved *proposal.Proposal) error {
	others, ok := errors.AsType[*otherMovesError](c.refuseOtherMoves(ctx, saved.Steps))
	if !ok || saved.CleanedUp {
		return nil // an error from Kafka must not prevent a stop, which retries
	}
	s, err := proposal.Observe(ctx, c.Kafka, proposal.ObserveOptions{Clock: c.Clock})
	if err != nil {
		return err
	}
	rates := maps.Collect(maps.All(saved.Throttles.Rates)) // unlike a clone, this is never nil
	for _, p := range others.partitions {
		_, isThrottled := s.Throttles.Replicas[p.Topic]
		for _, id := range p.Replicas {
			if current, isSet := s.Throttles.Rates[id]; isSet && isThrottled {
				rates[id] = observed.ThrottleRates{Leader: current.Leader, Follower: current.Follower, WithinBroker: rates[id].WithinBroker}
				c.brokersWithKeptRates = brokerids.Union(c.brokersWithKeptRates, []int32{id})
			}
		}
	}
	saved.Throttles.Rates = rates
	return nil
}

func alreadyMovingError(evidence string) error {
	return fmt.Errorf("replicas are already being moved (%s): "+
		"wait until that is done; if a `sluice rebalance` was interrupted elsewhere, pass its plan file to --plan", evidence)
}

// hasAssignmentChanged reports whether the replica list of any partition differs between two snapshots.
func hasAssignmentChanged(before, after *proposal.Snapshot) bool {
	return slices.ContainsFunc(after.Partitions, func(p proposal.PartitionSnapshot) bool {
		old := before.Partition(p.Topic, p.ID)
		return old != nil && old.TopicID == p.TopicID && !slices.Equal(old.Replicas, p.Replicas)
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
