package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/test/harness"
)

// In the scenes of this file, Strimzi's reconciliation fails or is paused. They run beside the real and the simulated Strimzi, and
// expect the same status from both. Each scene restarts Sluice, so that it cannot rely on a connection from before the failure.

const failingManifests = `
kind: Kafka
metadata:
  name: my-cluster
  annotations:
    sluice.dev/rebalance: "true"
    sluice.dev/topics-credentials: sluice
    # The brokers are on the disk of this machine, which may be rather full.
    sluice.dev/disk-limit: "99%"
spec:
  kafka:
    listeners: [{name: scram, port: 9094, type: internal, tls: true, authentication: {type: scram-sha-512}}]
    authorization: {type: simple, superUsers: [admin]}
    config: {min.insync.replicas: 1, offsets.topic.replication.factor: 1, log.segment.delete.delay.ms: 1000}
  entityOperator: {userOperator: {}}
---
kind: KafkaUser
metadata: {name: admin}
spec: {authentication: {type: scram-sha-512}}
`

// createFailingCluster creates the smallest cluster that can lose a broker. Node 0 in the pool "mixed" is also the controller, and
// broker 1 is in the pool "brokers". Each broker has two volumes, and four partitions of the topic "bulk" with their only replica.
func createFailingCluster(c *cluster, operator strimziOperator) *beside {
	b := &beside{cluster: c, strimzi: operator}
	defer b.explainFailure()
	objects, err := harness.DecodeYAML(strings.NewReader(failingManifests))
	if err != nil {
		b.t.Fatal(err)
	}
	pools := []*unstructured.Unstructured{newPool("mixed", 1, apiv1.RoleBroker, apiv1.RoleController), newPool("brokers", 1, apiv1.RoleBroker)}
	for id, pool := range pools {
		pool.SetAnnotations(map[string]string{apiv1.AnnotationNextNodeIDs: fmt.Sprintf("[%d]", id)})
		var storage map[string]any
		fromYAML("{type: jbod, volumes: [{id: 0, type: persistent-claim, size: 1Gi}, {id: 1, type: persistent-claim, size: 1Gi}]}", &storage)
		pool.Object["spec"].(map[string]any)["storage"] = storage
	}
	b.apply(slices.Concat(pools, objects, []*unstructured.Unstructured{b.userOfTheExample()})...)
	b.await(6*time.Minute, b.isReady)
	b.mustKubectl("wait", "--for=condition=Ready", "--timeout=10m", "kafkausers", "--all")
	b.connectAsAdmin()
	b.createTopic("bulk", 8, 1)
	b.spreadBulk()
	b.fill("bulk", 8, 100_000)
	b.await(2*time.Minute, b.sluiceKnows(0, 1))
	return b
}

// spreadBulk puts the partitions 0 to 3 on broker 0, and the others on broker 1.
func (b *beside) spreadBulk() {
	b.t.Helper()
	b.putOn("bulk", slices.Concat(slices.Repeat([][]int32{{0}}, 4), slices.Repeat([][]int32{{1}}, 4))...)
}

// statusOutline is a Kafka's status without the values that differ between the real and the simulated Strimzi.
type statusOutline struct {
	// Conditions have the form "Type=Status Reason". Warnings are left out.
	Conditions                                    []string
	Listeners, ClusterID, KafkaVersion, NodePools bool
	// Current is true if the observed generation is that of the spec.
	Current bool
}

func (b *beside) statusIs(want statusOutline) func(context.Context) error {
	return func(ctx context.Context) error {
		k, err := b.get(ctx)
		if err != nil {
			return err
		}
		got := statusOutline{
			Listeners: len(k.Status.Listeners) > 0, ClusterID: k.Status.ClusterID != "", KafkaVersion: k.Status.KafkaVersion != "",
			NodePools: len(k.Status.KafkaNodePools) > 0, Current: k.Status.ObservedGeneration == k.Generation,
		}
		for _, c := range k.Status.Conditions {
			if c.Type != "Warning" {
				got.Conditions = append(got.Conditions, strings.TrimSpace(c.Type+"="+c.Status+" "+c.Reason))
			}
		}
		if diff := cmp.Diff(want, got); diff != "" {
			return fmt.Errorf("the status with the conditions %+v (-want +got):\n%s", k.Status.Conditions, diff)
		}
		return nil
	}
}

func healthMap() *corev1.ConfigMap {
	return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: health.ConfigMapName(name)}}
}

func (b *beside) publishedHealth(ctx context.Context) (health.Record, error) {
	cm := healthMap()
	if err := b.client.Get(ctx, client.ObjectKeyFromObject(cm), cm); err != nil {
		return health.Record{}, err
	}
	return health.ParseRecord(cm.Data)
}

