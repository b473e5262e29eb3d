package connection

import (
	"bytes"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/sluice-kafka/sluice/test/stored"
)

func TestSluiceLoadsReassignmentsThatAnEarlierVersionSavedInAConfigMap(t *testing.T) {
	c := fake.NewClientBuilder().WithObjects(stored.Objects[corev1.ConfigMap](t, stored.Second, "copying-configmap.jsonl")[0]).Build()
	of := Cluster{Name: "my-cluster", Kafka: &types.NamespacedName{Namespace: "kafka", Name: "my-cluster"}}
	got, err := MoveRecord(c, c, "sluice", of).Load(t.Context())
	if err != nil || !bytes.Equal(got, stored.Second.File(t, "copying-builtin")) {
		t.Errorf("loaded %q, %v", got, err)
	}
}
