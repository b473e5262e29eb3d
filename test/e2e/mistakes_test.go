package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestMistakesLoseNoRecordsInAClusterRunBySluice applies, deletes, uninstalls and rolls back whole files and releases with the
// real kubectl and Helm, and counts the records in Kafka afterward. The scenes share one broker.
func TestMistakesLoseNoRecordsInAClusterRunBySluice(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Protection)
	file := filepath.Join(t.TempDir(), "cluster.yaml")
	if err := os.WriteFile(file, fileOf(declaredKafka{retention: month}, declaredPool), 0o600); err != nil {
		t.Fatal(err)
	}
	c := startCluster(t, clusterOptions{example: file})
	for _, h := range c.helmVersions() {
		c.scene(h.name, func(c *cluster) {
			c.undoneReleasesKeepExistingTopics(h)
			c.scene("uninstall deletes new and released topics", func(c *cluster) { c.uninstallDeletesNewAndReleasedTopics(h) })
			c.scene("a rollback that lifts a protection warns", func(c *cluster) { c.rollbackThatLiftsAProtectionWarns(h) })
		})
	}
	c.scene("a takeover with kubectl can delete a topic", (*cluster).takeoverWithKubectlDeletesTheTopic)
	c.scene("lifting a protection with kubectl warns", (*cluster).liftingAProtectionWithKubectlWarns)
	c.scene("a retention moves into the default once the broker has it", (*cluster).retentionIsHeldBackUntilTheBrokerHasTheDefault)

	protected := declaredKafka{retention: year, protected: true}
	c.protectedClusterKeepsItsTopics(protected)
	c.scene("topics that come first in the file are kept", func(c *cluster) { c.topicsBeforeTheKafkaAreKept(protected) })
	c.scene("lifting the protection ends the wait", func(c *cluster) { c.liftingTheProtectionEndsTheWait(protected) })

	c.topicsOfTeamsBelongToTheKafka(declaredKafka{retention: year})
}

const (
	day   = 24 * time.Hour
	month = 30 * day
	year  = 365 * day
)

// declaredKafka is the manifest of a Kafka whose broker checks the retention of its topics ten times a second.
type declaredKafka struct {
	retention             time.Duration
	protected, forStrimzi bool
}

func (d declaredKafka) String() string {
	annotations, entityOperator := `sluice.dev/managed: "true", sluice.dev/disk-limit: "99%", `, ""
	if d.forStrimzi {
		annotations, entityOperator = "", "entityOperator: {topicOperator: {}}"
	}
	if d.protected {
		annotations += policyProtect
	}
	return fmt.Sprintf(`
apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata: {name: my-cluster, namespace: kafka, annotations: {%s}}
spec:
  %s
  kafka:
    version: %s
    listeners: [{name: plain, port: 9092, type: internal, tls: false}]
    config:
      log.retention.hours: %.0f
      log.retention.check.interval.ms: 100
      log.initial.task.delay.ms: 0
      offsets.topic.replication.factor: 1
      transaction.state.log.replication.factor: 1
      transaction.state.log.min.isr: 1
`, annotations, entityOperator, kafka.DefaultVersion, d.retention.Hours())
}

const declaredPool = `
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: nodes, namespace: kafka, labels: {strimzi.io/cluster: my-cluster}}
spec:
  replicas: 1
  roles: [broker, controller]
  storage: {type: persistent-claim, size: 1Gi, deleteClaim: false}
  jvmOptions: {"-Xms": 128m, "-Xmx": 256m, "-XX": {UseG1GC: "false", UseSerialGC: "true", TieredStopAtLevel: "1"}}
`

// declareContracts returns a protected topic whose own retention of a year keeps records that are older than the default of a
// month, and its manifest without that retention.
func (c *cluster) declareContracts() (inheriting declaredTopic) {
	c.t.Helper()
	contracts := declaredTopic{name: "contracts", annotations: policyProtect, config: fmt.Sprint("retention.ms: ", year.Milliseconds())}
	c.declare(contracts)
	c.await(time.Minute, c.retentionIs(contracts, year, false))
	c.fillTopics(100*day, contracts)
	contracts.config = ""
	return contracts
}

// retentionIsHeldBackUntilTheBrokerHasTheDefault pauses the Kafka, so that the restart of the broker does not race with the checks.
func (c *cluster) retentionIsHeldBackUntilTheBrokerHasTheDefault() {
	contracts := c.declareContracts()
	c.succeeds(c.kubectlWith(nil, "annotate", "kafka", name, "strimzi.io/pause-reconciliation=true"))
	c.succeeds(c.applyFile(declaredKafka{retention: year}, contracts))
	c.await(time.Minute, c.topicHas(contracts, "False", apiv1.ReasonConfigHeldBack))
	c.haveAllRecords(contracts)
	c.await(time.Minute, c.retentionIs(contracts, year, false))

	c.succeeds(c.kubectlWith(nil, "annotate", "kafka", name, "strimzi.io/pause-reconciliation-"))
	c.await(5*time.Minute, c.isReady)
	c.await(2*time.Minute, c.topicHas(contracts, "True", ""))
	c.await(time.Minute, c.retentionIs(contracts, year, true))
	c.haveAllRecords(contracts)
	c.retire(contracts)
}

// The rule that refuses to delete a topic for some minutes after the deletion of its Kafka was refused.
const ruleDeletionWithKafka = "topic-deletion-with-kafka"

