package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

// The steps of the sizing are small enough to stay below the chart's GOMEMLIMIT, which would flatten the peaks.
const (
	baseClusters, addedClusters = 10, 190
	// Each base cluster gets largeTopics topics of largePartitions partitions.
	largeTopics, largePartitions = 1000, 10
	// sizingTopics is the number of KafkaTopics that each cluster gets.
	sizingTopics = 25
)

// measureSizing measures the memory that the guide to installing advises. It changes one thing at a time, restarts the operator,
// and compares the peaks.
func measureSizing(ctx context.Context, o options, abort context.CancelCauseFunc) (err error) {
	o.topics = sizingTopics
	f := &fleet{options: o, abort: abort, size: baseClusters + addedClusters}
	defer func() { err = errors.Join(err, f.stop()) }()
	if err := f.startControlPlane(ctx); err != nil {
		return err
	}
	const addedPartitions = baseClusters * (largeTopics*largePartitions - sizingTopics*partitionsPerTopic)
	var base, withPartitions, withTraffic, withClusters, withTopics int64
	for _, step := range []struct {
		what       string
		change     func() error
		hasTraffic bool
		peak       *int64
	}{
		{fmt.Sprintf("%d small clusters", baseClusters), func() error {
			if err := errors.Join(f.addClusters(ctx, baseClusters), f.installChart(ctx)); err != nil {
				return err
			}
			if _, err := f.restart(ctx); err != nil {
				return err
			}
			return f.awaitTopics(ctx)
		}, false, &base},
		{fmt.Sprintf("%d clusters of %d partitions", baseClusters, largeTopics*largePartitions), func() error {
			f.setTopics(largeTopics, largePartitions)
			return nil
		}, false, &withPartitions},
		{"the same with " + apiv1.AnnotationTraffic, func() error { return f.setTraffic(ctx, true) }, true, &withTraffic},
		{fmt.Sprintf("%d small clusters", f.size), func() error {
			f.setTopics(sizingTopics, partitionsPerTopic)
			return errors.Join(f.setTraffic(ctx, false), f.addClusters(ctx, f.size), f.awaitTopics(ctx))
		}, false, &withClusters},
		{fmt.Sprintf("the same with %d KafkaTopics", f.size*sizingTopics), func() error {
			return errors.Join(f.addKafkaTopics(ctx, sizingTopics), f.awaitTopics(ctx))
		}, false, &withTopics},
	} {
		if err = step.change(); err == nil {
			*step.peak, err = f.peakAfterRestart(ctx, step.hasTraffic)
		}
		if err != nil {
			return fmt.Errorf("with %s: %w", step.what, err)
		}
		fmt.Printf("%-40s peak memory %4.0f MiB\n", step.what, mib(*step.peak))
	}
	fmt.Printf("\nfor each cluster: %.2f MiB\n", mib(withClusters-base)/addedClusters)
	fmt.Printf("for 1,000 partitions: %.2f MiB\n", 1000*mib(withPartitions-base)/addedPartitions)
	fmt.Printf("for 1,000 partitions with %s: %.2f MiB\n", apiv1.AnnotationTraffic, 1000*mib(withTraffic-base)/addedPartitions)
	fmt.Printf("for 1,000 KafkaTopics: %.2f MiB\n", 1000*mib(withTopics-withClusters)/float64(f.size*sizingTopics))
	return nil
}

func (f *fleet) peakAfterRestart(ctx context.Context, hasTraffic bool) (int64, error) {
	startedAt, err := f.restart(ctx)
	if err != nil {
		return 0, err
	}
	if _, err := f.awaitStart(ctx, startedAt); err != nil {
		return 0, err
	}
	if hasTraffic {
		if err := f.awaitTraffic(ctx); err != nil {
			return 0, fmt.Errorf("waiting for the traffic of all clusters to be measured: %w", err)
		}
	}
	if err := f.awaitAllHealthy(ctx); err != nil {
		return 0, err
	}
	p, err := f.readFootprint(ctx)
	return p.peakMemory, err
}

func (f *fleet) setTopics(count, partitionsEach int) {
	for _, k := range f.clusters {
		k.setTopics(count, partitionsEach)
	}
}

func (f *fleet) setTraffic(ctx context.Context, isMeasured bool) error {
	patch := mergePatch(`{"metadata":{"annotations":{%q:"%t"}}}`, apiv1.AnnotationTraffic, isMeasured)
	return forEach(ctx, f.clusters, func(ctx context.Context, k *fakeKafka) error {
		return retryAdmission(func() error { return f.kube.Patch(ctx, k.resource(), patch) })
	})
}

// awaitTraffic waits until the operator has the samples of a whole window for every cluster.
func (f *fleet) awaitTraffic(ctx context.Context) error {
	return wait.PollUntilContextTimeout(ctx, 10*time.Second, traffic.DefaultWindow+f.patience, true, func(ctx context.Context) (bool, error) {
		metrics, err := f.process.Metrics(ctx)
		return !slices.ContainsFunc(f.clusters, func(k *fakeKafka) bool {
			return metrics.Sum("sluice_traffic_window_seconds", "namespace="+k.namespace) == 0
		}), err
	})
}
