package leadership

import (
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

const (
	window = 2 * time.Minute
	mib    = 1 << 20
	// perTopic is the number of partitions of each topic.
	perTopic = 12
)

var monday = time.Date(2026, 1, 5, 0, 0, 0, 0, time.UTC)

// rates returns the bytes into the partition with an index, in the window that ends at a time. One group reads them.
type rates func(partition int, at time.Duration) float64

// newCluster has six brokers. Partition i is led by broker i%6, and its followers vary.
func newCluster(topics, replicas int) *proposal.Snapshot {
	s := &proposal.Snapshot{}
	for id := range int32(6) {
		s.Brokers = append(s.Brokers, proposal.BrokerSnapshot{ID: id, LogDirs: []proposal.LogDir{{Path: "/data", Total: 1<<40 + int64(id), Usable: 1 << 39}}})
	}
	for i := range int32(topics * perTopic) {
		list := []int32{i % 6, (i + 1 + i/6%5) % 6, (i + 1 + (i/6+1)%5) % 6}[:replicas]
		s.Partitions = append(s.Partitions, proposal.PartitionSnapshot{Topic: fmt.Sprintf("t%05d", i/perTopic), ID: i % perTopic, Replicas: list, Leader: list[0], Bytes: 1 << 30})
	}
	return s
}

func measure(s *proposal.Snapshot, at time.Duration, rate rates) *traffic.Measurement {
	m := &traffic.Measurement{Window: traffic.Window{From: monday.Add(at - window), To: monday.Add(at)}, Rates: make(map[observed.TopicPartition]traffic.Rate, len(s.Partitions))}
	for i := range s.Partitions {
		r := rate(i, at)
		m.Rates[topicPartitionOf(&s.Partitions[i])] = traffic.Rate{In: r, Out: r}
	}
	return m
}

func execute(s *proposal.Snapshot, p *proposal.Proposal) {
	for _, step := range p.Steps {
		i := slices.IndexFunc(s.Partitions, func(p proposal.PartitionSnapshot) bool { return p.Topic == step.Topic && p.ID == step.Partition })
		s.Partitions[i].Replicas, s.Partitions[i].Leader = step.To, step.To[0]
	}
}

type action struct {
	Remedy
	at time.Duration
}

func (a action) String() string {
	return fmt.Sprintf("after %v %s: %s", a.at, a.State, a.OverloadDetails)
}

// play watches a cluster and executes what is decided. It makes no pause, which could hide a second change.
func play(t *testing.T, s *proposal.Snapshot, length time.Duration, rate rates) (actions []action) {
	t.Helper()
	var w ImbalanceDetector
	for at := window; at <= length; at += window {
		if _, lasting := w.Add(s, measure(s, at, rate), DefaultImbalanceDuration); lasting != nil {
			remedy, err := lasting.Remedy(s, nil, 0)
			if err != nil {
				t.Fatal(err)
			}
			if remedy.State == Watching {
				continue
			}
			actions = append(actions, action{remedy, at})
			if remedy.Proposal != nil {
				execute(s, remedy.Proposal)
			}
		}
	}
	return actions
}

// burst is 1 if the window has one of the moments that come with a period, and 0 otherwise.
func burst(at, period time.Duration) float64 { return when(at%period < window) }

func when(is bool) float64 {
	if is {
		return 1
	}
	return 0
}

// The topics swing by half of their mean, each with its own hour. Every measurement of a partition has an error of
// 15 %. Two partitions have bursts, which exceed the traffic of the whole cluster or fall into two windows of three.
func TestLeadersMoveOnlyOnceWhenNoisyTrafficOverloadsABroker(t *testing.T) {
	for seed := range uint64(8) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			const topics = 15
			random, s := rand.New(rand.NewPCG(seed, 1)), newCluster(topics, 3)
			var base, phase []float64
			var total float64
			for range topics {
				size, hour := mib*math.Exp(0.7*random.NormFloat64()), random.Float64()
				for range perTopic {
					base, phase = append(base, size*math.Exp(0.4*random.NormFloat64())), append(phase, hour)
					total += base[len(base)-1]
				}
			}
			s.SetTraffic(measure(s, 0, func(i int, _ time.Duration) float64 { return base[i] }))
			balanced, err := Reorder(s, placement.Operation{Mode: placement.BalanceLeaders})
			if err != nil {
				t.Fatal(err)
			}
			execute(s, balanced)

			// From the shift on, what one broker leads is twice as busy.
			shift, victim, before := 2*day+time.Duration(random.Int64N(int64(3*day))), random.Int32N(6), slices.Clone(s.Partitions)
			steady := func(i int, at time.Duration) float64 {
				return base[i] * (1 + when(at >= shift && before[i].Leader == victim))
			}
			large, frequent := random.IntN(len(base)), random.IntN(len(base))
			rate := func(i int, at time.Duration) float64 {
				wave := 1 + 0.5*math.Sin(2*math.Pi*(at.Hours()/24+phase[i]))
				bursts := when(i == large)*burst(at, 17*time.Minute)*total + when(i == frequent)*burst(at, 3*time.Minute)*total/10
				return steady(i, at)*wave*max(0, 1+0.15*random.NormFloat64()) + bursts
			}
			actions := play(t, s, 7*day, rate)
			t.Logf("shift after %v: %v", shift.Round(time.Minute), actions)
			// Bursts on the same broker just before the shift count towards its time.
			if len(actions) != 1 || actions[0].State != ChangingLeaders || actions[0].at < shift+DefaultImbalanceDuration-4*window || actions[0].at > shift+2*DefaultImbalanceDuration {
				t.Fatal("want one change of leaders, when the shift has lasted")
			}
			lastDay := measure(s, 7*day, func(i int, end time.Duration) (mean float64) {
				for at := end - day; at < end; at += window {
					mean += rate(i, at) / float64(day/window)
				}
				return mean
			})
			if times := loadsOf(s, lastDay, nil).peakToMean(bytesOut); times > 1.2 {
				t.Errorf("over a day, the busiest broker has %.2f times the mean", times)
			}
		})
	}
}

