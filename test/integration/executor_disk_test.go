package integration

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

// isolated runs a test again in namespaces in which it may mount disks, and reports whether the caller is that second run. If
// isolation is unavailable, the test is skipped, or fails with CI=true.
func isolated(t *testing.T) bool {
	t.Helper()
	prepare := func() error {
		if err := harness.CanIsolate(); err != nil {
			if os.Getenv("CI") == "true" {
				return fmt.Errorf("CI must run this test: %w", err)
			}
			_, _ = fmt.Fprintf(os.Stderr, "SKIPPED %s: %v\n", t.Name(), err)
			t.Skip(err)
		}
		// Download Kafka first, because the isolated test has no network.
		_, err := kafka.Fetch(t.Context(), kafka.DefaultVersion, os.Stderr)
		return err
	}
	var out bytes.Buffer
	inside, err := harness.RunIsolated(prepare, &out, "-test.run=^"+t.Name()+"$", "-test.v", "-test.timeout=30m")
	if !inside {
		t.Logf("%s", out.Bytes())
	}
	if err != nil {
		t.Fatal(err)
	}
	return inside
}

// TestRebalanceWaitsForFreeSpaceWhenATargetDiskIsNearlyFull drains a broker onto another broker, whose disk another process fills
// in the meantime. A broker exits if its only disk is full.
func TestRebalanceWaitsForFreeSpaceWhenATargetDiskIsNearlyFull(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Rebalance)
	t.Parallel()
	kafkatest.Require(t)
	if !isolated(t) {
		return
	}
	const disk, partitions, size = 160 << 20, 8, 10 << 20
	dir := t.TempDir()
	data := filepath.Join(dir, "node-2", "data")
	if err := os.MkdirAll(data, 0o755); err != nil {
		t.Fatal(err)
	}
	unmount, err := harness.MountDisk(data, disk)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := unmount(); err != nil {
			t.Error(err)
		}
	})
	r := startMovedOn(t, kafkatest.Start(t, kafka.Options{Brokers: 3, Dir: dir}))
	var lists [][]int32
	for id := range int32(partitions) {
		lists = append(lists, []int32{id % 2, 1 - id%2})
	}
	r.topic(t, "orders", lists...)
	r.fill(t, "orders", partitions, size)

	made := r.drain(t, 1)
	// The filler leaves room for all but a few replicas. Its size is computed before the first copy, because the executor's
	// reports lag behind the disk, especially on a slow machine.
	filler := make([]byte, int64(r.free(t, 2)*disk)-(made.Bytes()+disk/20-12<<20))
	e := executor.New(r.Client, made, clock.RealClock{})
	lowest := 1.0
	watched := func(reached func(executor.Progress) bool) func(executor.Progress) bool {
		return func(p executor.Progress) bool {
			lowest = min(lowest, r.free(t, 2))
			return reached(p)
		}
	}
	// At this throttle, an eighth of the disk is copied between two disk checks, which are 10 s apart.
	slow := executor.Settings{Throttle: disk / 80}
	r.until(t, e, slow, watched(func(p executor.Progress) bool { return p.Copied > 0 }))
	other := filepath.Join(data, "other")
	if err := os.WriteFile(other, filler, 0o600); err != nil {
		t.Fatal(err)
	}
	// Copies that fit must continue, even if all copies were canceled at first.
	full := waitsFor("DiskFull")
	got := r.until(t, e, slow, watched(func(p executor.Progress) bool { return p.Finished > 0 && full(p) }))
	t.Logf("with %.1f %% of the disk free: %+v", 100*r.free(t, 2), got)
	if err := os.Remove(other); err != nil {
		t.Fatal(err)
	}
	got = r.until(t, e, executor.Settings{Throttle: 50_000_000}, watched(ended))
	if got.State != executor.Done || got.Finished != partitions {
		t.Errorf("%+v", got)
	}
	t.Logf("at least %.2f %% of the disk were free", 100*lowest)
	if lowest < 0.05 {
		t.Error("that is less than 5 %")
	}
	r.settled(t, "orders", func(p observed.Partition) bool { return off(1)(p) && len(p.InSync) == 2 })
	r.notThrottled(t, "orders")
}

// free is the share of a broker's disk that is free.
func (r *moved) free(t *testing.T, broker int32) float64 {
	t.Helper()
	dirs, err := r.LogDirs(t.Context(), broker)
	if err != nil || len(dirs) != 1 || dirs[0].Offline {
		t.Fatalf("the disk of broker %d: %+v, %v", broker, dirs, err)
	}
	return float64(dirs[0].Usable) / float64(dirs[0].Total)
}
