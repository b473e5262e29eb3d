package e2e

import (
	"strings"
	"testing"

	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestRealStrimziClusterIsGrownAndRolledBackByHelm gives Sluice only the permissions of values-beside-strimzi.yaml, so admission
// cannot read the PVCs, and relies on the warnings in Strimzi's status.
func TestRealStrimziClusterIsGrownAndRolledBackByHelm(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Strimzi)
	c, strimzi := startKubernetesForStrimzi(t)
	strimzi.install(t)
	c.helm("install", "sluice", "charts/sluice", "--create-namespace", "--wait", "--values", "charts/sluice/values-beside-strimzi.yaml")
	c.awaitAdmission()
	create(t, c.client, &storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{Name: "fixed-size"}, Provisioner: "folder.node-agent.sluice.dev"})

	h, values := c.helmVersions()[0], releaseValues{brokers: 1, size: "1Gi", partitions: 1, retention: month}
	forStrimzi := strings.NewReplacer(`sluice.dev/managed: "true"`, `sluice.dev/topics: "true", sluice.dev/rebalance: "true"`,
		"version: "+kafka.DefaultVersion, strings.ReplaceAll(quickProbes, "\n", "\n    ")+"version: "+strimzi.kafkaVersion)
	deploy := func(c *cluster, flags ...string) {
		c.succeeds(c.runHelm(h, append([]string{"upgrade", name, c.chartOf(fileOf(forStrimzi.Replace(values.String()))), releaseTimeout}, flags...)...))
		c.succeeds(c.kubectlWith(nil, "wait", "kafkas,kafkatopics", "--all", "--for=condition=Ready", releaseTimeout))
	}
	deploy(c, "--install", "--create-namespace")
	c.access = access{Reader: c.client, port: 9092}
	c.connectAsUser()

	c.scene("a disk size is rolled back, which Strimzi ignores until the size returns", func(c *cluster) {
		values.size = "100Gi"
		deploy(c)
		c.await(slow, c.warns("PvcResizingWarning"))
		c.succeeds(c.runHelm(h, "rollback", name))
		c.await(slow, c.warns("KafkaStorage"))
		c.await(slow, c.isReady)
		deploy(c)
		c.await(slow, c.doesNotWarn("KafkaStorage"))
	})
	c.scene("one upgrade adds brokers and raises the replication factors", func(c *cluster) {
		values.brokers = 3
		deploy(c, h.rollbackOnFailure)
		c.await(slow, c.hasReplicasInSync("payments", 3))
		c.await(slow, c.hasReplicasInSync("orders", 3))
	})
}
