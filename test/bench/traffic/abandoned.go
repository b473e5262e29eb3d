package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"github.com/sluice-kafka/sluice/test/bench/machine"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
)

// measureAbandoned runs `sluice top` for long enough to read every group of a real broker.
func measureAbandoned(ctx context.Context, groups int) error {
	const partitions = 200
	binary, err := harness.Binary(ctx)
	if err != nil {
		return err
	}
	cluster, err := kafka.Start(ctx, kafka.Options{Heap: "2g"})
	if err != nil {
		return err
	}
	defer cluster.Kill()
	if err := abandon(ctx, cluster.Bootstrap(), groups, partitions); err != nil {
		return err
	}
	top := exec.CommandContext(ctx, binary, "top", "--bootstrap-server", cluster.Bootstrap()[0], "--window", "1m")
	top.Stdout, top.Stderr = os.Stdout, os.Stderr
	if err := top.Start(); err != nil {
		return err
	}
	// A child's rusage can be that of its parent, so the peak is read while it runs.
	var peak int64
	for tick := time.Tick(100 * time.Millisecond); ; <-tick {
		now, err := machine.PeakRSS(top.Process.Pid)
		if err != nil || now == 0 {
			break
		}
		peak = now
	}
	fmt.Printf("\nWith %d abandoned groups on %d partitions, sluice top takes at most %d MiB (the goal is 100).\n", groups, partitions, peak>>20)
	return top.Wait()
}

func abandon(ctx context.Context, bootstrap []string, groups int, partitions int32) error {
	admin, err := kadm.NewOptClient(kgo.SeedBrokers(bootstrap...))
	if err != nil {
		return err
	}
	defer admin.Close()
	if _, err := admin.CreateTopic(ctx, partitions, 1, nil, topicName(0)); err != nil {
		return err
	}
	var offsets kadm.Offsets
	for p := range partitions {
		offsets.AddOffset(topicName(0), p, 0, -1)
	}
	commits, ctx := errgroup.WithContext(ctx)
	commits.SetLimit(8)
	for i := range groups {
		commits.Go(func() error { return commitFor(ctx, admin, groupName(i), offsets) })
	}
	return commits.Wait()
}
