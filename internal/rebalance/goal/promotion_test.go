package goal_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
	"github.com/sluice-kafka/sluice/test/suite"
)

func promote(brokers ...int32) placement.Operation {
	return placement.Operation{Mode: placement.PromoteBrokers, Brokers: brokers}
}

// reorder plans a change of leaders with the given bytes in of each partition by topic, and carries it out.
func (w world) reorder(op placement.Operation, rates map[string][]float64, demoted map[int32]bool) *proposal.Proposal {
	w.t.Helper()
	ctx := w.t.Context()
	s, err := proposal.Observe(ctx, w, proposal.ObserveOptions{Demoted: demoted})
	if err != nil {
		w.t.Fatal(err)
	}
	for i := range s.Partitions {
		if p := &s.Partitions[i]; rates[p.Topic] != nil {
			p.BytesIn = rates[p.Topic][p.ID]
			p.BytesOut = p.BytesIn * float64(len(p.Topic)%3)
		}
	}
	p, err := proposal.Make(s, op)
	if err != nil || !p.OnlyChangesLeaders() {
		w.t.Fatal(err, p)
	}
	for _, step := range p.Steps {
		key := observed.TopicPartition{Topic: step.Topic, Partition: step.Partition}
		if observed.FindPartition(w.Assigned(), key).Reassigning() {
			w.t.Fatalf("%v is in flight, and has a step", key)
		}
		if !step.OnlyElects() {
			w.reassignPartition(step.Topic, step.Partition, step.To)
		}
		if _, err := w.ElectLeaders(ctx, []observed.TopicPartition{key}); err != nil {
			w.t.Fatal(err)
		}
	}
	return p
}

func (w world) leaders(id int32) int {
	return len(slices.DeleteFunc(w.Assigned(), func(p observed.Partition) bool { return p.Leader != id }))
}

// afterDemotion has 31 partitions on brokers 0 to 2, of which broker 1 leads two. Broker 3 is empty.
func afterDemotion(t *testing.T) world {
	w := newWorld(t)
	w.Create("busy", slices.Repeat([][]int32{{0, 2, 1}, {2, 0, 1}}, 2), gb)
	w.Create("idle", slices.Repeat([][]int32{{2, 0, 1}, {0, 2, 1}}, 13)[:25], gb)
	w.create("new", 2, gb, 1, 0, 2)
	return w
}

func TestUndoingADemotionGivesTheBrokerItsShareOfLeaders(t *testing.T) {
	for name, busy := range map[string][]float64{
		"without traffic":        nil,
		"equal traffic":          {60e3, 60e3, 60e3, 60e3},
		"slightly uneven":        {63e3, 60e3, 59e3, 58e3},
		"one partition is quiet": {63e3, 63e3, 63e3, 51e3},
	} {
		t.Run(name, func(t *testing.T) {
			w := afterDemotion(t)
			p := w.reorder(promote(1), map[string][]float64{"busy": busy}, nil)
			if got := w.leaders(1); got < 10 || got > 11 {
				t.Errorf("the brokers lead %d, %d and %d partitions", w.leaders(0), got, w.leaders(2))
			}
			w.check(goal.Of(p), want{answer: goal.Met})
		})
	}
}

func TestUndoingADemotionFailsIfTheBrokerLeadsTooFewPartitions(t *testing.T) {
	afterDemotion(t).check(goal.Goal{Operation: promote(1)}, want{answer: goal.NotMet, why: "leads 2 partitions, but its fair share is 10", settling: true})
}

func TestUndoingADemotionSucceedsIfTheBrokerHasEnoughLeaderTraffic(t *testing.T) {
	w := newWorld(t)
	w.create("hot", 1, gb, 1, 0)
	w.create("others", 20, gb, 0, 1)
	p := w.reorder(promote(1), map[string][]float64{"hot": {30e6}, "others": slices.Repeat([]float64{1e6}, 20)}, nil)
	if len(p.Steps) > 0 {
		t.Errorf("the busiest broker gets more traffic: %v", p.Steps)
	}
	w.check(goal.Of(p), want{answer: goal.Met})
}

