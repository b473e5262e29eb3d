package kafkatest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// RecordBytes is the size of the records of Faulty.Produce.
const RecordBytes = 100_000

// ErrTooFewInSync is the answer of Faulty.Produce for NOT_ENOUGH_REPLICAS.
var ErrTooFewInSync = errors.New("too few replicas are in sync")

// Restricted is a user from whom topics can be hidden.
type Restricted interface {
	Mover
	HiddenTopics(ctx context.Context, names []string) ([]string, error)
	HiddenPattern(ctx context.Context) (string, error)
	Quorum(ctx context.Context) (observed.Quorum, error)
	EligibleLeaders(ctx context.Context, topics []string) (map[observed.TopicPartition][]int32, error)
}

// Faulty is a cluster for FaultContract, of the brokers 0, 1 and 2 with three log directories each.
// Each function returns when its change is in force.
type Faulty struct {
	Movable
	// User may do everything, until Hide takes all permissions on a topic away.
	User Restricted
	Hide func(t *testing.T, topic string)
	// Produce writes records to a partition with acks=all.
	Produce func(ctx context.Context, p observed.TopicPartition, records int) error
	// Retain sets retention.bytes, MinInSync min.insync.replicas, and SetLeaders the text of
	// leader.replication.throttled.replicas.
	Retain     func(t *testing.T, topic string, bytes int64)
	MinInSync  func(t *testing.T, topic string, replicas int)
	SetLeaders func(t *testing.T, topic, text string)
	// Cordon sets the cordoned log directory of a broker; none if it is empty. It is nil before Kafka 4.3.
	Cordon func(t *testing.T, broker int32, path string)
	// Break makes a log directory fail.
	Break func(t *testing.T, broker int32, path string)
	// Kill ends a broker, whose session lasts for the rest of the test.
	Kill func(t *testing.T, broker int32)
	// WaitsForAllReplicas is true before Kafka 4.3.
	WaitsForAllReplicas bool
}

// FaultContract checks the Kafka behaviors that make a rebalance difficult. It leaves the cluster broken.
func FaultContract(t *testing.T, faulty Faulty) {
	f := &faultContract{faulty, newMoveContract(faulty.Movable)}
	t.Run("a hidden topic is on the disks, but not in the metadata", f.hidden)
	t.Run("an entry after a blank is removed, and the others stay", f.blanks)
	t.Run("a long name cannot change its log directory", f.longName)
	t.Run("retention keeps the size while offsets grow, and a new replica begins at the start", f.retention)
	t.Run("a follower that is being copied shows its end, and no lag", f.copied)
	t.Run("a move between directories pauses retention, and outlasts a cordon", f.pausedRetention)
	t.Run("a thread moves one replica between directories at a time", f.oneAtATime)
	t.Run("with a broker that is fenced", f.fenced)
	t.Run("an offline directory stops moves between the others", f.offlineDir)
	t.Run("a killed broker counts as in sync until its session ends", f.killed)
}

type faultContract struct {
	Faulty
	m *moveContract
}

// eventually is Eventually for a cluster whose simulated clock may have to be advanced.
func (f *faultContract) eventually(t *testing.T, check func(context.Context) error) {
	t.Helper()
	Eventually(t, func(ctx context.Context) error {
		f.Go()
		return check(ctx)
	})
}

func (f *faultContract) produce(t *testing.T, p observed.TopicPartition, records int) {
	t.Helper()
	f.eventually(t, func(ctx context.Context) error { return f.Produce(ctx, p, records) })
}

// logs are the current and the future log of a partition on one broker; a path is empty if there is no such log.
type logs struct {
	current, future  observed.Replica
	path, futurePath string
}

func logsIn(dirs []observed.LogDir, p observed.TopicPartition) (l logs) {
	for _, d := range dirs {
		for _, r := range d.Held {
			switch {
			case r.TopicPartition != p:
			case r.Future:
				l.future, l.futurePath = r, d.Path
			default:
				l.current, l.path = r, d.Path
			}
		}
	}
	return l
}

