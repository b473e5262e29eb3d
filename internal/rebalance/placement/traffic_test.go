package placement_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

const mb = 1e6

// addTraffic gives most worlds some, with a heavy tail.
func (w world) addTraffic(r *rand.Rand) {
	if r.IntN(3) == 0 {
		return
	}
	for i := range w.partitions {
		p := &w.partitions[i]
		p.BytesIn = math.Round(mb * math.Exp(1.5*r.NormFloat64()))
		p.BytesOut = p.BytesIn * float64(r.IntN(4))
	}
}

// busyWorld has even disks and counts. Only the partitions that broker 0 leads have traffic, and one reader.
func busyWorld(count, factor, each int, mode placement.Mode) world {
	w := world{brokers: brokers(count), op: placement.Operation{Mode: mode}}
	for i := range count * each {
		p := partition(int32(i), 5)
		for j := range factor {
			p.Replicas = append(p.Replicas, int32((i+j)%count))
		}
		p.Leader = p.Replicas[0]
		if p.Leader == 0 {
			p.BytesIn, p.BytesOut = mb, mb
		}
		w.partitions = append(w.partitions, p)
	}
	return w
}

// busiest is the most that a broker has of each kind, in MB/s.
func (w world) busiest() (most placement.Traffic) {
	in, led, out := map[int32]float64{}, map[int32]float64{}, map[int32]float64{}
	for _, p := range w.partitions {
		for _, id := range p.Replicas {
			in[id] += p.BytesIn / mb
		}
		led[p.Replicas[0]] += p.BytesIn / mb
		out[p.Replicas[0]] += (p.BytesOut + p.BytesIn*float64(len(p.Replicas)-1)) / mb
	}
	for id := range in {
		most = placement.Traffic{In: max(most.In, in[id]), LeaderIn: max(most.LeaderIn, led[id]), Out: max(most.Out, out[id])}
	}
	return most
}

func TestBalancingTrafficMovesReplicasOnlyIfLeaderChangesAreNotEnough(t *testing.T) {
	for name, c := range map[string]struct {
		world  world
		want   placement.Traffic
		copies bool
	}{
		"by other leaders, where that is enough": {busyWorld(3, 3, 12, placement.Full), placement.Traffic{In: 12, LeaderIn: 4, Out: 12}, false},
		"by copies, with one replica":            {busyWorld(3, 1, 6, placement.Full), placement.Traffic{In: 2, LeaderIn: 2, Out: 2}, true},
		"by both, with its followers":            {busyWorld(6, 2, 12, placement.Full), placement.Traffic{In: 4, LeaderIn: 2, Out: 4}, true},
		"as far as leaders can, if asked":        {busyWorld(6, 2, 12, placement.BalanceLeaders), placement.Traffic{In: 12, LeaderIn: 6, Out: 12}, false},
	} {
		t.Run(name, func(t *testing.T) {
			_, after := c.world.planned(t)
			if got := after.busiest(); got != c.want || c.world.copies(after) > 0 != c.copies {
				t.Errorf("the busiest has %+v after %d copies, want %+v", got, c.world.copies(after), c.want)
			}
		})
	}
}

// Most of these numbers of partitions cannot be shared evenly, and so the aim stays out of reach.
func TestMeasurementNoiseCausesNoMovesInABalancedCluster(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for range 150 {
		count, factor, each := 3+r.IntN(4), 1+r.IntN(3), 1+r.IntN(20)
		w := busyWorld(count, factor, each, []placement.Mode{placement.Full, placement.BalanceLeaders}[r.IntN(2)])
		sample := func() {
			for i := 0; i < len(w.partitions); i += count {
				rate := mb * (0.98 + 0.04*r.Float64())
				w.partitions[i].BytesIn, w.partitions[i].BytesOut = rate, rate
			}
		}
		sample()
		_, w = w.planned(t)
		if best := math.Ceil(float64(each) / float64(count)); w.op.Mode == placement.Full && w.busiest().LeaderIn > 1.02*best {
			t.Errorf("%d brokers, factor %d, %d busy partitions: one leads %.2f MB/s", count, factor, each, w.busiest().LeaderIn)
		}
		sample()
		if again, _ := w.planned(t); len(again.Assignments) > 0 {
			t.Errorf("%s of %d brokers, factor %d, %d busy partitions: planned again, %v", w.op.Mode, count, factor, each, again.Assignments)
		}
	}
}

func TestBusyPartitionsAreSwappedIfNoSingleMoveHelps(t *testing.T) {
	for _, factor := range []int{1, 2} {
		w := busyWorld(2, factor, 2, placement.Full)
		for i, rate := range []float64{6, 4, 6, 4} { // no single change helps
			w.partitions[i].BytesIn, w.partitions[i].BytesOut = rate*mb, 0
		}
		made, _ := w.planned(t)
		if got := w.apply(made).busiest().LeaderIn; got != 10 || len(made.Assignments) != 2 {
			t.Errorf("factor %d: the busiest leads %g MB/s after %v", factor, got, made.Assignments)
		}
	}
}

func TestOneHotPartitionDoesNotPreventBalancingTheOtherBrokers(t *testing.T) {
	w := busyWorld(4, 4, 12, placement.BalanceLeaders)
	w.partitions[1].BytesIn, w.partitions[1].BytesOut = 12*mb, 12*mb
	made, _ := w.planned(t)
	if diff := cmp.Diff([]placement.HotPartition{{Topic: "t", Partition: 1, RatioToMean: 2}}, made.Hot); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	after := w.apply(made)
	with := after.busiest().LeaderIn
	after.partitions[1].BytesIn = 0
	if with != 12 || after.busiest().LeaderIn > 6 {
		t.Errorf("its leader has %g MB/s, and the next %g; the mean is 6", with, after.busiest().LeaderIn)
	}
}

func TestNegligibleTrafficCausesNoMoves(t *testing.T) {
	w := busyWorld(3, 1, 6, placement.Full)
	for i := range w.partitions {
		w.partitions[i].BytesIn /= 1e4
		w.partitions[i].BytesOut /= 1e4
	}
	if made, _ := w.planned(t); len(made.Assignments)+len(made.Hot) > 0 {
		t.Errorf("got %+v", made)
	}
}

func TestBrokerGetsNoBusyLeadersWhenOtherPartitionsAlreadyLoadIt(t *testing.T) {
	w := busyWorld(3, 3, 12, placement.BalanceLeaders)
	w.brokers[1].Unplanned = placement.ReplicaTraffic(6*mb, 6*mb, 3, true)
	_, after := w.planned(t)
	if after.busiest().LeaderIn != 6 || slices.ContainsFunc(after.partitions, func(p placement.Partition) bool { return p.BytesIn > 0 && p.Replicas[0] == 1 }) {
		t.Errorf("broker 1 has its share already, and got more: %+v", after.partitions)
	}
}

func TestNegativeOrNonFiniteTrafficIsRefused(t *testing.T) {
	for _, rate := range []float64{-1, math.NaN(), math.Inf(1)} {
		w := busyWorld(3, 1, 1, placement.Full)
		w.partitions[1].BytesOut = rate
		if _, err := placement.Make(w.brokers, w.partitions, w.op); err == nil || !strings.Contains(err.Error(), "t-1") {
			t.Errorf("%g: got %v", rate, err)
		}
	}
}
