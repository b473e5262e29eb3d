package e2e

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// awaitStrimzi waits for a successful reconciliation that begins after the call. Strimzi reports only the generation that it has
// reconciled, so this changes a field of the spec that has no effect.
func (c *cluster) awaitStrimzi() {
	c.t.Helper()
	k, err := c.get(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	var patch map[string]any
	fromYAML(fmt.Sprintf("spec: {kafka: {template: {podDisruptionBudget: {metadata: {annotations: {example.org/reconcile: %s}}}}}}",
		strconv.Quote(k.ResourceVersion)), &patch)
	c.patch(patch)
	c.await(slow, c.isReady)
}

// staysReady fails if a reconciliation of Strimzi fails during the work, or directly after it.
func (c *cluster) staysReady(work func()) {
	c.t.Helper()
	watcher, err := client.NewWithWatch(c.plane.Config, client.Options{Scheme: c.client.Scheme()})
	if err != nil {
		c.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(c.t.Context())
	defer cancel()
	changes, err := watcher.Watch(ctx, &apiv1.KafkaList{}, client.InNamespace(namespace))
	if err != nil {
		c.t.Fatal(err)
	}
	work()
	c.awaitStrimzi()
	last, err := c.get(ctx)
	if err != nil {
		c.t.Fatal(err)
	}
	for change := range changes.ResultChan() {
		k, ok := change.Object.(*apiv1.Kafka)
		if !ok {
			c.t.Fatalf("watching the Kafka: %v", change.Object)
		}
		if !slices.ContainsFunc(k.Status.Conditions, func(cond apiv1.Condition) bool { return cond.Type == "Ready" && cond.Status == "True" }) {
			c.t.Errorf("the Kafka was not ready: %+v", k.Status.Conditions)
		}
		if k.ResourceVersion == last.ResourceVersion {
			return
		}
	}
	c.t.Fatal("the watch of the Kafka ended early")
}

// restartsNothing fails if a pod restarts during the work, or in the next reconciliation.
func (c *cluster) restartsNothing(work func()) {
	c.t.Helper()
	before := c.running()
	work()
	c.awaitStrimzi()
	c.notRestarted(before)
}
