package main

import (
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/health"
)

const (
	sampleSize = 10
	// checkInterval is the documented interval between the health checks of a small cluster.
	checkInterval = 30 * time.Second
	// confirmationGap separates the regular checks from those that confirm a change of health a few seconds later.
	confirmationGap = 10 * time.Second
)

// delays are the times that the healthy clusters of a fleet experience after a restart of the operator.
type delays struct {
	// firstCheck counts from the restart, and offlineReport from the fault.
	firstCheck, offlineReport times
	// brokerEmpty and drainFinished count from the scale-down.
	brokerEmpty, drainFinished times
	betweenChecks              times
	// healthyRequests and hangingRequests are the API requests a minute, including the start, in the namespace of a cluster that
	// is in no sample.
	healthyRequests, hangingRequests float64
	footprint
}

// times are the results of a sample. A wait that has run out of patience counts as never.
type times []time.Duration

const never = time.Duration(1<<63 - 1)

func (t times) median() time.Duration  { return slices.Sorted(slices.Values(t))[len(t)/2] }
func (t times) slowest() time.Duration { return slices.Max(t) }

// roles divides the clusters of a fleet.
type roles struct {
	hanging []*fakeKafka
	// offline get an offline partition. A broker can be drained only once, so each of the two measurements has its own sample.
	offline, firstDrained, secondDrained []*fakeKafka
	undisturbed                          []*fakeKafka
}

// assignRoles spreads each role evenly over the clusters, so that the order in which the operator lists them favors none.
func assignRoles(clusters []*fakeKafka) (r roles) {
	var healthy []*fakeKafka
	for i, k := range clusters {
		if i%4 == 1 {
			r.hanging = append(r.hanging, k)
		} else {
			healthy = append(healthy, k)
		}
	}
	count := min(sampleSize, (len(healthy)-1)/3)
	for i := range count {
		group := healthy[i*len(healthy)/count : (i+1)*len(healthy)/count]
		r.offline = append(r.offline, group[0])
		r.firstDrained = append(r.firstDrained, group[1])
		r.secondDrained = append(r.secondDrained, group[2])
		r.undisturbed = append(r.undisturbed, group[3:]...)
	}
	return r
}

func (f *fleet) measureWithoutHanging(ctx context.Context) (err error) {
	r := assignRoles(f.clusters)
	f.withoutHanging, err = f.measureDelays(ctx, r, r.firstDrained, nil)
	return err
}

func (f *fleet) measureWithHanging(ctx context.Context) (err error) {
	r := assignRoles(f.clusters)
	f.withHanging, err = f.measureDelays(ctx, r, r.secondDrained, r.hanging)
	return err
}

