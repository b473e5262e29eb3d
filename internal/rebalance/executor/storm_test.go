package executor_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
	"github.com/sluice-kafka/sluice/test/suite"
)

// Operations as they are really planned, on brokers with several disks, in bad weather: disks fill up,
// brokers die, fall behind with their metadata or stop fetching, operators cordon more of them, Kafka refuses
// changes, and the process restarts or is stopped. Topics are busy at their retention, hidden, throttled by
// others, or have names that are too long for a move between directories.
//
// No acknowledged record is lost, the goal is only called met if it holds, a run that does not get on says
// what it waits for, it ends when the weather clears, and only the throttles of others are left.
func TestStorm(t *testing.T) {
	t.Parallel()
	runs := suite.Rounds(t, 60, 2000)
	if testing.Short() {
		runs = 15
	}
	for seed := range runs {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			newStorm(t, seed).run()
		})
	}
}

const disk = 150 * gb

type storm struct {
	*world
	random *rand.Rand
	n      int32
	op     placement.Operation
	made   *proposal.Proposal
	// What has to be undone: brokers that are down, and bytes on disks.
	down   map[int32]bool
	filled map[int32]int64
	// stuck is a broker whose metadata stands still, stalled the replicas that are not fetched.
	stuck   map[int32]bool
	stalled map[[2]int32]bool
	// standing are the throttles of others.
	standing []string
	// disturbed reports that steps may have been skipped, refused that they may have failed.
	disturbed, refused bool
}

func newStorm(t *testing.T, seed uint64) *storm {
	random := rand.New(rand.NewPCG(seed, 2))
	n := 5 + random.Int32N(4)
	opts := simulated.Options{
		Brokers: brokers(n, disk), WaitsForAllReplicas: random.IntN(3) == 0, WithoutELR: random.IntN(3) == 0,
		RetentionCheck: time.Duration(random.IntN(2)) * 5 * time.Minute,
	}
	if random.IntN(2) == 0 {
		opts.Behind = time.Duration(random.IntN(3000)) * time.Millisecond
	}
	for i := range opts.Brokers {
		if random.IntN(2) == 0 {
			opts.Brokers[i].LogDirs = append(opts.Brokers[i].LogDirs, simulated.LogDir{Path: "/more", Total: disk})
		}
	}
	s := &storm{
		world: newWorld(t, opts), random: random, n: n, down: map[int32]bool{}, filled: map[int32]int64{},
		stuck: map[int32]bool{}, stalled: map[[2]int32]bool{},
	}
	s.op = placement.Operation{Mode: placement.RemoveBrokers, Brokers: []int32{n - 1, n - 2}[:1+random.IntN(2)]}
	holders := n
	switch random.IntN(6) {
	case 0:
		s.op = placement.Operation{Mode: placement.Full}
	case 1:
		s.op.Mode = placement.AddBrokers
		holders -= int32(len(s.op.Brokers))
	case 2:
		s.op = placement.Operation{Mode: placement.ChangeReplicationFactor, Factors: map[string]int16{"a": 1 + int16(random.IntN(4)), "b": 4}}
	case 3:
		s.op = placement.Operation{Mode: placement.RemoveDisks, Disks: map[int32][]string{}}
		for _, b := range opts.Brokers {
			if len(b.LogDirs) > 1 {
				s.op.Disks[b.ID] = []string{"/more"}
			}
		}
	}
	if s.op.Mode == placement.RemoveDisks && len(s.op.Disks) == 0 {
		s.op = placement.Operation{Mode: placement.Full}
	}
	s.createTopics(holders)
	s.uncordon()
	return s
}

var longName = strings.Repeat("n", 220)

