package conditions_test

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/conditions"
)

func TestLastTransitionTimeChangesOnlyWithTheStatus(t *testing.T) {
	const then, now = "2026-01-01T00:00:00Z", "2026-01-02T03:04:05Z"
	before := []apiv1.Condition{
		{Type: "NotReady", Status: "True", Reason: "A", Message: "a", LastTransitionTime: then},
		{Type: "Warning", Status: "True", Reason: "A", Message: "a", LastTransitionTime: then},
		{Type: "Rebalancing", Status: "True"},
	}
	for name, tc := range map[string]struct {
		next     apiv1.Condition
		identity func(apiv1.Condition) string
		want     string
	}{
		"another reason":             {conditions.True("NotReady", "B", "b"), conditions.ByReason, then},
		"another status":             {apiv1.Condition{Type: "NotReady", Status: "False", Reason: "A"}, conditions.ByReason, now},
		"another type":               {conditions.True("Ready", "A", "a"), conditions.ByReason, now},
		"one that had no time":       {conditions.True("Rebalancing", "", ""), conditions.ByReason, now},
		"a warning in other words":   {conditions.True("Warning", "A", "b"), conditions.ByReason, then},
		"a warning for a new reason": {conditions.True("Warning", "B", "a"), conditions.ByReason, now},
		"a second one for a reason":  {conditions.True("Warning", "A", "b"), conditions.ByMessage, now},
		"the same message":           {conditions.True("Warning", "A", "a"), conditions.ByMessage, then},
	} {
		at := time.Date(2026, 1, 2, 4, 4, 5, 0, time.FixedZone("", 3600))
		if got := conditions.SetTransitionTimes(before, []apiv1.Condition{tc.next}, tc.identity, at)[0].LastTransitionTime; got != tc.want {
			t.Errorf("%s: got %s, want %s", name, got, tc.want)
		}
	}
}

func TestPodCountsAsReadyOnlyIfItsReadyConditionIsTrue(t *testing.T) {
	pod := func(ready corev1.ConditionStatus, deleted *metav1.Time) *corev1.Pod {
		return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{DeletionTimestamp: deleted}, Status: corev1.PodStatus{Conditions: []corev1.PodCondition{
			{Type: corev1.PodScheduled, Status: corev1.ConditionTrue}, {Type: corev1.PodReady, Status: ready},
		}}}
	}
	for name, p := range map[string]*corev1.Pod{
		"ready": pod(corev1.ConditionTrue, nil), "unknown": pod(corev1.ConditionUnknown, nil), "deleted": pod(corev1.ConditionTrue, &metav1.Time{}), "new": {}, "missing": nil,
	} {
		if got := conditions.PodReady(p); got != (name == "ready" || name == "deleted") {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
