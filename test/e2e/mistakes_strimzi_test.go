package e2e

import (
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestMistakesLoseNoRecordsBesideStrimzisTopicOperator has only admission to stop the mistakes, because Strimzi's own Topic
// Operator applies whatever is accepted. The test does the work of the Cluster Operator, and so decides when a default arrives.
func TestMistakesLoseNoRecordsBesideStrimzisTopicOperator(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Strimzi)
	jars := harness.TopicOperatorJars(t)
	c := startPlaneForImitation(t)
	broker := kafkatest.Start(t, kafka.Options{Config: map[string]string{
		"log.retention.hours": fmt.Sprint(month.Hours()), "log.retention.check.interval.ms": "100", "log.initial.task.delay.ms": "0",
	}})
	c.access = access{servers: broker.BootstrapServers}
	c.connectAsUser()
	var err error
	if c.chart, err = c.plane.InstallChart(t.Context(), os.Stderr, nil); err != nil {
		t.Fatal(err)
	}
	c.startOperator()
	t.Cleanup(c.operator.Kill)
	c.startTopicOperator(jars)
	c.succeeds(c.applyFile(declaredKafka{retention: month, forStrimzi: true}, declaredPool))
	c.reportReady()

	c.scene("a retention moves into the default once the broker has it", (*cluster).retentionIsRefusedUntilTheBrokerHasTheDefault)
	c.protectedClusterKeepsItsTopics(declaredKafka{retention: year, protected: true, forStrimzi: true})
}

func (c *cluster) retentionIsRefusedUntilTheBrokerHasTheDefault() {
	contracts := c.declareContracts()
	longer := declaredKafka{retention: year, forStrimzi: true}
	c.isRefusedBy(c.applyFile(longer, contracts), "topic-protected-change")
	c.isRefusedBy(c.applyFile(longer, contracts), "topic-protected-change") // the Kafka has had the new default since the first try
	c.haveAllRecords(contracts)

	// A dynamic default stands in for the rolling restart.
	changed, err := c.kadm.AlterBrokerConfigs(c.t.Context(), []kadm.AlterConfig{{Name: "log.retention.ms", Value: new(fmt.Sprint(year.Milliseconds()))}})
	if err != nil || changed[0].Err != nil {
		c.t.Fatal(err, changed)
	}
	c.awaitRetention()
	c.reportReady()
	c.awaitAcceptedDryRun(fileOf(longer, contracts), "apply")
	c.declare(contracts)
	c.await(time.Minute, c.retentionIs(contracts, year, true))
	c.haveAllRecords(contracts)
	c.retire(contracts)
}

// reportReady writes the statuses with which Strimzi's Cluster Operator ends a reconciliation.
func (c *cluster) reportReady() {
	c.t.Helper()
	pool := &apiv1.KafkaNodePool{}
	k, err := c.get(c.t.Context())
	if err := errors.Join(err, c.client.Get(c.t.Context(), client.ObjectKey{Namespace: namespace, Name: "nodes"}, pool)); err != nil {
		c.t.Fatal(err)
	}
	if err := errors.Join(
		harness.EditStatus(c.t.Context(), c.client, pool, func() {
			pool.Status.ObservedGeneration, pool.Status.NodeIDs, pool.Status.Replicas, pool.Status.Roles = pool.Generation, []int64{0}, 1, pool.Spec.Roles
		}),
		harness.EditStatus(c.t.Context(), c.client, k, func() {
			k.Status.ObservedGeneration, k.Status.Conditions = k.Generation, []apiv1.Condition{{Type: apiv1.ConditionReady, Status: "True"}}
		}),
	); err != nil {
		c.t.Fatal(err)
	}
}

// startTopicOperator runs Strimzi's Topic Operator until the test ends, as a service account that may do everything in the namespace.
func (c *cluster) startTopicOperator(jars string) {
	c.t.Helper()
	meta := metav1.ObjectMeta{Namespace: namespace, Name: "topic-operator"}
	account, token := &corev1.ServiceAccount{ObjectMeta: meta}, &authenticationv1.TokenRequest{}
	create(c.t, c.client, account, &rbacv1.RoleBinding{
		ObjectMeta: meta, RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: "cluster-admin"},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: namespace, Name: meta.Name}},
	})
	log, err := os.Create(filepath.Join(c.t.ArtifactDir(), "topic-operator.log"))
	if err := errors.Join(err, c.client.SubResource("token").Create(c.t.Context(), account, token)); err != nil {
		c.t.Fatal(err)
	}
	java := "java"
	if home := os.Getenv("JAVA_HOME"); home != "" {
		java = filepath.Join(home, "bin", "java")
	}
	cmd := exec.CommandContext(c.t.Context(), java, "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
		"-cp", filepath.Join(jars, "*"), "io.strimzi.operator.topic.Main")
	cmd.Stdout, cmd.Stderr = log, log
	cmd.Env = []string{
		"KUBERNETES_MASTER=" + c.plane.Config.Host, "KUBERNETES_AUTH_TOKEN=" + token.Status.Token, "KUBERNETES_AUTH_TRYKUBECONFIG=false",
		"KUBERNETES_CERTS_CA_DATA=" + base64.StdEncoding.EncodeToString(c.plane.Config.CAData),
		"STRIMZI_NAMESPACE=" + namespace, "STRIMZI_RESOURCE_LABELS=" + apiv1.LabelCluster + "=" + name,
		"STRIMZI_KAFKA_BOOTSTRAP_SERVERS=" + c.access.servers[0], "STRIMZI_MAX_BATCH_LINGER_MS=20",
	}
	if err := errors.Join(cmd.Start(), log.Close()); err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { _ = cmd.Wait() }) // it reports the signal with which the test's context has ended the process
}
