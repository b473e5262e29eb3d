package simulated_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	testingclock "k8s.io/utils/clock/testing"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

var (
	_ proposal.Kafka = (*simulated.Cluster)(nil)
	_ executor.Kafka = (*simulated.Cluster)(nil)
)

const mb = 1_000_000

func brokers(n int32, bandwidth int64) []simulated.Broker {
	var out []simulated.Broker
	for id := range n {
		out = append(out, simulated.Broker{ID: id, Bandwidth: bandwidth})
	}
	return out
}

func cluster(opts simulated.Options) *simulated.Cluster {
	return simulated.New(testingclock.NewFakeClock(time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)), opts)
}

func TestSimulatorReassignsPartitionsLikeRealKafka(t *testing.T) {
	c := cluster(simulated.Options{Brokers: brokers(3, 0)})
	kafkatest.ReassignContract(t, kafkatest.Moved{
		Reassigner: c,
		Create: func(_ context.Context, topic string, replicas ...[]int32) error {
			c.Create(topic, replicas, mb)
			return nil
		},
		Go: func(string) { c.Step(time.Second) },
	})
}

// movable is a cluster for the contracts.
func movable(opts simulated.Options) (*simulated.Cluster, kafkatest.Movable) {
	opts.Brokers = brokers(3, 0)
	for i := range opts.Brokers {
		opts.Brokers[i].LogDirs = []simulated.LogDir{{Path: "/a", Total: 1000 * mb}, {Path: "/b", Total: 1000 * mb}, {Path: "/c", Total: 1000 * mb}}
	}
	c := cluster(opts)
	return c, kafkatest.Movable{
		Mover: c,
		Create: func(_ context.Context, topic string, replicas ...[]int32) error {
			c.Create(topic, replicas)
			return nil
		},
		Write: func(_ context.Context, topic string) error {
			return write(c, observed.TopicPartition{Topic: topic}, 1000)
		},
		Stop: func(_ *testing.T, id int32) {
			c.Kill(id)
			c.Step(10 * time.Second)
		},
		Start: func(_ *testing.T, id int32) { c.Start(id) },
		Go:    func() { c.Step(time.Second) },
	}
}

// write produces to a partition for one simulated second.
func write(c *simulated.Cluster, p observed.TopicPartition, bytes int64) error {
	before := c.Damage().FailedWrites
	c.Write(p.Topic, p.Partition, bytes)
	c.Step(time.Second)
	c.Write(p.Topic, p.Partition, 0)
	if c.Damage().FailedWrites > before {
		return kafkatest.ErrTooFewInSync
	}
	return nil
}

func TestSimulatorMovesReplicasLikeRealKafka(t *testing.T) {
	_, m := movable(simulated.Options{})
	kafkatest.MoveContract(t, m)
}

func TestSimulatorBehavesLikeRealKafka3WithKRaftOrZooKeeper(t *testing.T) {
	for name, release := range simulated.Kafka3 {
		t.Run(name, func(t *testing.T) {
			c, m := movable(simulated.Options{Release: release})
			kafkatest.Kafka3Contract(t, kafkatest.Kafka3{Movable: m, Describer: c, ZooKeeper: release == simulated.ZooKeeper3})
		})
	}
}

func TestSimulatorReactsToBrokerAndDiskFailuresLikeRealKafka(t *testing.T) {
	for version, waits := range map[string]bool{"4.2": true, "4.3": false} {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			c, m := movable(simulated.Options{WaitsForAllReplicas: waits, Topics: simulated.TopicConfig{RecordBytes: kafkatest.RecordBytes}})
			kafkatest.FaultContract(t, kafkatest.Faulty{
				Movable: m, User: c, WaitsForAllReplicas: waits,
				Hide: func(_ *testing.T, topic string) { c.Hide(topic, true) },
				Produce: func(_ context.Context, p observed.TopicPartition, records int) error {
					return write(c, p, int64(records)*kafkatest.RecordBytes)
				},
				Retain: func(_ *testing.T, topic string, bytes int64) {
					c.Configure(topic, simulated.TopicConfig{RecordBytes: kafkatest.RecordBytes, RetentionBytes: bytes})
				},
				MinInSync: func(_ *testing.T, topic string, replicas int) {
					c.Configure(topic, simulated.TopicConfig{RecordBytes: kafkatest.RecordBytes, MinInSync: replicas})
				},
				SetLeaders: func(_ *testing.T, topic, text string) { c.SetLists(topic, text, "") },
				Cordon:     func(_ *testing.T, id int32, path string) { c.Cordon(id, path) },
				Break:      func(_ *testing.T, id int32, path string) { c.Fill(id, path, 1000*mb) },
				Kill:       func(_ *testing.T, id int32) { c.Kill(id) },
			})
		})
	}
}

