package main

import (
	"context"
	"fmt"
	"time"

	testingclock "k8s.io/utils/clock/testing"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

const (
	// leastThrottle is the lowest throttle of a drain, in bytes a second for each broker. The throttle is raised if a drain would
	// take longer than atMost, because that would be too many steps to simulate. Shorter moves only make it harder to keep all
	// brokers busy.
	leastThrottle = 100_000_000
	atMost        = 20 * time.Minute
	// network of the brokers, in bytes a second.
	network = 10_000_000_000
	// stuck is the multiple of the shortest possible time after which a drain counts as stuck.
	stuck = 10
)

// drained is how long it takes to empty the brokers that are removed.
type drained struct {
	// least is the time that no order of moves could beat.
	took, least time.Duration
	throttle    int64
	turns       int
	// real is how long the simulation took.
	real time.Duration
}

func (d *drained) ratio() float64 { return d.took.Seconds() / d.least.Seconds() }

// cluster is the model as a Kafka cluster whose leaving brokers are cordoned.
func (m *model) cluster(clock *testingclock.FakeClock) *simulated.Cluster {
	var opts simulated.Options
	for _, b := range m.Brokers {
		opts.Brokers = append(opts.Brokers, simulated.Broker{
			ID: b.ID, Rack: b.Rack, Bandwidth: network, LogDirs: []simulated.LogDir{{Path: "/data", Total: b.Capacity, Other: b.Other}},
		})
	}
	c := simulated.New(clock, opts)
	for first, i := 0, 1; i <= len(m.Partitions); i++ {
		if i < len(m.Partitions) && m.Partitions[i].Topic == m.Partitions[first].Topic {
			continue
		}
		var replicas [][]int32
		var bytes []int64
		for _, p := range m.Partitions[first:i] {
			replicas, bytes = append(replicas, p.Replicas), append(bytes, p.Bytes)
		}
		c.Create(m.Partitions[first].Topic, replicas, bytes...)
		first = i
	}
	for _, id := range m.Operation.Brokers {
		c.Cordon(id, "*")
	}
	return c
}

// drain has the executor carry out the removal on a simulated clock.
func (m *model) drain(op placement.Operation) (drained, error) {
	began := time.Now()
	ctx := context.Background()
	clock := testingclock.NewFakeClock(time.Unix(0, 0))
	c := m.cluster(clock)
	snapshot, err := proposal.Observe(ctx, c, proposal.ObserveOptions{Clock: clock})
	if err != nil {
		return drained{}, err
	}
	made, err := proposal.Make(snapshot, op)
	if err != nil {
		return drained{}, err
	}
	d := drained{throttle: max(leastThrottle, made.MaxBytesPerBroker()/int64(atMost.Seconds()))}
	d.least = time.Duration(float64(made.MaxBytesPerBroker()) / float64(d.throttle) * float64(time.Second))
	e, start := executor.New(c, made, clock), clock.Now()
	for clock.Since(start) < stuck*d.least {
		progress, err := e.Turn(ctx, executor.Settings{Throttle: d.throttle})
		if err != nil {
			return drained{}, err
		}
		d.turns++
		if progress.State == executor.Done {
			d.took, d.real = clock.Since(start), time.Since(began)
			if progress.Skipped > 0 || progress.Finished < progress.Partitions {
				return drained{}, fmt.Errorf("%d of %d partitions were moved", progress.Finished, progress.Partitions)
			}
			return d, nil
		}
		c.Step(max(progress.Again, time.Second))
	}
	return drained{}, fmt.Errorf("it has not ended after %s", clock.Since(start))
}

// drains prints how long each removal takes.
func drains(paths []string) error {
	fmt.Println("\nRemovals carried out by the executor on a simulated clock, throttled to so many MB/s a broker.")
	fmt.Println("least: what no order of moves could beat, as the busiest broker has to copy so much.")
	fmt.Printf("\n%-14s  %6s  %10s  %10s  %6s  %6s  %8s\n", "model", "MB/s", "drain", "least", "ratio", "turns", "seconds")
	worst := 0.0
	for _, path := range paths {
		m, err := readModel(path)
		if err != nil {
			return err
		}
		if m.Operation.Kind != placement.RemoveBrokers {
			continue
		}
		d, err := m.drain(m.operation(nil))
		if err != nil {
			return fmt.Errorf("draining %s: %w", m.Name, err)
		}
		worst = max(worst, d.ratio())
		fmt.Printf("%-14s  %6d  %10s  %10s  %6.3f  %6d  %8.1f\n",
			m.Name, d.throttle/1_000_000, d.took.Round(time.Second), d.least.Round(time.Second), d.ratio(), d.turns, d.real.Seconds())
	}
	fmt.Printf("\ndrain_worst_ratio: %.3f\n", worst)
	return nil
}
