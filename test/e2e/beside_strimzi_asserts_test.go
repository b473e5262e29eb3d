package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// progressMap is where Sluice reports what it does beside Strimzi.
const progressMap = "configmap/" + name + "-sluice-rebalance"

func (b *beside) progress(ctx context.Context) (map[string]string, error) {
	cm := &corev1.ConfigMap{}
	err := b.client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: strings.TrimPrefix(progressMap, "configmap/")}, cm)
	return cm.Data, err
}

func (b *beside) stateIs(want string) func(context.Context) error {
	return func(ctx context.Context) error {
		data, err := b.progress(ctx)
		if err == nil && data["state"] != want {
			err = fmt.Errorf("the state is %s, want %s: %s", data["state"], want, data["message"])
		}
		return err
	}
}

// sluiceKnows waits until Sluice is idle, and says that exactly these brokers have been filled.
func (b *beside) sluiceKnows(brokers ...int32) func(context.Context) error {
	want := strings.ReplaceAll(strings.Trim(fmt.Sprint(brokers), "[]"), " ", ",")
	return func(ctx context.Context) error {
		data, err := b.progress(ctx)
		if err == nil && (data["state"] != "Idle" || data["knownBrokers"] != want) {
			err = fmt.Errorf("Sluice is %s and knows the brokers %s, want Idle and %s: %s", data["state"], data["knownBrokers"], want, data["message"])
		}
		return err
	}
}

func brokersUpTo(last int32) (ids []int32) {
	for id := range last + 1 {
		ids = append(ids, id)
	}
	return ids
}

// beginWith scales the cluster to the given number of brokers, all in the first pool. Sluice's actions for this are not part of
// the scene.
func (b *beside) beginWith(brokers int32) {
	b.t.Helper()
	b.scale("brokers", int(brokers))
	if b.hasSecondPool() {
		b.scale("extra", 0)
	}
	b.settlesWith(brokersUpTo(brokers - 1)...)
	b.await(time.Minute, func(context.Context) error {
		// An Event arrives a moment after the state.
		if told := b.told(); len(told) > 0 && !strings.HasPrefix(told[len(told)-1], "RebalanceFinished") {
			return fmt.Errorf("the Events are %q", told)
		}
		return nil
	})
	b.since = time.Now()
}

// isFilled waits until Sluice reports that the last broker is filled, and then checks that this is true.
func (b *beside) isFilled(broker int32) {
	b.t.Helper()
	b.await(5*time.Minute, b.sluiceKnows(brokersUpTo(broker)...))
	said, _ := b.progress(b.t.Context())
	if err := b.registered(brokersUpTo(broker)...)(b.t.Context()); err != nil {
		b.t.Fatalf("Sluice takes broker %d for filled (%q), but it does not even run: %v; replicas by broker: %v", broker, said["message"], err, b.mustHold(""))
	}
	b.hasItsShare(broker)
}

// hasItsShare fails unless the last broker has the mean of the replicas and of the bytes, give or take a fifth.
func (b *beside) hasItsShare(broker int32) {
	b.t.Helper()
	var allReplicas, allBytes, replicas, bytes int64
	for _, id := range brokersUpTo(broker) {
		replicas, bytes = b.onDisk(id)
		allReplicas, allBytes = allReplicas+replicas, allBytes+bytes
	}
	n := float64(broker + 1)
	byReplicas, byBytes := float64(replicas)*n/float64(allReplicas), float64(bytes)*n/float64(allBytes)
	if min(byReplicas, byBytes) < 0.8 || max(byReplicas, byBytes) > 1.2 {
		b.t.Fatalf("broker %d has %.2f times the mean of the replicas and %.2f times that of the bytes; replicas by broker: %v",
			broker, byReplicas, byBytes, b.mustHold(""))
	}
}

// onDisk is what a broker itself reports. Unlike the metadata of another broker, it cannot be behind what Sluice has observed.
func (b *beside) onDisk(broker int32) (replicas, bytes int64) {
	b.t.Helper()
	dirs, err := b.admin.Replicas(b.t.Context(), broker)
	if err != nil {
		b.t.Fatal(err)
	}
	for _, dir := range dirs {
		for _, replica := range dir.Held {
			replicas, bytes = replicas+1, bytes+replica.Bytes
		}
	}
	return replicas, bytes
}

// settlesWith waits until Strimzi and Sluice are done with exactly these brokers, and fails if anything is left of the moves.
func (b *beside) settlesWith(brokers ...int32) {
	b.t.Helper()
	b.await(5*time.Minute, b.registered(brokers...))
	b.await(3*time.Minute, b.cordoned())
	b.await(5*time.Minute, b.sluiceKnows(brokers...))
	b.await(time.Minute, func(ctx context.Context) error {
		partitions, err := b.admin.Partitions(ctx)
		for _, p := range partitions {
			factor := 3
			if p.Topic == "ballast" {
				factor = 1
			}
			if len(p.Replicas) != factor || len(p.InSync) != factor || len(p.Adding)+len(p.Removing) > 0 || slices.Max(p.Replicas) > slices.Max(brokers) {
				return fmt.Errorf("want %d replicas in sync on the brokers %v: %+v", factor, brokers, p)
			}
		}
		return err
	})
	b.nothingIsThrottled()
	b.t.Logf("replicas by broker: %v", b.mustHold(""))
}

