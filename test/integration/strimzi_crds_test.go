package integration

import (
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/scaledown"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/strimzi"
	"github.com/sluice-kafka/sluice/test/suite"
)

const (
	strimzi11 = strimzi.Version11
	strimzi12 = strimzi.Version12
)

func strimziCRDs(t *testing.T, version string) []*unstructured.Unstructured {
	t.Helper()
	crds, err := strimzi.CRDs(version)
	if err != nil {
		t.Fatal(err)
	}
	return crds
}

// Strimzi's CRD refuses the whole status for one value that it does not know.
func TestAutoRebalanceStatusFieldIsValidUnderTheStrimziCRDs(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Operator)
	t.Parallel()
	cp := controlPlane(t, harness.ControlPlaneOptions{})
	if err := cp.Install(t.Context(), strimziCRDs(t, strimzi12)); err != nil {
		t.Fatal(err)
	}
	kafka := kafkaOf("default", map[string]string{apiv1.AnnotationAutoRebalance: "imbalance,add-brokers,remove-brokers"})
	if err := cp.Client.Create(t.Context(), kafka); err != nil {
		t.Fatal(err)
	}
	seen := observed.Cluster{
		At: time.Now(), Registration: observed.Known(observed.Registration{Brokers: []observed.Broker{{ID: 0}, {ID: 1}, {ID: 2}}}),
		LogDirs: map[int32]observed.Value[[]observed.LogDir]{
			0: observed.Known([]observed.LogDir{{Total: 1e12, Usable: 9e11}}), 1: observed.Known([]observed.LogDir{{Total: 1e12, Usable: 1e11}}),
		},
	}
	for mode, input := range map[string]autorebalance.Input{
		apiv1.ModeImbalance:     {},
		apiv1.ModeAddBrokers:    {JustAdded: []int32{1}},
		apiv1.ModeRemoveBrokers: {JustAdded: []int32{1}, ScaleDown: scaledown.Decision{Cordon: []int32{2}, Drain: []int32{2}}},
	} {
		input.Kafka, input.Staying, input.Observed, input.ScaleDown.Observed = kafka.DeepCopy(), []int32{0, 1}, seen, true
		input.Kafka.Status = apiv1.KafkaStatus{KafkaVersion: "4.3.1", AutoRebalance: &apiv1.AutoRebalanceStatus{State: apiv1.AutoRebalanceIdle}}
		d := autorebalance.Decide(input)
		if r := d.Action.Rebalance; r == nil || r.Name != autorebalance.Name(kafka.Name, mode) {
			t.Fatalf("%s: %+v", mode, d)
		}
		if err := harness.EditStatus(t.Context(), cp.Client, kafka, func() { kafka.Status.AutoRebalance = d.Status }); err != nil {
			t.Errorf("%s: %v", mode, err)
		}
	}
	err := harness.EditStatus(t.Context(), cp.Client, kafka, func() { kafka.Status.AutoRebalance.State = apiv1.AutoRebalanceOnImbalance })
	if !apierrors.IsInvalid(err) {
		t.Errorf("another state is not refused: %v", err)
	}
}
