package integration

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/utils/clock"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/kafka/transport"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/test/gate"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/kafka/traffic"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestRebalanceResumesAfterTheExecutorIsKilledAtEachWrite drains one broker and then the other, again and again. Each time, the
// executor is killed at a different write, either before the write reaches Kafka, or after it took effect but before the response
// arrives. A new executor continues from the state in Kafka, and must move nothing twice.
func TestRebalanceResumesAfterTheExecutorIsKilledAtEachWrite(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Rebalance)
	t.Parallel()
	k := startKilled(t)
	load, err := traffic.Start(k.cluster.Bootstrap(), "orders")
	if err != nil {
		t.Fatal(err)
	}
	kinds := k.countWrites(t)
	if len(kinds) < 4 {
		t.Fatalf("the run makes only these kinds of changes: %v", kinds)
	}
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		for nth := 1; nth <= kinds[kind]; nth++ {
			for _, fate := range []gate.Fate{gate.Lose, gate.Mute} {
				t.Run(fmt.Sprintf("%s %d is %s", kind, nth, fate), func(t *testing.T) { k.round(t, kind, nth, fate) })
			}
		}
	}
	if report, err := load.Stop(t.Context()); err != nil || report.Lost > 0 || report.Refused > 0 {
		t.Errorf("%+v, %v", report, err)
	}
}

// killed is a cluster of three brokers with two log directories each, which clients can reach through a gate.
type killed struct {
	*moved
	gate  *gate.Gate
	turn  int
	rates map[int32]observed.ThrottleRates
}

// relayed has a client connect to another address of loopback, where relays listen at the ports of the brokers. The brokers and
// their other clients are unaffected.
type relayed struct{}

const relays = "127.0.0.2"

func (relayed) Check(context.Context, string) error { return nil }

func (relayed) Lookup(_ context.Context, _, port string) (transport.Host, error) {
	return transport.Host{IP: relays, Port: port}, nil
}

func startKilled(t *testing.T) *killed {
	t.Helper()
	k := &killed{moved: startMovedOn(t, kafkatest.Start(t, kafka.Options{Brokers: 3, LogDirs: 2})), gate: &gate.Gate{}}
	for _, address := range k.cluster.Bootstrap() {
		_, port, err := net.SplitHostPort(address)
		if err != nil {
			t.Fatal(err)
		}
		relay, err := gate.NewRelay(k.gate, net.JoinHostPort(relays, port))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(relay.Close)
		relay.To(address)
	}
	k.topic(t, "orders", drains[0]...)
	k.fill(t, "orders", int32(len(drains[0])), 1<<20)
	// Throttles that a user has set must be preserved.
	k.rates = map[int32]observed.ThrottleRates{0: {Leader: new(int64(77_000_000))}, 1: {}, 2: {}}
	if err := k.SetThrottleRates(t.Context(), 0, k.rates[0]); err != nil {
		t.Fatal(err)
	}
	return k
}

// drains are two target assignments, one without broker 1 and one without broker 2. Moving between them removes some leaders and
// changes the position of other replicas.
var drains = [2][][]int32{
	{{0, 2}, {2, 0}, {0, 2}, {2, 0}},
	{{0, 1}, {1, 0}, {1, 0}, {0, 1}},
}

// next returns the proposal that drains the other broker. The first partition moves within its other broker, too.
func (k *killed) next(t *testing.T) *proposal.Proposal {
	t.Helper()
	k.turn++
	seen, err := proposal.Observe(t.Context(), k.Client, proposal.ObserveOptions{})
	if err != nil {
		t.Fatal(err)
	}
	p := &proposal.Proposal{MadeAt: seen.At, ClusterID: seen.ClusterID, Throttles: seen.Throttles}
	for _, part := range seen.Partitions {
		s := proposal.Step{
			Topic: part.Topic, TopicID: part.TopicID, Partition: part.ID, From: part.Replicas, To: drains[k.turn%2][part.ID], Bytes: part.Bytes,
			LogDirs: map[int32]string{},
		}
		for _, id := range s.To {
			dirs := seen.Brokers[id].LogDirs
			switch {
			case !slices.Contains(s.From, id):
				s.LogDirs[id] = dirs[part.ID%2].Path
			case part.ID == 0:
				s.LogDirs[id] = dirs[1-part.LogDirs[slices.Index(s.From, id)]].Path
			}
		}
		p.Steps = append(p.Steps, s)
	}
	return p
}

