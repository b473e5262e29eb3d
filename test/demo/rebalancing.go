package main

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/words"
)

// slowly is a replication throttle for each broker, in bytes a second, that is low enough to watch the progress.
const slowly = `{"spec":{"replicationThrottle":3000000}}`

func slowDownCommand(name string) string {
	return fmt.Sprintf("kubectl patch kafkarebalance %s -n %s --type=merge -p '%s'", name, namespace, slowly)
}

// slowDown limits the rate of a KafkaRebalance, which may have finished already.
func (d *demo) slowDown(ctx context.Context, mode string) error {
	r := &apiv1.KafkaRebalance{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: autorebalance.Name(cluster, mode)}}
	d.command("%s", slowDownCommand(r.Name))
	d.answer("# This limits the replication traffic of each broker to 3 MB/s.")
	if err := d.kubectl.Patch(ctx, r, client.RawPatch(types.MergePatchType, []byte(slowly))); err != nil {
		d.answer(err.Error())
		return client.IgnoreNotFound(err)
	}
	d.answer("kafkarebalance.kafka.strimzi.io/" + r.Name + " patched")
	return nil
}

// rebalances checks that Sluice has created the KafkaRebalance of a mode.
func (d *demo) rebalances(mode string) func(context.Context) error {
	return func(ctx context.Context) error {
		name := autorebalance.Name(cluster, mode)
		err := d.kubectl.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, &apiv1.KafkaRebalance{})
		if apierrors.IsNotFound(err) {
			return fmt.Errorf("waiting for the KafkaRebalance %s", name)
		}
		return err
	}
}

// follow shows each change of the KafkaRebalances until they are gone: Sluice deletes its
// own when their work is done.
func (d *demo) follow(ctx context.Context) error {
	var widths columns
	var shown []string
	err := wait.PollUntilContextTimeout(ctx, checkInterval, patience, true, func(ctx context.Context) (bool, error) {
		table, err := d.kubectl.table(ctx, "kafkarebalance")
		if err != nil || len(table.Rows) == 0 {
			return err == nil, err
		}
		for i := range slices.IndexFunc(table.ColumnDefinitions, func(c metav1.TableColumnDefinition) bool { return strings.EqualFold(c.Name, "status") }) {
			table.ColumnDefinitions[i].Priority = 1 // hides the long names
		}
		lines := widths.lines(table)
		if shown == nil {
			d.blank()
			d.say("The progress, from the last columns of kubectl get kafkarebalance (a rate appears only after ten seconds of copying):")
			d.answer(lines[0])
		}
		for _, line := range lines[1:] {
			if !slices.Contains(shown, line) {
				d.answer(line)
			}
		}
		shown = lines
		return false, nil
	})
	if err != nil {
		return fmt.Errorf("waiting for the end of the rebalance, last %q: %w", shown, err)
	}
	return nil
}

// followDrain shows how the replicas in held leave the broker, until Sluice has deleted its KafkaRebalance. It asks Kafka,
// because the KafkaRebalance reports its progress only every ten seconds, and this drain can be over by then.
func (d *demo) followDrain(ctx context.Context, held []observed.Replica, start time.Time) error {
	if len(held) == 0 {
		return fmt.Errorf("broker %d reported no replicas before the drain", going[0])
	}
	const row = "%-6s  %-13v  %-8s  %s"
	d.blank()
	d.say("The drain of broker %d since kubectl scale, as the demo measures it in Kafka:", going[0])
	d.answer(fmt.Sprintf(row, "TIME", "REPLICAS LEFT", "MOVED", "AVERAGE RATE"))
	shown := -1
	err := wait.PollUntilContextTimeout(ctx, checkInterval, patience, true, func(ctx context.Context) (bool, error) {
		partitions, err := d.admin.Partitions(ctx)
		if err != nil {
			return false, err
		}
		left, moved, rate := len(held), int64(0), "-"
		for _, r := range held {
			if slices.ContainsFunc(partitions, func(p observed.Partition) bool {
				return p.Key() == r.TopicPartition && !slices.Contains(p.Replicas, going[0])
			}) {
				left, moved = left-1, moved+r.Bytes
			}
		}
		if seconds := time.Since(start).Seconds(); shown < 0 || left < shown {
			if shown = left; moved > 0 {
				rate = words.Size(int64(float64(moved)/seconds)) + "/s"
			}
			d.answer(fmt.Sprintf(row, fmt.Sprintf("%.1fs", seconds), left, words.Size(moved), rate))
		}
		table, err := d.kubectl.table(ctx, "kafkarebalance")
		return err == nil && len(table.Rows) == 0 && left == 0, err
	})
	if err != nil {
		return fmt.Errorf("waiting for the end of the drain, with %d replicas left: %w", shown, err)
	}
	return nil
}

func (d *demo) showStatus(ctx context.Context) error {
	const args = "status -n " + namespace
	d.command("sluice %s", args)
	out, err := d.sluice(ctx, args, (*exec.Cmd).CombinedOutput)
	d.answer(string(out))
	return err
}
