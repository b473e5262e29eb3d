package status

import (
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

// hasNoKafka reports whether the label of the resources is known to name no Kafka. Topics can belong to an external cluster all the same.
func (c *cluster) hasNoKafka() bool { return c.Kafka == nil && c.kafkaWasRead }

// addPoolsWithoutKafka adds the node pools that no operator will ever look at.
func (c *cluster) addPoolsWithoutKafka(r *Cluster) {
	for _, pool := range c.Pools {
		if c.hasNoKafka() && pool.DeletionTimestamp == nil {
			r.Waiting = append(r.Waiting, c.mislabeled(apiv1.KindKafkaNodePool, pool, pool.Status.ClusterID == "" && len(pool.Status.NodeIDs) == 0))
		}
	}
}

// meantKafka is the Kafka that admission would suggest for a resource, or the only one if the resource has no label.
func (c *cluster) meantKafka(o metav1.Object) string {
	for _, name := range c.otherKafkas {
		if c.name == "" && len(c.otherKafkas) == 1 || len(rule.CheckClusterLabel(o, rule.Related{Clusters: []string{name}})) > 0 {
			return name
		}
	}
	return ""
}

// mislabeled suggests another label only for a resource that is new: one that has belonged to a cluster may have data there.
func (c *cluster) mislabeled(kind string, o metav1.Object, isNew bool) Item {
	item := Item{Reason: apiv1.ReasonKafkaNotFound, Object: kind + "/" + o.GetName()}
	item.Message = "its label " + apiv1.LabelCluster + " is " + words.Quote(c.name) + ", but this namespace has no such Kafka"
	if c.name == "" {
		item.Message = "it lacks the label " + apiv1.LabelCluster
	}
	advice := "Create the Kafka, or correct the label."
	if kind == apiv1.KindKafkaTopic {
		advice += " An external cluster needs an entry in the chart value externalClusters."
	}
	item.Next = []Step{c.step(advice+" To list the Kafkas:", "get", "kafkas", "")}
	if meant := c.meantKafka(o); meant != "" && isNew {
		item.Message += ": did you mean " + words.Quote(meant) + "?"
		item.Next = []Step{c.step("If so, correct the label:", "label", strings.ToLower(kind), o.GetName(), apiv1.LabelCluster+"="+meant, "--overwrite")}
	}
	return item
}
