package kafkatest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Mover has the calls that the rebalance executor makes, in addition to those that ReassignContract checks.
type Mover interface {
	Reassigner
	Reorder(ctx context.Context, replicas map[string]map[int32][]int32) (map[string]map[int32]error, error)
	Features(ctx context.Context) (observed.Features, error)
	Partitions(ctx context.Context) ([]observed.Partition, error)
	Replicas(ctx context.Context, broker int32) ([]observed.LogDir, error)
	AlterReplicaLogDirs(ctx context.Context, broker int32, dirs map[observed.TopicPartition]string) (map[observed.TopicPartition]error, error)
	CancelReassignments(ctx context.Context, partitions []observed.TopicPartition) (map[observed.TopicPartition]error, error)
	ElectLeaders(ctx context.Context, partitions []observed.TopicPartition) (map[observed.TopicPartition]error, error)
	EndOffsets(ctx context.Context, broker int32, partitions []observed.TopicPartition) (map[observed.TopicPartition]int64, error)
	StartOffsets(ctx context.Context, broker int32, partitions []observed.TopicPartition) (map[observed.TopicPartition]int64, error)
	ThrottledReplicas(ctx context.Context, topics []string) (map[string]observed.Value[observed.ThrottledReplicas], error)
	AddThrottledReplicas(ctx context.Context, replicas map[string]observed.ThrottledReplicas) (map[string]error, error)
	RemoveThrottledReplicas(ctx context.Context, replicas map[string]observed.ThrottledReplicas) (map[string]error, error)
	ThrottleRates(ctx context.Context, broker int32) (observed.ThrottleRates, error)
	SetThrottleRates(ctx context.Context, broker int32, rates observed.ThrottleRates) error
	MarkDemoted(ctx context.Context, brokers []int32, demoted bool) error
	DefaultConfig(ctx context.Context) (observed.Config, error)
	BrokerConfig(ctx context.Context, broker int32) (observed.Config, error)
}

// Movable is a cluster for MoveContract, of the brokers 0, 1 and 2 with three log directories
// each.
type Movable struct {
	Mover
	// Create makes a topic whose partitions have these replicas.
	Create func(ctx context.Context, topic string, replicas ...[]int32) error
	// Write adds records to the first partition of a topic.
	Write func(ctx context.Context, topic string) error
	// Stop ends a broker and returns when it is fenced; Start starts it again.
	Stop, Start func(t *testing.T, broker int32)
	// Go advances the reassignments in flight, for a simulated cluster that makes no progress by itself.
	Go func()
}

// MoveContract checks what the executor of a rebalance relies on. Its last step stops a
// broker.
func MoveContract(t *testing.T, movable Movable) {
	m := newMoveContract(movable)
	m.withAllBrokers(t)
	t.Run("with a broker that is stopped", m.stopped)
}

func newMoveContract(movable Movable) *moveContract {
	return &moveContract{movable, &reassignContract{Moved{Reassigner: movable, Create: movable.Create, Go: func(string) { movable.Go() }}}}
}

func (m *moveContract) withAllBrokers(t *testing.T) {
	t.Run("a new replica goes to the log directory that was chosen", m.chosenDir)
	t.Run("a replica moves between log directories", m.betweenDirs)
	t.Run("throttled replicas are added and removed beside those of others", m.lists)
	t.Run("a list has as many entries as Kafka accepts", m.fullList)
	t.Run("the throttle of a broker is set and deleted", m.rates)
	t.Run("a new order elects nobody, an election does", m.election)
	t.Run("a new order cannot add a replica from Kafka 4.1 on", m.reorder)
	t.Run("other brokers show the mark of a demotion", m.marks)
	t.Run("a follower reports how far it is", m.endOffsets)
}

type moveContract struct {
	Movable
	moved *reassignContract
}

func at(topic string, partition int32) observed.TopicPartition {
	return observed.TopicPartition{Topic: topic, Partition: partition}
}

// answeredAll fails the test unless every partition has this result.
func answeredAll(t *testing.T, answers map[observed.TopicPartition]error, err error, want map[observed.TopicPartition]error) {
	t.Helper()
	if err != nil || len(answers) != len(want) {
		t.Fatalf("%d answers, want %d: %v, %v", len(answers), len(want), answers, err)
	}
	for p, w := range want {
		if got, answered := answers[p]; !answered || !errors.Is(got, w) {
			t.Errorf("%v: got %v (answered: %t), want %v", p, got, answered, w)
		}
	}
}

