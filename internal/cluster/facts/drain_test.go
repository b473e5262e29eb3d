package facts_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	clocktesting "k8s.io/utils/clock/testing"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// randomCluster has up to four racks of different sizes, disks of different sizes, and topics that are spread over the
// racks or not.
func randomCluster(random *rand.Rand) (cluster *simulated.Cluster, brokers int) {
	racks, brokers := random.IntN(5), 4+random.IntN(7)
	var opts simulated.Options
	for id := range int32(brokers) {
		b := simulated.Broker{ID: id}
		if racks > 0 {
			b.Rack = fmt.Sprint("zone-", int(id)%racks)
		}
		volumes := 1 + random.Int64N(2)
		for volume := range volumes {
			b.LogDirs = append(b.LogDirs, simulated.LogDir{Path: brokerconfig.LogDirOf(volume, id), Total: (900e9 + random.Int64N(400e9)) / volumes})
		}
		opts.Brokers = append(opts.Brokers, b)
	}
	cluster = simulated.New(clocktesting.NewFakeClock(now), opts)
	const partitions = 40
	bytes, spreadsAll := (300e9+random.Int64N(400e9))*int64(brokers)/3, random.IntN(2) == 0
	for topic := range 3 {
		factor, spreads := 1+random.IntN(3), spreadsAll || random.IntN(2) == 0
		if spreadsAll && racks > 0 {
			factor = racks
		}
		lists := make([][]int32, partitions)
		for p := range lists {
			for _, id := range random.Perm(brokers) {
				sharesRack := slices.ContainsFunc(lists[p], func(other int32) bool { return opts.Brokers[other].Rack == opts.Brokers[id].Rack })
				if len(lists[p]) < factor && (!spreads || racks < factor || !sharesRack) {
					lists[p] = append(lists[p], int32(id))
				}
			}
		}
		cluster.Create(fmt.Sprint("topic-", topic), lists, bytes/int64(partitions*factor))
	}
	return cluster, brokers
}

// The planner is the oracle: admission must not say that data does not fit if a plan moves all of it.
func TestDiskSpaceIsNotReportedAsInsufficientIfAllReplicasFit(t *testing.T) {
	t.Parallel()
	outcomes := map[string]int{}
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		cluster, brokers := randomCluster(random)
		op := placement.Operation{Mode: placement.RemoveBrokers, DiskLimit: placement.DefaultDiskLimit}
		drain := facts.Drain{Leaving: map[int32]bool{}, DiskLimit: op.DiskLimit}
		for _, id := range random.Perm(brokers)[:1+random.IntN(brokers/3)] {
			op.Brokers, drain.Leaving[int32(id)] = append(op.Brokers, int32(id)), true
		}
		seen, err := health.Observe(t.Context(), cluster)
		if err != nil {
			t.Fatal(err)
		}
		published, err := facts.Decode(encode(t, *facts.Of(observed.Cluster{
			At: now, Registration: observed.Known(seen.Registration), Partitions: observed.Known(seen.Partitions), LogDirs: seen.LogDirs,
		})))
		if err != nil {
			t.Fatal(err)
		}
		snapshot, err := proposal.Observe(t.Context(), cluster, proposal.ObserveOptions{})
		if err != nil {
			t.Fatal(err)
		}
		plan, err := proposal.Make(snapshot, op)
		if err != nil {
			t.Fatal(err)
		}

		destinations, verdict := published.Destinations(drain), "fits"
		if slices.ContainsFunc(destinations, facts.Destination.Overflows) {
			verdict = "does not fit"
		} else if slices.ContainsFunc(destinations, func(d facts.Destination) bool { return d.Usage() > drain.DiskLimit }) {
			verdict = "may not fit"
		}
		if len(plan.LeftOut) > 0 {
			outcomes[verdict+", and the plan stops"]++
			continue
		}
		outcomes[verdict+", and the plan ends"]++
		var copied int64
		for _, step := range plan.Steps {
			for _, id := range step.To {
				if !slices.Contains(step.From, id) {
					copied += step.Bytes
				}
			}
		}
		if predicted := destinations[0].Incoming; verdict == "does not fit" || math.Abs(float64(predicted-copied)) > 0.01*float64(copied) {
			t.Errorf("seed %d: %d bytes %s, but the plan copies %d and empties the brokers: %+v", seed, predicted, verdict, copied, destinations)
		}
	}
	t.Log(outcomes)
	if outcomes["does not fit, and the plan stops"] < 30 || outcomes["fits, and the plan ends"] < 30 {
		t.Error("the clusters do not cover both verdicts")
	}
}
