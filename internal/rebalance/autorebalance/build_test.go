package autorebalance_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/scaledown"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
)

var start = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

const (
	removal  = "c-auto-rebalancing-remove-brokers"
	addition = "c-auto-rebalancing-add-brokers"
)

// change modifies one aspect of the default input.
type change func(*autorebalance.Input)

// input returns a cluster that needs no moves: the brokers 0 to 4 all have replicas, and none is leaving.
func input(changes ...change) autorebalance.Input {
	in := autorebalance.Input{
		Kafka: &apiv1.Kafka{
			ObjectMeta: metav1.ObjectMeta{Namespace: "kafka", Name: "c", UID: "the-kafka"},
			Status: apiv1.KafkaStatus{
				KafkaVersion:  "4.3.2",
				AutoRebalance: &apiv1.AutoRebalanceStatus{State: apiv1.AutoRebalanceIdle, LastTransitionTime: "2026-01-01T00:00:00Z"},
			},
		},
		ScaleDown: scaledown.Decision{Observed: true},
		Staying:   []int32{0, 1, 2, 3, 4},
		Observed: observed.Cluster{
			At:           start,
			Registration: observed.Known(observed.Registration{Brokers: []observed.Broker{{ID: 0}, {ID: 1}, {ID: 2}, {ID: 3}, {ID: 4}}}),
			Partitions: observed.Known([]observed.Partition{
				{Topic: "t", Replicas: []int32{0, 1, 2}}, {Topic: "t", ID: 1, Replicas: []int32{2, 3, 4}}, {Topic: "t", ID: 2, Replicas: []int32{4, 0, 1}},
				{Topic: "t", ID: 3, Replicas: []int32{0, 1, 2}},
			}),
		},
	}
	in.Observed.LogDirs = map[int32]observed.Value[[]observed.LogDir]{}
	for _, id := range in.Staying {
		in.Observed.LogDirs[id] = observed.Known([]observed.LogDir{{Path: "/data"}})
	}
	for _, c := range changes {
		c(&in)
	}
	return in
}

// going are brokers that will be removed, and that hold replicas.
func going(ids ...int32) change {
	return func(in *autorebalance.Input) { leaving(ids...)(in); in.ScaleDown.Drain = ids }
}

// leaving are brokers that will be removed, and are empty.
func leaving(ids ...int32) change {
	return func(in *autorebalance.Input) {
		in.ScaleDown.Cordon = ids
		in.Staying = slices.DeleteFunc([]int32{0, 1, 2, 3, 4}, func(id int32) bool { return slices.Contains(ids, id) })
	}
}

func gained(ids ...int32) change { return func(in *autorebalance.Input) { in.JustAdded = ids } }

func queued(ids ...int64) change {
	return func(in *autorebalance.Input) {
		in.Kafka.Status.AutoRebalance.Modes = append(in.Kafka.Status.AutoRebalance.Modes, apiv1.AutoRebalanceModeStatus{Mode: apiv1.ModeAddBrokers, Brokers: ids})
	}
}

// listed are brokers that the status has as being removed.
func listed(ids ...int64) change {
	return func(in *autorebalance.Input) {
		in.Kafka.Status.AutoRebalance.Modes = append(in.Kafka.Status.AutoRebalance.Modes, apiv1.AutoRebalanceModeStatus{Mode: apiv1.ModeRemoveBrokers, Brokers: ids})
	}
}

func was(state string) change {
	return func(in *autorebalance.Input) { in.Kafka.Status.AutoRebalance.State = state }
}

func annotated(value string) change {
	return func(in *autorebalance.Input) {
		in.Kafka.Annotations = map[string]string{apiv1.AnnotationAutoRebalance: value}
	}
}

func configured(modes ...apiv1.AutoRebalance) change {
	return func(in *autorebalance.Input) {
		in.Kafka.Spec.CruiseControl = &apiv1.CruiseControlSpec{AutoRebalance: modes}
	}
}

func template(name string) *apiv1.TemplateReference { return &apiv1.TemplateReference{Name: name} }

// rebalance that exists, as Sluice created it.
func rebalance(name string, state apiv1.RebalanceState, brokers []int64, edits ...func(*apiv1.KafkaRebalance)) change {
	r := &apiv1.KafkaRebalance{ObjectMeta: metav1.ObjectMeta{
		Namespace: "kafka", Name: name, Generation: 1, Finalizers: []string{apiv1.FinalizerAutoRebalance},
		Labels: map[string]string{apiv1.LabelCluster: "c"}, Annotations: map[string]string{apiv1.AnnotationRebalanceAutoApproval: "true"},
	}}
	r.Spec.Mode, r.Spec.Brokers = strings.TrimPrefix(name, "c-auto-rebalancing-"), brokers
	if state != "" {
		r.Status.ObservedGeneration = 1
		r.Status.Conditions = []apiv1.Condition{{Type: string(state), Status: "True", Message: "as said here"}}
	}
	for _, edit := range edits {
		edit(r)
	}
	return func(in *autorebalance.Input) { in.Rebalances = append(in.Rebalances, r) }
}

func deleted(r *apiv1.KafkaRebalance) { r.DeletionTimestamp = &metav1.Time{Time: start} }

func releasedByUs(r *apiv1.KafkaRebalance) { r.Finalizers = []string{apiv1.FinalizerRebalance} }

func annotation(name, value string) func(*apiv1.KafkaRebalance) {
	return func(r *apiv1.KafkaRebalance) { r.Annotations[name] = value }
}

func ask(action string) func(*apiv1.KafkaRebalance) {
	return annotation(apiv1.AnnotationRebalance, action)
}

func plannedFor(brokers string) func(*apiv1.KafkaRebalance) {
	return annotation(apiv1.AnnotationPlannedFor, brokers)
}

func since(at time.Time) func(*apiv1.KafkaRebalance) {
	return func(r *apiv1.KafkaRebalance) { r.Status.Conditions[0].LastTransitionTime = at.Format(time.RFC3339) }
}

// summary of a decision: what is done, to what, and the status afterwards.
func summary(d autorebalance.Decision) string {
	var parts []string
	if a := d.Action; a.Verb != "" {
		text := string(a.Verb) + " " + strings.TrimPrefix(a.Rebalance.Name, "c-auto-rebalancing-")
		if a.Verb != autorebalance.Delete {
			text += fmt.Sprint(a.Rebalance.Spec.Brokers)
		}
		parts = append(parts, text)
	}
	parts = append(parts, d.Status.State)
	for _, m := range d.Status.Modes {
		parts = append(parts, fmt.Sprint(m.Mode, m.Brokers))
	}
	if d.Warning.Reason != "" {
		parts = append(parts, "warns "+d.Warning.Reason)
	}
	return strings.Join(parts, "; ")
}
