// Package executor executes a proposal: it moves replicas with limits and throttles, in an efficient order, follows the
// progress in Kafka, and can be stopped and resumed at any time.
//
// The execution of one proposal is called a run. It consists of turns: each call of Executor.Turn observes the cluster,
// decides, and writes to Kafka. A step is the planned change of one partition. All state that must outlast the process is in
// the proposal and in Kafka.
package executor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// Executor executes one proposal. It is not safe for concurrent use.
//
// What it remembers between turns only makes it faster: another process can continue from the proposal and
// the observed state.
type Executor struct {
	kafka    Kafka
	proposal *proposal.Proposal
	clock    clock.PassiveClock
	history  history
}

// New returns an Executor of a proposal, which must not change any more.
func New(kafka Kafka, p *proposal.Proposal, clock clock.PassiveClock) *Executor {
	return &Executor{kafka: kafka, proposal: p, clock: clock, history: newHistory(p)}
}

// Turn observes the cluster, continues the run, and reports its progress. Call it again after Progress.Again,
// as long as the run is Running. After an error call it again with a backoff.
func (e *Executor) Turn(ctx context.Context, s Settings) (Progress, error) {
	s.Stop = s.Stop || e.history.denial.isFinal
	now, err := e.observe(ctx, s)
	if err != nil {
		e.history.recordDenial(e.clock.Now(), err)
		if isPermanent(err) && e.history.denial.isFinal {
			return e.history.deniedProgress(), nil
		}
		return Progress{}, fmt.Errorf("rebalance: %w", err)
	}
	e.history.observe(now, s)
	d := decide(e.proposal, now, s, &e.history)
	err = e.apply(ctx, d)
	e.history.remember(d)
	if err != nil {
		e.history.recordDenial(now.at, err)
		return Progress{}, fmt.Errorf("rebalance: %w", err)
	}
	return d.progress, nil
}

// decide works out what a turn writes to Kafka. It is pure: the same input yields the same decision. Its stages
// depend on each other in this order:
//
//  1. The brokers, the demotions and the rate come first, because the phase of each step and all limits depend on them.
//  2. Everything in flight is counted before anything starts: bandwidth, produce rates, the throttles of others and disk
//     space. Each start then uses up a part of what is left.
//  3. Copies that would fill a disk are cancelled before new ones are chosen.
//  4. Reassignments start before elections, which share the limit on coordinators with them, and before moves between log
//     directories, which get the remaining disk space. The order of replicas is restored only where nothing else starts.
//     A stop cancels instead, and after cancelTimeout leaves the rest to Kafka.
//  5. Stalls are found after that, because they only explain copies for which no other reason is known.
//  6. The throttles are derived from what will be in flight after this turn. They are still written to Kafka before the
//     reassignments: see the type actions.
//  7. The report comes last, because a run has ended only when a turn has nothing to write.
func decide(p *proposal.Proposal, now *observation, s Settings, h *history) *decision {
	d := &decision{
		proposal: p, now: now, settings: s, history: h, listBytes: map[string]int{},
		actions: actions{
			throttle: map[string]observed.ThrottledReplicas{}, unthrottle: map[string]observed.ThrottledReplicas{},
			rates: map[int32]observed.ThrottleRates{}, dirs: map[int32]map[observed.TopicPartition]string{}, reassign: map[string]map[int32][]int32{},
		},
	}
	d.indexBrokers()
	d.findDemotions()
	d.chooseRate()
	d.classify()
	d.addFlows()
	d.addProduceRates()
	d.addThrottledByOthers()
	d.addArrivals()
	switch {
	case !s.Stop:
		d.protectDisks()
		d.resendLogDirs()
		d.startReadySteps()
		d.electLeaders()
		d.restoreOrder()
		d.planDirMoves()
	case h.stopping.ran < cancelTimeout:
		d.cancelReassignments()
		d.restoreOrder()
		d.planDirMoves()
	default:
		d.leaveInFlight()
	}
	d.findStalls()
	if !h.onlyLeaders {
		d.planThrottledReplicas()
		d.planThrottleRates()
	}
	d.report()
	return d
}