func TestUndoingADemotionFailsIfEveryPartitionHasACordonedReplica(t *testing.T) {
	w := newWorld(t)
	w.create("orders", 12, gb, 0, 2, 1)
	w.Cordon(2, "*")
	w.check(goal.Of(w.reorder(promote(1), nil, nil)), want{answer: goal.NotMet, why: "uncordon broker 2", obstacle: true})
	w.create("payments", 1, gb, 0, 1)
	w.check(goal.Of(w.reorder(promote(1), nil, nil)), want{answer: goal.Met, warning: "1 partition instead of 4"})
}

func TestDemotingOrPromotingABrokerIgnoresUnrelatedReassignments(t *testing.T) {
	demote := placement.Operation{Mode: placement.DemoteBrokers, Brokers: []int32{1}}
	met := want{answer: goal.Met}
	type ids = []int32
	for name, tc := range map[string]struct {
		op                placement.Operation
		from, to          ids
		inFlight, leftOut int
		want              want
	}{
		"a demoted broker has no replica":  {demote, ids{0, 2}, ids{0, 3}, 2, 0, met},
		"a demoted broker follows":         {demote, ids{0, 1}, ids{0, 1, 3}, 2, 0, met},
		"a demoted broker leads":           {demote, ids{1, 0}, ids{0, 3}, 2, 2, want{answer: goal.NotMet, why: "still leads 2 partitions"}},
		"a demoted broker will lead":       {demote, ids{0, 2}, ids{1, 2}, 2, 2, want{answer: goal.NotMet, why: "preferred leader of 2 partitions"}},
		"a promoted broker gets replicas":  {promote(1), ids{0, 2}, ids{0, 1}, 2, 0, met},
		"a promoted broker has no replica": {promote(1), ids{0, 2}, ids{0, 3}, 60, 0, met},
		"a promoted broker needs them":     {promote(1), ids{0, 1}, ids{0, 1, 2}, 60, 60, want{answer: goal.NotMet, why: "leads 9 partitions"}},
		"the other leaders are balanced":   {placement.Operation{Mode: placement.BalanceLeaders}, ids{0, 2}, ids{0, 3}, 2, 2, met},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.create("orders", 8, gb, 0, 1, 2)
			w.create("payments", 1, gb, 1, 2)
			w.create("moving", tc.inFlight, gb, tc.from...)
			for id := range int32(tc.inFlight) {
				w.reassignPartition("moving", id, tc.to)
			}
			p := w.reorder(tc.op, nil, nil)
			if len(p.Steps) == 0 || len(p.LeftOut) != tc.leftOut {
				t.Errorf("got %d steps, and %d partitions left out; want %d left out", len(p.Steps), len(p.LeftOut), tc.leftOut)
			}
			w.check(goal.Of(p), tc.want)
		})
	}
}

// randomPromotion is a cluster with everything that limits the share of a promoted broker.
type randomPromotion struct {
	world
	op       placement.Operation
	rates    map[string][]float64
	demoted  map[int32]bool
	cordoned bool
}

func newRandomPromotion(t *testing.T, r *rand.Rand) *randomPromotion {
	brokers := make([]simulated.Broker, 3+r.IntN(6))
	c := &randomPromotion{op: promote([]int32{0, 1}[:1+r.IntN(2)]...), rates: map[string][]float64{}, demoted: map[int32]bool{}}
	for i := range brokers {
		brokers[i].ID = int32(i)
		c.demoted[int32(i)] = r.IntN(6) == 0
	}
	c.world = worldOf(t, brokers...)
	for i := range 1 + r.IntN(6) {
		c.addTopic(r, fmt.Sprint("t", 1<<(2*i)), len(brokers))
	}
	last := int32(len(brokers) - 1)
	c.cordoned = r.IntN(8) == 0
	switch r.IntN(8) {
	case 0:
		c.fence(last)
		c.cordoned = false // Only a running broker reports its cordon.
	case 1:
		c.fence(0)
		c.Start(0)
		c.Step(time.Minute)
	case 2:
		p := c.Assigned()[0]
		c.StopFetching(p.Topic, p.ID, p.Replicas[len(p.Replicas)-1], true)
		c.Step(time.Minute)
	case 3, 4:
		for _, p := range c.Assigned() {
			if to := r.Int32N(last + 1); !slices.Contains(p.Replicas, to) {
				c.reassignPartition(p.Topic, p.ID, slices.Concat(p.Replicas[1:], []int32{to}))
			}
		}
	}
	if c.cordoned {
		c.Cordon(last, "*")
	}
	c.op.Scope = []placement.Scope{{}, {}, {}, {Topics: []string{"t1"}}, {ExcludedTopics: []string{"t1"}}, {ExcludedBrokers: []int32{last}}}[r.IntN(6)]
	return c
}

