package executor_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// Whatever happens during a run, it ends well: nothing in flight is replaced, every copy is
// throttled, all steps end where the proposal says or are skipped, and no throttle stays.
func TestRebalanceEndsCleanlyUnderRandomFaults(t *testing.T) {
	t.Parallel()
	runs := uint64(100)
	if testing.Short() {
		runs = 30
	}
	for seed := range runs {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			newChaos(t, seed).run()
		})
	}
}

// chaos is a run during which things happen.
type chaos struct {
	*world
	random  *rand.Rand
	brokers int32
	to      map[string]lists
	// down brokers come back, deleted topics do not.
	down    map[int32]bool
	deleted map[string]bool
}

func newChaos(t *testing.T, seed uint64) *chaos {
	random := rand.New(rand.NewPCG(seed, 1))
	n := 4 + random.Int32N(4)
	opts := simulated.Options{Brokers: brokers(n, 1000*gb), AcceptsCordoned: random.IntN(2) == 0}
	if random.IntN(2) == 0 {
		opts.Behind = time.Duration(random.IntN(3000)) * time.Millisecond
	}
	c := &chaos{
		world: newWorld(t, opts), random: random, brokers: n,
		to: map[string]lists{}, down: map[int32]bool{}, deleted: map[string]bool{},
	}
	for _, topic := range []string{"__consumer_offsets", "a", "b", "c"} {
		var from [][]int32
		var bytes []int64
		c.to[topic] = lists{}
		replicas := 1 + random.IntN(3)
		for id := range 1 + random.Int32N(12) {
			from, bytes = append(from, c.list(replicas)), append(bytes, random.Int64N(3*gb))
			to := replicas
			if random.IntN(5) == 0 {
				to = 1 + random.IntN(3)
			}
			c.to[topic][id] = c.list(to)
		}
		c.Create(topic, from, bytes...)
		if random.IntN(2) == 0 {
			c.Write(topic, 0, random.Int64N(5*mb))
		}
	}
	return c
}

func (c *chaos) list(n int) (out []int32) {
	for _, id := range c.random.Perm(int(c.brokers))[:n] {
		out = append(out, int32(id))
	}
	return out
}

func (c *chaos) run() {
	c.Step(10 * time.Second)
	proposal := c.propose(c.to)
	e := c.executor(proposal)
	s := settings{Throttle: []int64{0, 20 * mb, 100 * mb}[c.random.IntN(3)]}
	for range 30 {
		c.happen()
		switch c.random.IntN(8) {
		case 0:
			e = c.executor(proposal)
		case 1:
			s.Stop = !s.Stop
		case 2:
			s.Throttle = c.random.Int64N(100 * mb)
		}
		p, err := e.Turn(context.Background(), s)
		if err == nil {
			c.wantInForce()
		}
		c.Step(max(p.Again, time.Second))
	}
	c.Fail(nil)
	for id := range c.down {
		c.Start(id)
	}
	p, _ := c.world.run(e, settings{Throttle: s.Throttle})
	if p.State != executor.Done {
		c.t.Errorf("%+v", p)
	}
	for topic, lists := range c.to {
		if c.deleted[topic] {
			continue
		}
		got := c.replicas(topic)
		for id, want := range lists {
			if !c.others[observed.TopicPartition{Topic: topic, Partition: id}] && !slices.Equal(got[id], want) {
				c.t.Errorf("the replicas of %s-%d are %v, not %v", topic, id, got[id], want)
			}
		}
	}
	c.wantThrottled()
}

// happen has something go wrong, or right again.
func (c *chaos) happen() {
	switch id := c.random.Int32N(c.brokers); c.random.IntN(12) {
	case 0:
		if len(c.down) == 0 {
			c.Kill(id)
			c.down[id] = true
		}
	case 1, 2:
		for id := range c.down {
			c.Start(id)
		}
		clear(c.down)
	case 3:
		at := c.Writes() + 1 + c.random.IntN(5)
		lost := c.random.IntN(2) == 0
		c.Fail(func(call simulated.Call) simulated.Fault {
			if call.Write == at {
				return simulated.Fault{Err: errors.New("broken"), Lost: lost}
			}
			return simulated.Fault{}
		})
	case 4:
		if c.random.IntN(5) == 0 && !c.deleted["c"] {
			c.Delete("c")
			c.deleted["c"] = true
		}
	case 5:
		c.reassignSomething()
	}
}

// reassignSomething is somebody else, who replaces nothing either.
func (c *chaos) reassignSomething() {
	all := c.partitions()
	p := all[c.random.IntN(len(all))]
	if len(p.Adding)+len(p.Removing) > 0 || len(c.down) > 0 {
		return
	}
	// It may take effect though its answer is lost.
	_, _ = c.Cluster.Reassign(context.Background(), map[string]map[int32][]int32{p.Topic: {p.ID: c.list(len(p.Replicas))}})
	c.others[observed.TopicPartition{Topic: p.Topic, Partition: p.ID}] = true
}