// decision is what one turn does, with its input.
type decision struct {
	proposal *proposal.Proposal
	now      *observation
	settings Settings
	history  *history

	steps   []step
	brokers map[int32]*broker
	// demoted are the brokers that must not lead now. newlyDemoted are those that were demoted after the proposal was made.
	demoted, newlyDemoted []int32
	// rate is the replication throttle for each broker and direction, in bytes per second.
	rate int64
	// coordinators counts the partitions of __consumer_offsets and similar topics whose leader is changing. reorders counts
	// the assignments of this turn that copy nothing.
	coordinators, reorders int
	// listBytes is the length of each topic's throttled replicas config, including the steps that start in this turn.
	listBytes map[string]int
	// maybeStale are the partitions whose metadata may be stale.
	maybeStale []observed.TopicPartition
	// needsFreshDisks reports that a step waits for a new reading of the brokers' log directories and offsets.
	needsFreshDisks bool
	// cancelledCopies are copies that this turn cancels.
	cancelledCopies []cancelledCopy
	// gains has the progress of each copy in flight, and stalls counts the copies that make none.
	gains  map[replica]Gain
	stalls int
	// slowedBy describes what last caused the adaptive rate to be lowered.
	slowedBy string
	// throttleWaits are throttles that cannot be read or removed, which the run waits for.
	throttleWaits []Wait
	warnings      []string
	// failures counts the steps that were given up.
	failures int

	// stepsEnded reports that no step needs more work, although throttles may be left. isIdle reports that this turn also has
	// no throttle to restore. The run ends when a turn is idle after it has read the throttles of all topics of the proposal.
	stepsEnded, isIdle bool

	actions
	progress Progress
}

// countForeignReassignments counts the reassignments of others. Those of offline partitions copy nothing, and do not
// count.
func (d *decision) countForeignReassignments() (n int) {
	for i := range d.now.partitions {
		if p := &d.now.partitions[i]; p.Reassigning() && p.Leader >= 0 {
			if s := d.step(p.Topic, p.ID); s == nil || s.reason == OtherReassignment {
				n++
			}
		}
	}
	return n
}

// Settings of a run. They may change between turns, and are all optional.
type Settings struct {
	// Throttle is the replication throttle for each broker and direction, in bytes per second. With zero, the executor adapts
	// the rate to what the cluster can bear.
	Throttle int64
	// MovesPerBroker bounds the replicas that are copied to a broker, and those that are
	// copied from partitions that it leads, at a time.
	MovesPerBroker int
	// MovesWithinBroker bounds the replicas that move between the log directories of a
	// broker at a time.
	MovesWithinBroker int
	// LeaderMoves bounds the leaders that are elected at a time.
	LeaderMoves int
	// Cordons are brokers that get no replicas, besides those that report a cordon: steps that
	// would give them one are skipped.
	Cordons map[int32]bool
	// Demoted are brokers that must not lead, in addition to those whose demotion the sluice CLI has recorded in Kafka.
	Demoted map[int32]bool
	// Lost are brokers that will not return. A cancellation does not wait for their replicas to be in sync.
	Lost []int32
	// Stop ends the run within minutes: copies in flight are cancelled if that is safe, else they
	// are left to Kafka; throttles are restored.
	Stop bool
}

// States of a run.
const (
	Running State = "Running"
	// Done: all steps are done or skipped, and the throttles are restored.
	Done State = "Done"
	// Stopped: nothing is in flight any more, and the throttles are restored.
	Stopped State = "Stopped"
	// Failed: something that retrying cannot fix has ended the run, such as a missing permission;
	// Progress.Note says what.
	Failed State = "Failed"
)

// State of a run.
type State string

// Progress of a run.
type Progress struct {
	State State
	// Again is when the next turn is due.
	Again time.Duration
	// Partitions of the proposal, and those of them that are done, in flight or skipped.
	Partitions, Finished, InFlight, Skipped int
	// Bytes to copy between brokers and within them, and those copied so far.
	Bytes, Copied int64
	// Rate is the speed of all copies together over the last minute, and Throttle is the current limit for each broker. Both
	// are in bytes per second.
	Rate, Throttle int64
	// Left is how long the rest is expected to take; zero where nothing is known.
	Left time.Duration
	// Waits say what steps wait for, those with the most partitions first.
	Waits []Wait
	// TopicWaits has, for each topic with steps that wait, what most of them wait for.
	TopicWaits map[string]Wait
	// Stalled counts the copies that have not reduced their lag for two minutes. Waits say why.
	Stalled int
	// OthersMoving counts the partitions that somebody else is reassigning.
	OthersMoving int
	// Warnings say what a run that has ended leaves behind, such as a reassignment that could not be
	// cancelled, and what to do.
	Warnings []string
	// SkippedSteps are the first few steps that no longer apply, each with its reason.
	SkippedSteps []placement.LeftOut
	// OutOfDate reports that a tenth of the proposal or more no longer applies: it should
	// be planned again.
	OutOfDate bool
	// Note says why the run has Failed, or what Cruise Control does.
	Note string
}

// Moved returns the fraction of the bytes that has been copied. If Bytes is zero, it returns 1, because there is nothing to
// copy. The exception is a run with a Note that is not Done, such as a task whose size Cruise Control has not reported yet:
// then it returns 0.
func (p Progress) Moved() float64 {
	switch {
	case p.Bytes > 0:
		return float64(p.Copied) / float64(p.Bytes)
	case p.Note != "" && p.State != Done:
		return 0
	}
	return 1
}

// Wait is something that steps wait for.
type Wait struct {
	Reason Reason
	// Message says what the steps wait for, and what to do.
	Message string
	// Partitions that wait.
	Partitions int
}

