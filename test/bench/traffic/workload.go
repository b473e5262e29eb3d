package main

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"k8s.io/apimachinery/pkg/util/wait"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

// The number of partitions of each topic, and of groups that have commits for all of them.
const topicPartitions, topicGroups = 20, 2

const patience = 5 * time.Minute

func topicName(i int) string { return fmt.Sprintf("shop.events.topic-%05d", i) }

func groupName(i int) string { return fmt.Sprintf("application-%05d", i) }

// commit gives the topics their groups.
func commit(ctx context.Context, c *kgo.Client, topics int) error {
	for i := range topics * topicGroups {
		var offsets kadm.Offsets
		for p := range int32(topicPartitions) {
			offsets.AddOffset(topicName(i/topicGroups), p, 0, -1)
		}
		if err := commitFor(ctx, kadm.NewClient(c), groupName(i), offsets); err != nil {
			return err
		}
	}
	return nil
}

func commitFor(ctx context.Context, admin *kadm.Client, group string, offsets kadm.Offsets) error {
	var last error
	err := wait.PollUntilContextTimeout(ctx, time.Second, patience, true, func(ctx context.Context) (bool, error) {
		last = admin.CommitAllOffsets(ctx, group, offsets)
		return last == nil, nil
	})
	if err != nil {
		return fmt.Errorf("committing for %s: %w: %w", group, err, last)
	}
	return nil
}

// allBusy has each log seem to have grown since the last sample. Sampling then makes all the requests that it would with
// producers, whose cost would hide its own.
type allBusy struct{ *kafkaclient.Client }

func (b allBusy) Replicas(ctx context.Context, broker int32) ([]observed.LogDir, error) {
	dirs, err := b.Client.Replicas(ctx, broker)
	grown := time.Now().UnixMicro()
	for _, dir := range dirs {
		for i := range dir.Held {
			dir.Held[i].Bytes += grown
		}
	}
	return dirs, err
}

// measure fails unless all of the cluster was measured.
func measure(ctx context.Context, address string, opts traffic.Options) (*traffic.Measurement, error) {
	client, err := kafkaclient.New(kafkaclient.Config{BootstrapServers: []string{address}, Timeout: patience})
	if err != nil {
		return nil, err
	}
	defer client.Close()
	m, err := traffic.Measure(ctx, allBusy{client}, opts)
	if err == nil && m.Incomplete() != nil {
		err = fmt.Errorf("the measurement is incomplete: %s", m.Incomplete().Message)
	}
	return m, err
}