// run executes a proposal as one process that connects through the gate.
func (k *killed) run(ctx context.Context, t *testing.T, p *proposal.Proposal) {
	t.Helper()
	ctx, cancel := context.WithTimeoutCause(ctx, patience, errors.New("the run does not end"))
	defer cancel()
	c, err := kafkaclient.New(kafkaclient.Config{BootstrapServers: k.cluster.Bootstrap(), Hosts: relayed{}, Timeout: kafkatest.Timeout})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	e := executor.New(c, p, clock.RealClock{})
	for {
		got, err := e.Turn(ctx, executor.Settings{Throttle: 50_000_000})
		switch {
		case errors.Is(context.Cause(ctx), errKilled):
			return
		case err != nil:
			t.Fatal(errors.Join(err, context.Cause(ctx)))
		case got.State != executor.Running:
			if got.State != executor.Done || got.Finished != len(p.Steps) {
				t.Errorf("%+v", got)
			}
			return
		}
		select {
		case <-ctx.Done():
		case <-time.After(min(got.Again, 200*time.Millisecond)):
		}
	}
}

var errKilled = errors.New("killed")

// kindOf returns the name of a write's Kafka API.
func kindOf(w gate.Write) string {
	kind, _, _ := strings.Cut(w.What, " ")
	return kind
}

// countWrites returns how many writes of each kind a run makes.
func (k *killed) countWrites(t *testing.T) map[string]int {
	t.Helper()
	var mu sync.Mutex
	kinds := map[string]int{}
	k.gate.SetJudge(func(w gate.Write) (gate.Fate, func()) {
		mu.Lock()
		defer mu.Unlock()
		kinds[kindOf(w)]++
		return gate.Pass, nil
	})
	k.run(t.Context(), t, k.next(t))
	k.gate.SetJudge(nil)
	t.Logf("a run makes these changes: %v", kinds)
	return kinds
}

// round drains a broker, with a run that is killed at its nth write of a kind and another one
// after it.
func (k *killed) round(t *testing.T, kind string, nth int, fate gate.Fate) {
	p, before := k.next(t), k.created(t)
	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)
	var mu sync.Mutex
	count := 0
	k.gate.SetJudge(func(w gate.Write) (gate.Fate, func()) {
		mu.Lock()
		defer mu.Unlock()
		if count == nth {
			return gate.Lose, nil // it is dying
		}
		if kindOf(w) == kind {
			count++
		}
		if count < nth {
			return gate.Pass, nil
		}
		return fate, func() { cancel(errKilled) }
	})
	k.run(ctx, t, p)
	k.gate.SetJudge(nil)
	switch {
	case ctx.Err() != nil:
		k.run(t.Context(), t, p)
	case nth == 1:
		t.Error("the run made no such change")
	default:
		t.Logf("the run made only %d such changes", count)
	}
	k.drained(t, p, before)
}

// drained checks that every replica is at its target, and was copied there only once.
func (k *killed) drained(t *testing.T, p *proposal.Proposal, before map[string]int) {
	t.Helper()
	k.settled(t, "orders", func(got observed.Partition) bool {
		to := p.Steps[got.ID].To
		return slices.Equal(got.Replicas, to) && got.Leader == to[0]
	})
	want := before
	for _, s := range p.Steps {
		for id, path := range s.LogDirs {
			want[fmt.Sprintf("%s-%d in %s", s.Topic, s.Partition, path)]++
			dirs, err := k.Replicas(t.Context(), id)
			if err != nil {
				t.Fatal(err)
			}
			for _, d := range dirs {
				for _, r := range d.Held {
					if r.TopicPartition == (observed.TopicPartition{Topic: s.Topic, Partition: s.Partition}) && d.Path != path {
						t.Errorf("broker %d has %s-%d in %s, not in %s", id, s.Topic, s.Partition, d.Path, path)
					}
				}
			}
		}
	}
	if diff := cmp.Diff(want, k.created(t)); diff != "" {
		t.Errorf("replicas that were created (-want +got):\n%s", diff)
	}
	lists, err := k.ThrottledReplicas(t.Context(), []string{"orders"})
	if list, seen := lists["orders"].Get(); err != nil || !seen || len(list.Leaders)+len(list.Followers) > 0 {
		t.Errorf("throttled: %+v, %v", lists, err)
	}
	for id, want := range k.rates {
		got, err := k.ThrottleRates(t.Context(), id)
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("the throttle of broker %d (-want +got): %v\n%s", id, err, diff)
		}
	}
}

// createdLog matches the line that LogManager logs for a new replica, including a future replica on the same broker.
var createdLog = regexp.MustCompile(`Created log for partition (orders-\d+) in (\S+)/orders-`)

// created counts how often replicas were created, by partition and log directory.
func (k *killed) created(t *testing.T) map[string]int {
	t.Helper()
	out := map[string]int{}
	for _, id := range k.cluster.Brokers() {
		path, err := k.cluster.Log(id)
		if err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range createdLog.FindAllSubmatch(text, -1) {
			out[fmt.Sprintf("%s in %s", found[1], found[2])]++
		}
	}
	return out
}
