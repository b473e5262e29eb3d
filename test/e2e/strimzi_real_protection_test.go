package e2e

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/test/suite"
)

// TestRealStrimziClusterCannotBeDeletedWhenItHasDeletionProtection tries to destroy a cluster under load, and has Strimzi delete
// PVCs in each way that it knows. All records are on broker 0, so that broker 1 can lose its disk.
func TestRealStrimziClusterCannotBeDeletedWhenItHasDeletionProtection(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Strimzi)
	c, strimzi := startKubernetesForStrimzi(t)
	strimzi.install(t)
	strimzi.runSmallCluster()
	c.connectAsUser()
	c.install()
	c.awaitAdmission()
	records := c.startLingeringLoad(time.Second, smallClusterTopic)
	c.adoptWithHelmAndProtect()

	c.scene("nothing protected can be deleted", (*cluster).nothingProtectedIsDeleted)
	c.scene("rolling restart", func(c *cluster) {
		c.restartBrokers(0)
		(&beside{cluster: c, records: records}).noRecordIsLost()
	})

	c.scale("brokers", 2)
	c.await(slow, c.registered(0, 1))
	c.awaitStrimzi()
	c.scene("delete-pod-and-pvc replaces only a released PVC", (*cluster).podCleaningReplacesOnlyAReleasedPVC)
	c.scene("a scale-down deletes its PVC", func(c *cluster) {
		c.staysReady(func() { c.scaleDownDeletesItsPVC(0) })
	})
	c.scene("a removed volume loses its PVC", func(c *cluster) { c.staysReady(c.removedVolumeLosesItsPVC) })
	records.stopAndVerify()
	c.scene("a protected topic keeps the disks", func(c *cluster) { c.protectedTopicKeepsTheDisks(0) })
}

func (c *cluster) podCleaningReplacesOnlyAReleasedPVC() {
	pvc := "data-0-" + podOfBroker(1)
	disk := c.diskOf(pvc)
	annotate := func() outcome {
		return c.kubectlWith(nil, "annotate", "pod", podOfBroker(1), "strimzi.io/delete-pod-and-pvc=true")
	}
	c.staysReady(func() {
		// Strimzi updates the PVC in each reconciliation, and must leave the annotation that releases it.
		c.restartsNothing(func() {
			refusal := annotate()
			c.isRefusedBy(refusal, "pod-protected-disks")
			c.releasePVC(refusal)
		})
		c.restart(func() { c.succeeds(annotate()) }, 1)
	})
	if c.diskOf(pvc) == disk {
		c.t.Errorf("%s still has its old disk", pvc)
	}
	c.isRefusedBy(c.kubectlWith(nil, "delete", "pvc", pvc, "--wait=false"), "pvc-protected-deletion")
}

func (c *cluster) removedVolumeLosesItsPVC() {
	pvc := "data-1-" + podOfBroker(0)
	change := func(patch string) {
		c.restart(func() {
			c.succeeds(c.kubectlWith(nil, "patch", "kafkanodepool", "brokers", "--type=json", "-p", patch))
		}, 0)
	}
	change(`[{"op":"add","path":"/spec/storage/volumes/-","value":{"id":1,"type":"persistent-claim","size":"1Gi","deleteClaim":true}}]`)
	c.isRefusedBy(c.kubectlWith(nil, "delete", "pvc", pvc, "--wait=false"), "pvc-protected-deletion")
	c.awaitStrimzi()
	// Sluice does not observe this cluster, so it does not know what the volume holds.
	const remove = `[{"op":"remove","path":"/spec/storage/volumes/1"}]`
	refusal := c.kubectlWith(nil, "patch", "kafkanodepool", "brokers", "--type=json", "-p", remove)
	c.isRefusedBy(refusal, "pool-volume-holds-replicas")
	c.releasePVC(refusal)
	change(remove)
	c.await(slow, c.isGone(&corev1.PersistentVolumeClaim{}, pvc))
}
