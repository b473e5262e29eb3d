package status

import (
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

// KafkaNodePools and KafkaTopics name their Kafka in the label strimzi.io/cluster. This file reports the resources whose label
// is missing or matches no Kafka. For such resources, c.name is the value of the label, and c.Kafka is nil.

// hasNoKafka reports whether it is certain that no Kafka named c.name exists. For KafkaTopics, that need not be a mistake: their
// label can name an external cluster, which has no Kafka resource.
func (c *cluster) hasNoKafka() bool { return c.Kafka == nil && c.kafkaWasRead }

// addPoolsWithoutKafka adds to the report r the node pools whose cluster label matches no Kafka. No operator reconciles such a
// node pool.
func (c *cluster) addPoolsWithoutKafka(r *ClusterReport) {
	for _, pool := range c.Pools {
		if c.hasNoKafka() && pool.DeletionTimestamp == nil {
			r.Waiting = append(r.Waiting, c.mislabeledItem(apiv1.KindKafkaNodePool, pool, pool.Status.ClusterID == "" && len(pool.Status.NodeIDs) == 0))
		}
	}
}

// guessIntendedKafka returns the name of the Kafka that a mislabeled resource was probably meant for, or an empty string if
// there is no good guess. There are two good guesses:
//   - The resource has no label, and the namespace has only one Kafka.
//   - The label looks like a typo of a Kafka's name, according to the same check that the admission webhook uses.
func (c *cluster) guessIntendedKafka(o metav1.Object) string {
	for _, name := range c.otherKafkaNames {
		if c.name == "" && len(c.otherKafkaNames) == 1 || len(rule.CheckClusterLabel(o, rule.Related{Clusters: []string{name}})) > 0 {
			return name
		}
	}
	return ""
}

// mislabeledItem returns the report entry for a resource whose cluster label matches no Kafka. It suggests changing the label only if
// isNew is true, which means that the resource has never belonged to a cluster. Otherwise the resource may still have data in its
// former cluster.
func (c *cluster) mislabeledItem(kind string, o metav1.Object, isNew bool) Item {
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
	if intendedKafka := c.guessIntendedKafka(o); intendedKafka != "" && isNew {
		item.Message += ": did you mean " + words.Quote(intendedKafka) + "?"
		item.Next = []Step{c.step("If so, correct the label:",
			"label", strings.ToLower(kind), o.GetName(), apiv1.LabelCluster+"="+intendedKafka, "--overwrite")}
	}
	return item
}
