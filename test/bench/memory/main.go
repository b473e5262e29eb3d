// Command memory measures how much memory unrelated objects cost the operator: it starts a real API server and the operator with
// the chart's defaults, and creates large ConfigMaps with Sluice's labels in a namespace without a Kafka. Then it starts the
// operator again, which has to list them.
//
// It fails if something does not work, or if the goal is missed.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/test/bench/machine"
	"github.com/sluice-kafka/sluice/test/harness"
)

const (
	// goal is how much the resident memory at rest may grow.
	goal = 20 << 20
	// patience bounds the wait for the operator.
	patience = 10 * time.Minute
)

type bench struct {
	count, size int
	rest        time.Duration

	in       *harness.Installation
	operator *harness.Operator
	created  int
}

func main() {
	b := &bench{}
	flag.IntVar(&b.count, "count", 500, "ConfigMaps to create")
	flag.IntVar(&b.size, "size", 1_000_000, "bytes in each")
	flag.DurationVar(&b.rest, "rest", 15*time.Second, "how long the memory is watched after garbage collections")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := b.run(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench memory:", err)
		os.Exit(1)
	}
}

func (b *bench) run(ctx context.Context) (err error) {
	if b.count < 1 || b.size < 1 || b.size > 1_000_000 || b.count*b.size > 1e9 {
		return errors.New("want at least 1 ConfigMap, of 1 to 1000000 bytes, and at most 1 GB in all")
	}
	plane, err := harness.StartControlPlane(ctx, harness.ControlPlaneOptions{Out: os.Stderr})
	if err != nil {
		return err
	}
	defer func() {
		if b.operator != nil {
			b.operator.Kill()
		}
		err = errors.Join(err, plane.Stop())
	}()
	if b.in, err = plane.InstallChart(ctx, os.Stderr, map[string]any{"debug": map[string]any{"enabled": true}}); err != nil {
		return err
	}
	fmt.Printf("%s, load %s\n", machine.Describe(), machine.Load())
	return b.compare(ctx)
}

func (b *bench) compare(ctx context.Context) error {
	// The reconciliation for this one shows that the controllers have started.
	if err := b.create(ctx, 1, 0); err != nil {
		return err
	}
	before, err := b.measure(ctx, "before", b.restart(ctx, true))
	if err != nil {
		return err
	}
	after, err := b.measure(ctx, fmt.Sprintf("with %d ConfigMaps of %d bytes", b.count, b.size), b.create(ctx, b.count, b.size))
	if err != nil {
		return err
	}
	listed, err := b.measure(ctx, "after a restart that lists them", b.restart(ctx, false))
	if err != nil {
		return err
	}
	if growth := max(after, listed) - before; growth >= goal {
		return fmt.Errorf("the memory at rest grew by %d MiB; the goal is less than %d", growth>>20, goal>>20)
	}
	return nil
}

// restart starts the operator. Without streams it lists objects, as it does with older API servers.
func (b *bench) restart(ctx context.Context, streams bool) (err error) {
	if b.operator != nil {
		if err := b.operator.Stop(); err != nil {
			return err
		}
	}
	if err := os.Setenv("KUBE_FEATURE_WatchListClient", strconv.FormatBool(streams)); err != nil {
		return err
	}
	b.operator, err = b.in.StartOperator(ctx)
	return err
}

// create adds ConfigMaps that both admission and the cluster controller select, each for another cluster.
func (b *bench) create(ctx context.Context, count, size int) error {
	for range count {
		cluster := fmt.Sprintf("c%d", b.created)
		cm := &corev1.ConfigMap{
			ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceDefault, Name: facts.Name(cluster), Labels: facts.Labels(cluster)},
			Data:       map[string]string{facts.Key: strings.Repeat("x", size)},
		}
		cm.Labels[apiv1.LabelManagedBy] = apiv1.FieldManager
		if err := b.in.Client.Create(ctx, cm); err != nil {
			return err
		}
		b.created++
	}
	return nil
}

// measure prints and returns the resident memory at rest, unless the step before it failed.
func (b *bench) measure(ctx context.Context, what string, step error) (int64, error) {
	if step != nil {
		return 0, step
	}
	err := wait.PollUntilContextTimeout(ctx, time.Second, patience, true, func(ctx context.Context) (bool, error) {
		m, err := b.operator.Metrics(ctx)
		return err == nil && m.Sum("controller_runtime_reconcile_total", "controller=cluster") >= float64(b.created), err
	})
	if err != nil {
		return 0, fmt.Errorf("waiting for the operator to notice %d ConfigMaps: %w", b.created, err)
	}
	rest, err := machine.RestingRSS(ctx, b.operator, b.rest)
	if err != nil {
		return 0, err
	}
	peak, err := machine.PeakRSS(b.operator.PID())
	fmt.Printf("%-40s at rest %5.1f MiB, peak %5.1f MiB\n", what, float64(rest)/(1<<20), float64(peak)/(1<<20))
	return rest, err
}
