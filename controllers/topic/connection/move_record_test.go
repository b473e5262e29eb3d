package connection

import (
	"bytes"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

func TestReassignmentConfigMapExistsOnlyWhileThereIsStateToSave(t *testing.T) {
	e := newEnv(t)
	first, other := MoveRecord(e.Client, e.Client, "sluice", Cluster{Name: "East_1"}), MoveRecord(e.Client, e.Client, "sluice", Cluster{Name: "east"})
	for _, data := range [][]byte{nil, []byte("a"), []byte("b"), nil, nil, []byte("c")} {
		if err := first.Save(e.ctx, data); err != nil {
			t.Fatal(err)
		}
		if got, err := first.Load(e.ctx); err != nil || !bytes.Equal(got, data) {
			t.Errorf("loaded %q, %v; want %q", got, err, data)
		}
		if got, err := other.Load(e.ctx); err != nil || got != nil {
			t.Errorf("another cluster has %q, %v", got, err)
		}
		var all corev1.ConfigMapList
		if err := e.Client.List(e.ctx, &all, client.InNamespace("sluice")); err != nil || (len(all.Items) > 0) != (data != nil) {
			t.Errorf("%d ConfigMaps, %v, want one only while something is copied", len(all.Items), err)
		}
	}
}