// protectedClusterKeepsItsTopics deletes a protected Kafka together with topics that have no protection of their own.
func (c *cluster) protectedClusterKeepsItsTopics(k declaredKafka) {
	orders, payments := declaredTopic{name: "orders"}, declaredTopic{name: "payments"}
	all := fileOf(k, declaredPool, orders, payments)
	c.succeeds(c.applyFile(k))
	c.declare(orders, payments)
	c.fillTopics(0, orders, payments)
	before := c.identities()
	nothingIsDeleted := func(c *cluster, o outcome) {
		c.t.Helper()
		c.isRefusedBy(o, "kafka-protected-deletion", ruleDeletionWithKafka)
		c.stillHas(before)
		c.haveAllRecords(orders, payments)
	}

	c.scene("a single topic of a protected cluster can be deleted, also after a dry run", func(c *cluster) {
		c.isRefusedBy(c.kubectlWith(nil, "delete", "kafka", name, "--dry-run=server"), "kafka-protected-deletion")
		obsolete := declaredTopic{name: "obsolete"}
		c.declare(obsolete)
		c.fillTopics(0, obsolete)
		c.succeeds(c.deleteFile(obsolete))
		c.awaitDeletedInKafka(obsolete)
	})
	c.scene("kubectl delete -f keeps the topics of a protected cluster", func(c *cluster) {
		nothingIsDeleted(c, c.kubectlWith(all, "delete", "--wait=false", "-f", "-"))
		c.stopOperator()
		c.replaceOperator()
		c.isRefusedBy(c.deleteFile(orders), ruleDeletionWithKafka)
		c.succeeds(c.kubectlWith(all, "apply", "-f", "-"))
		c.haveAllRecords(orders, payments)
	})
	for _, h := range c.helmVersions() {
		c.scene(h.name+" uninstall keeps the topics of a protected cluster", func(c *cluster) {
			c.forgetRefusedDeletions(orders)
			c.succeeds(c.runHelm(h, append([]string{"install", "cluster-" + h.name, c.chartOf(all)}, h.adopt...)...))
			// Helm prints the refusals only with --debug.
			nothingIsDeleted(c, c.runHelm(h, "uninstall", "cluster-"+h.name, "--debug"))
		})
	}
	c.scene("deletion-policy delete overrides the wait", func(c *cluster) {
		c.isRefusedBy(c.deleteFile(orders), ruleDeletionWithKafka)
		c.retire(orders, payments)
		c.awaitDeletedInKafka(orders, payments)
	})
}

// forgetRefusedDeletions stands in for the minutes that a test cannot wait, after which the topic can be deleted again.
func (c *cluster) forgetRefusedDeletions(topic declaredTopic) {
	c.t.Helper()
	c.succeeds(c.tool(harness.Kubectl, nil, "delete", "lease", "sluice-refused-deletions", "--namespace", harness.Namespace))
	c.awaitAcceptedDryRun(fileOf(topic), "delete")
}

func (c *cluster) stopOperator() {
	c.t.Helper()
	if err := c.operator.Stop(); err != nil {
		c.t.Fatal(err)
	}
}

// replaceOperator starts an operator in place of the stopped one. It overwrites the Operator, which the copies of the cluster
// in all scenes share.
func (c *cluster) replaceOperator() {
	c.t.Helper()
	shared := c.operator
	c.startOperator()
	*shared, c.operator = *c.operator, shared
}

// topicsBeforeTheKafkaAreKept sends the deletions to a replica that is not the leader. Another replica then leads, and finds
// resources whose deletion was accepted before that of the Kafka was refused.
func (c *cluster) topicsBeforeTheKafkaAreKept(k declaredKafka) {
	refunds, shipments := declaredTopic{name: "refunds"}, declaredTopic{name: "shipments"}
	c.declare(refunds, shipments)
	c.fillTopics(0, refunds, shipments)
	c.forgetRefusedDeletions(refunds)

	c.stopOperator()
	lease := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: harness.Namespace, Name: apiv1.LeaderLease}}
	c.merge(lease, map[string]any{"spec": map[string]any{"holderIdentity": "busy-leader", "leaseDurationSeconds": day.Seconds()}})
	c.replaceOperator()
	c.isRefusedBy(c.deleteFile(refunds, shipments, k, declaredPool), "kafka-protected-deletion")
	c.stopOperator()
	c.merge(lease, map[string]any{"spec": map[string]any{"holderIdentity": ""}})
	c.replaceOperator()

	c.awaitKept(refunds, shipments)
	c.declare(refunds, shipments)
	c.haveAllRecords(refunds, shipments)
	c.retire(refunds, shipments)
}

// liftingTheProtectionEndsTheWait ends with what the other scenes are measured against: without the protection, the records
// survive on the disks, and are back when the file is applied again.
func (c *cluster) liftingTheProtectionEndsTheWait(k declaredKafka) {
	receipts, drafts := declaredTopic{name: "receipts"}, declaredTopic{name: "drafts"}
	c.declare(receipts, drafts)
	c.fillTopics(0, receipts, drafts)
	c.isRefusedBy(c.deleteFile(k, drafts), "kafka-protected-deletion", ruleDeletionWithKafka)
	k.protected = false
	c.isWarnedBy(c.kubectlWith(nil, "annotate", "kafka", name, "sluice.dev/deletion-policy-"), "kafka-protection-lifted")
	c.awaitAcceptedDryRun(fileOf(drafts), "delete")
	c.succeeds(c.deleteFile(drafts))
	c.awaitDeletedInKafka(drafts)

	c.succeeds(c.deleteFile(k, declaredPool, receipts))
	c.awaitDeletionOf(receipts)
	c.await(3*time.Minute, c.isGone(&apiv1.Kafka{}, name))
	c.await(3*time.Minute, c.isGone(&apiv1.KafkaNodePool{}, "nodes"))
	c.await(3*time.Minute, c.podsAre())
	c.succeeds(c.applyFile(k, declaredPool))
	c.await(5*time.Minute, c.isReady)
	c.declare(receipts)
	c.haveAllRecords(receipts)
	c.retire(receipts)
}