func (b *beside) reportsHealthy(ctx context.Context) error {
	record, err := b.publishedHealth(ctx)
	if err == nil && record.State != health.Healthy {
		err = fmt.Errorf("the health is %+v", record)
	}
	return err
}

// reportsOffline checks that the health names a partition as offline, and its broker.
func (b *beside) reportsOffline(partition string, broker int32) func(context.Context) error {
	return func(ctx context.Context) error {
		record, err := b.publishedHealth(ctx)
		isNamed := slices.ContainsFunc(record.Problems, func(p health.Problem) bool {
			return p.Kind == health.OfflinePartitions && slices.Contains(p.Brokers, broker) && strings.Contains(p.Message, partition)
		})
		if err == nil && (record.State != health.Unavailable || !isNamed) {
			err = fmt.Errorf("the health does not name %s on broker %d as offline: %+v", partition, broker, record)
		}
		return err
	}
}

// restartWithoutHealth deletes the health report and restarts Sluice, so that any later report comes from a new observation.
func (b *beside) restartWithoutHealth() {
	b.t.Helper()
	if err := b.client.Delete(b.t.Context(), healthMap()); client.IgnoreNotFound(err) != nil {
		b.t.Fatal(err)
	}
	b.strimzi.restartSluice(b.t)
}

// brokerDoesNotStart calls meanwhile when the restarted Sluice has reported the offline partitions.
func (b *beside) brokerDoesNotStart(meanwhile func()) {
	failed := b.statusIs(statusOutline{
		Conditions: []string{"NotReady=True FatalProblem"}, ClusterID: true, KafkaVersion: true, NodePools: true, Current: true,
	})
	b.spreadBulk()
	b.strimzi.breakBroker(b.t)
	defer func() {
		b.strimzi.repairBroker(b.t)
		b.await(3*time.Minute, b.isReady)
	}()
	b.await(2*time.Minute, failed)
	b.restartWithoutHealth()
	b.await(time.Minute, b.reportsOffline("bulk-4", 1))
	meanwhile()
	b.await(time.Second, failed)
}

// unsupportedVersion drains broker 1 while Strimzi neither cordons it nor changes the status of its pool.
func (b *beside) unsupportedVersion() {
	failed := b.statusIs(statusOutline{
		Conditions: []string{"NotReady=True UnsupportedKafkaVersionException"}, ClusterID: true, KafkaVersion: true, Current: true,
	})
	setVersion := func(version string) {
		b.patch(map[string]any{"spec": map[string]any{"kafka": map[string]any{"version": version}}})
	}
	k, err := b.get(b.t.Context())
	if err != nil {
		b.t.Fatal(err)
	}
	b.spreadBulk()
	setVersion("4.1.0")
	defer func() {
		b.scale("brokers", 1)
		setVersion(k.Status.KafkaVersion)
		b.await(3*time.Minute, b.isReady)
		b.await(time.Minute, b.sluiceKnows(0, 1))
	}()
	b.await(time.Minute, failed)
	b.restartWithoutHealth()

	b.scale("brokers", 0)
	b.await(time.Minute, b.hasTold("RebalanceFinished: Emptying broker 1"))
	b.await(time.Minute, func(ctx context.Context) error {
		held, err := b.holdings(ctx, "")
		if err == nil && held[1] > 0 {
			err = fmt.Errorf("replicas by broker are %v", held)
		}
		return err
	})
	b.nothingIsThrottled()
	b.await(time.Minute, b.reportsHealthy)
	b.await(time.Second, failed)
	b.await(time.Second, b.cordoned())
	b.hasNodeIDs("brokers", 1)
}

// pausedReconciliation also changes the spec, which a paused Strimzi does not report as observed.
func (b *beside) pausedReconciliation() {
	paused := b.statusIs(statusOutline{Conditions: []string{"ReconciliationPaused=True"}, ClusterID: true})
	b.annotateKafka(apiv1.AnnotationPauseReconciliation, "true")
	defer func() {
		b.annotateKafka(apiv1.AnnotationPauseReconciliation, nil)
		b.await(3*time.Minute, b.isReady)
	}()
	b.await(time.Minute, b.hasCondition(apiv1.ConditionReconciliationPaused, ""))
	var patch map[string]any
	fromYAML("spec: {kafka: {template: {podDisruptionBudget: {metadata: {annotations: {example.org/changed: paused}}}}}}", &patch)
	b.patch(patch)
	b.restartWithoutHealth()
	b.await(time.Minute, b.reportsHealthy)
	b.await(time.Second, paused)
}