func (f *fleet) measureDelays(ctx context.Context, r roles, drained, hanging []*fakeKafka) (d delays, err error) {
	if err := f.stopOperator(); err != nil {
		return d, err
	}
	for _, k := range hanging {
		k.hangs.Store(true)
	}
	startedAt, err := f.restart(ctx)
	if err != nil {
		return d, err
	}
	count := len(drained)
	d.firstCheck, d.offlineReport, d.brokerEmpty, d.drainFinished = make(times, count), make(times, count), make(times, count), make(times, count)
	g, probing := errgroup.WithContext(ctx)
	g.Go(func() error { return forEach(probing, hanging, f.markNotReady) })
	for i := range count {
		g.Go(func() (err error) {
			d.firstCheck[i], d.offlineReport[i], err = f.timeOfflineReport(probing, r.offline[i], startedAt)
			return err
		})
		// The drains begin one after the other during the first round of checks.
		drainAt := time.Now().Add(checkInterval * time.Duration(i) / time.Duration(count))
		g.Go(func() (err error) {
			d.brokerEmpty[i], d.drainFinished[i], err = f.timeDrain(probing, drained[i], drainAt)
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return d, err
	}
	end := time.Now()
	for _, k := range slices.Concat(r.offline, r.undisturbed) {
		d.betweenChecks = append(d.betweenChecks, intervals(k.checksSince(startedAt), end)...)
	}
	calls, err := f.plane.CallsBetween(startedAt, end)
	if err != nil {
		return d, err
	}
	byNamespace := map[string]float64{}
	for _, c := range calls {
		byNamespace[c.Namespace] += 1 / end.Sub(startedAt).Minutes()
	}
	d.healthyRequests, d.hangingRequests = mean(byNamespace, r.undisturbed), mean(byNamespace, r.hanging)
	d.footprint, err = f.readFootprint(ctx)
	return d, err
}

func mean(byNamespace map[string]float64, clusters []*fakeKafka) (result float64) {
	for _, k := range clusters {
		result += byNamespace[k.namespace] / float64(len(clusters))
	}
	return result
}

// intervals returns the times between the regular checks of a cluster. A check that is overdue at the end counts too.
func intervals(checks []time.Time, end time.Time) (t times) {
	if len(checks) == 0 {
		return times{never}
	}
	for i := 1; i < len(checks); i++ {
		if gap := checks[i].Sub(checks[i-1]); gap > confirmationGap {
			t = append(t, gap)
		}
	}
	if open := end.Sub(checks[len(checks)-1]); open > checkInterval || len(t) == 0 {
		t = append(t, open)
	}
	return t
}

// markNotReady does what Strimzi does when brokers stop answering. In the operator's queues, the changed Kafka then goes before
// those that were only listed at the start.
func (f *fleet) markNotReady(ctx context.Context, k *fakeKafka) error {
	return f.kube.Status().Patch(ctx, k.resource(), mergePatch(`{"status":{"conditions":[{"type":"NotReady","status":"True"}]}}`))
}

// timeOfflineReport takes a partition offline right after the first check has read it. That is the worst moment, and the same
// one in every measurement. At a random moment, the wait for the next check would hide any other delay.
func (f *fleet) timeOfflineReport(ctx context.Context, k *fakeKafka, startedAt time.Time) (firstCheck, report time.Duration, err error) {
	firstCheck, err = f.timeSince(ctx, startedAt, func(ctx context.Context) error { return awaitCheck(ctx, k, startedAt) })
	if err != nil || firstCheck == never {
		return never, never, err
	}
	k.setOffline(true)
	report, err = f.timeSince(ctx, time.Now(), func(ctx context.Context) error { return f.awaitHealth(ctx, k, health.Unavailable) })
	k.setOffline(false)
	if err != nil {
		return 0, 0, err
	}
	// The next measurement needs a healthy report to begin with.
	recovery, err := f.timeSince(ctx, time.Now(), func(ctx context.Context) error { return f.awaitHealth(ctx, k, health.Healthy) })
	if recovery == never {
		report = never
	}
	return firstCheck, report, err
}

// timeDrain scales the pool down by one broker at the given time.
func (f *fleet) timeDrain(ctx context.Context, k *fakeKafka, at time.Time) (empty, finished time.Duration, err error) {
	if err := pauseUntil(ctx, at); err != nil {
		return 0, 0, err
	}
	pool := &apiv1.KafkaNodePool{ObjectMeta: metav1.ObjectMeta{Namespace: k.namespace, Name: brokerPool}}
	if err := retryAdmission(func() error { return f.kube.Patch(ctx, pool, mergePatch(`{"spec":{"replicas":%d}}`, brokers-1)) }); err != nil {
		return 0, 0, err
	}
	scaledAt := time.Now()
	empty, err = f.timeSince(ctx, scaledAt, func(ctx context.Context) error {
		return wait.PollUntilContextCancel(ctx, pollInterval, true, func(context.Context) (bool, error) { return k.isEmpty(brokers - 1), nil })
	})
	if err != nil {
		return 0, 0, err
	}
	finished, err = f.timeSince(ctx, scaledAt, func(ctx context.Context) error {
		return awaitObject(ctx, f.kube, &corev1.EventList{}, k.namespace, func(e *corev1.Event) bool { return e.Reason == "RebalanceFinished" })
	})
	return empty, finished, err
}

// timeSince returns the time from a moment until await returns, or never if the patience runs out first.
func (f *fleet) timeSince(ctx context.Context, moment time.Time, await func(context.Context) error) (time.Duration, error) {
	ctx, cancel := context.WithDeadline(ctx, moment.Add(f.patience))
	defer cancel()
	err := await(ctx)
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return never, nil
	}
	return time.Since(moment), err
}
