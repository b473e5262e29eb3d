package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestBrokerPoolIsReplacedInOneApplyUnderLoad replaces the only broker of zone b by two others, in one apply and under load. Zone
// a has two brokers, so that a plan without the new ones could put both replicas of each partition there.
func TestBrokerPoolIsReplacedInOneApplyUnderLoad(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Scaling)
	controllers := newPool("controllers", 1, apiv1.RoleController)
	controllers.SetAnnotations(map[string]string{apiv1.AnnotationNextNodeIDs: "[100]"})
	c := startCluster(t, clusterOptions{
		pools: []client.Object{poolInZone(t, "a", "a", "[0, 1]", 2), poolInZone(t, "b", "b", "[2]", 1), controllers},
		kafka: func(k *apiv1.Kafka) {
			twoReplicas(k)
			fromYAML("topologyKey: "+corev1.LabelTopologyZone, &k.Spec.Kafka.Rack)
		},
	})
	c.await(time.Minute, c.registered(0, 1, 2))
	c.createTopic("orders", 6, 2)
	c.createTopic("bulk", 8, 2)
	c.fill("bulk", 8, 3_000_000)
	c.slowly() // so that copies are observed while they last
	load := c.startLoad("orders")
	factors, seen := c.factors(), &placements{zones: map[int32]string{}, visited: map[string][]int32{}}
	c.await(time.Minute, func(ctx context.Context) error { return seen.observe(ctx, c) })

	// The old pool comes first: for a moment nothing says that it has a successor.
	c.apply(poolInZone(t, "b", "b", "[2]", 0), poolInZone(t, "b2", "b", "[4, 5]", 2))
	c.await(5*time.Minute, func(ctx context.Context) error {
		return errors.Join(seen.observe(ctx, c), c.registered(0, 1, 4, 5)(ctx), c.isIdle(ctx))
	})
	c.isSettled(factors)
	load.stopAndVerify()

	copies := 0
	for partition, visited := range seen.visited {
		copies += len(visited) - 2
		if slices.ContainsFunc(visited[2:], func(id int32) bool { return !slices.Contains(seen.last[partition], id) }) {
			t.Errorf("%s was copied twice: it has been on %v, and is on %v", partition, visited, seen.last[partition])
		}
	}
	held := c.mustHold("")
	if copies != len(factors) || min(held[4], held[5]) < len(factors)/3 {
		t.Errorf("%d copies were made to replace %d replicas; the brokers hold %v", copies, len(factors), held)
	}
	t.Logf("%d copies for %d partitions in %d observations; the brokers hold %v", copies, len(factors), seen.times, held)
}

// TestOnlyBrokerTakesNewTopicsUntilAPoolReplacesIt scales the only pool of brokers to zero, long before its successor exists.
func TestOnlyBrokerTakesNewTopicsUntilAPoolReplacesIt(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Scaling)
	c := startCluster(t, clusterOptions{brokers: 1, kafka: oneReplica})
	c.createTopic("orders", 2, 1)
	c.produce("orders")

	c.scale("brokers", 0)
	c.awaitStatus(apiv1.ReasonScaleDownPreventionCheck).says("no other broker")
	c.isCordoned()
	c.createTopic("meanwhile", 2, 1)
	c.produce("meanwhile")

	t.Log("the operator finds a cordon, as after an upgrade")
	c.operator.Kill()
	if err := c.admin.AlterBrokerConfig(t.Context(), 0, []kafkaclient.ConfigOp{{Name: cordonOption, Value: "*"}}); err != nil {
		t.Fatal(err)
	}
	c.await(time.Minute, c.cordoned(0))
	c.startOperator()
	c.isCordoned()
	c.createTopic("lifted", 2, 1)

	create(t, c.client, newPool("next", 1, apiv1.RoleBroker))
	c.await(5*time.Minute, c.hasEvent("BrokerUnregistered", "Broker 0"))
	c.awaitQuietStatus()
	c.hasAll("orders")
	c.hasAll("meanwhile")
}

func poolInZone(t *testing.T, pool, zone, ids string, replicas int) *unstructured.Unstructured {
	t.Helper()
	var affinity map[string]any
	fromYAML(fmt.Sprintf(`nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [
  {matchExpressions: [{key: %s, operator: In, values: [%s]}]}]}}`, corev1.LabelTopologyZone, zone), &affinity)
	p := newPool(pool, replicas, apiv1.RoleBroker)
	if err := unstructured.SetNestedMap(p.Object, affinity, "spec", "template", "pod", "affinity"); err != nil {
		t.Fatal(err)
	}
	p.SetAnnotations(map[string]string{apiv1.AnnotationNextNodeIDs: ids})
	return p
}

// apply runs one kubectl apply.
func (c *cluster) apply(objects ...*unstructured.Unstructured) {
	c.t.Helper()
	var manifest bytes.Buffer
	for _, o := range objects {
		text, err := yaml.Marshal(o)
		if err != nil {
			c.t.Fatal(err)
		}
		fmt.Fprintf(&manifest, "---\n%s", text)
	}
	cmd := kubectl(c.t, c.plane, "apply", "-f", "-")
	cmd.Stdin = &manifest
	if out, err := cmd.CombinedOutput(); err != nil {
		c.t.Fatalf("%v\n%s", err, out)
	}
}

// placements are the brokers that each partition has been on.
type placements struct {
	zones         map[int32]string
	visited, last map[string][]int32
	times         int
}

// observe ends the test if a partition is in one zone, or is being moved there.
func (p *placements) observe(ctx context.Context, c *cluster) error {
	partitions, err := c.admin.Partitions(ctx)
	if err != nil {
		return err
	}
	registration, err := c.admin.DescribeCluster(ctx)
	if err != nil {
		return err
	}
	for _, b := range registration.Brokers {
		p.zones[b.ID] = b.Rack
	}
	p.times++
	p.last = map[string][]int32{}
	for _, partition := range partitions {
		name, zones := fmt.Sprintf("%s-%d", partition.Topic, partition.ID), map[string]bool{}
		p.last[name] = partition.Replicas
		for _, id := range partition.Replicas {
			zones[p.zones[id]] = zones[p.zones[id]] || !slices.Contains(partition.Removing, id)
			if !slices.Contains(p.visited[name], id) {
				p.visited[name] = append(p.visited[name], id)
			}
		}
		if !zones["a"] || !zones["b"] {
			c.t.Fatalf("%s loses a zone: %+v, with brokers in %v", name, partition, p.zones)
		}
	}
	return nil
}