// dirs returns the paths of a broker's log directories.
func (m *moveContract) dirs(t *testing.T, broker int32) []string {
	t.Helper()
	dirs, err := m.Replicas(t.Context(), broker)
	if err != nil || len(dirs) != 3 {
		t.Fatalf("log directories %+v, %v", dirs, err)
	}
	for _, d := range dirs {
		if d.Total <= 0 || d.Usable < 0 || d.Usable > d.Total || d.Offline || int(d.Replicas) != len(d.Held) {
			t.Errorf("log directory %+v", d)
		}
	}
	return []string{dirs[0].Path, dirs[1].Path, dirs[2].Path}
}

// holds waits until one log directory has the given number of replicas of a topic, the other directories have none, and no
// replica is moving.
func (m *moveContract) holds(t *testing.T, broker int32, path, topic string, want int) {
	t.Helper()
	Eventually(t, func(ctx context.Context) error {
		m.Go()
		dirs, err := m.Replicas(ctx, broker)
		if err != nil {
			return err
		}
		got := map[string]int{}
		for _, d := range dirs {
			for _, r := range d.Held {
				if r.Topic != topic {
					continue
				}
				if r.Future {
					return fmt.Errorf("%v is on its way to %s", r.TopicPartition, d.Path)
				}
				got[d.Path]++
			}
		}
		if diff := cmp.Diff(map[string]int{path: want}, got); diff != "" {
			return fmt.Errorf("replicas of %s on broker %d (-want +got):\n%s", topic, broker, diff)
		}
		return nil
	})
}

func (m *moveContract) chosenDir(t *testing.T) {
	const topic, partitions = "move-chosen", 4
	m.moved.create(t, topic, []int32{0}, []int32{0}, []int32{0}, []int32{0})
	path := m.dirs(t, 1)[0]
	dirs, none, lists := map[observed.TopicPartition]string{}, map[observed.TopicPartition]error{}, map[int32][]int32{}
	for id := range int32(partitions) {
		dirs[at(topic, id)], none[at(topic, id)], lists[id] = path, nil, []int32{1}
	}
	// Brokers hear of a new topic one after the other.
	Eventually(t, func(ctx context.Context) error {
		answers, err := m.AlterReplicaLogDirs(ctx, 1, dirs)
		for _, answer := range answers {
			err = errors.Join(err, answer)
		}
		return err
	})
	answers, err := m.Reassign(t.Context(), map[string]map[int32][]int32{topic: lists})
	if err != nil {
		t.Fatal(err)
	}
	wantRefusals(t, answers, map[string]map[int32]error{topic: {0: nil, 1: nil, 2: nil, 3: nil}})
	// By default, Kafka would spread the replicas over the directories by count.
	m.holds(t, 1, path, topic, partitions)
}

func (m *moveContract) betweenDirs(t *testing.T) {
	const topic = "move-between"
	m.moved.create(t, topic, []int32{0}, []int32{0})
	for _, path := range m.dirs(t, 0) {
		for range 2 { // the second time it is there already
			answers, err := m.AlterReplicaLogDirs(t.Context(), 0, map[observed.TopicPartition]string{at(topic, 0): path, at(topic, 1): path})
			answeredAll(t, answers, err, map[observed.TopicPartition]error{at(topic, 0): nil, at(topic, 1): nil})
			m.holds(t, 0, path, topic, 2)
		}
	}
	answers, err := m.AlterReplicaLogDirs(t.Context(), 0, map[observed.TopicPartition]string{at(topic, 0): "/no/such/dir"})
	if answer := answers[at(topic, 0)]; err != nil || !isKafkas(answer) {
		t.Errorf("to a directory that the broker does not have: %v, %v", answers, err)
	}
}

// throttled waits until the throttled replica lists of a topic have these entries.
func (m *moveContract) throttled(t *testing.T, topic string, want observed.ThrottledReplicas) {
	t.Helper()
	Eventually(t, func(ctx context.Context) error {
		m.Go()
		lists, err := m.ThrottledReplicas(ctx, []string{topic})
		if err != nil {
			return err
		}
		got, ok := lists[topic].Get()
		if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" || !ok {
			return fmt.Errorf("throttled (-want +got), %w:\n%s", lists[topic].Err(), diff)
		}
		return nil
	})
}