func shifted(i int, _ time.Duration) float64 { return mib * (1 + when(i%6 == 0)) }

func TestRemedyIsProposedOnlyWhenABrokerStaysOverloaded(t *testing.T) {
	bursts := func(size float64, period time.Duration) rates {
		return func(i int, at time.Duration) float64 { return mib * (1 + size*when(i%6 == 0)*burst(at, period)) }
	}
	for name, tc := range map[string]struct {
		replicas int
		rate     rates
		// want is the last action in three hours.
		want State
		text string
	}{
		"steady":                  {3, func(int, time.Duration) float64 { return mib }, "", ""},
		"idle":                    {3, func(int, time.Duration) float64 { return 0 }, "", ""},
		"a little above the aim":  {3, func(i int, _ time.Duration) float64 { return mib * (1 + 0.3*when(i%6 == 0)) }, "", ""},
		"negligible":              {3, func(i int, _ time.Duration) float64 { return 1000 * when(i%6 == 0) }, "", ""},
		"a very large burst":      {3, bursts(10_000, 5*time.Minute), "", ""},
		"a burst in most windows": {3, bursts(10, 135*time.Second), "", ""},
		"a shift that ends": {3, func(i int, at time.Duration) float64 {
			return mib * (1 + when(i%6 == 0 && at%time.Hour < 28*time.Minute))
		}, "", ""},
		"brokers take turns":    {3, func(i int, at time.Duration) float64 { return mib * (1 + when(i%6 == int(at.Minutes()/10)%6)) }, "", ""},
		"a shift":               {3, shifted, ChangingLeaders, "broker 0 had 1.71 times the mean"},
		"no other replicas":     {1, shifted, NeedsCopying, "copying replicas would"},
		"one hot partition":     {3, func(i int, _ time.Duration) float64 { return mib * (1 + 100*when(i == 7)) }, PartitionTooHot, "t00000-7 is too busy for any broker: add partitions"},
		"seven for six brokers": {1, func(i int, _ time.Duration) float64 { return mib * when(i < 7) }, NoRemedy, "few partitions"},
	} {
		t.Run(name, func(t *testing.T) {
			actions := play(t, newCluster(5, tc.replicas), 3*time.Hour, tc.rate)
			var last action
			for i, a := range actions {
				last = a
				if i > 0 && a.Proposal != nil {
					t.Errorf("leaders change again: %v", actions)
				}
			}
			if last.State != tc.want || !strings.Contains(last.Message, tc.text) {
				t.Errorf("%v, %q; want %s with %q", actions, last.Message, tc.want, tc.text)
			}
		})
	}
}

