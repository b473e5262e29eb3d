package cluster

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

func TestOneEventIsRecordedWhenNoOperatorManagesAKafka(t *testing.T) {
	t.Parallel()
	tests := map[string]struct {
		change  func(*apiv1.Kafka)
		strimzi bool
		want    []string
	}{
		"nobody runs it":                   {func(*apiv1.Kafka) {}, false, []string{"NoOperator"}},
		"the annotation has another value": {func(k *apiv1.Kafka) { k.Annotations = map[string]string{apiv1.AnnotationSluiceManaged: "yes"} }, false, []string{"NoOperator"}},
		"Strimzi wrote its status":         {func(k *apiv1.Kafka) { k.Status.Conditions = []apiv1.Condition{{Type: "NotReady"}} }, false, nil},
		"Strimzi made its pod sets":        {func(*apiv1.Kafka) {}, true, nil},
		"only its topics are Sluice's":     {func(k *apiv1.Kafka) { k.Annotations = map[string]string{apiv1.AnnotationSluiceTopics: "true"} }, false, nil},
		"it is paused": {func(k *apiv1.Kafka) {
			k.Annotations = map[string]string{apiv1.AnnotationPauseReconciliation: "true"}
		}, false, nil},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			k := newKafka()
			k.Annotations = nil
			tc.change(k)
			e := newEnv(t)
			k.CreationTimestamp = metav1.NewTime(e.clock.Now())
			e.must(e.store.Create(e.byKubelet(), k))
			if tc.strimzi {
				e.servePodSets()
				e.createPodSet()
			}
			e.turns(20)
			if r := e.eventReasons(); len(r) > 0 {
				t.Errorf("%v were recorded before two minutes were over", r)
			}
			if wait := e.last.RequeueAfter; tc.want != nil && wait != 20*time.Second {
				t.Errorf("is requeued after %v, want the 20 s that are left", wait)
			}
			e.turns(30)
			if r := e.eventReasons(); !slices.Equal(r, tc.want) {
				t.Errorf("recorded %v, want %v", r, tc.want)
			}
			if w := e.takeWrites(); len(w) > 0 {
				t.Errorf("wrote %v", w)
			}
		})
	}
}