// throttle adds or removes entries of topics, and fails unless each has this result.
func throttle(t *testing.T, change func(context.Context, map[string]observed.ThrottledReplicas) (map[string]error, error), entries observed.ThrottledReplicas, want map[string]error) {
	t.Helper()
	asked := map[string]observed.ThrottledReplicas{}
	for topic := range want {
		asked[topic] = entries
	}
	answers, err := change(t.Context(), asked)
	if err != nil {
		t.Fatal(err)
	}
	for topic, w := range want {
		if got, answered := answers[topic]; !answered || !errors.Is(got, w) {
			t.Errorf("%s: got %v (answered: %t), want %v", topic, got, answered, w)
		}
	}
}

func (m *moveContract) lists(t *testing.T) {
	const topic, gone = "move-throttled", "move-gone"
	m.moved.create(t, topic, []int32{0, 1})
	of := func(entries ...string) observed.ThrottledReplicas {
		return observed.ThrottledReplicas{Leaders: entries}
	}
	ours := observed.ThrottledReplicas{Leaders: []string{"0:0", "0:1"}, Followers: []string{"0:2"}}
	fine := map[string]error{topic: nil}
	throttle(t, m.AddThrottledReplicas, of("7:9"), fine)
	for range 2 {
		throttle(t, m.AddThrottledReplicas, ours, map[string]error{topic: nil, gone: kafkaclient.ErrUnknownTopic})
	}
	m.throttled(t, topic, observed.ThrottledReplicas{Leaders: []string{"7:9", "0:0", "0:1"}, Followers: []string{"0:2"}})
	// The entries that were just added must stay, even if a broker does not show them yet.
	throttle(t, m.AddThrottledReplicas, of("8:9"), fine)
	throttle(t, m.RemoveThrottledReplicas, ours, map[string]error{topic: nil, gone: kafkaclient.ErrUnknownTopic})
	m.throttled(t, topic, of("7:9", "8:9"))
	for range 2 {
		throttle(t, m.RemoveThrottledReplicas, of("7:9", "8:9"), fine)
	}
	m.throttled(t, topic, observed.ThrottledReplicas{})
	if lists, err := m.ThrottledReplicas(t.Context(), []string{gone}); err != nil || len(lists) > 0 {
		t.Errorf("of a topic that does not exist: %v, %v", lists, err)
	}
}

func (m *moveContract) fullList(t *testing.T) {
	const topic, fit = "move-full", 32_000 / len("1000:0,")
	m.moved.create(t, topic, []int32{0})
	var many observed.ThrottledReplicas
	for i := range 5_000 {
		many.Leaders = append(many.Leaders, fmt.Sprintf("%d:0", 1_000+i))
	}
	throttle(t, m.AddThrottledReplicas, many, map[string]error{topic: kafkaclient.ErrThrottledReplicasFull})
	m.throttled(t, topic, observed.ThrottledReplicas{Leaders: many.Leaders[:fit]})
	throttle(t, m.RemoveThrottledReplicas, many, map[string]error{topic: nil})
	m.throttled(t, topic, observed.ThrottledReplicas{})
}

// hasRates waits until a broker reports these throttle rates.
func (m *moveContract) hasRates(t *testing.T, broker int32, want observed.ThrottleRates) {
	t.Helper()
	Eventually(t, func(ctx context.Context) error {
		m.Go()
		got, err := m.ThrottleRates(ctx, broker)
		if diff := cmp.Diff(want, got); err == nil && diff != "" {
			err = fmt.Errorf("rates of broker %d (-want +got):\n%s", broker, diff)
		}
		return err
	})
}

func (m *moveContract) setRates(t *testing.T, broker int32, rates observed.ThrottleRates) {
	t.Helper()
	if err := m.SetThrottleRates(t.Context(), broker, rates); err != nil {
		t.Fatal(err)
	}
}

func (m *moveContract) rates(t *testing.T) {
	all := observed.ThrottleRates{Leader: new(int64(50_000_000)), Follower: new(int64(60_000_000)), WithinBroker: new(int64(70_000_000))}
	m.setRates(t, 1, all)
	m.hasRates(t, 1, all)
	m.hasRates(t, 0, observed.ThrottleRates{})
	m.setRates(t, 1, observed.ThrottleRates{Follower: new(int64(1_000_000))})
	m.hasRates(t, 1, observed.ThrottleRates{Follower: new(int64(1_000_000))})
	m.setRates(t, 1, observed.ThrottleRates{})
	m.hasRates(t, 1, observed.ThrottleRates{})
}