func (s *storm) createTopics(holders int32) {
	for _, topic := range []string{"__consumer_offsets", "a", "b"} {
		s.createTopic(topic, holders, 5+s.random.IntN(30))
	}
	switch s.random.IntN(8) {
	case 0:
		s.createTopic("hidden", holders, 2)
		s.Hide("hidden", true)
	case 1:
		s.createTopic(longName, holders, 2)
		s.refused = true
	case 2:
		s.createTopic("wildcard", holders, 2)
		s.SetLists("wildcard", "*", "*")
		s.setRate(s.random.Int32N(holders), 500*mb)
		s.mayYield = true
	case 3:
		s.SetLists("a", "0:1, 0:2", "")
		s.setRate(1, 500*mb)
	}
	s.standing = s.Throttled()
}

func (s *storm) createTopic(topic string, holders int32, partitions int) {
	var lists [][]int32
	var bytes []int64
	factor := 2 + s.random.IntN(2)
	for range partitions {
		var list []int32
		for _, id := range s.random.Perm(int(holders))[:factor] {
			list = append(list, int32(id))
		}
		lists, bytes = append(lists, list), append(bytes, s.random.Int64N(3*gb))
	}
	s.Create(topic, lists, bytes...)
	config := simulated.TopicConfig{MinInSync: 1 + s.random.IntN(2), RecordBytes: 1 + s.random.Int64N(2000)}
	if asked := s.op.Factors[topic]; asked == 1 {
		config.MinInSync = 1 // else the user asks for writes to fail
	}
	switch s.random.IntN(4) {
	case 0:
		s.Write(topic, 0, s.random.Int64N(2*mb))
	case 1:
		config.RetentionBytes = slices.Max(bytes)
		s.Write(topic, 0, s.random.Int64N(8*mb))
	}
	s.Configure(topic, config)
}

func (s *storm) run() {
	s.plan()
	want := map[observed.TopicPartition]int{}
	for _, p := range s.partitions() {
		want[observed.TopicPartition{Topic: p.Topic, Partition: p.ID}] = len(p.Replicas)
	}
	for _, step := range s.made.Steps {
		want[observed.TopicPartition{Topic: step.Topic, Partition: step.Partition}] = len(step.To)
	}
	e, set := s.weather()
	s.wantProgressOrReason(e, set)
	s.calm()
	p, _ := s.world.run(e, settings{Throttle: set.Throttle})
	if p.State != executor.Done && (p.State != executor.Failed || !s.refused) || p.Skipped > 0 && !s.disturbed || len(p.Warnings) > 0 {
		s.t.Errorf("%s ended as %+v", s.op.Mode, p)
	}
	s.wantThrottled(s.standing...)
	s.Step(5 * time.Minute)
	for _, p := range s.partitions() {
		n := want[observed.TopicPartition{Topic: p.Topic, Partition: p.ID}]
		if len(p.Replicas) != n && !s.disturbed && !s.refused || len(p.InSync) != len(p.Replicas) || len(p.Adding)+len(p.Removing) > 0 {
			s.t.Errorf("%+v should have %d replicas", p, n)
		}
	}
	if s.checkGoal() == goal.Met && s.op.Mode == placement.RemoveBrokers {
		for _, id := range s.op.Brokers {
			s.Wipe(id)
		}
	}
	s.wantNoDamage()
}

