package plan

import (
	"errors"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

func TestNewestPVCWinsWhenPoolsHaveTheSameNodeID(t *testing.T) {
	s := &State{
		Kafka:  &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: "kafka", Name: "c"}},
		Claims: map[string]*corev1.PersistentVolumeClaim{},
	}
	for i, pool := range []string{"a", "b", "c"} {
		s.Pools = append(s.Pools, &apiv1.KafkaNodePool{
			ObjectMeta: metav1.ObjectMeta{Namespace: "kafka", Name: pool}, Spec: apiv1.KafkaNodePoolSpec{Roles: []string{apiv1.RoleBroker}},
		})
		claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{
			Namespace: "kafka", Name: "data-c-" + pool + "-7", Labels: map[string]string{apiv1.LabelPoolName: pool},
			CreationTimestamp: metav1.Unix([]int64{10, 30, 20}[i], 0),
		}}
		s.Claims[claim.Name] = claim
	}
	for _, n := range assignNodes(s, observed.Unknown[observed.Registration](errors.New("no node is running")), nil).pools {
		if want := map[string][]int32{"b": {7}}[n.pool.Name]; !slices.Equal(n.Desired, want) {
			t.Errorf("pool %s has the nodes %v, want %v", n.pool.Name, n.Desired, want)
		}
	}
}
