package topicplan

import (
	"encoding/json"
	"maps"
	"slices"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/rebalance/replicationfactor"
	"github.com/sluice-kafka/sluice/test/cases"
)

// FuzzDecide plans for resources that are older than any rule. Whatever they say, a
// plan is made; and once Kafka has taken it, nothing is left to be done.
func FuzzDecide(f *testing.F) {
	all, err := cases.Admission()
	if err != nil {
		f.Fatal(err)
	}
	for _, c := range all {
		if object, err := yaml.YAMLToJSON(c.Object); err == nil {
			f.Add(object, "retention.ms, a", int16(2), uint8(3))
		}
	}
	f.Fuzz(func(t *testing.T, object []byte, alterable string, replicas int16, state uint8) {
		var kt apiv1.KafkaTopic
		if json.Unmarshal(object, &kt) != nil {
			return
		}
		may, err := ParseAlterable(alterable)
		if err != nil {
			may = Alterable{}
		}
		w, problems := DesiredOf(&kt, may)
		for _, p := range problems {
			if p.Reason == "" || p.Message == "" {
				t.Errorf("a problem without words: %+v", p)
			}
		}
		Decide(w, nil, RecentWrites{}, now)
		observed := &Observed{ID: "id", Partitions: 2, Replicas: []int16{replicas, 2}, Options: map[string]Option{
			"retention.ms": {Value: "1", Type: configdef.Long, Dynamic: true}, MinInSync: {Value: "2"}, "cleanup.policy": {Dynamic: true},
		}}
		taken(w, Decide(w, observed, RecentWrites{}, now), observed)
		if again := Decide(w, observed, RecentWrites{}, now.Add(time.Hour)); !again.Empty() {
			t.Errorf("something is left to be done: %+v", again)
		}
		for _, known := range []bool{false, true} {
			observed.ReassignmentsKnown = known
			plan := DecideReplicas(ReplicasInput{
				Current: kt.Status.ReplicasChange, Desired: w.Replicas, Observed: observed, HasEngine: state&1 == 0,
				Progress: &replicationfactor.Progress{State: replicationfactor.State(state >> 1)},
			})
			if plan.Start && (plan.Next == nil || plan.Next.TargetReplicas < 1) {
				t.Errorf("begun for no number of replicas: %+v", plan)
			}
		}
	})
}

// taken applies a plan to the observed topic.
func taken(w Desired, p Plan, observed *Observed) {
	observed.Options = maps.Clone(observed.Options)
	for _, op := range slices.Concat(p.Ops, p.ExplicitDefaultOps) {
		if op.Delete {
			delete(observed.Options, op.Name)
		} else {
			observed.Options[op.Name] = Option{Value: op.Value, Dynamic: true}
		}
	}
	if p.GrowTo > 0 {
		observed.Partitions = w.Partitions
	}
}
