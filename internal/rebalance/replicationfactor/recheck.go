package replicationfactor

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// recheckTimeout limits how long a recheck waits for the brokers. Otherwise the answers of the other brokers would go stale
// while it waits for one that hangs.
const recheckTimeout = 10 * time.Second

// recheck is a second reading of the cluster, taken immediately before Sluice or Cruise Control changes assignments.
//
// An assignment deletes every replica that it does not name, and the metadata that it was planned from may be stale. Each
// broker answers from its own copy of the metadata (KRaftMetadataCache). A broker that has died also counts as running and
// in sync until its session with the controller times out.
type recheck struct {
	// snapshot is what the plan was made from.
	snapshot *proposal.Snapshot
	// partitions are the partitions of all topics from the second reading, sorted by topic and ID.
	partitions []observed.Partition
	// dirs are the log directories of the brokers that answered, and answered are their sorted IDs.
	dirs     map[int32][]observed.LogDir
	answered []int32
}

// recheck reads the metadata again, and then the disks of the brokers that answered when the given snapshot was taken.
func (e *Engine) recheck(ctx context.Context, first *proposal.Snapshot) (*recheck, error) {
	partitions, err := e.kafka.Partitions(ctx)
	if err != nil {
		return nil, err
	}
	l := &recheck{snapshot: first, partitions: partitions, dirs: map[int32][]observed.LogDir{}}
	within, cancel := context.WithTimeout(ctx, recheckTimeout)
	defer cancel()
	var asked []int32
	for _, b := range first.Brokers {
		if !b.Fenced && b.Unread == "" {
			asked = append(asked, b.ID)
		}
	}
	answers := observed.AskEach(asked, func(id int32) observed.Value[[]observed.LogDir] { return observed.From(e.kafka.Replicas(within, id)) })
	for id, answer := range answers {
		if dirs, known := answer.Get(); known {
			l.dirs[id] = dirs
		}
	}
	l.answered = slices.Sorted(maps.Keys(l.dirs))
	return l, ctx.Err()
}

// partition returns the partition of a step from the second reading, or nil if it is missing there.
func (l *recheck) partition(s *proposal.Step) *observed.Partition {
	return observed.FindPartition(l.partitions, observed.TopicPartition{Topic: s.Topic, Partition: s.Partition})
}

// broker returns a broker from the snapshot. A broker that is not registered is returned as fenced.
func (l *recheck) broker(id int32) proposal.BrokerSnapshot {
	if i := slices.IndexFunc(l.snapshot.Brokers, func(b proposal.BrokerSnapshot) bool { return b.ID == id }); i >= 0 {
		return l.snapshot.Brokers[i]
	}
	return proposal.BrokerSnapshot{ID: id, Fenced: true}
}

// hasLog reports whether a broker listed a log of the partition during the recheck. Logs in offline directories are not
// listed.
func (l *recheck) hasLog(broker int32, p *observed.Partition) bool {
	_, dir := observed.FindReplica(l.dirs[broker], p.Key(), false)
	return dir >= 0
}

// whyStale says why the assignment that a step starts from may be out of date. It returns "" if the second reading has the
// same assignment, and no other broker has a log of the partition on its disks.
func (l *recheck) whyStale(s *proposal.Step) string {
	p := l.partition(s)
	if p == nil || p.TopicID != s.TopicID || p.Reassigning() || !slices.Equal(p.Replicas, s.From) {
		return "two readings of its replicas differ; this continues when all brokers show the same"
	}
	for _, id := range l.answered {
		if !slices.Contains(s.From, id) && l.hasLog(id, p) {
			return fmt.Sprintf("broker %d has a replica that the metadata does not list; this continues when all brokers show the same%s", id, observed.StrayLogs(l.snapshot.OnlyRunning))
		}
	}
	return ""
}

// whyUnsafeToRemove says why a step must not delete replicas now. It returns "" if all replicas that stay are in the ISR,
// and their brokers have just listed their logs.
//
// Checking only some of them would not be enough. Kafka completes a removal only when all remaining replicas are in sync
// (PartitionReassignmentReplicas.maybeCompleteReassignment). It would then delete the others at some later time, when
// Sluice no longer checks that this is safe.
func (l *recheck) whyUnsafeToRemove(s *proposal.Step) string {
	if why := l.whyStale(s); why != "" {
		return why
	}
	p := l.partition(s)
	for _, id := range s.To {
		_, answered := l.dirs[id]
		switch {
		case !answered:
			return fmt.Sprintf("broker %d would keep a replica, but is down or does not answer; this continues when it runs and is in sync", id)
		case !l.hasLog(id, p):
			return fmt.Sprintf("broker %d would keep a replica, but does not show it in an online log directory; if this lasts, repair its disk", id)
		case !slices.Contains(p.InSync, id):
			return fmt.Sprintf("broker %d would keep a replica that is not in sync; this continues when it is", id)
		}
	}
	return ""
}

// mayBeMoveEnding reports whether a step deletes a replica that may be the new replica of a reassignment that has just
// ended. After the controller stops listing a reassignment, brokers can still report the old and the new replicas together,
// on their disks too, with the new replica out of sync. The partition then looks as if it had too many replicas. The sign
// of this is a replica to delete that is out of sync although its broker runs.
func (l *recheck) mayBeMoveEnding(s *proposal.Step) bool {
	p := l.partition(s)
	return slices.ContainsFunc(brokerids.Without(s.From, s.To), func(id int32) bool { return !l.broker(id).Fenced && !slices.Contains(p.InSync, id) })
}

// foreignReassignment returns a message if somebody else is reassigning partitions, and "" otherwise. That tool's next
// reassignment could be for any partition, so removing replicas is unsafe meanwhile. Reassignments of the plan own do not
// count. Neither do those of offline partitions or those that wait for a broker that is down: they may stay for days, and
// are no sign of an active tool.
func (l *recheck) foreignReassignment(own *runningPlan) string {
	for i := range l.partitions {
		p := &l.partitions[i]
		if !p.Reassigning() || own.hasStep(p) || p.Leader < 0 || slices.ContainsFunc(brokersAwaitedInISR(p), func(id int32) bool { return l.broker(id).Fenced }) {
			continue
		}
		return fmt.Sprintf("somebody else is reassigning partitions, such as %s-%d; replicas are removed when that has ended", p.Topic, p.ID)
	}
	return ""
}