// awaitLogs waits until the logs of a partition on a broker are as desired.
func (f *faultContract) awaitLogs(t *testing.T, broker int32, p observed.TopicPartition, desired func(logs) bool) (l logs) {
	t.Helper()
	f.eventually(t, func(ctx context.Context) error {
		dirs, err := f.Replicas(ctx, broker)
		if l = logsIn(dirs, p); err == nil && !desired(l) {
			err = fmt.Errorf("broker %d has of %v: %+v", broker, p, l)
		}
		return err
	})
	return l
}

func exists(l logs) bool { return l.path != "" }

// awaitPartition waits until the only partition of a topic is as desired.
func (f *faultContract) awaitPartition(t *testing.T, topic string, desired func(observed.Partition) bool) {
	t.Helper()
	f.eventually(t, func(ctx context.Context) error {
		topics, err := f.TopicPartitions(ctx, []string{topic})
		if seen, _ := topics[topic].Get(); err == nil && (len(seen.Partitions) != 1 || !desired(seen.Partitions[0])) {
			err = fmt.Errorf("%s is %+v", topic, seen)
		}
		return err
	})
}

// moveAway asks to move a replica to the first directory that it is not in.
func (f *faultContract) moveAway(t *testing.T, broker int32, p observed.TopicPartition) (to string, answer error) {
	t.Helper()
	paths := f.m.dirs(t, broker)
	if to = paths[0]; to == f.awaitLogs(t, broker, p, exists).path {
		to = paths[1]
	}
	answers, err := f.AlterReplicaLogDirs(t.Context(), broker, map[observed.TopicPartition]string{p: to})
	if err != nil {
		t.Fatal(err)
	}
	return to, answers[p]
}

func (f *faultContract) limit(t *testing.T, broker int32, rates observed.ThrottleRates) {
	t.Helper()
	f.m.setRates(t, broker, rates)
	f.m.hasRates(t, broker, rates)
}

func (f *faultContract) hidden(t *testing.T) {
	const topic, shown = "fault-hidden", "fault-shown"
	f.m.moved.create(t, topic, []int32{0})
	f.m.moved.create(t, shown, []int32{0})
	f.awaitLogs(t, 0, at(topic, 0), exists)
	if pattern, err := f.User.HiddenPattern(t.Context()); pattern != "" || err != nil {
		t.Errorf("with all permissions, %q can be hidden: %v", pattern, err)
	}
	f.Hide(t, topic)
	f.eventually(t, func(ctx context.Context) error {
		partitions, err1 := f.User.Partitions(ctx)
		dirs, err2 := f.User.Replicas(ctx, 0)
		names, err3 := f.User.HiddenTopics(ctx, []string{shown, "fault-gone", topic})
		pattern, err4 := f.User.HiddenPattern(ctx)
		lists, err5 := f.User.ThrottledReplicas(ctx, []string{topic})
		if err := errors.Join(err1, err2, err3, err4, err5); err != nil {
			return err
		}
		listed := func(name string) bool {
			return slices.ContainsFunc(partitions, func(p observed.Partition) bool { return p.Topic == name })
		}
		if listed(topic) || !listed(shown) || !exists(logsIn(dirs, at(topic, 0))) {
			return fmt.Errorf("the partitions are %v, and the disks have %v", partitions, dirs)
		}
		_, offsets := f.User.EndOffsets(ctx, 0, []observed.TopicPartition{at(shown, 0), at(topic, 0)})
		if !slices.Equal(names, []string{topic}) || pattern != topic || !errors.Is(lists[topic].Err(), kafkaclient.ErrAuthorization) || !errors.Is(offsets, kafkaclient.ErrAuthorization) {
			return fmt.Errorf("hidden are %q and the pattern %q; the lists: %w; the offsets: %w", names, pattern, lists[topic].Err(), offsets)
		}
		return nil
	})
}

