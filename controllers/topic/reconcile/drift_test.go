package reconcile_test

import (
	"strings"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
)

const month = "2592000000"

func TestDriftIsCorrectedEvenIfItImmediatelyFollowsAWrite(t *testing.T) {
	for name, test := range map[string]struct {
		after time.Duration
		times int
	}{
		"three seconds later, each time":          {3 * time.Second, 6},
		"before Sluice checks its write":          {0, 1},
		"so often that it looks like Kafka's own": {0, 4},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.Create(aTopic("payments", config("retention.ms", month)))
			e.elapse(time.Minute)
			corrected := func() bool { return e.kafka.Topics()["payments"].Config["retention.ms"] == month }
			for i := range test.times + 1 {
				e.configure("payments", map[string]string{"retention.ms": "1000"})
				for waited := time.Duration(0); !corrected(); waited += time.Second {
					if waited > 2*time.Minute && i < 3 || waited > 15*time.Minute {
						t.Fatalf("change %d is not corrected after %s: %+v", i, waited, e.Get("payments").Status.Conditions)
					}
					e.clock.Step(time.Second)
					e.resync()
				}
				for range test.after / time.Second {
					e.clock.Step(time.Second)
					e.turn()
				}
				if test.after > 0 {
					e.wantWarnings("payments")
				}
			}
			e.elapse(3 * time.Minute)
			e.WantReady("payments")
			e.wantWarnings("payments")
		})
	}
}

func TestReconcilerWarnsAndBacksOffWhenKafkaStoresADifferentValue(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders"))
	e.turn()
	e.kafka.Normalise = func(_, _ string) string { return "86400000" }
	e.Change("orders", config("retention.ms", "1"))
	e.elapse(time.Minute)
	e.WantReason("orders", apiv1.ReasonInvalidConfig)
	e.elapse(2 * time.Minute)
	e.WantReady("orders")
	e.wantWarnings("orders", `accepts "1" but shows "86400000"`)
	e.TakeWrites()
	before := count(e.kafka.Calls(), fake.AlterConfigs)
	e.elapse(3 * time.Hour)
	e.restart()
	e.elapse(3 * time.Hour)
	if n := count(e.kafka.Calls(), fake.AlterConfigs) - before; n < 6 || n > 12 {
		t.Errorf("written %d times in 180 comparisons, want once or twice an hour", n)
	}
	if w := e.TakeWrites(); len(w) > 0 {
		t.Errorf("writes: %v, want none", w)
	}
	e.kafka.Normalise = func(_, value string) string { return value }
	e.elapse(time.Hour + 4*time.Minute)
	e.wantOptions("orders", map[string]string{"retention.ms": "1"})
	e.wantWarnings("orders")
}

func TestKafkaTopicBecomesNotReadyWhenDriftCannotBeCorrected(t *testing.T) {
	for name, test := range map[string]struct {
		call   string
		change func(*env)
	}{
		"an option":    {fake.AlterConfigs, func(e *env) { e.configure("orders", map[string]string{"retention.ms": "1000"}) }},
		"its deletion": {fake.CreateTopics, func(e *env) { e.kafka.RemoveTopic("orders") }},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.Create(aTopic("orders", config("retention.ms", month)))
			e.elapse(time.Minute)
			e.kafka.TopicErrs[test.call+" orders"] = fake.ErrTimedOut
			test.change(e)
			e.elapse(6 * time.Minute)
			e.WantReason("orders", apiv1.ReasonKafkaError)
			clear(e.kafka.TopicErrs)
			e.elapse(2 * time.Minute)
			e.WantReady("orders")
		})
	}
}

func TestOtherSafeChangesAreAppliedWhenKafkaRejectsOneConfig(t *testing.T) {
	for name, test := range map[string]struct {
		refused string
		spec    map[string]string
		want    map[string]string
		held    string
	}{
		"a misspelt name in place of the retention": {
			refused: "retension.ms", spec: map[string]string{"retension.ms": "-1", "preallocate": "true"},
			want: map[string]string{"retention.ms": "-1", "preallocate": "true"}, held: "retention.ms",
		},
		"a policy that was to come with a short retention": {
			refused: "cleanup.policy", spec: map[string]string{"cleanup.policy": `"compact"`, "retention.ms": "1000", "preallocate": "true"},
			want: map[string]string{"retention.ms": "-1", "preallocate": "true"},
		},
		"a policy that was to replace the retention": {
			refused: "cleanup.policy", spec: map[string]string{"cleanup.policy": `"compact"`},
			want: map[string]string{"retention.ms": "-1"}, held: "retention.ms",
		},
		"an option that has no say in it": {
			refused: "preallocate", spec: map[string]string{"retention.ms": "1000", "preallocate": "true"},
			want: map[string]string{"retention.ms": "1000"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.hostedBy(&service{fixed: []string{test.refused}})
			e.Create(aTopic("orders", config("retention.ms", "-1")))
			e.elapse(time.Minute)
			e.Change("orders", func(kt *apiv1.KafkaTopic) {
				kt.Spec.Config = nil
				for option, value := range test.spec {
					config(option, value)(kt)
				}
			})
			e.turn()
			e.TakeWrites()
			e.elapse(5 * time.Minute)
			e.wantOptions("orders", test.want)
			message := e.WantReason("orders", apiv1.ReasonKafkaError)
			if !strings.Contains(message, test.refused) || strings.Contains(message, "the change of "+test.held+" is held back") != (test.held != "") {
				t.Errorf("message: %q", message)
			}
			if w := e.TakeWrites(); len(w) > 0 {
				t.Errorf("writes: %v, want none", w)
			}
		})
	}
}
