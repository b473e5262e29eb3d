package replicationfactor_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	testingclock "k8s.io/utils/clock/testing"

	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/ccexecutor"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/replicationfactor"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

const gb = int64(1_000_000_000)

// store is what outlasts a process.
type store struct {
	data []byte
	err  error
	// saving, if set, happens during each Save.
	saving func()
}

func (s *store) Load(context.Context) ([]byte, error) { return s.data, s.err }

func (s *store) Save(_ context.Context, data []byte) error {
	if s.saving != nil {
		s.saving()
	}
	if s.err == nil {
		s.data = data
	}
	return s.err
}

// engine is a builtin engine on a simulated cluster.
type engine struct {
	*replicationfactor.Engine
	t     testing.TB
	kafka *kafka
	clock *testingclock.FakeClock
	locks *moves.Locks
	store *store
	// limits are known beside Kafka.
	limits    replicationfactor.Limits
	limitsErr error
	// followed are the sessions that somebody asks about all the while.
	followed map[string]string
	stalled  int
}

// kafka is a simulated cluster some of which a test can hide.
type kafka struct {
	*simulated.Cluster
	// unread topics, and brokers that do not show their disks.
	unread  map[string]error
	unasked map[int32]error
	// refused are topics of which Kafka changes nothing.
	refused map[string]error
	// reassigns counts the calls of the builtin engine that move replicas.
	reassigns int
	// reading, if set, may change each reading of partitions; disks are shown in place of a broker's own.
	reading func([]observed.Partition) []observed.Partition
	disks   map[int32][]observed.LogDir
}

// Partitions are read through k.reading.
func (k *kafka) Partitions(ctx context.Context) ([]observed.Partition, error) {
	all, err := k.Cluster.Partitions(ctx)
	if err == nil && k.reading != nil {
		all = k.reading(slices.Clone(all))
	}
	return all, err
}

func (k *kafka) TopicPartitions(ctx context.Context, names []string) (map[string]observed.Value[observed.Topic], error) {
	out, err := k.Cluster.TopicPartitions(ctx, names)
	for _, name := range names {
		if unread := k.unread[name]; err == nil && unread != nil {
			out[name] = observed.Unknown[observed.Topic](unread)
		}
		if topic, known := out[name].Get(); known && k.reading != nil {
			topic.Partitions = k.reading(topic.Partitions)
			out[name] = observed.Known(topic)
		}
	}
	return out, err
}

func (k *kafka) Replicas(ctx context.Context, id int32) ([]observed.LogDir, error) {
	if err := k.unasked[id]; err != nil {
		return nil, err
	}
	if dirs := k.disks[id]; dirs != nil {
		return dirs, nil
	}
	return k.Cluster.Replicas(ctx, id)
}

func (k *kafka) Reassign(ctx context.Context, lists map[string]map[int32][]int32) (map[string]map[int32]error, error) {
	k.reassigns++
	lists = maps.Clone(lists)
	refused := map[string]map[int32]error{}
	for name, partitions := range lists {
		if err := k.refused[name]; err != nil {
			refused[name] = map[int32]error{}
			for id := range partitions {
				refused[name][id] = err
			}
			delete(lists, name)
		}
	}
	out, err := k.Cluster.Reassign(ctx, lists)
	if err == nil {
		maps.Copy(out, refused)
	}
	return out, err
}

// brokers are on three racks in turn.
func brokers(n int32) (out []simulated.Broker) {
	for id := range n {
		out = append(out, simulated.Broker{ID: id, Rack: string('a' + id%3), Bandwidth: gb, LogDirs: []simulated.LogDir{{Path: "/data", Total: 1000 * gb}}})
	}
	return out
}

func newEngine(t testing.TB, n int32) *engine {
	return newEngineOn(t, simulated.Options{Brokers: brokers(n)})
}

