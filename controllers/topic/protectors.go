package topic

import (
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// If an external cluster leads to a Kafka, KafkaTopics reach that Kafka both through the external cluster and from beside the
// Kafka. A loop reconciles only one of these groups. This file tells it about the protected KafkaTopics of the other group,
// because they protect the same topics.

// updateProtection passes a new version of a KafkaTopic to the loops whose topics it protects, or has protected until now.
// ownLoop is the loop of t, or nil. The caller holds c.mu.
func (c *Controller) updateProtection(t *apiv1.KafkaTopic, ownLoop *loop) {
	k := client.ObjectKeyFromObject(t)
	if len(c.externalClusters) == 0 || !t.Protected() {
		c.forgetProtection(k)
		return
	}
	c.protectors.Insert(k)
	for _, loops := range c.loopsByID {
		for _, l := range loops {
			c.shareProtection(t, l, ownLoop)
		}
	}
}

// forgetProtection tells the loops that a KafkaTopic protects nothing any more. The caller holds c.mu.
func (c *Controller) forgetProtection(k key) {
	if c.protectors.Has(k) {
		c.protectors.Delete(k)
		for _, l := range c.allLoopsLocked() {
			l.reconciler.ForgetProtector(k)
		}
	}
}

// shareProtection tells the loop l whether t protects one of its topics from outside.
func (c *Controller) shareProtection(t *apiv1.KafkaTopic, l, ownLoop *loop) {
	if l != ownLoop && t.Protected() && slices.ContainsFunc(l.cluster.Kafkas(), func(kafka key) bool { return c.isTopicOf(t, kafka) }) {
		l.reconciler.ObserveProtector(t)
	} else {
		l.reconciler.ForgetProtector(client.ObjectKeyFromObject(t))
	}
}

// shareExistingProtections tells a new loop about the protected KafkaTopics of the external clusters. The caller holds c.mu.
func (c *Controller) shareExistingProtections(l *loop) {
	for _, external := range c.opts.Clusters {
		if l.cluster.Kafka != nil && slices.Contains(external.LeadsTo, *l.cluster.Kafka) {
			other := c.activeLoopLocked(external.ID())
			for _, t := range other.index.Topics() {
				c.shareProtection(t, l, other)
			}
		}
	}
}

func (c *Controller) isTopicOf(t *apiv1.KafkaTopic, k key) bool {
	kafka := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: k.Namespace, Name: k.Name}}
	if c.kafkaWatcher != nil && t.Labels[apiv1.LabelCluster] == k.Name && t.Namespace != k.Namespace && c.externalClusters.Serving(t) == nil {
		// Only the spec says whether Strimzi's Topic Operator watches this namespace. If it cannot be read, that is assumed.
		stored, err := c.kafkaWatcher.getKafka(context.Background(), k)
		if stored == nil {
			return err != nil
		}
		kafka = stored
	}
	return c.externalClusters.IsTopicOf(t, kafka)
}
