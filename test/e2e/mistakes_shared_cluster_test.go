package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

const ruleTopicKept = "topic-kept"

// TestSharedClusterLosesNoRecordsByAccident serves all topics through an entry in externalClusters. Its Kafka is not protected.
func TestSharedClusterLosesNoRecordsByAccident(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Protection)
	k, file := declaredKafka{retention: month}, filepath.Join(t.TempDir(), "cluster.yaml")
	if err := os.WriteFile(file, fileOf(k, declaredPool), 0o600); err != nil {
		t.Fatal(err)
	}
	c := startCluster(t, clusterOptions{example: file})
	create(t, c.client, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: teamNamespace}})
	c.addExternalCluster(name, namespace, teamNamespace)

	c.scene("a forced apply against the example policies deletes nothing", (*cluster).forcedApplyKeepsTheTopic)
	c.scene("deleting and restoring the cluster keeps its topics", func(c *cluster) { c.restoredClusterHasItsTopics(k) })
	for _, h := range c.helmVersions() {
		c.scene(h.name+" previews start empty with deletion-policy delete", func(c *cluster) { c.keptTopicWarnsUntilItsPolicyIsDelete(h) })
		c.scene(h.name+" cannot delete an adopted topic that is protected", func(c *cluster) { c.protectionSavesAnAdoptedTopic(h) })
	}
}

func (c *cluster) forcedApplyKeepsTheTopic() {
	clicks := declaredTopic{name: "clicks", namespace: teamNamespace, config: "retention.ms: 86400000"}
	c.declare(clicks)
	c.fillTopics(0, clicks)
	c.succeeds(c.tool(harness.Kubectl, nil, "apply", "-f", filepath.Join(repositoryRoot(c.t), "examples", "admission")))
	clicks.config = "retention.ms: 604800000"
	c.await(time.Minute, func(context.Context) error {
		if o := c.tool(harness.Kubectl, fileOf(clicks), "apply", "--dry-run=server", "-f", "-"); !strings.Contains(o.output, "tiered-storage") {
			return fmt.Errorf("the policy is not in effect: %s", o.output)
		}
		return nil
	})
	for _, retention := range []string{"604800000", `" 604800000"`, `-1, remote.storage.enable: "false"`, "7d", "{days: 7}"} {
		clicks.config = "retention.ms: " + retention
		if o := c.tool(harness.Kubectl, fileOf(clicks), "apply", "--force", "-f", "-"); o.err == nil {
			c.t.Errorf("%s was accepted", clicks.config)
		}
		c.haveAllRecords(clicks)
	}
}

// restoredClusterHasItsTopics deletes most topics together with the Kafka, one after a restart of the operator, and one while
// the operator is down until the Kafka is back.
func (c *cluster) restoredClusterHasItsTopics(k declaredKafka) {
	late, unseen := declaredTopic{name: "late", namespace: teamNamespace}, declaredTopic{name: "unseen", namespace: teamNamespace}
	topics, file := []declaredTopic{late, unseen}, []any{k, declaredPool}
	for i := range 20 {
		d := declaredTopic{name: fmt.Sprint("events-", i), namespace: []string{namespace, teamNamespace}[i%2]}
		topics, file = append(topics, d), append(file, d)
	}
	c.declare(topics...)
	c.fillTopics(0, topics...)

	c.isWarnedBy(c.deleteFile(file...), ruleTopicKept)
	c.awaitDeletionOf(topics[2:]...)
	c.await(3*time.Minute, c.isGone(&apiv1.KafkaNodePool{}, "nodes"))
	c.await(3*time.Minute, c.podsAre())

	c.stopOperator()
	c.replaceOperator()
	c.isWarnedBy(c.deleteFile(late), ruleTopicKept)
	c.awaitDeletionOf(late)

	c.stopOperator()
	c.succeeds(c.deleteFile(unseen))
	c.succeeds(c.kubectlWith(nil, "label", "namespace", namespace, apiv1.LabelAdmission+"="+apiv1.AdmissionDisabled))
	c.awaitAcceptedDryRun(fileOf(k), "apply")
	c.succeeds(c.applyFile(k, declaredPool))
	c.succeeds(c.kubectlWith(nil, "label", "namespace", namespace, apiv1.LabelAdmission+"-"))
	c.replaceOperator()
	c.await(5*time.Minute, c.isReady)
	c.awaitDeletionOf(unseen)
	c.declare(topics...)
	c.haveAllRecords(topics...)

	c.succeeds(c.deleteFile(late))
	c.awaitDeletedInKafka(late)
}

func (c *cluster) keptTopicWarnsUntilItsPolicyIsDelete(h helmVersion) {
	preview := declaredTopic{name: h.name + "-preview"}
	c.createInKafka(nil, preview)
	c.fillTopics(0, preview)
	for _, preview.annotations = range []string{"", policyDelete} {
		c.succeeds(c.runHelm(h, "install", preview.name, c.chartOf(fileOf(preview))))
		c.await(time.Minute, c.topicHas(preview, "True", ""))
		c.haveAllRecords(preview)
		dryRun := c.kubectlWith(nil, "delete", "kafkatopic", preview.name, "--dry-run=server")
		if c.succeeds(dryRun); dryRun.names(ruleTopicKept) != (preview.annotations == "") {
			c.t.Errorf("with the annotations %q, the dry run printed %s", preview.annotations, dryRun.output)
		}
		c.succeeds(c.runHelm(h, "uninstall", preview.name))
		c.awaitDeletionOf(preview)
	}
	c.awaitDeletedInKafka(preview)
}

// protectionSavesAnAdoptedTopic follows the advice of the warning, and then that of the guide to Helm for a stuck release.
func (c *cluster) protectionSavesAnAdoptedTopic(h helmVersion) {
	release := h.name + "-adopted"
	adopted := declaredTopic{name: release}
	c.declare(adopted)
	c.fillTopics(0, adopted)
	c.succeeds(c.kubectlWith(nil, "label", "kafkatopic", release, "app.kubernetes.io/managed-by=Helm"))
	c.isWarnedBy(c.kubectlWith(nil, "annotate", "kafkatopic", release,
		"meta.helm.sh/release-name="+release, "meta.helm.sh/release-namespace="+namespace), "topic-adopted-by-helm")

	c.succeeds(c.kubectlWith(nil, "annotate", "kafkatopic", release, "sluice.dev/deletion-policy=protect"))
	adopted.annotations = policyProtect
	typo := declaredTopic{name: release + "-typo", config: "retention.ms: 7d"}
	c.isRefusedBy(c.runHelm(h, "install", release, c.chartOf(fileOf(adopted, typo)), h.rollbackOnFailure), "topic-option-value")
	c.isRefusedBy(c.runHelm(h, "rollback", release, "1"), "topic-option-value")
	typo.config = ""
	c.succeeds(c.runHelm(h, "upgrade", release, c.chartOf(fileOf(adopted, typo))))
	c.haveAllRecords(adopted)

	taken := declaredTopic{name: h.name + "-taken"}
	c.declare(taken)
	c.isWarnedBy(c.runHelm(h, append([]string{"install", taken.name, c.chartOf(fileOf(taken))}, h.adopt...)...), "topic-adopted-by-helm")
}