func (f *faultContract) blanks(t *testing.T) {
	const topic = "fault-blanks"
	f.m.moved.create(t, topic, []int32{0})
	f.SetLeaders(t, topic, "0:1, 0:2 ,  0:3")
	left := []string{"0:1", "0:2", "0:3"}
	f.m.throttled(t, topic, observed.ThrottledReplicas{Leaders: left})
	for _, entries := range [][]string{{"0:2"}, {"0:1", "0:3"}} {
		f.eventually(t, func(ctx context.Context) error {
			answers, err := f.RemoveThrottledReplicas(ctx, map[string]observed.ThrottledReplicas{topic: {Leaders: entries}})
			return errors.Join(err, answers[topic])
		})
		left = slices.DeleteFunc(left, func(entry string) bool { return slices.Contains(entries, entry) })
		f.m.throttled(t, topic, observed.ThrottledReplicas{Leaders: left})
	}
}

func (f *faultContract) longName(t *testing.T) {
	for length, want := range map[int]error{213: nil, 214: kafkaclient.ErrInvalidTopic} {
		p := at(strings.Repeat("x", length), 0)
		f.m.moved.create(t, p.Topic, []int32{0})
		_, answer := f.moveAway(t, 0, p)
		if !errors.Is(answer, want) {
			t.Errorf("a name of %d characters: got %v, want %v", length, answer, want)
		}
		// The broker gives the same answer for a replica that it does not have yet.
		answers, err := f.AlterReplicaLogDirs(t.Context(), 1, map[observed.TopicPartition]string{p: f.m.dirs(t, 1)[0]})
		answeredAll(t, answers, err, map[observed.TopicPartition]error{p: want})
	}
}

// A log of manyRecords that is cut down to retained has less than half of its size: Kafka deletes
// whole segments, of a megabyte here.
const (
	manyRecords = 80
	retained    = 20 * RecordBytes
)

func trimmed(l logs) bool {
	return l.current.Bytes >= retained && l.current.Bytes < manyRecords*RecordBytes/2
}

func (f *faultContract) retention(t *testing.T) {
	p := at("fault-retained", 0)
	f.m.moved.create(t, p.Topic, []int32{0})
	f.Retain(t, p.Topic, retained)
	// reaches waits until a replica has reached the given offset, and retention has left only the latest records on its disk.
	reaches := func(broker int32, end int64) {
		f.eventually(t, func(ctx context.Context) error {
			dirs, err1 := f.Replicas(ctx, broker)
			starts, err2 := f.StartOffsets(ctx, broker, []observed.TopicPartition{p})
			ends, err3 := f.EndOffsets(ctx, broker, []observed.TopicPartition{p})
			l := logsIn(dirs, p)
			if !trimmed(l) || ends[p] < end || ends[p]-starts[p] != l.current.Bytes/RecordBytes {
				return fmt.Errorf("broker %d has %+v, from %v to %v: %w", broker, l, starts, ends, errors.Join(err1, err2, err3))
			}
			return nil
		})
	}
	for round := range int64(2) {
		f.produce(t, p, manyRecords)
		reaches(0, (round+1)*manyRecords)
	}
	f.m.moved.reassign(t, p.Topic, 0, []int32{0, 1}, nil)
	reaches(1, 2*manyRecords)
}

func (f *faultContract) copied(t *testing.T) {
	p := at("fault-copied", 0)
	f.m.moved.create(t, p.Topic, []int32{0})
	f.produce(t, p, manyRecords)
	entry := observed.ThrottledReplicas{Followers: []string{"0:2"}}
	throttle(t, f.AddThrottledReplicas, entry, map[string]error{p.Topic: nil})
	f.limit(t, 2, observed.ThrottleRates{Follower: new(int64(10_000))})
	f.m.moved.reassign(t, p.Topic, 0, []int32{0, 2}, nil)
	l := f.awaitLogs(t, 2, p, func(l logs) bool { return l.current.Bytes >= RecordBytes })
	ends, err := f.EndOffsets(t.Context(), 2, []observed.TopicPartition{p})
	if err != nil || ends[p] <= 0 || ends[p] >= manyRecords || l.current.Lag != 0 {
		t.Errorf("the copy is %+v, and ends at %v: %v", l.current, ends, err)
	}
	f.limit(t, 2, observed.ThrottleRates{})
	f.m.moved.settles(t, p.Topic, []int32{0, 2})
}

