package cluster

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"
	ctrlfake "sigs.k8s.io/controller-runtime/pkg/client/fake"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/fakeapi"
)

// frozenCache returns a cache that receives no more updates.
func (e *env) frozenCache() client.Reader {
	e.t.Helper()
	scheme, mapper := kinds()
	builder := ctrlfake.NewClientBuilder().WithRESTMapper(mapper)
	for _, list := range []client.ObjectList{
		&apiv1.KafkaList{}, &apiv1.KafkaNodePoolList{}, &corev1.PodList{}, &corev1.ConfigMapList{}, &corev1.PersistentVolumeClaimList{}, &corev1.ServiceList{},
		&networkingv1.NetworkPolicyList{}, &appsv1.ControllerRevisionList{},
	} {
		e.must(e.store.List(e.t.Context(), list))
		items, err := meta.ExtractList(list)
		e.must(err)
		for _, item := range items {
			if o := item.(client.Object); o.GetDeletionTimestamp() == nil {
				builder.WithObjects(o)
			}
		}
	}
	return fakeapi.Build(builder, scheme)
}

func TestStaleCacheCausesNoWritesAfterAScaleDown(t *testing.T) {
	t.Parallel()
	tests := map[string]struct {
		// when brings the cluster to the point at which the cache stops receiving updates.
		when func(*env)
	}{
		"before the removal":                {func(*env) {}},
		"after the brokers' pods were gone": {func(e *env) { e.until("pods are gone", func() bool { return len(e.brokerPods()) == 3 }) }},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			e := blockedScaleDown(t)
			e.kafka.Drain(3, 4)
			tc.when(e)
			stale := e.frozenCache()
			e.until("brokers 3 and 4 are forgotten", func() bool { return len(e.kafka.Registered()) == 3 })
			e.turns(2)
			e.takeWrites()
			e.kafka.TakeCalls()
			e.cached.Resources, e.cached.Objects = stale, stale
			for range 5 {
				_ = e.turn() // a conflict is acceptable here
			}
			for _, w := range append(e.takeWrites(), e.kafka.TakeWrites()...) {
				if !strings.HasSuffix(w, "/status") {
					t.Errorf("did %s", w)
				}
			}
			e.restartOperator()
			e.gone(3, 4)
		})
	}
}

// The cache may show the end of a KafkaRebalance before it shows the Kafka's updated status.
func TestStaleCacheDoesNotStartARebalance(t *testing.T) {
	t.Parallel()
	e := running(t, 3)
	e.spread(3)
	e.scale("brokers", 4)
	e.until("broker 3 gets replicas", func() bool { return get[apiv1.KafkaRebalance](e, addition) != nil })
	e.turns(2)
	stale := e.frozenCache()
	e.movingUntil("broker 3 is filled", func() bool { return get[apiv1.KafkaRebalance](e, addition) == nil })
	e.turns(1)
	e.noRebalances()
	e.cached.Resources = stale
	for range 3 {
		_ = e.turn() // a conflict is acceptable here
	}
	e.noRebalances()
}
