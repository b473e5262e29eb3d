package status

import (
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

// hasNoKafka reports whether it is certain that no Kafka has the name that these resources give in their strimzi.io/cluster
// label. For KafkaTopics, that need not be a mistake: the label can name an external cluster, which has no Kafka resource.
func (c *cluster) hasNoKafka() bool { return c.Kafka == nil && c.kafkaWasRead }

// addPoolsWithoutKafka adds the node pools whose cluster label matches no Kafka, so that no operator reconciles them.
func (c *cluster) addPoolsWithoutKafka(r *Cluster) {
	for _, pool := range c.Pools {
		if c.hasNoKafka() && pool.DeletionTimestamp == nil {
			r.Waiting = append(r.Waiting, c.mislabeled(apiv1.KindKafkaNodePool, pool, pool.Status.ClusterID == "" && len(pool.Status.NodeIDs) == 0))
		}
	}
}

// intendedKafka guesses which Kafka a mislabeled resource was meant for. It returns a Kafka whose name is so similar to the label
// that the admission webhook would suggest it or, for a resource without the label, the only Kafka in the namespace. It returns
// an empty string if there is no good guess.
func (c *cluster) intendedKafka(o metav1.Object) string {
	for _, name := range c.otherKafkas {
		if c.name == "" && len(c.otherKafkas) == 1 || len(rule.CheckClusterLabel(o, rule.Related{Clusters: []string{name}})) > 0 {
			return name
		}
	}
	return ""
}

// mislabeled returns the report entry for a resource whose cluster label matches no Kafka. It suggests changing the label only if
// isNew is true, which means that the resource has never belonged to a cluster. Otherwise the resource may still have data in its
// former cluster.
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
	if meant := c.intendedKafka(o); meant != "" && isNew {
		item.Message += ": did you mean " + words.Quote(meant) + "?"
		item.Next = []Step{c.step("If so, correct the label:", "label", strings.ToLower(kind), o.GetName(), apiv1.LabelCluster+"="+meant, "--overwrite")}
	}
	return item
}
