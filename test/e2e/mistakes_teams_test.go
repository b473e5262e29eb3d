package e2e

import (
	"os"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

const teamNamespace = "team-a"

// topicsOfTeamsBelongToTheKafka serves the topics through an entry in externalClusters. The Kafka has no protection of its own.
func (c *cluster) topicsOfTeamsBelongToTheKafka(kafka declaredKafka) {
	create(c.t, c.client, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: teamNamespace}})
	shorter := kafka
	shorter.retention = day
	defaultIsRefused := func(c *cluster) outcome {
		c.t.Helper()
		c.awaitRefusedDryRun("topic-protected-change", fileOf(shorter), "apply")
		refusal := c.applyFile(shorter)
		c.isRefusedBy(refusal, "topic-protected-change")
		return refusal
	}
	guardsCount := func(c *cluster, topic declaredTopic) {
		c.t.Helper()
		c.declare(topic)
		c.fillTopics(20*day, topic)
		refusals := defaultIsRefused(c).output
		c.awaitRefusedDryRun("kafka-deletion-protected-topics", fileOf(kafka), "delete")
		deletion := c.deleteFile(kafka)
		c.isRefusedBy(deletion, "kafka-deletion-protected-topics")
		if named := strings.Contains(refusals+deletion.output, topic.name); named != (topic.key().Namespace == namespace) {
			c.t.Errorf("the refusals name %s: %t, but only topics in the namespace of the Kafka should be named", topic.key(), named)
		}
		c.haveAllRecords(topic)
	}
	c.patchPool("nodes", map[string]any{"spec": map[string]any{"storage": map[string]any{"deleteClaim": true}}})

	ledger := declaredTopic{name: "ledger", annotations: policyProtect}
	c.scene("an entry for all namespaces keeps the guards of the Kafka", func(c *cluster) {
		c.addExternalCluster(name, namespace, teamNamespace)
		invoices := declaredTopic{name: "invoices", namespace: teamNamespace, annotations: policyProtect}
		guardsCount(c, invoices)
		c.retire(invoices)
		c.awaitAcceptedDryRun(fileOf(shorter), "apply")
		guardsCount(c, ledger)
	})
	c.scene("a team cannot delete a protected topic beside the Kafka", func(c *cluster) {
		c.addExternalCluster("shared", teamNamespace)
		duplicate := declaredTopic{name: ledger.name, namespace: teamNamespace, cluster: "shared"}
		c.isRefusedBy(c.applyFile(duplicate), "topic-duplicate")
		defaultIsRefused(c)

		c.succeeds(c.kubectlWith(nil, "label", "namespace", teamNamespace, apiv1.LabelAdmission+"="+apiv1.AdmissionDisabled))
		c.awaitAcceptedDryRun(fileOf(duplicate), "apply")
		c.succeeds(c.applyFile(duplicate))
		c.await(time.Minute, c.topicHas(duplicate, "True", ""))
		c.succeeds(c.deleteFile(duplicate))
		c.awaitDeletionOf(duplicate)
		c.haveAllRecords(ledger)
		c.succeeds(c.kubectlWith(nil, "label", "namespace", teamNamespace, apiv1.LabelAdmission+"-"))
	})
	c.scene("an entry with another name keeps the guards of the Kafka", func(c *cluster) {
		c.succeeds(c.kubectlWith(nil, "annotate", "kafkatopic", ledger.name, "sluice.dev/deletion-policy-"))
		c.awaitAcceptedDryRun(fileOf(shorter), "apply")
		guardsCount(c, declaredTopic{name: "salaries", namespace: teamNamespace, cluster: "shared", annotations: policyProtect})
	})
}

// addExternalCluster restarts the operator with one entry, which leads to the Service of the Kafka.
func (c *cluster) addExternalCluster(entry string, namespaces ...any) {
	c.t.Helper()
	c.stopOperator()
	if err := c.chart.Upgrade(c.t.Context(), os.Stderr, map[string]any{"externalClusters": []any{
		map[string]any{"name": entry, "namespaces": namespaces, "bootstrapServers": []any{bootstrap(9092)}},
	}}); err != nil {
		c.t.Fatal(err)
	}
	c.replaceOperator()
}