func newEngineOn(t testing.TB, opts simulated.Options) *engine {
	clock := testingclock.NewFakeClock(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	e := &engine{t: t, clock: clock, followed: map[string]string{}, store: &store{}, kafka: &kafka{Cluster: simulated.New(clock, opts), unread: map[string]error{}, unasked: map[int32]error{}, refused: map[string]error{}}}
	e.restart()
	return e
}

// restart leaves nothing of what the process remembers.
func (e *engine) restart() {
	e.locks = &moves.Locks{}
	e.Engine = replicationfactor.New(e.kafka, replicationfactor.Options{
		Name: "a test", Clock: e.clock, Store: e.store, Locks: e.locks, ReportStalledReplicas: func(copies int) { e.stalled = copies },
		CruiseControl:   func(at cruisecontrol.Location) ccexecutor.CruiseControl { return &cruisecontrol.Client{URL: at.URL} },
		ClusterSettings: func(context.Context) (replicationfactor.Limits, error) { return e.limits, e.limitsErr },
	})
}

// topic makes one whose replicas are all in sync.
func (e *engine) topic(name string, bytes int64, replicas ...[]int32) {
	e.kafka.Create(name, replicas, bytes)
}

// change begins to change one topic.
func (e *engine) change(topic string, factor int16) replicationfactor.Started {
	e.t.Helper()
	all, err := e.ChangeReplicas(e.t.Context(), map[string]int16{topic: factor})
	if err != nil {
		e.t.Fatal(err)
	}
	if len(all) != 1 || (all[topic].Err == nil) == (all[topic].Session == "") {
		e.t.Fatalf("answered %+v", all)
	}
	return all[topic]
}

// begin is change that has to begin something.
func (e *engine) begin(topic string, factor int16) (session string) {
	e.t.Helper()
	started := e.change(topic, factor)
	if started.Err != nil {
		e.t.Fatal(started.Err)
	}
	e.followed[topic] = started.Session
	return started.Session
}

// turns takes some, and lets time pass after each; all that are needed if n is zero.
func (e *engine) turns(n int) {
	e.t.Helper()
	for i := 0; n == 0 || i < n; i++ {
		after, err := e.Turn(e.t.Context(), false)
		if err != nil {
			e.t.Fatal(err)
		}
		if after == 0 {
			return
		}
		e.kafka.Step(after)
		if _, err := e.PollReplicas(e.t.Context(), e.followed); err != nil {
			e.t.Fatal(err)
		}
		if i == 10_000 {
			e.t.Fatal("it does not end")
		}
	}
}

func (e *engine) poll(topic, session string) replicationfactor.Progress {
	e.t.Helper()
	all, err := e.PollReplicas(e.t.Context(), map[string]string{topic: session})
	if err != nil || len(all) != 1 {
		e.t.Fatalf("%v, %v", all, err)
	}
	return all[topic]
}

// wantProgress fails the test unless a session stands so.
func (e *engine) wantProgress(topic, session string, state replicationfactor.State, parts ...string) {
	e.t.Helper()
	got := e.poll(topic, session)
	if got.State != state {
		e.t.Errorf("session %s: %+v, want state %d", session, got, state)
	}
	for _, part := range parts {
		if !strings.Contains(got.Message, part) {
			e.t.Errorf("session %s: %q does not say %q", session, got.Message, part)
		}
	}
}

// partitionsOf returns the partitions of a topic as the controller knows them.
func (e *engine) partitionsOf(topic string) []observed.Partition {
	e.t.Helper()
	topics, err := e.kafka.Cluster.TopicPartitions(e.t.Context(), []string{topic})
	if err != nil {
		e.t.Fatal(err)
	}
	seen, _ := topics[topic].Get()
	return seen.Partitions
}

// wantFactor wants all partitions of a topic to have so many replicas in sync.
func (e *engine) wantFactor(topic string, factor int) {
	e.t.Helper()
	for _, p := range e.partitionsOf(topic) {
		if len(p.Replicas) != factor || len(p.InSync) != factor || len(p.Adding)+len(p.Removing) > 0 {
			e.t.Errorf("%s-%d is %+v, want %d replicas", topic, p.ID, p, factor)
		}
	}
}

func (e *engine) wantReplicas(topic string, want ...[]int32) {
	e.t.Helper()
	var got [][]int32
	for _, p := range e.partitionsOf(topic) {
		got = append(got, p.Replicas)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		e.t.Errorf("replicas of %s (-want +got):\n%s", topic, diff)
	}
}

func (e *engine) wantThrottled(want ...string) {
	e.t.Helper()
	if got := e.kafka.Throttled(); !slices.Equal(got, want) {
		e.t.Errorf("throttled are %q, not %q", got, want)
	}
}

// calls are those that a function makes.
func (e *engine) calls(do func()) map[string]int {
	before := e.kafka.Calls()
	do()
	after := e.kafka.Calls()
	for name, n := range before {
		if after[name] -= n; after[name] == 0 {
			delete(after, name)
		}
	}
	return after
}

func (e *engine) wantWrites(want int, do func()) {
	e.t.Helper()
	before := e.kafka.Writes()
	do()
	if got := e.kafka.Writes() - before; got != want {
		e.t.Errorf("%d calls that write, want %d", got, want)
	}
}

func TestNewReplicasAreCopiedWithAReplicationThrottle(t *testing.T) {
	e := newEngine(t, 3)
	e.topic("t", 10*gb, []int32{0}, []int32{1}, []int32{2, 0, 1})
	var started replicationfactor.Started
	calls := e.calls(func() { started = e.change("t", 3) })
	if id := e.partitionsOf("t")[0].TopicID; started.Session != "builtin:"+id+":3" || started.Message != "" {
		t.Errorf("started %+v", started)
	}
	// Partitions is how the simulated cluster reads those of a topic.
	want := map[string]int{"Partitions": 1, "DescribeCluster": 1, "Quorum": 1, "Features": 1, "Replicas": 3, "BrokerConfig": 3}
	if diff := cmp.Diff(want, calls); diff != "" {
		t.Errorf("calls (-want +got):\n%s", diff)
	}
	e.wantProgress("t", started.Session, replicationfactor.Waiting, "1 of 3 partitions have 3 replicas (33 %)", "wait for their turn")
	e.turns(1)
	e.wantProgress("t", started.Session, replicationfactor.Running, "1 of 3 partitions have 3 replicas (33 %), 2 in flight until the replicas on brokers ")
	if len(e.kafka.Throttled()) == 0 {
		t.Error("nothing is throttled")
	}
	for _, p := range e.partitionsOf("t") {
		if len(p.Adding) > 1 {
			t.Errorf("two replicas of a partition are copied at a time: %+v", p)
		}
	}
	e.turns(0)
	e.wantProgress("t", started.Session, replicationfactor.Done, "3 of 3 partitions have 3 replicas (100 %)")
	e.wantFactor("t", 3)
	e.wantThrottled()
	if e.store.data != nil {
		t.Error("something is stored after the end")
	}
	if after, err := e.Turn(t.Context(), false); after != 0 || err != nil {
		t.Errorf("after the end there is a turn after %s, %v", after, err)
	}
}

func TestFactorDecreaseRemovesReplicasWithOneKafkaCall(t *testing.T) {
	e := newEngine(t, 3)
	e.topic("t", gb, []int32{0, 1, 2}, []int32{1, 2, 0})
	session := e.begin("t", 1)
	e.wantWrites(1, func() { e.turns(1) })
	e.wantReplicas("t", []int32{0}, []int32{1})
	e.wantProgress("t", session, replicationfactor.Done)
	if calls := e.calls(func() { e.turns(0) }); len(calls) > 0 {
		t.Errorf("nothing has to be copied, and there are calls %v", calls)
	}
}

func (e *engine) clusterID() string {
	e.t.Helper()
	r, err := e.kafka.DescribeCluster(e.t.Context())
	if err != nil {
		e.t.Fatal(err)
	}
	return r.ClusterID
}

func TestFactorChangeRequestedTwiceIsStartedOnce(t *testing.T) {
	e := newEngine(t, 3)
	e.topic("t", 10*gb, []int32{0}, []int32{1})
	first := e.change("t", 2)
	for _, turns := range []int{1, 2} {
		calls := e.calls(func() {
			if diff := cmp.Diff(first, e.change("t", 2)); diff != "" {
				t.Errorf("begun again (-first +again):\n%s", diff)
			}
		})
		if diff := cmp.Diff(map[string]int{"Partitions": 1}, calls); diff != "" {
			t.Errorf("calls (-want +got):\n%s", diff)
		}
		e.turns(turns)
	}
	e.turns(0)
	e.wantWrites(0, func() { e.begin("t", 2); e.turns(0) })
}

func TestReplicasAreNotCopiedTwiceIfTheOperatorRestarts(t *testing.T) {
	e := newEngine(t, 3)
	e.topic("t", 100*gb, []int32{0})
	session := e.begin("t", 3)
	e.turns(3)
	e.restart()
	e.wantProgress("t", session, replicationfactor.Running)
	if again := e.begin("t", 3); again != session {
		t.Errorf("begun again as %s, want %s", again, session)
	}
	e.turns(0)
	e.wantProgress("t", session, replicationfactor.Done)
	e.wantFactor("t", 3)
	e.wantThrottled()
	if copied := e.kafka.Copied(); copied != 200*gb {
		t.Errorf("%d GB were copied, want 200", copied/gb)
	}
}

func TestProgressIsUnknownIfTheChangeIDIsMalformedOrNoLongerMatchesTheTopic(t *testing.T) {
	for name, tc := range map[string]struct {
		session string
		// then is what somebody does after the change was done.
		then func(*engine)
		want string
	}{
		"somebody took a replica away afterwards": {then: func(e *engine) { e.reassign("t", 2); e.kafka.Step(time.Minute) }, want: "0 of 1 partitions"},
		"the topic is gone":                       {then: func(e *engine) { e.kafka.Delete("t") }, want: "the topic does not exist"},
		"the topic is another one":                {then: func(e *engine) { e.kafka.Delete("t"); e.topic("t", gb, []int32{0}) }, want: "created again"},
		"another engine began it":                 {session: "f8dbcd52-9d5a-4b8e-9f58-2dd4c06c1d1b", want: "not started by the builtin engine"},
		"it makes no sense":                       {session: "builtin:id-of-t:many", want: "not started by the builtin engine"},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEngine(t, 3)
			e.topic("t", gb, []int32{0})
			session := e.begin("t", 3)
			e.turns(0)
			if tc.session != "" {
				session = tc.session
			}
			if tc.then != nil {
				tc.then(e)
			}
			e.wantProgress("t", session, replicationfactor.Unknown, tc.want)
		})
	}
}

