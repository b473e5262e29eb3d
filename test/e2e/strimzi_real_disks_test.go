package e2e

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestRealStrimziClusterMovesToOtherDisksWithSluiceDrainingTheOldBrokers checks the figures of a scale-down against the drain, and
// follows the guide.
func TestRealStrimziClusterMovesToOtherDisksWithSluiceDrainingTheOldBrokers(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Strimzi)
	c, strimzi := startKubernetesForStrimzi(t)
	strimzi.install(t)
	c.install()
	c.awaitAdmission()
	d := c.createDisksCluster(func(k *unstructured.Unstructured) {
		k.SetAnnotations(map[string]string{apiv1.AnnotationSluiceRebalance: "true", apiv1.AnnotationReplicationThrottle: "1MB"})
		strimzi.adapt(k)
	})
	d.movesToOtherDisks(func(c *cluster) { c.annotateKafka(apiv1.AnnotationReplicationThrottle, "5MB") })
}