// plan makes the proposal, perhaps with a broker that is down or does not answer.
func (s *storm) plan() {
	s.Step(10 * time.Second)
	switch s.random.IntN(3) {
	case 0:
		id := s.random.Int32N(s.n)
		s.Kill(id)
		s.down[id] = true
		s.Step(time.Duration(s.random.IntN(20)) * time.Second)
	case 1:
		n := 4 + s.random.IntN(20)
		s.Fail(func(simulated.Call) simulated.Fault {
			if n--; n == 0 {
				return simulated.Fault{Err: errors.New("broken")}
			}
			return simulated.Fault{}
		})
	}
	snapshot, err := proposal.Observe(context.Background(), s.Cluster, proposal.ObserveOptions{Clock: s.clock})
	s.Fail(nil)
	if err != nil { // a user tries again
		snapshot, err = proposal.Observe(context.Background(), s.Cluster, proposal.ObserveOptions{Clock: s.clock})
	}
	if err != nil {
		s.t.Fatal(err)
	}
	if s.made, err = proposal.Make(snapshot, s.op); err != nil {
		s.t.Fatal(err)
	}
	// The rate of a broker that does not answer cannot be distinguished from that of the run, after a restart.
	for _, id := range s.made.BrokersWithUnknownThrottles() {
		s.setRates(id, observed.ThrottleRates{})
	}
	// A run restores the rate that a broker shows, so the removal has to show first.
	if len(s.made.BrokersWithUnknownThrottles()) > 0 {
		s.Step(10 * time.Second)
	}
	s.standing = s.Throttled()
}

func (s *storm) setRates(id int32, rates observed.ThrottleRates) {
	if err := s.SetThrottleRates(context.Background(), id, rates); err != nil {
		s.t.Fatal(err)
	}
}

// weather takes turns while things happen, and returns the process that is left.
func (s *storm) weather() (*executor.Executor, settings) {
	e, set := s.executor(s.made), settings{Throttle: []int64{0, 20 * mb, 200 * mb}[s.random.IntN(3)]}
	for turn := range 60 {
		s.happen()
		s.happenToKafka()
		if s.random.IntN(8) == 0 {
			e = s.executor(s.made)
		}
		if s.random.IntN(20) == 0 {
			set.Stop = !set.Stop
		}
		p, err := e.Turn(context.Background(), set)
		// A stop that gives up leaves copies to Kafka.
		if err == nil && !set.Stop && !s.refused {
			s.wantInForce()
		}
		if turn%10 == 0 || p.State == executor.Done {
			s.checkGoal()
		}
		s.Step(max(p.Again, time.Second))
		s.wantDisks()
	}
	return e, set
}

// wantProgressOrReason leaves the run alone with what has happened.
func (s *storm) wantProgressOrReason(e *executor.Executor, set settings) {
	s.Fail(nil)
	before := s.runFor(e, set, 3*time.Minute)
	if before.State != executor.Running {
		return
	}
	named, moved := false, false
	for began := s.clock.Now(); s.clock.Since(began) < 3*time.Minute && !moved; {
		p := s.turns(e, set, 1)
		named = named || len(p.Waits) > 0
		moved = p.State != executor.Running || !set.Stop && (p.Copied != before.Copied || p.Finished != before.Finished)
	}
	if !moved && (set.Stop || !named) {
		s.t.Errorf("it neither gets on nor ends, with %+v: %+v", set, before)
	}
}

// checkGoal compares the check of the goal with what the controller and the disks have.
func (s *storm) checkGoal() goal.Answer {
	answer := goal.Check(context.Background(), s.Cluster, goal.Of(s.made)).Answer
	if answer != goal.Met {
		return answer
	}
	for _, p := range s.partitions() {
		if why := s.against(&p); why != "" {
			s.t.Errorf("%s is called met, but %s: %+v", s.op.Mode, why, p)
		}
	}
	return answer
}

func (s *storm) against(p *observed.Partition) string {
	switch s.op.Mode {
	case placement.RemoveBrokers:
		if slices.ContainsFunc(s.op.Brokers, func(id int32) bool { return slices.Contains(p.Replicas, id) }) {
			return "a removed broker is a replica"
		}
	case placement.RemoveDisks:
		if slices.ContainsFunc(p.Replicas, func(id int32) bool {
			return len(s.op.Disks[id]) > 0 && (s.down[id] || s.dirOf(id, p.Topic, p.ID) == "/more")
		}) {
			return "a replica may be in an emptied directory"
		}
	case placement.ChangeReplicationFactor:
		if factor := s.op.Factors[p.Topic]; factor > 0 && len(p.Replicas) != int(factor) {
			return "its factor differs"
		}
	case placement.Full:
		if slices.ContainsFunc(s.made.Steps, func(step proposal.Step) bool {
			return step.Topic == p.Topic && step.Partition == p.ID && !slices.Equal(step.To, p.Replicas)
		}) {
			return "its step is not done"
		}
	}
	return ""
}

