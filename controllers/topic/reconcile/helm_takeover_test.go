package reconcile_test

import (
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
)

func TestTopicWithRecordsThatHelmTookOverIsKeptForADay(t *testing.T) {
	byHelm, byKubectl := annotation("meta.helm.sh/release-name", "shop"), func(kt *apiv1.KafkaTopic) { kt.Labels["app.kubernetes.io/managed-by"] = "Helm" }
	withRecords, empty := &fake.Topic{ID: "old", Partitions: 1, Replicas: 1}, &fake.Topic{ID: "old", Partitions: 1, Replicas: 1, Unwritten: true}
	edit := func(change func(*apiv1.KafkaTopic)) func(*env) { return func(e *env) { e.Change("orders", change) } }
	for name, tc := range map[string]struct {
		creator       func(*apiv1.KafkaTopic)
		existing      *fake.Topic
		age           time.Duration
		before, after func(*env)
		kept          bool
	}{
		"rolled back at once": {creator: byHelm, existing: withRecords, kept: true},
		"a hook":              {creator: annotation("helm.sh/hook", "pre-install"), existing: withRecords, kept: true},
		"after 23 hours":      {creator: byHelm, existing: withRecords, age: 23 * time.Hour, kept: true},
		"after a restart":     {creator: byHelm, existing: withRecords, after: (*env).restart, kept: true},
		"after a replacement": {creator: byHelm, existing: withRecords, after: edit(func(kt *apiv1.KafkaTopic) { kt.Annotations, kt.Finalizers = nil, nil }), kept: true},
		"while paused":        {creator: byHelm, existing: withRecords, after: edit(annotation(apiv1.AnnotationPauseReconciliation, "true")), kept: true},
		"without finalizers":  {creator: byHelm, existing: withRecords, before: func(e *env) { e.config.UseFinalizers = false }, kept: true},
		"with unknown contents": {creator: byHelm, existing: empty, before: func(e *env) {
			e.kafka.TopicErrs = map[string]error{fake.Written + " orders": fake.ErrClusterNotAuthorized}
		}, kept: true},
		"after 25 hours":     {creator: byHelm, existing: withRecords, age: 25 * time.Hour},
		"on purpose":         {creator: byHelm, existing: withRecords, after: edit(annotation(apiv1.AnnotationDeletionPolicy, "delete"))},
		"without records":    {creator: byHelm, existing: empty},
		"created by Sluice":  {creator: byHelm},
		"applied by kubectl": {creator: byKubectl, existing: withRecords},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.clock.SetTime(time.Now().Add(-tc.age))
			if tc.existing != nil {
				e.kafka.SetTopic("orders", *tc.existing)
			}
			if tc.before != nil {
				tc.before(e)
			}
			e.Create(aTopic("orders", tc.creator, config("retention.ms", thirtyDays)))
			e.settle()
			e.WantReady("orders")
			e.TakeWrites()
			e.resync()
			if writes := e.TakeWrites(); len(writes) > 0 {
				t.Errorf("a resync wrote %v", writes)
			}
			if tc.after != nil {
				tc.after(e)
				e.settle()
			}
			e.Delete("orders")
			e.clock.Step(tc.age)
			e.turn()
			if e.wantTopic("orders", tc.kept); e.Exists("orders") || (e.CountEvents("TopicKept") == 1) != tc.kept {
				t.Errorf("the resource exists: %v; Events: %q", e.Exists("orders"), e.Events)
			}
		})
	}
}

func TestWarningAboutAHelmTakeoverDisappearsAfterADay(t *testing.T) {
	e := newEnv(t)
	e.kafka.SetTopic("orders", fake.Topic{ID: "old", Partitions: 1, Replicas: 1})
	e.Create(aTopic("orders", annotation("meta.helm.sh/release-name", "shop")))
	for _, want := range []int{2, 2, 1} {
		e.resync()
		if got := e.Get("orders").Status.Conditions; len(got) != want || want == 2 && got[1].Reason != apiv1.ReasonTakenOverByRelease {
			t.Errorf("after %s: %v", e.clock.Since(fake.Start), got)
		}
		e.clock.Step(13 * time.Hour)
	}
}