func (f *faultContract) pausedRetention(t *testing.T) {
	moving, resting := at("fault-paused", 0), at("fault-paused", 1)
	f.m.moved.create(t, moving.Topic, []int32{1}, []int32{1})
	f.produce(t, moving, manyRecords)
	f.limit(t, 1, observed.ThrottleRates{WithinBroker: new(int64(1000))})
	to, answer := f.moveAway(t, 1, moving)
	if answer != nil {
		t.Fatal(answer)
	}
	if f.Cordon != nil {
		f.Cordon(t, 1, to)
		defer f.Cordon(t, 1, "")
	}
	f.Retain(t, moving.Topic, retained)
	for range 2 { // so that a whole check of retention lies in between
		f.produce(t, resting, manyRecords)
		f.awaitLogs(t, 1, resting, trimmed)
	}
	l := f.awaitLogs(t, 1, moving, func(l logs) bool { return l.future.Bytes > 0 })
	// The lag counts records. Size and lag are not read at the same instant.
	if lacks := (l.current.Bytes - l.future.Bytes) / RecordBytes; l.current.Bytes < manyRecords*RecordBytes || l.future.Lag < lacks/2 || l.future.Lag > 2*lacks {
		t.Errorf("during the move: %+v", l)
	}
	f.limit(t, 1, observed.ThrottleRates{})
	f.awaitLogs(t, 1, moving, func(l logs) bool { return l.path == to && l.futurePath == "" && trimmed(l) })
}

func (f *faultContract) oneAtATime(t *testing.T) {
	// With three copy threads, these two partitions share a thread.
	first, second := at("fault-queued", 0), at("fault-queued", 3)
	f.m.moved.create(t, first.Topic, slices.Repeat([][]int32{{0}}, 4)...)
	f.produce(t, first, manyRecords)
	f.produce(t, second, manyRecords)
	f.limit(t, 0, observed.ThrottleRates{WithinBroker: new(int64(1000))})
	defer f.limit(t, 0, observed.ThrottleRates{})
	for _, p := range []observed.TopicPartition{first, second} {
		if _, answer := f.moveAway(t, 0, p); answer != nil {
			t.Fatal(answer)
		}
	}
	// Both moves are waiting. A broker allows a burst of ten seconds of its rate, which is half of one replica.
	f.limit(t, 0, observed.ThrottleRates{WithinBroker: new(int64(manyRecords * RecordBytes / 20))})
	f.eventually(t, func(ctx context.Context) error {
		dirs, err := f.Replicas(ctx, 0)
		a, b := logsIn(dirs, first), logsIn(dirs, second)
		if a.future.Lag > 0 && b.future.Bytes > 0 {
			t.Fatalf("both are copied: %+v and %+v", a, b)
		}
		if err == nil && a.futurePath != "" && a.future.Bytes < manyRecords*RecordBytes/3 {
			err = fmt.Errorf("less than a third of the first is copied: %+v", a)
		}
		return err
	})
}

func (f *faultContract) cancel(t *testing.T, topic string, want error) {
	t.Helper()
	answers, err := f.CancelReassignments(t.Context(), []observed.TopicPartition{at(topic, 0)})
	answeredAll(t, answers, err, map[observed.TopicPartition]error{at(topic, 0): want})
}

func (f *faultContract) refusesWrites(t *testing.T, topic string) {
	t.Helper()
	f.eventually(t, func(ctx context.Context) error {
		if err := f.Produce(ctx, at(topic, 0), 1); !errors.Is(err, ErrTooFewInSync) {
			return fmt.Errorf("a write to %s is not refused for its replicas: %w", topic, err)
		}
		return nil
	})
}

func inSync(ids ...int32) func(observed.Partition) bool {
	return func(p observed.Partition) bool { return slices.Equal(slices.Sorted(slices.Values(p.InSync)), ids) }
}

