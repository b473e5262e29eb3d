package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/internal/cli/top"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
)

const (
	hotTopic      = "clicks"
	hotPartitions = 12
)

// relieve finds a hot broker and spreads its traffic. The windows are far shorter than is good for real
// traffic, and the checks leave room for that.
func (d *demo) relieve(ctx context.Context) error {
	d.chapter("A hot broker is found and relieved, with nothing installed in Kafka")
	writing, stop := context.WithTimeout(ctx, patience)
	err := d.findAndRelieve(writing)
	if stop(); err != nil {
		return err
	}
	return deleteTopic(ctx, hotTopic)
}

// awaitHotTopicForgotten waits until the operator has noticed that the hot topic was deleted directly in Kafka. That topic had
// a replica on each of the four brokers, so until then admission refuses a scale-down to three.
func (d *demo) awaitHotTopicForgotten(ctx context.Context) error {
	return d.await(ctx, func(ctx context.Context) error {
		published := &corev1.ConfigMap{}
		if err := d.kubectl.Get(ctx, client.ObjectKey{Namespace: namespace, Name: facts.Name(cluster)}, published); err != nil {
			return err
		}
		observed, err := facts.Decode(published)
		if err == nil && observed.HighestFactor != nil && observed.HighestFactor.Topic == hotTopic {
			return fmt.Errorf("within two minutes, Sluice will notice that %s is deleted", hotTopic)
		}
		return err
	})
}

func deleteTopic(ctx context.Context, name string) error {
	admin, err := kadm.NewOptClient(kgo.SeedBrokers(bootstrap))
	if err != nil {
		return err
	}
	defer admin.Close()
	_, err = admin.DeleteTopics(ctx, name)
	return err
}

func (d *demo) findAndRelieve(ctx context.Context) error {
	start := time.Now()
	flows, err := d.heat(ctx)
	if err != nil {
		return err
	}
	d.say("Broker 0 leads all partitions of the new, busy topic %s.", hotTopic)
	before, times, err := d.top(ctx, flows)
	if err != nil {
		return err
	}
	busiest := before.Brokers[0].ID
	if err := d.check(busiest == 0 && times > 2 && strings.Contains(before.Verdict.Command, "--leaders-only"),
		"producers send broker %d %.2f times the mean, and a change of leaders is suggested", busiest, times); err != nil {
		return err
	}
	if err := d.showSluice(ctx, "rebalance", "--traffic --window 10s --leaders-only --yes"); err != nil {
		return err
	}
	after, times, err := d.top(ctx, flows)
	if err != nil {
		return err
	}
	return d.check(after.Verdict.Reason == top.Even && times < 1.5, "traffic is spread evenly, and producers send the busiest broker %.2f times the mean; this chapter took %s",
		times, time.Since(start).Round(time.Second))
}

// heat writes the same bytes to each partition until the context ends. flows waits until all of them take records.
func (d *demo) heat(ctx context.Context) (flows func() error, err error) {
	var assignment [][]int32
	// With fewer replicas, broker 0 would still receive more than the others, and only copies would even that out.
	for i := range int32(hotPartitions) {
		assignment = append(assignment, []int32{0, 1 + i%3, 1 + (i+1)%3, 1 + (i+2)%3})
	}
	if err := kafka.CreateAssigned(ctx, []string{bootstrap}, hotTopic, assignment); err != nil {
		return nil, err
	}
	producer, err := kgo.NewClient(kgo.SeedBrokers(bootstrap), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MetadataMinAge(checkInterval))
	if err != nil {
		return nil, err
	}
	var rounds atomic.Int64
	go func() {
		defer producer.Close()
		for tick := time.Tick(checkInterval); ctx.Err() == nil; <-tick {
			var records []*kgo.Record
			for id := range int32(hotPartitions) {
				records = append(records, &kgo.Record{Topic: hotTopic, Partition: id, Value: make([]byte, 30_000)})
			}
			if producer.ProduceSync(ctx, records...).FirstErr() == nil {
				rounds.Add(1)
			}
		}
	}()
	return func() error {
		before := rounds.Load()
		return d.await(ctx, func(context.Context) error {
			if rounds.Load() < before+3 {
				return errors.New("not all partitions of the busy topic take records yet")
			}
			return nil
		})
	}, nil
}

// top shows the table, and reads the JSON for the same period. It returns that report, and the ratio of the busiest broker's
// producer traffic to the mean.
func (d *demo) top(ctx context.Context, flows func() error) (report top.Report, times float64, err error) {
	const flags = "--window 8s --limit 3"
	if err := flows(); err != nil {
		return report, 0, err
	}
	var shown sync.WaitGroup
	var errShown error
	shown.Go(func() { errShown = d.showSluice(ctx, "top", flags) })
	out, err := d.sluice(ctx, byName("top", flags+" -o json"), (*exec.Cmd).Output)
	shown.Wait()
	if err := errors.Join(errShown, err, json.Unmarshal(out, &report)); err != nil {
		return report, 0, err
	}
	for _, b := range report.Brokers {
		times = max(times, b.LeaderIn*float64(len(report.Brokers))/report.Total.BytesIn)
	}
	return report, times, nil
}

// byName returns the arguments that run a command on the demo's Kafka.
func byName(command, flags string) string {
	return fmt.Sprintf("%s %s -n %s %s", command, cluster, namespace, flags)
}

func (d *demo) showSluice(ctx context.Context, command, flags string) error {
	args := byName(command, flags)
	d.command("sluice %s", args)
	out, err := d.sluice(ctx, args, (*exec.Cmd).CombinedOutput)
	d.answer(string(out))
	return err
}

// sluice runs the command in a folder of its own, because it leaves a file for a rollback.
func (d *demo) sluice(ctx context.Context, args string, run func(*exec.Cmd) ([]byte, error)) ([]byte, error) {
	binary, err := harness.Binary(ctx)
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, binary, strings.Fields(args)...)
	cmd.Env = append(os.Environ(), "KUBECONFIG="+d.plane.Kubeconfig)
	if cmd.Dir, err = os.MkdirTemp("", "sluice-demo-"); err != nil {
		return nil, err
	}
	out, err := run(cmd)
	if err = errors.Join(err, os.RemoveAll(cmd.Dir)); err != nil {
		return out, fmt.Errorf("sluice %s: %w", args, err)
	}
	return out, nil
}
