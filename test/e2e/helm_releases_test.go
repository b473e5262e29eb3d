package e2e

import (
	"context"
	"fmt"
	"testing"
	"time"

	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestHelmReleasesGrowAndRollBackACluster keeps a Kafka, its pools and its topics in one release. Each Helm gets a cluster of
// its own, which has only one node until the last scenes.
func TestHelmReleasesGrowAndRollBackACluster(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Protection)
	for _, h := range (&cluster{t: t}).helmVersions() {
		t.Run(h.name, func(t *testing.T) {
			c := startKubernetes(t, harness.ControlPlaneOptions{}, nil)
			c.install()
			c.awaitAdmission()
			create(t, c.client, &storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{Name: "fixed-size"}, Provisioner: "folder.node-agent.sluice.dev"})

			values := releaseValues{brokers: 1, size: "1Gi", partitions: 1, retention: month}
			orders := declaredTopic{name: "orders"}
			c.deploy(h, values, "--install", "--create-namespace")
			c.access = access{Reader: c.client, port: 9092}
			c.connect()

			c.scene("a disk size that never took effect is rolled back", func(c *cluster) {
				larger := values
				larger.size = "100Gi"
				c.deploy(h, larger)
				c.await(time.Minute, c.warns(plan.ReasonClaimNotChanged))
				c.succeeds(c.runHelm(h, "rollback", name))
				c.await(time.Minute, c.doesNotWarn(plan.ReasonClaimNotChanged))
				c.await(time.Minute, c.isReady)
			})
			c.scene("added partitions can only be rolled forward", func(c *cluster) {
				values.partitions = 3
				longer := values
				longer.retention = year
				c.deploy(h, longer)
				c.isRefusedBy(c.runHelm(h, "rollback", name), "topic-partitions-shrink")
				c.await(time.Minute, c.retentionIs(orders, year, false))
				if h.name == "helm3" {
					// Helm 3 patches a custom resource with the difference from the last manifest, even if that was refused.
					c.deploy(h, longer)
				}
				c.deploy(h, values)
				c.await(time.Minute, c.retentionIs(orders, month, false))
				c.await(time.Minute, c.hasReplicasInSync(orders.name, 3))
			})
			c.scene("one upgrade adds brokers and raises the replication factors", func(c *cluster) {
				values.brokers = 3
				c.deploy(h, values, h.rollbackOnFailure)
				c.await(time.Minute, c.hasReplicasInSync("payments", 3))
				c.await(time.Minute, c.hasReplicasInSync(orders.name, 9))
			})
			c.scene("waiting ends although a proposal awaits approval", func(c *cluster) {
				values.rebalance = true
				c.deploy(h, values)
				c.succeeds(c.kubectlWith(nil, "wait", "kafkarebalance/full", "--for=condition=ProposalReady", releaseTimeout))
				// Helm does not wait for a resource without a status, so only this second upgrade proves anything.
				c.deploy(h, values, "--wait")
			})
		})
	}
}

const releaseTimeout = "--timeout=15m"

// deploy upgrades the release, and then waits as docs/guides/helm-terraform.md advises.
func (c *cluster) deploy(h helmVersion, values releaseValues, flags ...string) {
	c.t.Helper()
	c.succeeds(c.runHelm(h, append([]string{"upgrade", name, c.chartOf(fileOf(values)), releaseTimeout}, flags...)...))
	c.succeeds(c.kubectlWith(nil, "wait", "kafkas,kafkatopics", "--all", "--for=condition=Ready", releaseTimeout))
}

// hasReplicasInSync checks the total size of the ISRs of a topic.
func (c *cluster) hasReplicasInSync(topic string, want int) func(context.Context) error {
	return func(ctx context.Context) error {
		topics, err := c.kadm.ListTopics(ctx, topic)
		got := 0
		for _, p := range topics[topic].Partitions {
			got += len(p.ISR)
		}
		if err == nil && got != want {
			err = fmt.Errorf("%s has %d replicas in sync, want %d", topic, got, want)
		}
		return err
	}
}

// releaseValues describe the manifests of a whole cluster.
type releaseValues struct {
	// brokers is also every replication factor. The first broker is the controller too, which saves a JVM.
	brokers int
	size    string
	// partitions and retention belong to the topic orders.
	partitions int
	retention  time.Duration
	rebalance  bool
}

func (v releaseValues) String() string {
	manifests := fmt.Sprintf(`
apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata: {name: my-cluster, annotations: {sluice.dev/managed: "true", sluice.dev/disk-limit: "99%%"}}
spec:
  kafka:
    version: %s
    listeners: [{name: plain, port: 9092, type: internal, tls: false}]
    config:
      default.replication.factor: %[2]d
      offsets.topic.replication.factor: %[2]d
      transaction.state.log.replication.factor: %[2]d
      transaction.state.log.min.isr: 1
`, kafka.DefaultVersion, v.brokers)
	add := func(kind, resource, spec string) {
		manifests += fmt.Sprintf(`---
apiVersion: kafka.strimzi.io/v1
kind: %s
metadata: {name: %s, labels: {strimzi.io/cluster: my-cluster}}
spec: {%s}
`, kind, resource, spec)
	}
	const pool = `replicas: %d, roles: [%s], storage: {type: persistent-claim, class: fixed-size, size: %s}, jvmOptions: {"-Xmx": 256m}`
	add("KafkaNodePool", "first", fmt.Sprintf(pool, 1, "broker, controller", v.size))
	add("KafkaNodePool", "more", fmt.Sprintf(pool, v.brokers-1, "broker", "1Gi"))
	add("KafkaTopic", "orders", fmt.Sprintf("partitions: %d, replicas: %d, config: {retention.ms: %d}", v.partitions, v.brokers, v.retention.Milliseconds()))
	if v.brokers == 3 {
		add("KafkaTopic", "payments", "partitions: 1, replicas: 3")
	}
	if v.rebalance {
		add("KafkaRebalance", "full", "")
	}
	return manifests
}