// reassign is what somebody else does to partition 0 of a topic.
func (e *engine) reassign(topic string, replicas ...int32) {
	e.t.Helper()
	answers, err := e.kafka.Cluster.Reassign(e.t.Context(), map[string]map[int32][]int32{topic: {0: replicas}})
	if err := errors.Join(err, answers[topic][0]); err != nil {
		e.t.Fatal(err)
	}
}

func TestFactorIncreaseFinishesAfterSomeoneElseCancelsItsReassignment(t *testing.T) {
	e := newEngine(t, 3)
	e.topic("t", 100*gb, []int32{0})
	session := e.begin("t", 2)
	e.turns(2)
	of := observed.TopicPartition{Topic: "t"}
	if answers, err := e.kafka.CancelReassignments(t.Context(), []observed.TopicPartition{of}); errors.Join(err, answers[of]) != nil {
		t.Fatal(answers, err)
	}
	e.turns(0)
	e.wantProgress("t", session, replicationfactor.Done)
}

func TestFactorChangeKeepsRunningWhileItsTopicCannotBeRead(t *testing.T) {
	e := newEngine(t, 3)
	e.topic("t", gb, []int32{0})
	session := e.begin("t", 3)
	e.kafka.unread["t"] = errors.New("not authorized")
	e.wantProgress("t", session, replicationfactor.Running, "could not be read: not authorized")
}