func (f *faultContract) fenced(t *testing.T) {
	const offline, needed, single, beside = "fault-offline", "fault-needed", "fault-single", "fault-beside"
	for topic, replicas := range map[string][]int32{offline: {2}, needed: {0}, single: {0}, beside: {0, 2}} {
		f.m.moved.create(t, topic, replicas)
	}
	f.Stop(t, 2)
	defer f.Start(t, 2)

	t.Run("the controller shows it as behind, and as the eligible leader of its offline partition", func(t *testing.T) {
		f.eventually(t, func(ctx context.Context) error {
			quorum, errQuorum := f.User.Quorum(ctx)
			eligible, errEligible := f.User.EligibleLeaders(ctx, []string{offline, beside})
			if !quorum.IsBehind(2) || quorum.IsBehind(0) || len(eligible) != 1 || !slices.Equal(eligible[at(offline, 0)], []int32{2}) {
				return errors.Join(errQuorum, errEligible, fmt.Errorf("the quorum is %+v, and the eligible leaders are %v", quorum, eligible))
			}
			return nil
		})
	})
	t.Run("nothing is in sync after the last replica, and a cancellation is refused", func(t *testing.T) {
		f.awaitPartition(t, offline, func(p observed.Partition) bool { return p.Leader < 0 && len(p.InSync) == 0 })
		f.m.moved.reassign(t, offline, 0, []int32{2, 1}, nil)
		f.cancel(t, offline, kafkaclient.ErrInvalidReplicaAssignment)
	})
	t.Run("a cancellation deletes an added replica that is in sync", func(t *testing.T) {
		f.MinInSync(t, needed, 2)
		f.m.moved.reassign(t, needed, 0, []int32{0, 1, 2}, nil)
		f.awaitPartition(t, needed, inSync(0, 1))
		f.cancel(t, needed, nil)
		f.m.moved.settles(t, needed, []int32{0})
		f.awaitLogs(t, 1, at(needed, 0), func(l logs) bool { return !exists(l) })
	})
	t.Run("writes fail below the minimum, for which a replica counts as soon as it is added", func(t *testing.T) {
		f.MinInSync(t, single, 2)
		f.produce(t, at(single, 0), 1)
		f.m.moved.reassign(t, single, 0, []int32{0, 2}, nil)
		f.refusesWrites(t, single)
	})
	t.Run("a move waits for a replica that stays only before Kafka 4.3", func(t *testing.T) {
		f.m.moved.reassign(t, beside, 0, []int32{1, 2}, nil)
		if f.WaitsForAllReplicas {
			f.awaitPartition(t, beside, func(p observed.Partition) bool { return inSync(0, 1)(p) && len(p.Adding) == 1 })
		} else {
			f.awaitPartition(t, beside, func(p observed.Partition) bool { return inSync(1)(p) && slices.Equal(p.Replicas, []int32{1, 2}) })
		}
	})
}

func (f *faultContract) offlineDir(t *testing.T) {
	p := at("fault-broken", 0)
	f.m.moved.create(t, p.Topic, []int32{1})
	to, answer := f.moveAway(t, 1, p)
	if answer != nil {
		t.Fatal(answer)
	}
	f.m.holds(t, 1, to, p.Topic, 1)
	paths := f.m.dirs(t, 1)
	f.Break(t, 1, paths[2])
	f.eventually(t, func(ctx context.Context) error {
		dirs, err := f.Replicas(ctx, 1)
		if err == nil && (!dirs[2].Offline || len(dirs[2].Held) > 0) {
			err = fmt.Errorf("the directory is %+v", dirs[2])
		}
		return err
	})
	for _, path := range slices.DeleteFunc(paths, func(path string) bool { return path == to }) {
		answers, err := f.AlterReplicaLogDirs(t.Context(), 1, map[observed.TopicPartition]string{p: path})
		if refusal, ok := errors.AsType[*kafkaclient.Error](answers[p]); err != nil || !ok || refusal.Name != "KAFKA_STORAGE_ERROR" {
			t.Errorf("a move to %s: %v, %v", path, answers[p], err)
		}
	}
}

func (f *faultContract) killed(t *testing.T) {
	const topic = "fault-killed"
	f.m.moved.create(t, topic, []int32{2, 0})
	f.Kill(t, 2)
	// The controller accepts the dead broker as the only replica, and the running replica is deleted.
	f.m.moved.reassign(t, topic, 0, []int32{2}, nil)
	f.awaitLogs(t, 0, at(topic, 0), func(l logs) bool { return !exists(l) })
}
