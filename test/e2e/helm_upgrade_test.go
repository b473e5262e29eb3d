package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestHelmUpgradeAndRollbackDisruptNeitherAdmissionNorProducers upgrades from the chart, the values and the operator of a
// release, and rolls back, while resources are admitted, records are written and replicas are moved.
func TestHelmUpgradeAndRollbackDisruptNeitherAdmissionNorProducers(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Install, suite.Alone)
	from := previousRelease(t)
	c := startKubernetes(t, harness.ControlPlaneOptions{}, map[string]harness.Image{"sluice:previous": {Folder: from.binary, Path: "/sluice"}})
	c.runRelease(from)
	records := c.startLoad("orders")

	upgrade := []string{"upgrade", "sluice", "charts/sluice", "--reset-then-reuse-values", "--values", from.values}
	rollback := []string{"rollback", "sluice"}
	if from.first {
		c.changeOperator(releaseNodes, nil, upgrade...)
		c.changeOperator(releaseNodes, nil, append(rollback, "--force-conflicts")...)
	} else {
		r := c.startSlowRebalance()
		c.changeOperator(0, func() { c.finishRebalance(r) }, upgrade...)
		c.changeOperator(0, nil, rollback...)
	}
	records.stopAndVerify()
}

// release is what `make previous` has built.
type release struct {
	binary, chart, values string
	// first is the release without TLS and rebalances. Its pods differ from those of later ones, and
	// its chart has the CRDs among its templates; see docs/reference/upgrade-notes.md.
	first bool
}

func previousRelease(t *testing.T) release {
	t.Helper()
	folder := filepath.Join(repositoryRoot(t), "out", "previous")
	commit, err := os.ReadFile(filepath.Join(folder, "commit"))
	if err != nil {
		t.Fatalf("run `make previous` first: %v", err)
	}
	t.Logf("upgrading from %s", commit)
	return release{
		binary: filepath.Join(folder, "sluice"), chart: filepath.Join(folder, "chart"), values: filepath.Join(folder, "chart", "values.yaml"),
		first: strings.HasPrefix(string(commit), "9f52076c"),
	}
}

// The cluster of runRelease has the brokers 0 and 1, and node 2 with both roles.
const releaseNodes = 3

// runRelease installs a release, and has it run a cluster with the topic "orders". The cluster is encrypted
// if the release can do that.
func (c *cluster) runRelease(r release) {
	c.t.Helper()
	if !r.first {
		if err := c.plane.StartCertManager(c.t.Context(), os.Stderr); err != nil {
			c.t.Fatal(err)
		}
	}
	c.helm("install", "sluice", r.chart, "--create-namespace", "--wait", "--values", r.values, "--set", "image.repository=sluice,image.tag=previous")
	c.awaitAdmission()
	create(c.t, c.client, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}})
	c.create(clusterOptions{
		version: c.version, encrypted: !r.first,
		kafka: func(k *apiv1.Kafka) { k.Spec.Kafka.Config = nil },
		pools: []client.Object{newPool("brokers", releaseNodes-1, apiv1.RoleBroker), newPool("dual", 1, apiv1.RoleController, apiv1.RoleBroker)},
	})
	c.await(3*slow, c.isReady)
	c.connect()
	orders := smallTopic("orders")
	fromYAML(`{partitions: 1, replicas: 2, config: {retention.ms: 86400000}}`, &orders.Spec)
	create(c.t, c.client, orders)
	c.await(slow, c.topicsAreManaged)
}