// Kafka has the calls that the executor makes.
type Kafka interface {
	// DescribeCluster reads who is registered, fenced brokers included.
	DescribeCluster(ctx context.Context) (observed.Registration, error)
	// Partitions reads the partitions of all topics with the reassignments in flight.
	Partitions(ctx context.Context) ([]observed.Partition, error)
	// Reassign starts reassignments, and returns a result for each partition.
	Reassign(ctx context.Context, replicas map[string]map[int32][]int32) (map[string]map[int32]error, error)
	// Reorder is like Reassign, but has Kafka refuse a change of the replication factor, if the cluster supports that.
	Reorder(ctx context.Context, replicas map[string]map[int32][]int32) (map[string]map[int32]error, error)
	Features(ctx context.Context) (observed.Features, error)
	// CancelReassignments returns a result for each partition. A reassignment that has already ended is no error.
	CancelReassignments(ctx context.Context, partitions []observed.TopicPartition) (map[observed.TopicPartition]error, error)
	// ElectLeaders elects preferred leaders, and returns a result for each partition. It is no error if one already leads.
	ElectLeaders(ctx context.Context, partitions []observed.TopicPartition) (map[observed.TopicPartition]error, error)
	// DefaultConfig reads the cluster-wide default broker config, in which the sluice CLI records the brokers that it has
	// demoted.
	DefaultConfig(ctx context.Context) (observed.Config, error)

	// Replicas asks a broker for its log directories with each replica in them.
	Replicas(ctx context.Context, broker int32) ([]observed.LogDir, error)
	// AlterReplicaLogDirs tells a broker which log directory a replica goes to, also one
	// that it does not hold yet, and answers for each.
	AlterReplicaLogDirs(ctx context.Context, broker int32, dirs map[observed.TopicPartition]string) (map[observed.TopicPartition]error, error)

	// ThrottledReplicas reads the lists in leader.replication.throttled.replicas and
	// follower.replication.throttled.replicas. A topic that does not exist is not in the answer.
	ThrottledReplicas(ctx context.Context, topics []string) (map[string]observed.Value[observed.ThrottledReplicas], error)
	// AddThrottledReplicas and RemoveThrottledReplicas change the lists of topics and
	// answer for each. Where a list has no room for all entries those that fit are added,
	// and the answer is an error. A list that becomes empty is deleted.
	AddThrottledReplicas(ctx context.Context, replicas map[string]observed.ThrottledReplicas) (map[string]error, error)
	RemoveThrottledReplicas(ctx context.Context, replicas map[string]observed.ThrottledReplicas) (map[string]error, error)
	// ThrottleRates reads the throttle rates of a broker. Only the broker itself can report them, so this fails if it is
	// down. SetThrottleRates sets the rates, and deletes those that are nil. It also works for a broker that is down, if the
	// addresses of the controllers are known.
	ThrottleRates(ctx context.Context, broker int32) (observed.ThrottleRates, error)
	SetThrottleRates(ctx context.Context, broker int32, rates observed.ThrottleRates) error

	// StartOffsets and EndOffsets ask a broker where the logs on its disks begin and end, leader or
	// not.
	StartOffsets(ctx context.Context, broker int32, partitions []observed.TopicPartition) (map[observed.TopicPartition]int64, error)
	EndOffsets(ctx context.Context, broker int32, partitions []observed.TopicPartition) (map[observed.TopicPartition]int64, error)
	// Quorum reads how far the controllers are behind.
	Quorum(ctx context.Context) (observed.Quorum, error)
}

// actions are what is written to Kafka, in this order.
type actions struct {
	cancels []observed.TopicPartition
	// throttle has the throttled replicas to add, and rates the throttle rates to set. Both apply before a reassignment
	// starts, because brokers read all three from the metadata log, in order. With ZooKeeper configs arrive separately, so
	// a copy may start a moment before its throttle.
	throttle map[string]observed.ThrottledReplicas
	rates    map[int32]observed.ThrottleRates
	dirs     map[int32]map[observed.TopicPartition]string
	reassign map[string]map[int32][]int32
	elect    []observed.TopicPartition
	// unthrottle has the throttled replicas to remove. They are removed after the rates: if the process crashes in between,
	// the remaining throttled replicas show that a rebalance has not finished its cleanup.
	unthrottle map[string]observed.ThrottledReplicas
}

func (a *actions) isEmpty() bool {
	return len(a.cancels)+len(a.throttle)+len(a.rates)+len(a.dirs)+len(a.reassign)+len(a.elect)+len(a.unthrottle) == 0
}

// step returns the step of a partition; nil without one.
func (d *decision) step(topic string, partition int32) *step {
	i, found := slices.BinarySearchFunc(d.steps, partition, func(s step, id int32) int {
		return cmp.Or(strings.Compare(s.Topic, topic), cmp.Compare(s.Partition, id))
	})
	if !found {
		return nil
	}
	return &d.steps[i]
}
