package metadata_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/metadata"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

func newCluster(voters ...int32) *simulated.Cluster {
	c := simulated.NewOnOwnClock(simulated.Options{Brokers: []simulated.Broker{{ID: 0}, {ID: 1}, {ID: 2}}, Voters: voters})
	c.Create("orders", [][]int32{{0, 1, 2}}, 0)
	return c
}

// confirmed calls ReadConfirmed without waiting in real time for the second reading.
func confirmed(t *testing.T, kafka metadata.Kafka) (v *metadata.View) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		var err error
		if v, err = metadata.ReadConfirmed(t.Context(), kafka); err != nil {
			t.Fatal(err)
		}
	})
	return v
}

func TestMetadataIsNeverReadFromABrokerCutOffFromTheControllers(t *testing.T) {
	c := newCluster()
	c.CutOff(2)
	c.Step(time.Minute)
	for range 6 {
		v, err := metadata.Read(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		partitions, err := v.FreshPartitions()
		if b, _ := v.Registration.Broker(2); err != nil || !b.Fenced || slices.Contains(partitions[0].InSync, 2) {
			t.Errorf("%+v, %+v, %v", v.Registration, partitions, err)
		}
		c.Step(500 * time.Millisecond)
	}
}

func TestMetadataIsStaleIfTwoBrokersDisagreeInTwoConsecutiveReads(t *testing.T) {
	c := newCluster()
	c.Stick(1, true)
	c.Kill(2)
	c.Step(time.Minute)
	if _, err := confirmed(t, c).FreshPartitions(); !errors.Is(err, observed.ErrStaleMetadata) {
		t.Errorf("got %v", err)
	}
}

// busy is a cluster that reports a different new topic in each response.
type busy struct{ *simulated.Cluster }

func (b busy) Partitions(ctx context.Context) ([]observed.Partition, error) {
	b.Create(string(rune('a'+b.Calls()["Partitions"])), [][]int32{{0}}, 0)
	return b.Cluster.Partitions(ctx)
}

func TestMetadataThatChangesBetweenReadsIsNotReportedAsStale(t *testing.T) {
	if _, err := confirmed(t, busy{newCluster()}).FreshPartitions(); err != nil {
		t.Error(err)
	}
}

// onlyBootstrap is a cluster whose advertised addresses are out of reach.
type onlyBootstrap struct{ *simulated.Cluster }

func (o onlyBootstrap) DescribeCluster(ctx context.Context) (observed.Registration, error) {
	if _, chosen := observed.PinnedBroker(ctx); chosen {
		return observed.Registration{}, errors.New("no route to the host")
	}
	return o.Cluster.DescribeCluster(ctx)
}

func (o onlyBootstrap) Partitions(ctx context.Context) ([]observed.Partition, error) {
	if _, chosen := observed.PinnedBroker(ctx); chosen {
		return nil, errors.New("no route to the host")
	}
	return o.Cluster.Partitions(ctx)
}

func TestMetadataFromABootstrapServerIsTrustedOnlyIfAllBrokersAreCaughtUp(t *testing.T) {
	c := newCluster()
	if _, err := confirmed(t, onlyBootstrap{c}).FreshPartitions(); err != nil {
		t.Errorf("while all are caught up: %v", err)
	}
	c.CutOff(2)
	c.Step(time.Minute)
	if _, err := confirmed(t, onlyBootstrap{c}).FreshPartitions(); !errors.Is(err, observed.ErrStaleMetadata) {
		t.Errorf("while one is cut off: %v", err)
	}
}

func TestMissingActiveControllerIsDistinguishedFromAnUnreadableQuorum(t *testing.T) {
	c := newCluster(0, 1, 2)
	c.Fail(func(call simulated.Call) (f simulated.Fault) {
		if call.Name == "Quorum" {
			f.Err = errors.New("timeout")
		}
		return f
	})
	if v := confirmed(t, c); v.Quorum.Known() || errors.Is(v.Quorum.Err(), observed.ErrNoActiveController) || !v.Partitions.Known() {
		t.Errorf("while the controller lists reassignments: %+v", v)
	}
	c.Kill(0)
	c.Kill(1)
	if _, err := confirmed(t, c).FreshPartitions(); !errors.Is(err, observed.ErrNoActiveController) {
		t.Errorf("without a majority: %v", err)
	}
}

// ticking lets a quarter of a second pass before each reading of the quorum.
type ticking struct{ *simulated.Cluster }

func (k ticking) Quorum(ctx context.Context) (observed.Quorum, error) {
	k.Step(250 * time.Millisecond)
	return k.Cluster.Quorum(ctx)
}

func TestKRaftControllerThatHasJustDiedCountsAsLaggingInTheQuorum(t *testing.T) {
	c := newCluster(0, 1, 2)
	c.Kill(2)
	if quorum, known := confirmed(t, ticking{c}).Quorum.Get(); !known || !quorum.IsBehind(2) || quorum.IsBehind(1) {
		t.Errorf("%+v", quorum)
	}
}
