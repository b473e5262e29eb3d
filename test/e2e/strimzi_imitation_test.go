package e2e

import (
	"context"
	"flag"
	"fmt"
	"os"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/strimzi"
	"github.com/sluice-kafka/sluice/test/suite"
)

var previousOperator = flag.Bool("previous", false, "have the test beside the simulated Strimzi run the operator that `make previous` has built, to see whether it finds the faults of db6c007b; build it with UPGRADE_FROM=db6c007b")

// TestScalingAndRebalancingWorkBesideASimulatedStrimzi plays the scenes beside the simulated Strimzi. Sluice has only the
// controller for rebalances, and its roles.
func TestScalingAndRebalancingWorkBesideASimulatedStrimzi(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Scaling, suite.StartsFirst)
	c, s := startImitation(t)
	besideStrimzi(c, s, besideScene{"Cruise Control", (*beside).leavesReplicasToCruiseControl})
}

// TestScalingAndRebalancingGoOnWhileASimulatedStrimziFails observes the health and drains a broker while the status has no listeners.
func TestScalingAndRebalancingGoOnWhileASimulatedStrimziFails(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Scaling)
	c, s := startImitation(t)
	b := createFailingCluster(c, s)
	b.play("broker down", func(b *beside) { b.brokerDoesNotStart(func() {}) })
	b.play("unsupported version", (*beside).unsupportedVersion)
	b.play("paused", (*beside).pausedReconciliation)
}

// startImitation starts the simulated Strimzi, and the operator with more arguments.
func startImitation(t *testing.T, args ...string) (*cluster, imitation) {
	t.Helper()
	c := startPlaneForImitation(t)
	c.args = args
	var err error
	// A Role for the one Secret would be deleted with the namespace, perhaps before the Kafka.
	var values map[string]any
	fromYAML("{controllers: [rebalance], topics: {credentials: {anySecret: true}}}", &values)
	if c.chart, err = c.plane.InstallChart(t.Context(), os.Stderr, values); err != nil {
		t.Fatal(err)
	}
	if *previousOperator {
		c.chart.Executable = previousRelease(t).binary
	}
	c.startOperator()
	t.Cleanup(func() {
		if err := c.operator.Stop(); err != nil {
			t.Error(err)
		}
	})
	return c, c.imitateStrimzi(c.scalingIsReconciled)
}

func startPlaneForImitation(t *testing.T) *cluster {
	t.Helper()
	kafkatest.Require(t)
	plane := startPlane(t, harness.ControlPlaneOptions{})
	c := &cluster{t: t, plane: plane, client: plane.Client}
	crds, err := strimzi.AllCRDs()
	if err != nil {
		t.Fatal(err)
	}
	if err := plane.Install(t.Context(), crds); err != nil {
		t.Fatal(err)
	}
	create(t, c.client, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}})
	return c
}

func (c *cluster) imitateStrimzi(delay func(context.Context) error) imitation {
	t := c.t
	s := imitation{c: c, Imitation: strimzi.Start(strimzi.Options{
		Client: c.client, Kafka: types.NamespacedName{Namespace: namespace, Name: name}, Delay: delay,
		Logf: func(format string, args ...any) {
			t.Logf("%s Strimzi: %s", time.Now().Format(time.TimeOnly), fmt.Sprintf(format, args...))
		},
	})}
	t.Cleanup(s.Stop)
	return s
}

type imitation struct {
	*strimzi.Imitation
	c *cluster
}

func (imitation) adapt(o *unstructured.Unstructured) {
	if *previousOperator && o.GetKind() == apiv1.KindKafka {
		// db6c007b takes the first listener, whatever the Secret is for.
		annotations := o.GetAnnotations()
		annotations[apiv1.AnnotationTopicsListener] = "scram"
		o.SetAnnotations(annotations)
	}
}

func (s imitation) hold(*testing.T)    { s.Hold(true) }
func (s imitation) release(*testing.T) { s.Hold(false) }

func (s imitation) breakBroker(t *testing.T) {
	t.Helper()
	if err := s.StopBroker(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
}

func (s imitation) repairBroker(t *testing.T) {
	t.Helper()
	if err := s.StartBroker(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
}

// restartSluice holds the simulator meanwhile, because its delays read the operator's metrics.
func (s imitation) restartSluice(t *testing.T) {
	t.Helper()
	s.Hold(true)
	defer s.Hold(false)
	if err := s.c.operator.Stop(); err != nil {
		t.Fatal(err)
	}
	operator, err := s.c.chart.StartOperator(t.Context(), s.c.args...)
	if err != nil {
		t.Fatal(err)
	}
	s.c.operator = operator
}

// scalingIsReconciled has Sluice reconcile the cluster, with a dummy annotation, and waits until it has done so from beginning to
// end: the first reconciliation that is counted may have begun earlier.
func (c *cluster) scalingIsReconciled(ctx context.Context) error {
	count := func(ctx context.Context) (float64, error) {
		m, err := c.operator.Metrics(ctx)
		return m.Sum("controller_runtime_reconcile_total", "controller=strimzi-scaling"), err
	}
	for range 2 {
		before, err := count(ctx)
		if err != nil {
			return err
		}
		k, err := c.get(ctx)
		if err != nil {
			return err
		}
		if err := harness.Edit(ctx, c.client, k, func() { k.Annotations["example.org/reconcile"] = k.ResourceVersion }); err != nil {
			return err
		}
		err = wait.PollUntilContextTimeout(ctx, 100*time.Millisecond, within, false, func(ctx context.Context) (bool, error) {
			now, err := count(ctx)
			return now > before, err
		})
		if err != nil {
			return fmt.Errorf("waiting for Sluice to reconcile the cluster: %w", err)
		}
	}
	return nil
}

// leavesReplicasToCruiseControl does not run against the real Strimzi, which would need the jars of Cruise Control.
func (b *beside) leavesReplicasToCruiseControl() {
	nothingMoves := func(before map[string][]int32) {
		if err := b.scalingIsReconciled(b.t.Context()); err != nil {
			b.t.Fatal(err)
		}
		b.nothingHasMoved(before)
	}
	b.beginWith(3)
	before := b.assignments()
	b.patch(map[string]any{"spec": map[string]any{"cruiseControl": map[string]any{}}})
	b.await(time.Minute, b.hasWarned("RebalanceIgnored", "spec.cruiseControl"))
	b.scale("brokers", 4)
	b.await(3*time.Minute, b.registered(0, 1, 2, 3))
	b.await(time.Minute, b.cordoned())
	nothingMoves(before)

	b.putOn("bulk", []int32{0, 1, 3})
	before["bulk-0"] = []int32{0, 1, 3}
	b.scale("brokers", 3)
	b.await(time.Minute, b.cordoned(3))
	nothingMoves(before)
}