// leads waits until a broker leads the only partition of a topic.
func (m *moveContract) leads(t *testing.T, topic string, broker int32) {
	t.Helper()
	Eventually(t, func(ctx context.Context) error {
		m.Go()
		partitions, err := m.Partitions(ctx)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(partitions, func(p observed.Partition) bool { return p.Topic == topic })
		if i < 0 || partitions[i].Leader != broker || partitions[i].TopicID == "" {
			return fmt.Errorf("broker %d does not lead %s: %+v", broker, topic, partitions[max(i, 0)])
		}
		return nil
	})
}

func (m *moveContract) election(t *testing.T) {
	const topic = "move-elect"
	m.moved.create(t, topic, []int32{0, 1})
	m.moved.reassign(t, topic, 0, []int32{1, 0}, nil)
	m.moved.settles(t, topic, []int32{1, 0})
	m.leads(t, topic, 0)
	for range 2 { // the second time it is not needed
		answers, err := m.ElectLeaders(t.Context(), []observed.TopicPartition{at(topic, 0), at("move-gone", 0), at(topic, 5)})
		answeredAll(t, answers, err, map[observed.TopicPartition]error{
			at(topic, 0): nil, at("move-gone", 0): kafkaclient.ErrUnknownTopic, at(topic, 5): kafkaclient.ErrUnknownTopic,
		})
		m.leads(t, topic, 1)
	}
}

func (m *moveContract) endOffsets(t *testing.T) {
	const topic = "move-written"
	m.moved.create(t, topic, []int32{0, 1}, []int32{1, 0})
	if err := m.Write(t.Context(), topic); err != nil {
		t.Fatal(err)
	}
	asked := []observed.TopicPartition{at(topic, 0), at(topic, 1), at("move-gone", 0)}
	Eventually(t, func(ctx context.Context) error {
		m.Go()
		leader, err1 := m.EndOffsets(ctx, 0, asked)
		follower, err2 := m.EndOffsets(ctx, 1, asked)
		other, err3 := m.EndOffsets(ctx, 2, asked)
		if err := errors.Join(err1, err2, err3); err != nil {
			return err
		}
		if len(leader) != 2 || leader[asked[0]] <= 0 || !cmp.Equal(leader, follower) || len(other) > 0 {
			return fmt.Errorf("the leader's end offsets %v, the follower's %v, those of a broker that has none %v", leader, follower, other)
		}
		return nil
	})
}

func (m *moveContract) stopped(t *testing.T) {
	m.moved.create(t, "move-cancelled", []int32{0, 1})
	m.moved.create(t, "move-led", []int32{2, 1})
	m.Stop(t, 2)

	// A reassignment to a stopped broker stays in flight until the broker is back.
	m.moved.reassign(t, "move-cancelled", 0, []int32{2, 1}, nil)
	for range 2 { // the second time nothing is in flight
		answers, err := m.CancelReassignments(t.Context(), []observed.TopicPartition{at("move-cancelled", 0), at("move-led", 0), at("move-gone", 0)})
		answeredAll(t, answers, err, map[observed.TopicPartition]error{
			at("move-cancelled", 0): nil, at("move-led", 0): nil, at("move-gone", 0): kafkaclient.ErrUnknownTopic,
		})
		// The replica that would have been removed comes last.
		m.moved.settles(t, "move-cancelled", []int32{1, 0})
	}

	m.leads(t, "move-led", 1)
	answers, err := m.ElectLeaders(t.Context(), []observed.TopicPartition{at("move-led", 0)})
	if answer := answers[at("move-led", 0)]; err != nil || answer == nil || !kafkaclient.IsRetriable(answer) {
		t.Errorf("electing a stopped broker: %v, %v", answers, err)
	}

	rates := observed.ThrottleRates{Leader: new(int64(50_000_000))}
	m.setRates(t, 2, rates)
	if _, err := m.ThrottleRates(t.Context(), 2); !errors.Is(err, kafkaclient.ErrUnreachable) {
		t.Errorf("the throttle of a stopped broker: %v", err)
	}
	m.Start(t, 2)
	m.hasRates(t, 2, rates)
	m.setRates(t, 2, observed.ThrottleRates{})
	m.hasRates(t, 2, observed.ThrottleRates{})
}
