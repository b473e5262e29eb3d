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
)

// isolated executes a test again where it may mount disks, and reports whether this is there.
// Where that cannot be the test is skipped, and fails with CI=true.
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
		// There is no network in there.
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

// TestRebalanceHandlesATargetDiskThatFillsUp drains a broker to one whose disk fills up meanwhile, as somebody
// else writes to it. A broker whose only disk is full ends.
func TestRebalanceHandlesATargetDiskThatFillsUp(t *testing.T) {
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
	// It leaves room for all replicas but a few. That is worked out before the first copy: what the
	// executor reports is older than what is on the disk, by much on a slow machine.
	filler := make([]byte, int64(r.free(t, 2)*disk)-(made.Bytes()+disk/20-12<<20))
	e := executor.New(r.Client, made, clock.RealClock{})
	lowest := 1.0
	watched := func(reached func(executor.Progress) bool) func(executor.Progress) bool {
		return func(p executor.Progress) bool {
			lowest = min(lowest, r.free(t, 2))
			return reached(p)
		}
	}
	// An eighth of the disk comes between two checks of it, which are 10 s apart.
	slow := executor.Settings{Throttle: disk / 80}
	r.until(t, e, slow, watched(func(p executor.Progress) bool { return p.Copied > 0 }))
	other := filepath.Join(data, "other")
	if err := os.WriteFile(other, filler, 0o600); err != nil {
		t.Fatal(err)
	}
	// Copies that fit go on, if all were cancelled at first.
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
