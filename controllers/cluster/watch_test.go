package cluster

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/event"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// delayed records what is queued with a delay.
type delayed struct {
	workqueue.TypedRateLimitingInterface[clusterKey]
	keys map[clusterKey]time.Duration
}

func (d *delayed) AddAfter(k clusterKey, after time.Duration) { d.keys[k] = after }

func TestChangingAKafkaTopicsPartitionsTriggersAClusterReconciliation(t *testing.T) {
	t.Parallel()
	topic := func(partitions int64, message string) *apiv1.KafkaTopic {
		o := &apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Namespace: "kafka", Name: "t", Labels: map[string]string{apiv1.LabelCluster: "c"}}}
		o.Status.Partitions, o.Status.Conditions = partitions, []apiv1.Condition{{Message: message}}
		return o
	}
	for name, tc := range map[string]struct {
		send func(*delayed)
		want int
	}{
		"it has partitions now": {func(d *delayed) {
			topicChangeHandler().Update(t.Context(), event.TypedUpdateEvent[*apiv1.KafkaTopic]{ObjectOld: topic(0, ""), ObjectNew: topic(3, "")}, d)
		}, 1},
		"only its conditions changed": {func(d *delayed) {
			topicChangeHandler().Update(t.Context(), event.TypedUpdateEvent[*apiv1.KafkaTopic]{ObjectOld: topic(3, "a"), ObjectNew: topic(3, "b")}, d)
		}, 0},
		"it is gone": {func(d *delayed) {
			topicChangeHandler().Delete(t.Context(), event.TypedDeleteEvent[*apiv1.KafkaTopic]{Object: topic(3, "")}, d)
		}, 1},
		"it was there at the start": {func(d *delayed) {
			topicChangeHandler().Create(t.Context(), event.TypedCreateEvent[*apiv1.KafkaTopic]{Object: topic(3, ""), IsInInitialList: true}, d)
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			d := &delayed{keys: map[clusterKey]time.Duration{}}
			tc.send(d)
			if after, there := d.keys[theKey]; len(d.keys) != tc.want || there && after != topicChangeDelay {
				t.Errorf("queued %v", d.keys)
			}
		})
	}
}