// changeOperator runs a command of Helm that replaces the operator, and expects the given number of nodes to restart. It calls
// meanwhile, if set, when only the new operator runs.
func (c *cluster) changeOperator(restarts int, meanwhile func(), command ...string) {
	c.t.Helper()
	what, before, running, watch := command[0], c.topicsAndDisks(), c.running(), c.watchRestarts()
	old, load := c.replicas(), c.startAdmissions()
	c.helm(append(command, "--wait")...)
	c.replicas(old...)
	c.updatesTopic("orders")
	load.stopAndVerify(what)
	if meanwhile != nil {
		meanwhile()
	}

	c.oneByOne(watch, restarts, 3*slow)
	// A Kafka is only ready at a new generation if the operator that runs finds nothing left to restart.
	c.configure(map[string]any{"log.retention.ms": time.Now().Unix()})
	c.await(slow, c.isReady)
	c.oneByOne(watch, restarts, slow)
	if restarts == 0 {
		c.notRestarted(running)
	}
	if diff := cmp.Diff(before, c.topicsAndDisks()); diff != "" {
		c.t.Errorf("topics and disks, -before +after the %s:\n%s", what, diff)
	}

	topic := smallTopic(what)
	create(c.t, c.client, topic)
	c.await(slow, c.topicsAreManaged)
	c.deleteAndWait(topic)
	c.await(slow, c.lacksTopic(what))
}

// updatesTopic changes a config of a KafkaTopic, and waits until Kafka has it.
func (c *cluster) updatesTopic(topic string) {
	c.t.Helper()
	const option = "retention.ms"
	value := fmt.Sprint(time.Now().Unix())
	c.merge(smallTopic(topic), map[string]any{"spec": map[string]any{"config": map[string]any{option: value}}})
	c.await(slow, func(ctx context.Context) error {
		answers, err := c.kadm.DescribeTopicConfigs(ctx, topic)
		for _, answer := range answers {
			for _, config := range answer.Configs {
				if config.Key == option && config.MaybeValue() == value {
					return nil
				}
			}
		}
		return errors.Join(fmt.Errorf("topic %s does not have %s=%s", topic, option, value), err)
	})
}

func (c *cluster) lacksTopic(topic string) func(context.Context) error {
	return func(ctx context.Context) error {
		topics, err := c.kadm.ListTopics(ctx)
		if err == nil && topics.Has(topic) {
			return fmt.Errorf("topic %s is still in Kafka", topic)
		}
		return err
	}
}

// startSlowRebalance returns when replicas are leaving broker 0, one at a time. At this throttle that takes
// five minutes, which is as long as Helm waits for an upgrade.
func (c *cluster) startSlowRebalance() *apiv1.KafkaRebalance {
	c.t.Helper()
	c.createTopic("bulk", 4, 1)
	c.putOn("bulk", []int32{0}, []int32{0}, []int32{0}, []int32{0})
	c.fill("bulk", 4, 75_000_000)
	r := &apiv1.KafkaRebalance{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "away", Labels: map[string]string{apiv1.LabelCluster: name}},
		Spec: apiv1.KafkaRebalanceSpec{
			Mode: apiv1.ModeRemoveBrokers, Brokers: []int64{0}, ReplicationThrottle: 1_000_000, ConcurrentPartitionMovementsPerBroker: 1,
		},
	}
	create(c.t, c.client, r)
	c.await(slow, c.rebalanceIs(r, apiv1.RebalanceProposalReady))
	c.annotateObject(r, apiv1.AnnotationRebalance, apiv1.RebalanceApprove)
	c.await(slow, c.isMoving(r))
	return r
}

// finishRebalance fails unless the rebalance of startSlowRebalance is still in flight, and ends with the
// proposal that was approved.
func (c *cluster) finishRebalance(r *apiv1.KafkaRebalance) {
	c.t.Helper()
	session := r.Status.SessionID
	c.await(time.Minute, c.isMoving(r))
	c.holdsSomeOf("bulk", 0)
	c.merge(r, map[string]any{"spec": map[string]any{"replicationThrottle": 100_000_000}})
	c.await(2*slow, c.rebalanceIs(r, apiv1.RebalanceReady))
	if r.Status.SessionID != session {
		c.t.Errorf("the rebalance ended with the session %q, and was approved with %q", r.Status.SessionID, session)
	}
	c.holdsNothingOf("", 0)
	c.nothingIsThrottled()
	ends, err := c.kadm.ListEndOffsets(c.t.Context(), "bulk")
	if err != nil {
		c.t.Fatal(err)
	}
	for partition := range int32(4) {
		// fill writes records of 100,000 bytes, and one more.
		if end, _ := ends.Lookup("bulk", partition); end.Err != nil || end.Offset < 751 {
			c.t.Errorf("partition bulk-%d has lost records: %+v", partition, end)
		}
	}
}