func TestLeadersAreNotBalancedWhileTheClusterIsUnstable(t *testing.T) {
	for want, spoil := range map[string]func(*proposal.Snapshot, *traffic.Measurement){
		"broker 2 is down": func(s *proposal.Snapshot, _ *traffic.Measurement) { s.Brokers[2].Fenced = true },
		"does not answer":  func(s *proposal.Snapshot, _ *traffic.Measurement) { s.Brokers[2].DiskReadError = "timeout" },
		"not in sync":      func(s *proposal.Snapshot, _ *traffic.Measurement) { s.Partitions[0].OutOfSync = []int32{1} },
		"being reassigned": func(s *proposal.Snapshot, _ *traffic.Measurement) { s.Partitions[0].Adding = []int32{1} },
		"has not been measured": func(s *proposal.Snapshot, m *traffic.Measurement) {
			delete(m.Rates, topicPartitionOf(&s.Partitions[1]))
		},
		"is incomplete": func(_ *proposal.Snapshot, m *traffic.Measurement) {
			m.BlindSpots = []traffic.BlindSpot{{Reason: traffic.UnmeasuredGroups}}
		},
	} {
		var w ImbalanceDetector
		// The imbalance is nearly old enough before the fault, and not again after it.
		for at := window; at < 80*time.Minute; at += window {
			s := newCluster(5, 3)
			m, spoilt := measure(s, at, shifted), at > 28*time.Minute && at < time.Hour
			if spoilt {
				spoil(s, m)
			}
			if status, lasting := w.Add(s, m, DefaultImbalanceDuration); lasting != nil || spoilt != strings.Contains(status.Message, want) {
				t.Fatalf("%s: after %v: %+v, lasting: %t", want, at, status, lasting != nil)
			}
		}
	}
}

func TestDemotingBrokersDoesNotTriggerLeaderBalancing(t *testing.T) {
	s := newCluster(5, 3)
	s.Brokers[0].Demoted, s.Brokers[3].Demoted = true, true
	p, err := Reorder(s, placement.Operation{Mode: placement.DemoteBrokers, Brokers: []int32{0, 3}})
	if err != nil {
		t.Fatal(err)
	}
	execute(s, p)
	if actions := play(t, s, time.Hour, func(int, time.Duration) float64 { return mib }); len(actions) > 0 {
		t.Error(actions)
	}
}

func TestReplicaMovesAreNotProposedWhileLongTermTrafficIsEven(t *testing.T) {
	s := newCluster(5, 1)
	var w ImbalanceDetector
	var lasting *Imbalance
	for at := window; at <= DefaultImbalanceDuration+window; at += window {
		_, lasting = w.Add(s, measure(s, at, shifted), DefaultImbalanceDuration)
	}
	if remedy, err := lasting.Remedy(s, measure(s, 0, func(int, time.Duration) float64 { return mib }), 0); err != nil || remedy.State != Uneven {
		t.Errorf("%+v, error %v", remedy, err)
	}
}

func TestLeaderOnlyPlanningRefusesAnOperationThatWouldMoveReplicas(t *testing.T) {
	if p, err := Reorder(newCluster(5, 3), placement.Operation{Mode: placement.RemoveBrokers, Brokers: []int32{0}}); p != nil || !strings.Contains(fmt.Sprint(err), "would move a replica") {
		t.Errorf("error: %v", err)
	}
}

// BenchmarkWatch reports what is kept of 100,000 partitions during an imbalance, however many windows it has.
func BenchmarkWatch(b *testing.B) {
	heap := func() float64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return float64(stats.HeapAlloc)
	}
	s := newCluster(100_000/perTopic+1, 3)
	m, w := measure(s, 0, shifted), &ImbalanceDetector{}
	before := heap()
	for b.Loop() {
		m.Window.To = m.Window.To.Add(time.Second)
		w.Add(s, m, day)
	}
	b.ReportMetric((heap()-before)/mib, "MiB-kept")
	runtime.KeepAlive([]any{s, m, w})
}