// addTopic creates a topic on some of the brokers. The promoted brokers come last in most of its partitions.
func (c *randomPromotion) addTopic(r *rand.Rand, name string, brokers int) {
	hosts := r.Perm(brokers)[:2+r.IntN(brokers-1)]
	factor := min(len(hosts), 1+r.IntN(4))
	rate := []float64{0, 1e3, 1e6}[r.IntN(3)]
	assignments := make([][]int32, 1+r.IntN(20))
	for i := range assignments {
		var replicas []int32
		for _, j := range r.Perm(len(hosts))[:factor] {
			replicas = append(replicas, int32(hosts[j]))
		}
		if r.IntN(5) > 0 {
			replicas = slices.Concat(brokerids.Without(replicas, c.op.Brokers), brokerids.Intersection(replicas, c.op.Brokers))
		}
		assignments[i] = replicas
		c.rates[name] = append(c.rates[name], math.Round(rate*math.Exp(1.5*r.NormFloat64())))
	}
	c.Create(name, assignments, gb)
}

// mayBeBlocked reports whether there is a reason for an obstacle: a cordon, or a promoted broker outside an ISR.
func (c *randomPromotion) mayBeBlocked() bool {
	return c.cordoned || slices.ContainsFunc(c.Assigned(), func(p observed.Partition) bool {
		return !p.Reassigning() && len(brokerids.Intersection(brokerids.Without(p.Replicas, p.InSync), c.op.Brokers)) > 0
	})
}

// If the goal asked for more than a plan gives, the operator would repeat the promotion forever.
func TestUndoingADemotionInRandomClustersSucceedsOrExplainsWhyNot(t *testing.T) {
	for seed := range suite.Rounds(t, 500, 5000) {
		for _, withTraffic := range []bool{false, true} {
			c := newRandomPromotion(t, rand.New(rand.NewPCG(seed, 1)))
			if !withTraffic {
				c.rates = nil
			}
			// A second plan, as after a restart, must not lose what the first has reached.
			for plan := range 2 {
				p := c.reorder(c.op, c.rates, c.demoted)
				v := goal.Check(t.Context(), c, goal.Of(p))
				explained := len(p.LeftOut) > 0 || len(v.Obstacles) > 0 && c.mayBeBlocked()
				if v.Settling || (v.Answer == goal.Met) == explained {
					t.Fatalf("seed %d, traffic %t, plan %d: %+v with %d partitions left out", seed, withTraffic, plan, v, len(p.LeftOut))
				}
			}
		}
	}
}

// A cordon in a broker's config file can be missing from its log directories, which are all that the check reads.
func TestUndoingADemotionOnlyWarnsIfAnUnreportedCordonLimitsIt(t *testing.T) {
	w := newWorld(t)
	w.create("orders", 12, gb, 0, 2, 1)
	w.create("payments", 1, gb, 1, 0)
	s, err := proposal.Observe(t.Context(), w, proposal.ObserveOptions{})
	if err != nil {
		t.Fatal(err)
	}
	s.Brokers[2].Cordoned = true
	p, err := proposal.Make(s, promote(1))
	if err != nil {
		t.Fatal(err)
	}
	w.check(goal.Of(p), want{answer: goal.Met, warning: "1 partition instead of 4"})
}