// partition returns one partition as the cluster shows it.
func partition(t *testing.T, c *simulated.Cluster, topic string, id int32) observed.Partition {
	t.Helper()
	all, err := c.Partitions(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range all {
		if p.Topic == topic && p.ID == id {
			return p
		}
	}
	t.Fatalf("no partition %s-%d", topic, id)
	return observed.Partition{}
}

func reassign(t *testing.T, c *simulated.Cluster, topic string, id int32, replicas ...int32) error {
	t.Helper()
	answers, err := c.Reassign(t.Context(), map[string]map[int32][]int32{topic: {id: replicas}})
	if err != nil {
		t.Fatal(err)
	}
	return answers[topic][id]
}

func want(t *testing.T, c *simulated.Cluster, replicas, inSync, adding, removing []int32) {
	t.Helper()
	p := partition(t, c, "t", 0)
	if diff := cmp.Diff([][]int32{replicas, inSync, adding, removing}, [][]int32{p.Replicas, p.InSync, p.Adding, p.Removing}); diff != "" {
		t.Fatalf("replicas, in sync, adding, removing (-want +got):\n%s", diff)
	}
}

func TestNewReplicasShareTheBandwidthOfTheLeaderTheyCopyFrom(t *testing.T) {
	c := cluster(simulated.Options{Brokers: brokers(5, 10*mb)})
	c.Create("t", [][]int32{{0, 1}, {0, 2}}, 100*mb)
	for id := range int32(2) {
		if err := reassign(t, c, "t", id, 0, 3+id); err != nil {
			t.Fatal(err)
		}
	}
	c.Step(19 * time.Second)
	want(t, c, []int32{0, 3, 1}, []int32{0, 1}, []int32{3}, []int32{1})
	c.Step(time.Second)
	want(t, c, []int32{0, 3}, []int32{0, 3}, nil, nil)
}

func TestCancelingAReassignmentMovesTheOutgoingReplicaToTheEnd(t *testing.T) {
	c := cluster(simulated.Options{Brokers: brokers(4, 10*mb)})
	c.Create("t", [][]int32{{0, 1, 2}}, 100*mb)
	if err := reassign(t, c, "t", 0, 3, 1, 2); err != nil {
		t.Fatal(err)
	}
	c.Step(time.Second)
	answers, err := c.CancelReassignments(t.Context(), []observed.TopicPartition{{Topic: "t"}})
	if err := errors.Join(err, answers[observed.TopicPartition{Topic: "t"}]); err != nil {
		t.Fatal(err)
	}
	want(t, c, []int32{1, 2, 0}, []int32{0, 1, 2}, nil, nil)
}

func TestReassignmentsToCordonedBrokersAreRefused(t *testing.T) {
	c := cluster(simulated.Options{Brokers: brokers(4, 0)})
	c.Create("t", [][]int32{{0, 1, 2}})
	c.Cordon(2, "*")
	if err := reassign(t, c, "t", 0, 0, 3, 2); !errors.Is(err, kafkaclient.ErrInvalidReplicaAssignment) {
		t.Errorf("got %v", err)
	}
	if err := reassign(t, c, "t", 0, 0, 3, 1); err != nil {
		t.Error(err)
	}
}

func ptr(n int64) *int64 { return &n }

func TestLeaderThrottleSlowsEveryOutOfSyncReplica(t *testing.T) {
	c := cluster(simulated.Options{Brokers: brokers(4, 100*mb)})
	c.Create("t", [][]int32{{0, 1}}, 100*mb)
	c.Write("t", 0, mb)
	c.Kill(1)
	c.Step(20 * time.Second)
	want(t, c, []int32{0, 1}, []int32{0}, nil, nil)
	_, err := c.AddThrottledReplicas(t.Context(), map[string]observed.ThrottledReplicas{"t": {Leaders: []string{"0:0"}}})
	if err := errors.Join(err, c.SetThrottleRates(t.Context(), 0, observed.ThrottleRates{Leader: ptr(3 * mb)})); err != nil {
		t.Fatal(err)
	}
	c.Start(1)
	c.Step(8 * time.Second)
	want(t, c, []int32{0, 1}, []int32{0}, nil, nil)
	c.Step(3 * time.Second)
	want(t, c, []int32{0, 1}, []int32{0, 1}, nil, nil)
}

func TestADeadBrokerLeadsNothing(t *testing.T) {
	c := cluster(simulated.Options{Brokers: brokers(3, 0)})
	c.Create("t", [][]int32{{0, 1}}, mb)
	c.Create("alone", [][]int32{{0}}, mb)
	c.Kill(0)
	c.Step(5 * time.Second)
	if p := partition(t, c, "t", 0); p.Leader != 0 {
		t.Errorf("fenced too early: %+v", p)
	}
	c.Step(5 * time.Second)
	if p := partition(t, c, "t", 0); p.Leader != 1 {
		t.Errorf("got %+v", p)
	}
	if p := partition(t, c, "alone", 0); p.Leader != -1 || len(p.InSync) != 0 {
		t.Errorf("got %+v", p)
	}
	if _, err := c.Replicas(t.Context(), 0); !errors.Is(err, kafkaclient.ErrUnreachable) {
		t.Errorf("got %v", err)
	}
	c.Start(0)
	c.Step(2 * time.Second)
	want(t, c, []int32{0, 1}, []int32{1, 0}, nil, nil)
	if p := partition(t, c, "alone", 0); p.Leader != 0 {
		t.Errorf("got %+v", p)
	}
	tp := observed.TopicPartition{Topic: "t"}
	if answers, err := c.ElectLeaders(t.Context(), []observed.TopicPartition{tp}); errors.Join(err, answers[tp]) != nil || partition(t, c, "t", 0).Leader != 0 {
		t.Errorf("got %v, %v", answers, err)
	}
}

func TestAFullDiskGoesOffline(t *testing.T) {
	dirs := []simulated.LogDir{{Path: "/a", Total: 150 * mb}, {Path: "/b", Total: 1000 * mb}}
	c := cluster(simulated.Options{Brokers: []simulated.Broker{{ID: 0}, {ID: 1, Bandwidth: 10 * mb, LogDirs: dirs}}})
	c.Create("t", [][]int32{{0}, {0}}, 100*mb)
	for id := range int32(2) {
		tp := observed.TopicPartition{Topic: "t", Partition: id}
		if answers, err := c.AlterReplicaLogDirs(t.Context(), 1, map[observed.TopicPartition]string{tp: "/a"}); errors.Join(err, answers[tp]) != nil {
			t.Fatal(answers, err)
		}
		if err := reassign(t, c, "t", id, 0, 1); err != nil {
			t.Fatal(err)
		}
	}
	c.Step(10 * time.Second)
	if got, err := c.Replicas(t.Context(), 1); err != nil || got[0].Usable != 50*mb || len(got[0].Held) != 2 || got[1].Replicas != 0 {
		t.Errorf("got %+v, %v", got, err)
	}
	c.Step(time.Minute)
	if got, err := c.Replicas(t.Context(), 1); err != nil || !got[0].Offline || got[1].Offline {
		t.Errorf("got %+v, %v", got, err)
	}
	want(t, c, []int32{0, 1}, []int32{0}, []int32{1}, nil)
}

func TestReplicaMovesBetweenLogDirsOfABrokerAtTheThrottledRate(t *testing.T) {
	dirs := []simulated.LogDir{{Path: "/a", Total: 1000 * mb}, {Path: "/b", Total: 1000 * mb}}
	c := cluster(simulated.Options{Brokers: []simulated.Broker{{ID: 0, LogDirs: dirs}}})
	c.Create("t", [][]int32{{0}}, 100*mb)
	if err := c.SetThrottleRates(t.Context(), 0, observed.ThrottleRates{WithinBroker: ptr(10 * mb)}); err != nil {
		t.Fatal(err)
	}
	tp := observed.TopicPartition{Topic: "t"}
	if answers, err := c.AlterReplicaLogDirs(t.Context(), 0, map[observed.TopicPartition]string{tp: "/b"}); errors.Join(err, answers[tp]) != nil {
		t.Fatal(answers, err)
	}
	held := func() (a, b []observed.Replica) {
		got, err := c.Replicas(t.Context(), 0)
		if err != nil {
			t.Fatal(err)
		}
		return got[0].Held, got[1].Held
	}
	c.Step(5 * time.Second)
	if a, b := held(); len(a) != 1 || len(b) != 1 || !b[0].Future || b[0].Bytes != 50*mb || b[0].Lag != 50*mb {
		t.Errorf("got %+v, %+v", a, b)
	}
	c.Step(5 * time.Second)
	if a, b := held(); len(a) != 0 || len(b) != 1 || b[0].Future {
		t.Errorf("got %+v, %+v", a, b)
	}
}

func TestBrokersShowARecreatedTopicOnlyAfterTheConfiguredMetadataDelay(t *testing.T) {
	c := cluster(simulated.Options{Brokers: brokers(2, 0), Behind: 2 * time.Second})
	c.Create("t", [][]int32{{0}}, mb)
	c.Step(2 * time.Second)
	before := partition(t, c, "t", 0)
	c.Delete("t")
	c.Create("t", [][]int32{{1}}, mb)
	if now := partition(t, c, "t", 0); now.TopicID != before.TopicID {
		t.Errorf("known too early: %+v", now)
	}
	c.Step(2 * time.Second)
	if now := partition(t, c, "t", 0); now.TopicID == before.TopicID || now.Leader != 1 {
		t.Errorf("got %+v", now)
	}
}

func TestInjectedFaultsRefuseCallsOrLoseTheirResponses(t *testing.T) {
	c := cluster(simulated.Options{Brokers: brokers(3, mb)})
	c.Create("t", [][]int32{{0}}, 100*mb)
	refused := errors.New("refused")
	c.Fail(func(call simulated.Call) simulated.Fault {
		switch call.Write {
		case 1:
			return simulated.Fault{Err: refused}
		case 2:
			return simulated.Fault{Lost: true}
		}
		return simulated.Fault{}
	})
	lists := map[string]map[int32][]int32{"t": {0: {0, 1}}}
	if _, err := c.Reassign(t.Context(), lists); !errors.Is(err, refused) {
		t.Errorf("got %v", err)
	}
	want(t, c, []int32{0}, []int32{0}, nil, nil)
	if _, err := c.Reassign(t.Context(), lists); !errors.Is(err, kafkaclient.ErrTimeout) {
		t.Errorf("got %v", err)
	}
	want(t, c, []int32{0, 1}, []int32{0}, []int32{1}, nil)
	if calls := c.Calls(); calls["Reassign"] != 2 || calls["Partitions"] != 2 || c.Writes() != 2 {
		t.Errorf("got %v", calls)
	}
}

func BenchmarkStep(b *testing.B) {
	c := cluster(simulated.Options{Brokers: brokers(150, 100*mb)})
	lists := map[int32][]int32{}
	var replicas [][]int32
	for i := range int32(71_600) {
		replicas = append(replicas, []int32{i % 150, (i + 7) % 150, (i + 31) % 150})
		if i < 1500 {
			lists[i] = []int32{i % 150, (i + 7) % 150, (i + 32) % 150}
		}
	}
	c.Create("t", replicas, 600*mb)
	if _, err := c.Reassign(b.Context(), map[string]map[int32][]int32{"t": lists}); err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		c.Step(time.Second)
		if _, err := c.Partitions(b.Context()); err != nil {
			b.Fatal(err)
		}
	}
}