// What takes no time is never observed in flight, and a broker may not show it yet.
func TestFactorChangeIsNotRepeatedWhileBrokerMetadataDoesNotShowItYet(t *testing.T) {
	e := newEngineOn(t, simulated.Options{Brokers: brokers(4), Behind: 5 * time.Second})
	e.topic("down", gb, []int32{0, 1, 2})
	e.topic("up", gb, []int32{0})
	e.kafka.Step(10 * time.Second)
	down := e.begin("down", 2)
	e.wantWrites(1, func() { e.turns(1) })
	e.wantProgress("down", down, replicationfactor.Running, "does not show that yet")
	e.wantWrites(0, func() { e.begin("down", 2); e.turns(1) })
	up := e.begin("up", 2)
	for e.poll("up", up).State != replicationfactor.Done {
		e.turns(1)
		e.begin("up", 2)
	}
	e.turns(0)
	e.wantProgress("down", down, replicationfactor.Done)
	if copied := e.kafka.Copied(); copied != gb {
		t.Errorf("%d bytes were copied, want %d", copied, gb)
	}
}

func TestTopicsOfABatchSucceedOrFailIndependently(t *testing.T) {
	no, forbidden := errors.New("no"), errors.New("forbidden")
	e := newEngine(t, 5)
	e.topic("well", gb, []int32{1, 2})
	e.topic("up", gb, []int32{0})
	e.topic("down", gb, []int32{0, 1, 2})
	e.topic("refused", gb, []int32{0, 1, 2})
	e.kafka.refused["refused"] = no
	e.topic("unread", gb, []int32{0})
	e.kafka.unread["unread"] = forbidden
	e.topic("offline", gb, []int32{3})
	e.kafka.Kill(3)
	e.kafka.Step(time.Minute)
	got, err := e.ChangeReplicas(t.Context(), map[string]int16{"well": 2, "up": 2, "down": 2, "refused": 2, "unread": 2, "offline": 2, "gone": 2, "none": 0})
	if err != nil {
		t.Fatal(err)
	}
	for topic, want := range map[string]error{
		"well": nil, "up": nil, "down": nil, "refused": nil, "unread": forbidden, "gone": replicationfactor.ErrNoTopic, "none": replicationfactor.ErrNoTopic,
	} {
		if s, answered := got[topic]; !answered || !errors.Is(s.Err, want) || (s.Err != nil && !strings.Contains(s.Err.Error(), fmt.Sprintf("topic %q", topic))) {
			t.Errorf("%s: %+v, want error %v", topic, s, want)
		}
	}
	e.turns(1)
	e.wantProgress("refused", got["refused"].Session, replicationfactor.Unknown, "partition 0: no")
	e.turns(20)
	e.wantFactor("up", 2)
	e.wantFactor("down", 2)
}