// happenToKafka has brokers fall behind, followers stop, and policies refuse.
func (s *storm) happenToKafka() {
	id := s.random.Int32N(s.n)
	switch s.random.IntN(60) {
	case 0, 1:
		if len(s.stuck) == 0 {
			s.Stick(id, true)
			s.stuck[id] = true
		}
	case 2:
		partition := s.random.Int32N(5)
		s.StopFetching("a", partition, id, true)
		s.stalled[[2]int32{partition, id}] = true
	case 3:
		if s.random.IntN(4) == 0 {
			s.RefuseLists("b", simulated.Forbidden("no throttles"))
			s.refused = true
		}
	case 4, 5, 6, 7:
		s.calmKafka()
	}
}

func (s *storm) calmKafka() {
	for id := range s.n {
		s.Stick(id, false)
	}
	for r := range s.stalled {
		s.StopFetching("a", r[0], r[1], false)
	}
	s.RefuseLists("b", nil)
	clear(s.stuck)
	clear(s.stalled)
}

// happen has something go wrong, or right again.
func (s *storm) happen() {
	id := s.random.Int32N(s.n)
	switch s.random.IntN(16) {
	case 0:
		if len(s.down) == 0 {
			s.Kill(id)
			s.down[id] = true
		}
	case 1, 2:
		for id := range s.down {
			s.Start(id)
		}
		clear(s.down)
	case 3:
		at, lost := s.Writes()+1+s.random.IntN(5), s.random.IntN(2) == 0
		s.Fail(func(call simulated.Call) simulated.Fault {
			if call.Write == at {
				return simulated.Fault{Err: errors.New("broken"), Lost: lost}
			}
			return simulated.Fault{}
		})
	case 4:
		if s.filled[id] == 0 {
			s.filled[id] = int64(float64(disk) * max(0, s.free(id)-0.1))
			s.Fill(id, "/data", s.filled[id])
		}
	case 5:
		s.Fill(id, "/data", -s.filled[id])
		delete(s.filled, id)
	case 6:
		if s.op.Mode != placement.RemoveBrokers || !slices.Contains(s.op.Brokers, id) {
			s.Cordon(id, "*")
			s.disturbed = true
		}
	case 7:
		s.uncordon()
	}
}

// free is the share of a broker's first disk that is free; nothing where it is down.
func (s *storm) free(id int32) float64 {
	if s.down[id] {
		return 0
	}
	return s.world.free(id, "/data")
}

// uncordon leaves the cordons of the operation alone.
func (s *storm) uncordon() {
	for id := range s.n {
		switch {
		case s.op.Mode == placement.RemoveBrokers && slices.Contains(s.op.Brokers, id):
			s.Cordon(id, "*")
		default:
			s.Cordon(id, s.op.Disks[id]...)
		}
	}
}

func (s *storm) calm() {
	s.Fail(nil)
	s.calmKafka()
	s.uncordon()
	for id, bytes := range s.filled {
		s.Fill(id, "/data", -bytes)
	}
	for id := range s.down {
		s.Start(id)
	}
	clear(s.down)
	s.Step(10 * time.Second)
}

func (s *storm) wantDisks() {
	s.t.Helper()
	for id := range s.n {
		if s.down[id] {
			continue
		}
		dirs, err := s.Cluster.Replicas(context.Background(), id)
		if err != nil {
			s.t.Fatal(err)
		}
		for _, d := range dirs {
			if d.Offline {
				s.t.Fatalf("%s of broker %d is full", d.Path, id)
			}
		}
	}
}