// assignments are the replicas of the partitions of both topics.
func (b *beside) assignments() map[string][]int32 {
	b.t.Helper()
	partitions, err := b.admin.Partitions(b.t.Context())
	if err != nil {
		b.t.Fatal(err)
	}
	all := map[string][]int32{}
	for _, p := range partitions {
		if p.Topic == "orders" || p.Topic == "bulk" {
			all[fmt.Sprintf("%s-%d", p.Topic, p.ID)] = p.Replicas
		}
	}
	return all
}

func (b *beside) nothingHasMoved(before map[string][]int32) {
	b.t.Helper()
	if diff := cmp.Diff(before, b.assignments()); diff != "" {
		b.t.Errorf("replicas were moved (-before +now):\n%s", diff)
	}
}

// noRecordIsLost also fails if the producer no longer gets through.
func (b *beside) noRecordIsLost() {
	b.t.Helper()
	before := b.records.Acknowledged()
	b.await(time.Minute, func(context.Context) error {
		if b.records.Acknowledged() == before {
			return fmt.Errorf("no record is acknowledged after number %d", before)
		}
		return nil
	})
	ctx, cancel := context.WithTimeout(b.t.Context(), patience*time.Minute)
	defer cancel()
	r, err := b.records.Verify(ctx)
	if err != nil || r.Lost > 0 {
		b.t.Fatalf("of %d acknowledged records %d are gone: %v", r.Acknowledged, r.Lost, err)
	}
	b.t.Logf("all %d acknowledged records are there, %d were refused", r.Acknowledged, r.Refused)
	if r.Refused > 0 {
		b.t.Logf("the last refusal: %v", r.Refusal)
	}
}

// sluicesEvents returns Sluice's Events about the Kafka, in order. A repeated Event is sorted by its last occurrence.
func (b *beside) sluicesEvents(since time.Time) []eventsv1.Event {
	b.t.Helper()
	all, err := b.events(b.t.Context())
	if err != nil {
		b.t.Fatal(err)
	}
	for i, e := range all {
		if e.Series != nil {
			all[i].EventTime = e.Series.LastObservedTime
		}
	}
	slices.SortStableFunc(all, func(a, b eventsv1.Event) int { return a.EventTime.Compare(b.EventTime.Time) })
	return slices.DeleteFunc(all, func(e eventsv1.Event) bool {
		return !strings.HasPrefix(e.ReportingController, "sluice") || e.EventTime.Time.Before(since)
	})
}

// told returns the Events of the scene that are not about leaders or the health: the reason of each, and its note up to the first colon.
func (b *beside) told() []string { return b.toldSince(b.since) }

func (b *beside) toldSince(since time.Time) (lines []string) {
	b.t.Helper()
	for _, e := range b.sluicesEvents(since) {
		if e.Reason == "LeadersChanged" || e.Reason == "LeadersNotChanged" || e.Reason == "HealthChanged" {
			continue // leaders and the health change beside the moves, in no fixed order
		}
		subject, _, _ := strings.Cut(e.Note, ":")
		lines = append(lines, e.Reason+": "+subject)
	}
	return lines
}

func (b *beside) hasTold(line string) func(context.Context) error {
	return func(context.Context) error {
		if told := b.told(); !slices.Contains(told, line) {
			return fmt.Errorf("no Event %q in %q", line, told)
		}
		return nil
	}
}

func (b *beside) hasWarned(reason, text string) func(context.Context) error {
	return func(context.Context) error {
		for _, e := range b.sluicesEvents(b.since) {
			if e.Type == corev1.EventTypeWarning && e.Reason == reason && strings.Contains(e.Note, text) {
				b.t.Logf("%s: %s", e.Reason, e.Note)
				return nil
			}
		}
		return fmt.Errorf("no Warning %s with %q in %q", reason, text, b.told())
	}
}

// eventsAre fails unless the scene has these Events and no others.
func (b *beside) eventsAre(want ...string) {
	b.t.Helper()
	b.await(time.Minute, b.hasTold(want[len(want)-1]))
	if diff := cmp.Diff(want, b.told()); diff != "" {
		b.t.Errorf("Events (-want +got):\n%s", diff)
	}
}

func (b *beside) explainFailure() {
	if !b.t.Failed() {
		return
	}
	data, err := b.progress(b.t.Context())
	b.t.Logf("%s: %v, %v", progressMap, data, err)
	for _, e := range b.sluicesEvents(b.since) {
		b.t.Logf("%s %s %s: %s", e.EventTime.Format(time.TimeOnly), e.Type, e.Reason, e.Note)
	}
	_, _ = b.kubectl("get", apiv1.KindKafka+","+apiv1.KindKafkaNodePool, "-o", `jsonpath={range .items[*]}{.metadata.name}: {.status.nodeIds} {.status.conditions}{"\n"}{end}`)
}
