package autorebalance

import (
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

func strimzisPool(name string, replicas int64, ids ...int64) *apiv1.KafkaNodePool {
	return &apiv1.KafkaNodePool{
		ObjectMeta: metav1.ObjectMeta{Name: name, Annotations: map[string]string{}},
		Spec:       apiv1.KafkaNodePoolSpec{Replicas: ptr.To(replicas), Roles: []string{apiv1.RoleBroker}},
		Status:     apiv1.KafkaNodePoolStatus{NodeIDs: ids, Roles: []string{apiv1.RoleBroker}},
	}
}

func TestScalingListsTheBrokersOfNodePoolsThatStrimziHasNotReconciled(t *testing.T) {
	t.Parallel()
	changed, other := strimzisPool("a", 2, 0, 1), strimzisPool("b", 1, 2)
	changed.Generation, changed.Status.ObservedGeneration = 3, 2
	other.Generation, other.Status.ObservedGeneration = 5, 5
	if got := ScalingOf([]*apiv1.KafkaNodePool{changed, other}, nil).InUnreconciledPools; !slices.Equal(got, []int32{0, 1}) {
		t.Errorf("got %v", got)
	}
}

func TestLeavingAndNewBrokersAreDerivedFromStrimziNodePools(t *testing.T) {
	t.Parallel()
	chosen := strimzisPool("a", 2, 0, 1, 2)
	chosen.Annotations[apiv1.AnnotationRemoveNodeIDs] = "[0]"
	demoted := strimzisPool("a", 2, 5, 6)
	demoted.Spec.Roles = []string{apiv1.RoleController}
	controllers := strimzisPool("c", 1, 7, 8, 9)
	controllers.Spec.Roles, controllers.Status.Roles = []string{apiv1.RoleController}, []string{apiv1.RoleController}
	for name, tc := range map[string]struct {
		pools           []*apiv1.KafkaNodePool
		known           []int32
		leaving, gained []int32
		unnamed         bool
	}{
		"at rest":                              {pools: []*apiv1.KafkaNodePool{strimzisPool("a", 3, 0, 1, 2)}, known: []int32{0, 1, 2}},
		"the first reconciliation":             {pools: []*apiv1.KafkaNodePool{strimzisPool("a", 3, 0, 1, 2)}},
		"two fewer":                            {pools: []*apiv1.KafkaNodePool{strimzisPool("a", 3, 0, 1, 2, 3, 4)}, known: []int32{0, 1, 2, 3, 4}, leaving: []int32{3, 4}},
		"one is named":                         {pools: []*apiv1.KafkaNodePool{chosen}, leaving: []int32{0}},
		"two pools":                            {pools: []*apiv1.KafkaNodePool{strimzisPool("b", 1, 10, 11), strimzisPool("a", 1, 0, 1)}, leaving: []int32{1, 11}},
		"one more, which does not exist yet":   {pools: []*apiv1.KafkaNodePool{strimzisPool("a", 4, 0, 1, 2)}, known: []int32{0, 1, 2}, unnamed: true},
		"one more":                             {pools: []*apiv1.KafkaNodePool{strimzisPool("a", 4, 0, 1, 2, 3)}, known: []int32{0, 1, 2}, gained: []int32{3}},
		"one more, and it leaves at once":      {pools: []*apiv1.KafkaNodePool{strimzisPool("a", 3, 0, 1, 2, 3)}, known: []int32{0, 1, 2}, leaving: []int32{3}},
		"brokers that become controllers":      {pools: []*apiv1.KafkaNodePool{demoted}, leaving: []int32{5, 6}},
		"controllers go without being emptied": {pools: []*apiv1.KafkaNodePool{controllers}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got := ScalingOf(tc.pools, tc.known)
			if !slices.Equal(got.Leaving, tc.leaving) || !slices.Equal(got.AwaitingReplicas, tc.gained) || got.AwaitsNodeIDs != tc.unnamed {
				t.Errorf("got %+v, want %v to leave and %v gained", got, tc.leaving, tc.gained)
			}
		})
	}
}
