package replicationfactor_test

import (
	"bytes"
	"errors"
	"testing"

	"github.com/sluice-kafka/sluice/internal/rebalance/replicationfactor"
	"github.com/sluice-kafka/sluice/test/stored"
)

func TestUnreadableStoredPlanIsKeptAndReported(t *testing.T) {
	plan := stored.Second.File(t, "copying-builtin")
	for name, data := range map[string][]byte{
		"of a later format":     append([]byte{255}, plan[1:]...),
		"cut off":               plan[:len(plan)/2],
		"nonsense":              []byte("nonsense"),
		"JSON with other names": []byte(`{"cluster": "c", "task": "t"}`),
		"JSON with other types": []byte(`{"ClusterID": 1}`),
	} {
		t.Run(name, func(t *testing.T) {
			e := newEngine(t, 3)
			e.topic("t", gb, []int32{0})
			e.store.data = data
			e.wantWrites(0, func() {
				_, change := e.ChangeReplicas(t.Context(), map[string]int16{"t": 2})
				_, turn := e.Turn(t.Context(), false)
				if !errors.Is(change, replicationfactor.ErrUnreadable) || !errors.Is(turn, replicationfactor.ErrUnreadable) {
					t.Errorf("a change answers %v, and a turn %v", change, turn)
				}
			})
			if !bytes.Equal(e.store.data, data) {
				t.Errorf("the record has become %q", e.store.data)
			}

			e.store.data = nil // as the message advises
			e.begin("t", 2)
			e.turns(0)
			e.wantFactor("t", 2)
		})
	}
}
