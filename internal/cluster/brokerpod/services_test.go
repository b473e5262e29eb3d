package brokerpod_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

func TestPDBAllowsOneEvictionAtATime(t *testing.T) {
	t.Parallel()
	in, _ := read(t, "plain")
	for existing, want := range map[int]int{0: 0, 1: 0, 2: 1, 5: 4} {
		b, err := brokerpod.DisruptionBudget(in.Kafka, existing)
		if err != nil || b.Spec.MinAvailable.IntValue() != want || b.Spec.MaxUnavailable != nil {
			t.Errorf("of %d pods %v have to stay, %v; want %d", existing, b.Spec.MinAvailable, err, want)
		}
	}
}

// The PDB and the headless Service select all pods of the cluster, and the bootstrap Service selects only the brokers.
func TestPDBAndHeadlessServiceSelectControllersButTheBootstrapServiceDoesNot(t *testing.T) {
	t.Parallel()
	in, _ := read(t, "plain")
	services, err := brokerpod.Services(in.Kafka, false)
	if err != nil {
		t.Fatal(err)
	}
	budget, err := brokerpod.DisruptionBudget(in.Kafka, 3)
	if err != nil {
		t.Fatal(err)
	}
	for name, tc := range map[string]struct{ broker, controller bool }{
		"broker": {broker: true}, "controller": {controller: true}, "both": {broker: true, controller: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			in := in
			in.Node.Broker, in.Node.Controller = tc.broker, tc.controller
			have := labels.Set(pod(t, in).Labels)
			if !labels.SelectorFromSet(services[0].Spec.Selector).Matches(have) {
				t.Error("the headless service does not select it")
			}
			if got := labels.SelectorFromSet(services[1].Spec.Selector).Matches(have); got != tc.broker {
				t.Errorf("the bootstrap service selects it: %v", got)
			}
			if !labels.SelectorFromSet(budget.Spec.Selector.MatchLabels).Matches(have) {
				t.Error("the budget does not count it")
			}
		})
	}
}

func TestInvalidServiceAndPDBTemplatesAreReportedWithTheirField(t *testing.T) {
	t.Parallel()
	in, _ := read(t, "plain")
	in = changed(t, in, `{spec: {kafka: {template: {brokersService: {metadata: {labels: 3}}, podDisruptionBudget: {metadata: {annotations: {a: 1}}}}}}}`, "")
	_, err := brokerpod.Services(in.Kafka, false)
	if !errors.Is(err, brokerpod.ErrInvalid) || !strings.Contains(err.Error(), "Kafka my-cluster: spec.kafka.template.brokersService.metadata.labels: ") {
		t.Errorf("services: %v", err)
	}
	_, err = brokerpod.DisruptionBudget(in.Kafka, 3)
	if !errors.Is(err, brokerpod.ErrInvalid) || !strings.Contains(err.Error(), "spec.kafka.template.podDisruptionBudget.metadata.annotations[a]: ") {
		t.Errorf("budget: %v", err)
	}
}

func TestConfigMapHasNoRackKeyUntilTheRackIsKnown(t *testing.T) {
	t.Parallel()
	in, _ := read(t, "full")
	if _, there := brokerpod.ConfigMap(in, "", "4.3-IV0", nil).Data[brokerpod.KeyRack]; there {
		t.Error("the container would start before its rack is known")
	}
	none := ""
	if _, there := brokerpod.ConfigMap(in, "", "4.3-IV0", &none).Data[brokerpod.KeyRack]; !there {
		t.Error("on a node without a rack the container would wait for ever")
	}
}

func TestHeadlessServiceListsEveryPortOnWhichNodesConnectToEachOther(t *testing.T) {
	t.Parallel()
	in, _ := read(t, "plain")
	for _, temporary := range []bool{false, true} {
		services, err := brokerpod.Services(in.Kafka, temporary)
		if err != nil {
			t.Fatal(err)
		}
		var got []int32
		for _, p := range services[0].Spec.Ports {
			if p.Port <= brokerconfig.ReplicationPort {
				got = append(got, p.Port)
			}
		}
		slices.Sort(got)
		if want := brokerconfig.InternalPorts(temporary); !slices.Equal(got, want) {
			t.Errorf("ports %v, want %v", got, want)
		}
	}
}
